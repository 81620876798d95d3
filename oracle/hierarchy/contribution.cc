// SPDX-License-Identifier: Apache-2.0
#include "oracle/hierarchy/contribution.h"

#include <algorithm>

#include "core/api/hierarchy.h"

namespace parley {

Candidate read_candidate(Reader& in) {
  const std::uint64_t head = in.varint();
  if (head / 4 >= fanout_max) in.fail();
  Candidate candidate{.seat = static_cast<std::uint32_t>(head / 4),
                      .caught_up = head % 2 == 1,
                      .has_values = (head & 2) != 0};
  if (!candidate.has_values) return candidate;
  candidate.follows = in.bytes();
  candidate.joins = in.bytes();
  return candidate;
}

void write_candidate(Writer& out, const Candidate& candidate) {
  out.varint(std::uint64_t{candidate.seat} * 4 + (candidate.has_values ? 2 : 0) +
             (candidate.caught_up ? 1 : 0));
  if (!candidate.has_values) return;
  out.bytes(candidate.follows);
  out.bytes(candidate.joins);
}

void write_memory(Writer& out, const Memory& memory) {
  out.varint(memory.incarnation);
  out.varint(memory.version.epoch.value);
  out.varint(memory.version.round);
  out.bytes(memory.announcement);
}

std::optional<Contribution> read_contribution(ByteView bytes) {
  Reader in{bytes};
  const std::uint64_t head = in.varint();
  Contribution read{.candidates = head / 4, .has_values = head % 2 == 1};
  if ((head & 2) != 0) {
    read.memory.incarnation = in.varint();
    read.memory.version.epoch = Epoch{in.varint()};
    read.memory.version.round = in.varint();
    read.memory.announcement = in.bytes();
  }
  if (read.candidates > fanout_max) in.fail();
  const std::size_t behind = in.remaining();
  for (std::uint64_t i = 0; i < read.candidates; ++i) read_candidate(in);
  read.all_candidates = bytes.subspan(bytes.size() - behind, behind - in.remaining());
  read.values = in.rest();
  if (!in.ok() || (!read.has_values && !read.values.empty())) return std::nullopt;
  return read;
}

bool fold_repeatedly(const Protocols& protocols) {
  return std::all_of(protocols.begin(), protocols.end(),
                     [](const auto& protocol) { return protocol->folds_repeatedly(); });
}

void fold_values(const Protocols& protocols, ByteView left, ByteView right, Bytes& out) {
  const std::size_t before = out.size();
  // Members that agree, as they do most of the time, say the same.
  if (equal(left, right) && fold_repeatedly(protocols)) return Writer{out}.raw(left);
  Reader left_in{left};
  Reader right_in{right};
  Writer writer{out};
  for (const auto& protocol : protocols) protocol->fold(left_in, right_in, writer);
  if (left_in.finished() && right_in.finished()) return;
  out.resize(before);
  writer.raw(left_in.finished() ? right : left);
}

namespace {

/// Both are ascending by seat. One that is in both was folded twice, which only happens where
/// that changes nothing.
void fold_candidates(const Contribution& left, const Contribution& right, Writer& out) {
  std::vector<Candidate> all;
  left.for_each_candidate([&](const Candidate& one) { all.push_back(one); });
  right.for_each_candidate([&](const Candidate& one) { all.push_back(one); });
  const auto by_seat = [](const Candidate& a, const Candidate& b) { return a.seat < b.seat; };
  const auto same_seat = [](const Candidate& a, const Candidate& b) { return a.seat == b.seat; };
  std::stable_sort(all.begin(), all.end(), by_seat);
  all.erase(std::unique(all.begin(), all.end(), same_seat), all.end());
  const auto age = [](const Memory& memory) {
    return std::pair{memory.incarnation, memory.version};
  };
  const Memory& memory = age(left.memory) < age(right.memory) ? right.memory : left.memory;
  const bool remembers = memory.version.epoch != Epoch{};
  const bool has_values = left.has_values || right.has_values;
  out.varint(all.size() * 4 + (remembers ? 2 : 0) + (has_values ? 1 : 0));
  if (remembers) write_memory(out, memory);
  for (const Candidate& candidate : all) write_candidate(out, candidate);
}

}  // namespace

void fold_contributions(const Protocols& protocols, ByteView left, ByteView right, Bytes& out) {
  Writer writer{out};
  if (!left.empty() && !right.empty() && left[0] == head_of_values && right[0] == head_of_values) {
    writer.u8(head_of_values);
    return fold_values(protocols, left.subspan(1), right.subspan(1), out);
  }
  const auto a = read_contribution(left);
  const auto b = read_contribution(right);
  if (!a || !b) return writer.raw(a ? right : left);
  fold_candidates(*a, *b, writer);
  if (a->has_values && b->has_values) return fold_values(protocols, a->values, b->values, out);
  writer.raw(a->has_values ? a->values : b->values);
}

}  // namespace parley
