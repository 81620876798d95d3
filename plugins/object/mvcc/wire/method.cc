// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/mvcc/wire/method.h"

namespace parley::mvcc {
namespace {

constexpr std::size_t progress_size = 6 * sizeof(std::uint64_t) + 1;

constexpr int invalid_argument = 3;
constexpr int not_found = 5;
constexpr int resource_exhausted = 8;
constexpr int failed_precondition = 9;
constexpr int out_of_range = 11;
constexpr int internal = 13;
constexpr int unavailable = 14;

/// In the order of Code.
constexpr auto statuses = std::to_array<RpcStatus>({
    {0, ""},
    {resource_exhausted, "etcdserver: too many requests"},
    {internal, "grpc: error unmarshalling request: malformed protocol buffer"},
    {invalid_argument, "etcdserver: key is not provided"},
    {invalid_argument, "etcdserver: key not found"},
    {invalid_argument, "etcdserver: value is provided"},
    {invalid_argument, "etcdserver: lease is provided"},
    {invalid_argument, "etcdserver: too many operations in txn request"},
    {invalid_argument, "etcdserver: duplicate key given in txn request"},
    {invalid_argument, "etcdserver: invalid sort option"},
    {out_of_range, "etcdserver: mvcc: required revision has been compacted"},
    {out_of_range, "etcdserver: mvcc: required revision is a future revision"},
    {resource_exhausted, "etcdserver: mvcc: database space exceeded"},
    {not_found, "etcdserver: requested lease not found"},
    {failed_precondition, "etcdserver: lease already exists"},
    {out_of_range, "etcdserver: too large lease TTL"},
    {invalid_argument, "etcdserver: request is too large"},
    {resource_exhausted,
     "grpc: trying to send message larger than max; nothing was applied, so ask for fewer keys"},
    {unavailable, "etcdserver: request timed out"},
    {unavailable, "etcdserver: no leader"},
    {resource_exhausted, "etcdserver: too many requests"},
    {unavailable, "etcdserver: server stopped"},
});
static_assert(statuses.size() == static_cast<std::size_t>(Code::Stopped) + 1);

}  // namespace

RpcStatus status_of(Code code) {
  return statuses.at(static_cast<std::size_t>(code));
}

Bytes encode_method(bool writes, std::span<const Request> requests) {
  std::size_t size = 32;
  for (const Request& request : requests) size += request.message.size() + 5;
  Bytes method;
  method.reserve(size);
  Writer out{method};
  out.varint(0);
  out.varint(1 + requests.size());
  out.text(writes ? write_word : read_word);
  for (const Request& request : requests) {
    out.varint(1 + request.message.size());
    out.u8(static_cast<std::uint8_t>(request.op));
    out.raw(view_of(request.message));
  }
  return method;
}

void append_reply(Bytes& result, const Reply& reply) {
  // Otherwise the progress would make the vector copy a large reply once more.
  const std::size_t needed = result.size() + reply.body.size() + progress_size + 32;
  if (needed > result.capacity()) result.reserve(needed + result.size());
  Writer out{result};
  out.u8(static_cast<std::uint8_t>(reply.op));
  out.u8(static_cast<std::uint8_t>(reply.code));
  out.varint(static_cast<std::uint64_t>(reply.revision));
  out.text(reply.body);
}

void append_progress(Bytes& result, const Progress& progress) {
  result.reserve(result.size() + progress_size);
  Writer out{result};
  for (const std::int64_t number : {progress.applied, progress.revision, progress.compacted,
                                    progress.freed, progress.used_bytes, progress.quota_bytes})
    out.u64(static_cast<std::uint64_t>(number));
  out.u8(static_cast<std::uint8_t>(progress.upkeep));
}

std::optional<Replies> decode_replies(ByteView result) {
  if (result.size() < progress_size) return std::nullopt;
  Replies replies;
  Reader in{result.first(result.size() - progress_size)};
  while (in.remaining() > 0) {
    const Reply reply{static_cast<Op>(in.u8()), static_cast<Code>(in.u8()),
                      static_cast<std::int64_t>(in.varint()), in.text()};
    if (reply.code > Code::ReplyTooLarge) return std::nullopt;
    replies.each.push_back(reply);
  }
  Reader end{result.last(progress_size)};
  Progress& progress = replies.progress;
  for (std::int64_t* const number :
       {&progress.applied, &progress.revision, &progress.compacted, &progress.freed,
        &progress.used_bytes, &progress.quota_bytes}) {
    *number = static_cast<std::int64_t>(end.u64());
    if (*number < 0 || *number == INT64_MAX) return std::nullopt;
  }
  progress.upkeep = static_cast<Upkeep>(end.u8());
  if (progress.upkeep > Upkeep::Urgent) return std::nullopt;
  return in.finished(std::move(replies));
}

}  // namespace parley::mvcc
