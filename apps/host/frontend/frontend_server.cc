// SPDX-License-Identifier: Apache-2.0
#include "apps/host/frontend/frontend_server.h"

#include <unistd.h>

#include "apps/host/node/node_service.h"
#include "apps/host/os/acceptor.h"
#include "apps/host/os/log.h"
#include "apps/host/redis/cluster_view.h"
#include "apps/kv/sentinel_frontend.h"
#include "core/text/text.h"

namespace parley {

FrontendServer::FrontendServer(const ClientPortParts& parts, resp::ClientResources& resources,
                               FrontendEntry entry)
    : parts_(parts),
      resources_(resources),
      entry_(std::move(entry)),
      calls_(resources.buffers().requests(), *this) {
  if (entry_.type == PortType::Plugin)
    plugin_ = *parts.tables.catalogue->find(PARLEY_KIND_FRONTEND, entry_.plugin.name);
  runner_ = std::make_unique<FrontendRunner>(
      parts.objects,
      FrontendRunner::Setup{
          .port = entry_.name,
          .object = entry_.object,
          .create = [this](FrontendHost& host) { return create_frontend(host); },
          .is_ready = [this](InstanceId id) { return parts_.service.unready_because(id).empty(); },
          .on_fault = [this](const std::string& what) { on_fault(what); },
          .on_turn = [this] { calls_.set(runner_->call_bytes()); }},
      entry_.request_timeout);
}

FrontendServer::~FrontendServer() {
  connections_.clear();
  gone_.clear();
  runner_.reset();
}

std::unique_ptr<Frontend> FrontendServer::create_frontend(FrontendHost& host) {
  if (plugin_) {
    return static_cast<const FrontendFactory*>(plugin_->factory.get())
        ->create(host, entry_.plugin.config);
  }
  const auto view = [this](resp::SentinelSource::Ports ports) {
    const bool is_own = ports == resp::SentinelSource::Ports::Sentinel;
    return resp::view_of_store(parts_, is_own ? entry_.name : entry_.redis_port);
  };
  return resp::make_sentinel(host, {view, password_, parts_.process.version});
}

void FrontendServer::on_fault(const std::string& what) {
  if (!worth_saying(++faults_)) return;
  // The text of an exception may quote a client's data.
  log_error_with_data(parts_.tables.deployment.principals[parts_.self.value].name,
                      "frontend " + entry_.name + " has failed, so its client was disconnected (" +
                          std::to_string(faults_) + " so far)",
                      ": " + printable(what));
}

bool FrontendServer::can_serve(const FrontendEntry& entry) const {
  if (entry.type != entry_.type || entry.object != entry_.object ||
      entry.plugin.name != entry_.plugin.name || entry.plugin.config != entry_.plugin.config)
    return false;
  return !plugin_ ||
         parts_.tables.catalogue->find(PARLEY_KIND_FRONTEND, entry.plugin.name)->build ==
             plugin_->build;
}

void FrontendServer::configure(const FrontendEntry& entry, const Password& password) {
  entry_ = entry;
  password_ = password;
  runner_->set_request_timeout(entry.request_timeout);
}

void FrontendServer::accept(int fd, std::string peer, const std::shared_ptr<PortEntrance>& port) {
  if (refuses_clients() || is_reserved_descriptor(fd)) {
    ++port->refused_total;
    ::close(fd);
    return;
  }
  tune_link(fd);
  const auto on_gone = [this](const FrontendConnection& connection) {
    gone_.push_back(std::move(connections_.extract(&connection).mapped()));
    sweep_timer_.start_after({});
  };
  auto made = std::make_unique<FrontendConnection>(
      FrontendConnection::Parts{parts_.loop, resources_, *runner_, on_gone}, fd, std::move(peer),
      port);
  FrontendConnection& connection = *made;
  connections_.emplace(&connection, std::move(made));
  connection.start();
}

void FrontendServer::on_steps() {
  // The Sentinel has a timer, and must not slow down the Redis port.
  if (plugin_) runner_->on_settled();
}

void FrontendServer::stop() {
  runner_->stop();
}

bool FrontendServer::idle() const {
  return !runner_->has_calls() && std::ranges::all_of(connections_, [](const auto& each) {
    return each.first->unsent() == 0;
  });
}

std::span<const NoteDeclaration* const> FrontendServer::declared_notes() const {
  if (!plugin_) return {};
  return {plugin_->descriptor->notes, plugin_->descriptor->notes_count};
}

}  // namespace parley
