// SPDX-License-Identifier: Apache-2.0
//
// A whole state on its way into an object, as methods of the replicated log: pieces
// in order, each small enough for a message. It takes effect with the last piece and
// not before. Every piece may come again.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/api/object.h"
#include "core/api/part_reader.h"
#include "core/base/bytes.h"
#include "core/base/codec.h"
#include "core/objects/cluster_settings.h"

namespace parley {

struct StatePiece {
  std::uint64_t upload = 0;       ///< Chosen anew for each upload, not 0.
  std::uint64_t fingerprint = 0;  ///< Of the whole state. Only that of the last piece counts.
  std::uint64_t size = 0;         ///< Of the whole state.
  std::uint64_t offset = 0;
  ByteView bytes{};
};

struct UploadAnswer {
  enum class Kind : std::uint8_t {
    More = 0,      ///< The next piece begins at `have`.
    Done = 1,      ///< The object became this state when its last piece came.
    Refused = 2,   ///< The state is damaged, or none of this object; nothing has changed.
    OverQuota = 3  ///< It exceeds the memory quota, which is `have`; nothing has changed.
  };
  Kind kind = Kind::More;
  std::uint64_t have = 0;
};

struct UploadProgress {
  std::uint64_t upload = 0;
  std::uint64_t have = 0;  ///< 0: no upload is in progress.
};

void encode(const StatePiece& piece, Bytes& out);
std::optional<StatePiece> decode_state_piece(ByteView bytes);
Bytes encode(const UploadAnswer& answer);
std::optional<UploadAnswer> decode_upload_answer(ByteView bytes);

class StateUpload {
 public:
  /// Effect: takes the piece if it is the next one or begins another upload; with the
  /// last one the object becomes that state, once.
  UploadAnswer take(const StatePiece& piece, Object& object, const ClusterSettings& settings);

  /// The encoding is the head, then each piece as Writer::bytes.
  void encode_head(Writer& out) const;
  const std::vector<SharedBytes>& pieces() const { return pieces_; }
  UploadProgress progress() const { return {upload_, have_}; }
  /// As Object::discard_before, for this many pieces.
  void discard(std::size_t count) { std::fill_n(pieces_.begin(), count, SharedBytes{}); }
  /// Total; a malformed one fails the reader.
  void decode(PartReader& in);

 private:
  std::uint64_t upload_ = 0;
  std::uint64_t have_ = 0;
  std::vector<SharedBytes> pieces_{};  ///< Shared by clones of the object.
  std::uint64_t done_ = 0;             ///< The latest upload that took effect.
};

}  // namespace parley
