// SPDX-License-Identifier: Apache-2.0
//
// Workloads of applications, as data. An operation is a sequence of packets, each of which is sent
// when the one before it has been answered. In a command, `$key` at the end of a word stands for
// the operation's key, and the word `$value` for its value. `$sha` is the reply to the last command
// of the setup, and `$id` the stream ID in the previous reply.
#pragma once

#include <optional>

#include "tests/bench/kv/load.h"

namespace parley::bench {

using Packet = std::vector<std::vector<std::string>>;

struct Application {
  enum class Nodes : std::uint8_t { Leader, Follower, All };

  std::string name;
  std::vector<Packet> packets;
  Packet setup{};  ///< Runs before each measurement.
  std::size_t clients = 64;
  std::size_t pipeline = 1;  ///< Operations in one packet. Only for those that have a single one.
  std::uint64_t keys = 10'000;
  Nodes nodes = Nodes::Leader;  ///< Clients of Redis always use the primary.
  bool is_durable = true;  ///< Clients of replicated Redis wait for a replica after each packet.
  Packet subscriptions{};  ///< Of each client, which then uses RESP3.
};

/// Commands are separated by semicolons, and words by spaces.
Packet packet_of(const std::string& text);
/// The same letters in every run.
std::string random_letters(std::size_t size);

Application job_script_application();
std::vector<Application> applications();

/// These need `realistic_data`, which is loaded once and keeps its size.
std::vector<Application> realistic_applications();
Packet realistic_data();

/// The application outlives the protocol. `waits`: as make_resp_with_waits.
std::unique_ptr<Protocol> make_application_protocol(const Application& application, std::string sha,
                                                    bool waits);

/// Returns the text of the last reply, or nullopt if a command or the connection failed.
std::optional<std::string> send_packet(const std::string& address, const Packet& packet);

}  // namespace parley::bench
