// SPDX-License-Identifier: Apache-2.0
//
// NodeService::metrics: a node's counters as Prometheus names. Label values are
// bounded: instances, plugins, reasons, and peers of small deployments.
#include <array>
#include <set>

#include "apps/assembly/engine_of_program.h"
#include "apps/assembly/runners/runner_notes.h"
#include "apps/control/health/failure_margin.h"
#include "apps/control/health/node_health.h"
#include "apps/host/guards/program_guard.h"
#include "apps/host/languages/languages.h"
#include "apps/host/node/c_plugin_notes.h"
#include "apps/host/node/control_metrics.h"
#include "apps/host/node/disk_monitor.h"
#include "apps/host/node/node_follower.h"
#include "apps/host/node/node_reporter.h"
#include "apps/host/node/node_service.h"
#include "apps/host/node/reload_status.h"
#include "apps/host/node/service_host.h"
#include "apps/host/node/stored_proofs.h"
#include "apps/host/os/metrics.h"
#include "apps/service/cache_inquiry.h"
#include "apps/service/key_count.h"
#include "core/kernel/kernel_notes.h"
#include "core/objects/engine_notes.h"

namespace parley {
namespace {

constexpr std::size_t labelled_peers_max = 64;

constexpr std::array<const char*, std::variant_size_v<NodeInput>> input_words = {
    "boot",  "arrived", "dropped", "request", "timer", "peer_restarted", "membership_changed",
    "reload"};

double number(std::uint64_t value) {
  return static_cast<double>(value);
}

void add_information(MetricsText& out, const Tables& tables, PrincipalId self,
                     const ProcessFacts& process) {
  out.gauge("parley_build_info", "The running version of Parley.",
            {{"version", process.version},
             {"build", process.build},
             {"abi", std::to_string(parley_abi_major) + "." + std::to_string(parley_abi_minor)}},
            1);
  out.gauge("parley_node_info", "The names of this node and its deployment.",
            {{"node", tables.deployment.principals[self.value].name},
             {"deployment", tables.deployment.name}},
            1);
  const PrincipalEntry& own = tables.deployment.principals[self.value];
  out.gauge("parley_node_addresses_info", "The addresses of this node in the deployment.",
            {{"link", own.address}, {"redis", own.resp}, {"http", own.metrics}}, 1);
  out.gauge(
      "parley_config_hash_info",
      "Digest of the deployment; nodes with different deployment files have different digests.",
      {{"hash", process.config_hash}}, 1);
  for (std::uint32_t kind = PARLEY_KIND_AUTHENTICATOR; kind <= PARLEY_KIND_FRONTEND; ++kind) {
    for (const Plugin* plugin : tables.catalogue->of_kind(static_cast<parley_kind>(kind))) {
      out.gauge("parley_plugin_info", "The plugins that are loaded.",
                {{"plugin", plugin->descriptor->name},
                 {"kind", kind_name(plugin->descriptor->kind)},
                 {"version", plugin->descriptor->version}},
                1);
    }
  }
}

void add_steps(MetricsText& out, const DriverStatistics& driver) {
  for (std::size_t i = 0; i < input_words.size(); ++i) {
    out.counter("parley_inputs_total", "Steps executed by the node, by cause.",
                {{"input", input_words[i]}}, number(driver.inputs[i]));
  }
  const std::pair<const char*, std::uint64_t> effects[] = {
      {"persist", driver.persists}, {"send", driver.sends},     {"timer", driver.timer_changes},
      {"reply", driver.replies},    {"decide", driver.decides}, {"draw", driver.draws}};
  for (const auto& [word, count] : effects) {
    out.counter("parley_effects_total", "Effects produced by the node's steps.", {{"effect", word}},
                number(count));
  }
  out.counter("parley_requests_expired_total", "Requests that timed out without a reply.", {},
              number(driver.requests_expired));
  out.histogram("parley_step_seconds", "Duration of one step, sampled every 64th step.",
                driver.step_seconds);
  out.histogram("parley_fsync_seconds", "Time to append one batch to the store and sync it.",
                driver.commit_seconds);
}

/// Every note that could be emitted here, so that a rate has a zero to start at.
std::set<std::pair<InstanceId, const NoteDeclaration*>> possible_notes(const Tables& tables,
                                                                       PrincipalId self) {
  std::set<std::pair<InstanceId, const NoteDeclaration*>> notes;
  for (const NoteDeclaration* note : kernel_notes::all) notes.emplace(InstanceId{}, note);
  const auto add = [&](InstanceId instance, const Plugin* plugin) {
    if (plugin == nullptr) return;
    for (std::uint32_t i = 0; i < plugin->descriptor->notes_count; ++i) {
      notes.emplace(instance, plugin->descriptor->notes[i]);
    }
  };
  for (const ObjectEntry& object : tables.deployment.objects) {
    const InstanceId instance = object.instance;
    if (!tables.instance(instance)->hosts.contains(self)) continue;
    for (const NoteDeclaration* note : engine_notes::all) notes.emplace(instance, note);
    if (object.is_byzantine()) {
      for (const NoteDeclaration* note : runner_notes::byzantine) notes.emplace(instance, note);
    }
    add(instance, tables.plugins_of(object).find(PARLEY_KIND_BACKEND, object.backend.name));
  }
  for (const ProgramEntry& program : tables.deployment.programs) {
    const InstanceId instance = program.instance;
    if (!tables.instance(instance)->hosts.contains(self)) continue;
    for (const NoteDeclaration* note : engine_notes_of(program)) notes.emplace(instance, note);
    add(instance, tables.catalogue->find(PARLEY_KIND_PROGRAM, program.program.name));
  }
  for (const DAppEntry& entry : tables.deployment.dapps) {
    const InstanceRoute& route = *tables.instance(entry.name);
    if (!route.hosts.contains(self)) continue;
    for (const NoteDeclaration* note : loaded_languages().dapp_notes()) {
      notes.emplace(route.id, note);
    }
  }
  for (std::size_t i = 0; i < tables.mechanisms.size(); ++i) {
    add(mechanism_instance(static_cast<std::uint8_t>(i)),
        tables.catalogue->find(PARLEY_KIND_AUTHENTICATOR, tables.mechanisms[i].name));
  }
  return notes;
}

std::string instance_word(const Tables& tables, InstanceId instance) {
  if (const InstanceRoute* route = tables.instance(instance)) return route->name;
  if (!is_mechanism_instance(instance)) return "kernel";
  return tables.mechanisms[static_cast<std::size_t>(instance.value - mechanism_instance_first)]
      .name;
}

void add_notes(MetricsText& out, const Tables& tables, PrincipalId self,
               const DriverStatistics& driver) {
  auto notes = possible_notes(tables, self);
  for (const auto& [key, count] : driver.notes) {
    const bool is_kernels = key.first == InstanceId{} || key.first >= guard_instance;
    if (is_kernels || tables.instance(key.first) != nullptr) notes.insert(key);
  }
  // By name first: samples of one family must follow each other.
  std::map<std::pair<std::string, InstanceId>, const NoteDeclaration*> ordered;
  for (const auto& [instance, note] : notes) ordered.emplace(std::pair{note->name, instance}, note);
  for (const auto& [key, note] : ordered) {
    const auto found = driver.notes.find({key.second, note});
    out.counter("parley_" + key.first + "_total", note->help,
                {{"instance", instance_word(tables, key.second)}},
                found == driver.notes.end() ? 0 : number(found->second));
  }
}

struct LinkMetric {
  const char* name;
  const char* help;
  std::uint64_t LinkCounters::*value;
};

constexpr LinkMetric link_metrics[] = {
    {"parley_link_sent_frames_total", "Frames queued for a peer.", &LinkCounters::sent_frames},
    {"parley_link_sent_bytes_total", "Bytes written to a peer.", &LinkCounters::sent_bytes},
    {"parley_link_received_frames_total", "Frames read from a peer.",
     &LinkCounters::received_frames},
    {"parley_link_received_bytes_total", "Bytes of the frames read from a peer.",
     &LinkCounters::received_bytes},
    {"parley_link_queue_full_drops_total", "Frames dropped because the link's queue was full.",
     &LinkCounters::dropped_queue_full},
    {"parley_link_oversize_drops_total", "Frames dropped because they are too long for the link.",
     &LinkCounters::dropped_too_long},
    {"parley_link_connects_total", "Connections established to a peer.", &LinkCounters::connects},
    {"parley_link_connect_failures_total", "Links to a peer that failed or were lost.",
     &LinkCounters::connect_failures},
    {"parley_link_redials_total",
     "Connections to a peer that were closed because they delivered nothing.",
     &LinkCounters::redials},
    {"parley_link_peer_restarts_total", "Observed restarts of a peer.", &LinkCounters::restarts},
};

void add_links(MetricsText& out, const Tables& tables, PrincipalId self, const Links& links) {
  const LinkStatistics& statistics = links.statistics();
  const bool labelled = statistics.peers.size() <= labelled_peers_max;
  const auto each_peer = [&](auto&& visit) {
    for (std::uint32_t peer = 0; peer < statistics.peers.size(); ++peer) {
      if (PrincipalId{peer} != self && !tables.deployment.principals[peer].removed)
        visit(peer, tables.deployment.principals[peer].name);
    }
  };
  const auto sum_of = [&](std::uint64_t LinkCounters::*value) {
    std::uint64_t sum = 0;
    for (const LinkCounters& peer : statistics.peers) sum += peer.*value;
    return number(sum);
  };
  for (const LinkMetric& metric : link_metrics) {
    if (!labelled) {
      out.counter(metric.name, metric.help, {}, sum_of(metric.value));
      continue;
    }
    each_peer([&](std::uint32_t peer, const std::string& name) {
      out.counter(metric.name, metric.help, {{"peer", name}},
                  number(statistics.peers[peer].*metric.value));
    });
  }
  out.gauge("parley_link_queue_bytes", "Bytes queued on all links.", {},
            sum_of(&LinkCounters::queue_bytes));
  std::uint64_t up = 0;
  each_peer([&](std::uint32_t peer, const std::string&) {
    up += links.linked(PrincipalId{peer}) ? 1 : 0;
  });
  out.gauge("parley_links_up", "Peers that this node can send to.", {}, number(up));
  if (const TlsIdentity* identity = links.tls().identity()) {
    out.gauge("parley_link_certificate_expiry_timestamp_seconds",
              "When the first certificate in this node's chain for TLS links expires.", {},
              static_cast<double>(identity->expiry()));
  }
  const LinkRefusals& refusals = statistics.refusals;
  const std::pair<const char*, std::uint64_t> reasons[] = {{"hello", refusals.hello},
                                                           {"evidence", refusals.evidence},
                                                           {"corrupt", refusals.corrupt},
                                                           {"too_long", refusals.too_long},
                                                           {"crowded", refusals.crowded},
                                                           {"silent", refusals.silent},
                                                           {"outlived", refusals.outlived},
                                                           {"unfinished", refusals.unfinished},
                                                           {"certificate", refusals.certificate},
                                                           {"encryption", refusals.encryption}};
  for (const auto& [reason, count] : reasons) {
    out.counter("parley_link_refused_total", "Connections and datagrams refused, by reason.",
                {{"reason", reason}}, number(count));
  }
}

void add_peer_probes(MetricsText& out, const Tables& tables, const NodeHealth& health) {
  const std::vector<PrincipalEntry>& nodes = tables.deployment.principals;
  auto times = health.probes().round_trips(health.now());
  std::erase_if(times, [&](const auto& entry) { return entry.first.value >= nodes.size(); });
  if (times.size() > labelled_peers_max) {
    // The verdict depends on the peers that do not answer.
    std::erase_if(times, [](const auto& entry) { return entry.second.has_value(); });
    while (times.size() > labelled_peers_max) times.erase(times.begin());
  }
  for (const auto& [peer, time] : times) {
    out.gauge("parley_peer_reachable", "1 while the peer answers this node's pings.",
              {{"peer", nodes[peer.value].name}}, time ? 1 : 0);
  }
  for (const auto& [peer, time] : times) {
    if (!time) continue;
    out.gauge("parley_peer_round_trip_seconds", "The smoothed time until the peer answers a ping.",
              {{"peer", nodes[peer.value].name}}, std::chrono::duration<double>{*time}.count());
  }
}

void add_cache_metrics(MetricsText& out, ObjectService& objects) {
  std::vector<std::pair<std::string, CacheStatus>> stores;
  for (const auto& supervisor : objects.supervisors()) {
    const InstanceRoute& route = supervisor->route();
    if (auto caches = local_cache_status(objects, route.id))
      stores.emplace_back(route.name, *std::move(caches));
  }
  for (const auto& [name, caches] : stores) {
    out.gauge("parley_kv_memory_evictable_bytes",
              "The part of parley_kv_memory_used_bytes that eviction can free.", {{"object", name}},
              number(caches.evictable_bytes));
  }
  for (const auto& [name, caches] : stores) {
    out.counter("parley_kv_evicted_keys_total",
                "Keys evicted from cache databases. Every replica counts each one.",
                {{"object", name}}, number(caches.counts.evictions));
  }
  const auto add_reads = [&](const char* metric, const char* help,
                             std::uint64_t CacheCounts::*local,
                             std::uint64_t CacheCounts::*logged) {
    for (const auto& [name, caches] : stores) {
      out.counter(metric, help, {{"object", name}, {"read", "local"}},
                  number(caches.counts.*local));
      out.counter(metric, help, {{"object", name}, {"read", "logged"}},
                  number(caches.counts.*logged));
    }
  };
  add_reads("parley_kv_cache_hits_total",
            "Keys that reads found in cache databases. Every replica counts a logged read, which "
            "is one in a transaction or pipeline that writes.",
            &CacheCounts::hits, &CacheCounts::logged_hits);
  add_reads("parley_kv_cache_misses_total",
            "Keys that reads did not find in cache databases, counted like the hits.",
            &CacheCounts::misses, &CacheCounts::logged_misses);
}

void add_object_figures(MetricsText& out, ObjectService& objects, const NodeHealth& health) {
  const Tables& tables = objects.tables();
  for (const InstanceRoute& route : tables.instances) {
    const auto margin = failure_margin(tables, objects.self(), health, route.id);
    if (!margin) continue;
    out.gauge(
        "parley_failures_tolerated",
        "How many more nodes may fail before writes stop, as far as this node can tell.",
        {{"instance", route.name}, {"assumes", margin->assumes_majorities ? "majorities" : ""}},
        number(margin->failures));
  }
  for (const auto& supervisor : objects.supervisors()) {
    const InstanceRoute& route = supervisor->route();
    if (const auto keys = local_key_count(objects, route.id))
      out.gauge("parley_kv_keys", "Keys in this node's replica.", {{"object", route.name}},
                number(*keys));
  }
  add_cache_metrics(out, objects);
}

}  // namespace

void NodeService::tell_of(const NodeFollower& follower) {
  follower_ = &follower;
  reporter_->tell_of(follower);
}

std::string NodeService::metrics() const {
  const DriverStatistics& driver = driver_.statistics();
  MetricsText out;
  add_information(out, tables_, self_, process_);
  add_control_metrics(out, control_, stores_);
  add_steps(out, driver);
  out.gauge("parley_requests_pending", "Requests waiting for a reply.", {},
            static_cast<double>(driver_.requests_count()));
  out.gauge("parley_timers_pending", "Timers that are set.", {},
            static_cast<double>(driver_.timers_count()));
  for (const auto& [instance, position] : driver.decided_position) {
    if (tables_.instance(instance) == nullptr) continue;
    out.gauge("parley_decided_position", "The highest position known to be decided.",
              {{"instance", instance_word(tables_, instance)}}, number(position));
  }
  driver_.meters().add_metrics(out, tables_, self_);
  if (const ProgramGuard* programs = driver_.programs()) {
    for (const auto& [instance, count] : programs->violations()) {
      out.counter("parley_conformance_violations_total",
                  "Programs whose behaviour differed from their source.",
                  {{"instance", instance_word(tables_, instance)}}, number(count));
    }
  }
  add_notes(out, tables_, self_, driver);
  add_c_plugin_notes(out);
  add_links(out, tables_, self_, links_);
  add_peer_probes(out, tables_, health());
  if (running()) add_object_figures(out, objects_.service(), health());
  if (client_port_ != nullptr) client_port_->add_metrics(out);
  objects_.add_metrics(out);
  if (reloads_ != nullptr) reloads_->add_metrics(out);
  if (follower_ != nullptr) follower_->add_metrics(out);
  if (control_.disk() != nullptr) disk_->add_metrics(out, *control_.disk());
  if (proofs_ != nullptr) proofs_->add_metrics(out);
  out.process();
  return out.text();
}

}  // namespace parley
