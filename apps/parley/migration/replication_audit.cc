// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/replication_audit.h"

#include "apps/parley/migration/source_history.h"
#include "apps/parley/migration/source_servers.h"

namespace parley::migration {
namespace {

constexpr const char* script_commands[] = {"eval", "evalsha", "fcall"};

constexpr std::pair<std::string_view, const char*> types_by_category[] = {
    {"@string", "string"}, {"@bitmap", "string"}, {"@hyperloglog", "string"},
    {"@list", "list"},     {"@set", "set"},       {"@sortedset", "zset"},
    {"@geo", "zset"},      {"@hash", "hash"},     {"@stream", "stream"}};

/// They only remove something or set a key's deadline, which its outline shows.
constexpr std::string_view outlined_writes =
    " blmpop blpop brpop bzmpop bzpopmax bzpopmin del expire expireat getdel getex hdel hgetdel "
    "lmpop lpop lrem ltrim persist pexpire pexpireat rpop spop srem unlink xack xdel xtrim zmpop "
    "zpopmax zpopmin zrem zremrangebylex zremrangebyrank zremrangebyscore ";

bool lists_word(const CommandReply& list, std::string_view word) {
  return std::ranges::any_of(reply_items(list),
                             [&](const CommandReply& item) { return reply_string(item) == word; });
}

}  // namespace

std::uint64_t ReplicationAudit::take_sample(RedisConnection& source) {
  // One command reads both, so the counts are exactly those at the offset.
  const CommandReply info = source.require({"INFO", "all"});
  Sample sample{.number = ++samples_count_,
                .offset = StreamPosition::of(info).offset,
                .is_writable_replica = info_field(info, "slave_read_only") == "0"};
  for (const auto& [name, counts] : command_statistics_in(info)) {
    sample.calls[name.substr(0, name.find('|'))] +=
        leading_number(counts.substr(counts.find('=') + 1));
    if (!learnt_.contains(name)) learn_command(source, name);
  }
  if (source.status()) open_.push_back(std::move(sample));
  return samples_count_;
}

/// A command that the server does not describe may change any type.
void ReplicationAudit::learn_command(RedisConnection& source, const std::string& name) {
  constexpr std::size_t flags_at = 2;
  constexpr std::size_t categories_at = 6;
  source.send({"COMMAND", "INFO", name});
  const CommandReply reply = source.read_reply();
  if (!source.status()) return;
  learnt_.insert(name);
  const std::span<const CommandReply> facts =
      reply_items(reply).empty() ? reply_items(reply) : reply_items(reply_items(reply)[0]);
  const bool is_described = facts.size() > categories_at;
  if (is_described && !lists_word(facts[flags_at], "write")) return;
  std::set<std::string> types;
  for (const auto& [category, type] : types_by_category) {
    if (is_described && lists_word(facts[categories_at], category)) types.insert(type);
  }
  const bool is_outlined = outlined_writes.contains(' ' + name + ' ');
  if (types.empty() && !is_outlined) {
    for (const auto& [category, type] : types_by_category) types.insert(type);
  }
  std::set<std::string>& changed = types_[name.substr(0, name.find('|'))];
  if (types.contains("list")) changed.insert(trimmed_list);
  if (!is_outlined) changed.merge(types);
}

void ReplicationAudit::on_write(const std::string& command, std::uint64_t offset) {
  on_offset(offset - 1);
  ++replicated_[command];
}

void ReplicationAudit::on_offset(std::uint64_t offset) {
  for (; !open_.empty() && open_.front().offset <= offset; open_.pop_front())
    close(std::move(open_.front()));
}

void ReplicationAudit::close(Sample sample) {
  Counts replicated = std::exchange(replicated_, {});
  std::optional<Sample> before = std::exchange(closed_, sample);
  if (!before) return;
  const auto calls = [&](const std::string& name) {
    return sample.calls[name] - before->calls[name];
  };
  if (!sample.is_writable_replica && !before->is_writable_replica &&
      std::ranges::all_of(script_commands, [&](const char* name) { return calls(name) == 0; }))
    return;
  for (const auto& [command, types] : types_) {
    if (calls(command) == replicated[command]) continue;
    for (const std::string& type : types) doubts_[type] = {sample.number, command};
  }
}

std::string ReplicationAudit::doubt_since(std::uint64_t sample, const std::string& type) const {
  const auto found = doubts_.find(type);
  return found != doubts_.end() && found->second.first > sample ? found->second.second : "";
}

}  // namespace parley::migration
