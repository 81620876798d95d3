// SPDX-License-Identifier: Apache-2.0
//
// Commands that have the same syntax for several types of collection. Each type finds its key and
// passes its tree. Arguments are checked in the order in which Redis checks them, because clients
// see only the first error.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "plugins/object/kv/collection_view.h"
#include "plugins/object/kv/elements.h"

namespace parley::kv {

/// The error of a command, if it has one.
using Refusal = std::optional<CommandReply>;

/// Before version_with_byte_limits, a command that combines or sorts collections is refused if it
/// would visit more elements than this.
inline constexpr std::size_t combined_elements_max = std::size_t{1} << 24;
std::size_t combined_elements_limit(const State& state);
CommandReply too_many_elements();

/// Nullopt unless the word is an integer of at least `least`.
std::optional<std::size_t> parse_count(std::string_view word, std::int64_t least = 0);
/// The error for the count of LPOP, SPOP and ZPOPMIN.
CommandReply count_not_positive();
CommandReply numkeys_not_positive();
/// Reads the two words after LIMIT. False unless both are integers.
bool parse_limit(Words words, std::int64_t& offset, std::int64_t& limit);
/// Like parse_double, but an empty word is 0 and leading white space is skipped. With `saturates`,
/// a number beyond the range of a double is an infinity or 0.
std::optional<double> parse_lenient_double(std::string_view word, bool saturates);
/// The absolute value, also of the least integer.
std::size_t magnitude_of(std::int64_t number);

/// HLEN, SCARD, LLEN and ZCARD.
template <class T>
CommandReply run_size(Call& call) {
  const Entry* const entry = call.keys.find(call.words[1]);
  if (entry == nullptr) return number_reply(0);
  if (type_of(*entry) != T::type_id) return wrong_type();
  const std::size_t expired =
      entry->is_packed() ? 0 : entry->collection()->expired_count(call.keys.expired_to_ms());
  return number_reply(elements_count(*entry) - expired);
}

/// HDEL, SREM and ZREM.
template <class T>
CommandReply run_erase(Call& call) {
  Edit<T> collection = call.keys.edit<T>(call.words[1], call.name);
  if (collection.wrong_type()) return wrong_type();
  std::size_t erased = 0;
  for (const std::string_view element : call.words.subspan(2)) {
    if (collection.erase(element)) ++erased;
  }
  collection.set_changed(erased > 0);
  return number_reply(erased);
}

/// The arguments of HRANDFIELD, SRANDMEMBER and ZRANDMEMBER.
struct RandomChoice {
  std::optional<std::int64_t> count{};  ///< If it is negative, elements may repeat.
  Shown shown = Shown::Key;

  /// `option` makes the reply show `with_option`. It is empty if the command has none.
  Refusal parse(Words words, std::string_view option = {}, Shown with_option = Shown::Key);
  bool takes_all(std::size_t size) const { return count && std::cmp_greater_equal(*count, size); }
  CommandReply reply(Call& call, const CollectionView& collection) const;
};

/// What HSCAN, SSCAN and ZSCAN need from a collection.
struct Scanned {
  const Tree* by_hash = nullptr;  ///< Null if the key is absent.
  bool wrong_type = false;
  /// Of a small collection: all elements, which one call returns in this order if they are short.
  Elements all{};
  /// The string that follows each key in the reply, if there is one.
  std::function<std::string(const Entry&)> second{};
  std::string_view keys_only_option{};  ///< Leaves that string out.
};
CommandReply scan_elements(Call& call, const Scanned& scanned);

/// The arguments of LMPOP and ZMPOP, and of their blocking forms.
struct MultiPop {
  Words keys{};
  bool from_front = true;
  std::size_t count = 1;

  /// `front` and `back` name the two ends. A blocking form has its timeout first.
  Refusal parse(const Call& call, std::string_view front, std::string_view back);
};

/// Calls `pop` with the first of the keys that exists, and that key's collection. For a type that
/// can be packed, that is a CollectionView.
template <class T, class Pop>
CommandReply pop_from_first(Call& call, Words keys, Pop&& pop) {
  for (const std::string_view key : keys) {
    const Entry* const entry = call.keys.find(key);
    if (entry == nullptr) continue;
    if (type_of(*entry) != T::type_id) return wrong_type();
    if (!call.take_room(key.size())) return call.no_room();
    if constexpr (can_be_packed(T::type_id)) {
      return pop(key, CollectionView{*entry});
    } else {
      return pop(key, call.keys.value_of<T>(*entry));
    }
  }
  return null_array_reply();
}

/// At most `count` positions at one end of a tree of that size.
IndexRange range_at_end(bool front, std::size_t count, std::size_t size);

}  // namespace parley::kv
