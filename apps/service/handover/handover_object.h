// SPDX-License-Identifier: Apache-2.0
//
// The replicated state of an object whose backend keeps one log: a SessionObject that also takes
// the methods of a handover (methods.h). Backends need no support for them. Outside of a handover
// it has the results and the snapshots of a SessionObject. Otherwise:
//
//   snapshot = 0 'H' 'O' head:bytes buffer state
//   head     = status buffer_size:varint own:bytes
//
// The buffer is the source's tail, or what the successor has not applied yet. `state` is the base
// while there is one, and `restore` then replays the tail. If `state` is the successor's copy,
// `own` has the successor's sessions.
#pragma once

#include "apps/service/handover/chunked_bytes.h"
#include "apps/service/handover/methods.h"
#include "apps/service/handover/options.h"
#include "core/api/event_source.h"
#include "core/objects/session_object.h"

namespace parley {

class HandoverObject final : public SessionObject {
 public:
  /// A successor turns clients away until it is opened.
  HandoverObject(std::unique_ptr<Object> inner, bool is_successor,
                 std::uint32_t supported = cluster_version_supported, PluginWatch watch = {});

  Bytes apply(ByteView method) override;
  Prepared prepare(ByteView method, std::size_t size_max, PreparationCache& cache) override;
  bool reads_only(ByteView method) const override;
  std::unique_ptr<Object> clone() const override;
  void snapshot(Bytes& out) const override;
  bool snapshot_part(Bytes& cursor, std::size_t size, Bytes& out) const override;
  void discard_before(ByteView cursor) override;
  bool restore_parts(const NextPart& next) override;
  void snapshot_to_describe(Bytes& out) const override;
  std::string describe_state(ByteView snapshot) const override;
  std::uint64_t extra_bytes() const override;

  const HandoverStatus& status() const { return status_; }
  /// A copy without the state of the handover, which reports to no host.
  std::unique_ptr<SessionObject> plain_copy() const;
  /// Appends the part of `base` at `cursor`, which is empty for the first. It appends nothing if
  /// the part is too large. False: the cursor is invalid.
  static bool write_base_part(const SessionObject& base, ByteView cursor, std::uint64_t size,
                              Bytes& data, HandoverMutation mutation = HandoverMutation::None);
  /// Call it for the state at the tip of a log, before that replaces the state of a lost majority.
  static void keep_uncommitted(Object& tip, const Object& committed);
  /// What a successor has received so far; null before the first part and after the opening.
  const SessionObject* received() const { return status_.was_opened() ? nullptr : second_.get(); }
  /// Where the events of an opened successor begin. It is not valid after a later restore.
  const EventCursor& opened_at() const { return opened_at_; }
  /// Seeds a bug in this object and its later clones.
  void set_mutation(HandoverMutation mutation) { mutation_ = mutation; }

 private:
  HandoverObject(const HandoverObject& other) = default;

  void raise_version();
  bool admits(ByteView method) const;
  Bytes refusal() const;
  void record(ByteView method);
  void reset(HandoverStage stage, InstanceId successor = {}, CancelReason reason = {});

  // These return whether the method is accepted.
  bool apply_at_source(const HandoverMethod& method, Bytes& data);
  bool begin(const HandoverMethod& method);
  bool cancel(const HandoverMethod& method);
  bool read_tail(const HandoverMethod& method, Bytes& data) const;
  bool apply_at_successor(const HandoverMethod& method);
  bool install(const HandoverMethod& method);
  bool absorb(ByteView part);
  void open();

  SessionObject& writable_copy();
  void write_head(Bytes& out) const;
  bool restore_handover(PartReader& in);

  HandoverStatus status_;
  /// The source's base or the successor's copy. Clones share it until one of them changes it.
  std::shared_ptr<SessionObject> second_;
  ChunkedBytes buffer_;
  EventCursor opened_at_;
  HandoverMutation mutation_ = HandoverMutation::None;
};

/// Serving, unless the replicated object takes part in a handover.
HandoverStage handover_stage(const Object& replicated);

}  // namespace parley
