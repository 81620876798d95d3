// SPDX-License-Identifier: Apache-2.0
//
// A key-value object that has collections, and a notation for replies that fits on one line and
// shows their shapes.
#pragma once

#include <string>
#include <vector>

#include "core/base/overloaded.h"
#include "plugins/object/kv/arguments.h"
#include "plugins/object/kv/numbers.h"
#include "tests/unit/plugins/object/kv_fixture.h"

namespace parley::kv::collection_test {

using Strings = std::vector<std::string>;

inline std::string joined(const Strings& items) {
  std::string line;
  for (const std::string& item : items) line.append(&item == items.data() ? "" : " ").append(item);
  return line;
}

inline std::string brief(const CommandReply& reply) {
  using Shape = CommandReply::Shape;
  if (reply == wrong_type()) return "WRONGTYPE";
  Strings parts;
  return std::visit(overloaded{
                        [&](const CommandReply::Nil&) -> std::string {
                          return reply.shape == Shape::NullArray ? "nil[]" : "nil";
                        },
                        [](std::int64_t number) { return ":" + std::to_string(number); },
                        [](const std::string& bulk) { return bulk; },
                        [](const CommandReply::Status& status) { return status.text; },
                        [](const CommandReply::Failure& failure) { return failure.text; },
                        [&](const CommandReply::Array& items) {
                          for (const CommandReply& item : items) parts.push_back(brief(item));
                          const bool has_pairs = reply.shape == Shape::Pairs && !items.empty();
                          const char* const open = has_pairs                   ? "pairs["
                                                   : reply.shape == Shape::Set ? "set["
                                                                               : "[";
                          return open + joined(parts) + "]";
                        },
                        [&](const CommandReply::Map& entries) {
                          for (const auto& [key, value] : entries)
                            parts.push_back(joined({brief(key), brief(value)}));
                          return "{" + joined(parts) + "}";
                        },
                        [](bool truth) -> std::string { return truth ? "true" : "false"; },
                        [](double score) { return "," + format_double(score); },
                    },
                    reply.value);
}

inline Strings items_of(const CommandReply& array) {
  Strings items;
  for (const CommandReply& item : std::get<CommandReply::Array>(array.value)) {
    items.push_back(brief(item));
  }
  return items;
}

class CollectionTest : public KvTest {
 protected:
  CollectionTest() { object.set_cluster_version(version_with_collections); }

  std::string ask(std::string_view line) { return brief(call(*split_words(line))); }
  Strings items(std::string_view line) { return items_of(call(*split_words(line))); }
};

}  // namespace parley::kv::collection_test
