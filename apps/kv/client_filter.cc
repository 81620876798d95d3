// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/client_filter.h"

#include <utility>

#include "apps/kv/access/login.h"
#include "apps/kv/command_words.h"

namespace parley::resp {
namespace {

constexpr const char* malformed_filter = "syntax error";
constexpr std::size_t client_filters_max = 32;
constexpr std::size_t filter_letters_max = 64;

bool is_among(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::contains(words, word);
}

std::string_view ip_of(std::string_view address) {
  address = address.substr(0, address.rfind(':'));
  return address.starts_with('[') ? address.substr(1, address.size() - 2) : address;
}

}  // namespace

ClientFilter::ClientFilter(const Words& words, bool like_valkey)
    : like_valkey_(like_valkey), kills_(equal_words(words[1], "KILL")) {
  if (kills_ && words.size() == 3) {
    conditions_.push_back({.name = "addr", .value = words[2]});
    skips_caller_ = false;
    return;
  }
  for (auto rest = std::span{words}.subspan(2); !rest.empty() && error_.empty();)
    error_ = take_filter(rest);
}

std::string ClientFilter::take_filter(std::span<const std::string>& rest) {
  if (rest.size() < 2 || conditions_.size() == client_filters_max) return malformed_filter;
  std::string name = lower_case(rest[0]);
  rest = rest.subspan(1);
  if (name == "skipme") {
    const std::string choice = lower_case(std::exchange(rest, rest.subspan(1))[0]);
    skips_caller_ = choice == "yes";
    return skips_caller_ || choice == "no" ? "" : malformed_filter;
  }
  const bool is_negated = name.starts_with("not-");
  if (is_negated) name.erase(0, 4);
  const auto same = std::ranges::find_if(conditions_, [&](const Condition& each) {
    return like_valkey_ && each.name == name && each.is_negated == is_negated;
  });
  Condition& condition =
      same == conditions_.end() ? conditions_.emplace_back(Condition{name, is_negated}) : *same;
  if (name == "id") return take_ids(rest, condition);
  condition.value = std::exchange(rest, rest.subspan(1))[0];
  return condition.check();
}

std::string ClientFilter::take_ids(std::span<const std::string>& rest, Condition& condition) const {
  constexpr const char* not_positive = "client-id should be greater than 0";
  if (!integer_of(rest[0]))
    return like_valkey_ ? malformed_filter : kills_ ? not_positive : "Invalid client ID";
  for (; !rest.empty(); rest = rest.subspan(1)) {
    const std::optional<std::int64_t> id = integer_of(rest[0]);
    if (!id) break;
    if (*id < 1 && (kills_ || like_valkey_)) return not_positive;
    condition.ids.insert(static_cast<std::uint64_t>(*id));
  }
  return {};
}

std::string ClientFilter::Condition::check() const {
  if (name == "type") {
    const bool is_known =
        is_among(lower_case(value), {"normal", "pubsub", "master", "primary", "replica", "slave"});
    return is_known ? "" : "Unknown client type " + quoted_word(value);
  }
  if (name == "flags" || name == "capa") {
    const bool is_known = value.size() <= filter_letters_max &&
                          value.find_first_not_of(name == "capa" ? "r" : "OSMPxbtRBdcuAUreTIiEN") ==
                              std::string::npos;
    return is_known ? ""
                    : "Unknown " + name +
                          " found in the provided filter: " + value.substr(0, filter_letters_max);
  }
  if (name == "db" || (!is_negated && is_among(name, {"maxage", "idle"}))) {
    const std::optional<std::int64_t> number = integer_of(value);
    if (!number) return name + " is not an integer or out of range";
    if (name != "db") return *number > 0 ? "" : name + " should be greater than 0";
    return static_cast<std::uint64_t>(*number) < databases_count
               ? ""
               : "DB number should be between 0 and 15";
  }
  return is_among(name, {"addr", "laddr", "ip", "user", "name", "lib-name", "lib-ver"})
             ? ""
             : malformed_filter;
}

bool ClientFilter::Condition::holds(const ClientInfo& client, const PortFacts& facts) const {
  if (name == "id") return ids.contains(client.id);
  if (name == "type") return equal_words(value, client.subscribes() ? "PUBSUB" : "NORMAL");
  if (name == "flags") return value.find_first_not_of(client.flags()) == std::string::npos;
  if (name == "capa") return value.empty() || client.takes_redirects;
  if (name == "maxage") return client.age / 1s >= integer_of(value);
  if (name == "idle") return client.idle / 1s >= integer_of(value);
  if (name == "db") return value == std::to_string(client.database);
  if (name == "addr") return value == client.address;
  if (name == "laddr") {
    const std::string& local = client.local_address.empty() ? facts.address : client.local_address;
    // The address of a port for all interfaces stands for each of them.
    const std::string port = local.substr(local.rfind(':') + 1);
    return value == local || value == "0.0.0.0:" + port || value == "[::]:" + port;
  }
  if (name == "ip") return value == ip_of(client.address);
  if (name == "user") return value == client.user;
  if (name == "name") return !value.empty() && value == client.name;
  return !value.empty() &&
         value == (name == "lib-name" ? client.library_name : client.library_version);
}

std::optional<CommandReply> ClientFilter::refusal(bool named_user_exists) const {
  if (!error_.empty()) return failure("ERR " + error_);
  const std::optional<std::string> user = named_user();
  if (user && !named_user_exists) return failure("ERR No such user " + quoted_word(*user));
  return std::nullopt;
}

std::optional<std::string> ClientFilter::named_user() const {
  for (const Condition& each : conditions_) {
    if (each.name == "user" && each.value != default_user) return each.value;
  }
  return std::nullopt;
}

std::optional<std::uint64_t> ClientFilter::only_client() const {
  for (const Condition& each : conditions_) {
    if (each.ids.size() == 1 && !each.is_negated) return *each.ids.begin();
  }
  return std::nullopt;
}

void ClientFilter::apply(std::vector<ClientInfo>& clients, const PortFacts& facts,
                         std::optional<std::uint64_t> caller) const {
  std::erase_if(clients, [&](const ClientInfo& client) {
    const auto excludes = [&](const Condition& each) {
      return each.holds(client, facts) == each.is_negated;
    };
    return (skips_caller_ && client.id == caller) || std::ranges::any_of(conditions_, excludes);
  });
}

}  // namespace parley::resp
