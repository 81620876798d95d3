// SPDX-License-Identifier: Apache-2.0
//
// The gateway's side of held results (held_results.h). It checks each chunk against a manifest that
// f + 1 replicas have sent, so one replica is enough as a source. It moves on to the next replica
// if its source is slow, lacks a chunk or sends a wrong one.
#pragma once

#include <map>

#include "apps/assembly/runners/held_results.h"

namespace parley {

class ResultDownloads {
 public:
  struct Ended {
    std::uint64_t id = 0;
    Bytes results{};  ///< Empty: no replica has delivered them.
  };

  ResultDownloads(const PrincipalSet& replicas, HashFunction hash)
      : replicas_(replicas.members()), hash_(hash) {}

  void begin(std::uint64_t id, ByteView manifest, Effects& effects);
  void on_chunk(const Deliver& deliver, Effects& effects);
  /// To be called four times per second while there are downloads.
  void on_tick(Effects& effects);
  /// Removes the downloads that are complete or have failed.
  std::vector<Ended> take_ended(Effects& effects);
  void encode(StateWriter& out) const;

 private:
  struct Download {
    Bytes manifest{};
    std::size_t source = 0;  ///< A position in `replicas_`.
    std::map<std::uint64_t, SharedBytes> chunks{};
    std::uint64_t next = 0;      ///< The chunks below are here, or requested from the source.
    std::uint32_t ticks = 0;     ///< Of the source's turn.
    std::uint32_t failures = 0;  ///< Of sources, since a window was last completed.

    std::size_t chunks_count() const { return manifest.size() / sizeof(Digest); }
  };

  void request(std::uint64_t id, Download& download, std::size_t count, Effects& effects) const;
  void change_source(std::uint64_t id, Download& download, Effects& effects) const;

  std::vector<PrincipalId> replicas_;
  HashFunction hash_;
  std::size_t preferred_ = 0;  ///< The first source of the next download.
  std::map<std::uint64_t, Download> downloads_{};
};

}  // namespace parley
