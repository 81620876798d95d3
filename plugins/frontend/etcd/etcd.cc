// SPDX-License-Identifier: Apache-2.0
#include "plugins/frontend/etcd/etcd.h"

#include <utility>

#include "plugins/frontend/etcd/connection.h"
#include "plugins/frontend/etcd/json.h"

namespace parley::etcd {
namespace {

constexpr Duration review_interval = 250ms;
/// An election ends sooner, so only the clients of a node that is cut off move to another.
constexpr Duration leaderless_after = 3s;
/// kubeadm gives etcd this interval. etcd's default is ten minutes.
constexpr Duration progress_interval = 5s;

class EtcdFrontend final : public Frontend {
 public:
  explicit EtcdFrontend(FrontendHost& host) : host_(host) {}

  void on_open(ConnectionId id) override {
    if (!ready_at_) review();
    connections_.try_emplace(id, port_, service_, id);
  }
  std::size_t on_bytes(ConnectionId id, ByteView bytes) override {
    return connections_.at(id).receive(text_of(bytes));
  }
  void on_drained(ConnectionId id) override { port_.changed.insert(id); }
  void on_closed(ConnectionId id) override { connections_.erase(id); }
  void on_stopping() override {
    is_stopping_ = true;
    for (auto& [id, connection] : connections_) connection.stop();
  }
  void on_turn() override;

 private:
  void review();
  bool flush_connections();

  FrontendHost& host_;
  Port port_{host_};
  Service service_{port_};
  std::map<ConnectionId, Connection> connections_;
  std::optional<Duration> ready_at_;  ///< When the node was last ready, or has started.
  Duration review_at_{};
  Duration progress_at_{};
  bool leads_ = false;
  bool is_stopping_ = false;
};

void EtcdFrontend::review() {
  const Duration now = host_.now();
  const FrontendStatus node = host_.status();
  review_at_ = now + review_interval;
  // A node and its cluster may have the same name.
  port_.cluster_id = id_of_name("cluster " + node.cluster);
  port_.member_id = id_of_name(node.self);
  leads_ = node.leader == node.self;
  if (node.is_ready || !ready_at_) ready_at_ = now;
  port_.is_leaderless = now - ready_at_.value_or(now) >= leaderless_after;
  if (port_.is_leaderless) {
    for (auto& [id, connection] : connections_) connection.end_streams(mvcc::Code::NoLeader, false);
  }
  service_.store().look_at_replica();
  if (now < progress_at_) return;
  progress_at_ = now + progress_interval;
  service_.watches().notify_progress();
}

/// Returns whether a connection has shortened a large backlog.
bool EtcdFrontend::flush_connections() {
  bool has_sent = false;
  for (const ConnectionId id : std::exchange(port_.changed, {})) {
    const auto found = connections_.find(id);
    if (found != connections_.end() && found->second.flush()) has_sent = true;
  }
  return has_sent;
}

void EtcdFrontend::on_turn() {
  const Duration now = host_.now();
  if (now >= review_at_) review();
  bool has_more = service_.advance();
  const Duration upkeep_at = is_stopping_ ? Duration::max() : service_.store().maintain(leads_);
  if (flush_connections() && service_.awaits_clients()) has_more = true;
  has_more = has_more || !port_.changed.empty();
  host_.wake_after(has_more ? Duration{} : std::max(std::min(review_at_, upkeep_at), now) - now);
}

std::string json_request(Text path, const std::string& body) {
  return "POST /v3/kv/" + std::string{path} +
         " HTTP/1.1\r\ncontent-length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

}  // namespace

std::unique_ptr<Frontend> Factory::create(FrontendHost& host, const Config& /*config*/) const {
  return std::make_unique<EtcdFrontend>(host);
}

std::string Factory::write_request(std::string_view key, std::string_view value) const {
  return json_request("put",
                      R"({"key":")" + to_base64(key) + R"(","value":")" + to_base64(value) + "\"}");
}

std::string Factory::read_request(std::string_view key) const {
  return json_request("range", R"({"key":")" + to_base64(key) + "\"}");
}

std::optional<kit::ExampleClient::Reply> Factory::parse_reply(std::string_view received) const {
  const auto braces = [&](char brace) { return std::ranges::count(received, brace); };
  if (!received.ends_with('}') || braces('{') != braces('}')) return std::nullopt;
  Reply reply{.succeeded = received.starts_with("HTTP/1.1 200")};
  constexpr Text field = R"("value":")";
  if (const std::size_t at = received.find(field); at != Text::npos) {
    const Text rest = received.substr(at + field.size());
    reply.value = from_base64(rest.substr(0, rest.find('"')));
  }
  return reply;
}

}  // namespace parley::etcd
