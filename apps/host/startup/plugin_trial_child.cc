// SPDX-License-Identifier: Apache-2.0
//
// What the child process does with a new build of each kind of plugin.
#include <fmt/format.h>
#include <sys/resource.h>

#include <cstdio>
#include <iostream>
#include <sstream>

#include "apps/assembly/backend_probe.h"
#include "apps/assembly/runners/role_runner.h"
#include "apps/checkers/trace/config_codec.h"
#include "apps/control/code/object_code.h"
#include "apps/host/os/child.h"
#include "apps/host/startup/isolated_builds.h"
#include "apps/host/startup/mapped_libraries.h"
#include "apps/host/startup/plugin_trial.h"
#include "core/api/agent.h"
#include "core/api/authenticator.h"
#include "core/api/backend.h"
#include "core/api/component.h"
#include "core/api/disseminator.h"
#include "core/api/frontend.h"
#include "core/api/program.h"
#include "core/api/store.h"
#include "core/loader/private_copy.h"
#include "core/loader/sha256.h"
#include "core/pool/role_machine.h"

namespace parley {
namespace {

void announce_stage(std::string_view text) {
  fmt::print("\n{}{}\n", trial_line_prefix, text);
  static_cast<void>(std::fflush(stdout));
}

struct TriedBuild {
  Plugin plugin{};
  Config config{};

  template <class Factory>
  const Factory& factory() const {
    return *static_cast<const Factory*>(plugin.factory.get());
  }
};

/// Each function of a trial returns why the plugin fails, beginning with "it"; empty if it passes.
struct Trial {
  const revision::TrialRequest& request;
  TriedBuild build;
  std::optional<TriedBuild> earlier;
};

Bytes snapshot_of(const Object& object) {
  Bytes state;
  object.snapshot(state);
  return state;
}

Bytes snapshot_after_examples(Object& object) {
  results_of_examples(object);
  return snapshot_of(*object.clone());
}

std::string try_object(const Trial& trial) {
  const auto create = [](const TriedBuild& from) {
    return from.factory<ObjectFactory>().create(from.config);
  };
  announce_stage("creating a state");
  const std::unique_ptr<Object> object = create(trial.build);
  if (object == nullptr) return "it creates no state";
  if (trial.request.only_digests_examples) return digest_of_examples(*object);
  const Bytes initial = snapshot_of(*object);
  announce_stage("running its examples");
  const Bytes own = snapshot_after_examples(*object);
  announce_stage("restoring its own snapshot");
  const std::unique_ptr<Object> copy = create(trial.build);
  if (!copy->restore(own)) return "it rejects its own snapshot";
  if (own != initial && snapshot_of(*copy) == initial) return "it restores an empty state";
  if (results_of_examples(*copy) != results_of_examples(*object))
    return "it gives other results after it has restored its own snapshot";
  if (!trial.request.state) return {};
  announce_stage("restoring a snapshot of the running object");
  if (!object->restore(*trial.request.state)) return "it rejects a snapshot of the running object";
  announce_stage("running its examples on the running object's state");
  snapshot_after_examples(*object);
  return {};
}

class TrialObject final : public Object {
 public:
  Bytes apply(ByteView /*method*/) override { return {}; }
  void snapshot(Bytes& /*out*/) const override {}
  bool restore(ByteView snapshot) override { return snapshot.empty(); }
  std::unique_ptr<Object> clone() const override { return std::make_unique<TrialObject>(); }
  std::optional<Bytes> parse_method(std::string_view /*words*/) const override { return {}; }
  std::string describe(ByteView /*result*/) const override { return {}; }
  std::vector<std::string> examples() const override { return {}; }
};

std::string start_machine(Machine* machine, PrincipalId self, const PrincipalSet& members) {
  if (machine == nullptr) return "it creates no machine";
  announce_stage("starting a machine");
  const auto membership = std::make_shared<const Membership>(
      Membership{.epoch = Epoch{1}, .members = members, .order = members.members()});
  Effects unused;
  machine->step(Start{self, membership, Recovered{}}, unused);
  return {};
}

std::string try_backend(const Trial& trial) {
  const PrincipalSet& members = trial.request.members;
  const PrincipalId self = members.members().front();
  const TrialObject initial;
  announce_stage("creating a machine");
  const auto machine =
      create_backend(trial.build.factory<BackendFactory>(), {.initial = initial,
                                                             .config = trial.build.config,
                                                             .hash = &sha256,
                                                             .self = self,
                                                             .members = members,
                                                             .role_backend = &serve_object,
                                                             .clients = trial.request.clients});
  if (std::string why = start_machine(machine.get(), self, members); !why.empty()) return why;
  // The node that plans a change runs these probes itself, so they must not crash or hang.
  announce_stage("probing its capabilities");
  const ConfiguredBackend backend{
      trial.build.factory<BackendFactory>(),
      trial.build.config,
      {.epoch = Epoch{1}, .members = members, .order = members.members()},
      trial.request.clients};
  interfaces_of(backend);
  if (backend.clients.empty()) try_script(backend);
  return {};
}

std::string try_program(const Trial& trial) {
  const auto& factory = trial.build.factory<ProgramFactory>();
  announce_stage("creating a machine");
  for (const auto& protocol : factory.protocols()) protocol->create(EntityKind::Component);
  if (!factory.protocols().empty()) return {};
  const std::vector<RoleMembers> roles = factory.roles(trial.build.config);
  PrincipalSet members;
  for (const RoleMembers& role : roles) members |= role.members;
  for (const RoleMembers& role : roles) {
    if (role.members.empty()) continue;
    const PrincipalId self = role.members.members().front();
    const auto machine = factory.create(
        {.self = self, .config = trial.build.config, .hash = &sha256, .engine = &run_role});
    if (std::string why = start_machine(machine.get(), self, members); !why.empty()) return why;
  }
  return {};
}

std::string try_component(const Trial& trial) {
  const auto create = [](const TriedBuild& from) {
    return from.factory<ComponentFactory>().create(PrincipalId{0}, from.config);
  };
  const Bytes before = trial.earlier ? create(*trial.earlier)->snapshot() : Bytes{};
  announce_stage("creating a component");
  const std::unique_ptr<Component> component = create(trial.build);
  if (component == nullptr) return "it creates no component";
  announce_stage("restoring a snapshot");
  if (!component->restore(component->snapshot())) return "it rejects its own snapshot";
  return !trial.earlier || component->restore(before) ? ""
                                                      : "it rejects the running build's snapshot";
}

/// Takes whatever a frontend does, and answers no call.
class TrialFrontendHost final : public FrontendHost {
 public:
  void send(ConnectionId /*connection*/, ByteView /*bytes*/) override {}
  std::size_t unsent(ConnectionId /*connection*/) override { return 0; }
  void close(ConnectionId /*connection*/) override {}
  void pause_reading(ConnectionId /*connection*/, bool /*is_paused*/) override {}
  void call(ByteView /*method*/, bool /*reads*/, Done /*done*/) override {}
  std::optional<Bytes> read_replica(ByteView /*method*/) override { return std::nullopt; }
  FrontendStatus status() const override { return {}; }
  Duration now() const override { return {}; }
  void wake_after(Duration /*delay*/) override {}
  void note(const NoteDeclaration& /*what*/) override {}
};

std::string try_frontend(const Trial& trial) {
  announce_stage("serving a connection");
  TrialFrontendHost host;
  const auto frontend = trial.build.factory<FrontendFactory>().create(host, trial.build.config);
  if (frontend == nullptr) return "it creates no frontend";
  frontend->on_turn();
  frontend->on_open(1);
  frontend->on_bytes(1, view_of("trial\r\n"));
  frontend->on_turn();
  frontend->on_closed(1);
  return {};
}

std::string try_disseminator(const Trial& trial) {
  announce_stage("choosing destinations");
  const auto stage =
      trial.build.factory<DisseminatorFactory>().create(PrincipalId{0}, trial.build.config);
  if (stage == nullptr) return "it creates no disseminator";
  const PrincipalSet verifiers{PrincipalId{1}, PrincipalId{2}};
  stage->on_escalation(stage->targets(verifiers));
  stage->on_answer(PrincipalId{1});
  stage->clone()->targets(verifiers);
  return {};
}

std::string try_topology(const Trial& trial) {
  announce_stage("creating an aggregation");
  const auto aggregation = trial.build.factory<TopologyFactory>().create(trial.build.config);
  if (aggregation == nullptr) return "it creates no aggregation";
  aggregation->configure({.epoch = Epoch{1}, .members = 3});
  aggregation->clone();
  return {};
}

/// Made-up keys, which all principals share.
class TrialKeys final : public KeyRing {
 public:
  explicit TrialKeys(const AuthenticatorFactory& factory) {
    if (factory.key_material() == KeyMaterial::KeyPair) pair_ = factory.make_key_pair(secret_);
  }
  ByteView pair_secret(PrincipalId /*peer*/) const override { return secret_; }
  ByteView private_key() const override { return pair_.private_key; }
  ByteView public_key(PrincipalId /*principal*/) const override { return pair_.public_key; }

 private:
  Bytes secret_ = to_bytes(sha256(view_of("trial")).bytes);
  KeyPair pair_;
};

/// Nodes adopt a build one at a time, and an absent node returns with the earlier one.
std::string try_authenticator(const Trial& trial) {
  const TriedBuild& earlier = trial.earlier ? *trial.earlier : trial.build;
  const auto& before = earlier.factory<AuthenticatorFactory>();
  const auto& now = trial.build.factory<AuthenticatorFactory>();
  const std::string advice =
      "; give it another name, and change the mechanism as docs/operating/reload.md describes";
  announce_stage("sealing and checking a statement");
  if (before.key_material() != now.key_material() ||
      before.seals_per_verifier() != now.seals_per_verifier())
    return "it needs other keys than the running build" + advice;
  // Other parties take part in such a mechanism's evidence.
  if ((trial.build.plugin.descriptor->guarantees & PARLEY_GUARANTEE_INTERACTIVE) != 0) return {};
  const TrialKeys keys{before};
  const auto accepts = [&](const TriedBuild& issuer, const TriedBuild& verifier) {
    const auto create = [&](const TriedBuild& from, std::uint32_t self) {
      return from.factory<AuthenticatorFactory>().create(PrincipalId{self}, keys, from.config);
    };
    const ByteView message = view_of("a statement");
    const std::optional<Bytes> evidence = create(issuer, 0)->seal(message, {PrincipalId{1}});
    return evidence && create(verifier, 1)->check(PrincipalId{0}, message, *evidence);
  };
  if (!accepts(trial.build, trial.build)) return "it rejects its own evidence";
  if (accepts(earlier, trial.build) && accepts(trial.build, earlier)) return {};
  return "it and the running build reject each other's evidence" + advice;
}

Status write_trial_log(const TriedBuild& from, const std::filesystem::path& directory) {
  const InstanceId log{1};
  const SharedBytes record{view_of("record")};
  std::filesystem::create_directories(directory);
  const auto store = from.factory<StoreFactory>().open(directory, from.config);
  if (!store) return store.error();
  if (const Result<Recovered> empty = (*store)->recover(log); !empty) return empty.error();
  const std::vector<StoreChange> changes{
      {log, {Append{record}}}, {log, {Snapshot{LogIndex{1}, {record}}}}, {log, {Append{record}}}};
  const Status appended = (*store)->append(changes);
  return appended ? (*store)->sync() : appended;
}

std::string try_store(const Trial& trial) {
  const auto& factory = trial.build.factory<StoreFactory>();
  if (trial.earlier && trial.earlier->factory<StoreFactory>().durable() != factory.durable())
    return "it differs from the running build in whether it is durable; give it another name";
  std::filesystem::path directory = trial.request.directory;
  for (const TriedBuild* writer : {&trial.build, trial.earlier ? &*trial.earlier : nullptr}) {
    if (writer == nullptr) continue;
    const std::string log = writer == &trial.build ? "its own log" : "a log of the running build";
    announce_stage("writing and reading " + log);
    const std::filesystem::path place = directory / (writer == &trial.build ? "own" : "earlier");
    if (const Status stored = write_trial_log(*writer, place); !stored)
      return "it cannot write " + log + ": " + stored.error().message;
    if (!factory.durable()) return {};
    const auto store = factory.open(place, trial.build.config);
    const Result<Recovered> read = store ? (*store)->recover(InstanceId{1}) : store.error();
    if (!read || read->snapshot_chunks.size() != 1 || read->records.empty() ||
        read->records.back().index != LogIndex{2})
      return "it cannot read " + log + (read ? "" : ": " + read.error().message);
  }
  return {};
}

Config decoded_config(ByteView bytes) {
  Reader in{bytes};
  return read_config(in, limits::principals_count_max);
}

std::variant<Plugin, PluginRefusal> load_for_trial(const std::filesystem::path& path) {
  PluginFile file = scan_plugin(path);
  if (file.refusal) return PluginRefusal{path, *file.refusal};
  file.load_copy = true;
  return load_isolated(file);
}

/// Nullopt also if that build needs its own path, to find its libraries.
std::optional<TriedBuild> load_earlier_build(const revision::TrialRequest& request) {
  const std::filesystem::path copy = new_memory_file("earlier");
  if (!write_memory_file(copy, request.earlier_file)) return std::nullopt;
  const auto loaded = load_for_trial(copy);
  const Plugin* const plugin = std::get_if<Plugin>(&loaded);
  if (plugin == nullptr) return std::nullopt;
  return TriedBuild{*plugin, decoded_config(request.earlier_config)};
}

std::string try_by_kind(const Trial& trial) {
  constexpr std::array by_kind{&try_authenticator, &try_disseminator, &try_topology,
                               &try_backend,       &try_store,        &try_program,
                               &try_object,        &try_component,    &try_frontend};
  return by_kind.at(trial.build.plugin.descriptor->kind - PARLEY_KIND_AUTHENTICATOR)(trial);
}

std::string try_beside_earlier_build(Trial& trial) {
  const auto kind = trial.build.plugin.descriptor->kind;
  const bool compares = kind == PARLEY_KIND_AUTHENTICATOR || kind == PARLEY_KIND_STORE ||
                        kind == PARLEY_KIND_COMPONENT;
  if (!compares || trial.request.earlier_file.empty()) return {};
  announce_stage("loading the running build");
  trial.earlier = load_earlier_build(trial.request);
  std::error_code ignored;
  std::filesystem::remove_all(trial.request.directory, ignored);
  return try_by_kind(trial);
}

std::string try_plugin(const revision::TrialRequest& request) {
  announce_stage("loading");
  const auto loaded = load_for_trial(request.file);
  if (const auto* const refusal = std::get_if<PluginRefusal>(&loaded))
    return "it cannot be loaded: " + refusal->message();
  const Plugin& plugin = std::get<Plugin>(loaded);
  if (plugin.build != request.build) return "it was replaced meanwhile; repeat the command";
  Trial trial{request, {plugin}, std::nullopt};
  if (!request.config.empty()) {
    trial.build.config = decoded_config(request.config);
    if (std::string why = try_by_kind(trial); !why.empty()) return why;
  }
  // The running build is not loaded yet, so these are the new build's.
  for (const std::filesystem::path& file : mapped_in_place())
    announce_stage(std::string{trial_maps} + file.string());
  return try_beside_earlier_build(trial);
}

}  // namespace

int run_plugin_trial() {
  const rlimit no_core{0, 0};
  ::setrlimit(RLIMIT_CORE, &no_core);
  confine_to_parent();
  std::ostringstream input;
  input << std::cin.rdbuf();
  const auto request = revision::decode_fields<revision::TrialRequest>(view_of(input.view()));
  const std::string failure = request ? try_plugin(*request) : "it was given no request";
  announce_stage(failure.empty() ? trial_passed : failure);
  return failure.empty() ? 0 : 1;
}

}  // namespace parley
