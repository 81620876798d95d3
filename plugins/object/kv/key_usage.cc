// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/key_usage.h"

#include <algorithm>
#include <utility>

namespace parley::kv {
namespace {

constexpr std::size_t usage_cells_per_key = 4;
constexpr std::size_t usage_cells_min = 4'096;
constexpr std::size_t usage_cells_max = std::size_t{1} << 31;
/// A key's cells are found by multiplying the low 32 bits of its hash, its tag, with these.
constexpr std::uint32_t usage_cell_factors[] = {1, 0x9E3779B1};
/// The LRU clock advances this often while as many keys are written as the caches hold.
constexpr std::size_t clock_steps_per_turnover = 64;
/// LFU halves all counts after this many uses per key, so that former popularity fades.
constexpr std::size_t uses_per_key_to_halve = 10;
constexpr std::uint16_t use_count_max = 255;

constexpr std::size_t reported_tag_size = 4;
constexpr std::size_t report_bytes_max = 16'384 * reported_tag_size;
/// A report waits for at most this many writes, and for fewer if it is full.
constexpr std::size_t writes_per_report = 1'024;
constexpr std::size_t writes_per_full_report = 64;
constexpr std::size_t reports_per_turnover = 32;

}  // namespace

void KeyUsage::fit(std::size_t keys_count, EvictionOrder order) {
  keys_count_ = keys_count;
  if (std::exchange(order_, order) != order) {
    cells_ = std::vector<std::uint16_t>{};
    report_.clear();
    clock_ = 1;
    progress_ = 0;
  }
  if (order != EvictionOrder::Recency && order != EvictionOrder::Frequency) return;
  const std::size_t wanted =
      std::clamp(keys_count * usage_cells_per_key, usage_cells_min, usage_cells_max);
  if (wanted <= cells_.size() + cells_.size() / 4 && wanted >= cells_.size() / 4) return;
  // Cells are in the order of their tags, so a new cell covers the tags of a few adjacent old ones.
  std::vector<std::uint16_t> resized(wanted);
  for (std::size_t cell = 0; cell < wanted && !cells_.empty(); ++cell) {
    const std::size_t last = ((cell + 1) * cells_.size() - 1) / wanted;
    for (std::size_t old = cell * cells_.size() / wanted; old <= last; ++old)
      resized[cell] = std::max(resized[cell], cells_[old]);
  }
  cells_ = std::move(resized);
}

std::size_t KeyUsage::cell_of(std::uint32_t tag, std::uint32_t factor) const {
  const std::uint32_t mixed = tag * factor;
  return (std::uint64_t{mixed} * cells_.size()) >> 32;
}

std::uint16_t KeyUsage::score(std::uint64_t hash) const {
  if (cells_.empty()) return 0;
  const auto tag = static_cast<std::uint32_t>(hash);
  return std::min(cells_[cell_of(tag, usage_cell_factors[0])],
                  cells_[cell_of(tag, usage_cell_factors[1])]);
}

void KeyUsage::touch(std::uint32_t tag) {
  const bool counts = order_ == EvictionOrder::Frequency;
  const auto next =
      counts ? static_cast<std::uint16_t>(std::min<int>(score(tag) + 1, use_count_max)) : clock_;
  for (const std::uint32_t factor : usage_cell_factors) {
    std::uint16_t& cell = cells_[cell_of(tag, factor)];
    cell = std::max(cell, next);
  }
  if (counts && ++progress_ >= cells_.size() / usage_cells_per_key * uses_per_key_to_halve) halve();
}

void KeyUsage::halve() {
  for (std::uint16_t& cell : cells_) cell /= 2;
  clock_ = static_cast<std::uint16_t>(clock_ / 2 + 1);
  progress_ = 0;
}

void KeyUsage::on_write(std::uint64_t hash) {
  if (cells_.empty()) return;
  ++writes_since_report_;
  touch(static_cast<std::uint32_t>(hash));
  if (order_ != EvictionOrder::Recency || ++progress_ <= keys_count_ / clock_steps_per_turnover)
    return;
  progress_ = 0;
  if (++clock_ == UINT16_MAX) halve();
}

void KeyUsage::on_read(std::uint64_t hash, bool is_logged) {
  if (cells_.empty()) return;
  const bool is_known = is_logged || (order_ == EvictionOrder::Recency && score(hash) == clock_);
  touch(static_cast<std::uint32_t>(hash));
  if (is_known || report_.size() >= report_bytes_max) return;
  for (std::size_t i = 0; i < reported_tag_size; ++i) report_ += static_cast<char>(hash >> (8 * i));
}

std::string KeyUsage::take_report() {
  const std::size_t awaited =
      report_.size() >= report_bytes_max ? writes_per_full_report : writes_per_report;
  if (writes_since_report_ < std::min(awaited, keys_count_ / reports_per_turnover + 1)) return {};
  writes_since_report_ = 0;
  return std::exchange(report_, {});
}

void KeyUsage::drop_report() {
  report_.clear();
}

void KeyUsage::on_report(std::string_view report) {
  if (cells_.empty()) return;
  report = report.substr(0, report_bytes_max);
  for (; report.size() >= reported_tag_size; report.remove_prefix(reported_tag_size)) {
    std::uint32_t tag = 0;
    for (std::size_t i = 0; i < reported_tag_size; ++i)
      tag |= std::uint32_t{static_cast<unsigned char>(report[i])} << (8 * i);
    touch(tag);
  }
}

}  // namespace parley::kv
