// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/history/history.h"

#include <algorithm>
#include <array>
#include <utility>

#include "apps/lab/history/jepsen.h"
#include "apps/text/suggestion.h"

namespace parley::history {
namespace {

constexpr std::array<std::string_view, 6> member_names = {"process", "type",  "f",
                                                          "key",     "value", "time"};

constexpr std::size_t unknown_names_max = 100;

const RecordMember* member(const std::vector<RecordMember>& members, std::string_view name) {
  const auto found = std::find_if(members.begin(), members.end(),
                                  [&](const RecordMember& one) { return one.name == name; });
  return found == members.end() ? nullptr : &*found;
}

/// The scalar of this type, or null.
template <class T>
const T* scalar_of(const RecordMember& member) {
  return member.value.scalar() == nullptr ? nullptr : std::get_if<T>(member.value.scalar());
}

std::optional<EventType> type_named(std::string_view name) {
  for (const EventType type :
       {EventType::Invoke, EventType::Ok, EventType::Fail, EventType::Info}) {
    if (name_of(type) == name) return type;
  }
  return std::nullopt;
}

std::string shown(const Event& event) {
  return "'" + event.f + "'" + (event.key ? " of key " + as_json(*event.key) : "");
}

bool is_known(std::string_view name) {
  return std::find(member_names.begin(), member_names.end(), name) != member_names.end();
}

bool has_text(const std::vector<RecordMember>& members, std::string_view name,
              std::string_view text) {
  const RecordMember* found = member(members, name);
  const std::string* value = found == nullptr ? nullptr : scalar_of<std::string>(*found);
  return value != nullptr && *value == text;
}

std::optional<std::int64_t> index_of(const std::vector<RecordMember>& members) {
  const RecordMember* found = member(members, "index");
  const std::int64_t* index = found == nullptr ? nullptr : scalar_of<std::int64_t>(*found);
  return index == nullptr ? std::nullopt : std::optional{*index};
}

/// Makes an event of an object's members.
class EventMaker {
 public:
  EventMaker(const std::vector<RecordMember>& members, Field begin, Diagnostics& faults)
      : members_(members), begin_(begin), faults_(faults) {}

  std::optional<Event> make() {
    Event event;
    event.line = begin_.line;
    if (!check_members()) return std::nullopt;
    if (const auto* process = required<std::int64_t>("process", "an integer")) {
      event.process = *process;
    }
    if (const auto* type = required<std::string>("type", "a string")) take_type(event, *type);
    if (const auto* f = required<std::string>("f", "the name of an operation")) {
      event.f = *f;
      event.f_at = member(members_, "f")->value_at;
    }
    if (const RecordMember* key = member(members_, "key")) {
      event.key = key->value;
      event.key_at = key->value_at;
    }
    if (const RecordMember* value = member(members_, "value");
        value != nullptr && !value->unsupported) {
      event.value = value->value;
      event.value_at = value->value_at;
    }
    take_time(event);
    return good_ ? std::optional{std::move(event)} : std::nullopt;
  }

 private:
  Diagnostic& refuse(Field at, std::string message) {
    good_ = false;
    return faults_.error(code::field, span_of(at), std::move(message));
  }

  /// Unknown members are ignored, whatever they hold.
  bool check_members() {
    // Jepsen often puts an exception in the value of an operation that did not succeed.
    const bool needs_value =
        !has_text(members_, "type", "info") && !has_text(members_, "type", "fail");
    for (const RecordMember& one : members_) {
      if (!is_known(one.name)) continue;
      if (member(members_, one.name) != &one) {
        refuse(one.name_at, "expected one '" + one.name + "', found a second");
      } else if (one.unsupported && (needs_value || one.name != "value")) {
        good_ = false;
        faults_.error(code::syntax, span_of(one.unsupported->at), one.unsupported->message);
      }
    }
    return good_;
  }

  template <class T>
  const T* required(std::string_view name, std::string_view expected) {
    const RecordMember* found = member(members_, name);
    if (found == nullptr) {
      refuse(begin_, "expected a member '" + std::string{name} + "', found none");
      return nullptr;
    }
    const T* value = scalar_of<T>(*found);
    if (value == nullptr) {
      refuse(found->value_at, std::string{name} + ": expected " + std::string{expected} +
                                  ", found " + as_json(found->value));
    }
    return value;
  }

  void take_type(Event& event, const std::string& name) {
    if (const auto type = type_named(name)) {
      event.type = *type;
      return;
    }
    const std::vector<std::string> names = {"invoke", "ok", "fail", "info"};
    refuse(member(members_, "type")->value_at,
           "type: expected " + listed(names) + ", found '" + name + "'")
        .suggest(did_you_mean(name, names));
  }

  void take_time(Event& event) {
    const RecordMember* time = member(members_, "time");
    if (time == nullptr) return;
    if (const auto* nanoseconds = scalar_of<std::int64_t>(*time); nanoseconds != nullptr) {
      event.time = *nanoseconds;
    } else {
      refuse(time->value_at, "time: expected nanoseconds, found " + as_json(time->value));
    }
  }

  const std::vector<RecordMember>& members_;
  Field begin_;
  Diagnostics& faults_;
  bool good_ = true;
};

}  // namespace

SourceSpan span_of(Field at) {
  return {0, {at.line, at.begin}, {at.line, std::max(at.end, at.begin + 1)}};
}

void Reader::feed(std::string_view text) {
  bytes_ += text.size();
  splitter_.feed(text);
}

void Reader::read(const RecordText& record) {
  const Field begin{record.begin.column, record.begin.column + 1, record.begin.line};
  if (over_limit(begin)) return splitter_.stop();
  const ParsedRecord parsed = parse_record(record);
  if (const auto* fault = std::get_if<RecordFault>(&parsed)) {
    faults_.error(code::syntax, span_of(fault->at), fault->message);
    return;
  }
  const auto& members = std::get<std::vector<RecordMember>>(parsed);
  // Jepsen records the faults that it injects as operations of this process.
  if (has_text(members, "process", "nemesis")) return;
  warn_of_misspellings(members);
  std::optional<Event> event = EventMaker{members, begin, faults_}.make();
  const std::optional<std::int64_t> index = index_of(members);
  const bool has_own_order = record.syntax != Syntax::Json || (index && index > last_index_);
  last_index_ = index;
  if (event && check_time(*event, has_own_order)) take(*std::move(event));
}

/// Warns once for each unknown member that resembles a missing one on which the verdict depends.
void Reader::warn_of_misspellings(const std::vector<RecordMember>& members) {
  for (const RecordMember& one : members) {
    if (is_known(one.name) || unknown_names_.size() == unknown_names_max) continue;
    if (!unknown_names_.insert(one.name).second) continue;
    std::vector<std::string> missing;
    for (const std::string_view name : member_names) {
      if (name != "time" && member(members, name) == nullptr) missing.emplace_back(name);
    }
    const std::string meant = did_you_mean(one.name, missing);
    if (meant.empty()) continue;
    faults_.warning(code::field, span_of(one.name_at), "the member '" + one.name + "' is ignored")
        .suggest(meant);
  }
}

bool Reader::over_limit(Field at) {
  const auto refuse = [&](const std::string& limit) {
    faults_.error(code::limit, span_of(at), "expected a history of at most " + limit)
        .suggest("split the history by key: each key is checked independently");
    return true;
  };
  if (++records_ > events_count_max) {
    return refuse(std::to_string(events_count_max) + " events, found more");
  }
  if (bytes_ > history_bytes_max) {
    return refuse(std::to_string(history_bytes_max >> 30) + " GiB, found more");
  }
  return faults_.has_errors() && faults_.size() >= diagnostics_kept_max;
}

/// Jepsen's threads read the clock before their events are put in order, so its times may decrease.
bool Reader::check_time(Event& event, bool has_own_order) {
  if (!event.time) return true;
  if (has_own_order) event.time = std::max(event.time, last_time_);
  if (last_time_ && *event.time < *last_time_) {
    faults_
        .error(code::order, span_of({1, 2, event.line}),
               "time: expected at least " + std::to_string(*last_time_) +
                   ", the time of an earlier line, found " + std::to_string(*event.time))
        .suggest("write events in the order in which they happened; sort merged files by time");
    return false;
  }
  last_time_ = event.time;
  return true;
}

void Reader::take(Event event) {
  const std::size_t position = history_.events++;
  if (event.type != EventType::Invoke) return take_answer(std::move(event));
  const auto open = open_.find(event.process);
  if (open != open_.end() && !open->second.given_up) {
    const Event& earlier = history_.operations[open->second.operation].invoke;
    faults_
        .error(code::pairing, span_of(event.f_at),
               "expected a response to " + shown(earlier) + " of process " +
                   std::to_string(event.process) + ", found another invoke")
        .relate(span_of(earlier.f_at), "invoked here")
        .suggest(
            "if a process stops waiting for a response, write an 'info' event before its next "
            "invoke");
    return;
  }
  const bool key_in_value = jepsen::has_key_in_value(event);
  if (key_in_value) jepsen::extract_key(event);
  open_[event.process] = {history_.operations.size(), key_in_value};
  history_.operations.push_back({std::move(event), std::nullopt, position, never, std::nullopt});
  failed_.push_back(false);
}

void Reader::take_answer(Event event) {
  const std::size_t position = history_.events - 1;
  const auto open = open_.find(event.process);
  if (open == open_.end() || open->second.given_up) {
    faults_.error(code::pairing, span_of(event.f_at),
                  "expected a pending invoke of process " + std::to_string(event.process) +
                      ", found none before this '" + std::string{name_of(event.type)} + "'");
    return;
  }
  Operation& operation = history_.operations[open->second.operation];
  const Event& invoke = operation.invoke;
  if (open->second.key_in_value && event.type == EventType::Ok) jepsen::extract_key(event);
  if (event.f != invoke.f || (event.key && event.key != invoke.key)) {
    faults_
        .error(code::pairing, span_of(event.f != invoke.f ? event.f_at : event.key_at),
               "expected a response to " + shown(invoke) + ", found one to " + shown(event))
        .relate(span_of(invoke.f_at), "invoked here");
  }
  if (event.type == EventType::Info) {
    operation.given_up = event.time;
    open->second.given_up = true;
    return;
  }
  if (event.type == EventType::Fail) {
    failed_[open->second.operation] = true;
  } else {
    operation.answer = std::move(event);
    operation.end = position;
  }
  open_.erase(open);
}

History Reader::finish() {
  splitter_.finish();
  std::size_t kept = 0;
  for (std::size_t i = 0; i < history_.operations.size(); ++i) {
    if (failed_[i]) continue;
    jepsen::translate_transaction(history_.operations[i]);
    if (kept != i) history_.operations[kept] = std::move(history_.operations[i]);
    ++kept;
  }
  history_.failed = history_.operations.size() - kept;
  history_.operations.resize(kept);
  return std::move(history_);
}

}  // namespace parley::history
