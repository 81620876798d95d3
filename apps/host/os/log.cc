// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/log.h"

#include <spdlog/details/log_msg.h>
#include <spdlog/pattern_formatter.h>

#include <atomic>
#include <mutex>
#include <utility>

#include "apps/host/os/log_queue.h"
#include "apps/host/os/recent_events.h"
#include "apps/host/os/write_all.h"
#include "apps/text/json_writer.h"

namespace parley {
namespace {

std::atomic<bool> json_format = false;
std::atomic<spdlog::level::level_enum> log_threshold = spdlog::level::info;
constinit LogQueue::Counts log_counts;

struct LogLine {
  spdlog::level::level_enum level;
  std::string who;
  std::string message;
  spdlog::log_clock::time_point time = spdlog::log_clock::now();
  bool is_json = logs_json();
};

struct LogState {
  std::mutex output_mutex;  ///< It is held while a line is written, which may be for ever.
  LogHandler handler;
  spdlog::pattern_formatter text{"%Y-%m-%dT%H:%M:%S.%e%z %l %v"};
  spdlog::pattern_formatter json{R"({"time": "%Y-%m-%dT%H:%M:%S.%e%z", "level": "%l", %v})"};

  std::mutex queue_mutex;
  std::shared_ptr<LogQueue> queue;
  std::size_t queue_users = 0;
};

LogState& log_state() {
  // It is never destroyed, because static nodes and a blocked thread may outlive `main`.
  static LogState* const state = std::make_unique<LogState>().release();
  return *state;
}

std::shared_ptr<LogQueue> current_log_queue() {
  const std::lock_guard lock{log_state().queue_mutex};
  return log_state().queue;
}

bool deliver_line(const LogLine& line) {
  LogState& state = log_state();
  const std::lock_guard lock{state.output_mutex};
  if (state.handler) {
    const auto name = spdlog::level::to_string_view(line.level);
    state.handler({name.data(), name.size()}, line.who, line.message);
    return true;
  }
  const std::string body = line.is_json ? R"("node": )" + json_quoted(line.who) +
                                              R"(, "message": )" + json_quoted(line.message)
                                        : line.who + ": " + line.message;
  spdlog::memory_buf_t formatted;
  (line.is_json ? state.json : state.text)
      .format(spdlog::details::log_msg{line.time, {}, "parley", line.level, body}, formatted);
  return write_all(STDERR_FILENO, {formatted.data(), formatted.size()}) == 0;
}

bool report_dropped_lines(std::uint64_t lines) {
  return deliver_line(
      {spdlog::level::warn, "parley",
       "the log was blocked or could not be written; lines dropped: " + std::to_string(lines)});
}

void write_line(spdlog::level::level_enum level, std::string_view who, const std::string& message) {
  if (level < log_threshold) return;
  LogLine line{level, std::string{who}, message};
  if (const std::shared_ptr<LogQueue> queue = current_log_queue()) {
    queue->add(message.size(), level >= spdlog::level::err,
               [line = std::move(line)] { return deliver_line(line); });
  } else {
    deliver_line(line);
  }
}

/// Such text is rare, and often precedes an abort or an _Exit, so its caller waits for it.
ssize_t write_stderr_text(void* /*cookie*/, const char* data, std::size_t size) {
  const auto write = [text = std::string{data, size}] {
    return write_all(STDERR_FILENO, text) == 0;
  };
  if (const std::shared_ptr<LogQueue> queue = current_log_queue()) {
    queue->add(size, true, write);
    queue->flush();
  } else {
    write();
  }
  return static_cast<ssize_t>(size);
}

/// Null if it cannot be made. It is never closed, because a library may keep the pointer.
std::FILE* queued_stderr() {
  static std::FILE* const stream = [] {
    std::FILE* const made = ::fopencookie(nullptr, "w", {.write = write_stderr_text});
    if (made != nullptr) static_cast<void>(std::setvbuf(made, nullptr, _IONBF, 0));
    return made;
  }();
  return stream;
}

}  // namespace

QueuedLog::QueuedLog(bool takes_stderr) {
  LogState& state = log_state();
  const std::lock_guard lock{state.queue_mutex};
  if (state.queue_users++ == 0)
    state.queue = std::make_shared<LogQueue>(log_counts, report_dropped_lines);
  if (takes_stderr && queued_stderr() != nullptr)
    replaced_ = std::exchange(stderr, queued_stderr());
}

QueuedLog::~QueuedLog() {
  LogState& state = log_state();
  if (replaced_ != nullptr) stderr = replaced_;
  std::shared_ptr<LogQueue> last;  // Its destructor waits, so it runs without the lock.
  const std::lock_guard lock{state.queue_mutex};
  if (--state.queue_users == 0) last.swap(state.queue);
}

std::uint64_t log_lines_dropped() {
  return log_counts.dropped;
}

bool await_queued_log() {
  constexpr int pause_ms = 5;
  for (int waited_ms = 0; log_counts.waiting > 0 && waited_ms < 1'000; waited_ms += pause_ms)
    ::poll(nullptr, 0, pause_ms);
  return log_counts.waiting == 0;
}

bool set_log_level(std::string_view level) {
  const auto parsed = spdlog::level::from_str(std::string{level});
  // from_str answers "off" for what it does not know.
  if (parsed == spdlog::level::off && level != "off") return false;
  log_threshold = parsed;
  return true;
}

void set_log_format(std::string_view format) {
  json_format = format == "json";
}

void set_log_handler(LogHandler handler) {
  // The earlier handler gets the lines of its time, and no call after this one has returned.
  if (const std::shared_ptr<LogQueue> queue = current_log_queue()) queue->flush();
  const std::lock_guard lock{log_state().output_mutex};
  log_state().handler = std::move(handler);
}

bool logs_json() {
  return json_format;
}

void log_debug(std::string_view who, const std::string& message) {
  write_line(spdlog::level::debug, who, message);
}
void log_info(std::string_view who, const std::string& message) {
  record_event(who, "info", message);
  write_line(spdlog::level::info, who, message);
}
void log_warning(std::string_view who, const std::string& message) {
  record_event(who, "warning", message);
  write_line(spdlog::level::warn, who, message);
}
void log_error(std::string_view who, const std::string& message) {
  record_event(who, "error", message);
  write_line(spdlog::level::err, who, message);
}
void log_error_with_data(std::string_view who, const std::string& subject,
                         const std::string& data) {
  record_event(who, "error", subject + "; the node's log has the error");
  write_line(spdlog::level::err, who, subject + data);
}
void log_private_info(std::string_view who, const std::string& message) {
  write_line(spdlog::level::info, who, message);
}

}  // namespace parley
