// SPDX-License-Identifier: Apache-2.0
//
// The receiving side of state transfer (state_transfer.h). It accepts a state only if enough
// replicas attest it, and holds at most one window of chunks that it has not verified.
#pragma once

#include <deque>
#include <functional>
#include <map>

#include "apps/assembly/runners/state_transfer.h"
#include "core/api/object.h"
#include "core/api/state_writer.h"

namespace parley::transfer {

/// A verified state, in the form that KeptState describes.
struct FetchedState {
  std::uint64_t slot = 0;
  std::deque<SharedBytes> chunks{};

  /// Restores the object, frees the chunks and returns the head. Nullopt, and no change of the
  /// object, if the state is malformed. `on_read` is told how many bytes the object has taken.
  std::optional<Bytes> restore(Object& object,
                               const std::function<void(std::uint64_t)>& on_read = nullptr);
};

class StateFetcher {
 public:
  /// `needed`: how many of the sources must attest a state.
  StateFetcher(PrincipalSet sources, std::size_t needed, HashFunction hash)
      : sources_(std::move(sources)), needed_(needed), hash_(hash) {}

  void set_sources(PrincipalSet sources) { sources_ = std::move(sources); }
  /// Looks for a state that covers the slots below `slot`. A download that has begun continues.
  void want(std::uint64_t slot, Effects& effects);
  /// Gives up the search and the download.
  void stop(Effects& effects);
  bool is_active() const { return wanted_ > 0; }

  /// Returns the state when it is complete; the fetcher has then stopped.
  /// Precondition: is_for_fetcher(input).
  std::optional<FetchedState> step(const Input& input, Effects& effects);
  void encode(StateWriter& out) const;

 private:
  struct Download {
    Attestation state{};
    PrincipalId source{};
    Digest link{};  ///< Of the first chunk that is missing.
    std::deque<SharedBytes> verified{};
    std::map<std::uint64_t, Chunk> early{};
    std::uint64_t requested = 0;  ///< The chunks below have been requested from the source.
    std::uint32_t silent_ticks = 0;
    std::uint32_t patience_ticks = 0;
    std::size_t verified_before = 0;  ///< When the present period of patience began.
    PrincipalSet failed{};            ///< Sources that were too slow since the last progress.
  };

  void begin_round(Effects& effects);
  void ask_all(std::uint64_t slot, Effects& effects) const;
  void on_offer(PrincipalId from, Offer offer, Effects& effects);
  void on_chunk(PrincipalId from, Chunk chunk, Download& download, Effects& effects);
  void on_tick(Effects& effects);
  void watch_source(Download& download, Effects& effects);
  PrincipalSet attesters_of(const Attestation& state) const;
  void change_source(Download& download, Effects& effects);
  static void request_window(Download& download, Effects& effects);

  PrincipalSet sources_;
  std::size_t needed_;
  HashFunction hash_;
  std::uint64_t wanted_ = 0;  ///< 0: idle.
  std::uint64_t round_ = 0;
  std::uint64_t round_slot_ = 0;   ///< What was wanted when the round began.
  std::uint32_t round_ticks_ = 0;  ///< The length of a round.
  std::uint32_t ticks_left_ = 0;
  std::map<PrincipalId, Offer> offers_{};
  PrincipalSet convicted_{};  ///< Sources that sent a wrong chunk in this round.
  std::optional<Download> download_{};
};

}  // namespace parley::transfer
