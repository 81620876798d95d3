// SPDX-License-Identifier: Apache-2.0
#include "plugins/kit/agent/set_record.h"

#include "tests/fuzz/fuzzer.h"

namespace parley::fuzz {
namespace {

constexpr std::size_t sets_max = 64;

/// What comes of writing sets and reading them again; empty where a set is missing or malformed.
std::vector<IntegerSet> rewritten(const std::vector<IntegerSet>& sets, std::uint64_t base,
                                  std::size_t bytes_max, Bytes& bytes) {
  bytes.clear();
  Writer out{bytes};
  SetWriter writer{out, base, bytes_max};
  for (const IntegerSet& set : sets) writer.write(set);
  Reader in{bytes};
  SetReader reader{in, base};
  std::vector<IntegerSet> again;
  for (std::size_t i = 0; i < sets.size(); ++i) again.push_back(reader.read());
  if (!in.finished()) again.clear();
  return again;
}

}  // namespace

/// base:varint, then sets to the end.
int fuzz_set_record(ByteView bytes) {
  Reader in{bytes};
  const std::uint64_t base = in.varint();
  SetReader reader{in, base};
  std::vector<IntegerSet> sets;
  while (in.remaining() > 0 && sets.size() < sets_max) sets.push_back(reader.read());
  if (!in.finished()) return refused;
  for (const IntegerSet& set : sets) {
    IntegerSet built;
    for (const IntegerSet::Range& range : set.ranges()) built.insert(range);
    built.limit(set.covered());
    if (built != set || (!set.empty() && set.ranges().front().first <= base)) return 1;
  }
  Bytes again;
  if (rewritten(sets, base, SIZE_MAX, again) != sets) return 2;
  // Ours is not longer than theirs, but for a run at most.
  constexpr std::size_t run_size_max = 21;
  return again.size() <= bytes.size() + run_size_max * sets.size() ? accepted : 3;
}

/// base:varint room:varint, then sets as their ranges: gap:u8 length:u8, and 0 0 ends one.
int fuzz_set_record_writer(ByteView bytes) {
  Reader in{bytes};
  const std::uint64_t base = in.varint();
  const std::uint64_t room = in.varint();
  std::vector<IntegerSet> sets(1);
  for (std::uint64_t last = base; in.remaining() > 1 && sets.size() < sets_max;) {
    const std::uint64_t gap = in.u8();
    const std::uint64_t length = in.u8();
    if (gap + length == 0) {
      sets.emplace_back();
      last = base;
    } else if (last < IntegerSet::everything - 512) {
      sets.back().insert({last + gap + 1, last + gap + 1 + length});
      last += gap + 1 + length;
    }
  }
  if (!in.ok()) return refused;
  Bytes written;
  if (rewritten(sets, base, SIZE_MAX, written) != sets) return 1;
  const std::size_t bytes_max = room % 4'096;
  std::vector<IntegerSet> shorter = rewritten(sets, base, bytes_max, written);
  if (shorter.size() != sets.size() || written.size() > bytes_max + 64 * sets.size()) return 2;
  // What is left out is unknown, and nothing else is.
  for (std::size_t i = 0; i < sets.size(); ++i) {
    sets[i].limit(shorter[i].covered());
    if (sets[i] != shorter[i]) return 3;
  }
  return accepted;
}

std::vector<Bytes> set_record_seeds() {
  std::vector<Bytes> seeds;
  const IntegerSet all = IntegerSet::of(11, 900);
  IntegerSet few = IntegerSet::of(17, 17) | IntegerSet::of(40, 41) | IntegerSet::of(333, 333);
  IntegerSet many;
  for (std::uint64_t i = 12; i < 300; i += 3) many.insert(i);
  IntegerSet cut = many;
  cut.cut(20);
  for (const auto& sets :
       {std::vector{few, all - few, few}, std::vector{many, all - many, cut, IntegerSet{}}}) {
    Writer out{seeds.emplace_back()};
    out.varint(10);
    SetWriter writer{out, 10};
    for (const IntegerSet& set : sets) writer.write(set);
  }
  return seeds;
}

std::vector<Bytes> set_record_writer_seeds() {
  return {{10, 0, 3, 0, 7, 1, 200, 0, 0, 0, 0, 3, 4, 6, 0, 0, 9, 9},
          {0, 100, 0, 0, 1, 0, 1, 0, 1, 0, 1, 0, 1, 0, 1, 0, 1, 0, 1, 0, 1, 0}};
}

}  // namespace parley::fuzz
