// SPDX-License-Identifier: Apache-2.0
#include "apps/checkers/program/noted_answers.h"

#include <algorithm>
#include <utility>

namespace parley {

void NotedAnswers::begin(std::span<const NamedNote> notes) {
  notes_ = notes;
  told_.reset();
  began_ = next_;
}

NotedAnswers::Told& NotedAnswers::told() {
  if (told_) return *told_;
  told_.emplace();
  for (const NamedNote& note : notes_) {
    std::optional<FiredDetail> detail = decode_fired_detail(note.detail);
    if (!detail) continue;  // Of another note, or malformed: either way it tells nothing.
    std::copy(detail->choices.begin(), detail->choices.end(), std::back_inserter(told_->choices));
    std::move(detail->externals.begin(), detail->externals.end(),
              std::back_inserter(told_->externals));
  }
  return *told_;
}

std::optional<std::uint64_t> NotedAnswers::choose(std::uint64_t bound) {
  std::deque<std::uint64_t>& choices = told().choices;
  if (choices.empty() || choices.front() >= bound) return std::nullopt;
  const std::uint64_t choice = choices.front();
  choices.pop_front();
  return choice;
}

Bytes NotedAnswers::call(std::string_view function, ByteView arguments) {
  const std::size_t place = static_cast<std::size_t>(next_++ - dropped_);
  if (place < calls_.size()) {
    const Call& before = calls_[place];
    if (before.function == function && equal(before.arguments, arguments)) return before.answer;
    calls_.resize(place);  // A crash undid them.
  }
  std::deque<Bytes>& externals = told().externals;
  Bytes answer;
  if (!externals.empty()) {
    answer = std::move(externals.front());
    externals.pop_front();
  }
  calls_.push_back({std::string{function}, to_bytes(arguments), answer});
  return answer;
}

Bytes NotedAnswers::snapshot() const {
  Bytes bytes;
  Writer{bytes}.varint(next_);
  return bytes;
}

bool NotedAnswers::restore(ByteView snapshot) {
  Reader in{snapshot};
  const std::uint64_t calls = in.varint();
  if (!in.finished() || calls < dropped_ || calls > dropped_ + calls_.size()) return false;
  next_ = calls;
  return true;
}

void NotedAnswers::compacted() {
  while (dropped_ < snapshot_ && !calls_.empty()) {
    calls_.pop_front();
    ++dropped_;
  }
  snapshot_ = began_;
}

}  // namespace parley
