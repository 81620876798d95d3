// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/log.h"

#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include <atomic>
#include <mutex>
#include <utility>

#include "apps/host/os/recent_events.h"
#include "apps/text/json_writer.h"

namespace parley {
namespace {

std::atomic<bool> json_format = false;
std::mutex log_handler_mutex;
LogHandler* log_handler = nullptr;  // A pointer, so that it outlives static nodes.

spdlog::logger make_logger(const char* pattern) {
  spdlog::logger made{"parley", std::make_shared<spdlog::sinks::stderr_sink_mt>()};
  made.set_pattern(pattern);
  return made;
}

spdlog::logger& text_logger() {
  static spdlog::logger shared = make_logger("%Y-%m-%dT%H:%M:%S.%e%z %l %v");
  return shared;
}

spdlog::logger& json_logger() {
  static spdlog::logger shared =
      make_logger(R"({"time": "%Y-%m-%dT%H:%M:%S.%e%z", "level": "%l", %v})");
  return shared;
}

void write_line(spdlog::level::level_enum level, std::string_view who, const std::string& message) {
  if (!text_logger().should_log(level)) return;
  if (const std::lock_guard lock{log_handler_mutex}; log_handler != nullptr) {
    const auto name = spdlog::level::to_string_view(level);
    return (*log_handler)({name.data(), name.size()}, who, message);
  }
  if (!logs_json()) return text_logger().log(level, "{}: {}", who, message);
  json_logger().log(level, R"("node": {}, "message": {})", json_quoted(who), json_quoted(message));
}

}  // namespace

bool set_log_level(std::string_view level) {
  const auto parsed = spdlog::level::from_str(std::string{level});
  // from_str answers "off" for what it does not know.
  if (parsed == spdlog::level::off && level != "off") return false;
  text_logger().set_level(parsed);
  json_logger().set_level(parsed);
  return true;
}

void set_log_format(std::string_view format) {
  json_format = format == "json";
}

void set_log_handler(LogHandler handler) {
  const std::lock_guard lock{log_handler_mutex};
  delete std::exchange(log_handler, handler ? new LogHandler{std::move(handler)} : nullptr);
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

}  // namespace parley
