// SPDX-License-Identifier: Apache-2.0
//
// Valkey's COMMANDLOG: the slow log, and the latest commands of one node whose request or reply was
// large. Pure and bounded.
#pragma once

#include "apps/kv/command_words.h"
#include "apps/kv/slow_log.h"

namespace parley::resp {

struct CommandLog {
  SlowLog large_requests;
  SlowLog large_replies;

  CommandLog() { large_requests.threshold = large_replies.threshold = std::int64_t{1} << 20; }

  /// Precondition: the words are COMMANDLOG and a subcommand.
  CommandReply answer(const Words& words, SlowLog& slow) {
    constexpr Subcommand subcommands[] = {{"get", 4}, {"len", 3}, {"reset", 3}};
    if (auto refusal = check_subcommand(words, subcommands)) return *std::move(refusal);
    const Words request{words.begin(), words.end() - 1};
    if (equal_words(words.back(), "SLOW")) return slow.answer(request);
    if (equal_words(words.back(), "LARGE-REQUEST")) return large_requests.answer(request);
    if (equal_words(words.back(), "LARGE-REPLY")) return large_replies.answer(request);
    return failure("ERR type should be one of the following: slow, large-request, large-reply");
  }
};

}  // namespace parley::resp
