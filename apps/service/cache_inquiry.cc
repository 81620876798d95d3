// SPDX-License-Identifier: Apache-2.0
#include "apps/service/cache_inquiry.h"

#include "apps/service/object_service.h"

namespace parley {
namespace {

constexpr std::uint64_t cache_inquiry_stamp = std::uint64_t{1} << 58;
constexpr std::size_t cache_status_fields_count = 8;

}  // namespace

bool may_have_caches(const resp::DataCommands* commands) {
  return commands != nullptr && commands->find("parley.evict") != nullptr;
}

CommandReply inquire(const Object& replica, const resp::Words& question) {
  const Bytes answer = replica.clone()->apply(resp::encode_words(cache_inquiry_stamp, question));
  return decode_command_reply(answer).value_or(CommandReply{});
}

CommandReply inquire_about_caches(const Object& replica, const char* question) {
  CommandReply reply = inquire(replica, {question});
  return std::holds_alternative<CommandReply::Array>(reply.value) ? std::move(reply)
                                                                  : CommandReply{};
}

std::optional<CacheStatus> cache_status_of(const Object* replica,
                                           const resp::DataCommands* commands) {
  if (replica == nullptr || !may_have_caches(commands)) return std::nullopt;
  const CommandReply reply = inquire_about_caches(*replica, "STATUS");
  const auto* const fields = std::get_if<CommandReply::Array>(&reply.value);
  if (fields == nullptr || fields->size() < cache_status_fields_count) return CacheStatus{};
  const auto number = [&](std::size_t index) {
    const auto* const value = std::get_if<std::int64_t>(&(*fields)[index].value);
    return static_cast<std::uint64_t>(value == nullptr ? 0 : *value);
  };
  const auto* const policy = std::get_if<std::string>(&(*fields)[1].value);
  return CacheStatus{number(0),
                     policy == nullptr ? std::string{} : *policy,
                     number(2),
                     {number(3), number(4), number(5), number(6), number(7)}};
}

std::optional<CacheStatus> local_cache_status(ObjectService& objects, InstanceId object) {
  const ReplicaSupervisor* const supervisor = objects.supervisor_of(object);
  if (supervisor == nullptr || !supervisor->has_quota() || !objects.follows_log(object))
    return std::nullopt;
  std::optional<CacheStatus> status =
      cache_status_of(objects.replica(object), objects.target(object).commands());
  // Without caches, the replica counts the reads of all databases, which only INFO reports.
  if (status && status->databases == 0) status->counts = {.evictions = status->counts.evictions};
  return status;
}

}  // namespace parley
