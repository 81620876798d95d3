// SPDX-License-Identifier: Apache-2.0
#include "apps/control/start/rejoin_watch.h"

#include "apps/control/revision/electorate.h"
#include "apps/control/start/greeter.h"
#include "apps/service/coverage_mark.h"

namespace parley {

constexpr Duration rejoin_poll_interval = 4s;

RejoinWatch::RejoinWatch(NodeEnvironment& environment, std::function<bool()> is_unready)
    : environment_(environment),
      is_unready_(std::move(is_unready)),
      timer_(environment.driver().make_timer([this] { poll(); })) {
  timer_->start_after(rejoin_poll_interval);
}

/// Anybody can send a hello, so the node must have nothing to lose by a restart.
bool RejoinWatch::is_stranded() const {
  if (!environment_.greeter().has_met_later_node()) return false;
  const Tables& tables = environment_.tables();
  const auto is_volatile = [&](const InstanceRoute& route) {
    return !route.store.name.empty() && !tables.catalogue->store(route.store.name)->durable();
  };
  const PrincipalSet peers =
      revision::present_nodes(tables.deployment) - PrincipalSet{environment_.self()};
  return std::ranges::none_of(peers.members(),
                              [&](PrincipalId peer) { return environment_.is_linked(peer); }) &&
         std::ranges::none_of(tables.instances, is_volatile) && is_unready_();
}

void RejoinWatch::poll() {
  if (!std::exchange(was_stranded_, is_stranded()) || !was_stranded_)
    return timer_->start_after(rejoin_poll_interval);
  environment_.mark(CoverageMark::RestartedToRejoin);
  environment_.log(LogLevel::Warning,
                   "only nodes that were added during this node's absence answer. It needs a "
                   "restart to fetch their revision, and a file and keys that include them");
  environment_.restart();
}

}  // namespace parley
