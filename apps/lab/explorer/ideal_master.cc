// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/explorer/ideal_master.h"

#include "core/api/call.h"
#include "core/base/assert.h"
#include "core/objects/session_object.h"

namespace parley {
namespace {

constexpr StatementType type_question{1};
constexpr StatementType type_answer{2};

/// Of a question the value is a Call, of an answer a CallResult.
struct Exchange {
  std::uint64_t life = 0;
  RequestId request{};
  Bytes value{};
};

SharedBytes record_of(const Exchange& exchange) {
  Bytes out;
  Writer writer{out};
  writer.varint(exchange.life);
  writer.varint(exchange.request.value);
  writer.bytes(exchange.value);
  return SharedBytes{out};
}

Exchange exchange_of(ByteView record) {
  Reader reader{record};
  Exchange exchange;
  exchange.life = reader.varint();
  exchange.request = RequestId{reader.varint()};
  exchange.value = to_bytes(reader.bytes());
  PARLEY_ASSERT(reader.finished() && "master and proxy are of one make");
  return exchange;
}

}  // namespace

void IdealMaster::step(const Input& input, Effects& effects) {
  const Deliver* deliver = std::get_if<Deliver>(&input);
  if (deliver == nullptr || deliver->type != type_question) return;
  const Exchange question = exchange_of(deliver->record);
  const std::optional<Call> call = decode_call(question.value);
  if (!call) return;
  const bool wrapped = dynamic_cast<const SessionObject*>(state_.get()) != nullptr;
  const Bytes method = wrapped ? plain_method(call->method) : call->method;
  const CallResult result{CallResultKind::Ok, state_->apply(method)};
  if (!state_->reads_only(method)) {
    effects.push_back(Decide{++decided_, SharedBytes{method}});
  }
  effects.push_back(Send{deliver->issuer, type_answer,
                         record_of({question.life, question.request, encode_result(result)})});
}

void IdealMaster::encode(StateWriter& out) const {
  Bytes snapshot;
  state_->snapshot(snapshot);
  out.bytes(snapshot);
  out.varint(decided_);
}

void MasterProxy::step(const Input& input, Effects& effects) {
  if (const Start* start = std::get_if<Start>(&input)) {
    life_ = start->recovered.records.size();
    effects.push_back(Persist{Append{SharedBytes{}}});
  } else if (const Submit* submit = std::get_if<Submit>(&input)) {
    asked_.insert(submit->request);
    effects.push_back(
        Send{master_, type_question, record_of({life_, submit->request, to_bytes(submit->value)})});
  } else if (const Deliver* deliver = std::get_if<Deliver>(&input)) {
    const Exchange answer = exchange_of(deliver->record);
    if (answer.life != life_ || asked_.erase(answer.request) == 0) return;
    effects.push_back(Reply{answer.request, SharedBytes{answer.value}});
  }
}

void MasterProxy::encode(StateWriter& out) const {
  out.varint(life_);
  out.varint(asked_.size());
  for (const RequestId request : asked_) out.varint(request.value);
}

}  // namespace parley
