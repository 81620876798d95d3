// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/session/awaited_call.h"

#include "apps/service/reply_size.h"

namespace parley::resp {

bool AwaitedCall::is_parked() const {
  const auto* const read = std::get_if<ProgramRead>(&step_);
  return read == nullptr ? is<Parked>() : read->is_blocked();
}

bool AwaitedCall::tolerates_failure() const {
  if (const auto* const paused = std::get_if<Paused>(&step_)) return paused->asks_store;
  const auto* const asked = std::get_if<Consultation>(&step_);
  return asked == nullptr ? is<Unsubscribing, Confirming>() : asked->tolerates_failure();
}

std::size_t AwaitedCall::requests_bytes() const {
  if (const auto* executing = std::get_if<Executing>(&step_)) return executing->transaction.bytes();
  if (const auto* confirming = std::get_if<Confirming>(&step_))
    return confirming->transaction.bytes();
  if (const auto* calling = std::get_if<Calling>(&step_)) return calling->method.bytes.size();
  if (const auto* submitting = std::get_if<Submitting>(&step_)) return submitting->input_bytes;
  return 0;
}

std::size_t AwaitedCall::output_bytes() const {
  const auto* const pending = std::get_if<PendingSubscription>(&step_);
  return pending == nullptr ? 0 : pending->bytes();
}

std::size_t AwaitedCall::reply_bytes_max() const {
  if (const auto* const asked = std::get_if<Consultation>(&step_)) {
    const OwnCommandId id = asked->command->id;
    return id == OwnCommandId::PubSub || id == OwnCommandId::Acl
               ? reply_reservation(ReplyClass::Value, 0)
               : scalar_reply_bytes;
  }
  // WATCH is answered with a status.
  if (is_parked() || is<Versions, ReadingUser, Paused, AwaitingVersion, Unsubscribing, Submitting,
                        PendingSubscription>())
    return scalar_reply_bytes;
  if (is<Attempting, Resolving, ProgramRead>()) return reply_reservation(ReplyClass::Value, 0);
  if (const auto* calling = std::get_if<Calling>(&step_)) return calling->reply_bytes;
  if (const auto* executing = std::get_if<Executing>(&step_)) return executing->reply_bytes;
  return call_reply_bytes_max;
}

}  // namespace parley::resp
