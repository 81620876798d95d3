// SPDX-License-Identifier: Apache-2.0
#include "core/objects/caretaker.h"

#include <algorithm>

#include "core/api/call.h"
#include "core/objects/engine_notes.h"

namespace parley {

void Caretaker::look(bool is_member, Effects& effects) {
  begin(effects);
  if (!is_member) absences_.clear();
  if (!is_member || is_asking_) return;
  is_asking_ = true;
  const Bytes question = encode_presence(PresenceCall{options_.hierarchy, options_.hosts});
  const Duration patience = std::clamp(pace(), call_timeout_min, call_timeout_max);
  effects.push_back(Local{
      port_presence, RequestId{},
      SharedBytes{
          encode_call({.mode = CallMode::AtLeastOnce, .timeout = patience, .method = question})}});
}

void Caretaker::on_answer(ByteView result, Effects& effects) {
  is_asking_ = false;
  const auto told = decode_result(result);
  const bool is_told = told && told->kind == CallResultKind::Ok;
  const auto answer = is_told ? decode_presence_answer(told->value) : std::nullopt;
  // Silence of the Oracle says nothing of anybody.
  if (!answer) return;
  there_ = answer->there;
  std::erase_if(absences_, [&](const auto& entry) { return !answer->gone.contains(entry.first); });
  answer->gone.for_each([&](PrincipalId host) {
    if (is_gone(host) || ++absences_[host] < absences_max) return;
    effects.push_back(Note{&engine_notes::host_gone, {host.value}});
  });
}

bool Caretaker::is_gone(PrincipalId host) const {
  const auto found = absences_.find(host);
  return found != absences_.end() && found->second == absences_max;
}

std::optional<Membership> Caretaker::wanted(const Membership& now, PrincipalId self) const {
  Membership next = now;
  ++next.epoch.value;
  const PrincipalSet free = there_ - now.members;
  if (now.members.size() < options_.members_count) {
    if (free.empty()) return std::nullopt;
    next.order.push_back(free.members().front());
    next.members.insert(next.order.back());
    next.learners.erase(next.order.back());
    return next;
  }
  const auto gone = std::find_if(now.order.begin(), now.order.end(), [&](PrincipalId member) {
    return member != self && is_gone(member);
  });
  const bool is_spare = now.members.size() > options_.members_count;
  if (gone == now.order.end() || (free.empty() && !is_spare)) return std::nullopt;
  next.members.erase(*gone);
  std::erase(next.order, *gone);
  return next;
}

void Caretaker::encode(StateWriter& out) const {
  out.flag(is_asking_);
  out.principals(there_);
  out.varint(absences_.size());
  for (const auto& [host, count] : absences_) {
    out.principal(host);
    out.varint(count);
  }
}

}  // namespace parley
