// SPDX-License-Identifier: Apache-2.0
//
// Joins the small statements of many registers into one statement for each recipient, so that
// they share a frame, a MAC and a retransmission timer. The registers stay independent: a batch is
// repeated until each of its publications has made progress.
#pragma once

#include <map>

#include "core/api/effects.h"
#include "core/api/state_writer.h"

namespace parley::caspaxos {

class Batcher {
 public:
  /// Fires when the inputs that arrived together have been taken in.
  static constexpr TimerId timer{0x7000'0000};

  /// Passes the effect on. With `joins`, a small statement is kept for the next batch instead.
  void route(Effect effect, bool joins, Effects& out);
  /// Emits the statements that were kept.
  void flush(Effects& out);
  void encode(StateWriter& out) const;

 private:
  bool take_progress(PublicationId id, Effects& out);

  std::map<PublicationId, Publish> publications_;  ///< All have the same verifiers.
  std::map<PrincipalId, Bytes> sends_;
  std::size_t kept_bytes_ = 0;
  std::map<PublicationId, PublicationId> batch_of_;
  std::map<PublicationId, std::size_t> unfinished_;  ///< By batch.
  std::uint64_t batches_ = 0;
};

}  // namespace parley::caspaxos
