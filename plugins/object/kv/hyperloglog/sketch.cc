// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/hyperloglog/sketch.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <numbers>
#include <utility>

namespace parley::kv::hyperloglog {
namespace {

constexpr int index_bits = 14;
constexpr std::size_t rank_max = 64 - index_bits + 1;
constexpr unsigned register_mask = 63;
constexpr std::size_t encoding_at = 4;

// The runs of the sparse encoding are 00llllll and 01llllll llllllll for zeros, and 1rrrrrll for a
// rank. Lengths and ranks are stored minus one.
constexpr unsigned long_zeros_bit = 0x40;
constexpr unsigned rank_bit = 0x80;
constexpr std::size_t short_zeros_max = 64;
constexpr std::size_t rank_run_max = 4;
constexpr unsigned sparse_rank_max = 32;

/// 0 beyond the end.
unsigned byte_of(std::string_view text, std::size_t at) {
  return at < text.size() ? static_cast<unsigned char>(text[at]) : 0U;
}

/// MurmurHash64A, with Redis's seed.
std::uint64_t murmur_hash(std::string_view text) {
  constexpr std::uint64_t multiplier = 0xC6A4A7935BD1E995;
  const auto fold = [](std::uint64_t bits) { return bits ^ bits >> 47; };
  std::uint64_t hash = 0xADC83B19 ^ text.size() * multiplier;
  for (std::size_t at = 0; at < text.size(); at += 8) {
    std::uint64_t block = 0;
    for (std::size_t i = 0; i < 8; ++i) block |= std::uint64_t{byte_of(text, at + i)} << 8 * i;
    if (at + 8 <= text.size()) block = fold(block * multiplier) * multiplier;
    hash = (hash ^ block) * multiplier;
  }
  return fold(fold(hash) * multiplier);
}

std::uint8_t dense_register(std::string_view text, std::size_t index) {
  const std::size_t at = header_size + index * 6 / 8;
  const unsigned bits = byte_of(text, at) | byte_of(text, at + 1) << 8;
  return static_cast<std::uint8_t>(bits >> index * 6 % 8 & register_mask);
}

void mark_count_stale(std::string& text) {
  text[header_size - 1] = static_cast<char>(byte_of(text, header_size - 1) | 0x80);
}

std::string sparse_header() {
  std::string text = "HYLL";
  text.resize(header_size);
  text[encoding_at] = 1;
  mark_count_stale(text);
  return text;
}

/// Consecutive registers of one rank, which may take several runs of the sparse encoding.
struct Stretch {
  unsigned rank = 0;
  std::size_t length = 0;
};

void append_stretch(std::string& text, Stretch stretch) {
  while (stretch.length > 0) {
    const std::size_t length =
        stretch.rank == 0 ? stretch.length : std::min(stretch.length, rank_run_max);
    const std::size_t stored_length = length - 1;
    if (stored_length >= short_zeros_max)
      text += static_cast<char>(long_zeros_bit | stored_length >> 8);
    text += static_cast<char>(stretch.rank == 0
                                  ? stored_length
                                  : rank_bit + (stretch.rank - 1) * rank_run_max + stored_length);
    stretch.length -= length;
  }
}

/// Reads what one call of append_stretch wrote. The length is 0 for a run that it never writes.
[[gnu::always_inline]] inline Stretch take_stretch(std::string_view text, std::size_t& at) {
  const unsigned first = byte_of(text, at++);
  if (first < long_zeros_bit) return {0, first + 1};
  if (first < rank_bit) {
    const std::size_t length = 1 + ((first - long_zeros_bit) << 8 | byte_of(text, at++));
    return {0, length > short_zeros_max ? length : 0};
  }
  std::size_t last = first % rank_run_max + 1;
  Stretch stretch{static_cast<unsigned>((first - rank_bit) / rank_run_max + 1), last};
  while (last == rank_run_max && byte_of(text, at) / rank_run_max == first / rank_run_max) {
    last = byte_of(text, at++) % rank_run_max + 1;
    stretch.length += last;
  }
  return stretch;
}

/// Where a register is in a sparse sketch.
struct SparsePlace {
  std::size_t offset = 0;  ///< Of the stretch before the register's, or of its own if it is first.
  std::size_t index = 0;   ///< Of the first register of the stretch at that offset.
};

/// Nullopt unless all runs are exactly those that Sketch::encode writes.
std::optional<SparsePlace> locate_register(std::string_view text, std::size_t wanted) {
  SparsePlace found{header_size, 0};
  SparsePlace previous = found;
  unsigned previous_rank = sparse_rank_max + 1;
  std::size_t index = 0;
  std::size_t at = header_size;
  while (at < text.size()) {
    if (index <= wanted) found = std::exchange(previous, {at, index});
    const Stretch stretch = take_stretch(text, at);
    if (stretch.length == 0 || stretch.rank == previous_rank) return std::nullopt;
    previous_rank = stretch.rank;
    index += stretch.length;
  }
  return index == registers_count && at == text.size() ? std::optional{found} : std::nullopt;
}

// The estimator is that of O. Ertl, "New cardinality estimation algorithms for HyperLogLog
// sketches", 2017. It uses only operations that IEEE 754 rounds exactly, so replicas agree.

/// Corrects for the share of empty registers. Precondition: it is below 1.
double sigma(double share) {
  double sum = share;
  for (int k = 0; share > 0; ++k) {
    share *= share;
    sum += std::ldexp(share, k);
  }
  return sum;
}

/// Corrects for saturated registers, given the share of the others.
double tau(double share) {
  if (share == 0 || share == 1) return 0;
  double sum = 1 - share;
  for (int k = 1; k <= 64; ++k) {
    share = std::sqrt(share);
    sum -= std::ldexp((1 - share) * (1 - share), -k);
  }
  return sum / 3;
}

}  // namespace

Observation Observation::of(std::string_view element) {
  const std::uint64_t hash = murmur_hash(element);
  const auto zeros = static_cast<std::size_t>(std::countr_zero(hash >> index_bits));
  return {hash % registers_count, static_cast<std::uint8_t>(std::min(zeros + 1, rank_max))};
}

bool is_sketch(std::string_view text) {
  if (text.size() < header_size || !text.starts_with("HYLL")) return false;
  return is_dense(text) ? text.size() == dense_size : text[encoding_at] == 1;
}

bool is_dense(std::string_view text) {
  return text[encoding_at] == 0;
}

bool observe_dense(std::string& text, Observation observation) {
  const unsigned old = dense_register(text, observation.index);
  if (old >= observation.rank) return false;
  std::size_t at = header_size + observation.index * 6 / 8;
  for (unsigned flipped = (old ^ observation.rank) << observation.index * 6 % 8; flipped != 0;
       flipped >>= 8, ++at) {
    text[at] = static_cast<char>(byte_of(text, at) ^ flipped);
  }
  mark_count_stale(text);
  return true;
}

std::optional<bool> observe_sparse(std::string& text, Observation observation) {
  if (observation.rank > sparse_rank_max) return std::nullopt;
  const std::optional<SparsePlace> place = locate_register(text, observation.index);
  if (!place) return std::nullopt;
  // The raised register may join either neighbour, so both are encoded again with it.
  std::string runs;
  Stretch pending;
  const auto add = [&](unsigned rank, std::size_t length) {
    if (length == 0) return;
    if (rank != pending.rank) append_stretch(runs, std::exchange(pending, {rank, 0}));
    pending.length += length;
  };
  std::size_t at = place->offset;
  std::size_t index = place->index;
  Stretch own = take_stretch(text, at);
  if (index + own.length <= observation.index) {
    add(own.rank, own.length);
    index += own.length;
    own = take_stretch(text, at);
  }
  if (own.rank >= observation.rank) return false;
  add(own.rank, observation.index - index);
  add(observation.rank, 1);
  add(own.rank, index + own.length - observation.index - 1);
  if (at < text.size()) {
    const Stretch after = take_stretch(text, at);
    add(after.rank, after.length);
  }
  append_stretch(runs, pending);
  if (text.size() - (at - place->offset) + runs.size() > sparse_size_max) return std::nullopt;
  text.replace(place->offset, at - place->offset, runs);
  sparse_header().copy(text.data(), header_size);
  return true;
}

bool Sketch::observe(Observation observation) {
  if (registers_[observation.index] >= observation.rank) return false;
  registers_[observation.index] = observation.rank;
  return true;
}

bool Sketch::merge(std::string_view text) {
  if (is_dense(text)) {
    is_dense_ = true;
    for (std::size_t i = 0; i < registers_count; ++i)
      registers_[i] = std::max(registers_[i], dense_register(text, i));
    return true;
  }
  std::size_t index = 0;
  std::size_t at = header_size;
  while (at < text.size() && index < registers_count) {
    const unsigned first = byte_of(text, at++);
    if (first < rank_bit) {
      index += 1 + (first < long_zeros_bit ? first
                                           : (first - long_zeros_bit) << 8 | byte_of(text, at++));
      continue;
    }
    const std::size_t end = index + first % rank_run_max + 1;
    if (end > registers_count) return false;
    const auto rank = static_cast<std::uint8_t>((first - rank_bit) / rank_run_max + 1);
    for (; index < end; ++index) observe({index, rank});
  }
  return index == registers_count && at == text.size();
}

std::int64_t Sketch::estimate() const {
  std::array<std::uint32_t, register_mask + 1> histogram{};
  for (const std::uint8_t rank : registers_) ++histogram[rank];
  if (histogram[0] == registers_count) return 0;
  constexpr auto count = static_cast<double>(registers_count);
  double sum = count * tau(1 - histogram[rank_max] / count);
  for (std::size_t rank = rank_max - 1; rank > 0; --rank) sum = (sum + histogram[rank]) / 2;
  sum += count * sigma(histogram[0] / count);
  constexpr double scale = std::numbers::log2e / 2 * count * count;
  return sum > scale / 0x1p62 ? std::llround(scale / sum) : INT64_MAX;
}

/// Returns false if the registers do not fit the sparse encoding.
bool Sketch::append_runs(std::string& text) const {
  for (std::size_t index = 0; index < registers_count;) {
    const unsigned rank = registers_[index];
    const std::size_t first = index;
    while (index < registers_count && registers_[index] == rank) ++index;
    append_stretch(text, {rank, index - first});
    if (rank > sparse_rank_max || text.size() > sparse_size_max) return false;
  }
  return true;
}

std::string Sketch::encode() const {
  std::string text = sparse_header();
  if (!is_dense_ && append_runs(text)) return text;
  text.resize(header_size);
  text[encoding_at] = 0;
  text.resize(dense_size);
  for (std::size_t i = 0; i < registers_count; ++i) observe_dense(text, {i, registers_[i]});
  return text;
}

}  // namespace parley::kv::hyperloglog
