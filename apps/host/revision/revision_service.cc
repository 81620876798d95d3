// SPDX-License-Identifier: Apache-2.0
#include "apps/host/revision/revision_service.h"

#include "apps/host/dashboard/resource_use.h"

namespace parley::revision {

void RevisionService::write_aside(std::function<Status()> write, Done done) {
  parts_.host_loop.post(
      [=, this] { parts_.loop.post([done, status = write()] { done(status); }); });
}

void RevisionService::adopt(SharedRevision revision, bool check_only, Done done) {
  ReloadRequest request;
  request.check_only = check_only;
  request.adoption = [=, this] { return parts_.source.deployment_for(revision, check_only); };
  parts_.reload(std::move(request), [this, done](const ReloadOutcome& outcome) {
    parts_.loop.post([done, outcome] {
      done(outcome.applied ? Status{} : Error{ErrorCode::Configuration, outcome.message});
    });
  });
}

void RevisionService::plan(SharedRevision current, Planning planning, bool will_apply,
                           Planned done) {
  parts_.host_loop.post([=, this] {
    parts_.loop.post(
        [done, made = parts_.source.plan(current, planning, will_apply)] { done(made); });
  });
}

std::uint64_t RevisionService::memory_free_bytes() {
  if (const auto now = SteadyClock::now(); now - memory_read_at_ > 5s) {
    memory_read_at_ = now;
    dashboard::NodeReport use;
    dashboard::read_resource_use({}, use);
    memory_free_bytes_ =
        use.memory_limit_bytes - std::min(use.memory_limit_bytes, use.memory_resident_bytes);
  }
  return memory_free_bytes_;
}

}  // namespace parley::revision
