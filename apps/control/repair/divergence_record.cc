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

Divergence DivergenceRecord::read() const {
  if (path_.is_missing()) return Divergence::None;
  const Result<std::string> text = path_.read();
  std::string word;
  std::istringstream{text ? *text : ""} >> word;
  const auto* const found = std::ranges::find(divergence_words, word);
  if (found == divergence_words.end()) return Divergence::Repeated;
  const auto stage = static_cast<Divergence>(found - divergence_words.begin());
  return stage == Divergence::Approved && is_older_than(approval_lifetime) ? Divergence::Found
                                                                           : stage;
}

Status DivergenceRecord::write(Divergence stage) const {
  if (stage != Divergence::None) {
    const std::string word = divergence_words.at(static_cast<std::size_t>(stage));
    return path_.replace(view_of(word + '\n'));
  }
  const Status removed = path_.system().remove(path_.string());
  if (!removed) return Error{ErrorCode::Io, path_.string() + ": " + removed.error().message};
  return {};
}

bool DivergenceRecord::is_older_than(Duration age) const {
  return path_.system().inspect(path_.string()).age > age;
}

}  // namespace parley
