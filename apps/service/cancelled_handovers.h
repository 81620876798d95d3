// SPDX-License-Identifier: Apache-2.0
//
// The registry cancels a handover without asking its source, which may have no quorum at the time.
// This class tells the source once it answers again, so that it drops its tail and is unsealed. It
// stores nothing: after a restart it asks again. Pure.
#pragma once

#include <map>

#include "apps/service/handover/methods.h"
#include "core/base/duration.h"

namespace parley {

class ObjectService;

/// It must live as long as the service's driver runs tasks.
class CancelledHandovers {
 public:
  explicit CancelledHandovers(ObjectService& service) : service_(service) {}

  /// Takes the cancelled successor of each source. Call it periodically, because it also retries.
  void tell_sources(const std::map<InstanceId, InstanceId>& cancelled);

 private:
  struct Source {
    InstanceId knows_through{};  ///< It has ended or refuses the handovers up to this successor.
    bool is_calling = false;
  };

  void call(InstanceId source, InstanceId successor, HandoverStep step);

  ObjectService& service_;
  std::map<InstanceId, Source> sources_;
};

}  // namespace parley
