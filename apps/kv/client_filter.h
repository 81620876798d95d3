// SPDX-License-Identifier: Apache-2.0
//
// The filters of CLIENT LIST and CLIENT KILL, as in Valkey 9. A client must match all of them.
// Pure.
#pragma once

#include "apps/kv/session_host.h"

namespace parley::resp {

class ClientFilter {
 public:
  /// `words` are the whole command. With `like_valkey`, a repeated filter replaces the earlier one,
  /// and repeated ids add up.
  ClientFilter(const Words& words, bool like_valkey);

  /// The error if the filters are malformed, or `named_user` does not exist.
  std::optional<CommandReply> refusal(bool named_user_exists) const;
  /// The first user that a filter names, other than the default one.
  std::optional<std::string> named_user() const;
  /// The only client that can match, if a filter names one by its id.
  std::optional<std::uint64_t> only_client() const;
  /// Removes the clients that do not match. `caller` is nullopt on the other nodes.
  void apply(std::vector<ClientInfo>& clients, const PortFacts& facts,
             std::optional<std::uint64_t> caller) const;

 private:
  struct Condition {
    std::string name;  ///< In lower case, and without `not-`.
    bool is_negated = false;
    std::string value{};
    std::set<std::uint64_t> ids{};

    std::string check() const;
    bool holds(const ClientInfo& client, const PortFacts& facts) const;
  };

  // These take words from `rest`, and return an error or nothing.
  std::string take_filter(std::span<const std::string>& rest);
  std::string take_ids(std::span<const std::string>& rest, Condition& condition) const;

  bool like_valkey_;
  bool kills_;
  bool skips_caller_ = kills_;
  std::vector<Condition> conditions_;
  std::string error_;
};

}  // namespace parley::resp
