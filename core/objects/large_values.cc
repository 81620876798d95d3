// SPDX-License-Identifier: Apache-2.0
#include "core/objects/large_values.h"

#include <algorithm>

#include "core/base/limits.h"

namespace parley {

void write_method_piece(Writer& out, const MethodPiece& piece) {
  out.varint(piece.call.session);
  out.varint(piece.call.sequence);
  out.varint(piece.answered_below);
  out.varint(piece.node.value);
  out.flag(piece.needs_preparing);
  out.varint(piece.size);
  out.varint(piece.offset);
  out.raw(piece.bytes);
}

std::optional<MethodPiece> decode_method_piece(ByteView bytes) {
  Reader in{bytes};
  MethodPiece piece;
  piece.call = {in.varint(), in.varint()};
  piece.answered_below = in.varint();
  const std::uint64_t node = in.varint();
  piece.node = PrincipalId{static_cast<std::uint32_t>(node)};
  piece.needs_preparing = in.flag();
  piece.size = in.varint();
  piece.offset = in.varint();
  piece.bytes = in.rest();
  const bool sound =
      node < limits::principals_count_max && piece.call.sequence >= piece.answered_below &&
      piece.size <= large_method_size_max && piece.offset <= piece.size &&
      piece.bytes.size() <= piece.size - piece.offset && piece.bytes.empty() == (piece.size == 0);
  return sound ? in.finished(piece) : std::nullopt;
}

void LargeValues::Value::append(ByteView piece) {
  pieces.emplace_back(piece);
  have += piece.size();
}

void LargeValues::Value::append_to(Bytes& out) const {
  out.reserve(out.size() + have);
  for (const SharedBytes& piece : pieces) Writer{out}.raw(piece);
}

std::uint64_t LargeValues::bytes_in(const Values& values) {
  std::uint64_t sum = 0;
  for (const auto& [call, value] : values) sum += value.have;
  return sum;
}

std::uint64_t LargeValues::bytes() const {
  return bytes_in(uploads_) + results_bytes_;
}

std::uint64_t LargeValues::add_piece(const MethodPiece& piece, std::uint64_t now) {
  // The pieces that an earlier leader prepared belong to another method.
  if (piece.call.session == 0 && piece.offset == 0) uploads_.erase(piece.call);
  auto found = uploads_.find(piece.call);
  if (found == uploads_.end()) {
    if (piece.offset > 0) return 0;
    found = uploads_.emplace(piece.call, Value{.size = piece.size, .node = piece.node.value}).first;
  }
  Value& upload = found->second;
  if (piece.size != upload.size) return 0;
  upload.last_use = now;
  if (piece.offset != upload.have) return upload.have;
  upload.append(piece.bytes);
  const auto idleness = [&](const auto& entry) {
    return entry.first == piece.call ? 0 : now - entry.second.last_use + 1;
  };
  while (upload.have < upload.size && bytes_in(uploads_) > uploads_bytes_max) {
    uploads_.erase(std::ranges::max_element(uploads_, {}, idleness));
  }
  return upload.have;
}

void LargeValues::take_method(SessionCall call, Bytes& out) {
  uploads_.at(call).append_to(out);
  uploads_.erase(call);
}

void LargeValues::drop_uploads_of(PrincipalId node) {
  std::erase_if(uploads_, [&](const auto& entry) { return entry.second.node == node.value; });
}

void LargeValues::drop_abandoned_uploads(std::uint64_t now) {
  std::erase_if(uploads_, [&](const auto& entry) {
    return entry.first.session == 0 || now - entry.second.last_use > upload_idle_max;
  });
}

void LargeValues::add_result(SessionCall call, ByteView result, std::size_t bytes_limit) {
  Value& added = results_[call];
  for (std::size_t at = 0; at < result.size(); at += method_piece_size) {
    added.append(result.subspan(at, std::min(method_piece_size, result.size() - at)));
  }
  results_bytes_ += result.size();
  while (results_bytes_ > bytes_limit) {
    Value& largest = std::ranges::max_element(results_, {}, [](const auto& entry) {
                       return entry.second.have;
                     })->second;
    if (largest.have == results_bytes_) break;
    results_bytes_ -= largest.have;
    largest = Value{};
  }
}

bool LargeValues::read_result(SessionCall call, Bytes& out) const {
  const Value& result = results_.at(call);
  result.append_to(out);
  return result.have > 0;
}

void LargeValues::drop_below(SessionCall call) {
  const SessionCall first{call.session, 0};
  uploads_.erase(uploads_.lower_bound(first), uploads_.lower_bound(call));
  for (auto at = results_.lower_bound(first); at != results_.end() && at->first < call;) {
    results_bytes_ -= at->second.have;
    at = results_.erase(at);
  }
}

void LargeValues::encode_head(Writer& out) const {
  for (const Values* values : {&uploads_, &results_}) {
    out.varint(values->size());
    for (const auto& [call, value] : *values) {
      out.varint(call.session);
      out.varint(call.sequence);
      out.varint(value.size);
      out.varint(value.node);
      out.varint(value.last_use);
      out.varint(value.have);
    }
  }
}

std::optional<std::uint64_t> LargeValues::encode_pieces(std::uint64_t first, std::size_t size,
                                                        Writer& out) const {
  const std::size_t start = out.size();
  std::uint64_t number = 0;
  for (const Values* values : {&uploads_, &results_}) {
    for (const auto& [call, value] : *values) {
      for (const SharedBytes& piece : value.pieces) {
        if (number > first && out.size() - start >= size) return number;
        if (number++ >= first) out.bytes(piece);
      }
    }
  }
  return std::nullopt;
}

void LargeValues::decode_head(PartReader& in) {
  for (Values* values : {&uploads_, &results_}) {
    for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
      const SessionCall call{in.varint(), in.varint()};
      if (!values->empty() && call <= values->rbegin()->first) in.fail();
      Value& value = (*values)[call];
      value.size = in.varint();
      value.node = in.varint();
      value.last_use = in.varint();
      value.have = in.varint();
      const bool is_partial = value.have < value.size && value.size <= large_method_size_max;
      if (values == &uploads_ && !is_partial) in.fail();
    }
  }
  results_bytes_ = bytes_in(results_);
}

void LargeValues::decode_pieces(PartReader& in) {
  for (Values* values : {&uploads_, &results_}) {
    for (auto& [call, value] : *values) {
      const std::uint64_t expected = std::exchange(value.have, 0);
      while (value.have < expected && in.ok()) {
        const ByteView piece = in.bytes(expected - value.have);
        if (piece.empty()) in.fail();
        value.append(piece);
      }
    }
  }
}

}  // namespace parley
