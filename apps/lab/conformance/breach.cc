// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/conformance/breach.h"

#include <algorithm>

#include "core/base/digest.h"

namespace parley {
namespace {

constexpr std::size_t shown_steps_max = 60;
constexpr std::size_t quoted_bytes_max = 48;

}  // namespace

void StepLog::add(std::function<std::string()> words) {
  if (latest_.size() == shown_steps_max) {
    latest_.pop_front();
    ++omitted_;
  }
  latest_.push_back(std::move(words));
}

void StepLog::add(std::string words) {
  add([line = std::move(words)] { return line; });
}

std::string StepLog::text() const {
  std::string lines = setting_;
  if (omitted_ > 0) lines += "\nthe steps up to " + std::to_string(omitted_) + " are not shown";
  std::size_t number = omitted_;
  for (const auto& words : latest_) lines += '\n' + std::to_string(++number) + ". " + words();
  return lines;
}

void Breaches::add(std::string_view rule, const std::optional<Breach>& breach) {
  if (breach) first_.try_emplace(std::string{rule}, *breach);
}

std::optional<Breach> Breaches::of(std::string_view rule) const {
  const auto found = first_.find(rule);
  return found == first_.end() ? std::nullopt : std::optional{found->second};
}

std::string quoted_bytes(ByteView bytes) {
  const ByteView shown = bytes.first(std::min(bytes.size(), quoted_bytes_max));
  const bool is_text =
      std::ranges::all_of(shown, [](std::uint8_t byte) { return byte >= ' ' && byte <= '~'; });
  const std::string text = is_text ? "'" + std::string{text_of(shown)} + "'" : "0x" + to_hex(shown);
  return shown.size() == bytes.size() ? text
                                      : text + "... (" + std::to_string(bytes.size()) + " bytes)";
}

std::string describe_mismatch(ByteView one, ByteView other) {
  const auto same = static_cast<std::size_t>(std::ranges::mismatch(one, other).in1 - one.begin());
  const std::size_t skipped = same < quoted_bytes_max ? 0 : same - quoted_bytes_max / 2;
  return quoted_bytes(one.subspan(skipped)) + " and " + quoted_bytes(other.subspan(skipped)) +
         (skipped == 0 ? "" : ", after " + std::to_string(skipped) + " equal bytes");
}

}  // namespace parley
