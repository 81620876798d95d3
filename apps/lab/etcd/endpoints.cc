// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/etcd/endpoints.h"

#include <utility>

namespace parley::etcd_lab {
namespace {

constexpr Duration client_timeout = 8s;
constexpr std::uint32_t reply_window = std::uint32_t{1} << 30;

}  // namespace

Endpoints::Endpoints(SimulatedCluster& nodes, const ObjectEntry& object, Ledger& ledger,
                     std::uint64_t seed)
    : nodes_(nodes),
      name_(object.name),
      object_(object.instance),
      ledger_(ledger),
      prng_(seed ^ 0x65746364) {
  nodes.add(*this);
}

void Endpoints::on_tables(PrincipalId node) {
  if (running_.contains(node) || hosts().entry_called_at(node, object_) == nullptr) return;
  ObjectService& service = hosts().service(node);
  for (const SimulatedProtocol& protocol : simulated_protocols(service.tables(), name_)) {
    if (!is_etcd(*protocol.entry)) continue;
    running_[node].frontend = std::make_unique<SimulatedFrontend>(
        service, protocol, prng_.next(), [this](const std::string& what) {
          ledger_.expect(Check::Revision, false,
                         [&] { return "the frontend has failed: " + what; });
        });
    return;
  }
}

void Endpoints::on_crashed(PrincipalId node) {
  const auto crashed = running_.extract(node);
  if (!crashed.empty()) crashed.mapped().frontend->on_crashed();
}

void Endpoints::on_step(PrincipalId node, const NodeInput& input,
                        const std::vector<std::uint64_t>& /*chosen*/,
                        const NodeOutput& /*output*/) {
  // During a reload, the service does not have the node's new tables yet.
  if (running_.contains(node) && !std::holds_alternative<Reload>(input))
    running_.at(node).frontend->on_settled();
}

void Endpoints::after_up_to(Duration longest, SimulatedHosts::Task task) {
  hosts().schedule(Duration{prng_.between(0, longest.count() >> below(4))}, std::move(task));
}

bool Endpoints::has_leader() {
  return std::ranges::any_of(nodes_.running(), [&](PrincipalId node) {
    const ObjectEntry* const entry = hosts().entry_called_at(node, object_);
    if (entry == nullptr) return false;
    // Only a gateway is asked, and it never leads.
    return entry->is_byzantine() ||
           hosts().service(node).status(entry->instance).owner == nodes_.tables().name_of(node);
  });
}

std::optional<PrincipalId> Endpoints::draw_node() {
  std::vector<PrincipalId> serving;
  for (const auto& [node, each] : running_) {
    if (hosts().entry_called_at(node, object_) != nullptr) serving.push_back(node);
  }
  return serving.empty() ? std::nullopt : std::optional{serving[below(serving.size())]};
}

std::shared_ptr<GrpcCall> Endpoints::open(std::optional<PrincipalId> node, std::string_view method,
                                          std::uint32_t window, const Done& receive) {
  const auto pass_on = [this, receive](std::optional<Fields> message) {
    hosts().schedule({}, [receive, kept = std::move(message)] { receive(kept); });
  };
  if (node && running_.contains(*node))
    return GrpcCall::open(*running_.at(*node).frontend, method, window, pass_on);
  hosts().schedule(100ms, [receive] { receive(std::nullopt); });
  return nullptr;
}

void Endpoints::call(std::optional<PrincipalId> node, std::string_view method, const Proto& request,
                     const Done& done, Sees sees) {
  const std::shared_ptr<std::int64_t> of_node =
      node && running_.contains(*node) ? running_.at(*node).known_revision : Node{}.known_revision;
  const std::int64_t least = sees == Sees::AllReplies ? known_revision_ : *of_node;
  const auto receive = [this, done, of_node, least, name = std::string{method},
                        has_ended = std::make_shared<bool>()](const std::optional<Fields>& reply) {
    if (std::exchange(*has_ended, true)) return;
    if (reply) {
      ledger_.expect(Check::Revision, reply->revision() >= least, [&] {
        return name + " was answered at revision " + std::to_string(reply->revision()) +
               ", although a client had been told of " + std::to_string(least) + " before";
      });
      known_revision_ = std::max(known_revision_, reply->revision());
      *of_node = std::max(*of_node, reply->revision());
    }
    done(reply);
  };
  const std::shared_ptr<GrpcCall> opened = open(node, method, reply_window, receive);
  if (opened == nullptr) return;
  opened->send(request, true);
  // Some clients give up early.
  const auto give_up = [opened] { opened->close(); };
  below(8) == 0 ? after_up_to(1s, give_up) : hosts().schedule(client_timeout, give_up);
}

}  // namespace parley::etcd_lab
