// SPDX-License-Identifier: Apache-2.0
//
// Writes the snapshot of a consensus and its object over many steps, so that a large state does not
// pause the replica. It encodes the consensus, clones the object, and appends both to the log in
// parts, which nothing waits for. After the last part, a small snapshot replaces the earlier
// records.
//
//   part     = 0x7F snapshot_index:varint bytes
//   bytes    = the image of the consensus, then the snapshot of its component
//   snapshot = program_tag component_offset:u64 role_size:u64 size:u64
#pragma once

#include <functional>

#include "apps/assembly/runners/consensus.h"
#include "core/api/checkpoint.h"
#include "core/api/part_reader.h"
#include "plugins/kit/backend/state_image.h"

namespace parley {

class SteppedSnapshot {
 public:
  static constexpr TimerId timer{0xFFFFFFF4};

  /// The log as if its snapshot had been written in one step. Nullopt if it has no parts.
  static std::optional<Recovered> assemble(const Recovered& log);
  struct Resumed {
    Recovered log{};  ///< For the consensus. It refers to the stored log.
    std::optional<std::uint64_t> image_bytes{};  ///< Set if the snapshot was in parts.
  };
  /// Reads a log without holding a second copy of the state or of the records. A snapshot in parts
  /// goes to `restore_component` at once, and the consensus finds an empty one in its place.
  /// `before_record` is called whenever the consensus is about to read a record.
  static Resumed resume(const Recovered& log,
                        const std::function<void(PartReader&)>& restore_component,
                        std::function<void()> before_record);

  /// From now on, the consensus writes no snapshot by itself.
  void take_over(Consensus& consensus, bool writes_in_background);
  bool is_in_charge() const { return due_after_.has_value(); }
  /// Sets the timer if there is something to write.
  void review(const Consensus& consensus, Effects& effects);
  void on_order(const Submit& submit, const Consensus& consensus, Effects& effects);
  /// The request is answered after a snapshot of a state that is no older than the present one.
  void on_checkpoint(RequestId request);
  /// Begins a new snapshot, which no output of the node overtakes once it is complete.
  void store_state();
  bool is_storing_state() const { return stores_state_; }
  /// The next call of on_timer writes all that is left.
  void hurry() { is_hurried_ = true; }
  /// The component's snapshot is `head`, followed by that of `state`. `entries`: how many that
  /// state has applied, and how many the replica knows of.
  void on_timer(Consensus& consensus, ByteView head, const Object& state,
                std::pair<std::uint64_t, std::uint64_t> entries, Effects& effects);
  /// Gives up a snapshot whose state is outdated.
  void abandon() { image_.reset(); }
  void encode(StateWriter& out) const;

 private:
  struct Image {
    ImageParts object;
    Bytes role{};  ///< With the component's head at its end.
    std::uint64_t component_offset = 0;
    std::uint64_t role_size = 0;
    LogIndex index{};
    std::uint64_t applied_entries = 0;
    std::uint64_t replaced_bytes = 0;  ///< Of the log.
    std::uint64_t written = 0;
    std::uint64_t ordered = 0;

    bool is_complete() const { return written >= role.size() && object.finished(); }
    SharedBytes next_part();
  };

  bool is_awaited() const { return stores_state_ || !checkpoints_.empty(); }
  bool is_behind(const Consensus& consensus) const;
  Image begin(Consensus& consensus, ByteView head, const Object& state, Effects& effects) const;
  void append(Consensus& consensus, LogIndex index, ByteView part, Effects& effects) const;
  void finish(Consensus& consensus, const Image& image, Effects& effects) const;

  std::optional<std::uint64_t> due_after_{};  ///< As RoleSpec::snapshot_after.
  WriteMode mode_ = WriteMode::Blocking;
  std::optional<Image> image_{};
  std::vector<RequestId> checkpoints_{};
  bool is_ordered_ = false;
  bool is_timer_set_ = false;
  bool stores_state_ = false;
  bool is_hurried_ = false;
};

}  // namespace parley
