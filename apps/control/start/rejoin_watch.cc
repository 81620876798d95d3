// SPDX-License-Identifier: Apache-2.0
#include "apps/control/start/rejoin_watch.h"

#include "apps/control/revision/electorate.h"
#include "apps/control/start/first_contact.h"
#include "apps/control/start/first_document.h"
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

bool RejoinWatch::has_only_later_peers() const {
  if (!environment_.greeter().has_met_later_node()) return false;
  const Tables& tables = environment_.tables();
  const auto is_volatile = [&](const InstanceRoute& route) {
    return !route.store.name.empty() && !tables.catalogue->store(route.store.name)->durable();
  };
  const PrincipalSet peers =
      revision::present_nodes(tables.deployment) - PrincipalSet{environment_.self()};
  return std::ranges::none_of(peers.members(),
                              [&](PrincipalId peer) { return environment_.is_linked(peer); }) &&
         std::ranges::none_of(tables.instances, is_volatile);
}

/// Anybody can send a hello, so the node must have nothing to lose by a restart.
std::string RejoinWatch::reason_to_restart() const {
  if (has_only_later_peers() && is_unready_()) {
    return "only nodes that were added during this node's absence answer. It needs a restart to "
           "fetch their revision, and a file and keys that include them";
  }
  const Greeter& greeter = environment_.greeter();
  const FilePath directory = environment_.directory();
  const bool can_fetch = greeter.has_met_revision() ||
                         (greeter.has_met_other_file() && !fetched_document(directory).exists());
  if (can_fetch && environment_.tables().deployment.revision == 0 && is_unused(directory) &&
      is_unready_()) {
    return "this node started empty from its file, which its peers refuse. It needs a restart to "
           "fetch what they run";
  }
  return {};
}

void RejoinWatch::poll() {
  const std::string reason = reason_to_restart();
  if (!std::exchange(was_stranded_, !reason.empty()) || !was_stranded_)
    return timer_->start_after(rejoin_poll_interval);
  environment_.mark(CoverageMark::RestartedToRejoin);
  environment_.log(LogLevel::Warning, reason);
  environment_.restart();
}

}  // namespace parley
