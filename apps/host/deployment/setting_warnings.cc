// SPDX-License-Identifier: Apache-2.0
#include "apps/host/deployment/setting_warnings.h"

#include <algorithm>

#include <set>
#include "apps/host/deployment/address.h"
#include "apps/host/deployment/codes.h"
#include "apps/host/deployment/object_profile.h"
#include "apps/service/resp_settings.h"
#include "apps/text/quantity.h"
#include "core/api/managed_object.h"
#include "core/kernel/clock_drift.h"
#include "core/objects/large_values.h"
#include "core/text/text.h"

namespace parley {
namespace {

class SettingsReview {
 public:
  SettingsReview(const DeploymentReading& reading, const Catalogue& catalogue)
      : deployment_(reading.deployment.value()),
        values_(reading.values),
        has_auditors_(reading.may_have_auditors),
        catalogue_(catalogue) {}

  std::vector<Diagnostic> run() {
    for (std::size_t i = 0; i < deployment_.objects.size(); ++i) review_object(i);
    review_programs();
    review_rules();
    review_checks();
    review_port();
    review_frontends();
    for (const std::ptrdiff_t master : masters_)
      review_detector("object[" + std::to_string(master) + "].type");
    return found_.sorted();
  }

  /// It uses no plugin.
  std::vector<Diagnostic> run_on_frontends() {
    review_frontends();
    return found_.sorted();
  }

 private:
  using Kind = SettingWarning::Kind;

  /// 0 if the file does not set the key.
  std::uint32_t line_of(std::string_view path) const {
    const auto value = std::ranges::find(values_, path, &EffectiveValue::path);
    return value == values_.end() ? 0 : value->line;
  }

  void warn(Kind kind, std::uint32_t line, const std::string& subject, const std::string& reason) {
    const SourceSpan place{0, {line, 1}, {line + 1, 1}};
    if (kind == Kind::NoEffect) {
      found_.warning(codes::setting_without_effect, place, subject + " has no effect: " + reason);
    } else if (kind == Kind::Misspelt) {
      found_.warning(codes::misspelt_setting, place, subject + " has an unknown value: " + reason);
    } else {
      found_.warning(codes::dangerous_setting, place, subject + " is unsafe: " + reason);
    }
  }

  void warn_if_set(Kind kind, const std::string& path, const std::string& reason) {
    const std::uint32_t line = line_of(path);
    if (line != 0) warn(kind, line, '`' + path.substr(path.rfind('.') + 1) + '`', reason);
  }

  void pass_on(const ObjectEntry& object, const std::string& plugin, const SettingsAdvice& advice) {
    for (const SettingWarning& each : advice.warnings) {
      const std::uint32_t line =
          std::max({object.line.line, line_of(plugin), line_of(plugin + '.' + each.key)});
      warn(each.kind, line, "object '" + object.name + "': `" + printable(each.key) + '`',
           printable(each.reason));
    }
  }

  void review_object(std::size_t position) {
    const ObjectEntry& object = deployment_.objects[position];
    const std::string path = "object[" + std::to_string(position) + "].";
    const ObjectProfile profile = profile_of(deployment_, catalogue_, object);
    const Capabilities& backend = profile.capabilities;
    pass_on(object, path + "backend", profile.backend);
    pass_on(object, path + "store", profile.store);
    has_durable_store_ = has_durable_store_ || profile.is_durable;
    has_compared_object_ =
        has_compared_object_ || (backend.has(Capability::WholeState) && object.hosts().size() > 1);
    // An implied Oracle shares the `store` line of its object.
    if (!profile.is_durable && store_lines_.insert(line_of(path + "store")).second) {
      warn_if_set(Kind::Dangerous, path + "store",
                  "store '" + object.store.name +
                      "' is not durable, so restarts can lose the data of object '" + object.name +
                      '\'');
    }
    if (object.layout != nullptr && !object.membership.learners.empty()) {
      warn_if_set(Kind::NoEffect, path + "learners",
                  "a program replicates only to its members, so these nodes only forward calls");
    }
    if (!object.standby.empty() && !object.has_implied_standbys &&
        !backend.has(Capability::MembershipChange)) {
      warn_if_set(Kind::NoEffect, path + "standby",
                  "these nodes only forward calls, because " +
                      backend.refusal(Capability::MembershipChange));
    }
    const RespSettings& resp = resp_of(deployment_);
    if (resp.object == object.name && backend.has(Capability::WholeState) &&
        !resp.ordered_pipelines) {
      warn_if_set(Kind::NoEffect, "resp.ordered_pipelines", "the backend orders all commands");
    }
    if (resp.object == object.name && resp.serve.empty() && !backend.has(Capability::LargeValues) &&
        resp.bulk_bytes_max > logged_method_size_max) {
      warn_if_set(Kind::NoEffect, "resp.bulk_max", backend.refusal(Capability::LargeValues));
    }
    review_quota(object, path);
    if (profile.master == nullptr) return;
    review_master(object, *profile.master);
    masters_.insert(profile.master - deployment_.objects.data());
  }

  void review_quota(const ObjectEntry& object, const std::string& path) {
    const RespSettings& resp = resp_of(deployment_);
    if (!resp.object_quotas.contains(object.name)) return;
    if (resp.object == object.name) {
      warn_if_set(Kind::NoEffect, "resp.memory_quota",
                  "object '" + object.name + "' has a `memory_quota` of its own");
    }
    const ObjectFactory* const type = catalogue_.object(object.object.name);
    const std::unique_ptr<Object> empty =
        type == nullptr ? nullptr : type->create(object.object.config);
    if (empty != nullptr && dynamic_cast<const ManagedObject*>(empty.get()) == nullptr) {
      warn_if_set(Kind::NoEffect, path + "memory_quota",
                  "type '" + object.object.name + "' does not measure its memory");
    }
  }

  /// At most a minority, which is also assumed of a backend that does not state its quorums.
  std::size_t failures_tolerated_by(const ObjectEntry& object) const {
    const auto usual = FaultTolerance::of_majority(object.membership.members.size());
    const auto stated = profile_of(deployment_, catalogue_, object).backend.tolerance;
    return std::min(usual.failures, stated.value_or(usual).failures);
  }

  void review_master(const ObjectEntry& object, const ObjectEntry& master) {
    const std::size_t failures = failures_tolerated_by(master);
    if (failures >= failures_tolerated_by(object)) return;
    warn(Kind::Dangerous, master.line.line, "object '" + master.name + "': `members`",
         "it tolerates " + quantity(failures, "failure") + ", and object '" + object.name +
             "' cannot fail over without it");
  }

  /// `path` is that of a configuration master's `type`.
  void review_detector(const std::string& path) {
    if (!deployment_.topologies.empty()) return;
    for (const char* key : {".lease", ".heartbeat", ".silence_min", ".replace_after"}) {
      warn_if_set(
          Kind::NoEffect, path + key,
          "the Oracle's failure detector runs only in a hierarchy; a backend has its own timeouts");
    }
  }

  void review_port() {
    if (resp_of(deployment_).auth_file.empty()) {
      warn_if_set(Kind::NoEffect, "resp.login_timeout", "no `auth_file` asks for a password");
    }
    if (!std::ranges::all_of(deployment_.principals, &std::string::empty, &PrincipalEntry::resp))
      return;
    const char* const reason = "no principal has a `resp` address";
    warn_if_set(Kind::NoEffect, "resp.tls_certificate_file", reason);
    const std::vector<FrontendEntry>& entries = frontends_of(deployment_).entries;
    if (std::ranges::contains(entries, PortType::Redis, &FrontendEntry::type)) return;
    for (const char* key : {"resp.clients_max", "resp.idle_timeout"})
      warn_if_set(Kind::NoEffect, key, reason);
  }

  void review_frontends() {
    const FrontendSettings& frontends = frontends_of(deployment_);
    for (const FrontendEntry& entry : frontends.entries) review_frontend(entry);
    for (const auto& [port, announced] : frontends.announce) {
      for (PrincipalId node{0}; node.value < deployment_.principals.size(); ++node.value) {
        if (!announced.contains(node)) review_announcement(port, node);
      }
    }
  }

  /// A node that is added later lacks the key, which goes unnoticed until that node leads.
  void review_announcement(const std::string& port, PrincipalId node) {
    const std::string address = announced_address(deployment_, node, port);
    if (address.empty()) return;
    const FrontendEntry* const entry = find_frontend(deployment_, port);
    const std::string& name = deployment_.principals[node.value].name;
    warn(Kind::Dangerous,
         entry == nullptr ? std::max(line_of("resp.object"), 1U) : entry->line.line,
         "the port " + port + " of " + name,
         "only other nodes have `announce` for it, so clients are sent to " + address +
             "; add announce = { " + port + " = \"HOST:PORT\" } to " + name);
  }

  void review_frontend(const FrontendEntry& entry) {
    const FrontendSettings::Addresses& addresses = frontends_of(deployment_).listen;
    if (!addresses.contains(entry.name)) {
      return warn(Kind::NoEffect, entry.line.line, entry.title(),
                  "no principal has an address for it; add listen = { " + entry.name +
                      " = \"HOST:PORT\" } to each node that should have the port");
    }
    if (entry.type != PortType::Plugin || !entry.tls.client_ca.empty()) return;
    for (const auto& [node, address] : addresses.at(entry.name)) {
      if (is_unix_address(address) || has_loopback_host(address)) continue;
      return warn(Kind::Dangerous, entry.line.line, entry.title(),
                  "the password and the users of [resp] do not apply to a plugin, so whoever "
                  "reaches " +
                      address + " can call object '" + entry.object +
                      "'; set tls_client_ca_file, or listen on a loopback address");
    }
  }

  void review_programs() {
    for (std::size_t i = 0; i < deployment_.programs.size(); ++i) {
      const ProgramEntry& program = deployment_.programs[i];
      const StoreFactory* const store = catalogue_.store(program.store.name);
      const std::string path = "program[" + std::to_string(i) + "].store";
      if (store == nullptr) {
        warn_if_set(Kind::NoEffect, path, "program '" + program.name + "' stores nothing");
        continue;
      }
      has_durable_store_ = has_durable_store_ || store->durable();
      if (store->durable()) continue;
      warn_if_set(Kind::Dangerous, path,
                  "store '" + program.store.name + "' is not durable, so a node that restarts " +
                      "forgets what program '" + program.name + "' has stored");
    }
    for (const TopologyEntry& topology : deployment_.topologies) {
      if (!std::ranges::contains(deployment_.programs, topology.name, &ProgramEntry::topology)) {
        warn(Kind::NoEffect, topology.line.line, "[[topology]] '" + topology.name + '\'',
             "no [[program]] names it");
      }
    }
  }

  bool runs_a_program() const {
    return !deployment_.programs.empty() ||
           std::ranges::any_of(deployment_.objects,
                               [](const ObjectEntry& object) { return object.layout != nullptr; });
  }

  void review_rules() {
    if (!deployment_.non_repudiation.empty() && !has_auditors_ &&
        std::ranges::none_of(deployment_.objects, &ObjectEntry::is_byzantine)) {
      warn(Kind::NoEffect, deployment_.non_repudiation.front().scope.line.line,
           "[[non_repudiation]]",
           "no program or Byzantine backend shows statements to third parties; keep the rule only "
           "if a backend of your own names auditors");
    }
    if (deployment_.tls.accept_both) {
      warn_if_set(Kind::Dangerous, "tls.accept_both",
                  "links accept connections without TLS; remove it once every node uses TLS");
    }
    constexpr std::uint32_t quartz_drift_ppm = 100;
    if (clock_drift_max_ppm(deployment_) >= quartz_drift_ppm) return;
    for (std::size_t i = 0; i < deployment_.links.size(); ++i) {
      warn_if_set(Kind::Dangerous, "link[" + std::to_string(i) + "].clock_drift_max",
                  "the clocks of different machines drift more, so a lease can allow a stale read");
    }
  }

  void review_checks() {
    const Deployment::Check& check = deployment_.check;
    if (check.programs && !runs_a_program()) {
      warn_if_set(Kind::NoEffect, "check.programs", "the deployment runs no program");
    }
    if (check.refinement && deployment_.objects.empty()) {
      warn_if_set(Kind::NoEffect, "check.refinement", "the deployment has no object");
    }
    if (deployment_.plugin_call_limit == Duration{}) {
      warn_if_set(Kind::Dangerous, "plugins.call_limit",
                  "a plugin that hangs stops every object of its node");
    }
    if (!has_compared_object_) {
      warn_if_set(Kind::NoEffect, "check.compare_every",
                  "no object has several replicas of a single log");
    } else if (check.compare_every == Duration{}) {
      warn_if_set(Kind::Dangerous, "check.compare_every", "replicas can differ unnoticed");
    }
    if (!has_durable_store_) {
      warn_if_set(Kind::NoEffect, "check.scrub_rate", "no store is durable");
    } else if (check.scrub_rate == 0) {
      warn_if_set(Kind::Dangerous, "check.scrub_rate",
                  "damaged files stay unnoticed until their node restarts");
    }
  }

  const Deployment& deployment_;
  std::span<const EffectiveValue> values_;
  bool has_auditors_;
  const Catalogue& catalogue_;
  Diagnostics found_;
  std::set<std::ptrdiff_t> masters_;  ///< Positions among the objects.
  std::set<std::uint32_t> store_lines_;
  bool has_durable_store_ = false;
  bool has_compared_object_ = false;
};

}  // namespace

std::vector<Diagnostic> setting_warnings(const DeploymentReading& reading,
                                         const Catalogue& catalogue) {
  return SettingsReview{reading, catalogue}.run();
}

std::vector<Diagnostic> port_warnings(const DeploymentReading& reading) {
  const Catalogue none;
  return SettingsReview{reading, none}.run_on_frontends();
}

}  // namespace parley
