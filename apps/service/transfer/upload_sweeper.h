// SPDX-License-Identifier: Apache-2.0
//
// Drops the uploads that their senders have abandoned: imports, and methods that exceed one log
// entry. The leader notices that an upload has stopped, and logs an entry that cancels it, so all
// replicas drop it at the same position. Every release that has the upload understands that entry.
// Pure: its driver supplies every input.
#pragma once

#include <map>
#include <optional>

#include "apps/service/service_driver.h"
#include "core/objects/session_object.h"

namespace parley {

/// Ends an import that has exactly this progress, because its fingerprint does not match.
inline StatePiece cancelling_piece(const UploadProgress& progress) {
  return {.upload = progress.upload, .offset = progress.have};
}

class UploadSweeper {
 public:
  static constexpr Duration idle_max = 60s;

  /// What the node knows at one moment.
  struct View {
    Duration now{};
    bool leads = false;
    bool follows = false;  ///< Another node is known to lead.
    UploadProgress import{};
    const LargeValues* large = nullptr;  ///< Null if the backend shows no replica.
  };

  /// Returns the methods to log, with one attempt each. Precondition: the replica has read its log.
  std::vector<Bytes> review(const View& view);
  /// Reviews the object on this node and logs those methods. Call it at least once per second.
  void poll(ServiceDriver& driver, InstanceId object, PrincipalId self);
  /// This node has committed a piece of an import for a client.
  void on_piece(const UploadProgress& progress);

 private:
  /// When an upload that stays at `have` bytes is cancelled.
  struct Deadline {
    std::uint64_t have = 0;
    Duration at{};

    /// Also restarts the wait if the upload has advanced, or is to be cancelled now.
    bool expires(std::uint64_t have_now, const View& view);
  };

  bool is_import_abandoned(const View& view);

  std::optional<Duration> started_at_;
  std::uint64_t recovered_import_ = 0;  ///< Was in progress when the node started.
  std::uint64_t import_ = 0;
  Deadline import_deadline_;
  UploadProgress served_;
  std::map<SessionCall, Deadline> methods_;
};

}  // namespace parley
