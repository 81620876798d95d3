// SPDX-License-Identifier: Apache-2.0
//
// Moves the state of one replica, whose object has lost its quorum, into a new instance. The state
// travels in the parts of a handover (apps/service/handover), so the new instance turns clients
// away until it has all of them.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "apps/service/service_driver.h"
#include "core/api/salvage.h"
#include "core/base/result.h"

namespace parley {

class SessionObject;
struct HandoverMethod;
struct HandoverStatus;

struct SurvivingLog {
  LogTip tip{};
  std::uint64_t committed = 0;  ///< The entries that the replica knows to be committed.
  /// The backend is no SalvageableBackend, so `tip` is its last committed entry, without a ballot.
  bool lacks_tail = false;
};

/// Nullopt if the replica is empty, or is a successor that has not taken over.
std::optional<SurvivingLog> surviving_log(const ServiceDriver& driver, InstanceId instance);

/// A copy of the replica's state at the tip of its log.
class SurvivingState {
 public:
  /// Precondition: the instance has a surviving_log.
  SurvivingState(const ServiceDriver& driver, InstanceId instance);

  bool has_next() const { return has_next_; }
  Result<Bytes> next_part();

 private:
  std::shared_ptr<const SessionObject> state_;
  Bytes cursor_;
  bool has_next_ = true;
};

/// Fills an instance with such parts and opens it. It continues where an earlier one has stopped.
/// It must live as long as the driver runs tasks.
class StateInstaller {
 public:
  /// Returns the part with this number, counting from 0.
  using ReadPart = std::function<Result<Bytes>(std::uint64_t number)>;

  StateInstaller(ServiceDriver& driver, InstanceId instance, ReadPart read_part);

  bool is_open() const { return is_open_; }
  std::uint64_t installed_bytes() const { return installed_bytes_; }
  /// Why the state cannot be installed; empty if nothing speaks against it.
  const std::string& problem() const { return problem_; }

 private:
  void call(const HandoverMethod& method);
  void on_status(const HandoverStatus& status);

  ServiceDriver& driver_;
  InstanceId instance_;
  ReadPart read_part_;
  std::unique_ptr<ServiceDriver::Timer> retry_;
  std::optional<std::uint64_t> part_number_;
  Bytes part_;
  std::uint64_t part_fingerprint_ = 0;
  std::uint64_t installed_bytes_ = 0;
  bool is_open_ = false;
  bool has_announced_loss_ = false;
  std::string problem_;
};

}  // namespace parley
