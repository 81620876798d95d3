// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/element_commands.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <string>
#include <utility>

#include "core/base/prng.h"
#include "plugins/object/kv/numbers.h"
#include "plugins/object/kv/scan.h"

namespace parley::kv {

namespace {

/// Half of the lowest limit of a reply, so that no COUNT makes a page fail.
constexpr std::size_t collection_page_size_max = reply_size_max / 2;
/// Redis's default for hash-max-listpack-value and zset-max-listpack-value.
constexpr std::size_t short_element_size_max = 64;

bool is_short_element(const Entry* element) {
  return std::max(element->key().size(), element->value().size()) <= short_element_size_max;
}

}  // namespace

std::size_t combined_elements_limit(const State& state) {
  return state.cluster_version < version_with_byte_limits ? combined_elements_max : SIZE_MAX;
}

CommandReply too_many_elements() {
  return error("command would visit more than " + std::to_string(combined_elements_max) +
               " elements, use fewer or smaller keys");
}

std::optional<std::size_t> parse_count(std::string_view word, std::int64_t least) {
  const std::optional<std::int64_t> count = parse_integer(word);
  if (!count || *count < least) return std::nullopt;
  return static_cast<std::size_t>(*count);
}

CommandReply count_not_positive() {
  return error("value is out of range, must be positive");
}

CommandReply numkeys_not_positive() {
  return error("numkeys should be greater than 0");
}

bool parse_limit(Words words, std::int64_t& offset, std::int64_t& limit) {
  const std::optional<std::int64_t> first = parse_integer(words[0]);
  const std::optional<std::int64_t> second = parse_integer(words[1]);
  offset = first.value_or(0);
  limit = second.value_or(0);
  return first && second;
}

std::optional<double> parse_lenient_double(std::string_view word, bool saturates) {
  if (word.empty()) return 0;
  word.remove_prefix(std::min(word.find_first_not_of(" \t\n\v\f\r"), word.size()));
  const std::optional<double> number = parse_double(word);
  if (number || !saturates) return number;
  if (word.starts_with('+')) word.remove_prefix(1);
  double unused = 0;
  const auto [end, failure] = std::from_chars(word.begin(), word.end(), unused);
  if (failure != std::errc::result_out_of_range || end != word.end()) return std::nullopt;
  const bool has_negative_exponent = word.find('-', 1) != std::string_view::npos;
  if (has_negative_exponent) return 0;
  return word.starts_with('-') ? -HUGE_VAL : HUGE_VAL;
}

std::size_t magnitude_of(std::int64_t number) {
  const auto bits = static_cast<std::size_t>(number);
  return number < 0 ? 0 - bits : bits;
}

Refusal RandomChoice::parse(Words words, std::string_view option, Shown with_option) {
  if (words.size() == 2) return std::nullopt;
  if (words.size() > 3 && option.empty()) return syntax_error();
  count = parse_integer(words[2]);
  if (!count) return not_an_integer();
  if (*count == INT64_MIN) {
    return error("value is out of range, value must between " + std::to_string(-INT64_MAX) +
                 " and " + std::to_string(INT64_MAX));
  }
  if (words.size() == 3) return std::nullopt;
  if (words.size() > 4 || !is_word(words[3], option)) return syntax_error();
  if (magnitude_of(*count) > INT64_MAX / 2) return error("value is out of range");
  shown = with_option;
  return std::nullopt;
}

CommandReply RandomChoice::reply(Call& call, const CollectionView& collection) const {
  if (collection.empty()) return count ? CommandReply{CommandReply::Array{}} : CommandReply{};
  const std::uint64_t chance = call.keys.chance_for_read();
  return collection.with_elements([&](const auto& items) -> CommandReply {
    if (!count) {
      const auto one = sample_of(call.meter, items, 1, chance);
      return one.empty() ? CommandReply{} : element_reply(call, one.front()->key());
    }
    const std::size_t wanted =
        *count < 0 ? magnitude_of(*count) : std::min(magnitude_of(*count), items.size());
    if (wanted > call.meter.reply_room() / reply_item_charge) return call.no_room();
    if (*count >= 0)
      return elements_reply(call, sample_of(call.meter, items, wanted, chance), shown);
    if (!call.meter.hold(cost::pointer * wanted) || !call.meter.spend(cost::lookup * wanted))
      return {};
    Prng random = Prng{chance}.fork();
    std::vector<decltype(items.at(0).operator->())> chosen(wanted);
    for (auto& element : chosen) element = items.at(random.below(items.size())).operator->();
    return elements_reply(call, chosen, shown);
  });
}

CommandReply scan_elements(Call& call, const Scanned& scanned) {
  if (!parse_cursor(call.words[2])) return error("invalid cursor");
  if (scanned.wrong_type) return wrong_type();
  if (scanned.by_hash == nullptr) return page_reply(call, 0, {}, {});
  const std::variant<Scan, CommandReply> parsed = parse_scan(
      call.words.subspan(2), false, call.state.has_newer_options() ? scanned.keys_only_option : "");
  if (const auto* const refusal = std::get_if<CommandReply>(&parsed)) return *refusal;
  Scan scan = std::get<Scan>(parsed);
  const std::uint32_t version = call.state.cluster_version;
  if (version >= version_with_byte_limits) scan.page_size_max = collection_page_size_max;
  const bool charges_keys_only = scan.keys_only && version >= version_with_whole_scans;
  const auto charge_of = [&](const Entry& element) {
    return 2 * reply_item_charge + (charges_keys_only ? element.key().size() : element.bytes());
  };
  const auto add = [&](const Entry& element, Elements& found) {
    if (element.deadline_ms() <= call.keys.expired_to_ms()) return true;
    if (!call.take_room(charge_of(element), scanned.second ? 4 : 2)) return false;
    found.push_back(&element);
    return true;
  };
  const ScanRules rules{.add = add, .second = scan.keys_only ? nullptr : scanned.second};
  const auto returns_all = [&] {
    if (version < version_with_byte_limits) return true;
    if (version < version_with_whole_scans)
      return std::ranges::all_of(scanned.all, is_short_element);
    MeteredGlob wanted{call, scan.pattern};
    std::size_t size = 0;
    for (const Entry* const element : scanned.all)
      if (wanted.matches(element->key())) size += charge_of(*element);
    return size <= collection_page_size_max;
  };
  if (scanned.all.empty() || !returns_all()) return scan_tree(call, scan, *scanned.by_hash, rules);
  // The cursor is ignored, so a scan of a collection that has become small misses nothing.
  MeteredGlob pattern{call, scan.pattern};
  Elements items;
  for (const Entry* const element : scanned.all) {
    if (pattern.matches(element->key()) && !add(*element, items)) return call.no_room();
  }
  if (call.moment.looks_again >= looks_again_max) return search_too_long();
  return page_reply(call, 0, items, rules);
}

Refusal MultiPop::parse(const Call& call, std::string_view front, std::string_view back) {
  const bool has_timeout = call.name.starts_with('b');
  const Words words = call.words.subspan(has_timeout ? 2 : 1);
  const std::optional<std::size_t> keys_count = parse_count(words[0], 1);
  if (!keys_count) return numkeys_not_positive();
  if (*keys_count > words.size() - 2) return syntax_error();
  keys = words.subspan(1, *keys_count);
  const Words options = words.subspan(1 + *keys_count);
  from_front = is_word(options[0], front);
  if (!from_front && !is_word(options[0], back)) return syntax_error();
  if (options.size() > 1) {
    if (options.size() == 2 || !is_word(options[1], "count")) return syntax_error();
    count = parse_count(options[2], 1).value_or(0);
    if (count == 0) return error("count should be greater than 0");
    if (options.size() > 3) return syntax_error();
  }
  return has_timeout ? check_timeout(call.words[1], call.keys.now_ms()) : std::nullopt;
}

IndexRange range_at_end(bool front, std::size_t count, std::size_t size) {
  const IndexRange range{0, std::min(count, size)};
  return front ? range : range.mirrored(size);
}

}  // namespace parley::kv
