// SPDX-License-Identifier: Apache-2.0
//
// Runs scripts in one Lua state, which keeps them compiled. A script can change nothing that a
// later one sees. The interpreter knows no keys: its caller runs the commands.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "plugins/object/kv/arguments.h"
#include "plugins/object/kv/script/budget.h"

namespace parley::kv::script {

/// What `redis.call` reaches.
class CommandRunner {
 public:
  virtual ~CommandRunner() = default;
  /// Precondition: there is a word.
  virtual CommandReply run(Words words) = 0;
  virtual bool knows(std::string_view name) const = 0;
};

struct Script {
  std::string_view sha;
  std::string_view body;  ///< The source without its shebang.
};

struct Invocation {
  Script script;
  Words keys;
  Words arguments;
  std::uint64_t seed;  ///< Of `math.random`.
  CommandRunner& commands;
};

/// Forty digits in lower case.
std::string sha1_hex(std::string_view text);

/// If a call exceeds its budget, the budget says so and the return value means nothing.
class Interpreter {
 public:
  Interpreter();
  ~Interpreter();

  /// Returns the error if the script does not compile.
  std::optional<CommandReply> compile(const Script& script, Budget& budget);
  /// Precondition: `compile` has accepted the script, here or at an earlier leader.
  CommandReply run(const Invocation& invocation, Budget& budget);

 private:
  class Impl;
  template <class Work>
  void with_state(Budget& budget, Work&& work);

  std::unique_ptr<Impl> impl_;  ///< Null until it is needed.
};

}  // namespace parley::kv::script
