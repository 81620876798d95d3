// SPDX-License-Identifier: Apache-2.0
#include "apps/service/comparison/state_digest.h"

#include <cstring>

namespace parley {
namespace {

/// A result may list elements in any order, but the digits of one number have only one.
std::uint64_t hash_of_result(ByteView result) {
  const bool is_number = text_of(result).find_first_not_of("0123456789") == std::string_view::npos;
  return is_number ? fingerprint(result) : unordered_hash(result);
}

std::uint64_t digest_example_reads(Object& state) {
  constexpr std::string_view placeholder = "{n}";
  Fingerprint sum;
  for (std::string words : state.examples()) {
    for (auto at = words.find(placeholder); at != std::string::npos; at = words.find(placeholder)) {
      words.replace(at, placeholder.size(), 1, '1');
    }
    const std::optional<Bytes> method = state.parse_method(words);
    if (method && state.reads_only(*method)) sum.add(hash_of_result(state.apply(*method)));
  }
  return sum.value();
}

}  // namespace

StateDigester::StateDigester(MarkedState marked, bool is_canonical, std::uint64_t code)
    : state_(std::move(marked.state)), is_canonical_(is_canonical), digest_{.code = code} {
  if (is_canonical) return;
  digest_.reads = digest_example_reads(*state_);
  digest_.results_since = marked.results.since;
  digest_.results = marked.results.sum.value();
}

std::optional<StateDigest> StateDigester::step() {
  const std::size_t carried = unhashed_.size();
  const bool has_more = state_->snapshot_part(cursor_, part_size, unhashed_);
  if (!is_canonical_) digest_.content += unordered_hash(ByteView{unhashed_}.subspan(carried));
  std::size_t hashed = 0;
  for (std::uint64_t word = 0; unhashed_.size() - hashed >= sizeof word; hashed += sizeof word) {
    std::memcpy(&word, &unhashed_[hashed], sizeof word);
    sum_.add(word);
  }
  unhashed_.erase(unhashed_.begin(), unhashed_.begin() + static_cast<std::ptrdiff_t>(hashed));
  if (has_more) {
    state_->discard_before(cursor_);
    return std::nullopt;
  }
  sum_.add(unhashed_);
  digest_.snapshot = sum_.value();
  return digest_;
}

}  // namespace parley
