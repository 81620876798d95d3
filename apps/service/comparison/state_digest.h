// SPDX-License-Identifier: Apache-2.0
//
// The digest of one replica's state at a mark (core/objects/state_marks.h). It detects accidents,
// and is no defence against a replica that lies about its state.
#pragma once

#include "core/api/message.h"
#include "core/objects/state_marks.h"

namespace parley {

struct StateDigest {
  std::uint64_t snapshot = 0;
  /// Identifies the plugin's version. Another one may encode the same state differently.
  std::uint64_t code = 0;
  // The rest is only for objects that do not guarantee canonical snapshots. These hashes ignore the
  // order of the bytes within the snapshot and within each result.
  std::uint64_t content = 0;
  std::uint64_t reads = 0;  ///< Of the results of the object's example reads.
  std::uint64_t results_since = ResultsDigest::unknown;
  std::uint64_t results = 0;

  static void fields(auto& message, auto&& field) {
    field(message.snapshot, as_number);
    field(message.code, as_number);
    field(message.content, as_number);
    field(message.reads, as_number);
    field(message.results_since, as_number);
    field(message.results, as_number);
  }
};

/// Computes a StateDigest in small steps, and frees the copy of the state as it goes.
class StateDigester {
 public:
  static constexpr std::size_t part_size = std::size_t{128} << 10;

  StateDigester(MarkedState marked, bool is_canonical, std::uint64_t code);

  /// Digests the next part. Returns the digest after the last one.
  std::optional<StateDigest> step();

 private:
  std::unique_ptr<Object> state_;
  bool is_canonical_;
  StateDigest digest_;
  Fingerprint sum_;
  Bytes cursor_;
  Bytes unhashed_;  ///< Less than a word between steps, so that the parts' sizes do not matter.
};

}  // namespace parley
