// SPDX-License-Identifier: Apache-2.0
//
// Serves GET /objects/NAME/state, with an optional query `format=NAME` for the file format of a
// ConvertibleObject. Each export is streamed from a clone of this node's replica, one part per
// slice of background work. Only a few run at a time, and all of them end if their clones take too
// much memory. Belongs to the node's thread.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "apps/host/http/http_listener.h"
#include "apps/service/transfer/state_capture.h"

namespace parley {

class StateExports {
 public:
  explicit StateExports(ObjectService& objects);

  /// Precondition: this node hosts the object, which has no transfer_refusal.
  void serve(InstanceId object, std::string_view query, HttpListener::Respond respond);

 private:
  class Export;
  struct Request {
    InstanceId object;
    bool is_foreign;
    HttpListener::Respond respond;
    Duration waits_until;
  };

  void poll();
  void review_running();
  bool advance(Request& request);
  bool has_room_for(InstanceId object) const;

  ObjectService& objects_;
  std::deque<Request> waiting_;
  std::optional<StateCapture> capture_;  ///< For the first request.
  std::vector<std::shared_ptr<Export>> running_;
  std::unique_ptr<ServiceDriver::Timer> timer_;
};

}  // namespace parley
