// SPDX-License-Identifier: Apache-2.0
//
// The methods that hand an object over from one instance, the source, to another, the successor
// (docs/concepts/handover.md). All are idempotent, and each result has the instance's status.
//
//   method = settings 2 0 'H' 'O' step successor offset size data
//
// The settings raise the cluster version to 5, so that an earlier release stops at such an entry.
#pragma once

#include <optional>
#include <string_view>

#include "core/base/codec.h"
#include "core/base/ids.h"

namespace parley {

enum class HandoverStep : std::uint8_t {
  Inspect,
  // At the source.
  Begin,        ///< Keeps a base, and a tail of at most `size` bytes.
  BeginSealed,  ///< Also seals, because new code must not replay what old code has answered.
  ReadBase,     ///< Returns a part of about `size` bytes, at the cursor in `data`.
  ReadTail,     ///< Returns at most `size` bytes from `offset` on.
  Trim,         ///< Drops the base, and the tail before `offset`.
  Seal,         ///< Makes clients wait, and returns as ReadTail does.
  Unseal,
  Release,  ///< Gives the object up if the source is sealed and its tail ends at `offset`.
  Cancel,   ///< `offset` is a CancelReason.
  // At the successor.
  Install,  ///< `data` is a BasePiece, at `offset` in a part of `size` bytes.
  Replay,   ///< `data` is the tail from `offset` on.
  Open,     ///< With a `size` of 1 the store is volatile, and a successor that lost its copy opens
            ///< empty. `offset` may be open_after_loss.
};

/// Marks the Open of `parley recover`. An object that began empty, and so is open, takes it too.
inline constexpr std::uint64_t open_after_loss = 1;

enum class HandoverStage : std::uint8_t { Serving, Copying, Sealed, Moved, Receiving, Rejected };

enum class CancelReason : std::uint8_t {
  None,
  Requested,
  TailTooLong,
  Frozen,
  Rejected,
  Stalled,
  PartTooLarge
};

struct HandoverMethod {
  HandoverStep step = HandoverStep::Inspect;
  InstanceId successor{};
  std::uint64_t offset = 0;
  std::uint64_t size = 0;
  ByteView data{};
};

/// A part is `cursor:bytes content`. The cursor names the next part, and is empty in the last one.
struct BasePiece {
  std::uint64_t part = 0;  ///< Counts from 0.
  /// Of the whole part, because replicas of some objects write one state in different ways.
  std::uint64_t fingerprint = 0;
  ByteView bytes{};
};
/// A result must hold a whole part.
inline constexpr std::size_t base_part_size_max = std::size_t{250} << 20;

struct HandoverStatus {
  HandoverStage stage = HandoverStage::Serving;
  /// The latest successor that the source has heard of. If it is Serving, that one is cancelled.
  InstanceId successor{};
  CancelReason reason = CancelReason::None;
  bool has_base = false;  ///< The source still keeps the base, or the successor has all of it.
  std::uint64_t state_bytes = 0;  ///< The memory of the base, or of the copy. 0: not known.
  /// The range of the tail that the source offers. The successor has everything before `tail_end`.
  std::uint64_t tail_begin = 0;
  std::uint64_t tail_end = 0;
  std::uint64_t tail_bytes_max = 0;
  // The part that the successor needs next, and what it has of it.
  std::uint64_t part = 0;
  std::uint64_t part_fingerprint = 0;
  std::uint64_t part_offset = 0;
  Bytes cursor{};

  bool serves() const { return stage <= HandoverStage::Copying; }
  /// Whether the instance serves or has served.
  bool was_opened() const { return stage < HandoverStage::Receiving; }
  friend bool operator==(const HandoverStatus&, const HandoverStatus&) = default;
};

struct HandoverResult {
  HandoverStatus status;
  bool is_accepted = false;  ///< False: the method was repeated, or did not fit the status.
  ByteView data{};
};

// The decoders accept any bytes, and their views borrow from them.
Bytes encode_handover_method(const HandoverMethod& method);
std::optional<HandoverMethod> decode_handover_method(ByteView method);
Bytes encode_base_piece(const BasePiece& piece);
std::optional<BasePiece> decode_base_piece(ByteView bytes);
Bytes encode_handover_result(const HandoverResult& result);
std::optional<HandoverResult> decode_handover_result(ByteView bytes);
void write_handover_status(Writer& out, const HandoverStatus& status);
HandoverStatus read_handover_status(Reader& in);

std::string_view cancel_reason_text(CancelReason reason);

}  // namespace parley
