// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/world/processes.h"

#include <algorithm>

#include "apps/lab/world/workload.h"
#include "apps/service/data_commands.h"
#include "apps/text/numbered.h"
#include "core/objects/session_object.h"

namespace parley {
namespace {

using history::EventType;

constexpr std::uint32_t calls_max = 6;  ///< Of one process, before the healing.
constexpr std::uint32_t rest_ticks_max = 40;
constexpr std::uint32_t timeout_ticks_min = 20;
constexpr std::uint32_t timeout_ticks_max = 1'000;
constexpr std::uint32_t attempts_max = 3;

/// Requests with this bit are of processes.
constexpr std::uint32_t process_bit = 1u << 31;

/// A history that takes more than that is left undecided.
constexpr std::uint64_t configurations_max = 100'000;
constexpr std::uint64_t judge_memory_max = std::uint64_t{1} << 28;

/// The object as callers see it: what remembers their calls is the engine's matter.
const Object& inner_of(const Object& replicated) {
  const auto* remembering = dynamic_cast<const SessionObject*>(&replicated);
  return remembering == nullptr ? replicated : remembering->inner();
}

std::string in_words(const history::Operation& operation) {
  const history::Event& asked = operation.invoke;
  std::string text = "process " + std::to_string(asked.process) + " " + asked.f;
  if (asked.key) text += " " + history::as_json(*asked.key);
  if (asked.value) text += " " + history::as_json(*asked.value);
  text += " from " + std::to_string(operation.begin);
  if (!operation.answer) return text + " onwards, without a response";
  text += " to " + std::to_string(operation.end);
  if (operation.answer->value) text += ": " + history::as_json(*operation.answer->value);
  return text;
}

}  // namespace

Processes::Processes(World& world, const Tables& tables, const Plan& plan, std::uint64_t seed,
                     PrincipalSet faulty)
    : world_(world),
      tables_(tables),
      faulty_(std::move(faulty)),
      tick_(plan.tick),
      prng_(seed ^ 0x70726F63) {
  for (const WorkloadPlan& workload : plan.workloads) {
    for (const std::size_t object : objects_of(workload, tables.deployment)) {
      if (is_called(workload, tables.deployment.objects[object])) {
        add_workload(workload, plan, object);
      }
    }
  }
}

void Processes::add_workload(const WorkloadPlan& workload, const Plan& plan, std::size_t object) {
  const ObjectEntry& entry = tables_.deployment.objects[object];
  const history::Dialect* dialect = history::dialect_of(entry.object.name, workload.variant);
  const std::shared_ptr<Object> initial = inner_of(*tables_.objects[object]).clone();
  if (!workload.variant.empty()) initial->set_cluster_version(cluster_version_supported);
  std::vector<std::string> methods = workload.methods;
  if (methods.empty()) methods.assign(dialect->methods.begin(), dialect->methods.end());
  const std::uint32_t end = last_arrival(workload, plan, prng_);
  for (std::uint32_t i = 0; i < workload.clients; ++i) {
    const auto comes = prng_.between(workload.ticks.from, std::max(workload.ticks.from, end));
    processes_.push_back({.object = object,
                          .initial = initial,
                          .dialect = dialect,
                          .methods = methods,
                          .node = draw_node(object),
                          .comes = tick_ * comes,
                          .calls_left = 1 + static_cast<std::uint32_t>(prng_.below(calls_max))});
  }
}

/// One that is a member or may become one.
PrincipalId Processes::draw_node(std::size_t object) {
  const ObjectEntry& entry = tables_.deployment.objects[object];
  const std::vector<PrincipalId> nodes =
      serving_nodes(entry, entry.membership.members | entry.standby, faulty_);
  return nodes[prng_.below(nodes.size())];
}

void Processes::begin() {
  for (std::uint32_t i = 0; i < processes_.size(); ++i) {
    world_.alarm(processes_[i].comes, Alarm{.owner = Alarm::Owner::Processes, .detail = i}.token());
  }
}

void Processes::on_healed() {
  healed_ = true;
  for (std::uint32_t i = 0; i < processes_.size(); ++i) {
    if (processes_[i].calls_left == 0 && !processes_[i].waiting) call_later(i);
  }
}

void Processes::call_later(std::uint32_t index) {
  const Duration rest = route_ == nullptr ? tick_ * prng_.between(0, rest_ticks_max)
                                          : Duration{prng_.between(0, route_->rest_max().count())};
  world_.alarm(world_.now() + rest,
               Alarm{.owner = Alarm::Owner::Processes, .detail = index}.token());
}

/// Effect: the process makes its next call, unless it waits or has no more to make.
void Processes::call(std::uint32_t index) {
  Process& process = processes_[index];
  if (process.waiting || process.done || (process.calls_left == 0 && !healed_)) return;
  if (route_ == nullptr && !world_.alive(process.node)) {
    process.node = draw_node(process.object);
    return call_later(index);
  }
  if (!send(index, next_call(process))) return call_later(index);
  process.asked.process = index;
  process.asked.type = EventType::Invoke;
  process.asked.time = world_.now().count();
  histories_[process.object] += history::as_json_line(process.asked);
  process.waiting = true;
  if (process.calls_left > 0 && (route_ == nullptr || healed_)) --process.calls_left;
}

bool Processes::send(std::uint32_t index, Call call) {
  Process& process = processes_[index];
  const InstanceId object = tables_.deployment.objects[process.object].instance;
  if (route_ != nullptr) {
    // A long history with many unknown outcomes would be too hard to decide.
    call.timeout = std::min<Duration>(8 * call.timeout, call_timeout_max);
    const auto node =
        route_->submit(object, call, std::bind_front(&Processes::on_result, this, index));
    process.node = node.value_or(process.node);
    return node.has_value();
  }
  const RequestId request{(std::uint64_t{++process.calls} << 32) | process_bit | index};
  world_.submit(process.node, object, request, port_call, SharedBytes{encode_call(call)});
  return true;
}

/// Effect: process.asked says what is asked.
Call Processes::next_call(Process& process) {
  const std::string words =
      numbered(process.methods[prng_.below(process.methods.size())], ++methods_made_);
  Call call;
  call.method = *process.initial->parse_method(words);
  call.timeout = tick_ * prng_.between(timeout_ticks_min, timeout_ticks_max);
  const bool reads = process.initial->reads_only(call.method);
  draw_mode(call, reads);
  process.is_raw_read = reads && call.mode != CallMode::AtLeastOnce;
  process.asked = *process.dialect->asked(words);
  return call;
}

/// Effect: any mode under which what changes the object happens once at most.
void Processes::draw_mode(Call& call, bool reads) {
  const auto mode = static_cast<CallMode>(prng_.below(4));
  call.mode = mode == CallMode::AtLeastOnce && !reads ? CallMode::ExactlyOnce : mode;
  if (mode != CallMode::Retry) return;
  call.attempts = reads ? 1 + static_cast<std::uint32_t>(prng_.below(attempts_max)) : 1;
}

void Processes::on_reply(const NodeOutput::Replied& reply) {
  const auto low = static_cast<std::uint32_t>(reply.request.value);
  const std::uint32_t index = low & ~process_bit;
  if ((low & process_bit) == 0 || index >= processes_.size()) return;
  const Process& process = processes_[index];
  if (!process.waiting || reply.request.value >> 32 != process.calls) return;
  on_result(index, reply.value);
}

void Processes::on_result(std::uint32_t index, ByteView encoded) {
  const Process& process = processes_[index];
  const std::optional<CallResult> result = decode_result(encoded);
  if (!result || result->kind == CallResultKind::Unknown) return end_call(index, EventType::Info);
  if (result->kind != CallResultKind::Ok) return end_call(index, EventType::Fail);
  if (process.is_raw_read && resp::wants_tick(result->value))
    return end_call(index, EventType::Fail);
  const std::string described = process.initial->describe(result->value);
  const auto is_too_early = process.dialect->is_too_early;
  if (is_too_early != nullptr && is_too_early(described)) return end_call(index, EventType::Fail);
  end_call(index, EventType::Ok, process.dialect->told(process.asked, described));
}

void Processes::on_crashed(PrincipalId node) {
  for (std::uint32_t i = 0; i < processes_.size(); ++i) {
    if (processes_[i].waiting && processes_[i].node == node) end_call(i, EventType::Info);
  }
}

void Processes::end_call(std::uint32_t index, EventType type, std::optional<history::Value> value) {
  Process& process = processes_[index];
  process.waiting = false;
  history::Event event = process.asked;
  event.type = type;
  event.value = std::move(value);
  event.time = world_.now().count();
  histories_[process.object] += history::as_json_line(event);
  if (type == EventType::Ok && healed_ && process.calls_left == 0) {
    process.done = true;
    ++done_count_;
    return;
  }
  // Whoever was disappointed asks another node as often as not.
  if (prng_.below(type == EventType::Ok ? 4 : 2) == 0) process.node = draw_node(process.object);
  call_later(index);
}

Processes::Judged Processes::judge() const {
  Judged judged;
  for (const auto& [object, lines] : histories_) {
    const ObjectEntry& entry = tables_.deployment.objects[object];
    Diagnostics faults;
    history::Reader reader{faults};
    reader.feed(lines);
    const history::History told = reader.finish();
    const Process& caller = *std::ranges::find(processes_, object, &Process::object);
    history::Problem problem = history::understand(told, caller.dialect->model, faults);
    PARLEY_ASSERT(!faults.has_errors() && "the simulator's history");
    const history::Judgement judgement = history::check(
        problem, {.configurations_max = configurations_max, .memory_max = judge_memory_max});
    judged.undecided += judgement.partitions_undecided;
    if (!judgement.counterexample || judged.violation) continue;
    std::string message =
        entry.name + ": the history is not linearizable; no order explains these calls";
    for (const std::size_t operation : judgement.counterexample->minimal) {
      message += "; " + in_words(told.operations[operation]);
    }
    judged.violation = Violation{"linearizable", std::move(message)};
  }
  return judged;
}

std::string Processes::unfinished() const {
  std::string list;
  for (std::size_t i = 0; i < processes_.size(); ++i) {
    if (processes_[i].done) continue;
    list += (list.empty() ? "process " : ", process ") + std::to_string(i);
    if (route_ == nullptr)
      list += " at " + tables_.deployment.principals[processes_[i].node.value].name;
  }
  return list;
}

}  // namespace parley
