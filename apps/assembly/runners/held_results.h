// SPDX-License-Identifier: Apache-2.0
//
// Large results of a Byzantine backend bypass the program, which would store them and send them
// from every replica. The program carries only their manifest: the SHA-256 of each chunk. Replicas
// hold the chunks in memory, and the gateway downloads them from any one (result_downloads.h).
//
//   request = id:varint index:varint
//   chunk   = id:varint index:varint bytes      no bytes: the replica does not hold it
//   release = id:varint
#pragma once

#include <deque>
#include <map>

#include "core/api/effects.h"
#include "core/api/hash.h"
#include "core/api/input.h"
#include "core/api/state_writer.h"

namespace parley {

class HeldResults {
 public:
  static constexpr StatementType type_request{0xFE0A};
  static constexpr StatementType type_chunk{0xFE0B};
  static constexpr StatementType type_release{0xFE0C};
  static constexpr TimerId timer{0xFFFFFFF9};
  static constexpr std::size_t chunk_size = std::size_t{256} << 10;

  explicit HeldResults(HashFunction hash) : hash_(hash) {}

  /// Holds the results of a call, and returns their manifest.
  Bytes hold(PrincipalId gateway, std::uint64_t id, ByteView results, Effects& effects);
  /// Returns false if the input is not a request, a release or the timer.
  bool step(const Input& input, Effects& effects);
  void encode(StateWriter& out) const;

 private:
  struct Held {
    std::uint64_t id = 0;
    std::vector<SharedBytes> chunks{};
    std::uint32_t idle_seconds = 0;
  };

  void on_message(const Deliver& deliver, Effects& effects);
  void on_timer(Effects& effects);

  HashFunction hash_;
  /// By gateway, least recently used first. The timer runs while this has an entry.
  std::map<PrincipalId, std::deque<Held>> held_{};
  /// The latest releases of each gateway, which may come before this replica executes the call.
  std::map<PrincipalId, std::deque<std::uint64_t>> released_{};
};

}  // namespace parley
