// SPDX-License-Identifier: Apache-2.0
//
// What is kept, and what an earlier life kept.
#include <algorithm>

#include "core/base/overloaded.h"
#include "plugins/backend/caspaxos/member.h"
#include "plugins/backend/caspaxos/notes.h"

namespace parley::caspaxos {
namespace {

constexpr std::size_t chunk_size = std::size_t{1} << 20;

/// Records as chunks of a snapshot.
class Chunks {
 public:
  void add(const Record& record) {
    Writer{chunk_}.bytes(encode(record));
    if (chunk_.size() >= chunk_size) close();
  }
  std::vector<SharedBytes> take() {
    if (!chunk_.empty()) close();
    return std::move(chunks_);
  }

 private:
  void close() {
    chunks_.push_back(SharedBytes{chunk_});
    chunk_.clear();
  }

  Bytes chunk_;
  std::vector<SharedBytes> chunks_;
};

}  // namespace

void Member::persist(const Record& record, Effects& effects) {
  ++last_index_.value;
  const SharedBytes bytes = caspaxos::encode(record);
  log_bytes_ += bytes.size();
  effects.push_back(Persist{Append{bytes}});
}

/// Effect: the register's vote is durable with this step, and what it promised.
void Member::persist_vote(const Entry& at, Effects& effects) {
  const auto& [partition, reg] = at;
  const bool forgets_next = mutated(Mutation::ForgetsNextPromise);
  persist(VoteRecord{partition, forgets_next ? reg.accepted->ballot : reg.promised, *reg.accepted},
          effects);
}

void Member::compact_if_due(Effects& effects) {
  if (abstains_) return;  // What the store still holds may be needed for a salvage.
  // As much is written to the log as a snapshot takes before the next is made, so
  // that half of what is written at least is the log itself, however large the data.
  if (log_bytes_ > std::max(options_.snapshot_after, registers_bytes_)) compact(effects);
}

void Member::on_checkpoint(RequestId request, Effects& effects) {
  if (abstains_) return effects.push_back(CheckpointResult{}.reply_to(request));
  write_snapshot(effects);
  effects.push_back(CheckpointResult{.written = true}.reply_to(request));
}

void Member::write_snapshot(Effects& effects) {
  // A snapshot must stand for more records than the previous one.
  persist(BranchRecord{branch_limit_}, effects);
  compact(effects);
}

void Member::abstain(std::uint64_t skipped_records) {
  abstains_ = true;
  next_branch_ = branch_limit_ + skipped_records * branches_per_record;
}

void Member::compact(Effects& effects) {
  Chunks chunks;
  chunks.add(BranchRecord{branch_limit_});
  if (view_.era > 0) chunks.add(view_);
  if (floors_ != Floors{}) chunks.add(floors_);
  for (const auto& [partition, reg] : registers_) {
    if (reg.origin != Origin::Voted) {
      chunks.add(CopyRecord{{partition, reg.promised, *reg.accepted},
                            reg.origin == Origin::CommittedCopy});
    } else if (reg.accepted && !mutated(Mutation::SnapshotWithoutVote)) {
      chunks.add(VoteRecord{partition, reg.promised, *reg.accepted});
    } else if (reg.promised > 0) {
      chunks.add(PromiseRecord{partition, reg.promised});
    }
  }
  effects.push_back(
      Note{&notes::compacted, {last_index_.value, registers_.size(), registers_bytes_}});
  if (!mutated(Mutation::TrimsWithoutSnapshot)) {
    effects.push_back(Persist{Snapshot{last_index_, chunks.take()}});
  }
  effects.push_back(Persist{TrimPrefix{last_index_}});
  log_bytes_ = 0;
}

/// Returns false if the log is malformed.
bool Member::recover(const Recovered& recovered) {
  last_index_ = recovered.snapshot_index;
  for (const Bytes& chunk : recovered.snapshot_chunks) {
    std::optional<std::vector<Record>> records = decode_chunk(chunk);
    if (!records) return false;
    for (Record& record : *records) apply(std::move(record));
  }
  for (const Recovered::Record& kept : recovered.records) {
    std::optional<Record> record = decode_record(kept.bytes);
    if (!record) return false;
    apply(std::move(*record));
    last_index_ = kept.index;
    log_bytes_ += kept.bytes.size();
  }
  next_branch_ = mutated(Mutation::ForgetsBranches) ? 1 : branch_limit_;
  return true;
}

std::optional<PartitionStates> Member::stored_states(const Recovered& log) const {
  Member stored{initial_, options_};
  stored.self_ = PrincipalId{UINT32_MAX};  // No view adds this node, which would erase registers.
  if (!stored.recover(log)) return std::nullopt;
  PartitionStates states;
  for (const auto& [partition, reg] : stored.registers_) {
    if (reg.accepted && partition != view_partition)
      states.emplace_hint(states.end(), partition, state_in(reg.accepted->value));
  }
  return states;
}

void Member::apply(Record record) {
  Effects replayed;
  const auto apply_vote = [&](VoteRecord& kept, Origin origin) {
    Entry& at = entry(std::move(kept.partition));
    raise_promise(at.second, kept.promised);
    if (origin == Origin::CommittedCopy) at.second.committed = kept.vote.ballot;
    set_vote(at, std::move(kept.vote), origin);
  };
  std::visit(overloaded{
                 [&](PromiseRecord& kept) {
                   raise_promise(entry(std::move(kept.partition)).second, kept.promised);
                 },
                 [&](VoteRecord& kept) { apply_vote(kept, Origin::Voted); },
                 [&](CopyRecord& kept) {
                   apply_vote(kept.copy, kept.is_committed ? Origin::CommittedCopy : Origin::Copy);
                 },
                 [&](BranchRecord& kept) { branch_limit_ = std::max(branch_limit_, kept.limit); },
                 [&](RemovalRecord& kept) { erase_tombstones(kept.tombstones, replayed); },
                 [&](Floors& kept) {
                   floors_ = std::move(kept);
                   highest_ = std::max({highest_, floors_.all, floors_.absent});
                 },
                 [&](View& kept) { set_view(kept, replayed); },
             },
             record);
}

}  // namespace parley::caspaxos
