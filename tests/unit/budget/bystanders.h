// SPDX-License-Identifier: Apache-2.0
//
// Operations whose cost must not depend on how many clients, patterns, functions, scripts or
// expired fields they leave alone. bystanders_test.cc counts their steps and allocations, and
// `bench growth` times them.
#pragma once

#include "tests/unit/budget/command_examples.h"

namespace parley::kv::examples {

struct BystanderCase {
  const char* name;
  /// Commands, one on each line. The text between < and > is repeated for each bystander, whose
  /// number replaces the percent signs.
  std::string_view setup;
  std::string_view operation;  ///< It runs a second later, and can be repeated.
  std::string_view last_reply;
};

// clang-format off
inline constexpr BystanderCase bystander_cases[] = {
    {"workers on a list",
     "<parley.wait a:% 60000 0 0 brpop q 0\n>",
     "lpush q job\n"
     "parley.wait b:1 60000 999999 0 brpop q 0\n"
     "parley.wait a:1 60000 999999 0 brpop q 0\n"
     "parley.wait a:1 60000 999999 0 brpop q 0\n"
     "llen q", "(integer) 0"},
    {"workers in a group",
     "xgroup create s g $ mkstream\n"
     "<parley.wait a:% 60000 0 0 xreadgroup group g c block 0 streams s \"\\x3e\"\n>",
     "xadd s * f v\n"
     "parley.wait a:1 60000 999999 0 xreadgroup group g c noack block 0 streams s >\n"
     "parley.wait a:1 60000 999999 0 xreadgroup group g c noack block 0 streams s >\n"
     "xtrim s maxlen 0", "(integer) 1"},
    {"patterns",
     "parley.subscribers a 1 1 replace <p room:%:* 1 >",
     "publish room:7:news text", "(integer) 1"},
    {"functions",
     R"lua(function load "#!lua name=l\n local function one() return 1 end )lua"
     R"lua(<redis.register_function('f%', function() return one() + % end) >")lua",
     "fcall f1 0", "(integer) 2"},
    {"scripts",
     "<script load 'return %'\n>",
     "eval 'return 1' 0", "(integer) 1"},
    {"expired fields",
     "hset h kept 1\n<hsetex h px 9 fields 3 a% 1 b% 1 c% 1\n>",
     "parley.tick hkeys h\nhrandfield h", "\"kept\""}};
// clang-format on

/// A store with the bystanders of one case.
class BystanderStore {
 public:
  BystanderStore(const BystanderCase& example, std::size_t count)
      : operation_(lines_of(example.operation)) {
    const std::string_view setup = example.setup;
    const std::size_t open = setup.find('<');
    const std::size_t close = setup.find('>');
    std::string text{setup.substr(0, open)};
    for (std::size_t i = 1; i <= count; ++i) {
      for (const char c : setup.substr(open + 1, close - open - 1))
        text += c == '%' ? std::to_string(i) : std::string(1, c);
    }
    run(lines_of(text.append(setup.substr(close + 1))), 1);
    operate();  // Whatever is paid once is paid here.
  }

  struct Outcome {
    CommandReply last_reply{};
    std::uint64_t steps = 0;
  };
  Outcome operate() { return run(operation_, 1'000); }

 private:
  static std::vector<Line> lines_of(std::string_view text) {
    std::vector<Line> lines;
    while (!text.empty()) {
      const std::string_view line = text.substr(0, text.find('\n'));
      lines.push_back(split_words(line).value());
      text.remove_prefix(std::min(text.size(), line.size() + 1));
    }
    return lines;
  }

  Outcome run(const std::vector<Line>& lines, std::int64_t now_ms) {
    Outcome outcome;
    for (const Line& line : lines) {
      const CommandView command = Store::view(line);
      script::Preparation preparation{command, large_method_size_max, cache_, nullptr};
      Moment moment{.now_ms = now_ms,
                    .preparation = &preparation,
                    .is_deferrable = true,
                    .meter = meter_for(state_),
                    .method = command.words};
      state_.events.begin_method(moment.meter.memory_max());
      outcome.last_reply = run_command(state_, moment, command.words);
      outcome.steps += moment.meter.steps();
    }
    return outcome;
  }

  std::vector<Line> operation_;
  State state_{.cluster_version = version_with_independent_costs};
  PreparationCache cache_;
};

}  // namespace parley::kv::examples
