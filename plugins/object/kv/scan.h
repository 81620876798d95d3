// SPDX-License-Identifier: Apache-2.0
//
// SCAN and its relatives, over any tree that is ordered by hash_of(key). The cursor is the least
// hash that has not been visited. All entries of one hash are returned together, so a scan never
// skips an entry that exists throughout.
#pragma once

#include <functional>
#include <variant>

#include "plugins/object/kv/commands.h"

namespace parley::kv {

/// A Glob that charges the call. It matches nothing once the budget is exceeded.
class MeteredGlob {
 public:
  MeteredGlob(Call& call, std::string_view pattern)
      : meter_(call.meter),
        glob_(meter_.hold(cost::pattern_byte * pattern.size()) ? pattern : "",
              call.moment.looks_again) {}

  bool matches(std::string_view text) {
    return meter_.spend(1 + cost::of_parsing(text.size())) && glob_.matches(text);
  }

 private:
  Meter& meter_;
  Glob glob_;
};

struct Scan {
  std::uint64_t from = 0;
  std::string_view pattern = "*";
  std::optional<std::string_view> type{};
  std::size_t count = 10;
  bool keys_only = false;
  /// A page that has an item ends before the one that would take it past this size. 0: no limit.
  std::size_t page_size_max = 0;
};

std::optional<std::uint64_t> parse_cursor(std::string_view word);
/// The scan, or the error. `words` start with the cursor. Only SCAN itself takes the option TYPE.
std::variant<Scan, CommandReply> parse_scan(Words words, bool takes_type = false,
                                            std::string_view keys_only_option = {});

/// Appends what the reply has for one entry whose key matches. False if the reply has no room.
using AddScanned = std::function<bool(const Entry& entry, CommandReply::Array& found)>;

/// The reply: the next cursor and the items. Entries for which `wanted` is false are left out
/// before the pattern is tried.
CommandReply scan_tree(Call& call, const Scan& scan, const Tree& tree, const AddScanned& add,
                       const std::function<bool(const Entry&)>& wanted = {});

}  // namespace parley::kv
