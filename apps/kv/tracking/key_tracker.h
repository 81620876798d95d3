// SPDX-License-Identifier: Apache-2.0
//
// The keys that the clients of one node have cached, and the invalidations that they are owed.
//
// A key is remembered before its read is submitted, and its invalidation waits while that call is
// in flight. So whether the node's replica is behind the read or ahead of it, a reply that is out
// of date is always followed by an invalidation. Pure and bounded.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace parley::resp {

/// What CLIENT TRACKING and CLIENT CACHING have set for one client.
struct TrackingMode {
  std::uint64_t redirect = 0;
  bool broadcasts = false;
  bool opts_in = false;
  bool opts_out = false;
  bool skips_own = false;    ///< NOLOOP.
  std::string own_origin{};  ///< How PARLEY.AS names this client: a prefix, a colon and its id.
  std::set<std::string> prefixes{};
  bool has_chosen = false;  ///< CLIENT CACHING applies to the next command.
  bool has_broken_redirect = false;

  bool tracks_next_read() const { return !broadcasts && opts_in == has_chosen; }
};

class KeyTracker {
 public:
  using Client = std::uint64_t;

  /// Beyond this size or `keys_max`, keys are invalidated although they have not changed.
  static constexpr std::size_t bytes_max = std::size_t{64} << 20;
  /// For the prefixes of all clients. CLIENT TRACKING refuses further ones.
  static constexpr std::size_t prefix_bytes_max = std::size_t{64} << 20;
  /// A client that is owed more is told to forget everything.
  static constexpr std::size_t owed_bytes_max = std::size_t{1} << 20;

  struct Invalidations {
    bool of_all = false;
    std::vector<std::string> keys{};
    std::map<std::string, std::set<std::string>> by_prefix{};
    std::size_t bytes = 0;
  };

  std::int64_t keys_max = 1'000'000;  ///< The setting tracking-table-max-keys; 0: no limit.

  /// Changes up to `revision` do not concern a new client. A known one keeps its keys and prefixes.
  void enable(Client client, TrackingMode mode, std::uint64_t revision);
  void disable(Client client);
  /// Null if the client does not track. The caller must not change the prefixes.
  TrackingMode* mode_of(Client client);

  void remember(Client client, std::string_view key);
  /// A script's reads come as events, in the order of the log.
  void on_read(std::string_view key, std::string_view origin);
  void evict();
  void on_changed(std::string_view key, std::string_view origin, std::uint64_t revision);
  /// `revision` 0 concerns every client.
  void on_all_changed(std::uint64_t revision);
  void invalidate_all(Client client);

  bool has_work() const { return !owed_.empty(); }
  /// The clients that have got an invalidation since the last call.
  std::set<Client> take_owed() { return std::exchange(owed_, {}); }
  /// Precondition: the client has no call in flight.
  Invalidations take(Client client);
  /// The keys that others have changed, and that the call in flight has not read. As in Redis, the
  /// client's own changes follow its reply.
  Invalidations take_before_reply(Client client);

  bool empty() const { return clients_.empty(); }
  /// Those that began before the revision.
  std::vector<Client> clients(std::uint64_t revision = UINT64_MAX) const;
  /// The same, with the clients that they redirect to.
  std::set<Client> receivers(std::uint64_t revision) const;
  std::size_t keys_count() const { return readers_.size(); }
  std::size_t items_count() const;
  std::size_t prefixes_count() const { return prefixes_.size(); }
  std::size_t prefix_bytes() const { return prefix_bytes_; }
  /// The client's mode and the index each hold a copy.
  static std::size_t size_of_prefix(std::string_view prefix) { return 256 + 2 * prefix.size(); }

 private:
  using Index = std::map<std::string, std::set<Client>, std::less<>>;
  struct Tracked {
    TrackingMode mode{};
    std::uint64_t revision = 0;
    std::set<std::string_view> keys{};  ///< They point into `readers_`.
    Invalidations owed{};
    /// Hashes of the keys that the latest call has read or changed.
    std::set<std::size_t> used_by_call{};
  };

  void forget(Client client, std::string_view key);
  void forget_all(Client client);
  /// Null if the client is told to forget everything anyway.
  Invalidations* owe(Client client, std::string_view key);

  std::map<Client, Tracked> clients_;
  Index readers_;
  Index prefixes_;
  std::set<Client> owed_;
  std::size_t bytes_ = 0;
  std::size_t prefix_bytes_ = 0;
  std::string evicted_;  ///< Eviction goes round the keys from here.
};

}  // namespace parley::resp
