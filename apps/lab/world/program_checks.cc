// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/world/program_checks.h"

#include <algorithm>
#include <utility>

#include "apps/lang/mommie/compile.h"
#include "apps/lang/mommie/interpreted_program.h"
#include "core/pool/notes.h"

namespace parley {
namespace {

/// A statement is repeated at least every two seconds. A program that ignores two repetitions will
/// ignore all later ones.
constexpr Duration silence_of_quiet_program = 5s;
/// A program with a periodic timer never becomes quiet. It is followed for this many states after
/// the healing, and for the second number if a LEADSTO from the first period is still waiting.
constexpr std::uint64_t settling_states_max = 300;
constexpr std::uint64_t waiting_states_max = 5'000;

}  // namespace

CheckedPrograms::CheckedPrograms(const Deployment& deployment, const Catalogue& catalogue,
                                 const std::map<std::string, std::string>& backend_sources,
                                 HashFunction hash) {
  std::vector<std::string> principals;
  principals.reserve(deployment.principals.size());
  for (const PrincipalEntry& principal : deployment.principals)
    principals.push_back(principal.name);
  const auto add = [&](const std::string& instance, const PluginUse& use, std::string_view text) {
    Diagnostics ignored;  // The deployment's reader has reported them.
    mommie::CompiledSource compiled = mommie::compile({use.name, std::string{text}}, ignored);
    mommie::Program& program = compiled.analysis.program;
    CheckTally omitted{.kind = CheckKind::Invariant, .instance = instance};
    if (!compiled.ok || mommie::missing_constant(program, use.config) != nullptr) {
      omitted.why_not = "the .mommie source of plugin '" + use.name + "' is not available";
      return without_checks.push_back(std::move(omitted));
    }
    const bool has_properties = !program.properties.empty() || !program.audits.empty();
    if (!has_properties) {
      omitted.why_not = "its source declares no INVARIANT, AUDIT or PROPERTY";
      without_checks.push_back(std::move(omitted));
    }
    mommie::Constants constants = mommie::constants_of(program, use.config);
    auto& list = has_properties ? programs : without_properties;
    list.push_back(std::make_unique<const CheckedProgram>(CheckedProgram::Spec{
        instance, use.name, std::move(program), std::move(constants), principals, hash}));
  };
  for (const ObjectEntry& object : deployment.objects) {
    if (object.layout == nullptr) continue;  // Its backend was not compiled from a program.
    const auto source = backend_sources.find(object.backend.name);
    add(object.name, object.backend, source == backend_sources.end() ? "" : source->second);
  }
  for (const ProgramEntry& entry : deployment.programs) {
    const ProgramFactory* factory = catalogue.program(entry.program.name);
    if (factory != nullptr && factory->protocols().empty()) {
      add(entry.name, entry.program, factory->source());
    }
  }
}

const CheckedProgram* CheckedPrograms::find(std::string_view instance) const {
  for (const auto* list : {&programs, &without_properties}) {
    for (const auto& program : *list) {
      if (program->instance() == instance) return program.get();
    }
  }
  return nullptr;
}

ProgramChecks::ProgramChecks(const World& world, const Tables& tables,
                             const CheckedPrograms& programs, Disabled disabled,
                             const PrincipalSet& faulty)
    : world_(world), tables_(tables), programs_(programs), disabled_(std::move(disabled)) {
  const PropertyMonitor::Selection selection{.safety = disabled_.safety.empty(),
                                             .liveness = disabled_.liveness.empty(),
                                             .faulty = faulty,
                                             .undefined = disabled_.safety.empty()};
  for (const auto& program : programs.programs) {
    watched_.emplace_back(*program, tables.instance(program->instance())->id, selection);
  }
}

void ProgramChecks::thin_out(std::vector<ProgramInput>& inputs, std::uint64_t seed) const {
  Prng prng{seed ^ 0x7468696E};
  if (prng.below(2) == 0) return;
  for (const Watched& watched : watched_) {
    const auto is_own = [&](const ProgramInput& input) { return input.instance == watched.id; };
    auto left = static_cast<std::uint64_t>(std::count_if(inputs.begin(), inputs.end(), is_own));
    std::uint64_t wanted = std::max<std::uint64_t>(1, prng.below(4));
    std::vector<ProgramInput> kept;
    for (ProgramInput& input : inputs) {
      if (is_own(input)) {
        if (prng.below(left--) >= wanted) continue;
        --wanted;
      }
      kept.push_back(std::move(input));
    }
    inputs = std::move(kept);
  }
}

void ProgramChecks::on_step(PrincipalId node, bool is_damaged) {
  for (Watched& watched : watched_) {
    watched.events.on_step(world_, node, is_damaged || !watched.program.members().contains(node));
  }
}

void ProgramChecks::on_step_durable(PrincipalId node) {
  for (Watched& watched : watched_) {
    for (const RoleEvent& event : watched.events.on_step_durable(node)) {
      watched.monitor.on_event(node, event);
      watched.last_event = world_.now();
    }
  }
}

void ProgramChecks::on_crashed(PrincipalId node) {
  for (Watched& watched : watched_) {
    watched.events.on_crashed(node);
    if (watched.program.members().contains(node)) watched.monitor.on_crash(node);
  }
}

void ProgramChecks::on_faulty_statement(InstanceId instance, PrincipalId issuer, StatementType type,
                                        ByteView record) {
  for (Watched& watched : watched_) {
    if (watched.id == instance) watched.monitor.on_faulty_statement(issuer, type, record);
  }
}

void ProgramChecks::on_healed(Duration patience) {
  healed_at_ = world_.now();
  patience_ = patience;
  for (Watched& watched : watched_) {
    watched.healed_state = watched.followed_state = watched.monitor.states();
    watched.last_event = healed_at_;
  }
}

/// `silence_if_sent` is the time without an event that suffices when no statement is repeated.
bool ProgramChecks::is_quiet(const Watched& watched, Duration silence_if_sent) const {
  if (watched.events.is_busy(world_)) return false;
  const Duration silence = world_.now() - watched.last_event;
  return silence >= silence_of_quiet_program ||
         (silence >= silence_if_sent && !watched.events.is_sending(world_));
}

bool ProgramChecks::may_end(Watched& watched) {
  const std::uint64_t states = watched.monitor.states();
  const bool is_settling = world_.now() - healed_at_ < patience_ / 2 &&
                           states - watched.healed_state < settling_states_max;
  if (is_settling) watched.followed_state = states;
  watched.is_cut_short = !is_quiet(watched, Duration{0});
  // A component or another program may still give a quiet program an input, so a LEADSTO fails
  // only at the deadline.
  if (!watched.is_cut_short) return !watched.monitor.is_waiting_since(states);
  if (states - watched.healed_state >= waiting_states_max) return true;
  return !is_settling && !watched.monitor.is_waiting_since(watched.followed_state);
}

bool ProgramChecks::may_end() {
  if (!disabled_.safety.empty() && !disabled_.liveness.empty()) return true;
  bool all = true;
  for (Watched& watched : watched_) all = may_end(watched) && all;
  if (!all) return false;
  for (Watched& watched : watched_) watched.monitor.give_up_waiting(watched.followed_state);
  has_ended_ = true;
  return true;
}

void ProgramChecks::on_deadline() {
  has_ended_ = true;
  for (Watched& watched : watched_) {
    watched.is_cut_short = !is_quiet(watched, patience_ / 2);
    if (watched.is_cut_short) {
      watched.monitor.give_up_waiting(watched.followed_state);
    } else {
      watched.monitor.fail_waiting();
    }
  }
}

std::optional<Violation> ProgramChecks::undefined_in(
    PrincipalId node, const std::vector<NodeOutput::Noted>& notes) const {
  for (const NodeOutput::Noted& noted : notes) {
    const bool is_of_body = noted.note.declaration == &program_notes::undefined;
    if (!is_of_body && noted.note.declaration != &undefined_condition_note) continue;
    // A monitor reports a body together with the state.
    if (is_of_body && std::ranges::contains(watched_, noted.instance, &Watched::id)) continue;
    const InstanceRoute* const route = tables_.instance(noted.instance);
    const CheckedProgram* program = route == nullptr ? nullptr : programs_.find(route->name);
    if (program == nullptr || !program->members().contains(node)) continue;
    return undefined_failure(*program, node, noted.note).as_violation(*program);
  }
  return std::nullopt;
}

std::optional<Violation> ProgramChecks::violation() const {
  for (const Watched& watched : watched_) {
    const std::optional<PropertyFailure>& failure = watched.monitor.failure();
    if (failure) return failure->as_violation(watched.program);
  }
  return std::nullopt;
}

void ProgramChecks::add_tallies(std::vector<CheckTally>& tallies) const {
  for (const Watched& watched : watched_) {
    for (CheckTally& tally : watched.monitor.tallies()) {
      const bool is_liveness = tally.kind == CheckKind::LeadsTo;
      if (tally.why_not.empty())
        tally.why_not = is_liveness ? disabled_.liveness : disabled_.safety;
      if (is_liveness && tally.why_not.empty() && !has_ended_) {
        tally.evaluations = 0;
        tally.runs_reached = 0;
        tally.why_not = "a violation stopped every run before its end";
      } else if (tally.runs_undecided > 0) {
        tally.remarks["the consequence was outstanding at the end, but the program was not quiet"] =
            1;
      } else if (is_liveness && watched.is_cut_short) {
        tally.remarks["the program never became quiet, so later causes were not followed"] = 1;
      }
      tallies.push_back(std::move(tally));
    }
  }
  tallies.insert(tallies.end(), programs_.without_checks.begin(), programs_.without_checks.end());
}

}  // namespace parley
