// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/list/commands.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "plugins/object/kv/returning.h"

namespace parley::kv::lists {
namespace {

enum class End : std::uint8_t { Left, Right };

std::optional<End> parse_end(std::string_view word) {
  if (is_word(word, "left")) return End::Left;
  if (is_word(word, "right")) return End::Right;
  return std::nullopt;
}

/// Where an element is pushed.
std::size_t index_beyond(const List& list, End end) {
  return end == End::Left ? 0 : list.size();
}

std::string_view push_event(End end) {
  return end == End::Left ? "lpush" : "rpush";
}
std::string_view pop_event(End end) {
  return end == End::Left ? "lpop" : "rpop";
}

CommandReply push(Call& call, End end, bool creates) {
  Edit<List> list = call.keys.edit<List>(call.words[1], push_event(end));
  if (list.wrong_type()) return wrong_type();
  if (!creates && !list.existed()) return number_reply(0);
  for (const std::string_view element : call.words.subspan(2)) {
    list->insert(index_beyond(*list, end), element);
  }
  return number_reply(list->size());
}

/// Replies with an array if there is a count, and with one element otherwise. `list` is the key's.
CommandReply take(Call& call, std::string_view key, const List& list, End end,
                  std::optional<std::size_t> count) {
  const IndexRange range = range_at_end(end == End::Left, count.value_or(1), list.size());
  CommandReply reply =
      count
          ? elements_reply(call, elements_of(call.meter, list.elements(), range, end == End::Right))
          : element_reply(call, list.elements().at(range.first)->key());
  if (!is_failure(reply) && range.count > 0) {
    note_pop(call, key, end == End::Left ? Pops::Source::ListLeft : Pops::Source::ListRight, reply);
    call.keys.edit<List>(key, pop_event(end))->erase(range.first, range.count);
  }
  return reply;
}

CommandReply pop(Call& call, End end) {
  if (call.words.size() > 3) return wrong_arity(call.name);
  std::optional<std::size_t> count;
  if (call.words.size() == 3) {
    count = parse_count(call.words[2]);
    if (!count) return count_not_positive();
  }
  const Found<List> list = call.keys.find_as<List>(call.words[1]);
  if (list.wrong_type) return wrong_type();
  if (list.value == nullptr) return count ? null_array_reply() : CommandReply{};
  return take(call, call.words[1], *list.value, end, count);
}

CommandReply pop_any(Call& call, Words keys, End end, std::optional<std::size_t> count) {
  return pop_from_first<List>(call, keys, [&](std::string_view key, const List& list) {
    CommandReply taken = take(call, key, list, end, count);
    return is_failure(taken) ? taken : pair_reply(text_reply(key), std::move(taken));
  });
}

CommandReply blocking_pop(Call& call, End end) {
  if (Refusal refusal = check_timeout(call.words.back(), call.keys.now_ms())) return *refusal;
  return pop_any(call, call.words.subspan(1, call.words.size() - 2), end, std::nullopt);
}

CommandReply move_element(Call& call, End from, End to) {
  if (call.name.starts_with('b')) {
    if (Refusal refusal = check_timeout(call.words.back(), call.keys.now_ms())) return *refusal;
  }
  const std::string_view source_key = call.words[1];
  const std::string_view target_key = call.words[2];
  const Found<List> found = call.keys.find_as<List>(source_key);
  if (found.wrong_type) return wrong_type();
  if (found.value == nullptr) return {};
  if (call.keys.find_as<List>(target_key).wrong_type) return wrong_type();
  const std::size_t index = from == End::Left ? 0 : found.value->size() - 1;
  CommandReply reply = element_reply(call, found.value->elements().at(index)->key());
  if (is_failure(reply)) return reply;
  // A rotation is one change, so that a list of one element keeps its deadline.
  const bool rotates = source_key == target_key;
  if (!rotates) call.keys.edit<List>(source_key, pop_event(from))->erase(index, 1);
  Edit<List> target = call.keys.edit<List>(target_key, rotates ? pop_event(from) : "");
  if (rotates) target->erase(index, 1);
  target->insert(index_beyond(*target, to), std::get<std::string>(reply.value));
  target.also_notify(push_event(to));
  return reply;
}

struct Search {
  std::string_view element;
  bool backwards = false;
  std::size_t skipped = 0;       ///< Matches that are left out at first.
  std::size_t matches_max = 0;   ///< 0: no limit.
  std::size_t compared_max = 0;  ///< 0: no limit.
};

/// The indexes of the matches, in the order in which they are found. There are none if the budget
/// is exceeded.
std::vector<std::size_t> find_matches(Meter& meter, const List& list, Search search) {
  std::vector<std::size_t> indexes;
  const std::size_t last = list.size() - 1;
  Sequence::Cursor at = list.elements().at(search.backwards ? last : 0);
  for (std::size_t compared = 0;; ++compared) {
    if (!meter.spend(1 + cost::of_bytes(std::min(at->key().size(), search.element.size()))))
      return {};
    if (at->key() == search.element) {
      if (search.skipped > 0) {
        --search.skipped;
      } else {
        if (!meter.hold(cost::growing(cost::pointer))) return {};
        indexes.push_back(search.backwards ? last - compared : compared);
        if (indexes.size() == search.matches_max) return indexes;
      }
    }
    if (compared == last || compared + 1 == search.compared_max) return indexes;
    search.backwards ? at.previous() : at.next();
  }
}

Refusal parse_lpos_option(Words option, Search& search, std::optional<std::size_t>& count) {
  if (option.size() < 2) return syntax_error();
  if (is_word(option[0], "rank")) {
    const std::optional<std::int64_t> rank = parse_integer(option[1]);
    if (!rank) return not_an_integer();
    if (*rank == 0) {
      return error(
          "RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use "
          "negative to start from the end of the list");
    }
    search.backwards = *rank < 0;
    search.skipped = magnitude_of(*rank) - 1;
  } else if (is_word(option[0], "count")) {
    count = parse_count(option[1]);
    if (!count) return error("COUNT can't be negative");
  } else if (is_word(option[0], "maxlen")) {
    const std::optional<std::size_t> length = parse_count(option[1]);
    if (!length) return error("MAXLEN can't be negative");
    search.compared_max = *length;
  } else {
    return syntax_error();
  }
  return std::nullopt;
}

/// A negative index counts from the end. Nullopt if the list has no such element.
std::optional<std::size_t> position_of(std::int64_t index, const List& list) {
  const std::size_t position = index < 0 ? list.size() - magnitude_of(index) : magnitude_of(index);
  return position < list.size() ? std::optional{position} : std::nullopt;
}

/// Calls `reply` with the key's list, which is null if it is absent, and the range in the command.
template <class Reply>
CommandReply with_range(Call& call, Reply&& reply) {
  const std::optional<std::int64_t> start = parse_integer(call.words[2]);
  const std::optional<std::int64_t> stop = parse_integer(call.words[3]);
  if (!start || !stop) return not_an_integer();
  const Found<List> list = call.keys.find_as<List>(call.words[1]);
  if (list.wrong_type) return wrong_type();
  return reply(list.value,
               clamp_range(*start, *stop, list.value == nullptr ? 0 : list.value->size()));
}

}  // namespace

CommandReply run_lpush(Call& call) {
  return push(call, End::Left, true);
}

CommandReply run_rpush(Call& call) {
  return push(call, End::Right, true);
}

CommandReply run_lpushx(Call& call) {
  return push(call, End::Left, false);
}

CommandReply run_rpushx(Call& call) {
  return push(call, End::Right, false);
}

CommandReply run_lpop(Call& call) {
  return pop(call, End::Left);
}

CommandReply run_rpop(Call& call) {
  return pop(call, End::Right);
}

CommandReply run_blpop(Call& call) {
  return blocking_pop(call, End::Left);
}

CommandReply run_brpop(Call& call) {
  return blocking_pop(call, End::Right);
}

CommandReply run_lmpop(Call& call) {
  MultiPop wanted;
  if (Refusal refusal = wanted.parse(call, "left", "right")) return *refusal;
  return pop_any(call, wanted.keys, wanted.from_front ? End::Left : End::Right, wanted.count);
}

CommandReply run_lmove(Call& call) {
  const std::optional<End> from = parse_end(call.words[3]);
  const std::optional<End> to = parse_end(call.words[4]);
  return from && to ? move_element(call, *from, *to) : syntax_error();
}

CommandReply run_rpoplpush(Call& call) {
  return move_element(call, End::Right, End::Left);
}

CommandReply run_lindex(Call& call) {
  const Found<List> list = call.keys.find_as<List>(call.words[1]);
  if (list.value == nullptr) return list.wrong_type ? wrong_type() : CommandReply{};
  const std::optional<std::int64_t> index = parse_integer(call.words[2]);
  if (!index) return not_an_integer();
  const std::optional<std::size_t> position = position_of(*index, *list.value);
  return position ? element_reply(call, list.value->elements().at(*position)->key())
                  : CommandReply{};
}

CommandReply run_lset(Call& call) {
  const Found<List> list = call.keys.find_as<List>(call.words[1]);
  if (list.value == nullptr) return list.wrong_type ? wrong_type() : no_such_key();
  const std::optional<std::int64_t> index = parse_integer(call.words[2]);
  if (!index) return not_an_integer();
  const std::optional<std::size_t> position = position_of(*index, *list.value);
  if (!position) return error("index out of range");
  call.keys.edit<List>(call.words[1], call.name)->replace(*position, call.words[3]);
  return ok_reply();
}

CommandReply run_lrange(Call& call) {
  return with_range(call, [&](const List* list, IndexRange range) {
    return elements_reply(
        call, list == nullptr ? Records{} : elements_of(call.meter, list->elements(), range));
  });
}

CommandReply run_ltrim(Call& call) {
  return with_range(call, [&](const List* found, IndexRange kept) {
    if (found == nullptr) return ok_reply();
    Edit<List> list = call.keys.edit<List>(call.words[1], call.name);
    const std::size_t end = kept.first + kept.count;
    list->erase(end, list->size() - end);
    list->erase(0, kept.first);
    return ok_reply();
  });
}

CommandReply run_linsert(Call& call) {
  const bool after = is_word(call.words[2], "after");
  if (!after && !is_word(call.words[2], "before")) return syntax_error();
  const Found<List> found = call.keys.find_as<List>(call.words[1]);
  if (found.value == nullptr) return found.wrong_type ? wrong_type() : number_reply(0);
  const std::vector<std::size_t> pivot =
      find_matches(call.meter, *found.value, {.element = call.words[3], .matches_max = 1});
  if (pivot.empty()) return {std::int64_t{-1}};
  Edit<List> list = call.keys.edit<List>(call.words[1], call.name);
  list->insert(pivot.front() + (after ? 1 : 0), call.words[4]);
  return number_reply(list->size());
}

CommandReply run_lrem(Call& call) {
  const std::optional<std::int64_t> count = parse_integer(call.words[2]);
  if (!count) return not_an_integer();
  const Found<List> found = call.keys.find_as<List>(call.words[1]);
  if (found.value == nullptr) return found.wrong_type ? wrong_type() : number_reply(0);
  std::vector<std::size_t> indexes = find_matches(
      call.meter, *found.value,
      {.element = call.words[3], .backwards = *count < 0, .matches_max = magnitude_of(*count)});
  if (indexes.empty()) return number_reply(0);
  // Erasing from the back leaves the other indexes valid.
  if (*count >= 0) std::ranges::reverse(indexes);
  Edit<List> list = call.keys.edit<List>(call.words[1], call.name);
  for (const std::size_t index : indexes) list->erase(index, 1);
  return number_reply(indexes.size());
}

CommandReply run_lpos(Call& call) {
  Search search{call.words[2]};
  std::optional<std::size_t> count;
  for (std::size_t i = 3; i < call.words.size(); i += 2) {
    if (Refusal refusal = parse_lpos_option(call.words.subspan(i), search, count)) return *refusal;
    if (call.moment.like_valkey && parse_integer(call.words[i + 1]) == INT64_MIN)
      return error(
          "value is out of range, value must between -9223372036854775807 and 9223372036854775807");
  }
  const Found<List> list = call.keys.find_as<List>(call.words[1]);
  if (list.wrong_type) return wrong_type();
  search.matches_max = count.value_or(1);
  std::vector<std::size_t> indexes;
  if (list.value != nullptr) indexes = find_matches(call.meter, *list.value, search);
  if (!count) return indexes.empty() ? CommandReply{} : number_reply(indexes.front());
  if (!call.take_room(reply_item_charge * indexes.size(), indexes.size())) return call.no_room();
  CommandReply::Array items(indexes.size());
  std::ranges::transform(indexes, items.begin(), number_reply);
  return {std::move(items)};
}

}  // namespace parley::kv::lists
