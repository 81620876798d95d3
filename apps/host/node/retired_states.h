// SPDX-License-Identifier: Apache-2.0
//
// Frees the state that a handover leaves behind in short slices. Deleting the source would
// otherwise free all its keys in one step, on the thread that serves the successor's clients.
#pragma once

#include "apps/service/object_service.h"

namespace parley {

class RetiredStates {
 public:
  /// The service outlives it.
  explicit RetiredStates(ObjectService& service)
      : service_(service), timer_(service.driver().make_timer([this] { free_slice(); })) {}

  /// Keeps a clone of each released source, which shares its memory. Call it periodically.
  void review();

 private:
  struct Retired {
    std::unique_ptr<Object> state;
    Bytes cursor{};
  };

  void free_slice();

  ObjectService& service_;
  std::map<InstanceId, Retired> states_;
  std::unique_ptr<ServiceDriver::Timer> timer_;
};

}  // namespace parley
