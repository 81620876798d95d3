// SPDX-License-Identifier: Apache-2.0
//
// A new leader fetches the greatest log from the voter that has it. That log does not change
// meanwhile, because its node has promised the epoch. The entries come first, in batches of which
// two are in flight. If they begin after the leader's commit, the image that they follow comes
// next, and its last part installs both.
#include <algorithm>
#include <iterator>

#include "plugins/backend/vertical_paxos/notes.h"
#include "plugins/backend/vertical_paxos/vertical_paxos.h"

namespace parley::vertical_paxos {
namespace {

constexpr std::uint64_t batch_bytes = window_bytes / 2;

}  // namespace

void VerticalPaxos::ask_suffix(Gathering& gathering, Index have, Effects& effects) const {
  if (gathering.suffix) gathering.suffix->asked = have;
  effects.push_back(message_to(*gathering.source, Fetch{epoch(), commit(), have}));
}

void VerticalPaxos::on_fetch_beat(Gathering& gathering, Effects& effects) {
  const PrincipalId source = *gathering.source;
  const std::uint32_t patience = options_.silent_heartbeats_max;
  if (++gathering.stalled < std::int64_t{2} * patience + delays_.allowance() / options_.heartbeat) {
    // While the image comes, each Fetch is a tick of the source's transfer.
    const std::optional<Suffix>& suffix = gathering.suffix;
    const bool awaits_image = suffix && suffix->have() == suffix->last;
    if (awaits_image || gathering.stalled % patience == 0) {
      ask_suffix(gathering, suffix ? suffix->have() : 0, effects);
    }
    return;
  }
  // What others promised may be enough without it.
  effects.push_back(Note{&notes::fetch_given_up, {source.value}});
  gathering.votes.erase(source);
  gathering.source.reset();
  gathering.suffix.reset();
  gathering.stalled = 0;
  try_to_lead(effects);
}

void VerticalPaxos::on_fetch(PrincipalId issuer, Fetch message, Effects& effects) {
  if (!current(issuer, message.epoch, effects)) return;
  if (!follows() || issuer != leader_id()) return late(issuer, Fetch::type, effects);
  leader_heard_ = true;
  const Index last = log().last();
  const Index after = log().reaches(message.commit) ? message.commit : commit();
  if (message.have == last && after > message.commit) {
    std::optional<ImageTransfer>& transfer = std::get<Follower>(role_).transfer;
    tick_transfer(issuer, transfer, effects);
    return send_parts(issuer, transfer, effects);
  }
  Index previous = std::clamp(message.have, after, last);
  std::vector<Index> ends{previous < last ? end_of_message(previous, last) : last};
  while (ends.back() < last && log().bytes_between(previous, ends.back()) < batch_bytes) {
    ends.push_back(end_of_message(ends.back(), last));
  }
  for (const Index end : ends) {
    effects.push_back(message_to(issuer, Fetched{epoch(), after, last, ends.back(), previous,
                                                 log().entries_between(previous, end)}));
    previous = end;
  }
}

void VerticalPaxos::on_fetched(PrincipalId issuer, Fetched message, Effects& effects) {
  if (!current(issuer, message.epoch, effects)) return;
  auto* gathering = std::get_if<Gathering>(&role_);
  if (gathering == nullptr || gathering->source != issuer) {
    return late(issuer, Fetched::type, effects);
  }
  std::optional<Suffix>& suffix = gathering->suffix;
  // The source may have compacted its log, so that the suffix begins later.
  const bool begins = !suffix || message.after > suffix->after;
  if (begins) suffix = Suffix{.after = message.after, .last = message.last};
  const bool fits = message.after == suffix->after && message.last == suffix->last &&
                    message.previous == suffix->have() && (begins || !message.entries.empty());
  if (!fits) return late(issuer, Fetched::type, effects);
  gathering->stalled = 0;
  std::move(message.entries.begin(), message.entries.end(), std::back_inserter(suffix->entries));
  if (suffix->have() < suffix->last) {
    const bool more = message.until < suffix->last && message.until > suffix->asked;
    if (more) ask_suffix(*gathering, message.until, effects);
  } else if (suffix->after > commit()) {
    ask_suffix(*gathering, suffix->last, effects);
  } else {
    install_suffix(*gathering, effects);
  }
}

void VerticalPaxos::on_fetched_part(PrincipalId issuer, const ImagePart& part, Effects& effects) {
  auto& gathering = std::get<Gathering>(role_);
  const std::optional<Suffix>& suffix = gathering.suffix;
  const bool awaited = gathering.source == issuer && suffix && suffix->have() == suffix->last &&
                       part.index >= suffix->after && part.index <= suffix->last &&
                       part.index > commit();
  if (!awaited) return late(issuer, SendPart::type, effects);
  gathering.stalled = 0;
  if (take_part(issuer, part, effects)) install_suffix(gathering, effects);
}

void VerticalPaxos::install_suffix(Gathering& gathering, Effects& effects) {
  const PrincipalId source = *std::exchange(gathering.source, std::nullopt);
  Suffix suffix = *std::exchange(gathering.suffix, std::nullopt);
  // Entries of this node's own epoch may be lost here: who waits for them learns nothing.
  give_up_pushes(effects);
  if (!take_entries(source, suffix.after, suffix.entries, epoch(), effects))
    gathering.votes.erase(source);
  try_to_lead(effects);
}

}  // namespace parley::vertical_paxos
