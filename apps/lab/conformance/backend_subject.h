// SPDX-License-Identifier: Apache-2.0
//
// The backend that the suite examines. A backend may elect its leader when a call needs one, or
// only when a timer fires. The suite lets time pass for the second kind, or its random runs would
// end before anything is committed. The first kind gets no time, so its callers race to be elected.
#pragma once

#include "apps/lab/conformance/hand_caller.h"
#include "apps/lab/conformance/machine_network.h"

namespace parley {

class BackendSubject {
 public:
  static constexpr std::uint32_t members_count = 3;

  explicit BackendSubject(MakeMember make) : make_(std::move(make)) {
    MachineNetwork hurried = network();
    const bool commits_at_once = is_ok(HandCaller{hurried, PrincipalId{0}}.run("x"));
    hurried.restart_all();
    hurried.deliver_all();
    if (commits_at_once && is_ok(HandCaller{hurried, PrincipalId{2}}.pull())) return;
    // Time does not help a backend that never serves, and thousands of runs would wait for it.
    MachineNetwork unhurried = network();
    needs_time_ = is_ok(HandCaller{unhurried, PrincipalId{0}}.patient().run("x"));
  }

  bool needs_time() const { return needs_time_; }

  MachineNetwork network(const std::string& run = {}) const {
    return MachineNetwork{make_, members_count, run};
  }

  HandCaller caller(MachineNetwork& network, PrincipalId member,
                    HandCaller::Delivery delivery = deliver_everything) const {
    return HandCaller{network, member, std::move(delivery)}.patient(needs_time_);
  }

  /// Returns a member that serves, after an election if the backend needs time for one.
  PrincipalId await_leader(MachineNetwork& network) const {
    HandCaller first = caller(network, PrincipalId{0});
    if (needs_time_) first.pull();
    return first.member();
  }

 private:
  MakeMember make_;
  bool needs_time_ = false;
};

}  // namespace parley
