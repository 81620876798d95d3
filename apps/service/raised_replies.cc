// SPDX-License-Identifier: Apache-2.0
#include "apps/service/raised_replies.h"

#include <algorithm>

#include "apps/service/adapted_commands.h"
#include "apps/service/encoded_call.h"
#include "apps/service/resp_settings.h"
#include "core/objects/branch_ports.h"

namespace parley::resp {
namespace {

/// The prefix must not take a method past a limit. Each fixed limit on its size is a whole number
/// of MiB, less a few headers.
bool takes_limit_prefix(ByteView method) {
  constexpr std::size_t added_bytes_max = 256;
  constexpr std::size_t added_words_max = 4;  // With PARLEY.TICK.
  if ((method.size() + added_bytes_max) % logged_method_size_max <= added_bytes_max) return false;
  const std::optional<CommandView> command = decode_command_view(method);
  return command && command->words.size() + added_words_max <= command_words_max &&
         std::ranges::none_of(command->words, [](std::string_view word) {
           return equal_words(word, "PARLEY.WITH");
         });
}

/// A prefix takes room in the log, so a command of a branch gets none that it cannot need.
bool may_need_prefix(const ObjectStatus& store, const DataCommands& commands,
                     std::span<const std::string> words) {
  // Other stores have the limit of an empty one (docs/clients/redis-memory.md).
  const bool has_lower_limit =
      store.memory_quota > largest_reply_bytes &&
      store.memory_quota < store.memory_used.value_or(0) + 2 * largest_reply_bytes;
  if (!has_lower_limit) return false;
  if (words.size() > 2 && words[0] == "PARLEY.DB") words = words.subspan(2);
  if (words.size() > 3 && words[0] == "PARLEY.AS") words = words.subspan(3);
  const CommandInfo* const info = commands.find(words[0]);
  return info != nullptr && info->reply != ReplyClass::Scalar &&
         info->reply != ReplyClass::ScalarWithoutOptions;
}

}  // namespace

ClientMemory measure_memory(const ObjectService& service, InstanceId object, std::uint64_t limit) {
  const Deployment& deployment = service.tables().deployment;
  ClientMemory memory{.limit = limit, .has_cautious_quota = resp_of(deployment).memory_quota > 0};
  for (const auto& each : service.supervisors()) {
    // A trace lowers the quota that this node derives, but not those of the others.
    if (each->route().id == object && !never_copies_state(service.tables(), each->route()) &&
        deployment.trace.file.empty())
      memory.has_cautious_quota = true;
    if (const ManagedObject* const state = each->replica()) memory.stored += state->memory_used();
  }
  return memory;
}

void raise_reply_limit(ObjectService& service, InstanceId object, PortId port, Bytes& request,
                       std::uint64_t memory_limit) {
  object = service.serving(object);
  if (port != port_call && port != port_invoke) return;
  // A backend without a log has no large replies.
  if (service.supervisor_of(object) == nullptr) return;
  const CallTarget& target = service.target(object);
  if (target.commands() == nullptr || target.commands()->find("parley.with") == nullptr ||
      service.cluster_version(object) < cluster_version_node_limits ||
      !measure_memory(service, object, memory_limit).has_spare_room())
    return;
  if (port == port_call) {
    if (takes_limit_prefix(parts_of_call(request).method))
      request = with_reply_limit(request, raised_reply_limit, 0);
    return;
  }
  InvokeCall call = decode_invoke(request).value_or(InvokeCall{});
  const std::optional<ByteView> method = invoked_command(target, call.method);
  if (!method || !takes_limit_prefix(*method)) return;
  Command command = decode_command(*method).value();
  if (!may_need_prefix(service.status(object), *target.commands(), command.words)) return;
  command.words.insert(command.words.begin(),
                       {"PARLEY.WITH", std::to_string(raised_reply_limit), "0"});
  call.method = target.invoked_method(encode_command(command));
  request = encode_call(call);
}

}  // namespace parley::resp
