// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/operations/member_commands.h"

#include <algorithm>

#include "core/api/call.h"
#include "core/api/reconfigure.h"
#include "core/kernel/wires.h"

namespace parley::operations {

MemberCommands::MemberCommands(RunContext& run) : run_(run) {
  for (const InstanceRoute& object : run.objects()) {
    if (wire_from(port_configuration, object.wires) == nullptr) {
      members_[object.id] = object.membership->members;
    } else {
      mastered_[object.id] = {*object.membership, object.membership->members};
    }
  }
}

/// The changer sees its peers through the node's pings. This only notes what it has seen.
MemberChanger& MemberCommands::changer_of(PrincipalId node) {
  const auto progress = [this, pings = run_.nodes.control(node).health().progress()](
                            InstanceId object, PrincipalId peer,
                            Duration since) -> std::optional<std::uint64_t> {
    const bool is_mutant =
        run_.simulator.options().operator_mutation == OperatorMutation::RemovesAtOnce;
    const std::optional<std::uint64_t> answer =
        is_mutant ? run_.applied(peer, object) : pings(object, peer, since);
    const std::uint64_t applied = answer.value_or(0);
    if (peer == command_->change.who) {
      const auto is_ahead = [&](PrincipalId host) { return run_.applied(host, object) > applied; };
      leaver_was_ready_ = leaver_was_ready_ != false && answer &&
                          std::ranges::none_of(command_->object->hosts.members(), is_ahead);
    }
    return is_mutant ? 0 : answer;
  };
  std::unique_ptr<MemberChanger>& changer = changers_[node];
  if (!changer) {
    changer = std::make_unique<MemberChanger>(run_.hosts.service(node).driver(), run_.tables,
                                              progress, run_.nodes.control(node).member_permit());
  }
  return *changer;
}

bool MemberCommands::pursue(const InstanceRoute& object, const MemberChange& change, Prng& prng) {
  if (!command_) command_ = Command{&object, change};
  if (command_->is_done) {
    command_.reset();
    return true;
  }
  if (command_->asked) return false;
  const std::vector<PrincipalId> hosts = object.hosts.members();
  const PrincipalId node =
      std::exchange(command_->leader, std::nullopt).value_or(hosts[prng.below(hosts.size())]);
  if (!run_.votes(node, object.id)) return false;
  command_->asked = node;
  command_->voters = {};
  for (const PrincipalId host : hosts) {
    if (run_.votes(host, object.id)) command_->voters.insert(host);
  }
  leaver_was_ready_.reset();
  changer_of(node).change(object, change,
                          [this](const MembersAnswer& answer) { on_answer(answer); });
  return false;
}

void MemberCommands::on_answer(const MembersAnswer& answer) {
  command_->asked.reset();
  const bool is_made = answer.kind == MembersAnswer::Kind::Done;
  // A chain may have shrunk by itself, and its last member cannot be removed.
  command_->is_done = is_made || answer.kind == MembersAnswer::Kind::Invalid;
  if (is_made && members_.contains(command_->object->id)) {
    previous_members_[command_->object->id] =
        std::exchange(members_[command_->object->id], answer.members.members);
  } else if (is_made) {
    auto& [now, before] = mastered_.at(command_->object->id);
    before = std::exchange(now, answer.members).members;
  }
  if (const auto outcome = answer.outcome ? decode_outcome(*answer.outcome) : std::nullopt) {
    command_->leader = outcome->owner;
  }
}

void MemberCommands::on_crashed(PrincipalId node) {
  changers_.erase(node);
  if (command_ && command_->asked == node) command_->asked.reset();
}

/// The members that the request asks for, if it is a proposal.
std::optional<PrincipalSet> MemberCommands::proposed_members(const Request& request) const {
  if (request.port == port_reconfigure) return decode_reconfiguration(request.value)->members;
  const Wire* master = wire_from(port_configuration, command_->object->wires);
  if (master == nullptr || request.instance != master->to || request.port != master->port)
    return std::nullopt;
  const std::optional<Call> call = decode_call(request.value);
  const auto asked = call ? decode_configuration_call(call->method) : std::nullopt;
  if (!asked || asked->kind != ConfigurationCallKind::Propose ||
      asked->instance != command_->object->id)
    return std::nullopt;
  PrincipalSet next;
  for (const PrincipalId member : asked->order) next.insert(member);
  return next;
}

void MemberCommands::on_step(PrincipalId node, const NodeInput& input) {
  if (!command_ || command_->change.adds) return;
  if (run_.votes(node, command_->object->id)) command_->voters.insert(node);
  const auto* request = std::get_if<Request>(&input);
  if (request == nullptr || command_->asked != node || leaver_was_ready_ != true) return;
  const std::optional<PrincipalSet> next = proposed_members(*request);
  if (!next) return;
  ++removals_checked_;
  if ((*next & command_->voters).size() >= majority(next->size())) return;
  run_.violate(Violation{"removal_keeps_quorum",
                         command_->object->name + ": expected the removal of " +
                             run_.name(command_->change.who) +
                             " to wait for a quorum of the remaining members, found it submitted"});
}

/// Whether a replica of the master shows that the state is on as many members as `now` calls for.
bool MemberCommands::has_reached_floor(InstanceId object, const Membership& now) const {
  const InstanceId master = wire_from(port_configuration, run_.tables.instance(object)->wires)->to;
  return std::ranges::any_of(run_.tables.instance(master)->hosts.members(), [&](PrincipalId node) {
    const Object* const replica =
        run_.votes(node, master) ? run_.hosts.service(node).replica(master) : nullptr;
    if (replica == nullptr) return false;
    const auto answer = decode_configuration_answer(
        replica->clone()->apply(encode_configuration(ConfigurationCall{.instance = object})));
    return answer && answer->completed >= now.epoch &&
           std::ranges::all_of(answer->epochs, [&](const Membership& each) {
             return each.members.size() >= now.members.size();
           });
  });
}

/// Under a master, a write may be on only as many disks as the floor, and these may be any hosts.
/// A member that was just added may have no data yet.
bool MemberCommands::stays_above_floors(const PrincipalSet& lost) const {
  return std::ranges::all_of(mastered_, [&](const auto& entry) {
    const auto& [now, before] = entry.second;
    const bool removes = command_ && command_->object->id == entry.first && !command_->change.adds;
    std::size_t size = now.members.size() - (removes ? 1 : 0);
    if (before.size() < size && !has_reached_floor(entry.first, now)) size = before.size();
    if (size <= 1) return (lost & (now.members | before)).empty();
    return (lost & run_.tables.instance(entry.first)->hosts).size() < majority(size);
  });
}

Redundancy MemberCommands::without(const PrincipalSet& lost) const {
  const auto has_quorum = [&](const PrincipalSet& members) {
    return (members - lost).size() >= majority(members.size());
  };
  Redundancy left = stays_above_floors(lost) ? Redundancy::Enough : Redundancy::MayStop;
  for (const auto& [object, now] : members_) {
    const PrincipalSet who = command_ && command_->object->id == object
                                 ? PrincipalSet{command_->change.who}
                                 : PrincipalSet{};
    if (!has_quorum(now | who) || !has_quorum(now - who)) return Redundancy::Exceeded;
    // Until the commit of a removal is on their disks, recovering members count the removed node.
    const auto previous = previous_members_.find(object);
    if (previous != previous_members_.end() &&
        (lost & (now | previous->second)).size() >= majority(now.size()))
      left = Redundancy::MayStop;
  }
  return left;
}

}  // namespace parley::operations
