// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/world/callers.h"

#include <algorithm>

#include "apps/lab/ado/target.h"
#include "apps/lab/example_methods.h"
#include "apps/lab/world/workload.h"

namespace parley {
namespace {

constexpr std::uint32_t retry_ticks_max = 20;
constexpr std::uint64_t runs_per_shared_node = 4;
constexpr std::uint32_t pause_ticks_max = 8;

/// The method in the object's words, or, if it has none for it, as bytes.
Bytes method_bytes(const Object& object, const std::string& words, std::size_t number) {
  const std::string method = numbered(words, number);
  return object.parse_method(method).value_or(to_bytes(method));
}

/// What to ask of an object when the plan does not say: every third caller reads, the
/// others write, by its own examples. One without any is sent bytes that it will refuse
/// alike everywhere, which is as good to agree on.
Bytes default_method(const Object& object, const ExampleMethods& examples, std::size_t number) {
  const bool reads = number % 3 == 2 && !examples.reads.empty();
  const std::vector<std::string>& words = reads ? examples.reads : examples.writes;
  if (words.empty()) return to_bytes("caller-" + std::to_string(number));
  return method_bytes(object, words[(number - number / 3) % words.size()], number);
}

}  // namespace

Callers::Callers(World& world, const Tables& tables, const Plan& plan, std::uint64_t seed,
                 PrincipalSet faulty)
    : world_(world),
      tables_(tables),
      faulty_(std::move(faulty)),
      tick_(plan.tick),
      prng_(seed ^ 0x63616C6C),
      pauses_(seed ^ 0x70617573),
      shares_node_(pauses_.below(runs_per_shared_node) == 0) {
  for (const WorkloadPlan& workload : plan.workloads) {
    for (const std::size_t object : objects_of(workload, tables.deployment)) {
      if (serve(workload, tables, object)) add_workload(workload, plan, object);
    }
  }
  find_shared_methods();
}

bool Callers::serve(const WorkloadPlan& workload, const Tables& tables, std::size_t object) {
  if (workload.asking == Asking::Call && ado_definition_of(tables, object) != nullptr) return false;
  return !is_called(workload, tables.deployment.objects[object]);
}

void Callers::find_shared_methods() {
  for (Caller& caller : callers_) {
    const auto same = [&](const Caller& other) {
      return &other != &caller && other.object == caller.object &&
             other.client.method() == caller.client.method();
    };
    caller.shared = std::any_of(callers_.begin(), callers_.end(), same);
  }
}

void Callers::add_workload(const WorkloadPlan& workload, const Plan& plan, std::size_t object) {
  const Object& initial = *tables_.objects[object];
  const ExampleMethods examples = examples_of(initial);
  const std::uint32_t end = last_arrival(workload, plan, prng_);
  for (std::uint32_t i = 0; i < workload.clients; ++i) {
    const std::size_t number = callers_.size();
    Bytes method =
        workload.methods.empty()
            ? default_method(initial, examples, number)
            : method_bytes(initial, workload.methods[i % workload.methods.size()], number);
    const PrincipalId node = draw_member(object);
    const auto comes = prng_.between(workload.ticks.from, std::max(workload.ticks.from, end));
    PullCall pull{.partition = initial.partition(method).value_or(Bytes{})};
    callers_.push_back({.client = ObjectClient{std::move(method), UINT32_MAX, std::move(pull)},
                        .object = object,
                        .node = node,
                        .comes = tick_ * comes});
    if (shares_node_ && i == 1) share_node(callers_[number - 1], callers_[number]);
  }
}

PrincipalId Callers::draw_member(std::size_t object) {
  const ObjectEntry& entry = tables_.deployment.objects[object];
  const auto members = serving_nodes(entry, entry.membership.members, faulty_);
  return members[prng_.below(members.size())];
}

void Callers::share_node(Caller& first, Caller& second) {
  second.node = first.node;
  second.comes = first.comes;
  first.pauses = true;
  second.pauses = true;
}

void Callers::begin() {
  for (std::uint32_t i = 0; i < callers_.size(); ++i) call_at(callers_[i].comes, i);
}

void Callers::call_at(Duration at, std::uint32_t index) {
  world_.alarm(at, Alarm{.owner = Alarm::Owner::Callers, .detail = index}.token());
}

void Callers::call(std::uint32_t index) {
  Caller& caller = callers_[index];
  caller.here = true;
  if (!world_.alive(caller.node)) return;  // on_booted calls again.
  std::optional<ObjectClient::Call> next = caller.client.next();
  if (!next) return;
  const RequestId request{(std::uint64_t{++caller.calls} << 32) | index};
  world_.submit(caller.node, tables_.deployment.objects[caller.object].instance, request,
                next->port, SharedBytes{next->value});
}

std::optional<Callers::Pushed> Callers::on_reply(const NodeOutput::Replied& reply) {
  const auto index = static_cast<std::uint32_t>(reply.request.value);
  if (index >= callers_.size()) return std::nullopt;
  Caller& caller = callers_[index];
  if (reply.request.value >> 32 != caller.calls || !caller.client.waiting()) return std::nullopt;
  caller.client.on_reply(reply.value);
  if (caller.client.done()) {
    ++done_count_;
    std::optional<Outcome> result = caller.client.result();
    if (result->kind != OutcomeKind::Ok) return std::nullopt;
    return Pushed{tables_.deployment.objects[caller.object].instance, caller.object,
                  caller.client.method(), std::move(result->value)};
  }
  // Who would serve the call at once is asked next.
  const std::optional<Outcome> outcome = decode_outcome(reply.value);
  if (outcome && outcome->owner && !faulty_.contains(*outcome->owner)) {
    caller.node = *outcome->owner;
  } else if (outcome && outcome->kind == OutcomeKind::NoQuorum) {
    caller.node = draw_member(caller.object);
  }
  // A failure is tried again after a while, or two callers would go on outbidding each other.
  if (caller.client.pulling()) {
    call_at(world_.now() + tick_ * prng_.between(1, retry_ticks_max), index);
  } else if (caller.pauses) {
    call_at(world_.now() + tick_ * pauses_.between(0, pause_ticks_max), index);
  } else {
    call(index);
  }
  return std::nullopt;
}

void Callers::on_crashed(PrincipalId node) {
  for (Caller& caller : callers_) {
    if (caller.node == node) caller.client.on_lost();
  }
}

void Callers::on_booted(PrincipalId node) {
  for (std::uint32_t i = 0; i < callers_.size(); ++i) {
    if (callers_[i].node == node && callers_[i].here) call(i);
  }
}

void Callers::on_decided(InstanceId instance, ByteView method) {
  for (Caller& caller : callers_) {
    if (tables_.deployment.objects[caller.object].instance != instance) continue;
    caller.decided = caller.decided || equal(caller.client.method(), method);
  }
}

std::optional<std::string> Callers::refused_yet_decided() const {
  for (std::size_t i = 0; i < callers_.size(); ++i) {
    const Caller& caller = callers_[i];
    if (caller.shared || !caller.decided || caller.client.perhaps_pushed()) continue;
    return name_of(i) + ": expected the method never to be decided, because every push of it was " +
           "refused, but it was decided";
  }
  return std::nullopt;
}

std::string Callers::name_of(std::size_t caller) const {
  return "caller " + std::to_string(caller) + " at " +
         tables_.deployment.principals[callers_[caller].node.value].name;
}

std::string Callers::unfinished() const {
  std::string list;
  for (std::size_t i = 0; i < callers_.size(); ++i) {
    if (callers_[i].client.done()) continue;
    if (!list.empty()) list += ", ";
    list += name_of(i);
  }
  return list;
}

}  // namespace parley
