// SPDX-License-Identifier: Apache-2.0
//
// One frontend of a running node, with its connections. It is either a plugin or the built-in
// Sentinel, and keeps the code and the settings with which it began.
#pragma once

#include "apps/host/frontend/frontend_connection.h"
#include "apps/service/frontend/frontend_settings.h"
#include "apps/service/password.h"

namespace parley {

class FrontendServer final : private resp::BufferBudget::Client {
 public:
  /// `resources` outlives the server. Precondition: the node's catalogue has the entry's plugin.
  FrontendServer(const ClientPortParts& parts, resp::ClientResources& resources,
                 FrontendEntry entry);
  ~FrontendServer() override;

  /// Whether it can follow that entry of the node's present tables without losing its connections.
  bool can_serve(const FrontendEntry& entry) const;
  void configure(const FrontendEntry& entry, const Password& password);
  /// Takes over the descriptor of a new connection.
  void accept(int fd, std::string peer, const std::shared_ptr<PortEntrance>& port);
  void on_steps();
  /// Ends all connections once their calls have been answered.
  void stop();

  /// No call is being made, and no reply waits to be sent.
  bool idle() const;
  std::size_t connections() const { return connections_.size(); }
  bool refuses_clients() const { return connections_.size() >= entry_.clients_max; }
  const FrontendEntry& entry() const { return entry_; }
  const FrontendRunner& runner() const { return *runner_; }
  /// Empty for the Sentinel.
  std::span<const NoteDeclaration* const> declared_notes() const;

 private:
  // The share of the calls in flight never waits, and no eviction could free it.
  void on_granted(resp::BufferKind /*kind*/) override {}
  void on_expired(resp::BufferKind /*kind*/) override {}
  void on_evicted(resp::BufferKind /*kind*/) override {}
  bool evictable(resp::BufferKind /*kind*/) const override { return false; }
  bool can_wait(resp::BufferKind /*kind*/) const override { return false; }

  std::unique_ptr<Frontend> create_frontend(FrontendHost& host);
  void on_fault(const std::string& what);

  const ClientPortParts parts_;
  resp::ClientResources& resources_;
  FrontendEntry entry_;
  std::optional<Plugin> plugin_;  ///< Keeps the code loaded.
  Password password_;
  std::uint64_t faults_ = 0;
  resp::BufferBudget::Share calls_;
  std::unique_ptr<FrontendRunner> runner_;
  std::map<const FrontendConnection*, std::unique_ptr<FrontendConnection>> connections_;
  std::vector<std::unique_ptr<FrontendConnection>> gone_;
  LoopTimer sweep_timer_{parts_.loop, [this] { gone_.clear(); }};
};

}  // namespace parley
