// SPDX-License-Identifier: Apache-2.0
//
// Shows the notes of C plugins (core/loader/c_notes.h) in the metrics and the log of the process.
// A plugin may log whatever a peer or a client sent, as often as they send it. Its text therefore
// cannot forge a line, fill the disk, or appear among the dashboard's public events.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "apps/host/os/steady_clock.h"

namespace parley {

class MetricsText;

/// Decides which texts of one note are logged, and in what form.
class NoteLines {
 public:
  static constexpr std::uint32_t per_minute_max = 10;
  static constexpr std::size_t text_size_max = 400;

  /// Returns the line for `text`, or nothing if the note has used up its lines of this minute.
  std::optional<std::string> admit(const char* text, SteadyClock::time_point now);

 private:
  SteadyClock::time_point minute_end_ = SteadyClock::time_point::min();
  std::uint32_t written_ = 0;
  std::uint64_t left_out_ = 0;
};

/// From now on, the lines of C plugins go to the log.
void log_c_plugin_notes();
void add_c_plugin_notes(MetricsText& out);

}  // namespace parley
