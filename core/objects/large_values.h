// SPDX-License-Identifier: Apache-2.0
//
// The part of an object's replicated state that holds the large values of memoised calls, from
// cluster version 4 on: methods that arrive in pieces because they exceed one log entry, and large
// results. They have budgets of their own, so they never displace a session or a small result.
//
// Values are kept in pieces that clones share and that snapshots write one by one. The limits
// decide what replicas drop: changing one needs a new cluster version.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include "core/api/part_reader.h"
#include "core/base/ids.h"

namespace parley {

/// The largest method, from cluster version 4 on.
inline constexpr std::size_t large_method_size_max = std::size_t{128} << 20;
/// What every backend takes as one log entry.
inline constexpr std::size_t logged_method_size_max = std::size_t{1} << 20;
/// Leaves room in an entry for the fields of a piece and for a change of settings.
inline constexpr std::size_t method_piece_size = logged_method_size_max - 128;

/// What each kind of large values in transit may take beside a full state. One of 64 MiB fits.
constexpr std::uint64_t transit_bytes(std::uint64_t quota) {
  return std::max(quota / 5, std::min(quota, std::uint64_t{65} << 20));
}

struct SessionCall {
  std::uint64_t session = 0;
  std::uint64_t sequence = 0;
  friend auto operator<=>(const SessionCall&, const SessionCall&) = default;
};

/// A piece of the method of a memoised call. The last piece applies the method, and every piece
/// may be logged more than once. Session 0 stands for a method that the leader has prepared, whose
/// pieces are consecutive entries of the log.
struct MethodPiece {
  SessionCall call{};
  std::uint64_t answered_below = 0;
  PrincipalId node{};            ///< The node that uploads the method.
  bool needs_preparing = false;  ///< Of the whole method.
  std::uint64_t size = 0;        ///< Of the whole method. 0 cancels the upload.
  std::uint64_t offset = 0;
  ByteView bytes{};  ///< Last in the encoding, without a length.

  bool is_last() const { return size > 0 && offset + bytes.size() == size; }
};

void write_method_piece(Writer& out, const MethodPiece& piece);
/// Total. The bytes are borrowed.
std::optional<MethodPiece> decode_method_piece(ByteView bytes);

class LargeValues {
 public:
  /// Smaller results stay in their session.
  static constexpr std::size_t result_size_min = std::size_t{16} << 10;
  static constexpr std::size_t results_bytes_max = std::size_t{256} << 20;
  /// Beyond this, the upload that has been idle longest is dropped.
  static constexpr std::size_t uploads_bytes_max = 4 * large_method_size_max;
  /// An upload is dropped after this many memoised calls without a piece of it.
  static constexpr std::uint64_t upload_idle_max = std::uint64_t{1} << 20;

  /// Takes the piece if it is the next one. Returns how many bytes of the method are here. `now`
  /// counts memoised calls.
  std::uint64_t add_piece(const MethodPiece& piece, std::uint64_t now);
  /// Appends the method to `out` and drops its pieces. Precondition: all of them are here.
  void take_method(SessionCall call, Bytes& out);
  void drop_upload(SessionCall call) { uploads_.erase(call); }
  /// Maps each SessionCall to its upload, whose `have` counts the bytes so far.
  const auto& uploads() const { return uploads_; }
  void drop_uploads_of(PrincipalId node);
  /// Precondition: the entry that is being applied is no piece of a prepared method.
  void drop_abandoned_uploads(std::uint64_t now);

  /// Then drops the largest results until one is left or they take at most `bytes_limit`.
  void add_result(SessionCall call, ByteView result, std::size_t bytes_limit);
  bool had_result(SessionCall call) const { return results_.contains(call); }
  /// Appends the result to `out`. False: it was dropped. Precondition: had_result.
  bool read_result(SessionCall call, Bytes& out) const;

  /// Drops everything of the calls of this session before this one.
  void drop_below(SessionCall call);
  /// Of all uploads and results.
  std::uint64_t bytes() const;

  /// The encoding is the head and then the pieces. Other fields may lie between the two.
  void encode_head(Writer& out) const;
  /// Writes about `size` bytes of pieces, from number `first` on. Returns the number of the next
  /// piece; nullopt if there is none.
  std::optional<std::uint64_t> encode_pieces(std::uint64_t first, std::size_t size,
                                             Writer& out) const;
  /// Total; malformed input fails the reader. Precondition: there are no values.
  void decode_head(PartReader& in);
  void decode_pieces(PartReader& in);

 private:
  struct Value {
    std::uint64_t have = 0;  ///< The bytes of its pieces. 0 for a result that was dropped.
    std::vector<SharedBytes> pieces{};
    // Of an upload.
    std::uint64_t size = 0;
    std::uint64_t node = 0;
    std::uint64_t last_use = 0;

    void append(ByteView piece);
    void append_to(Bytes& out) const;
  };
  using Values = std::map<SessionCall, Value>;

  static std::uint64_t bytes_in(const Values& values);

  Values uploads_{};
  Values results_{};
  std::uint64_t results_bytes_ = 0;
};

}  // namespace parley
