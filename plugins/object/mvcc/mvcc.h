// SPDX-License-Identifier: Apache-2.0
//
// The object behind the frontend `etcd`: keys with revisions, their history, and leases. Its
// methods are in wire/method.h. Each method that changes the history leaves one event without
// content, which only wakes the nodes that have no replica.
#pragma once

#include "core/api/event_source.h"
#include "core/api/managed_object.h"
#include "plugins/kit/object/divisible_object.h"
#include "plugins/kit/object/store_object.h"
#include "plugins/object/mvcc/snapshot.h"

namespace parley::mvcc {

class VersionedStore final : public ManagedObject,
                             public DivisibleObject,
                             public StoreObject,
                             public EventSource {
 public:
  /// 0: the history is compacted only on request.
  explicit VersionedStore(Duration keep_history = {}) : keep_history_(keep_history) {}
  VersionedStore(const VersionedStore&) = default;
  VersionedStore& operator=(const VersionedStore&) = delete;
  ~VersionedStore() override { retire(std::move(state_.history)); }

  Bytes apply(ByteView method) override;
  bool reads_only(ByteView method) const override;
  std::unique_ptr<Object> clone() const override { return std::make_unique<VersionedStore>(*this); }

  void snapshot(Bytes& out) const override;
  bool snapshot_part(Bytes& cursor, std::size_t size, Bytes& out) const override;
  void discard_before(ByteView cursor) override { discard_records(state_, extent_, cursor); }
  bool restore(ByteView snapshot) override { return restore_parts(single_part(snapshot)); }
  bool restore_parts(const NextPart& next) override;

  void export_snapshot(Bytes& out) const override { clone_for_export()->snapshot(out); }
  std::unique_ptr<Object> clone_for_export() const override;
  bool import_snapshot(ByteView snapshot) override {
    return import_parts(single_part(snapshot)) == ImportResult::Done;
  }
  ImportResult import_parts(const NextPart& next) override;

  std::uint64_t memory_used() const override { return state_.charged_bytes(); }
  void set_memory_quota(std::uint64_t bytes) override { quota_ = bytes; }
  bool shares_memory() const override { return true; }
  /// It moves nothing, and only frees the histories that `retire` has left.
  bool defragment(Bytes& cursor,
                  const std::function<bool(const void*)>& should_move) const override;
  std::uint64_t logged_time_ms() const override;
  Bytes tick_method(std::uint64_t stamp_ms) const override;

  std::unique_ptr<Object> clone_without_parts() const override;
  bool write_part(Bytes& cursor, std::size_t size, Bytes& out) const override;
  bool absorb_part(ByteView part) override;
  void adopt_state(const Object& copy) override;

  bool adds_data(ByteView method) const override;
  void on_writes_lost() override;
  void on_uncommitted_kept(const StoreObject& committed) override;

  EventCursor events_end() const override { return events_; }
  bool read_events(const EventCursor& cursor,
                   const std::function<void(const ObjectEvent&)>& visit) const override;

  std::optional<Bytes> parse_method(std::string_view words) const override;
  std::string describe(ByteView result) const override;
  std::optional<std::string> refusal_for_client(ByteView result) const override;
  void snapshot_to_describe(Bytes& out) const override;
  std::string describe_snapshot(ByteView snapshot) const override;
  std::vector<std::string> examples() const override { return {"put k {n}", "del k", "get k"}; }

 private:
  Progress progress() const;
  void replace_state(State state);
  /// A clone from before a compaction may be the last owner of gigabytes, and freeing those at once
  /// would stop the node for most of a second.
  void retire(History history);

  State state_;
  Duration keep_history_;
  std::uint64_t quota_ = no_memory_quota;
  Extent extent_ = Extent::History;  ///< Of its snapshots.
  EventCursor events_{std::make_shared<char>()};
  /// Clones share it. Null until a host calls `defragment`, because nobody else would empty it.
  mutable std::shared_ptr<std::vector<History>> retired_;
};

}  // namespace parley::mvcc
