// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/object_state.h"

#include <memory>
#include <utility>

#include "apps/host/node/object_call.h"
#include "core/objects/session_object.h"

namespace parley {
namespace {

constexpr Duration state_time_max = 60s;  // Of a large state.

/// One attempt of a method that is the engine's own: pull, invoke, push. A state is
/// larger than a message, so that no other node can answer for this one.
class Attempt : public std::enable_shared_from_this<Attempt> {
 public:
  using Respond = std::function<void(HttpResponse response)>;

  Attempt(ObjectService& objects, InstanceId instance, Bytes method, Respond respond)
      : tables_(objects.tables()),
        objects_(objects),
        instance_(instance),
        method_(std::move(method)),
        respond_(std::move(respond)) {}

  void run() {
    ask(port_pull, encode_call(PullCall{}), [self = shared_from_this()](const Outcome& pulled) {
      const Branch branch = pulled.branch;
      self->ask(port_invoke, encode_call(InvokeCall{branch, std::move(self->method_), false}),
                [self, branch](const Outcome&) {
                  self->ask(port_push, encode_call(PushCall{branch}),
                            [self](const Outcome& pushed) { self->succeed(pushed.value); });
                });
    });
  }

 private:
  /// Calls `then` with an outcome that is Ok; any other is the answer.
  void ask(PortId port, Bytes call, std::function<void(const Outcome&)> then) {
    objects_.submit(
        {instance_, port, std::move(call), state_time_max},
        [self = shared_from_this(), port, then = std::move(then)](const ServiceAnswer& answer) {
          const std::optional<SharedBytes>& value = answer.value;
          const auto outcome = value ? decode_outcome(*value) : std::nullopt;
          if (outcome && outcome->kind == OutcomeKind::Ok) return then(*outcome);
          self->fail(port, value);
        });
  }

  void succeed(ByteView result) {
    respond_({.content_type = "application/octet-stream", .body = std::string{text_of(result)}});
  }

  void fail(PortId port, const std::optional<SharedBytes>& value) {
    respond_(outcome_response(
        *tables_.objects[instance_.value - 1u], port, false, value,
        [this](PrincipalId who) { return tables_.deployment.principals.at(who.value).name; }));
  }

  const Tables& tables_;
  ObjectService& objects_;
  InstanceId instance_;
  Bytes method_;
  Respond respond_;
};

}  // namespace

void read_object_state(ObjectService& objects, const InstanceRoute& instance,
                       std::function<void(HttpResponse)> respond) {
  std::make_shared<Attempt>(objects, instance.id, read_state_method(), std::move(respond))->run();
}

void write_object_state(ObjectService& objects, const InstanceRoute& instance,
                        std::string_view piece, std::function<void(HttpResponse)> respond) {
  const std::optional<StatePiece> decoded = decode_state_piece(view_of(piece));
  if (!decoded) return respond(json_failure(400, "expected a chunk of an object's state"));
  std::make_shared<Attempt>(objects, instance.id, replace_state_method(*decoded),
                            std::move(respond))
      ->run();
}

bool has_whole_state(const Tables& tables, const InstanceRoute& instance) {
  const std::string& backend = tables.deployment.objects[instance.id.value - 1u].backend.name;
  const std::uint64_t promises =
      tables.catalogue->find(PARLEY_KIND_BACKEND, backend)->descriptor->guarantees;
  return (promises & PARLEY_GUARANTEE_LOG) != 0 && (promises & PARLEY_GUARANTEE_PARTITIONS) == 0;
}

}  // namespace parley
