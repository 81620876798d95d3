// SPDX-License-Identifier: Apache-2.0
#include "apps/control/repair/divergence_record.h"

#include <algorithm>
#include <array>
#include <sstream>

namespace parley {
namespace {

constexpr std::array divergence_words = {"none",    "found",    "approved",
                                         "rebuilt", "repeated", "disputed"};

}  // namespace

std::optional<DivergenceStage> decode_divergence(std::string_view text) {
  std::string word;
  std::istringstream{std::string{text}} >> word;
  const auto* const found = std::ranges::find(divergence_words, word);
  if (found == divergence_words.end()) return std::nullopt;
  return static_cast<DivergenceStage>(found - divergence_words.begin());
}

DivergenceStage DivergenceRecord::read() const {
  const records::Read<std::string> found = record_.read();
  if (std::holds_alternative<records::Missing>(found)) return DivergenceStage::None;
  if (std::holds_alternative<records::Damaged>(found)) return DivergenceStage::Repeated;
  const DivergenceStage stage = decode_divergence(std::get<std::string>(found)).value();
  return stage == DivergenceStage::Approved && is_older_than(approval_lifetime)
             ? DivergenceStage::Found
             : stage;
}

Status DivergenceRecord::write(DivergenceStage stage) const {
  if (stage == DivergenceStage::None) return record_.remove();
  const std::string word = divergence_words.at(static_cast<std::size_t>(stage));
  return record_.write(view_of(word + '\n'));
}

bool DivergenceRecord::is_older_than(Duration age) const {
  const FilePath file = record_.path();
  return file.system().inspect(file.string()).age > age;
}

}  // namespace parley
