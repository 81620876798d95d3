// SPDX-License-Identifier: Apache-2.0
//
// Imports a state into a partitioned backend. This node collects the whole state and checks it.
// It then empties the partitions that the state lacks and replaces the others, each in a round of
// its own. Clients may therefore see old and new partitions side by side until it has finished.
// Meanwhile the last piece is answered with More, and its client repeats it without its bytes.
#pragma once

#include <deque>

#include "apps/service/partitions/session_partitions.h"
#include "apps/service/transfer/branch_call.h"

namespace parley {

class PartitionUpkeep;

class PartitionImport : public std::enable_shared_from_this<PartitionImport> {
 public:
  PartitionImport(ObjectService& objects, InstanceId object, const PartitionUpkeep& upkeep)
      : objects_(objects), object_(object), upkeep_(upkeep) {}

  /// As submit_state_piece.
  void take(const StatePiece& piece, const BranchAnswered& answered);
  /// Repeats the rounds that failed. False: the import has ended or was abandoned.
  bool poll();

 private:
  enum class Stage : std::uint8_t { Collecting, Listing, Emptying, Writing, Ended };
  struct Job {
    std::string partition;
    SharedBytes state;
    std::uint64_t offset = 0;
  };

  void collect(const StatePiece& piece, const BranchAnswered& answered);
  std::optional<ServiceAnswer> split(const Object& whole);
  void on_page(const std::optional<PartitionPage>& page);
  void advance();
  void send(const Job& job);
  void on_sent(Job job, const ServiceAnswer& answer);
  void end(const ServiceAnswer& answer);

  ObjectService& objects_;
  InstanceId object_;
  const PartitionUpkeep& upkeep_;
  Stage stage_ = Stage::Collecting;
  StateUpload upload_;
  std::uint64_t size_ = 0;
  std::uint64_t id_ = 0;  ///< Of the stage's uploads, so that each takes effect once.
  PartitionStates states_;
  std::deque<Job> ready_;
  std::vector<Job> failed_;
  std::size_t in_flight_bytes_ = 0;
  Duration progressed_at_{};
  BranchAnswered answered_;  ///< Of the last piece, or of its latest repetition.
  Duration asked_at_{};
  std::uint64_t upload_id_ = 0;
  std::optional<ServiceAnswer> result_;  ///< Until its client asks again.
};

}  // namespace parley
