// SPDX-License-Identifier: Apache-2.0
//
// One client's side of the KeyTracker: the commands that set its mode, the keys of its reads, and
// its invalidation messages. Pure.
#pragma once

#include "apps/kv/consultation.h"

namespace parley::resp {

inline constexpr std::string_view invalidation_channel = "__redis__:invalidate";

class ClientTracking {
 public:
  ClientTracking(const PortFacts& facts, SessionHost& host, std::uint64_t client)
      : facts_(facts), host_(host), client_(client) {}

  /// Null while tracking is off.
  TrackingMode* mode() const {
    return host_.tracker.empty() ? nullptr : host_.tracker.mode_of(client_);
  }
  std::int64_t redirect() const;

  // CLIENT TRACKING, CACHING and TRACKINGINFO.
  CommandReply configure(const Consultation& asked);
  CommandReply choose_caching(std::string_view choice) const;
  CommandReply describe() const;

  /// Whether the next command is tracked. This ends the effect of CLIENT CACHING.
  bool begin_command() const;
  /// To be called before the command is submitted. It ignores a write and a script.
  void remember(std::span<const std::string> words);
  /// Precondition: the client has no call in flight.
  void send_invalidations();
  /// Precondition: tracking is on.
  void send(const KeyTracker::Invalidations& owed);

 private:
  std::optional<CommandReply> read_options(const Words& words, TrackingMode& wanted,
                                           Words& prefixes);

  const PortFacts& facts_;
  SessionHost& host_;
  std::uint64_t client_;
};

/// Sends what is owed to the clients that have no call in flight.
void send_owed_invalidations(SessionHost& host);

}  // namespace parley::resp
