// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/runners/role_runner.h"

#include <algorithm>

#include "apps/assembly/runners/byzantine_client.h"
#include "apps/assembly/runners/byzantine_replica.h"
#include "apps/assembly/runners/log_runner.h"
#include "apps/assembly/runners/object_role.h"
#include "apps/assembly/runners/role_consensus.h"

namespace parley {

std::unique_ptr<Machine> serve_object(std::unique_ptr<Role> role, const BackendSpec& spec) {
  if (spec.clients.contains(spec.self)) {
    return std::make_unique<ByzantineClient>(std::move(role), spec);
  }
  if (!spec.clients.empty()) return std::make_unique<ByzantineReplica>(std::move(role), spec);
  return std::make_unique<ObjectRole>(std::move(role), spec);
}

bool is_log_backend(const BackendFactory& factory) {
  return dynamic_cast<const LogBackendFactory*>(&factory) != nullptr;
}

std::unique_ptr<Machine> create_backend(const BackendFactory& factory, const BackendSpec& spec) {
  const auto* const of_log = dynamic_cast<const LogBackendFactory*>(&factory);
  if (of_log == nullptr) return factory.create(spec);
  std::unique_ptr<LogProtocol> protocol = of_log->create_protocol(spec.config);
  if (protocol == nullptr) return nullptr;
  return std::make_unique<LogRunner>(std::move(protocol), spec);
}

std::optional<PortId> find_role_port(const std::vector<std::string_view>& names,
                                     std::string_view name) {
  const auto found = std::find(names.begin(), names.end(), name);
  if (found == names.end()) return std::nullopt;
  return PortId{static_cast<std::uint16_t>(found - names.begin())};
}

RoleRunner::RoleRunner(RoleSpec spec)
    : RoleRunner(std::make_unique<RoleConsensus>(std::move(spec))) {}

RoleRunner::RoleRunner(const RoleRunner& other)
    : Machine(other),
      ReplicaReporter(other),
      CheckpointBackend(other),
      consensus_(other.consensus_->clone()),
      succession_(other.succession_),
      taken_(other.taken_),
      drawing_(other.drawing_) {}

RoleMachine& RoleRunner::machine() {
  RoleMachine* const role = consensus_->role_machine();
  PARLEY_ASSERT(role != nullptr);
  return *role;
}

void RoleRunner::run(const Input& input, Effects& effects) {
  Effects own;
  so_far_ = &own;
  const Start* const start = succession_ == nullptr ? nullptr : std::get_if<Start>(&input);
  std::size_t replayed = 0;
  if (start == nullptr) {
    consensus_->step(input, own);
  } else if (std::optional<RoleMachine> earlier = succession_->replay(*start, machine(), own)) {
    // The outputs change the component, whose state is part of the snapshot.
    sort_out(own, 0, effects);
    replayed = own.size();
    const Recovered log = succession_->carry_over(*earlier, machine(), own);
    machine().step(Start{start->self, start->membership, log, start->background_writes}, own);
  } else {
    machine().step(*start, own);
  }
  so_far_ = nullptr;
  drawing_ = !own.empty() && std::holds_alternative<Draw>(own.back());
  sort_out(own, replayed, effects);
}

void RoleRunner::sort_out(Effects& own, std::size_t first, Effects& effects) {
  for (Effect& effect : std::span{own}.subspan(first)) {
    const Output* output = std::get_if<Output>(&effect);
    if (output != nullptr && hear(*output, effects)) continue;
    if (const Reply* reply = std::get_if<Reply>(&effect)) {
      taken_ = equal(reply->value, RoleMachine::answer({}, InputAnswer::Taken).value);
    } else {
      effects.push_back(std::move(effect));
    }
  }
}

void RoleRunner::hear_so_far(Effects& effects) {
  sort_out(*so_far_, 0, effects);
  so_far_->clear();
}

bool RoleRunner::ask(PortId input, ByteView arguments, Effects& effects) {
  taken_ = false;
  run(Submit{{}, input, arguments}, effects);
  if (RoleMachine* const role = consensus_->role_machine()) role->withdraw_inputs();
  return taken_;
}

void RoleRunner::on_checkpoint(RequestId request, Effects& effects) {
  machine().write_snapshot(effects);
  const ReplicaStatus status = replica_status();
  const std::uint64_t undecided = status.last - std::min(status.last, status.committed);
  effects.push_back(CheckpointResult{true, undecided}.reply_to(request));
}

bool RoleRunner::tell(std::optional<PortId> input, std::uint64_t number, Effects& effects) {
  return input && ask(*input, written([&](Writer& out) { out.varint(number); }), effects);
}

}  // namespace parley
