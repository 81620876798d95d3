// SPDX-License-Identifier: Apache-2.0
//
// The replica's side of state transfer (state_transfer.h). It keeps copy-on-write clones of the
// object, and hashes or serializes them only on demand, one part per step.
//
// A faulty fetcher can pin a bounded number of states, and gets a bounded number of chunks per
// tick. It cannot release what another fetcher has pinned.
#pragma once

#include <deque>
#include <functional>
#include <map>

#include "apps/assembly/runners/state_transfer.h"
#include "core/api/state_writer.h"
#include "plugins/kit/backend/state_image.h"

namespace parley::transfer {

/// A state that covers the slots below `slot`. It is transferred as the length of `head`, `head`
/// and the object's snapshot.
struct KeptState {
  std::uint64_t slot = 0;
  Bytes head{};  ///< What the backend replicates besides the object.
  OwnObject object;
};

class StateSource {
 public:
  /// Returns nullopt while a slot is partly executed.
  using CurrentState = std::function<std::optional<KeptState>()>;

  StateSource(PrincipalSet fetchers, HashFunction hash)
      : fetchers_(std::move(fetchers)), hash_(hash) {}

  void set_fetchers(PrincipalSet fetchers) { fetchers_ = std::move(fetchers); }
  /// Keeps the checkpoint in place of the oldest one.
  void keep(KeptState checkpoint);
  /// Precondition: is_for_source(input).
  void step(const Input& input, const CurrentState& current, Effects& effects);
  void encode(StateWriter& out) const;
  std::size_t pinned_count() const { return images_.size(); }

 private:
  /// One pinned state, and the hash chain of its chunks.
  class Image {
   public:
    explicit Image(KeptState state) : state_(std::move(state)) {}

    bool is_hashed() const { return !links_.empty(); }
    void hash_next_part(HashFunction hash);
    /// Precondition of both: is_hashed().
    Attestation attestation() const { return {state_.slot, places_.size(), links_.front()}; }
    std::optional<Chunk> chunk(std::uint64_t index);
    std::size_t chunks_count() const { return places_.size(); }

   private:
    struct Place {
      std::size_t part = 0;
      std::size_t offset = 0;
      Digest digest{};
    };
    /// Serializes the part into `part_`. Returns the cursor of the next one, if there is one.
    std::optional<Bytes> load(std::size_t part);
    ByteView piece(std::size_t offset) const;

    KeptState state_;
    std::vector<Bytes> cursors_{Bytes{}};  ///< Of Object::snapshot_part, for each part.
    std::vector<Place> places_{};
    std::vector<Digest> links_{};
    Bytes part_{};
    std::optional<std::size_t> loaded_{};
  };

  struct Pin {
    std::uint64_t round = 0;
    std::vector<std::uint64_t> slots{};  ///< In the order in which they are hashed.
    std::uint32_t idle_ticks = 0;
    std::uint32_t chunks_sent = 0;  ///< In this tick.
    bool renewed = false;           ///< In this tick.
  };

  void on_ask(PrincipalId from, const Ask& ask, const CurrentState& current, Effects& effects);
  void on_fetch(PrincipalId from, const Fetch& fetch, Effects& effects);
  void on_hash_timer(Effects& effects);
  void on_tick(Effects& effects);
  std::vector<std::uint64_t> pin_states(std::uint64_t slot, const CurrentState& current);
  Offer offer_for(const Pin& pin) const;
  void release_unpinned();

  PrincipalSet fetchers_;
  HashFunction hash_;
  std::deque<KeptState> checkpoints_{};  ///< Newest first.
  std::map<PrincipalId, Pin> pins_{};
  std::map<std::uint64_t, Image> images_{};  ///< By slot.
  bool is_hashing_ = false;                  ///< timer_hash runs.
};

}  // namespace parley::transfer
