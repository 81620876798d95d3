// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/subscriptions.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "apps/kv/command_words.h"

namespace parley::resp {
namespace {

std::size_t subscription_bytes(const std::string& name) {
  constexpr std::size_t overhead = 256;
  return overhead + 2 * name.size();
}

std::size_t message_bytes(const Subscriptions::Message& message) {
  return sizeof(message) + message.channel.size() + message.payload.size();
}

/// These end the literal prefix of a pattern.
constexpr std::string_view pattern_operators = "*?[\\";

/// The least text above `start` with which a pattern that matches the channel can begin.
/// Precondition: `start` is a prefix of the channel and one more character.
std::optional<std::string> next_pattern_start(std::string_view start, std::string_view channel) {
  for (; !start.empty(); start.remove_suffix(1)) {
    const std::size_t last = start.size() - 1;
    std::optional<unsigned char> least;
    const std::string possible = std::string{pattern_operators}.append(channel.substr(last, 1));
    for (const char next : possible) {
      const auto byte = static_cast<unsigned char>(next);
      if (byte > static_cast<unsigned char>(start[last]))
        least = std::min(byte, least.value_or(byte));
    }
    if (least) return std::string{start.substr(0, last)} + static_cast<char>(*least);
  }
  return std::nullopt;
}

}  // namespace

bool Subscriptions::subscribe(Client client, Kind kind, const std::string& name,
                              std::uint64_t revision) {
  const auto found = clients_.find(client);
  if (found != clients_.end() && found->second.names[kind].contains(name)) return true;
  const std::size_t bytes = subscription_bytes(name);
  const std::size_t own_bytes = found == clients_.end() ? 0 : found->second.bytes;
  if (own_bytes + bytes > client_bytes_max || bytes_ + bytes > bytes_max) return false;
  OfClient& own = clients_[client];
  own.names[kind].insert(name);
  own.bytes += bytes;
  bytes_ += bytes;
  topics_[kind][name].emplace(client, Start{posted_, revision});
  if (records_changes_) changed_.emplace(kind, name);
  return true;
}

void Subscriptions::settle(Client client, Kind kind, const std::string& name,
                           std::uint64_t revision) {
  const auto topic = topics_[kind].find(name);
  if (topic == topics_[kind].end()) return;
  const auto own = topic->second.find(client);
  if (own != topic->second.end()) own->second.revision = revision;
}

void Subscriptions::unsubscribe(Client client, Kind kind, const std::string& name) {
  const auto own = clients_.find(client);
  if (own == clients_.end() || own->second.names[kind].erase(name) == 0) return;
  own->second.bytes -= subscription_bytes(name);
  bytes_ -= subscription_bytes(name);
  if (own->second.bytes == 0) clients_.erase(own);
  const auto topic = topics_[kind].find(name);
  topic->second.erase(client);
  if (records_changes_) changed_.emplace(kind, name);
  if (topic->second.empty()) topics_[kind].erase(topic);
}

void Subscriptions::leave(Client client) {
  for (const Kind kind : kinds) {
    for (const std::string& name : names_of(client, kind)) unsubscribe(client, kind, name);
  }
}

std::vector<Subscriptions::Client> Subscriptions::clients() const {
  std::vector<Client> all;
  all.reserve(clients_.size());
  for (const auto& [client, own] : clients_) all.push_back(client);
  return all;
}

std::vector<std::string> Subscriptions::names_of(Client client, Kind kind) const {
  const auto own = clients_.find(client);
  if (own == clients_.end()) return {};
  return {own->second.names[kind].begin(), own->second.names[kind].end()};
}

std::size_t Subscriptions::count_of(Client client, Kind kind) const {
  const auto own = clients_.find(client);
  return own == clients_.end() ? 0 : own->second.names[kind].size();
}

std::set<Subscriptions::Client> Subscriptions::clients_under(std::string_view prefix) const {
  std::set<Client> found;
  const auto add = [&](const Subscribers& subscribers) {
    for (const auto& [client, start] : subscribers) found.insert(client);
  };
  for (auto at = topics_[channels].lower_bound(prefix);
       at != topics_[channels].end() && at->first.starts_with(prefix); ++at) {
    add(at->second);
  }
  for (const auto& [pattern, subscribers] : topics_[patterns]) {
    const std::string_view start = std::string_view{pattern}.substr(0, prefix.size());
    if (prefix.starts_with(start.substr(0, start.find_first_of(pattern_operators))))
      add(subscribers);
  }
  return found;
}

std::vector<std::string> Subscriptions::names(Kind kind) const {
  std::vector<std::string> found;
  found.reserve(count(kind));
  for (const auto& [name, subscribers] : topics_[kind]) found.push_back(name);
  return found;
}

std::size_t Subscriptions::subscribers_of(std::string_view channel, Kind kind) const {
  const auto topic = topics_[kind].find(channel);
  return topic == topics_[kind].end() ? 0 : topic->second.size();
}

void Subscriptions::mark_all_changed() {
  records_changes_ = true;
  changed_.clear();
  for (const Kind kind : kinds) {
    for (const auto& [name, subscribers] : topics_[kind]) changed_.emplace(kind, name);
  }
}

void Subscriptions::take_changes(std::size_t size, std::vector<std::string>& words) {
  // Nothing can be published on a longer channel.
  constexpr std::size_t channel_size_max = std::size_t{64} << 10;
  for (std::size_t taken = 0; has_changes() && taken < size; changed_.erase(changed_.begin())) {
    const auto& [kind, name] = *changed_.begin();
    if (name.size() > channel_size_max) continue;
    words.insert(words.end(),
                 {std::string(1, "cps"[kind]), name, std::to_string(subscribers_of(name, kind))});
    taken += name.size() + sizeof(std::string);
  }
}

/// Skips each range of patterns whose literal prefixes differ from the channel.
template <class Visit>
void Subscriptions::for_each_match(std::string_view channel, Visit&& visit) {
  constexpr std::int64_t steps_per_pattern = 16;
  for (auto at = topics_[patterns].begin(); at != topics_[patterns].end();) {
    steps_left_ -= steps_per_pattern;
    if (steps_left_ < 0) return;
    const std::string_view pattern = at->first;
    const auto common =
        static_cast<std::size_t>(std::ranges::mismatch(pattern, channel).in1 - pattern.begin());
    const std::string_view start = pattern.substr(0, common + 1);
    if (common == pattern.size() ||
        start.find_first_of(pattern_operators) != std::string_view::npos) {
      if (matches(pattern, channel, steps_left_)) visit(at->first, at->second);
      ++at;
      continue;
    }
    steps_left_ -= std::ssize(start);
    const std::optional<std::string> next = next_pattern_start(start, channel);
    if (!next) return;
    at = topics_[patterns].lower_bound(*next);
  }
}

std::size_t Subscriptions::receivers_of(std::string_view channel) {
  std::size_t count = subscribers_of(channel);
  for_each_match(channel, [&](const std::string& /*pattern*/, const Subscribers& subscribers) {
    count += subscribers.size();
  });
  return count;
}

std::vector<Subscriptions::Client> Subscriptions::renew_matching() {
  if (std::exchange(steps_left_, matching_steps_max) >= 0) return {};
  std::vector<Client> affected = clients();
  std::erase_if(affected, [&](Client client) { return count_of(client, patterns) == 0; });
  for (const Client client : affected) leave(client);
  return affected;
}

void Subscriptions::post(std::string_view channel, std::string_view payload, std::uint64_t audience,
                         std::uint64_t revision, Kind kind) {
  if (kind == shard_channels && subscribers_of(channel, kind) == 0) return;
  // In a burst, the matching is left to `take`, which spreads it over several budgets.
  if (kind == channels && steps_left_ > matching_steps_max / 8 * 7 && receivers_of(channel) == 0)
    return;
  ++posted_;
  undelivered_.push_back({posted_, std::min(audience, posted_), std::string{channel},
                          std::string{payload}, revision, kind});
  undelivered_bytes_ += message_bytes(undelivered_.back());
}

Subscriptions::Deliveries Subscriptions::take(std::uint64_t last, std::size_t deliveries_max) {
  Deliveries taken;
  const std::int64_t steps_before = steps_left_;
  std::size_t count = 0;
  while (!undelivered_.empty() && undelivered_.front().number <= last && count < deliveries_max) {
    const Message& message = taken.messages.emplace_back(std::move(undelivered_.front()));
    undelivered_.pop_front();
    undelivered_bytes_ -= message_bytes(message);
    const auto address = [&](const Subscribers& subscribers, const std::string* pattern) {
      count += subscribers.size();
      for (const auto& [client, start] : subscribers) {
        const bool may_be_older = message.revision != 0 && message.revision <= start.revision;
        if (start.posted >= message.audience || (may_be_older && start.revision != unsettled))
          continue;
        taken.by_client[client].push_back({&message, pattern, may_be_older});
      }
    };
    const auto topic = topics_[message.kind].find(message.channel);
    if (topic != topics_[message.kind].end()) address(topic->second, nullptr);
    if (message.kind == shard_channels) continue;
    for_each_match(message.channel,
                   [&](const std::string& pattern, const Subscribers& subscribers) {
                     address(subscribers, &*taken.patterns.insert(pattern).first);
                   });
    if (steps_before - steps_left_ > matching_steps_max / 16) break;
  }
  return taken;
}

}  // namespace parley::resp
