// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/client_control.h"

#include <utility>

#include "apps/kv/access/login.h"
#include "apps/kv/client_list.h"
#include "apps/kv/command_words.h"

namespace parley::resp {
namespace {

bool kills_by_address(const Words& words) {
  return words.size() == 3 && equal_words(words[1], "KILL");
}

/// Applies one filter of CLIENT KILL. Returns an error if it is malformed.
std::optional<CommandReply> keep_clients(std::vector<ClientInfo>& clients, std::string_view filter,
                                         const std::string& value, const PortFacts& facts) {
  if (equal_words(filter, "TYPE")) return keep_client_type(clients, value);
  if (equal_words(filter, "ID")) {
    const std::int64_t id = integer_of(value).value_or(0);
    if (id < 1) return failure("ERR client-id should be greater than 0");
    std::erase_if(clients, [&](const auto& each) { return std::cmp_not_equal(each.id, id); });
  } else if (equal_words(filter, "ADDR")) {
    std::erase_if(clients, [&](const auto& each) { return each.address != value; });
  } else if (equal_words(filter, "LADDR")) {
    if (value != facts.address) clients.clear();
  } else if (!equal_words(filter, "USER")) {
    return failure("ERR syntax error");
  } else {
    std::erase_if(clients, [&](const auto& each) { return each.user != value; });
  }
  return std::nullopt;
}

/// CLIENT KILL address, or CLIENT KILL filter value ...
CommandReply kill_clients(const PortFacts& facts, SessionHost& host, const Words& words,
                          ControlCaller& caller) {
  constexpr std::size_t words_max = 64;
  const Words filters = kills_by_address(words) ? Words{"ADDR", words[2], "SKIPME", "no"}
                                                : Words{words.begin() + 2, words.end()};
  if (filters.size() % 2 == 1 || filters.size() > words_max) return failure("ERR syntax error");
  std::vector<ClientInfo> clients = host.clients();
  bool skips_self = true;
  for (std::size_t i = 0; i < filters.size(); i += 2) {
    const std::string& value = filters[i + 1];
    if (equal_words(filters[i], "SKIPME")) {
      skips_self = equal_words(value, "yes");
      if (!skips_self && !equal_words(value, "no")) return failure("ERR syntax error");
    } else if (equal_words(filters[i], "USER") && value != default_user &&
               !caller.named_user_exists) {
      return failure("ERR No such user " + quoted_word(value));
    } else if (auto refusal = keep_clients(clients, filters[i], value, facts)) {
      return *std::move(refusal);
    }
  }
  if (skips_self)
    std::erase_if(clients, [&](const ClientInfo& each) { return each.id == caller.id; });
  for (const ClientInfo& client : clients) {
    if (client.id == caller.id) {
      caller.is_killed = true;
    } else {
      host.disconnect(client.id);
    }
  }
  return number_reply(clients.size());
}

/// CLIENT UNBLOCK id [TIMEOUT | ERROR]
CommandReply unblock_client(SessionHost& host, const Words& words) {
  const bool with_error = words.size() == 4 && equal_words(words[3], "ERROR");
  if (words.size() > 4) return failure("ERR syntax error");
  if (words.size() == 4 && !with_error && !equal_words(words[3], "TIMEOUT")) {
    return failure("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
  }
  const std::optional<std::int64_t> id = integer_of(words[2]);
  if (!id) return not_an_integer();
  const auto client = static_cast<std::uint64_t>(*id);
  if (!host.waiters.is_parked(client)) return number_reply(0);
  host.unblock(client, with_error ? "UNBLOCKED client unblocked via CLIENT UNBLOCK" : "");
  return number_reply(1);
}

}  // namespace

bool controls_clients(const Words& words) {
  if (words.size() < 2 || !equal_words(words[0], "CLIENT")) return false;
  const std::string name = lower_case(words[1]);
  return words.size() == 2 ? name == "unpause"
                           : name == "kill" || name == "unblock" || name == "pause";
}

std::optional<std::uint64_t> controlled_client(const Words& words) {
  if (equal_words(words[1], "UNBLOCK")) return integer_of(words[2]);
  for (std::size_t i = 2; i + 1 < words.size(); i += 2) {
    if (equal_words(words[i], "ID")) return integer_of(words[i + 1]);
  }
  return std::nullopt;
}

CommandReply control_local_clients(const PortFacts& facts, SessionHost& host, const Words& words,
                                   ControlCaller& caller) {
  if (equal_words(words[1], "KILL")) return kill_clients(facts, host, words, caller);
  if (equal_words(words[1], "UNBLOCK")) return unblock_client(host, words);
  if (equal_words(words[1], "UNPAUSE")) return host.pause.end(), number_reply(0);
  const CommandReply begun = host.pause.begin(words, host.steady_time());
  host.review_pause();
  return error_in(begun).empty() ? number_reply(0) : begun;
}

CommandReply control_reply(const Words& words, const CommandReply& own,
                           std::span<const CommandReply> peers) {
  if (!error_in(own).empty()) return own;
  auto count = static_cast<std::uint64_t>(number_in(own));
  std::string unconfirmed;
  for (const CommandReply& peer : peers) {
    count += static_cast<std::uint64_t>(number_in(peer));
    if (!error_in(peer).empty())
      unconfirmed.append(unconfirmed.empty() ? "" : ", ").append(error_in(peer));
  }
  const bool is_complete = count > 0 && (kills_by_address(words) || controlled_client(words));
  if (!unconfirmed.empty() && !is_complete) {
    return failure("ERR the command ran on this node, but was not confirmed by " + unconfirmed +
                   "; repeat it there");
  }
  if (kills_by_address(words)) return count == 0 ? failure("ERR No such client") : ok_reply();
  return lower_case(words[1]).ends_with("pause") ? ok_reply() : number_reply(count);
}

}  // namespace parley::resp
