// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/sort/commands.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "plugins/object/kv/element_commands.h"
#include "plugins/object/kv/list/list.h"
#include "plugins/object/kv/set/set.h"
#include "plugins/object/kv/sorted_set/sorted_set.h"

namespace parley::kv::sorting {
namespace {

/// Nullopt stands for a key or field that is absent.
using Text = std::optional<StringValue>;

// What the meter is charged for a Text, and for an element with its weight and position.
constexpr std::uint64_t text_size = 32;
constexpr std::uint64_t weighted_size = 48;

/// The argument of BY or GET: `#`, `prefix*suffix` or `prefix*suffix->field`.
class Pattern {
 public:
  explicit Pattern(std::string_view word) : is_element_(word == "#") {
    const std::size_t star = word.find('*');
    if (star == std::string_view::npos) return;
    prefix_ = word.substr(0, star);
    suffix_ = word.substr(star + 1);
    const std::size_t arrow = suffix_.find("->");
    if (arrow == std::string_view::npos || arrow + 2 == suffix_.size()) return;
    field_ = suffix_.substr(arrow + 2);
    suffix_ = suffix_.substr(0, arrow);
  }

  bool is_element() const { return is_element_; }
  bool names_keys() const { return prefix_.has_value(); }
  /// The cost of one look-up, in the unit of combined_elements_max.
  std::size_t steps() const {
    constexpr std::size_t bytes_per_step = 256;
    return 1 + (prefix_.value_or("").size() + suffix_.size() + field_.size()) / bytes_per_step;
  }

  /// Also returns nullopt if the budget is exceeded.
  Text look_up(Call& call, std::string_view element) const {
    if (is_element_) return StringValue{element};
    if (!prefix_) return std::nullopt;
    const std::size_t size = prefix_->size() + element.size() + suffix_.size();
    const std::uint64_t held = call.meter.held();
    if (!call.meter.spend(2 * cost::lookup + cost::of_bytes(size + field_.size())) ||
        !call.meter.hold(size))
      return std::nullopt;
    call.meter.release_to(held);
    std::string key;
    key.reserve(size);
    key.append(*prefix_).append(element).append(suffix_);
    const Entry* const entry = call.keys.find(key);
    if (entry == nullptr || type_of(*entry) != (field_.empty() ? Type::String : Type::Hash))
      return std::nullopt;
    if (field_.empty()) return entry->string();
    const auto field = CollectionView{*entry}.find_live(field_, call.keys.expired_to_ms());
    return field ? Text{StringValue{field->value()}} : std::nullopt;
  }

 private:
  bool is_element_;
  std::optional<std::string_view> prefix_{};
  std::string_view suffix_{};
  std::string_view field_{};
};

struct SortOptions {
  bool descending = false;
  bool alpha = false;
  bool sorts = true;
  std::int64_t offset = 0;
  std::int64_t limit = -1;
  std::optional<std::string_view> destination{};
  Pattern by{"#"};
  std::vector<Pattern> gets{};

  Refusal parse(Words words, bool may_store) {
    for (std::size_t i = 0; i < words.size(); ++i) {
      const std::size_t left = words.size() - i - 1;
      if (is_word(words[i], "asc") || is_word(words[i], "desc")) {
        descending = is_word(words[i], "desc");
      } else if (is_word(words[i], "alpha")) {
        alpha = true;
      } else if (left >= 2 && is_word(words[i], "limit")) {
        if (!parse_limit(words.subspan(i + 1), offset, limit)) return not_an_integer();
        i += 2;
      } else if (left >= 1 && may_store && is_word(words[i], "store")) {
        destination = words[++i];
      } else if (left >= 1 && is_word(words[i], "by")) {
        by = Pattern{words[++i]};
        sorts = sorts && by.names_keys();
      } else if (left >= 1 && is_word(words[i], "get")) {
        gets.emplace_back(words[++i]);
      } else {
        return syntax_error();
      }
    }
    if (gets.empty()) gets.emplace_back("#");
    return std::nullopt;
  }

  IndexRange page_of(std::size_t size) const {
    const std::size_t first = offset < 0 ? 0 : std::min(magnitude_of(offset), size);
    return {first, limit < 0 ? size - first : std::min(magnitude_of(limit), size - first)};
  }

  std::size_t steps(std::size_t size) const {
    std::size_t per_result = 0;
    for (const Pattern& get : gets) per_result += get.steps();
    return (sorts ? size * by.steps() : 0) + page_of(size).count * (per_result - 1);
  }
};

/// The bytes that a comparison of this weight may read.
std::size_t compared_size(const Text& weight) {
  return weight ? weight->size() : 0;
}
std::size_t compared_size(const std::pair<double, std::string_view>& weight) {
  return weight.second.size();
}

/// Sorts the elements by the weights that `weigh` returns. Equal ones keep their order.
template <class Element, class Weigh>
void sort_by(Meter& meter, std::vector<Element>& elements, bool descending, Weigh&& weigh) {
  const std::uint64_t held = meter.held();
  if (!meter.hold(weighted_size * elements.size())) return;
  // The position breaks ties, because std::stable_sort would need half as much memory again.
  struct Weighted {
    std::invoke_result_t<Weigh, std::string_view> weight;
    Element element;
    std::size_t position;
  };
  static_assert(sizeof(Weighted) <= weighted_size);
  std::vector<Weighted> items;
  items.reserve(elements.size());
  std::uint64_t bytes = 0;
  for (const Element element : elements) {
    items.push_back({weigh(element->key()), element, items.size()});
    bytes += compared_size(items.back().weight);
  }
  if (!meter.spend(cost::of_sorting(items.size(), bytes))) return;
  std::sort(items.begin(), items.end(), [&](const auto& one, const auto& other) {
    const auto order = descending ? other.weight <=> one.weight : one.weight <=> other.weight;
    return std::is_eq(order) ? one.position < other.position : std::is_lt(order);
  });
  std::ranges::transform(items, elements.begin(), [](const auto& item) { return item.element; });
  meter.release_to(held);
}

template <class Page>
Refusal sort_elements(Call& call, const SortOptions& options, Page& elements) {
  bool all_numbers = true;
  std::size_t longest = 0;
  if (options.alpha) {
    sort_by(call.meter, elements, options.descending,
            [&](std::string_view element) { return options.by.look_up(call, element); });
  } else {
    sort_by(call.meter, elements, options.descending, [&](std::string_view element) {
      const StringValue weight = options.by.look_up(call, element).value_or(StringValue{"0"});
      const std::size_t growth = weight.size() - std::min(weight.size(), longest);
      longest += growth;
      if (!call.meter.hold(growth) || !call.meter.spend(cost::of_parsing(weight.size())))
        return std::pair{0.0, element};
      std::string buffer;
      const std::optional<double> number = parse_lenient_double(weight.joined(buffer), false);
      all_numbers = all_numbers && number.has_value();
      return std::pair{number.value_or(0), element};
    });
  }
  if (all_numbers) return std::nullopt;
  return error("One or more scores can't be converted into double");
}

bool sort_integers(Elements& members) {
  return Set::sort_integers(members);
}
bool sort_integers(Records& /*elements*/) {
  return false;
}

/// Finds the elements that LIMIT keeps, in their final order.
template <class Items, class Page>
Refusal select_page(Call& call, const Items& items, bool is_set, const SortOptions& options,
                    Page& page) {
  if (options.steps(items.size()) > combined_elements_limit(call.state)) return too_many_elements();
  const IndexRange range = options.page_of(items.size());
  if (!options.sorts && !is_set) {
    const bool reversed = options.descending;
    page =
        elements_of(call.meter, items, reversed ? range.mirrored(items.size()) : range, reversed);
    return std::nullopt;
  }
  Page all = elements_of(call.meter, items, {0, items.size()});
  const bool is_numeric = is_set && sort_integers(all);
  if (options.sorts) {
    if (Refusal refusal = sort_elements(call, options, all)) return refusal;
  } else if (options.destination || !is_numeric) {
    // A set has no order of its own. Redis sorts it in this way for STORE and in scripts.
    sort_by(call.meter, all, options.descending,
            [](std::string_view element) { return Text{element}; });
  }
  if (call.meter.is_exceeded()) return CommandReply{};
  page = std::move(all);
  page.resize(range.first + range.count);
  page.erase(page.begin(), page.begin() + static_cast<std::ptrdiff_t>(range.first));
  return std::nullopt;
}

/// Stores or returns the `count` texts that `text_at` gives.
template <class TextAt>
CommandReply deliver_sorted(Call& call, const SortOptions& options, std::size_t count,
                            TextAt text_at) {
  std::size_t bytes = 0;
  std::uint64_t saved = 0;
  for (std::size_t i = 0; i < count; ++i) {
    const std::size_t size = text_at(i).value_or(StringValue{}).size();
    bytes += size;
    saved += size + element_charge - Sequence::charge_of(size);
  }
  if (options.destination) {
    const auto make = [&] {
      auto list = std::make_unique<List>();
      std::string buffer;
      for (std::size_t i = 0; i < count; ++i)
        list->push_back(text_at(i).value_or(StringValue{}).joined(buffer));
      return list;
    };
    return store_result(call, *options.destination, bytes + element_charge * count, make,
                        "sortstore", saved);
  }
  if (!call.take_room(bytes + reply_item_charge * count, count)) return call.no_room();
  CommandReply::Array items;
  items.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    const Text text = text_at(i);
    items.push_back(text ? CommandReply{text->copy()} : CommandReply{});
  }
  return {std::move(items)};
}

/// `items` is null if the key is absent.
template <class Page, class Items>
CommandReply sort_items(Call& call, const Items* items, bool is_set, const SortOptions& options) {
  Page page;
  if (items != nullptr) {
    if (Refusal refusal = select_page(call, *items, is_set, options, page)) return *refusal;
  }
  const std::size_t count = page.size() * options.gets.size();
  const bool looks_up = options.gets.size() > 1 || !options.gets.front().is_element();
  if (!call.meter.hold(looks_up ? text_size * count : 0) || !call.meter.spend(count)) return {};
  if (!looks_up) {
    return deliver_sorted(call, options, count,
                          [&](std::size_t i) { return Text{page[i]->key()}; });
  }
  std::vector<Text> results;
  results.reserve(count);
  for (const auto& element : page) {
    for (const Pattern& get : options.gets) results.push_back(get.look_up(call, element->key()));
  }
  return deliver_sorted(call, options, count, [&](std::size_t i) { return results[i]; });
}

}  // namespace

CommandReply run_sort(Call& call) {
  // A Pattern takes more than the usual charge of its two words.
  if (!call.meter.hold(cost::word * call.words.size())) return {};
  SortOptions options;
  if (Refusal refusal = options.parse(call.words.subspan(2), call.name == "sort")) return *refusal;
  if (options.destination && options.destination->size() > key_size_max) return key_too_large();
  const Entry* const entry = call.keys.find(call.words[1]);
  if (entry == nullptr) return sort_items<Elements, Tree>(call, nullptr, false, options);
  switch (type_of(*entry)) {
    case Type::List:
      return sort_items<Records>(call, &call.keys.value_of<List>(*entry).elements(), false,
                                 options);
    case Type::Set:
      return sort_items<Elements>(call, &call.keys.value_of<Set>(*entry).tree(), true, options);
    case Type::SortedSet:
      return sort_items<Elements>(call, &call.keys.value_of<SortedSet>(*entry).tree(), false,
                                  options);
    default:
      return wrong_type();
  }
}

}  // namespace parley::kv::sorting
