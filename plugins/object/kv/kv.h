// SPDX-License-Identifier: Apache-2.0
//
// The object behind the Redis port: keys, values and deadlines, changed by the
// data commands of Redis. A method is an encoded Command, a result an encoded
// CommandReply (core/api/command.h); every error is a reply.
//
// Time is the latest stamp of a method that may write, and the log's alone: a method
// that only reads changes nothing, and where its own stamp would let a key expire
// first, it is answered with the error TICK. PARLEY.TICK before its words logs the
// time and answers. A provisional stamp (core/api/managed_object.h) may be far behind the present:
// when the next agreed one comes, keys that were written meanwhile keep the time they have left.
#pragma once

#include "core/api/command.h"
#include "core/api/managed_object.h"
#include "core/api/partitioned_object.h"
#include "core/api/preparing_object.h"
#include "core/api/versioned_object.h"
#include "plugins/kit/object/divisible_object.h"
#include "plugins/object/direct/direct_reader.h"
#include "plugins/object/direct/rule_checker.h"
#include "plugins/object/kv/garbage.h"
#include "plugins/object/kv/key_usage.h"
#include "plugins/object/kv/rdb/file.h"
#include "plugins/object/kv/read_counts.h"
#include "plugins/object/kv/snapshot.h"

namespace parley::kv {

class KeyValues final : public ManagedObject,
                        public ConvertibleObject,
                        public DivisibleObject,
                        public EventSource,
                        public PartitionedObject,
                        public PreparingObject,
                        public VersionedObject,
                        public direct::DirectReader,
                        public direct::RuleCompiler,
                        public valkey::Replica {
 public:
  KeyValues() = default;
  explicit KeyValues(State state) : state_(std::move(state)) {}
  KeyValues(const KeyValues&) = default;
  KeyValues(KeyValues&&) = default;
  KeyValues& operator=(const KeyValues&) = default;
  KeyValues& operator=(KeyValues&&) = default;
  ~KeyValues() override {
    if (garbage_.use_count() > 1) garbage_->add_clone(state_);
  }

  Bytes apply(ByteView method) override;
  void snapshot(Bytes& out) const override { write_snapshot(state_, out); }
  bool snapshot_part(Bytes& cursor, std::size_t size, Bytes& out) const override {
    return write_snapshot_part(state_, cursor, size, out);
  }
  void discard_before(ByteView cursor) override { discard_written(state_, cursor); }
  bool restore(ByteView snapshot) override { return restore_parts(single_part(snapshot)); }
  bool restore_parts(const NextPart& next) override {
    probes_ = {};  // The snapshot may be older than they are.
    return read_snapshot(next, state_);
  }
  void export_snapshot(Bytes& out) const override { write_export(state_, out); }
  bool import_snapshot(ByteView snapshot) override {
    return import_parts(single_part(snapshot)) == ImportResult::Done;
  }
  ImportResult import_parts(const NextPart& next) override { return read_export(next, state_); }
  ImportResult import_sized(const NextPart& next, std::uint64_t size) override {
    return read_export(next, state_, size);
  }
  std::unique_ptr<Object> clone_for_export() const override;
  void snapshot_to_describe(Bytes& out) const override;
  /// O(1): shares the tree.
  std::unique_ptr<Object> clone() const override { return std::make_unique<KeyValues>(*this); }

  /// True of what can only be answered with an error, too. Not of PARLEY.TICK.
  bool reads_only(ByteView method) const override;
  bool reads_only_at(ByteView method, std::uint32_t version) const override;
  std::uint64_t stamp_flags_at(std::uint32_t version) const override {
    return version < valkey::cluster_version ? 0 : stamp_valkey_bit;
  }
  std::optional<Bytes> adapted_to(ByteView method, std::uint32_t version) const override;
  /// The one key that all of the method is about, in any database.
  std::optional<Bytes> partition(ByteView method) const override;
  std::uint64_t vacant_from_ms() const override;
  std::uint64_t change_counter() const override { return state_.version; }
  void enter_partition(ByteView partition, std::uint64_t counter) override;
  void merge_partition(const Object& part) override;
  Result<std::map<std::string, Bytes>> split_partitions() const override;

  /// A command line as redis-cli takes it (`set k "two words"`), at the stamp 0.
  /// nullopt: quotes that do not match, no command, or the wrong number of words.
  std::optional<Bytes> parse_method(std::string_view words) const override;
  /// As redis-cli prints it; a snapshot as a map of its first keys.
  std::string describe(ByteView result) const override;
  std::string describe_snapshot(ByteView snapshot) const override;
  std::vector<std::string> examples() const override { return {"set k {n}", "incr k", "get k"}; }

  void set_cluster_version(std::uint32_t version) override { state_.cluster_version = version; }
  std::uint64_t memory_used() const override { return state_.memory_used(); }
  void set_memory_quota(std::uint64_t bytes) override { state_.quota = bytes; }
  std::uint64_t logged_time_ms() const override {
    return static_cast<std::uint64_t>(state_.now_ms);
  }
  Bytes tick_method(std::uint64_t stamp_ms) const override;
  bool shares_memory() const override { return true; }
  /// A pass first frees the garbage, and leaves the cursor empty meanwhile.
  bool defragment(Bytes& cursor, const Defragmentation::Test& should_move) const override;

  std::unique_ptr<Object> clone_without_parts() const override;
  bool write_part(Bytes& cursor, std::size_t size, Bytes& out) const override;
  bool absorb_part(ByteView part) override;
  void adopt_state(const Object& copy) override;

  EventCursor events_end() const override { return state_.events.end(); }
  bool read_events(const EventCursor& cursor,
                   const std::function<void(const ObjectEvent&)>& visit) const override {
    return state_.events.read(cursor, visit);
  }

  std::string_view foreign_format() const override { return "rdb"; }
  Result<std::string> read_foreign_file(ByteView file, std::uint64_t now_ms) override {
    return rdb::read_file(file, static_cast<std::int64_t>(now_ms), state_);
  }
  std::optional<Result<std::string>> convert_foreign_file(const NextPart& next,
                                                          std::uint64_t now_ms,
                                                          const TakePart& take) const override {
    return rdb::convert_file(next, static_cast<std::int64_t>(now_ms), state_, take);
  }
  std::unique_ptr<ForeignFileWriter> foreign_file_writer() const override {
    return rdb::file_writer(state_);
  }
  std::unique_ptr<ForeignFileWriter> valkey_file_writer() const override {
    State copy = state_;
    copy.writes_for_valkey = true;
    return rdb::file_writer(copy);
  }
  std::unique_ptr<ForeignFileWriter> narrow_file_writer() const override {
    State copy = state_;
    copy.writes_narrow_listpacks = true;
    return rdb::file_writer(copy);
  }
  valkey::ExpiredCounts expired_counts() const override { return state_.expired; }
  std::uint64_t volatile_hashes_count(std::size_t database) const override {
    return database < databases_count ? static_cast<std::uint64_t>(state_.volatile_hashes[database])
                                      : 0;
  }

  bool needs_preparing(ByteView method) const override;
  PreparingObject* preparing() override { return this; }
  Prepared prepare(ByteView method, std::size_t size_max, PreparationCache& cache) override;
  void use_clock(ProcessorClock clock) override { clock_ = clock; }
  std::uint64_t built_bytes() const override { return state_.built_bytes; }

  Bytes probe_method(std::uint64_t number) const override;
  bool has_applied_probe(std::uint64_t first, std::uint64_t last, ByteView result) const override;
  void prefetch(std::span<const direct::CommandWords> commands) const override;
  direct::ReadResult read_directly(direct::CommandWords words, const direct::ReadTerms& terms,
                                   std::string& out) const override;
  std::unique_ptr<direct::UserRules> compile_rules(std::string_view record) const override;

 private:
  Bytes run(const CommandView& command, script::Preparation* preparation);
  /// Null in a store without caches.
  KeyUsage* fitted_usage() const;

  mutable State state_;  ///< Defragmentation changes its addresses, but not its value.
  ProcessorClock clock_ = nullptr;
  /// Clones share it, because a node runs scripts and inquiries on clones of its replica.
  mutable std::shared_ptr<KeyUsage> usage_;
  HitCounts logged_reads_;          ///< Of the caches.
  mutable ReadCounts read_counts_;  ///< While the store has no caches.
  mutable PreparationCache dry_run_scripts_;
  /// The numbers of the latest probes, which other nodes may have sent. They are not replicated.
  std::array<std::uint64_t, 8> probes_{};
  /// Null until a host calls `defragment`, because nobody else would free it. Clones share it.
  mutable std::shared_ptr<Garbage> garbage_;
};

}  // namespace parley::kv
