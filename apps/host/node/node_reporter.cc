// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/node_reporter.h"

#include <algorithm>
#include <utility>

#include "apps/control/status/cluster_conditions.h"
#include "apps/control/status/configuration.h"
#include "apps/control/status/summary.h"
#include "apps/host/dashboard/status_json.h"
#include "apps/host/node/node_follower.h"
#include "apps/host/node/object_call.h"
#include "apps/host/os/recent_events.h"

namespace parley {
namespace {

constexpr Duration load_sample_interval = 1s;
constexpr Duration memory_refusal_reported_for = 60s;
/// The pause between rounds grows with the number of nodes, and so bounds the share of the time
/// that a node spends on them.
constexpr Duration round_pause_min = 500ms;
constexpr Duration round_pause_per_node = 50ms;
constexpr std::size_t status_callers_max = 128;
/// What a frame adds to a report, at most.
constexpr std::size_t report_framing_size = 64;

}  // namespace

NodeReporter::NodeReporter(const Parts& parts)
    : parts_(parts),
      sample_timer_(parts.loop, [this] { sample_load(); }),
      exchange_(parts.loop, parts.links, parts.self, [this] { return report_for_peer(); }),
      round_timer_(parts.loop, [this] { begin_round(); }) {}

void NodeReporter::start(const ClientPort* client_port) {
  client_port_ = client_port;
  sample_load();
}

void NodeReporter::sample_load() {
  const DriverStatistics& driver = parts_.driver.statistics();
  const ClientLoad clients = client_port_ == nullptr ? ClientLoad{} : client_port_->load();
  load_.observe(SteadyClock::now(), {.commands = clients.commands,
                                     .messages = driver.inputs[NodeInput{Arrived{}}.index()],
                                     .command_seconds = clients.command_seconds,
                                     .step_seconds = driver.step_seconds,
                                     .sync_seconds = driver.commit_seconds});
  if (std::exchange(memory_refusals_, clients.memory_refusals) < clients.memory_refusals)
    report_refusal_until_ = SteadyClock::now() + memory_refusal_reported_for;
  const Deployment& deployment = parts_.tables.deployment;
  disk_use_.measure(std::filesystem::path{deployment.data_dir} /
                    deployment.principals[parts_.self.value].name);
  sample_timer_.start_after(load_sample_interval);
}

void NodeReporter::serve_status(HttpListener::Respond respond) {
  if (waiting_.size() >= status_callers_max) {
    return respond(json_failure(503, "too many callers are waiting for the status"));
  }
  waiting_.push_back(std::move(respond));
  if (waiting_.size() == 1) round_timer_.start_at(std::max(next_round_, SteadyClock::now()));
}

void NodeReporter::begin_round() {
  const PrincipalSet shown = parts_.status.shown_nodes();
  const auto count = static_cast<std::int64_t>(shown.size());
  next_round_ = SteadyClock::now() + std::max(round_pause_min, round_pause_per_node * count);
  exchange_.begin_round(shown - PrincipalSet{parts_.self}, [this, shown] { on_round_done(shown); });
}

void NodeReporter::on_round_done(const PrincipalSet& shown) {
  const dashboard::ClusterStatus status =
      parts_.status.cluster_status(shown, [&](PrincipalId node) {
        return node == parts_.self ? dashboard::answered_with(report()) : exchange_.status_of(node);
      });
  const HttpResponse response{.content_type = "application/json",
                              .body = dashboard::encode_status(status) + '\n',
                              .headers = {{"Cache-Control", "no-store"}}};
  for (const HttpListener::Respond& respond : std::exchange(waiting_, {})) respond(response);
}

dashboard::NodeReport NodeReporter::report() const {
  const Tables& tables = parts_.tables;
  const std::string& self = tables.deployment.principals[parts_.self.value].name;
  dashboard::NodeReport made = parts_.status.report();
  made.version = parts_.process.version;
  made.config_hash = parts_.process.config_hash;
  made.serves_clients = client_port_ != nullptr && client_port_->is_serving();
  made.clients = client_port_ == nullptr ? 0 : client_port_->load().connections;
  made.plugins = dashboard::describe_plugins(*tables.catalogue);
  made.load = load_.series(SteadyClock::now());
  dashboard::read_memory_use(made);
  disk_use_.add_to(made);
  for (dashboard::InstanceView& view : made.instances) {
    const InstanceId instance = tables.instance(view.name)->id;
    for (const ProtocolMeters::Transition& transition : parts_.driver.meters().transitions()) {
      if (transition.instance == instance)
        view.firings.push_back({transition.name, transition.firings});
    }
  }
  // Its own events, and those of the process that belong to no node.
  const std::vector<PrincipalEntry>& nodes = tables.deployment.principals;
  made.events = recent_events([&](std::string_view source) {
    return source == self || std::ranges::find(nodes, source, &PrincipalEntry::name) == nodes.end();
  });
  return made;
}

void NodeReporter::add_port_facts(dashboard::NodeReport& made) const {
  const std::int64_t now = std::chrono::system_clock::now().time_since_epoch() / 1s;
  if (const TlsIdentity* const identity = parts_.links.tls().identity())
    made.certificate_seconds_left["link"] = identity->expiry() - now;
  made.refused_certificates.assign(refused_certificates_.begin(), refused_certificates_.end());
  if (follower_ != nullptr) follower_->add_to(made);
  if (!listen_failure_.empty()) {
    const std::string& self = parts_.tables.deployment.principals[parts_.self.value].name;
    made.conditions.push_back(dashboard::view_of_condition(
        {ConditionKind::RevisionRefused, "",
         self + " does not listen on all of its addresses: " + listen_failure_ + '.'},
        self));
  }
  if (client_port_ == nullptr) return;
  made.refused_for_memory = SteadyClock::now() < report_refusal_until_ ||
                            client_port_->load().memory_refusals > memory_refusals_;
  ClientUsage usage = client_port_->usage();
  for (const auto& [use, expiry] : usage.certificate_expiry)
    made.certificate_seconds_left[use] = expiry - now;
  made.refuses_clients = usage.refuses_clients;
  made.pause_ms_left = usage.pause_ms_left;
  made.pause_holds_reads = usage.pause_holds_reads;
  made.commands = std::move(usage.commands);
  made.errors = std::move(usage.errors);
  for (auto* counts : {&made.commands, &made.errors})
    std::erase_if(*counts, [](const auto& entry) { return entry.second == 0; });
}

std::string NodeReporter::report_for_peer() const {
  dashboard::NodeReport made = report();
  std::string text = dashboard::encode_report(made);
  if (text.size() + report_framing_size <= parts_.tables.deployment.limits.frame_bytes) return text;
  made.events.clear();
  made.commands.clear();
  made.conditions.clear();
  made.load = {};
  return dashboard::encode_report(made);
}

}  // namespace parley
