// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/set/set.h"

#include <algorithm>
#include <utility>

#include "plugins/object/kv/arguments.h"
#include "plugins/object/kv/elements.h"

namespace parley::kv {
namespace {

template <class Item>
bool sort_if_integers(std::vector<const Item*>& members) {
  if (members.size() > Set::small_size_max) return false;
  std::vector<std::pair<std::int64_t, const Item*>> numbered;
  for (const Item* const member : members) {
    const std::optional<std::int64_t> number = parse_integer(member->key());
    if (!number) return false;
    numbered.emplace_back(*number, member);
  }
  std::ranges::sort(numbered, {}, [](const auto& one) { return one.first; });
  std::ranges::transform(numbered, members.begin(), [](const auto& one) { return one.second; });
  return true;
}

}  // namespace

std::unique_ptr<Set> Set::read(PartReader& in, ChargeLimit charge_max) {
  return read_elements<Set>(in, charge_max, [&](Set& set) {
    const std::string_view member = read_element_text(in);
    return set.members_.append_sorted(hash_of(member), EntryPointer::make(member));
  });
}

bool Set::sort_integers(Elements& members) {
  return sort_if_integers(members);
}

bool Set::sort_integers(PackedSelection& members) {
  return sort_if_integers(members);
}

std::uint64_t Set::write(Writer& out, std::uint64_t position, std::size_t size) const {
  return write_elements(members_, out, position, size,
                        [&](const Entry& entry) { out.text(entry.key()); });
}

bool Set::add(std::string_view member) {
  const std::uint64_t hash = hash_of(member);
  const Tree::Cursor at = members_.lower_bound(hash, member);
  if (at.is(hash, member)) return false;
  members_.insert(at, hash, EntryPointer::make(member));
  return true;
}

}  // namespace parley::kv
