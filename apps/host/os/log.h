// SPDX-License-Identifier: Apache-2.0
//
// What the host tells the operator, on stderr, a line each. Protocol code never
// logs: it has notes. A caller writes its own line, except while a QueuedLog exists.
#pragma once

#include <cstdint>
#include <cstdio>
#include <functional>
#include <string>
#include <string_view>

namespace parley {

/// `level`: trace, debug, info, warn, error or off. False: no such level.
bool set_log_level(std::string_view level);

/// With "json", each line is an object with the keys time, level, node and message. Any other
/// format is plain text.
void set_log_format(std::string_view format);
bool logs_json();

/// Takes the place of stderr. It is called for one line at a time.
using LogHandler =
    std::function<void(std::string_view level, std::string_view who, std::string_view message)>;
void set_log_handler(LogHandler handler);

/// While any of these exists, no caller depends on the log's progress (log_queue.h). The last one
/// writes what is left, unless the log is blocked.
class QueuedLog {
 public:
  /// With `takes_stderr`, whatever the process prints to the C stream `stderr` takes the same
  /// queue, so that it keeps its order and cannot hang. Precondition: no other thread uses `stderr`
  /// yet.
  explicit QueuedLog(bool takes_stderr = false);
  ~QueuedLog();
  QueuedLog(const QueuedLog&) = delete;
  QueuedLog& operator=(const QueuedLog&) = delete;

 private:
  std::FILE* replaced_ = nullptr;
};

/// The lines that a blocked or failing log has lost since the process started.
std::uint64_t log_lines_dropped();
/// For a process that is about to end abruptly. It waits up to a second for the queued lines, and
/// returns whether none is left. Safe in a signal handler.
bool await_queued_log();

/// Whether to log the `count`th of a thing that may come in floods: the first, then
/// each time the count has doubled.
inline bool worth_saying(std::uint64_t count) {
  return (count & (count - 1)) == 0;
}

/// `who`: the node's name, or the process's part that speaks. Any thread. From info upwards,
/// messages are also public events (recent_events.h).
void log_debug(std::string_view who, const std::string& message);
void log_info(std::string_view who, const std::string& message);
void log_warning(std::string_view who, const std::string& message);
void log_error(std::string_view who, const std::string& message);
/// Logs `subject` followed by `data`, which may be confidential and is left out of the event.
void log_error_with_data(std::string_view who, const std::string& subject, const std::string& data);
/// As log_info, for a message that may be confidential. It is no event.
void log_private_info(std::string_view who, const std::string& message);

}  // namespace parley
