// SPDX-License-Identifier: Apache-2.0
//
// What a member does for the clients of a standby, where that takes a replica: it writes an RDB
// file (remote_file.h), and runs the steps of a branch (branch_route.h). The requests travel
// outside the log, are authenticated, and may be lost or repeated. Pure: the service supplies its
// time and its timer.
//
//   PARLEY.FILE id revision index       a CallResult with [part, has_more] or an error. The index 0
//                                       opens the file, and -1 closes it
//   PARLEY.STEP object port step value  an Outcome. `step` counts the invokes of a branch
#pragma once

#include <map>
#include <tuple>

#include "apps/kv/session_host.h"

namespace parley::resp {

inline constexpr const char* file_request = "PARLEY.FILE";
inline constexpr const char* step_request = "PARLEY.STEP";

inline bool is_member_request(const Words& words) {
  return words.front() == file_request || words.front() == step_request;
}

/// `view` describes this object, or is empty. Precondition: this node is not a member of it.
Delegates delegates_for(ObjectService& service, InstanceId object, const ClusterView& view);

class MemberRequests {
 public:
  using Answer = std::function<void(ByteView answer)>;

  /// The references outlive it, and it must live as long as the service's driver runs tasks.
  MemberRequests(ObjectService& service, const PortFacts& facts, SessionHost& host);

  /// Takes any words. `answer` runs in a later task, or never.
  void serve(PrincipalId from, Words request, Answer answer);

 private:
  struct File {
    explicit File(BackgroundWork& work) : job(work) {}

    std::unique_ptr<ForeignFileWriter> writer;  ///< Null after the last part.
    std::shared_ptr<void> token;                ///< SessionHost::download_token.
    BackgroundJob job;
    std::int64_t parts_count = 0;
    CommandReply latest;  ///< The answer with the latest part, which may have been lost.
    Duration asked_at{};
  };
  using FileId = std::pair<PrincipalId, std::string>;
  struct OpenBranch {
    std::int64_t next_step = 0;
    Duration asked_at{};
  };
  using BranchId = std::tuple<PrincipalId, std::string, Branch>;

  CommandReply read_file(const FileId& id, std::int64_t revision, std::int64_t index);
  std::optional<CommandReply> open_file(const FileId& id, std::int64_t revision);
  void close_idle_files();
  void run_step(PrincipalId from, const Words& request, const Answer& answer);
  Bytes outcome_for(PortId port, const ServiceAnswer& result) const;
  void remember(const BranchId& id);

  ObjectService& service_;
  const PortFacts& facts_;
  SessionHost& host_;
  std::map<FileId, File> files_;
  std::map<BranchId, OpenBranch> branches_;
  std::unique_ptr<ServiceDriver::Timer> idle_timer_;
};

}  // namespace parley::resp
