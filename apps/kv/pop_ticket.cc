// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/pop_ticket.h"

#include <utility>

namespace parley::resp {

Bytes PopTicket::begin() {
  PARLEY_ASSERT(call_ == 0 && "a connection has one call at a time");
  returns_ = host_.job_returns();
  if (returns_ == nullptr) return {};
  call_ = returns_->open();
  began_at_ = host_.steady_time();
  return returns_->prefix_of(call_);
}

Bytes PopTicket::begin_with(Bytes method) {
  const Bytes prefix = begin();
  if (prefix.empty()) return method;
  Reader in{method};
  const std::uint64_t stamp_ms = in.varint();
  Bytes wrapped =
      encode_method_start(stamp_ms, in.varint() + JobReturns::prefix_words_count, false);
  Writer out{wrapped};
  out.raw(prefix);
  out.raw(in.rest());
  return wrapped;
}

bool PopTicket::end(std::optional<ByteView> result, bool may_have_elements) {
  JobReturns* const returns = std::exchange(returns_, nullptr);
  if (returns == nullptr) return false;
  const bool withholds =
      may_have_elements && value_if(CallResultKind::Ok, result) && has_client_left();
  const std::uint64_t call = std::exchange(call_, 0);
  if (call == 0) return withholds;
  if (withholds || !result || value_if(CallResultKind::Unknown, result)) {
    returns->give_back(call);
  } else {
    returns->confirm(call);
  }
  return withholds;
}

void PopTicket::abandon() {
  has_left_ = true;
  if (call_ != 0) returns_->give_back(std::exchange(call_, 0));
}

bool PopTicket::has_client_left() {
  // The silence also covers a request that had to wait before this node could read it.
  has_left_ = has_left_ || (host_.peer_has_closed(client_) &&
                            (host_.steady_time() - began_at_ > listening_time ||
                             host_.silent_time(client_) > listening_time));
  return has_left_;
}

}  // namespace parley::resp
