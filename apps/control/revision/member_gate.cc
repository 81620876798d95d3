// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/member_gate.h"

namespace parley::revision {
namespace {

constexpr Duration gate_poll_interval = 20ms;
constexpr Duration gate_wait_max = 3s;

}  // namespace

MemberGate::MemberGate(ServiceDriver& driver, Reconciler& reconciler)
    : driver_(driver), reconciler_(reconciler), timer_(driver.make_timer([this] { poll(); })) {}

void MemberGate::await(InstanceId object, const PrincipalSet& members,
                       MemberChanger::Permitted done) {
  if (waiting_.empty()) timer_->start_after(gate_poll_interval);
  waiting_.push_back({object, members, driver_.now(), std::move(done)});
  reconciler_.watch();
}

void MemberGate::poll() {
  const PeerTable& peers = reconciler_.peers();
  for (Waiting& each : std::exchange(waiting_, {})) {
    const bool is_safe = may_change_members(each.object, each.members,
                                            peers.first_decision(peers.heard_since(each.since)));
    if (is_safe || driver_.now() - each.since >= gate_wait_max) {
      each.done(is_safe);
    } else {
      waiting_.push_back(std::move(each));
    }
  }
  if (!waiting_.empty()) timer_->start_after(gate_poll_interval);
}

}  // namespace parley::revision
