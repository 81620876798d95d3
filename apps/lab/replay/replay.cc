// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/replay/replay.h"

#include <algorithm>
#include <utility>

#include "apps/checkers/trace/settings.h"
#include "apps/lab/replay/earlier_release.h"
#include "apps/lab/replay/recorded_components.h"
#include "apps/text/quantity.h"
#include "core/base/overloaded.h"

namespace parley {
namespace {

std::string principal_name(const Tables& tables, PrincipalId id) {
  const auto& principals = tables.deployment.principals;
  return id.value < principals.size() ? principals[id.value].name
                                      : "principal " + std::to_string(id.value);
}

std::string instance_name(const Tables& tables, InstanceId id) {
  if (const InstanceRoute* route = tables.instance(id)) return route->name;
  const auto index = static_cast<std::size_t>(id.value - mechanism_instance_first);
  if (is_mechanism_instance(id) && index < tables.mechanisms.size()) {
    return tables.mechanisms[index].name;
  }
  if (id == guard_instance) return "the recovery guard";
  return id.value == 0 ? "kernel" : "instance " + std::to_string(id.value);
}

std::string timer_name(const Tables& tables, const TimerKey& key) {
  const bool machine = key.owner == TimerKey::Owner::Machine;
  const char* kernels =
      key.owner == TimerKey::Owner::Bundle ? "bundle timer " : "publication timer ";
  return (machine ? "timer " : kernels) + std::to_string(key.timer) + " of " +
         instance_name(tables, key.instance);
}

const char* persist_word(const Persist& persist) {
  return std::visit(overloaded{
                        [](const Append&) { return "append"; },
                        [](const TruncateSuffix&) { return "truncate"; },
                        [](const TrimPrefix&) { return "trim"; },
                        [](const Snapshot&) { return "snapshot"; },
                    },
                    persist.change);
}

std::string milliseconds(Duration duration) {
  return std::to_string(duration.count() / 1'000'000) + " ms";
}

Error unfit_trace(std::uint64_t step, const std::string& why) {
  return {ErrorCode::BadSource, "trace: event " + std::to_string(step) + ": " + why};
}

/// Whether all that an input names exists here; the node asserts it.
bool fits(const Tables& tables, const Node& node, const NodeInput& input) {
  const auto* fired = std::get_if<NodeTimerFired>(&input);
  if (fired != nullptr && fired->key.owner == TimerKey::Owner::Machine) {
    return node.membership(fired->key.instance) != nullptr;
  }
  const auto* request = std::get_if<Request>(&input);
  if (request != nullptr) return request->request.value < (std::uint64_t{1} << 63);
  const auto* boot = std::get_if<Boot>(&input);
  if (boot == nullptr) return true;
  for (const auto& [instance, recovered] : boot->recovered) {
    const bool is_kernels = is_mechanism_instance(instance) || instance == guard_instance;
    if (tables.instance(instance) == nullptr && !is_kernels) return false;
  }
  return true;
}

}  // namespace

std::string describe_input(const Tables& tables, const NodeInput& input) {
  return std::visit(
      overloaded{
          [&](const Boot& boot) {
            std::string text = "boot";
            for (const auto& [instance, recovered] : boot.recovered) {
              text += ", " + instance_name(tables, instance) + " with " +
                      quantity(recovered.records.size(), "record") +
                      (recovered.snapshot_index.value == 0 ? "" : " after a snapshot");
            }
            return text;
          },
          [&](const Arrived& arrived) {
            return "statement of type " + std::to_string(arrived.frame.type.value) + " of " +
                   instance_name(tables, arrived.frame.instance) + " by " +
                   principal_name(tables, arrived.frame.issuer) + " over the link from " +
                   principal_name(tables, arrived.from) + ", " +
                   std::to_string(arrived.frame.record.size()) + " bytes";
          },
          [&](const Dropped& dropped) {
            return "frame from " + principal_name(tables, dropped.from) +
                   " dropped: " + dropped.reason->name;
          },
          [&](const Request& request) {
            return "request to " + instance_name(tables, request.instance) + " on port " +
                   std::to_string(request.port.value) + ", " +
                   std::to_string(request.value.size()) + " bytes";
          },
          [&](const NodeTimerFired& fired) { return timer_name(tables, fired.key) + " fires"; },
          [&](const PeerRestarted& restarted) {
            return principal_name(tables, restarted.peer) + " restarted";
          },
          [&](const NodeMembershipChanged& change) {
            return "membership of " + instance_name(tables, change.instance) + " becomes epoch " +
                   std::to_string(change.membership->epoch.value);
          },
          [&](const Reload&) { return std::string{"reload of the deployment"}; },
      },
      input);
}

std::vector<std::string> describe_output(const Tables& tables, const NodeOutput& output) {
  std::vector<std::string> lines;
  for (const StoreChange& change : output.persists) {
    lines.push_back(std::string{persist_word(change.persist)} + " to the log of " +
                    instance_name(tables, change.instance));
  }
  for (const NodeOutput::Outgoing& outgoing : output.sends) {
    lines.push_back("send " + std::to_string(outgoing.frame.body.size()) + " bytes to " +
                    principal_name(tables, outgoing.to));
  }
  for (const NodeOutput::TimerChange& timer : output.timers) {
    lines.push_back(
        (timer.set ? "set " : "cancel ") + timer_name(tables, timer.key) +
        (timer.set ? " for " + milliseconds(timer.min) + " to " + milliseconds(timer.max) : ""));
  }
  for (const NodeOutput::Replied& reply : output.replies) {
    lines.push_back("reply of " + std::to_string(reply.value.size()) + " bytes by " +
                    instance_name(tables, reply.instance));
  }
  for (const NodeOutput::Decided& decided : output.decides) {
    lines.push_back("decide position " + std::to_string(decided.position) + " of " +
                    instance_name(tables, decided.instance));
  }
  for (const NodeOutput::Noted& noted : output.notes) {
    lines.push_back("note " + describe_note(named(noted)));
  }
  return lines;
}

std::string describe_note(const NamedNote& note) {
  std::string text{note.name};
  // Notes carry a fixed number of values; trailing zeros are mostly unused ones.
  std::size_t count = note.values.size();
  while (count > 0 && note.values[count - 1] == 0) --count;
  for (std::size_t i = 0; i < count; ++i) text += " " + std::to_string(note.values[i]);
  return text;
}

void ReplayedLife::RecordedChooser::begin(const std::vector<std::uint64_t>& chosen) {
  chosen_ = &chosen;
  next_ = 0;
  unfit_ = false;
}

std::uint64_t ReplayedLife::RecordedChooser::choose(InstanceId /*instance*/, std::uint64_t bound) {
  if (next_ < chosen_->size() && (*chosen_)[next_] < bound) return (*chosen_)[next_++];
  unfit_ = true;
  return 0;
}

Result<std::unique_ptr<ReplayedLife>> ReplayedLife::open(const Tables& tables, const Keys& keys,
                                                         TraceReader reader,
                                                         ResolveSettings resolve) {
  const TraceHeader& header = reader.header();
  if (header.deployment != tables.deployment.name ||
      header.principal.value >= tables.deployment.principals.size()) {
    return Error{ErrorCode::Configuration, "trace: expected one of deployment '" +
                                               tables.deployment.name + "', found '" +
                                               header.deployment + "'"};
  }
  Result<Reload> first = Reload{};
  if (resolve && !header.settings.empty()) first = resolve(header.principal, header.settings);
  if (!first) return first.error();
  const TraceHeader here = trace_header(first->tables ? *first->tables : tables, header.principal);
  for (const TraceHeader::Instance& instance : header.instances) {
    const bool is_here = std::any_of(
        here.instances.begin(), here.instances.end(), [&](const TraceHeader::Instance& one) {
          return one.name == instance.name && one.what == instance.what;
        });
    if (is_here) continue;
    return Error{ErrorCode::Configuration,
                 "trace: it was recorded with " + instance.name + ", " + instance.what +
                     ", which this deployment does not have; replay it with the deployment file "
                     "that it was recorded with"};
  }
  if (header.has_earlier_rules)
    first->tables =
        tables_with_earlier_guard(first->tables ? *first->tables : tables, first->tables);
  if (is_of_earlier_release(reader))
    first->tables =
        tables_of_earlier_release(first->tables ? *first->tables : tables, first->tables);
  return std::unique_ptr<ReplayedLife>{
      new ReplayedLife{tables, keys, std::move(reader), std::move(*first), std::move(resolve)}};
}

Result<bool> ReplayedLife::look() {
  Result<std::optional<TraceEvent>> next = reader_.next();
  if (!next) return next.error();
  if (!*next) return false;
  event_ = std::move(**next);
  const Tables& tables = node_.tables();
  const auto principals_count = static_cast<std::uint32_t>(tables.deployment.principals.size());
  input_ = decode_input(event_.input, principals_count);
  const std::uint64_t step = steps_ + 1;
  if (!input_) return unfit_trace(step, "its input cannot be decoded");
  if ((step == 1) != std::holds_alternative<Boot>(*input_)) {
    return unfit_trace(step, "expected a boot event at the beginning and nowhere else");
  }
  if (Boot* boot = std::get_if<Boot>(&*input_)) {
    // A trace of release 0.1.0 has no settings.
    bool& legacy = boot->legacy_dissemination;
    if (!with_settings({}, header().settings, &legacy)) legacy = true;
    match_recorded_runners(node_, event_);
  }
  if (Reload* reload = std::get_if<Reload>(&*input_)) {
    if (!resolve_) return unfit_trace(step, "it is a reload, which this command cannot replay");
    Result<Reload> resolved = resolve_(header().principal, reload->settings);
    if (!resolved) return unfit_trace(step, resolved.error().message);
    for (const auto& [instance, log] : reload->recovered) {
      if (node_.tables().deployment.program(instance) != nullptr &&
          node_.machine(instance) != nullptr)
        return unfit_trace(step, "it upgrades a program, and a trace holds only the first code");
    }
    resolved->recovered = std::move(reload->recovered);
    *reload = std::move(*resolved);
  }
  if (!fits(tables, node_, *input_)) {
    return unfit_trace(step, "it names an instance that this deployment does not have");
  }
  return true;
}

bool ReplayedLife::step() {
  chooser_.begin(event_.chosen);
  answer_as_recorded(node_, event_.notes);
  node_.step(*input_, output_);
  const bool same = digest_of(output_) == event_.output_digest;
  if (same && chooser_.followed()) {
    ++steps_;
    return true;
  }
  difference_ = {.step = steps_ + 1,
                 .at = event_.at,
                 .input = describe_input(node_.tables(), *input_),
                 .what = chooser_.followed() ? "the output has a different digest"
                                             : "its random choices differ from the recorded ones",
                 .replayed = describe_output(node_.tables(), output_)};
  for (const NamedNote& note : event_.notes) {
    difference_->recorded.push_back("note " + describe_note(note));
  }
  return false;
}

Result<ReplayReport> replay(const Tables& tables, const Keys& keys, TraceReader reader,
                            const ReplayListener& listener, const ResolveSettings& resolve) {
  const Result<std::unique_ptr<ReplayedLife>> opened =
      ReplayedLife::open(tables, keys, std::move(reader), resolve);
  if (!opened) return opened.error();
  ReplayedLife& life = **opened;
  while (true) {
    const Result<bool> more = life.look();
    if (!more) return more.error();
    if (!*more || !life.step()) break;
    if (listener) listener(life.at(), life.input(), life.output());
  }
  return ReplayReport{.steps = life.steps(), .torn = life.torn(), .difference = life.difference()};
}

}  // namespace parley
