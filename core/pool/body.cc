// SPDX-License-Identifier: Apache-2.0
#include "core/pool/body.h"

#include "core/base/assert.h"

namespace parley {
namespace {

enum class Deed : std::uint8_t { Publish, Output, StartTimer, StopTimer, Call, Forget };

/// Effect: the deed, of so much, is in the sum.
template <class... Numbers>
void add(Fingerprint& sum, Deed deed, Numbers... numbers) {
  sum.add(static_cast<std::uint64_t>(deed));
  (sum.add(static_cast<std::uint64_t>(numbers)), ...);
}

void add(Fingerprint& sum, const PrincipalSet& set) {
  sum.add(set.size());
  set.for_each([&](PrincipalId member) { sum.add(member.value); });
}

}  // namespace

void Deeds::clear() {
  publications.clear();
  forgets.clear();
  timers.clear();
  keyed_timers.clear();
  lookups.clear();
  sum = {};
  draws_below = 0;
  undefined = false;
  undefined_at = {};
}

void Body::publish(NewStatement statement) {
  add(deeds_.sum, Deed::Publish, statement.type.value, statement.until_index);
  add(deeds_.sum, statement.verifiers);
  add(deeds_.sum, statement.auditors);
  deeds_.sum.add(statement.record);
  deeds_.publications.push_back(std::move(statement));
}

void Body::output(PortId port, SharedBytes arguments) {
  add(deeds_.sum, Deed::Output, port.value);
  deeds_.sum.add(arguments);
  effects_.push_back(Output{port, std::move(arguments)});
}

void Body::start_timer(TimerId timer, Duration min, Duration max) {
  add(deeds_.sum, Deed::StartTimer, timer.value, min.count(), max.count());
  deeds_.timers.push_back(timer);
  if (!answers_.is_replay) effects_.push_back(SetTimer{timer, min, max});
}

void Body::stop_timer(TimerId timer) {
  add(deeds_.sum, Deed::StopTimer, timer.value);
  deeds_.timers.push_back(timer);
  if (!answers_.is_replay) effects_.push_back(CancelTimer{timer});
}

void Body::start_keyed_timer(TimerId timer, ByteView key, Duration min, Duration max) {
  add(deeds_.sum, Deed::StartTimer, timer.value, min.count(), max.count());
  deeds_.sum.add(key);
  deeds_.keyed_timers.push_back({timer, SharedBytes{key}, true, min, max});
}

void Body::stop_keyed_timer(TimerId timer, ByteView key) {
  add(deeds_.sum, Deed::StopTimer, timer.value);
  deeds_.sum.add(key);
  deeds_.keyed_timers.push_back({timer, SharedBytes{key}});
}

std::uint64_t Body::choose(std::uint64_t bound) {
  PARLEY_ASSERT(bound > 0);
  if (choices_ < answers_.choices.size()) return answers_.choices[choices_++];
  if (deeds_.draws_below == 0) deeds_.draws_below = bound;
  return 0;  // Nothing that follows will count.
}

Bytes Body::external(const char* function, ByteView arguments) {
  if (deeds_.draws_below > 0) return {};
  add(deeds_.sum, Deed::Call);
  deeds_.sum.add(view_of(function));
  deeds_.sum.add(arguments);
  // A component has a state, and must be called once for one firing.
  if (externals_ == answers_.externals.size()) {
    answers_.externals.push_back(component_ == nullptr ? Bytes{}
                                                       : component_->call(function, arguments));
    if (externals_ < answers_.logged_results.size())
      answers_.externals.back() = answers_.logged_results[externals_];
  }
  return answers_.externals[externals_++];
}

void Body::forget(StatementType type, ByteView prefix, std::uint64_t below) {
  add(deeds_.sum, Deed::Forget, type.value, below);
  deeds_.sum.add(prefix);
  deeds_.forgets.push_back({type, to_bytes(prefix), below});
}

std::vector<Match> Body::Witness::find(std::uint16_t index, ByteView key) const {
  if (body_.answers_.is_replay) {
    PARLEY_ASSERT(body_.lookups_ < body_.answers_.lookups.size());
    return body_.answers_.lookups[body_.lookups_++];
  }
  std::vector<Match> found;
  std::vector<MatchId> ids = body_.known_.look_up(index, key);
  for (const MatchId id : ids) found.push_back(body_.known_.match(id).match);
  body_.deeds_.lookups.push_back(std::move(ids));
  return found;
}

}  // namespace parley
