// SPDX-License-Identifier: Apache-2.0
#include "apps/service/encoded_call.h"

#include "apps/service/data_commands.h"

namespace parley::resp {

void stamp_call(Bytes& call, Duration timeout, std::optional<std::uint64_t> stamp_ms) {
  Reader in{call};
  Bytes head;
  head.reserve(call_head_size_max);
  Writer out{head};
  out.u8(in.u8());
  out.varint(in.varint());
  in.varint();
  out.varint(static_cast<std::uint64_t>(timeout.count()));
  if (stamp_ms) {
    std::uint64_t size = in.varint();
    const std::size_t with_old_stamp = in.remaining();
    in.varint();
    size -= with_old_stamp - in.remaining();
    for (std::uint64_t rest = *stamp_ms; rest >= 0x80; rest >>= 7) ++size;
    out.varint(size + 1);
    out.varint(*stamp_ms);
  }
  const std::size_t old_size = call.size() - in.remaining();
  if (head.size() > old_size) {
    // Without this, the insertion would double the capacity.
    call.reserve(call.size() + head.size() - old_size);
    call.insert(call.begin(), head.size() - old_size, 0);
  } else {
    call.erase(call.begin(), call.begin() + static_cast<std::ptrdiff_t>(old_size - head.size()));
  }
  std::ranges::copy(head, call.begin());
}

bool log_time_if_asked(Bytes& call, std::optional<ByteView> result) {
  const std::optional<ByteView> value = value_if(CallResultKind::Ok, result);
  if (!value || !wants_tick(*value)) return false;
  const CallParts parts = parts_of_call(call);
  if (parts.mode != CallMode::AtLeastOnce) return false;
  call = encode_call_of_parts(false, parts.timeout, {}, encode_tick(parts.method));
  return true;
}

}  // namespace parley::resp
