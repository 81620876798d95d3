// SPDX-License-Identifier: Apache-2.0
//
// How much CPU time each kind of work takes on one machine. A timed run adds these up instead of
// reading a clock, so equal costs give equal predictions. All times are in nanoseconds.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/base/duration.h"

namespace parley::tune {

/// `amount` of work that costs `per_kib` for each 1,024 bytes.
constexpr std::int64_t for_bytes(std::int64_t per_kib, std::size_t amount) {
  return per_kib * static_cast<std::int64_t>(amount) / 1'024;
}

struct HostCosts {
  std::int64_t wake = 0;  ///< Writing to a socket, or waking up a thread that then reads.
  std::int64_t socket_kib = 0;
  std::int64_t write = 0;  ///< Appending to a file and syncing it, without the wait for the disk.
  std::int64_t write_kib = 0;
  std::int64_t compress = 0;
  std::int64_t compress_kib = 0;
  std::int64_t expand = 0;
  std::int64_t expand_kib = 0;
  /// Mechanisms and protocols are timed at their best, with warm caches and without page faults.
  /// A running node takes this share of that time.
  std::int64_t slowdown_percent = 100;

  Duration in_node(Duration best) const { return best * slowdown_percent / 100; }
};

struct MechanismCosts {
  std::int64_t seal = 0;           ///< Of a short message, for one verifier.
  std::int64_t seal_verifier = 0;  ///< For each further verifier of the same evidence.
  std::int64_t check = 0;
  std::int64_t kib = 0;    ///< Hashing, in a seal or a check.
  std::int64_t bytes = 0;  ///< The size of the evidence, for one verifier.
  std::int64_t bytes_verifier = 0;
  // Of interactive mechanisms only.
  std::int64_t batch = 0;          ///< What the issuer does once for each batch.
  std::int64_t serve = 0;          ///< A party's or witness's answer to one request.
  std::int64_t check_batched = 0;  ///< A check of a later statement of the same batch.
};

/// What the kernel and the protocol did in one step, apart from cryptography and compression.
enum class Work : std::uint8_t { Step, Frame, Statement, Firing, Call, Kib };
inline constexpr std::size_t work_kinds = 6;
using WorkAmounts = std::array<double, work_kinds>;

struct ProtocolCosts {
  std::array<std::int64_t, work_kinds> each{};  ///< By Work.

  Duration of(const WorkAmounts& amounts) const;
};

struct StepSample {
  WorkAmounts amounts{};
  Duration took{};
};

/// The non-negative costs that explain the samples best, scaled so that their totals are equal.
ProtocolCosts fit_protocol_costs(const std::vector<StepSample>& samples);

struct Costs {
  HostCosts host{};
  std::map<std::string, MechanismCosts> mechanisms{};
  std::map<std::string, ProtocolCosts> protocols{};  ///< By the name of a backend or a program.
};

}  // namespace parley::tune
