// SPDX-License-Identifier: Apache-2.0
//
// Carries a role's statements that exceed one frame, such as a promise with many votes. Each part
// is a publication of its own, which the kernel retransmits until it is acknowledged.
//
// The recipient collects the parts in memory, so its crash loses an incomplete statement. A
// statement with auditors or certificates is never split, because its evidence covers one frame.
#pragma once

#include <map>
#include <optional>
#include <utility>

#include "core/api/effects.h"
#include "core/api/message.h"
#include "core/api/state_writer.h"
#include "core/base/limits.h"

namespace parley {

struct StatementPart {
  static constexpr StatementType type{0xFE09};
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

class StatementParts {
 public:
  /// Of one issuer's incomplete statements, and so also of one statement.
  static constexpr std::size_t held_parts_max = 512;

  void limit_frames(std::size_t bytes) { frame_bytes_ = bytes; }
  /// Replaces the oversized publications among the effects from `first` on, and their Progress.
  void split(Effects& effects, std::size_t first);
  /// Returns the record once it is complete.
  std::optional<Bytes> take(PrincipalId issuer, const StatementPart& part);
  /// Ages the issuer's incomplete statements. A partition therefore drops none of them.
  void on_heartbeat(PrincipalId issuer);
  void encode(StateWriter& out) const;

 private:
  struct Incomplete {
    std::map<std::uint64_t, SharedBytes> parts{};
    std::uint64_t idle_heartbeats = 0;
  };
  /// By publication and checksum.
  using OfIssuer = std::map<std::pair<std::uint64_t, std::uint64_t>, Incomplete>;

  bool is_replaced(const Effect& effect) const;
  void publish_parts(const Publish& whole, Effects& effects);
  static void make_room(OfIssuer& statements);

  std::size_t frame_bytes_ = limits::frame_size_max;
  std::map<PublicationId, std::uint64_t> awaiting_progress_{};  ///< Their numbers of parts.
  std::map<PrincipalId, OfIssuer> incomplete_{};
};

}  // namespace parley
