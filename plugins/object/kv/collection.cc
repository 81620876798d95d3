// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/collection.h"

#include <array>

namespace parley::kv {

std::string_view name_of(Type type) {
  constexpr auto names =
      std::to_array<std::string_view>({"string", "list", "set", "zset", "hash", "stream"});
  return names[static_cast<std::size_t>(type)];
}

Type type_of(const Entry& entry) {
  return entry.collection() == nullptr ? Type::String : entry.collection()->type();
}

std::unique_ptr<Collection> read_collection(Type type, PartReader& in,
                                            [[maybe_unused]] std::uint64_t charge_max) {
  switch (type) {
    case Type::String:
      break;
    default:
      break;
  }
  in.fail();
  return nullptr;
}

}  // namespace parley::kv
