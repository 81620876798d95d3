// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/session/admission.h"

#include <algorithm>
#include <array>
#include <utility>

#include "apps/kv/access/acl_command.h"
#include "apps/kv/client_workarounds.h"
#include "apps/kv/command_words.h"

namespace parley::resp {
namespace {

/// A command with more bytes may be too large under a lower cluster version.
constexpr std::size_t early_version_bytes_max = std::size_t{512} << 10;
constexpr std::size_t early_version_commands_max = 16'384;

std::vector<std::string_view> views_of(const Words& words) {
  return {words.begin(), words.end()};
}

bool may_name_databases(std::string_view rules) {
  const std::string lower = lower_case(rules);
  return std::ranges::any_of(std::array{"alldbs", "resetdbs", "db="},
                             [&](const char* rule) { return lower.contains(rule); });
}

}  // namespace

std::size_t Admission::held_bytes() const {
  if (!held_) return 0;
  std::size_t bytes = 0;
  for (const std::string& word : held_->words) bytes += word.size() + sizeof(std::string);
  return bytes;
}

ParsedCommand Admission::release() {
  ParsedCommand command = std::move(held_.value());
  held_.reset();
  return command;
}

std::optional<Ask> Admission::ask() {
  const ParsedCommand& command = held_.value();
  if (pause_.holds(command)) return pause_.ask(command);
  if (command.version > 0) {
    context_.awaited.begin(AwaitedCall::AwaitingVersion{});
    return Ask{.port = port_await_version, .value = {}, .cluster_version = command.version};
  }
  if (!command.reads_user || command.refusal) return std::nullopt;
  context_.awaited.begin(AwaitedCall::ReadingUser{});
  Ask read =
      context_.call_store(encode_words(unstamped, Login::query(access_.login().name())), true);
  read.scalar_replies = true;
  return read;
}

void Admission::on_answer(AwaitedCall::Paused asked, std::optional<ByteView> value) {
  if (!pause_.on_answer(asked, value, held_.value())) refuse_after_failure(value);
}

/// Leaves `version` at 0 if the cluster has reached the one that the command needs.
void Admission::check_version(ParsedCommand& command, WordViews words) const {
  if (command.refusal) return;
  const PortFacts& facts = context_.facts;
  using Id = OwnCommandId;
  std::size_t bytes = 0;
  if (command.info != nullptr) {
    command.version = command.info->since;
    for (const std::string_view word : words) bytes += word.size();
  } else if (command.is(Id::Select)) {
    if (words.size() == 2 && database_named(facts, words[1]).value_or(0) > 0) {
      command.version = facts.commands.find("parley.db")->since;
    }
  } else if (command.is(Id::Sync)) {
    const CommandInfo* const revision = facts.commands.find("parley.revision");
    if (revision != nullptr) command.version = revision->since;
  } else if (command.is(Id::Subscribe) || command.is(Id::ShardSubscribe) ||
             command.is(Id::PatternSubscribe)) {
    // A node that does not know the version yet may still have old messages to apply.
    if (facts.commands.has_wait() && !subscribes_to_sentinel(words))
      command.version = cluster_version_waits;
    command.runs_anyway = !facts.is_client;  // A gateway receives no messages below that version.
  } else if (command.is(Id::Acl)) {
    // Whether `alldbs` reaches the store depends on the version.
    if (facts.has_shared_state() && std::ranges::any_of(words, may_name_databases))
      command.version = valkey::cluster_version;
    command.runs_anyway = true;
  } else if (command.is(Id::Exec)) {
    const Transaction& queued = transactions_.queued();
    bytes = queued.items().size() > early_version_commands_max ? SIZE_MAX : queued.bytes();
  }
  if (command.version == 0 && bytes > early_version_bytes_max) {
    command.version = cluster_version_large_values;
    command.runs_anyway = true;
  }
  if (command.version > 0 && command.version <= context_.host.cluster_version())
    command.version = 0;
}

void Admission::on_answer(AwaitedCall::AwaitingVersion /*asked*/, std::optional<ByteView> value) {
  ParsedCommand& command = held_.value();
  const std::uint32_t version = std::exchange(command.version, 0);
  if (value_if(CallResultKind::Ok, value)) return;
  const std::optional<ByteView> why = value_if(CallResultKind::NotSupported, value);
  if (!why) return refuse_after_failure(value);
  // The object or the backend then refuses what is too large for it, and names its limit.
  if (command.runs_anyway) return;
  const std::string name = command.is(OwnCommandId::Select)
                               ? "a database other than 0"
                               : "'" + lower_case(command.words.front()) + "'";
  CommandReply error = failure("ERR " + name + " needs cluster version " + std::to_string(version) +
                               ", but " + std::string{text_of(*why)});
  refuse(ErrorKind::NotSupported, adapt_cluster_error(command.words, std::move(error)));
}

/// A command that the known rules deny is tried again too, because they may have just changed.
bool Admission::must_read_user(const ParsedCommand& command, WordViews words) const {
  const OwnCommand* const own = command.own;
  if (command.refusal || (own != nullptr && own->before_auth)) return false;
  if (own != nullptr && needs_current_rules(own->id, words)) return true;
  const bool runs_own =
      command.is(OwnCommandId::Exec) &&
      std::ranges::any_of(transactions_.queued().items(), &Transaction::Item::own);
  return runs_own || denial_of(command, words);
}

/// For EXEC this includes the queued commands of the port, which the store does not check.
std::optional<Login::Denial> Admission::denial_of(const ParsedCommand& command,
                                                  WordViews words) const {
  if (command.is(OwnCommandId::Exec)) {
    for (const Transaction::Item& item : transactions_.queued().items()) {
      if (auto denial = item.own ? access_.login().check(views_of(item.words)) : std::nullopt)
        return denial;
    }
  }
  return access_.denial_of(command.own, words, transactions_.database(), branch_.object_name());
}

bool Admission::on_user(std::optional<ByteView> value) {
  ParsedCommand& command = held_.value();
  command.reads_user = false;
  CommandReply answer = context_.reply_in(value, true);
  ErrorKind kind = ErrorKind::NotApplied;
  if (error_in(answer).empty()) {
    if (!access_.refresh_user(answer)) return false;
    const std::optional<Login::Denial> denial = denial_of(command, views_of(command.words));
    if (!denial) return true;
    const std::string user = access_.login().name();
    access_.log_denial(*denial, user);
    answer = context_.facts.like_valkey && error_in(denial->error).starts_with("NOPERM")
                 ? failure("NOPERM " + valkey::denial_text(user, denial->reason, denial->object))
                 : denial->error;
    kind = ErrorKind::Authentication;
  }
  if (command.is(OwnCommandId::Exec)) {
    answer =
        failure("EXECABORT Transaction discarded because of: " + std::string{error_in(answer)});
  }
  refuse(kind, std::move(answer));
  return true;
}

/// The call that the held command waited for has failed.
void Admission::refuse_after_failure(std::optional<ByteView> value) {
  const ByteView reason =
      value_if(CallResultKind::NotApplied, value).value_or(view_of("no quorum"));
  CommandReply error = failure("CLUSTERDOWN " + std::string{text_of(reason)} + ", not applied");
  refuse(ErrorKind::NotApplied, adapt_cluster_error(held_.value().words, std::move(error)));
}

void Admission::refuse(ErrorKind kind, CommandReply refusal) {
  ParsedCommand& command = held_.value();
  // A transaction must not stay open after an EXEC that has failed, nor run without its WATCH.
  if (command.is(OwnCommandId::Exec)) transactions_.end();
  if (command.is(OwnCommandId::Watch)) transactions_.fail_watch();
  command.refusal = std::move(refusal);
  command.refusal_kind = kind;
  command.own = nullptr;
  command.version = 0;
}

}  // namespace parley::resp
