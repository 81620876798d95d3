// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/make_tables.h"

#include <algorithm>

#include "apps/assembly/collect_stage.h"
#include "apps/assembly/compression.h"
#include "apps/assembly/node_roles.h"
#include "apps/assembly/numbering.h"
#include "apps/assembly/plugin_uses.h"
#include "apps/assembly/role_engines.h"
#include "apps/assembly/runners/event_relay.h"
#include "apps/assembly/runners/role_runner.h"
#include "apps/checkers/trace/config_codec.h"
#include "apps/service/handover/handover_object.h"
#include "apps/service/handover/part_route.h"
#include "apps/service/object_status.h"
#include "apps/service/partitions/session_partitions.h"
#include "core/api/configuration.h"
#include "core/api/partitioned_object.h"
#include "core/api/topology.h"
#include "core/base/digest.h"
#include "core/kernel/clock_drift.h"
#include "core/kernel/dapp_factory.h"
#include "core/kernel/loss_ports.h"
#include "core/kernel/open_membership.h"
#include "core/kernel/program_lineage.h"
#include "core/kernel/recovery/history_exchange.h"
#include "core/kernel/routing/stage_router.h"
#include "core/kernel/wires.h"
#include "core/objects/engine.h"
#include "core/pool/role_machine.h"
#include "oracle/hierarchy/agent_machine.h"
#include "plugins/kit/object/store_object.h"

namespace parley {
namespace {

/// Whether the object is a store that cannot divide its state among partitions.
bool needs_one_log(const Object& object) {
  return dynamic_cast<const StoreObject*>(&object) != nullptr &&
         dynamic_cast<const PartitionedObject*>(&object) == nullptr;
}

const ReplicaReporter* backend_reporter(const Machine& machine) {
  return dynamic_cast<const ReplicaReporter*>(backend_in(&machine));
}

std::unique_ptr<Router> make_router(const Tables& tables, PrincipalId self, RouterOutlet& outlet) {
  return routing::make_stage_router(tables, self, outlet, backend_reporter);
}

Error missing(std::string_view kind, const std::string& name, const std::string& user) {
  if (kind == "object" && name == "application") {
    return {ErrorCode::Configuration,
            user + ": its type is \"application\", so only the program that supplies its class " +
                "through parley::node can run it"};
  }
  return {ErrorCode::Configuration,
          user + ": expected a plugin of kind " + std::string{kind} + ", found none named '" +
              name + "'; run `parley plugins list` to see the available plugins"};
}

/// Of all that members of a hierarchy need in common to understand each other's tokens.
std::uint64_t fingerprint_of(const PluginUse& topology) {
  Bytes bytes;
  Writer out{bytes};
  out.text(topology.name);
  write_config(out, topology.config);
  return fingerprint(bytes);
}

/// Branches stay small enough to be exact as JSON numbers.
Branch branch_offset_of(const ObjectEntry& entry) {
  Fingerprint mixed;
  mixed.add(entry.instance.value);
  return entry.predecessor == InstanceId{} ? 0 : mixed.value() >> 14;
}

/// A DApp reaches every instance of its parts, because any of them may come to serve.
std::vector<Wire> wires_to_all_instances(const Deployment& deployment, const DAppEntry& entry) {
  std::vector<Wire> wires = entry.wires;
  for (const Wire& wire : entry.wires) {
    const ObjectEntry* const part = deployment.object(wire.to);
    for (const ObjectEntry& other : deployment.objects) {
      const PortId port = dapp::wired_port(other.instance, wire.port);
      if (part != nullptr && other.object_id() == part->object_id() &&
          wire_from(port, wires) == nullptr)
        wires.push_back({port, other.instance, wire.port});
    }
  }
  return wires;
}

/// A deployment that was put together from a revision or a trace may lack an Oracle.
Status check_wires(const Deployment& deployment) {
  Status found;
  for_each_instance(deployment, [&](const auto& entry) {
    for (const Wire& wire : entry.wires) {
      const bool is_oracle = wire.from == port_configuration || wire.from == port_presence;
      if (is_oracle && dapp_of(deployment, entry.instance) == nullptr &&
          deployment.object(wire.to) == nullptr)
        found = Error{ErrorCode::Configuration, entry.name + ": the deployment lacks its Oracle"};
    }
  });
  return found;
}

/// Gives one node an initial state of its own, so that its host sees only its replica's marks.
EngineSpec with_marks(EngineSpec spec, bool is_canonical) {
  if (!spec.memoises || spec.partitions) return spec;
  spec.marked =
      dynamic_cast<const SessionObject&>(spec.object)
          .reporting_to(std::make_shared<StateMarks>(StateMarks{.is_canonical = is_canonical}));
  return spec;
}

/// See core/kernel/open_membership.h. A revision has one epoch in which members wait, and one
/// after.
Membership membership_of(const ProgramEntry& program, const PrincipalSet& members,
                         const Deployment& deployment) {
  Membership membership{.epoch = Epoch{1}, .members = members};
  if (const PrincipalSet* const waiting = group_constant(program, waiting_constant)) {
    membership.epoch = Epoch{2 * deployment.revision + (waiting->empty() ? 1 : 0)};
    membership.members -= *waiting;
    for (PrincipalId node{0}; node.value < deployment.principals.size(); ++node.value) {
      if (!membership.members.contains(node)) membership.learners.insert(node);
    }
  }
  membership.order = membership.members.members();
  return membership;
}

/// Fills the tables step by step; stops at the first error.
class TablesBuilder {
 public:
  TablesBuilder(const Deployment& deployment, const Catalogue& catalogue, HashFunction hash,
                bool checks_bodies, RoleEngines engines = {}, HostHooks hooks = {})
      : tables_(std::make_shared<Tables>()),
        checks_bodies_(checks_bodies),
        engines_(std::move(engines)) {
    tables_->deployment = deployment;
    number_by_position(tables_->deployment);
    tables_->catalogue = &catalogue;
    tables_->hash = hash;
    tables_->clock = hooks.clock;
    tables_->observer = hooks.observer;
    tables_->compression = zstd_compression();
    tables_->make_history_check = histories::make_history_exchange;
    tables_->make_router = make_router;
    tables_->seal_domain = SealDomain{deployment.name, deployment.key_epoch};
  }

  Result<std::shared_ptr<const Tables>> build() {
    if (Status wired = check_wires(tables_->deployment); !wired) return wired.error();
    for (const AuthenticationRule& rule : tables_->deployment.authentication) {
      if (Status added = add_authentication(rule, false); !added) return added.error();
    }
    for (const AuthenticationRule& rule : tables_->deployment.non_repudiation) {
      if (Status added = add_authentication(rule, true); !added) return added.error();
    }
    for (const DisseminationRule& rule : tables_->deployment.dissemination) {
      if (Status added = add_dissemination(rule); !added) return added.error();
    }
    for (const ObjectEntry& object : tables_->deployment.objects) {
      if (Status added = add_object(object); !added) return added.error();
    }
    for (const ProgramEntry& program : tables_->deployment.programs) {
      if (Status added = add_program(program); !added) return added.error();
    }
    for (const ProgramEntry& program : tables_->deployment.programs) {
      for (const FeedEntry& feed : program.feeds) {
        if (Status added = add_feed(program.name, feed); !added) return added.error();
      }
    }
    for (const DAppEntry& dapp : tables_->deployment.dapps) add_dapp(dapp);
    if (Status fits = check_frontend_plugins(tables_->deployment, *tables_->catalogue); !fits)
      return fits.error();
    std::ranges::sort(tables_->instances, {}, &InstanceRoute::id);
    const auto twice = std::ranges::adjacent_find(tables_->instances, {}, &InstanceRoute::id);
    if (twice != tables_->instances.end()) {
      return Error{ErrorCode::Configuration, twice->name + " and " + std::next(twice)->name +
                                                 " have the same instance number"};
    }
    return std::shared_ptr<const Tables>{tables_};
  }

 private:
  Result<std::uint8_t> mechanism(const PluginUse& use) {
    auto& mechanisms = tables_->mechanisms;
    const auto same = std::find_if(mechanisms.begin(), mechanisms.end(), [&](const Mechanism& m) {
      return m.name == use.name && m.config == use.config;
    });
    if (same != mechanisms.end()) return static_cast<std::uint8_t>(same - mechanisms.begin());
    const Plugin* plugin = tables_->catalogue->find(PARLEY_KIND_AUTHENTICATOR, use.name);
    if (plugin == nullptr) return missing("authenticator", use.name, "[[authentication]]");
    if (mechanisms.size() == mechanisms_count_max) {
      return Error{ErrorCode::Configuration,
                   "[[authentication]]: expected at most 255 different mechanisms"};
    }
    mechanisms.push_back(
        {.name = use.name,
         .factory = static_cast<const AuthenticatorFactory*>(plugin->factory.get()),
         .config = use.config,
         .guarantees = plugin->descriptor->guarantees});
    return static_cast<std::uint8_t>(mechanisms.size() - 1);
  }

  Status add_authentication(const AuthenticationRule& rule, bool auditable) {
    Tables::CoveredAuthentication covered{.scope = rule.scope, .auditable = auditable, .route = {}};
    for (const PluginUse& use : rule.mechanisms) {
      Result<std::uint8_t> index = mechanism(use);
      if (!index) return index.error();
      covered.route.accepts.push_back(*index);
    }
    if (covered.route.accepts.empty()) {
      return Error{ErrorCode::Configuration, "[[authentication]]: expected at least one mechanism"};
    }
    covered.route.seals = covered.route.accepts.front();
    covered.route.line = rule.scope.line;
    tables_->authentication_rules.push_back(std::move(covered));
    return {};
  }

  Result<StageRoute> stage_route(const DisseminationStage& stage) const {
    const Catalogue& catalogue = *tables_->catalogue;
    const std::string& name = stage.disseminator.name;
    const Plugin* plugin = catalogue.find(kind_of(stage), name);
    if (plugin == nullptr) {
      return missing(stage.collects ? "topology" : "disseminator", name, "[[dissemination]]");
    }
    const auto collector =
        stage.collects
            ? collect_over(*catalogue.factory<TopologyFactory>(PARLEY_KIND_TOPOLOGY, name),
                           stage.quorum)
            : nullptr;
    return StageRoute{.factory = stage.collects ? collector.get()
                                                : catalogue.factory<DisseminatorFactory>(
                                                      PARLEY_KIND_DISSEMINATOR, name),
                      .config = stage.disseminator.config,
                      .escalate_after = stage.escalate_after,
                      .relays = (plugin->descriptor->guarantees & PARLEY_GUARANTEE_RELAYS) != 0,
                      .target = stage.target,
                      .target_name = stage.target_name,
                      .gather_wait = stage.gather_wait,
                      .owned_factory = collector};
  }

  Status add_dissemination(const DisseminationRule& rule) {
    Tables::CoveredDissemination covered{.scope = rule.scope, .route = {}};
    for (const DisseminationStage& stage : rule.stages) {
      Result<StageRoute> route = stage_route(stage);
      if (!route) return route.error();
      covered.route.stages.push_back(std::move(*route));
    }
    covered.route.batch = rule.batch;
    covered.route.compress = rule.compress;
    covered.route.issuers = rule.scope.from;
    if (rule.scope.both_ways) covered.route.issuers |= rule.scope.to;
    covered.route.nested_below = rule.nested_below;
    covered.route.line = rule.scope.line;
    tables_->dissemination_rules.push_back(std::move(covered));
    return {};
  }

  /// Nothing where nobody says who of the hosts is there.
  std::optional<CaretakerOptions> caretaker_of(const ObjectEntry& entry) const {
    const Wire* oracle = wire_from(port_presence, entry.wires);
    if (oracle == nullptr) return std::nullopt;
    const Deployment& deployment = tables_->deployment;
    const auto hierarchy = hierarchy_of(entry, deployment.programs);
    PARLEY_ASSERT(hierarchy != deployment.programs.end() && "the deployment was not checked");

    const Config& wanted = deployment.object(oracle->to)->object.config;
    return CaretakerOptions{.hierarchy = hierarchy->instance,
                            .hosts = entry.membership.members | entry.standby,
                            .members_count = entry.membership.members.size(),
                            .replace_after = wanted.duration("replace_after")};
  }

  Status add_object(const ObjectEntry& entry) {
    const std::string user = "[[object]] " + entry.name;
    const ObjectFactory* type = tables_->plugins_of(entry).object(entry.object.name);
    if (type == nullptr) return missing("object", entry.object.name, user);
    const BackendFactory* backend = tables_->plugins_of(entry).backend(entry.backend.name);
    if (backend == nullptr) return missing("backend", entry.backend.name, user);
    if (tables_->catalogue->store(entry.store.name) == nullptr) {
      return missing("store", entry.store.name, user);
    }
    const std::uint64_t promises = tables_->backend_guarantees(entry);
    const std::uint64_t needs = tables_->plugins_of(entry)
                                    .find(PARLEY_KIND_OBJECT, entry.object.name)
                                    ->descriptor->guarantees;
    const bool keeps_log = (promises & PARLEY_GUARANTEE_LOG) != 0;
    if ((needs & PARLEY_GUARANTEE_NEEDS_LOG) != 0 && !keeps_log) {
      return Error{ErrorCode::Configuration,
                   user + ": expected a backend that commits any number of methods for " +
                       entry.object.name + ", found " + entry.backend.name};
    }
    if (((promises & PARLEY_GUARANTEE_BYZANTINE) != 0) != entry.is_byzantine()) {
      return Error{ErrorCode::Configuration,
                   user + ": expected `clients` if and only if the backend is Byzantine"};
    }
    std::unique_ptr<Object> object = type->create(entry.object.config);
    if (object == nullptr) {
      return Error{ErrorCode::Configuration,
                   user + ": plugin '" + entry.object.name + "' did not create an object"};
    }
    if ((promises & PARLEY_GUARANTEE_PARTITIONS) != 0 && needs_one_log(*object)) {
      return Error{ErrorCode::Configuration,
                   user + ": type " + entry.object.name +
                       " needs one log for all of its keys, but backend " + entry.backend.name +
                       " keeps one register for each key; use a backend such as multi_paxos"};
    }
    const PluginWatch watch{tables_->observer, entry.instance};
    const bool is_successor = entry.predecessor != InstanceId{};
    if (keeps_log && (promises & PARLEY_GUARANTEE_PARTITIONS) == 0) {
      object = std::make_unique<HandoverObject>(std::move(object), is_successor,
                                                release_cluster_version(), watch);
    } else if (is_successor) {
      return Error{
          ErrorCode::Configuration,
          user + ": expected a backend with one log for a handover, found " + entry.backend.name};
    } else if (keeps_log) {
      object = std::make_unique<SessionObject>(std::move(object), release_cluster_version(), watch);
    }
    if (PreparingObject* const preparing = object->preparing())
      preparing->use_clock(tables_->clock);
    tables_->objects.push_back(std::move(object));
    add_object_route(entry, backend, promises, (needs & PARLEY_GUARANTEE_CANONICAL) != 0);
    return {};
  }

  /// Precondition: the object's initial state is the last one in the tables.
  void add_object_route(const ObjectEntry& entry, const BackendFactory* backend,
                        std::uint64_t promises, bool is_canonical) {
    const EngineSpec engine{.object = *tables_->objects.back(),
                            .memoises = (promises & PARLEY_GUARANTEE_LOG) != 0,
                            .partitions = (promises & PARLEY_GUARANTEE_PARTITIONS) != 0,
                            .hosts = entry.hosts() - tables_->deployment.removed(),
                            .caretaker = caretaker_of(entry),
                            .version_supported = release_cluster_version(),
                            .clients = entry.clients,
                            .branch_offset = branch_offset_of(entry)};
    const RoleBackend serve =
        engines_.instances.contains(entry.name) ? engines_.backend : &serve_object;
    InstanceRoute route{
        .id = entry.instance,
        .name = entry.name,
        .membership = std::make_shared<const Membership>(entry.membership),
        .hosts = entry.hosts() - tables_->deployment.removed(),
        .create =
            [backend, engine, serve, is_canonical, id = entry.instance,
             config = entry.backend.config, drift = clock_drift_max_ppm(tables_->deployment),
             hash = tables_->hash, members = entry.membership.members, lineage = entry.lineage,
             checks = checks_bodies_](PrincipalId self, Component*) {
              const EngineSpec own = with_marks(engine, is_canonical);
              const Object& initial = own.marked == nullptr ? own.object : *own.marked;
              const BackendSpec spec{.initial = initial,
                                     .config = config,
                                     .clock_drift_max_ppm = drift,
                                     .hash = hash,
                                     .instance = id,
                                     .self = self,
                                     .members = members,
                                     .role_backend = serve,
                                     .checks_bodies = checks,
                                     .clients = engine.clients};
              std::unique_ptr<Machine> machine = create_backend(*backend, spec);
              if (lineage != nullptr) dynamic_cast<RoleRunner&>(*machine).succeed(lineage, spec);
              SessionPartitions::offer_to(*machine, initial);
              if (own.marked != nullptr && own.clients.empty())
                machine = with_event_feed(std::move(machine), initial, self);
              return std::make_unique<ObjectEngine>(own, std::move(machine));
            },
        .store = entry.store,
        .wires = entry.wires};
    route.layout = entry.layout;
    if ((promises & PARLEY_GUARANTEE_RECOVERS) != 0) route.on_data_loss = OnDataLoss::Recover;
    const bool has_object_role =
        is_log_backend(*backend) || (entry.layout != nullptr && !entry.is_byzantine());
    route.streams_recovery = has_object_role || (promises & PARLEY_GUARANTEE_STREAMS_RECOVERY) != 0;
    // The recovery guard stops a node on one peer's word. Here a replica that has lost its data
    // is one of the faulty ones until it has fetched a state.
    if (entry.is_byzantine()) route.on_data_loss = OnDataLoss::Rejoin;
    tables_->instances.push_back(std::move(route));
  }

  /// Without a factory where the program names none.
  Result<TopologyUse> topology_of(const ProgramEntry& entry, const std::string& user) const {
    const auto& all = tables_->deployment.topologies;
    const auto found = std::find_if(all.begin(), all.end(), [&](const TopologyEntry& topology) {
      return topology.name == entry.topology;
    });
    if (entry.topology.empty() || found == all.end()) return TopologyUse{};
    const auto* factory =
        tables_->catalogue->factory<TopologyFactory>(PARLEY_KIND_TOPOLOGY, found->topology.name);
    if (factory == nullptr) return missing("topology", found->topology.name, user);
    TopologyUse use{.factory = factory,
                    .config = &found->topology.config,
                    .fanout = static_cast<std::uint32_t>(found->fanout),
                    .period = found->period,
                    .token_bytes_max = found->token_bytes_max,
                    .oracle = !entry.wires.empty(),
                    .fingerprint = fingerprint_of(found->topology),
                    .instance = entry.instance};
    if (!use.oracle) return use;
    // What the Oracle wants of its components.
    const Config& wanted = tables_->deployment.object(entry.wires.front().to)->object.config;
    use.domain = static_cast<std::uint32_t>(wanted.integer("domain"));
    use.lease = wanted.duration("lease");
    use.detector = {.heartbeat = wanted.duration("heartbeat"),
                    .silence_min = wanted.duration("silence_min")};
    return use;
  }

  Status add_program(const ProgramEntry& entry) {
    const std::string user = "[[program]] " + entry.name;
    const ProgramFactory* program = tables_->catalogue->program(entry.program.name);
    if (program == nullptr) return missing("program", entry.program.name, user);
    const auto* component =
        tables_->catalogue->factory<ComponentFactory>(PARLEY_KIND_COMPONENT, entry.component.name);
    if (component == nullptr && !entry.component.name.empty()) {
      return missing("component", entry.component.name, user);
    }
    if (!entry.store.name.empty() && tables_->catalogue->store(entry.store.name) == nullptr) {
      return missing("store", entry.store.name, user);
    }
    Result<TopologyUse> topology = topology_of(entry, user);
    if (!topology) return topology.error();
    const RoleEngine engine =
        engines_.instances.contains(entry.name) ? engines_.program : &run_role;
    const bool stalls = entry.definition != nullptr && entry.definition->stalls();
    const AgentEngine agents = stalls ? &run_stalling_agents : &run_agents;
    InstanceRoute route{.id = entry.instance,
                        .name = entry.name,
                        .create =
                            [program, engine, agents, config = entry.program.config,
                             hash = tables_->hash, checks = checks_bodies_,
                             topology = *topology](PrincipalId self, Component* application) {
                              return program->create(
                                  {.self = self,
                                   .config = config,
                                   .component = application,
                                   .hash = hash,
                                   .engine = engine,
                                   .checks_bodies = checks,
                                   .agents = agents,
                                   .topology = topology.factory == nullptr ? nullptr : &topology});
                            },
                        .store = entry.store,
                        .wires = entry.wires,
                        .layout = entry.layout};
    route.code = code_of_program(entry, tables_->deployment, *tables_->catalogue);
    assign_roles(program->roles(entry.program.config), route);
    PrincipalSet members;
    for (const RoleMembers& role : route.roles) members |= role.members;
    route.hosts = members - tables_->deployment.removed();
    route.membership =
        std::make_shared<const Membership>(membership_of(entry, members, tables_->deployment));
    if (component != nullptr) {
      route.create_component = [component, config = entry.component.config](PrincipalId self) {
        return component->create(self, config);
      };
    }
    tables_->instances.push_back(std::move(route));
    return {};
  }

  /// A DApp has no members and no store, because its instances agree on nothing.
  void add_dapp(const DAppEntry& entry) {
    const Deployment& deployment = tables_->deployment;
    tables_->dapps.emplace_back(entry.factory, &entry.factory->syntax());
    tables_->instances.push_back(
        {.id = entry.instance,
         .name = entry.name,
         .membership = std::make_shared<const Membership>(),
         .hosts = (entry.hosts | hosts_of_pulled_parts(deployment, entry)) - deployment.removed(),
         .create = [&deployment, &entry](
                       PrincipalId self,
                       Component*) { return entry.factory->create(deployment, entry, self); },
         .store = {},
         .wires = wires_to_all_instances(deployment, entry)});
  }

  /// Effect: every node that has both the output and the input passes the one on to the other.
  Status add_feed(const std::string& program, const FeedEntry& entry) {
    const InstanceRoute* to = tables_->instance(entry.program);
    std::vector<Feed> feeds;
    for (const RoleMembers& giver : tables_->instance(program)->roles) {
      for (const RoleMembers& taker : to == nullptr ? std::vector<RoleMembers>{} : to->roles) {
        const PrincipalSet nodes = giver.members & taker.members;
        if (nodes.empty()) continue;
        const bool is_loss = entry.output == loss_upcall_name(port_state_lost);
        for (const PortId output :
             is_loss ? std::vector{port_state_lost} : ports_named(giver.outputs, entry.output)) {
          for (const PortId input : ports_named(taker.inputs, entry.input)) {
            feeds.push_back({nodes, output, to->id, input});
          }
        }
      }
    }
    if (feeds.empty()) {
      return Error{ErrorCode::Configuration, "[[program]] " + program +
                                                 ": feeds: expected a node with output '" +
                                                 entry.output + "' and with input '" + entry.input +
                                                 "' of '" + entry.program + "', found none"};
    }
    for (InstanceRoute& route : tables_->instances) {
      if (route.name == program) route.feeds.insert(route.feeds.end(), feeds.begin(), feeds.end());
    }
    return {};
  }

  std::shared_ptr<Tables> tables_;
  bool checks_bodies_;
  RoleEngines engines_;
};

}  // namespace

[[gnu::weak]] std::uint32_t release_cluster_version() {
  return cluster_version_supported;
}

Result<std::shared_ptr<const Tables>> make_tables(const Deployment& deployment,
                                                  const Catalogue& catalogue, HashFunction hash,
                                                  bool checks_bodies, HostHooks hooks) {
  return TablesBuilder{deployment, catalogue, hash, checks_bodies, {}, hooks}.build();
}

Result<std::shared_ptr<const Tables>> make_lab_tables(const Deployment& deployment,
                                                      const Catalogue& catalogue, HashFunction hash,
                                                      const RoleEngines& engines) {
  return TablesBuilder{deployment, catalogue, hash, true, engines}.build();
}

}  // namespace parley
