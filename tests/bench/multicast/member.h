// SPDX-License-Identifier: Apache-2.0
//
// One process of the multicast benchmark: an application that embeds a node with parley::node. It
// sends messages and appends everything that it sees to a file, which the benchmark then checks.
#pragma once

#include <cstdint>
#include <string>

#include "tests/fixtures/multicast/delivery_check.h"

namespace parley::bench {

struct MemberSetting {
  std::string deployment{};
  std::string node{};
  std::string record{};     ///< The file of MemberEvents.
  std::uint64_t life = 0;   ///< Different for every process of a run.
  std::size_t size = 1024;  ///< Of a message.
  double loss = 5;          ///< Percent of the datagrams that the process sends.
  double rate = 0;          ///< Messages per second; 0: as many as the window admits.
};

struct MemberEvent {
  enum class Kind : std::uint64_t {
    Joined,
    Ready,
    Excluded,
    Accepted,
    Refused,
    Delivered,
    Restored,
    Fault
  };

  Kind kind = Kind::Fault;
  std::int64_t at = 0;
  multicast_check::Delivery delivery{};
};

/// Nanoseconds on a clock that all processes of the machine share.
std::int64_t nanoseconds_now();

/// SIGUSR1 ends the sending. SIGTERM completes the file, and ends the process without leaving the
/// group. The file RECORD.ready exists once the member is ready, and RECORD.loss finally holds
/// the numbers of dropped and of all datagrams.
int run_member(const MemberSetting& setting);

}  // namespace parley::bench
