// SPDX-License-Identifier: Apache-2.0
#include "apps/libraries/node/local_port.h"

#include <algorithm>
#include <utility>

#include "apps/host/os/entropy.h"
#include "apps/kv/reply_encoder.h"
#include "apps/libraries/client/resp.h"
#include "apps/libraries/node/object_adapter.h"
#include "apps/service/handovers.h"

namespace parley::node {
namespace {

constexpr Duration watch_poll_interval = 10ms;
constexpr Duration watch_read_timeout = 10s;
/// About what a queued output takes besides its arguments.
constexpr std::size_t output_overhead_bytes = 256;

CallReply input_reply(const std::optional<SharedBytes>& value) {
  if (!value) {
    return {CallStatus::Unknown, {}, "no transition has consumed the input yet; one still may"};
  }
  const auto reason = [&](const char* otherwise) {
    return value->size() > 1 ? std::string{text_of(value->view().subspan(1))} : otherwise;
  };
  switch (static_cast<InputAnswer>(value->empty() ? 0xFF : value->view().front())) {
    case InputAnswer::Taken:
      return {CallStatus::Ok};
    case InputAnswer::Malformed:
      return {CallStatus::BadRequest, {}, reason("the input is malformed or too large")};
    case InputAnswer::Refused:
      return {CallStatus::NotApplied,
              {},
              reason("too many inputs are waiting, or the KNOWN set is full")};
  }
  return {CallStatus::Unknown, {}, "the program's reply is malformed"};
}

}  // namespace

PendingReply::~PendingReply() {
  fail(sent_ ? CallStatus::Unknown : CallStatus::NotApplied, "the node stopped");
}

void PendingReply::finish(CallReply reply) {
  if (deliver_) std::exchange(deliver_, nullptr)(std::move(reply));
}

void PendingReply::fail(CallStatus status, std::string error) {
  finish({.status = status, .error = std::move(error)});
}

LocalPort::LocalPort(NodeRuntime& runtime, CallbackQueue& callbacks,
                     const std::function<void(const Output&)>& on_output)
    : runtime_(runtime),
      callbacks_(callbacks),
      parts_(runtime.parts()),
      name_(parts_.tables.deployment.principals[parts_.self.value].name),
      watch_timer_(parts_.loop, [this] { check_watches(); }) {
  if (!on_output) return;
  runtime.programs().listen([this, &on_output](const NodeOutput::Told& told) {
    NamedArguments decoded = runtime_.programs().decode_output(told);
    Output output{name_, parts_.tables.instance(told.instance)->name, std::move(decoded.name),
                  std::move(decoded.arguments)};
    callbacks_.push([&on_output, kept = std::move(output)] { on_output(kept); },
                    told.value.size() + output_overhead_bytes);
  });
}

/// The lowest one, so that calls that do not overlap have the same CALLER.
std::size_t LocalPort::take_caller() {
  if (free_callers_.empty()) {
    free_callers_.insert(callers_.size());
    callers_.emplace_back();
  }
  const std::size_t caller = free_callers_.extract(free_callers_.begin()).value();
  if (callers_[caller].empty()) callers_[caller] = name_ + '/' + std::to_string(random_number());
  return caller;
}

void LocalPort::call(InstanceId instance, const std::vector<std::string>& words,
                     const SharedReply& reply) {
  instance = parts_.objects.serving(instance);
  const LocalCall local{take_caller(), reply};
  const resp::CallTarget& target = parts_.objects.target(instance);
  const resp::CallTarget::Method method = target.parse(words, callers_[local.caller]);
  if (!method.error.empty()) {
    return finish(local, {.status = CallStatus::BadRequest, .error = method.error});
  }
  if (!parts_.service.running()) {
    return finish(local, {.status = CallStatus::NotApplied, .error = "the node is stopping"});
  }
  const Duration left = std::clamp<Duration>(reply->time_left(), {}, call_timeout_max);
  reply->mark_sent();
  parts_.objects.submit(
      {.instance = instance,
       .value = encode_call(target.call_of(method, left)),
       .takes_large_reply = method.reply_bytes_max.value_or(0) > resp::scalar_reply_bytes},
      [this, local, &target, reads = method.reads](const ServiceAnswer& answer) {
        const auto result = answer.value ? decode_result(*answer.value) : std::nullopt;
        const bool lacks_memory = result && result->kind == CallResultKind::NotSupported &&
                                  text_of(result->value).starts_with("OOM ");
        std::string bytes;
        resp::append_reply(bytes,
                           lacks_memory ? resp::failure(std::string{text_of(result->value)})
                                        : target.reply_of(result, reads, /*has_id=*/false),
                           resp::Protocol::Resp2);
        finish(local, client::reply_of(std::move(bytes)));
      });
}

void LocalPort::finish(const LocalCall& call, CallReply reply) {
  // A procedure may still be running under this CALLER.
  if (reply.status == CallStatus::Unknown) callers_[call.caller].clear();
  free_callers_.insert(call.caller);
  call.reply->finish(std::move(reply));
}

void LocalPort::submit(InstanceId program, const NamedArguments& input, const SharedReply& reply) {
  const auto encoded = runtime_.programs().encode_input(program, input);
  if (!encoded) return reply->fail(CallStatus::BadRequest, encoded.error().message);
  if (!parts_.service.running()) return reply->fail(CallStatus::NotApplied, "the node is stopping");
  const Duration left = reply->time_left();
  if (left <= Duration{}) return reply->fail(CallStatus::NotApplied, "the node was too busy");
  reply->mark_sent();
  parts_.driver.request(program, encoded->port, encoded->arguments, left,
                        [reply](const auto& value) { reply->finish(input_reply(value)); });
}

std::optional<std::string> LocalPort::leader(InstanceId object) const {
  object = parts_.objects.serving(object);
  if (parts_.driver.node().suspension(object) != nullptr) return std::nullopt;
  const Machine* const machine = parts_.driver.node().machine(object);
  const std::optional<PrincipalId> found =
      machine == nullptr ? std::nullopt : machine->principal_named("leader");
  const std::vector<PrincipalEntry>& principals = parts_.tables.deployment.principals;
  if (!found || found->value >= principals.size()) return std::nullopt;
  return principals[found->value].name;
}

const ObjectAdapter* LocalPort::replica_of(InstanceId object) const {
  const InstanceId latest = parts_.objects.handovers().latest_replica(object);
  if (parts_.objects.needs_confirmation(latest)) return nullptr;
  return dynamic_cast<const ObjectAdapter*>(parts_.objects.replica(latest));
}

void LocalPort::read_committed(InstanceId object, Duration timeout,
                               std::function<void(State)> done) {
  const ObjectAdapter* const replica = replica_of(object);
  if (replica == nullptr) return done(nullptr);
  parts_.objects.await_durable(object, timeout,
                               [state = replica->state(), report = std::move(done)](bool durable) {
                                 report(durable ? state : nullptr);
                               });
}

bool LocalPort::watch(InstanceId object, const std::type_info& type,
                      std::function<void(const void*)> changed) {
  const ObjectAdapter* const replica = replica_of(object);
  if (replica == nullptr || replica->state()->get(type) == nullptr) return false;
  watches_.emplace_back(new Watch{object, type, std::move(changed)});
  check_watches();
  return true;
}

/// Each state that the application holds costs one copy, so the interval also bounds that cost.
void LocalPort::check_watches() {
  if (!parts_.service.running()) return;
  watch_timer_.start_after(watch_poll_interval);
  for (const std::shared_ptr<Watch>& each : watches_) {
    const ObjectAdapter* const replica = replica_of(each->object);
    if (replica == nullptr || each->version == replica->version() || each->is_busy) continue;
    each->is_busy = true;
    each->version = replica->version();
    read_committed(each->object, watch_read_timeout, [this, each](State state) {
      if (state == nullptr) {
        each->version.reset();
        each->is_busy = false;
        return;
      }
      callbacks_.push([each, kept = std::move(state)] {
        each->changed(kept->get(each->type));
        each->is_busy = false;
      });
    });
  }
}

std::string LocalPort::unready_because() const {
  return parts_.service.unready_because();
}

}  // namespace parley::node
