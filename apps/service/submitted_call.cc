// SPDX-License-Identifier: Apache-2.0
#include "apps/service/submitted_call.h"

#include <utility>

#include "apps/service/command_envelopes.h"
#include "apps/service/encoded_call.h"

namespace parley {

SubmittedCall::SubmittedCall(PortId port, ByteView value, const resp::CallTarget* target) {
  if (port != port_call && port != port_invoke) return;
  Reader in{value};
  if (port == port_call) {
    mode = static_cast<CallMode>(in.u8());
    in.varint();  // The number of attempts.
    timeout = Duration{static_cast<std::int64_t>(in.varint())};
  } else {
    in.varint();  // The branch.
    in.u8();      // Whether the caller wants the result.
  }
  head_ = value.first(value.size() - in.remaining());
  const ByteView method = in.bytes();
  id_ = in.rest();
  has_id = port == port_call && !id_.empty();
  method_size = method.size();
  if (target == nullptr || target->commands() == nullptr) return;
  if (port == port_call) {
    read_command(method);
    return;
  }
  const Bytes wrapper = target->invoked_method({});
  if (!text_of(method).starts_with(text_of(wrapper))) return;
  wrapper_ = method.first(wrapper.size());
  const ByteView invoked = method.subspan(wrapper.size());
  if (decode_command_view(invoked)) read_command(invoked);
}

/// Reads only the prefixes and the name, because a batch may have thousands of words.
void SubmittedCall::read_command(ByteView encoded) {
  command = encoded;
  Reader in{encoded};
  in.varint();
  stamp_size = encoded.size() - in.remaining();
  words_count = static_cast<std::size_t>(in.varint());
  name = first_word = in.text();
  for (std::size_t left = words_count; in.ok();) {
    const std::size_t length = resp::prefix_length(name);
    if (length == 0 || length >= left) break;
    for (std::size_t word = 0; word < length; ++word) name = in.text();
    left -= length;
  }
}

void SubmittedCall::replace_command(Bytes& value, ByteView start, ByteView rest) {
  const std::size_t command_size = start.size() + rest.size();
  method_size = wrapper_.size() + command_size;
  Bytes replaced;
  // The spare bytes let stamp_call work in place.
  replaced.reserve(head_.size() + method_size + id_.size() + resp::call_head_size_max);
  Writer out{replaced};
  out.raw(head_);
  out.varint(method_size);
  const std::size_t method_at = replaced.size();
  for (const ByteView part : {wrapper_, start, rest, id_}) out.raw(part);
  value = std::move(replaced);
  const ByteView all{value};
  head_ = all.first(head_.size());
  wrapper_ = all.subspan(method_at, wrapper_.size());
  id_ = all.last(id_.size());
  read_command(all.subspan(method_at + wrapper_.size(), command_size));
}

}  // namespace parley
