// SPDX-License-Identifier: Apache-2.0
#include "apps/host/storage/divergence_record.h"

#include <algorithm>
#include <array>
#include <fstream>

#include "apps/host/os/replace_file.h"

namespace parley {
namespace {

constexpr std::array divergence_words = {"none",    "found",    "approved",
                                         "rebuilt", "repeated", "disputed"};

}  // namespace

Divergence DivergenceRecord::read() const {
  std::error_code error;
  if (!std::filesystem::exists(path_, error) && !error) return Divergence::None;
  std::string word;
  std::ifstream{path_} >> word;
  const auto* const found = std::ranges::find(divergence_words, word);
  if (found == divergence_words.end()) return Divergence::Repeated;
  const auto stage = static_cast<Divergence>(found - divergence_words.begin());
  return stage == Divergence::Approved && is_older_than(approval_lifetime) ? Divergence::Found
                                                                           : stage;
}

Status DivergenceRecord::write(Divergence stage) const {
  if (stage != Divergence::None) {
    const std::string word = divergence_words.at(static_cast<std::size_t>(stage));
    return replace_file(path_, view_of(word + '\n'));
  }
  std::error_code error;
  std::filesystem::remove(path_, error);
  if (error) return Error{ErrorCode::Io, path_.string() + ": " + error.message()};
  return {};
}

bool DivergenceRecord::is_older_than(Duration age) const {
  std::error_code error;
  const auto written_at = std::filesystem::last_write_time(path_, error);
  return !error && std::filesystem::file_time_type::clock::now() - written_at > age;
}

}  // namespace parley
