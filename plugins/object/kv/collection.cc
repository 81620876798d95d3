// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/collection.h"

#include <array>

#include "plugins/object/kv/hash/hash.h"
#include "plugins/object/kv/list/list.h"
#include "plugins/object/kv/set/set.h"
#include "plugins/object/kv/sorted_set/sorted_set.h"
#include "plugins/object/kv/stream/stream.h"

namespace parley::kv {

std::string_view name_of(Type type) {
  constexpr auto names =
      std::to_array<std::string_view>({"string", "list", "set", "zset", "hash", "stream"});
  return names[static_cast<std::size_t>(type)];
}

Type type_of(const Entry& entry) {
  if (entry.is_string()) return Type::String;
  return entry.is_packed() ? Type{entry.packed_head().type} : entry.collection()->type();
}

std::size_t elements_count(const Entry& entry) {
  return entry.is_packed() ? entry.packed_head().size : entry.collection()->size();
}

std::unique_ptr<Collection> read_collection(Type type, PartReader& in, ChargeLimit charge_max) {
  switch (type) {
    case Type::String:
      break;
    case Type::List:
      return List::read(in, charge_max);
    case Type::Set:
      return Set::read(in, charge_max);
    case Type::SortedSet:
      return SortedSet::read(in, charge_max);
    case Type::Hash:
      return Hash::read(in, charge_max);
    case Type::Stream:
      return streams::Stream::read(in, charge_max);
  }
  in.fail();
  return nullptr;
}

}  // namespace parley::kv
