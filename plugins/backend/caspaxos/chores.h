// SPDX-License-Identifier: Apache-2.0
//
// The rounds that a member runs for itself. A chore queues for its register like any caller, and
// the machine hands it the replies. No chore is persisted.
#pragma once

#include "plugins/backend/caspaxos/member.h"

namespace parley::caspaxos {

/// A round on one register of which the member itself is the caller.
struct Chore {
  enum class Kind : std::uint8_t {
    Rewrite,  ///< The paper's identity transition: commits the register's value again.
    Prepare,  ///< Runs phase 1 for a call that is expected.
    Expire,
    ProposeView,
  };
  Kind kind;
  Partition partition;
  std::uint64_t sweep = 0;  ///< The List::id of the page that waits for it; 0: none.
  PortId awaited = port_pull;
  Branch branch = 0;
  std::optional<SharedBytes> value{};  ///< What it rewrites.
  bool succeeded = false;
};

class Chores {
 public:
  explicit Chores(Member& member) : member_(&member) {}
  /// Copies `other` for a copy of its machine.
  Chores(Chores other, Member& member) : Chores(std::move(other)) { member_ = &member; }

  static bool is_for_chore(const Reply& answer) { return answer.request.value >= request_bits; }
  /// Without room, chores that can be left out or put off are not begun.
  bool has_room() const { return chores_.size() < chores_max; }
  bool has_begun_any() const { return begun_ > 0; }

  void begin(const Chore& chore, Effects& effects);
  void on_expect_partitions(const Submit& submit, Effects& effects);
  /// Returns the chore if it has ended. `proposal` is the view that is to be proposed, or null.
  std::optional<Chore> on_reply(const Reply& answer, const View* proposal, Effects& effects);
  void abort() { chores_.clear(); }
  void encode(StateWriter& out) const;

 private:
  /// No request from outside has both bits.
  static constexpr std::uint64_t request_bits = std::uint64_t{3} << 62;
  static constexpr std::size_t chores_max = 1'024;

  void advance(RequestId request, Chore& chore, const View* proposal, Effects& effects);

  Member* member_;
  std::map<RequestId, Chore> chores_;
  std::uint64_t begun_ = 0;
};

}  // namespace parley::caspaxos
