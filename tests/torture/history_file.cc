// SPDX-License-Identifier: Apache-2.0
#include "tests/torture/history_file.h"

#include <algorithm>

namespace parley::torture {

void HistoryFile::write(history::Event event) {
  const std::lock_guard lock{mutex_};
  const Moment now = std::chrono::steady_clock::now();
  write_announced(now);
  write_line(event, now);
  if (event.type == history::EventType::Invoke) return;
  Outcomes& outcomes = outcomes_[event.f];
  if (event.type == history::EventType::Ok) ++outcomes.ok;
  if (event.type == history::EventType::Fail) ++outcomes.fail;
  if (event.type == history::EventType::Info) ++outcomes.info;
}

void HistoryFile::announce(history::Event event, Moment moment) {
  const std::lock_guard lock{mutex_};
  announced_.emplace(moment, std::move(event));
}

/// Nobody sees when a line was written, only what it stands before.
void HistoryFile::write_announced(Moment until) {
  while (!announced_.empty() && announced_.begin()->first <= until) {
    auto next = announced_.extract(announced_.begin());
    write_line(next.mapped(), next.key());
  }
}

void HistoryFile::write_line(history::Event& event, Moment moment) {
  last_ = std::max(last_, moment);
  event.time = (last_ - begin_).count();
  out_ << history::as_json_line(event);
}

bool HistoryFile::flush() {
  const std::lock_guard lock{mutex_};
  out_.flush();
  return out_.good();
}

std::map<std::string, Outcomes> HistoryFile::outcomes() const {
  const std::lock_guard lock{mutex_};
  return outcomes_;
}

}  // namespace parley::torture
