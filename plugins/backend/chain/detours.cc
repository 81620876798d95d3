// SPDX-License-Identifier: Apache-2.0
//
// A cut link between two neighbours in the chain, both of which still reach the head. Removing one
// would not help, because it would catch up from the head and join again. The head forwards their
// messages instead, so the protocol and the number of copies stay as they are.
//
// The predecessor chooses the path: it sends AskLogEnd over the one that it does not use, and
// switches if the answer arrives over that path. The successor replies the way it was addressed.
#include <utility>

#include "plugins/backend/chain/chain.h"

namespace parley::chain {

Send Chain::through_head(const Send& send) const {
  return message_to(leader_id(), Detour{epoch(), send.to.value, send.type.value, send.record});
}

/// Tests the direct link during a detour, and the detour if the successor is unresponsive.
void Chain::check_path(Effects& effects) {
  if (feeds_.empty() || replays_old_trace_) return;
  const auto& [next, feed] = *feeds_.begin();
  const Send test = message_to(next, AskLogEnd{epoch()});
  if (paths_.detoured.contains(next)) return effects.push_back(test);
  const bool lacks = feed.probing || feed.stable < verified_;
  if (std::exchange(paths_.awaits_answer, lacks) && leader_heard_)
    effects.push_back(through_head(test));
}

void Chain::note_path(const Deliver& deliver, bool is_detour, Effects& effects) {
  if (!is_detour && !paths_.awaits_answer && paths_.detoured.empty()) return;
  const PrincipalId peer = deliver.issuer;
  if (peer == successor()) {
    // A successor whose own messages arrive may still receive nothing.
    if (deliver.type == AskLogEnd::type) return;
    const bool was_unresponsive = std::exchange(paths_.awaits_answer, false);
    if (deliver.type != LogEnd::type || (is_detour && !was_unresponsive)) return;
    if (is_detour) effects.push_back(Note{&own_notes_->detoured, {peer.value}});
  }
  if (is_detour) {
    paths_.detoured.insert(peer);
  } else {
    paths_.detoured.erase(peer);
  }
}

void Chain::on_detour(PrincipalId issuer, Detour message, Effects& effects) {
  if (!current(issuer, message.epoch, effects)) return;
  const PrincipalId peer{static_cast<std::uint32_t>(message.peer)};
  const bool is_sound = peer != self_ && peer != issuer && (head_ || issuer == leader_id()) &&
                        membership().members.includes(PrincipalSet{issuer, peer});
  if (!is_sound) return malformed(issuer, Detour::type, effects);
  if (head_) {
    message.peer = issuer.value;
    return effects.push_back(message_to(peer, message));
  }
  const Deliver inner{peer, StatementType{static_cast<std::uint16_t>(message.inner_type)},
                      message.record};
  note_path(inner, /*is_detour=*/true, effects);
  dispatch(inner, effects);
}

/// Redirects the messages among the effects from `first` on, except for tests of the direct link.
void Chain::take_detours(std::size_t first, Effects& effects) const {
  for (std::size_t i = first; i < effects.size(); ++i) {
    Send* send = std::get_if<Send>(&effects[i]);
    if (send != nullptr && paths_.detoured.contains(send->to) && send->type != AskLogEnd::type) {
      *send = through_head(*send);
    }
  }
}

}  // namespace parley::chain
