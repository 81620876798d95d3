// SPDX-License-Identifier: Apache-2.0
#include "apps/service/leader_placement.h"

#include <algorithm>
#include <utility>

#include "apps/service/object_status.h"

namespace parley {
namespace {

/// The candidate that leads the fewest objects, if a move there narrows the gap.
std::optional<PrincipalId> less_loaded_member(const LeaderSpreader::Placement& object,
                                              std::span<const LeaderSpreader::Placement> all) {
  std::map<PrincipalId, std::size_t> led;
  for (const LeaderSpreader::Placement& each : all) {
    if (each.members != object.members) continue;
    if (!each.leader) return std::nullopt;  // An election will change the counts.
    ++led[*each.leader];
  }
  const PrincipalId least =
      std::ranges::min(object.candidates.members(), {}, [&](PrincipalId id) { return led[id]; });
  return led[least] + 2 <= led[*object.leader] ? std::optional{least} : std::nullopt;
}

}  // namespace

bool awaits_transfer(const ServiceDriver& driver, InstanceId object,
                     const LeadershipTransfer& transfer) {
  if (driver.suspension(object) != nullptr) return false;
  const auto* backend =
      dynamic_cast<const TransferringBackend*>(backend_in(driver.machine(object)));
  return backend != nullptr && backend->awaits_transfer(transfer);
}

bool pursue_transfer(ServiceDriver& driver, InstanceId object, const LeadershipTransfer& transfer) {
  if (!awaits_transfer(driver, object, transfer)) return false;
  driver.request(object, port_transfer_leadership, encode(transfer), 1s,
                 [](const std::optional<SharedBytes>&) {});
  return true;
}

std::optional<LeaderSpreader::Move> LeaderSpreader::next_move(Duration now,
                                                              std::span<const Placement> objects) {
  const std::map<InstanceId, Observed> before = std::exchange(observed_, {});
  std::vector<PrincipalSet> unsettled;
  for (const Placement& each : objects) {
    const auto known = before.find(each.object);
    const bool is_unchanged = known != before.end() && known->second.placement == each;
    const Duration since = is_unchanged ? known->second.since : now;
    observed_[each.object] = {each, since};
    if (!each.candidates.empty() && now - since < settling_time) unsettled.push_back(each.members);
  }
  std::optional<Move> move;
  for (const Placement& each : objects) {
    if (each.candidates.empty() || std::ranges::contains(unsettled, each.members)) continue;
    if (const auto to = less_loaded_member(each, objects)) move = Move{each.object, *to};
  }
  if (move) observed_.erase(move->object);  // A transfer that fails is not repeated at once.
  return move;
}

}  // namespace parley
