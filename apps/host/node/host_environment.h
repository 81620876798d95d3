// SPDX-License-Identifier: Apache-2.0
//
// The environment of NodeControl in production. Belongs to the node's thread.
#pragma once

#include "apps/control/node_environment.h"
#include "apps/host/links/links.h"
#include "apps/host/node/driver.h"
#include "apps/host/storage/stores.h"

namespace parley {

class HostEnvironment final : public NodeEnvironment {
 public:
  /// The references outlive the environment.
  struct Parts {
    ObjectService& service;
    const Driver& driver;
    Links& links;
    const Stores& stores;
    std::function<bool(InstanceId)> is_starting;
    std::function<void(const Error&)> shut_down;
  };

  explicit HostEnvironment(Parts parts)
      : NodeEnvironment(parts.driver.node(), parts.service), parts_(std::move(parts)) {}

  void dial(const PrincipalSet& peers) override { parts_.links.dial(peers); }
  bool is_linked(PrincipalId peer) const override { return parts_.links.linked(peer); }
  void send(PrincipalId peer, const Frame& frame) override { parts_.links.send(peer, frame); }
  void flush() override { parts_.links.flush(); }
  bool rejects(PrincipalId peer, InstanceId instance) const override;
  const std::string* code_objection(PrincipalId peer, InstanceId instance) const override;
  StorageActivity storage() const override;
  std::string directory() const override;
  bool has_noted(InstanceId instance, std::string_view ending) const override;
  bool is_starting(InstanceId instance) const override { return parts_.is_starting(instance); }
  void log(LogLevel level, const std::string& message) override;
  void shut_down(const Error& reason) override { parts_.shut_down(reason); }

 private:
  Parts parts_;
};

}  // namespace parley
