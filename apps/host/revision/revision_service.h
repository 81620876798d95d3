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
    const ObjectService& service;
  };

  explicit RevisionService(Parts parts) : parts_(std::move(parts)) {}

  void write_aside(std::function<Status()> write, Done done) override;
  void adopt(SharedRevision revision, bool check_only, Done done) override;
  void plan(SharedRevision current, Planning planning, bool will_apply, Planned done) override;
  Result<std::shared_ptr<const Tables>> tables_of(const Document& document) override {
    return parts_.source.tables_of(document);
  }
  std::string try_examples(const Plugin& plugin, const Config& config) override {
    return parts_.source.try_examples(plugin, config);
  }
  std::uint64_t memory_free_bytes() override;
  LocalFacts local_facts() override { return parts_.source.local_facts(); }

 private:
  /// Runs `work` on the host's thread, and lets it ask for snapshots of this node's objects.
  template <class Work>
  auto with_snapshots(Work work);
  std::optional<Bytes> await_snapshot(InstanceId object) const;

  Parts parts_;
  std::uint64_t memory_free_bytes_ = 0;
  SteadyClock::time_point memory_read_at_{};
};

}  // namespace parley::revision
