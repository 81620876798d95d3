// SPDX-License-Identifier: Apache-2.0
#include "apps/service/key_count.h"

#include "apps/service/object_service.h"
#include "core/objects/cluster_settings.h"

namespace parley {

std::optional<CommandReply> local_keyspace(const Object& replica,
                                           const resp::DataCommands& commands) {
  if (commands.find("parley.keyspace") == nullptr) return std::nullopt;
  // The copy also answers while the cluster is at a version that lacks the command.
  const std::unique_ptr<Object> copy = replica.clone();
  copy->set_cluster_version(cluster_version_supported);
  return decode_command_reply(
      copy->apply(resp::encode_words(resp::unstamped, {"PARLEY.KEYSPACE"})));
}

std::optional<std::uint64_t> local_key_count(ObjectService& objects, InstanceId object) {
  const ReplicaSupervisor* const supervisor = objects.supervisor_of(object);
  // Redis commands carry a timestamp, so an object without a clock is not asked for its commands.
  if (supervisor == nullptr || supervisor->clock() == nullptr) return std::nullopt;
  const Object* const replica = objects.replica(object);
  if (replica == nullptr || !objects.follows_log(object)) return std::nullopt;
  const resp::DataCommands* const commands = objects.target(object).commands();
  if (commands == nullptr) return std::nullopt;
  const CommandReply reply = local_keyspace(*replica, *commands).value_or(CommandReply{});
  const auto* const databases = std::get_if<CommandReply::Array>(&reply.value);
  if (databases == nullptr) return std::nullopt;
  std::uint64_t keys = 0;
  for (const CommandReply& database : *databases) {
    const auto* const fields = std::get_if<CommandReply::Array>(&database.value);
    if (fields == nullptr || fields->size() < 2) continue;
    if (const auto* const count = std::get_if<std::int64_t>(&(*fields)[1].value))
      keys += static_cast<std::uint64_t>(*count);
  }
  return keys;
}

}  // namespace parley
