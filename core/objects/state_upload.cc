// SPDX-License-Identifier: Apache-2.0
#include "core/objects/state_upload.h"

#include <algorithm>

#include "core/base/digest.h"

namespace parley {
namespace {

/// By how much an export may be larger than the memory that is charged for its state.
constexpr std::uint64_t export_header_size_max = 64;

/// Equal to the fingerprint of the pieces joined.
std::uint64_t fingerprint_of_upload(const std::vector<SharedBytes>& pieces, std::uint64_t size) {
  const NextPart next = [&pieces, at = std::size_t{0}]() mutable {
    return at < pieces.size() ? pieces[at++].view() : ByteView{};
  };
  PartReader in{next};
  Fingerprint sum;
  sum.add(size);
  for (; size >= sizeof(std::uint64_t); size -= sizeof(std::uint64_t)) sum.add(in.u64());
  std::uint64_t tail = 0;
  for (std::uint64_t i = 0; i < size; ++i) tail |= std::uint64_t{in.u8()} << (8 * i);
  sum.add(tail);
  return sum.value();
}

/// Frees each piece once it is read, so the pieces and the new state together take one copy.
ImportResult install_upload(std::vector<SharedBytes>& pieces, std::uint64_t size, Object& object,
                            std::uint32_t version) {
  const NextPart next = [&pieces, at = std::size_t{0}]() mutable {
    if (at > 0) pieces[at - 1] = {};
    return at < pieces.size() ? pieces[at++].view() : ByteView{};
  };
  const auto result = [](bool done) { return done ? ImportResult::Done : ImportResult::Malformed; };
  if (version < cluster_version_baseline) return result(object.restore_parts(next));
  if (auto* managed = dynamic_cast<ManagedObject*>(&object)) {
    return version < cluster_version_waits ? managed->import_parts(next)
                                           : managed->import_sized(next, size);
  }
  Bytes state;
  state.reserve(size);
  for (SharedBytes& each : pieces) Writer{state}.raw(std::exchange(each, {}));
  return result(object.import_snapshot(state));
}

}  // namespace

void encode(const StatePiece& piece, Bytes& out) {
  Writer writer{out};
  writer.u64(piece.upload);
  writer.u64(piece.fingerprint);
  writer.varint(piece.size);
  writer.varint(piece.offset);
  writer.raw(piece.bytes);
}

std::optional<StatePiece> decode_state_piece(ByteView bytes) {
  Reader reader{bytes};
  StatePiece piece;
  piece.upload = reader.u64();
  piece.fingerprint = reader.u64();
  piece.size = reader.varint();
  piece.offset = reader.varint();
  piece.bytes = reader.rest();
  if (!reader.ok()) return std::nullopt;
  return piece;
}

Bytes encode(const UploadAnswer& answer) {
  Bytes out;
  Writer writer{out};
  writer.u8(static_cast<std::uint8_t>(answer.kind));
  writer.varint(answer.have);
  return out;
}

std::optional<UploadAnswer> decode_upload_answer(ByteView bytes) {
  Reader reader{bytes};
  const std::uint8_t kind = reader.u8();
  const std::uint64_t have = reader.varint();
  if (!reader.finished() || kind > 3) return std::nullopt;
  return UploadAnswer{static_cast<UploadAnswer::Kind>(kind), have};
}

UploadAnswer StateUpload::take(const StatePiece& piece, Object& object,
                               const ClusterSettings& settings) {
  using Kind = UploadAnswer::Kind;
  if (piece.upload == done_) return {Kind::Done, piece.size};
  const UploadAnswer over_quota{Kind::OverQuota, settings.quota()};
  // Refused at the first piece, because the pieces are kept in memory until the last.
  if (piece.size - std::min(piece.size, export_header_size_max) > settings.quota()) {
    if (piece.upload == upload_) *this = StateUpload{};
    return over_quota;
  }
  if (piece.upload != upload_) {
    // A late piece or cancellation must not displace the next import.
    if (piece.offset > 0 && settings.version() >= cluster_version_waits) return {Kind::More, 0};
    *this = StateUpload{};
    upload_ = piece.upload;
  }
  const bool moves_on = !piece.bytes.empty() || piece.size == 0;
  if (piece.offset != have_ || !moves_on) return {Kind::More, have_};
  pieces_.emplace_back(piece.bytes);
  have_ += piece.bytes.size();
  if (have_ < piece.size) return {Kind::More, have_};
  const ImportResult result = fingerprint_of_upload(pieces_, have_) == piece.fingerprint
                                  ? install_upload(pieces_, have_, object, settings.version())
                                  : ImportResult::Malformed;
  *this = StateUpload{};
  if (result == ImportResult::OverQuota) return over_quota;
  if (result == ImportResult::Malformed) return {Kind::Refused, piece.size};
  done_ = piece.upload;
  return {Kind::Done, piece.size};
}

void StateUpload::encode_head(Writer& out) const {
  out.u64(done_);
  out.u64(upload_);
  out.varint(pieces_.size());
}

void StateUpload::decode(PartReader& in) {
  done_ = in.u64();
  upload_ = in.u64();
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    pieces_.emplace_back(in.bytes());
    have_ += pieces_.back().size();
  }
}

}  // namespace parley
