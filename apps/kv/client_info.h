// SPDX-License-Identifier: Apache-2.0
//
// One connection as CLIENT LIST shows it, and as CLIENT KILL selects it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/base/duration.h"

namespace parley::resp {

struct ClientInfo {
  std::uint64_t id = 0;
  std::string address{};
  std::string name{};
  std::string library_name{};
  std::string library_version{};
  std::string last_command{};
  int protocol = 2;
  std::uint32_t database = 0;
  std::size_t channels = 0;
  std::size_t patterns = 0;
  std::size_t shard_channels = 0;
  std::optional<std::size_t> queued{};  ///< The commands after MULTI.
  std::size_t queued_bytes = 0;
  bool blocked = false;
  bool monitors = false;
  std::string user = "default";
  std::int64_t redirect = -1;  ///< As CLIENT GETREDIR answers.
  std::size_t watched_keys = 0;
  bool takes_redirects = false;
  bool is_read_only = false;
  // Of the socket.
  int descriptor = -1;
  std::string local_address{};  ///< Empty: PortFacts::address.
  Duration age{};
  Duration idle{};
  std::size_t requests_bytes = 0;
  std::size_t replies_bytes = 0;

  bool subscribes() const { return channels + patterns + shard_channels > 0; }
  std::string flags() const {
    std::string letters;
    if (monitors) letters += 'O';
    if (subscribes()) letters += 'P';
    if (queued) letters += 'x';
    if (blocked) letters += 'b';
    if (redirect >= 0) letters += 't';
    if (is_read_only) letters += 'r';
    return letters.empty() ? "N" : letters;
  }
};

}  // namespace parley::resp
