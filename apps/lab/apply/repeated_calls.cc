// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/apply/repeated_calls.h"

#include "apps/lab/example_methods.h"
#include "apps/lab/history/dialect.h"
#include "apps/lab/world/workload.h"
#include "apps/service/encoded_call.h"
#include "core/objects/session_object.h"

namespace parley::changes {
namespace {

/// An object with a checked history gets only counters of its own, which that history ignores.
std::optional<Bytes> repeatable_write(const Tables& tables, const ObjectEntry& entry,
                                      std::size_t number) {
  const auto* const initial =
      dynamic_cast<const SessionObject*>(tables.initial_state(entry.instance));
  if (initial == nullptr) return std::nullopt;
  const Object& object = initial->inner();
  const std::vector<std::string> writes = history::dialect_of(entry.object.name) == nullptr
                                              ? examples_of(object).writes
                                              : std::vector<std::string>{"incr repeated{n}"};
  if (writes.empty()) return std::nullopt;
  return object.parse_method(numbered(writes[number % writes.size()], number));
}

}  // namespace

void RepeatedCalls::write() {
  const std::optional<PrincipalId> node = run_.draw_node(prng_);
  if (!node) return;
  const Tables& tables = run_.nodes.tables_of(*node);
  for (const std::size_t position : objects_of({}, tables.deployment)) {
    const ObjectEntry& entry = tables.deployment.objects[position];
    if (base_name(entry.name) != entry.name ||
        run_.hosts.entry_called_at(*node, entry.object_id()) == nullptr)
      continue;
    const std::optional<Bytes> method = repeatable_write(tables, entry, ++calls_);
    const ClientCallId id{
        .client = to_bytes('r' + std::to_string(calls_)), .sequence = 1, .request = calls_};
    if (method) send(*node, entry, {.timeout = 2s, .method = *method, .id = id}, std::nullopt);
  }
}

void RepeatedCalls::send(PrincipalId node, const ObjectEntry& object, const Call& call,
                         const std::optional<Bytes>& earlier) {
  const auto take = [this, &object, call, earlier](const ServiceAnswer& answer) {
    const std::optional<ByteView> result = resp::value_if(CallResultKind::Ok, answer.view());
    if (!result) return;
    if (!earlier) {
      return run_.hosts.schedule(
          draw_up_to(prng_, 2s), [this, &object, call, first = to_bytes(*result)] {
            if (const auto other = run_.draw_caller(prng_, object.object_id()))
              send(*other, object, call, first);
          });
    }
    ++repeated_;
    if (equal(*earlier, *result) || violation_) return;
    violation_ = {"request_id_kept", object.name + ": expected the repeated call of client " +
                                         std::string{text_of(call.id->client)} + " to return " +
                                         to_hex(*earlier) + ", found " + to_hex(*result)};
  };
  run_.hosts.service(node).submit({object.object_id(), port_call, encode_call(call)}, take);
}

CheckTally RepeatedCalls::tally() const {
  return {.name = "request_id_kept",
          .evaluations = repeated_,
          .unit = "call",
          .why_not = "no call with an id was answered twice"};
}

}  // namespace parley::changes
