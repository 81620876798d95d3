// SPDX-License-Identifier: Apache-2.0
//
// Reads, plans and stores revisions for one node in production, on the host's thread.
#pragma once

#include "apps/host/revision/revision_source.h"

namespace parley::revision {

/// Belongs to the node's thread.
class RevisionService final : public RevisionLoader {
 public:
  struct Parts {
    EventLoop& loop;
    EventLoop& host_loop;
    RevisionSource& source;
    std::function<void(ReloadRequest, Reloader::Done)> reload;
  };

  explicit RevisionService(Parts parts) : parts_(std::move(parts)) {}

  void write_aside(std::function<Status()> write, Done done) override;
  void adopt(SharedRevision revision, bool check_only, Done done) override;
  void plan(SharedRevision current, Planning planning, bool will_apply, Planned done) override;
  std::uint64_t memory_free_bytes() override;
  LocalFacts local_facts() override { return parts_.source.local_facts(); }

 private:
  Parts parts_;
  std::uint64_t memory_free_bytes_ = 0;
  SteadyClock::time_point memory_read_at_{};
};

}  // namespace parley::revision
