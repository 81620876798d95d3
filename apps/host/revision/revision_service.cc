// SPDX-License-Identifier: Apache-2.0
#include "apps/host/revision/revision_service.h"

#include <future>
#include "apps/assembly/program_upgrade.h"
#include "apps/control/revision/proof_assumptions.h"
#include "apps/host/dashboard/resource_use.h"
#include "apps/service/object_service.h"

namespace parley::revision {

template <class Work>
auto RevisionService::with_snapshots(Work work) {
  parts_.source.take_snapshots_from([this](InstanceId object) { return await_snapshot(object); });
  auto result = work();
  parts_.source.take_snapshots_from({});
  return result;
}

/// A node that is stopping runs no more tasks.
std::optional<Bytes> RevisionService::await_snapshot(InstanceId object) const {
  constexpr std::uint64_t state_bytes_max = ProofAssumptions::state_bytes_max;
  const auto taken = std::make_shared<std::promise<std::optional<Bytes>>>();
  auto answer = taken->get_future();
  parts_.loop.post([taken, object, &service = parts_.service] {
    if (service.tables().deployment.program(object) != nullptr)
      return taken->set_value(
          variables_of_program(service.driver().machine(object), service.self()));
    const Object* const replica = service.follows_log(object) ? service.replica(object) : nullptr;
    std::optional<Bytes> state;
    if (replica != nullptr && service.status(object).memory_used.value_or(0) <= state_bytes_max)
      replica->snapshot(state.emplace());
    if (state && state->size() > state_bytes_max) state.reset();
    taken->set_value(std::move(state));
  });
  return answer.wait_for(10s) == std::future_status::ready ? answer.get() : std::nullopt;
}

void RevisionService::write_aside(std::function<Status()> write, Done done) {
  parts_.host_loop.post(
      [=, this] { parts_.loop.post([done, status = write()] { done(status); }); });
}

void RevisionService::adopt(SharedRevision revision, bool check_only, Done done) {
  ReloadRequest request;
  request.check_only = check_only;
  request.adoption = [=, this] {
    return with_snapshots([&] { return parts_.source.deployment_for(revision, check_only); });
  };
  parts_.reload(std::move(request), [this, done](const ReloadOutcome& outcome) {
    parts_.loop.post([done, outcome] {
      done(outcome.applied ? Status{} : Error{ErrorCode::Configuration, outcome.message});
    });
  });
}

void RevisionService::plan(SharedRevision current, Planning planning, bool will_apply,
                           Planned done) {
  parts_.host_loop.post([=, this] {
    const auto made =
        with_snapshots([&] { return parts_.source.plan(current, planning, will_apply); });
    parts_.loop.post([done, made] { done(made); });
  });
}

std::uint64_t RevisionService::memory_free_bytes() {
  if (const auto now = SteadyClock::now(); now - memory_read_at_ > 5s) {
    memory_read_at_ = now;
    dashboard::NodeReport use;
    dashboard::read_memory_use(use);
    memory_free_bytes_ =
        use.memory_limit_bytes - std::min(use.memory_limit_bytes, use.memory_resident_bytes);
  }
  return memory_free_bytes_;
}

}  // namespace parley::revision
