// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/ado/clients.h"

#include <algorithm>

#include "apps/lab/example_methods.h"
#include "apps/lab/world/workload.h"
#include "apps/lang/dapp/notes.h"

namespace parley {
namespace {

constexpr std::uint32_t ado_calls_max = 12;  ///< Of one client, besides the one after the healing.
constexpr std::uint32_t ado_attempts_max = 8;
constexpr std::uint32_t ado_rest_ticks_max = 100;
constexpr std::size_t ado_configurations_max = 50'000;

/// In the lower half of a request. Callers have no high bit there, and processes have bit 31.
constexpr std::uint32_t ado_client_bit = 1U << 30;

}  // namespace

AdoClients::AdoClients(World& world, const Tables& tables, const std::vector<AdoTarget>& targets,
                       const Plan& plan, std::uint64_t seed, const PrincipalSet& faulty,
                       std::string why_off)
    : world_(world),
      tables_(tables),
      tick_(plan.tick),
      prng_(seed ^ 0x64617070),
      uses_ids_(prng_.below(2) == 0),
      is_impatient_(prng_.below(4) == 0),
      why_off_(std::move(why_off)) {
  for (const AdoTarget& target : targets) {
    subjects_.push_back({.target = &target, .nodes = (target.hosts - faulty).members()});
    subjects_.back().outcomes.resize(target.codec->signatures().size());
  }
  for (const WorkloadPlan& workload : plan.workloads) {
    if (workload.uses_port()) continue;
    for (const std::size_t subject : targets_of(workload, targets)) {
      subjects_[subject].is_used = true;
      // Callers serve the 'submit' workload of an object.
      if (targets[subject].code != nullptr || workload.asking == Asking::Call) {
        add_clients(workload, plan, subject);
      }
    }
  }
  for (Subject& subject : subjects_) {
    subject.why_not = why_unchecked(subject);
    const ado::DApp* view = subject.target->view;
    if (subject.why_not.empty() && view != nullptr && !view->properties.empty()) {
      subject.watch.emplace(tables, *subject.target);
    }
  }
}

void AdoClients::add_clients(const WorkloadPlan& workload, const Plan& plan, std::size_t subject) {
  const AdoTarget& target = *subjects_[subject].target;
  const std::vector<PrincipalId>& nodes = subjects_[subject].nodes;
  const bool follows_test = workload.methods.empty() && !target.tests.empty();
  const auto* scripts = follows_test ? &target.tests[prng_.below(target.tests.size())] : nullptr;
  const std::vector<std::string> methods =
      workload.methods.empty() ? target.codec->examples() : workload.methods;
  if (nodes.empty() || methods.empty()) return;
  const std::uint32_t end = std::max(workload.ticks.from, last_arrival(workload, plan, prng_));
  for (std::uint32_t i = 0; i < workload.clients; ++i) {
    clients_.push_back({.subject = subject,
                        .script = follows_test ? &(*scripts)[i % scripts->size()] : nullptr,
                        .methods = methods,
                        .name = new_name(),
                        .node = nodes[prng_.below(nodes.size())],
                        .comes = tick_ * prng_.between(workload.ticks.from, end),
                        .calls_left = 1 + static_cast<std::uint32_t>(prng_.below(ado_calls_max))});
  }
}

std::string AdoClients::why_unchecked(const Subject& subject) const {
  const AdoTarget& target = *subject.target;
  if (!why_off_.empty()) return why_off_;
  for (const Subject& other : subjects_) {
    if (&other == &subject || !other.is_used || !share_an_object(target, *other.target)) continue;
    return "it shares an object with '" + other.target->name +
           (subject.is_used ? "', which is called too" : "', which is called instead");
  }
  if (!subject.is_used) return "no [[workload]] names it";
  if (target.code == nullptr || target.code->binding().ambiguous_constant.empty()) return {};
  return "its objects have different values of " + target.code->binding().ambiguous_constant;
}

void AdoClients::begin() {
  for (std::uint32_t i = 0; i < clients_.size(); ++i) {
    world_.alarm(clients_[i].comes, Alarm{.owner = Alarm::Owner::AdoClients, .detail = i}.token());
  }
}

void AdoClients::add_calls() {
  for (std::uint32_t i = 0; i < clients_.size(); ++i) {
    Client& client = clients_[i];
    // A longer history might be too hard to decide.
    const bool is_judged = subjects_[client.subject].target->specification != nullptr;
    if (client.calls_left > 0 || client.pending || (is_judged && client.calls >= 2 * ado_calls_max))
      continue;
    client.calls_left = 1;
    call_later(i);
  }
}

void AdoClients::on_healed() {
  healed_ = true;
  for (std::uint32_t i = 0; i < clients_.size(); ++i) {
    if (clients_[i].calls_left == 0 && !clients_[i].pending) call_later(i);
  }
}

void AdoClients::call_later(std::uint32_t index) {
  world_.alarm(world_.now() + tick_ * prng_.between(1, ado_rest_ticks_max),
               Alarm{.owner = Alarm::Owner::AdoClients, .detail = index}.token());
}

/// After the healing, clients avoid a node that has lost data, as they would one that is not ready.
bool AdoClients::can_serve(const Subject& subject, PrincipalId node) const {
  const Node* kernel = world_.kernel(node);
  if (kernel == nullptr) return false;
  for (const std::vector<InstanceId>& objects : subject.target->objects) {
    for (const InstanceId object : objects) {
      if (healed_ && kernel->participation(object) != Participation::Voting) return false;
    }
  }
  return true;
}

void AdoClients::call(std::uint32_t index) {
  Client& client = clients_[index];
  const Subject& subject = subjects_[client.subject];
  if (client.waiting || client.done || (!client.pending && client.calls_left == 0 && !healed_)) {
    return;
  }
  if (!can_serve(subject, client.node)) {
    client.node = subject.nodes[prng_.below(subject.nodes.size())];
    return call_later(index);
  }
  const AdoOperation& operation = client.pending ? *client.pending : begin_call(client);
  Call request{.timeout = draw_timeout(),
               .method = subject.target->codec->encode_call(operation.call)};
  if (client.has_id) {
    request.id = ClientCallId{.client = to_bytes(client.name), .sequence = client.calls};
  }
  ++client.attempts;
  client.waiting = true;
  const RequestId id{(std::uint64_t{++client.requests} << 32) | ado_client_bit | index};
  if (route_) return route_(client.node, subject.target->instance, id, encode_call(request));
  world_.submit(client.node, subject.target->instance, id, port_call,
                SharedBytes{encode_call(request)});
}

const AdoOperation& AdoClients::begin_call(Client& client) {
  ado::DecodedCall call = next_call(client);
  call.values.front() = mommie::Value::text(client.name);
  const dapp::Code* code = subjects_[client.subject].target->code;
  client.has_id = uses_ids_ && code != nullptr && code->why_no_id(call.index).empty();
  client.attempts = 0;
  client.in_doubt = false;
  client.began_healed = healed_;
  ++client.calls;
  if (client.calls_left > 0) --client.calls_left;
  return client.pending.emplace(AdoOperation{.call = std::move(call), .begin = ++events_});
}

ado::DecodedCall AdoClients::next_call(Client& client) {
  if (client.script != nullptr) return (*client.script)[client.calls % client.script->size()];
  const ado::CallCodec& codec = *subjects_[client.subject].target->codec;
  const std::string& words = client.methods[prng_.below(client.methods.size())];
  // A plan is checked with the number 1. A higher one may be outside of a parameter's range.
  for (const std::size_t number : {events_ + 1, std::size_t{1}}) {
    auto call = codec.decode_call(codec.parse_text(numbered(words, number)).method);
    if (call) return *std::move(call);
  }
  PARLEY_ASSERT(false && "the plan and the codec's examples are valid");
  return {};
}

Duration AdoClients::draw_timeout() {
  const std::int64_t ticks = healed_ ? 10'000 : is_impatient_ ? prng_.between(20, 1'000) : 5'000;
  return std::clamp(tick_ * ticks, call_timeout_min, call_timeout_max);
}

void AdoClients::on_reply(const NodeOutput::Replied& reply) {
  const std::uint32_t index = static_cast<std::uint32_t>(reply.request.value) ^ ado_client_bit;
  if (index >= clients_.size()) return;
  if (!clients_[index].waiting || reply.request.value >> 32 != clients_[index].requests) return;
  on_result(index, decode_result(reply.value).value_or(CallResult{CallResultKind::Unknown}));
}

void AdoClients::on_crashed(PrincipalId node) {
  for (std::uint32_t i = 0; i < clients_.size(); ++i) {
    if (clients_[i].waiting && clients_[i].node == node) on_result(i, {CallResultKind::Unknown});
  }
}

void AdoClients::on_result(std::uint32_t index, const CallResult& result) {
  Client& client = clients_[index];
  const std::vector<PrincipalId>& nodes = subjects_[client.subject].nodes;
  const bool is_final = result.kind == CallResultKind::Ok || result.kind == CallResultKind::Refused;
  client.waiting = false;
  client.in_doubt = !is_final && (client.in_doubt || result.kind == CallResultKind::Unknown);
  if (result.kind == CallResultKind::IdUnsupported && !client.in_doubt) {
    client.has_id = false;  // The cluster has not yet agreed on a version with ids.
  } else if (!client.in_doubt) {
    end_call(client, result);
  } else if (!client.has_id || client.attempts >= ado_attempts_max) {
    end_call(client, {CallResultKind::Unknown});
  }
  if (!is_final || prng_.below(4) == 0) client.node = nodes[prng_.below(nodes.size())];
  if (!client.done) call_later(index);
}

void AdoClients::end_call(Client& client, const CallResult& result) {
  Subject& subject = subjects_[client.subject];
  AdoOperation operation = std::exchange(client.pending, std::nullopt).value_or(AdoOperation{});
  CallOutcomes& outcomes = subject.outcomes[operation.call.index];
  bool has_finished = true;
  if (result.kind == CallResultKind::Ok) {
    ++outcomes.ok;
    const auto decoded = subject.target->codec->decode_result(result.value);
    if (decoded) operation.result = decoded->value;
    operation.end = ++events_;
    subject.operations.push_back(std::move(operation));
  } else if (result.kind == CallResultKind::Refused) {
    ++outcomes.refused;
  } else if (result.kind == CallResultKind::Unknown) {
    ++outcomes.unknown;
    subject.operations.push_back(std::move(operation));
    client.name = new_name();
    if (!client.began_healed && subject.target->code != nullptr) subject.has_crash = true;
    has_finished = subject.has_crash;
  } else {
    ++outcomes.not_applied;
    has_finished = false;
  }
  client.done = has_finished && client.began_healed && client.calls_left == 0;
  if (client.done) ++done_count_;
}

std::optional<Violation> AdoClients::on_durable(const NodeOutput& output) {
  for (const auto& [instance, note] : output.notes) {
    if (note.declaration != &dapp::notes::undefined &&
        note.declaration != &dapp::notes::step_limit) {
      continue;
    }
    return Violation{"procedure_defined",
                     tables_.instance(instance)->name + ": " +
                         dapp::code_of(tables_.deployment, instance)->describe_error(note)};
  }
  for (Subject& subject : subjects_) {
    if (!subject.watch) continue;
    if (std::optional<Violation> violation = subject.watch->on_durable(output)) return violation;
  }
  return std::nullopt;
}

std::string AdoClients::unfinished() const {
  std::string list;
  for (const Client& client : clients_) {
    if (client.done) continue;
    list.append(list.empty() ? "client " : ", client ").append(client.name);
    list.append(" of ").append(subjects_[client.subject].target->name);
  }
  return list;
}

std::optional<Violation> AdoClients::finish(std::vector<CheckTally>& tallies, CallCounts& counts) {
  for (Client& client : clients_) {
    if (client.pending) end_call(client, {CallResultKind::Unknown});
  }
  std::optional<Violation> first;
  for (const Subject& subject : subjects_) {
    const AdoTarget& target = *subject.target;
    // The DApp reports on its parts.
    if (!subject.is_used && target.code == nullptr) continue;
    for (std::size_t i = 0; i < subject.outcomes.size(); ++i) {
      if (subject.outcomes[i] == CallOutcomes{}) continue;
      counts[target.name + '.' + target.codec->signatures()[i].name] += subject.outcomes[i];
    }
    std::optional<Violation> violation = check_history(subject, tallies);
    if (!first) first = std::move(violation);
    if (target.view == nullptr) {
      tallies.push_back({.instance = target.name,
                         .name = "its INVARIANTs, if it has any",
                         .why_not = "the source has no TEST OF " + target.specification->name});
      continue;
    }
    const std::vector<CheckTally> properties =
        subject.watch ? subject.watch->tallies() : unevaluated_properties(target, subject.why_not);
    tallies.insert(tallies.end(), properties.begin(), properties.end());
  }
  return first;
}

std::optional<Violation> AdoClients::check_history(const Subject& subject,
                                                   std::vector<CheckTally>& tallies) const {
  const AdoTarget& target = *subject.target;
  const char* name = target.code == nullptr ? "linearizable" : "REFINES";
  CheckTally& tally = tallies.emplace_back(CheckTally{.instance = target.name,
                                                      .name = name,
                                                      .unit = "successful call",
                                                      .why_not = subject.why_not});
  if (target.specification == nullptr) tally.why_not = "the DApp declares none";
  if (!tally.why_not.empty()) return std::nullopt;
  const AdoVerdict found = check_linearizable(target, subject.operations, ado_configurations_max);
  if (found.verdict == history::Verdict::Undecided) {
    tally.runs_undecided = 1;
    tally.why_not = "the history was too hard to decide";
    return std::nullopt;
  }
  tally.why_not = "no call succeeded";
  for (const CallOutcomes& outcomes : subject.outcomes) tally.evaluations += outcomes.ok;
  if (found.verdict == history::Verdict::Linearizable) return std::nullopt;
  return Violation{name, target.name + ": " + found.explanation};
}

}  // namespace parley
