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

std::optional<Divergence> decode_divergence(std::string_view text) {
  std::string word;
  std::istringstream{std::string{text}} >> word;
  const auto* const found = std::ranges::find(divergence_words, word);
  if (found == divergence_words.end()) return std::nullopt;
  return static_cast<Divergence>(found - divergence_words.begin());
}

Divergence DivergenceRecord::read() const {
  const records::Read<std::string> found = record_.read();
  if (std::holds_alternative<records::Missing>(found)) return Divergence::None;
  if (std::holds_alternative<records::Damaged>(found)) return Divergence::Repeated;
  const Divergence stage = decode_divergence(std::get<std::string>(found)).value();
  return stage == Divergence::Approved && is_older_than(approval_lifetime) ? Divergence::Found
                                                                           : stage;
}

Status DivergenceRecord::write(Divergence stage) const {
  if (stage == Divergence::None) return record_.remove();
  const std::string word = divergence_words.at(static_cast<std::size_t>(stage));
  return record_.write(view_of(word + '\n'));
}

bool DivergenceRecord::is_older_than(Duration age) const {
  const FilePath file = record_.path();
  return file.system().inspect(file.string()).age > age;
}

}  // namespace parley
