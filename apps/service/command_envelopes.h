// SPDX-License-Identifier: Apache-2.0
//
// Looks through the envelopes that a node puts around a client's command. A prefix, such as
// `PARLEY.DB 1`, precedes one command. PARLEY.EXEC and PARLEY.BATCH contain several, each of which
// may have prefixes of its own. These functions take any words, and leave it to the object to
// refuse a malformed envelope. Pure.
#pragma once

#include <optional>
#include <vector>

#include "apps/service/command_values.h"

namespace parley::resp {

/// Of envelopes inside envelopes. No node builds more.
inline constexpr int envelope_depth_max = 8;

/// The number of words of the prefix that begins with this word; 0 if it begins none.
std::size_t prefix_length(std::string_view first);
/// The result is empty only if `words` is.
WordViews without_prefixes(WordViews words);
/// The commands of a transaction or a batch; nullopt for any other command. In `command`, each of
/// them follows the word that holds its number of words.
std::optional<std::vector<WordViews>> inner_commands(WordViews command);

/// Removes the audit log's sender from `PARLEY.AS user origin` at this position, and the whole
/// prefix if it then names nothing. The user, whose permissions the store checks, always stays.
template <class Word>
void drop_sender(std::vector<Word>& words, std::size_t at = 0) {
  if (words.size() <= at + 3 || words[at] != "PARLEY.AS") return;
  const std::size_t gap = words[at + 2].find(' ');
  if (gap == Word::npos) return;
  words[at + 2] = words[at + 2].substr(0, gap);
  const auto prefix = words.begin() + static_cast<std::ptrdiff_t>(at);
  if (gap == 0 && words[at + 1].empty()) words.erase(prefix, prefix + 3);
}

}  // namespace parley::resp
