// SPDX-License-Identifier: Apache-2.0
//
// The scripts of one node under a backend that is partitioned by key, which has no common state to
// store them in. As in Redis Cluster, each node has its own, and loses them in a restart. An empty
// copy of the object checks and names each script, and EVALSHA reaches the backend as EVAL. Pure.
#pragma once

#include <list>
#include <map>

#include "apps/service/data_commands.h"
#include "core/api/preparing_object.h"

namespace parley::resp {

class ScriptCache {
 public:
  /// Beyond this size, the least recently used scripts are evicted.
  static constexpr std::size_t bytes_max = std::size_t{16} << 20;
  static constexpr std::size_t script_overhead = 256;  ///< Counted on top of each text.
  static constexpr std::size_t text_size_max = std::size_t{1} << 20;

  ScriptCache() = default;
  ScriptCache(const ScriptCache&) = delete;
  ScriptCache& operator=(const ScriptCache&) = delete;

  /// Answers SCRIPT. `empty` is PortFacts::object.
  CommandReply answer(const Object& empty, const Words& words);
  /// Stores the script of an EVAL. For an EVALSHA of a stored script, returns the equivalent EVAL.
  std::optional<Words> resolve(const Object& empty, WordViews words);

 private:
  struct Script {
    std::string sha;
    std::string text;
  };
  using Index = std::map<std::string_view, std::list<Script>::iterator>;

  CommandReply ask(const Object& empty, const Words& words);
  CommandReply load(const Object& empty, std::string_view text);
  const Script* use(const Index& index, std::string_view key);
  void evict_oldest();

  std::list<Script> scripts_;  ///< The most recently used one is first.
  Index by_sha_;
  Index by_text_;
  std::size_t bytes_ = 0;
  PreparationCache compiler_;
};

}  // namespace parley::resp
