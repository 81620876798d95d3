// SPDX-License-Identifier: Apache-2.0
//
// Writes the snapshot of a role and its object over many steps, so that a large state does not
// pause the replica. It encodes the role, clones the object, and appends both to the role's log in
// parts, which nothing waits for. After the last part, a small snapshot replaces the earlier
// records.
//
//   part     = 0x7F snapshot_index:varint bytes
//   bytes    = the role's image with an empty component, then the component's snapshot
//   snapshot = program_tag component_offset:u64 role_size:u64 size:u64
#pragma once

#include "core/api/checkpoint.h"
#include "core/pool/role_machine.h"
#include "plugins/kit/backend/state_image.h"

namespace parley {

class SteppedSnapshot {
 public:
  static constexpr TimerId timer{0xFFFFFFF4};

  /// The log as if its snapshot had been written in one step. Nullopt if it has no parts.
  static std::optional<Recovered> assemble(const Recovered& log);

  /// From now on, the machine writes no snapshot by itself.
  void take_over(RoleMachine& machine, bool writes_in_background);
  bool is_in_charge() const { return due_after_.has_value(); }
  /// Sets the timer if there is something to write.
  void review(const RoleMachine& machine, Effects& effects);
  void on_order(const Submit& submit, const RoleMachine& machine, Effects& effects);
  /// The request is answered after a snapshot of a state that is no older than the present one.
  void on_checkpoint(RequestId request);
  /// The component's snapshot is `head`, followed by that of `state`. `entries`: how many that
  /// state has applied, and how many the replica knows of.
  void on_timer(RoleMachine& machine, ByteView head, const Object& state,
                std::pair<std::uint64_t, std::uint64_t> entries, Effects& effects);
  /// The machine has written a later snapshot in one step.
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

  bool is_behind(const RoleMachine& machine) const;
  Image begin(RoleMachine& machine, ByteView head, const Object& state, Effects& effects) const;
  void append(RoleMachine& machine, LogIndex index, ByteView part, Effects& effects) const;
  void finish(RoleMachine& machine, const Image& image, Effects& effects) const;

  std::optional<std::uint64_t> due_after_{};  ///< As RoleSpec::snapshot_after.
  WriteMode mode_ = WriteMode::Blocking;
  std::optional<Image> image_{};
  std::vector<RequestId> checkpoints_{};
  bool is_ordered_ = false;
  bool is_timer_set_ = false;
};

}  // namespace parley
