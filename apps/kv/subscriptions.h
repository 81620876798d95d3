// SPDX-License-Identifier: Apache-2.0
//
// The channels and patterns that the clients of one node have subscribed to, and the messages that
// are on their way to these clients. A message is posted when the node's replica has applied it,
// and delivered once that is durable. It goes to the subscriptions that existed at both moments.
// Pure and bounded.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace parley::resp {

/// A subscriber is disconnected when it has left this many bytes unread.
inline constexpr std::size_t subscriber_bytes_max = std::size_t{32} << 20;

class Subscriptions {
 public:
  using Client = std::uint64_t;
  enum Kind : std::uint8_t { channels, patterns, shard_channels };
  static constexpr std::array kinds{channels, patterns, shard_channels};

  /// Matching takes time proportional to the size of the pattern, for each message.
  static constexpr std::size_t pattern_size_max = 1'024;
  /// The work of matching channels against patterns between two calls of renew_matching. Beyond
  /// it, no pattern matches.
  static constexpr std::int64_t matching_steps_max = std::int64_t{1} << 27;
  /// The memory for the subscriptions of one client, and of all.
  static constexpr std::size_t client_bytes_max = std::size_t{32} << 20;
  static constexpr std::size_t bytes_max = std::size_t{256} << 20;

  struct Message {
    std::uint64_t number;
    std::uint64_t audience;  ///< As in post.
    std::string channel;
    std::string payload;
    std::uint64_t revision;  ///< As in ObjectEvent.
    Kind kind = channels;
  };
  struct Delivery {
    const Message* message;
    const std::string* pattern;  ///< Null: the client has subscribed to the channel itself.
    bool is_unsettled;           ///< The message may be older than the subscription.
  };
  struct Deliveries {
    std::deque<Message> messages{};
    std::set<std::string> patterns{};
    std::map<Client, std::vector<Delivery>> by_client{};  ///< Points into the other two.
  };

  /// The revision at which a subscription began is not known yet.
  static constexpr std::uint64_t unsettled = UINT64_MAX;

  /// It gets only messages after that revision. False: there is no memory for it.
  bool subscribe(Client client, Kind kind, const std::string& name, std::uint64_t revision = 0);
  /// Gives an unsettled subscription its revision.
  void settle(Client client, Kind kind, const std::string& name, std::uint64_t revision);
  void unsubscribe(Client client, Kind kind, const std::string& name);
  void leave(Client client);

  bool empty() const { return clients_.empty(); }
  bool has(Client client) const { return clients_.contains(client); }
  /// The clients that may receive a message on a channel that begins with `prefix`.
  std::set<Client> clients_under(std::string_view prefix) const;
  std::vector<Client> clients() const;
  std::vector<std::string> names_of(Client client, Kind kind) const;
  std::size_t count_of(Client client, Kind kind) const;
  /// The number of different channels or patterns.
  std::size_t count(Kind kind) const { return topics_[kind].size(); }
  std::vector<std::string> names(Kind kind) const;
  std::size_t subscribers_of(std::string_view channel, Kind kind = channels) const;
  /// The reply to PUBLISH: the subscriptions that a message on this channel reaches.
  std::size_t receivers_of(std::string_view channel);
  /// Starts a new budget of matching. Returns the clients that may have missed a message because
  /// the last one ran out. They lose their subscriptions, and must be disconnected.
  std::vector<Client> renew_matching();

  /// For SubscriberCensus. Changes are recorded from the first call on.
  void mark_all_changed();
  bool has_changes() const { return !changed_.empty(); }
  /// Appends the present counts of about `size` bytes of changed names, as PARLEY.SUBSCRIBERS takes
  /// them.
  void take_changes(std::size_t size, std::vector<std::string>& words);

  /// Stands for the subscriptions that exist now.
  std::uint64_t audience() { return ++posted_; }
  /// Keeps the message if it has a receiver. An `audience` leaves out later subscriptions.
  void post(std::string_view channel, std::string_view payload, std::uint64_t audience = UINT64_MAX,
            std::uint64_t revision = 0, Kind kind = channels);
  /// No message that was kept has a higher number.
  std::uint64_t posted() const { return posted_; }
  std::size_t undelivered_bytes() const { return undelivered_bytes_; }
  /// Removes the oldest messages with numbers up to `last`, until they have `deliveries_max`
  /// receivers or more, or have used a good part of the budget of matching.
  Deliveries take(std::uint64_t last, std::size_t deliveries_max);

 private:
  struct Start {
    std::uint64_t posted;  ///< The number of the last message before the subscription.
    std::uint64_t revision;
  };
  using Subscribers = std::map<Client, Start>;
  struct OfClient {
    std::array<std::set<std::string>, kinds.size()> names{};
    std::size_t bytes = 0;
  };

  template <class Visit>
  void for_each_match(std::string_view channel, Visit&& visit);

  std::array<std::map<std::string, Subscribers, std::less<>>, kinds.size()> topics_;
  std::set<std::pair<Kind, std::string>> changed_;
  bool records_changes_ = false;
  std::map<Client, OfClient> clients_;
  std::size_t bytes_ = 0;
  std::deque<Message> undelivered_;
  std::size_t undelivered_bytes_ = 0;
  std::uint64_t posted_ = 0;
  std::int64_t steps_left_ = matching_steps_max;
};

}  // namespace parley::resp
