// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/c_plugin_notes.h"

#include <cstring>
#include <map>
#include <memory>
#include <mutex>
#include <utility>

#include "apps/host/os/log.h"
#include "apps/host/os/metrics.h"
#include "core/loader/c_notes.h"
#include "core/text/text.h"

namespace parley {
namespace {

struct LinesOfNotes {
  std::mutex mutex;
  std::map<const CNote*, NoteLines> lines;
};

std::optional<std::string> admit_note_line(const CNote& note, const char* text) {
  // It is never destroyed, because an embedded node may outlive `main`.
  static LinesOfNotes* const all = std::make_unique<LinesOfNotes>().release();
  const std::lock_guard lock{all->mutex};
  return all->lines[&note].admit(text, SteadyClock::now());
}

}  // namespace

std::optional<std::string> NoteLines::admit(const char* text, SteadyClock::time_point now) {
  if (now >= minute_end_) {
    minute_end_ = now + std::chrono::minutes{1};
    written_ = 0;
  }
  if (written_ == per_minute_max) {
    ++left_out_;
    return std::nullopt;
  }
  const std::string_view start{text, ::strnlen(text, text_size_max + 1)};
  std::string line = printable(start.substr(0, text_size_max));
  if (start.size() > text_size_max) line += "...";
  if (left_out_ > 0)
    line += " (earlier lines left out: " + std::to_string(std::exchange(left_out_, 0)) + ")";
  if (++written_ == per_minute_max) line += " (further lines of this minute are only counted)";
  return line;
}

void log_c_plugin_notes() {
  set_c_note_log([](const CNote& note, const char* text) {
    if (const auto line = admit_note_line(note, text))
      log_private_info("plugin", note.declaration.name + ": " + *line);
  });
}

void add_c_plugin_notes(MetricsText& out) {
  for (const CNote* note : declared_c_notes()) {
    const std::string name = "parley_" + note->declaration.name + "_total";
    out.counter(name, note->declaration.help.c_str(), {{"kind", kind_words(note->kind)}},
                static_cast<double>(note->total.load()));
  }
}

}  // namespace parley
