// SPDX-License-Identifier: Apache-2.0
//
// Carries a role's statements that exceed one frame, such as a promise with many votes. Each part
// is a publication of its own, which the kernel retransmits until it is acknowledged.
//
// The recipient collects the parts in memory, so the issuer also repeats them slowly until it has a
// receipt for the whole. Only a crash of both loses an incomplete statement. A statement with
// auditors or certificates is never split, because its evidence covers one frame. The parts of a
// Send are sent once.
#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/api/effects.h"
#include "core/api/message.h"
#include "core/api/state_writer.h"

namespace parley {

struct StatementPart {
  static constexpr StatementType type{0xFE69};
  static constexpr std::size_t size_max = std::size_t{1} << 20;

  std::uint64_t publication = 0;
  std::uint64_t checksum = 0;  ///< Of the whole record.
  std::uint64_t record_type = 0;
  std::uint64_t count = 0;
  std::uint64_t index = 0;
  SharedBytes bytes{};

  static void fields(auto& part, auto&& field) {
    field(part.publication, as_number);
    field(part.checksum, as_number);
    field(part.record_type, NumberForm{.most = UINT16_MAX});
    field(part.count, as_number);
    field(part.index, as_number);
    field(part.bytes, BytesForm{size_max});
  }
  bool is_sound() const { return index < count; }
};

struct PartsReceipt {
  static constexpr StatementType type{0xFE6A};

  std::uint64_t publication = 0;

  static void fields(auto& receipt, auto&& field) { field(receipt.publication, as_number); }
};

class StatementParts {
 public:
  /// Of one issuer's incomplete statements, and so also of one statement.
  static constexpr std::size_t held_parts_max = 512;
  /// The least `[limits] frame_size_max`, which a reload may set at any time.
  static constexpr std::size_t frame_bytes = std::size_t{4} << 20;

  explicit StatementParts(PrincipalId self) : self_(self) {}

  /// Replaces the oversized statements among the effects from `first` on, and their Progress.
  /// Release 0.2.0 takes no parts, so `maybe_older` get the whole if any frame can hold it. Their
  /// parts follow if they turn out to send heartbeats.
  void split(Effects& effects, std::size_t first, const PrincipalSet& maybe_older);
  /// Returns the record once it is complete.
  std::optional<Bytes> take(PrincipalId issuer, const StatementPart& part, Effects& effects);
  /// Returns false if the record is no receipt.
  bool on_receipt(PrincipalId from, ByteView record);
  /// A peer's heartbeats are the clock for repeating and dropping parts, so a partition stops both.
  void on_heartbeat(PrincipalId peer, Effects& effects);
  void encode(StateWriter& out) const;

 private:
  struct Incomplete {
    std::map<std::uint64_t, SharedBytes> parts{};
    std::uint64_t idle_heartbeats = 0;
  };
  /// By publication and checksum.
  using OfIssuer = std::map<std::pair<std::uint64_t, std::uint64_t>, Incomplete>;

  struct Repetition {
    std::uint64_t pause = 0;       ///< In heartbeats.
    std::uint64_t heartbeats = 0;  ///< Since the pause began. Each one after it sends a part.
  };
  struct Outgoing {
    std::vector<SharedBytes> parts{};  ///< Encoded.
    std::map<PrincipalId, Repetition> owed{};
    bool until_progress = false;
  };

  bool is_replaced(const Effect& effect) const;
  static void send_parts(const Send& whole, Effects& effects);
  void publish_parts(const Publish& whole, const PrincipalSet& maybe_older, Effects& effects);
  /// Returns whether it had to drop a statement.
  static bool make_room(OfIssuer& statements);

  PrincipalId self_;
  std::map<PublicationId, Outgoing> outgoing_{};
  std::map<PrincipalId, OfIssuer> incomplete_{};
};

}  // namespace parley
