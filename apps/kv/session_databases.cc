// SPDX-License-Identifier: Apache-2.0
//
// Session: SELECT, and the commands that wait until the cluster version allows them.
#include <charconv>

#include "apps/kv/client_workarounds.h"
#include "apps/kv/session.h"

namespace parley::resp {
namespace {

/// A command with more bytes may be too large under a lower cluster version.
constexpr std::size_t early_version_bytes_max = std::size_t{512} << 10;
constexpr std::size_t early_version_commands_max = 16'384;

/// As strictly as Redis reads one.
std::optional<int> database_number(std::string_view word) {
  int number = 0;
  std::from_chars(word.data(), word.data() + word.size(), number);
  if (std::to_string(number) != word) return std::nullopt;
  return number;
}

bool may_name_databases(std::string_view rules) {
  const std::string lower = lower_case(rules);
  return std::ranges::any_of(std::array{"alldbs", "resetdbs", "db="}, [&](const char* rule) {
    return lower.find(rule) != std::string::npos;
  });
}

}  // namespace

std::optional<std::uint32_t> Session::database_named(std::string_view word) const {
  const int number = database_number(word).value_or(-1);
  const bool exists = number == 0 || (number > 0 && number < static_cast<int>(databases_count) &&
                                      facts_.commands.find("parley.db") != nullptr);
  if (!exists) return std::nullopt;
  return static_cast<std::uint32_t>(number);
}

CommandReply Session::select(const Words& words) {
  const std::optional<std::uint32_t> database = database_named(words[1]);
  if (!database) {
    return failure(database_number(words[1]) ? "ERR DB index is out of range"
                                             : "ERR value is not an integer or out of range");
  }
  database_ = *database;
  return ok_reply();
}

/// The object's commands of a transaction, each in the database that is selected at its place.
std::vector<DatabaseCommand> Session::commands_of(const Transaction& transaction) const {
  std::vector<DatabaseCommand> commands;
  std::uint32_t database = database_;
  for (const Transaction::Item& item : transaction.items()) {
    if (!item.own) {
      commands.push_back({&item.words, database});
    } else if (!item.query.empty()) {
      commands.push_back({&item.query});
    } else if (equal_words(item.words.front(), "SELECT")) {
      database = database_named(item.words[1]).value_or(database);
    }
  }
  return commands;
}

/// Leaves `version` at 0 if the cluster has reached the one that the command needs.
void Session::check_version(Judged& command, WordViews words) {
  if (command.refusal) return;
  std::size_t bytes = 0;
  if (command.info != nullptr) {
    command.version = command.info->since;
    for (const std::string_view word : words) bytes += word.size();
  } else if (command.own != nullptr && command.own->id == OwnCommandId::Select) {
    if (words.size() == 2 && database_named(words[1]).value_or(0) > 0) {
      command.version = facts_.commands.find("parley.db")->since;
    }
  } else if (command.own != nullptr && command.own->id == OwnCommandId::Sync) {
    const CommandInfo* const revision = facts_.commands.find("parley.revision");
    if (revision != nullptr) command.version = revision->since;
  } else if (command.own != nullptr && (command.own->id == OwnCommandId::Subscribe ||
                                        command.own->id == OwnCommandId::ShardSubscribe ||
                                        command.own->id == OwnCommandId::PatternSubscribe)) {
    // A node that does not know the version yet may still have old messages to apply.
    if (facts_.commands.has_wait() && !subscribes_to_sentinel(words))
      command.version = cluster_version_waits;
    command.runs_anyway = !facts_.is_client;  // A gateway receives no messages below that version.
  } else if (command.own != nullptr && command.own->id == OwnCommandId::Acl) {
    // Whether `alldbs` reaches the store depends on the version.
    if (facts_.has_shared_state() && std::ranges::any_of(words, may_name_databases))
      command.version = valkey::cluster_version;
    command.runs_anyway = true;
  } else if (command.own != nullptr && command.own->id == OwnCommandId::Exec) {
    bytes =
        transaction_.items().size() > early_version_commands_max ? SIZE_MAX : transaction_.bytes();
  }
  if (command.version == 0 && bytes > early_version_bytes_max) {
    command.version = cluster_version_large_values;
    command.runs_anyway = true;
  }
  if (command.version > 0 && command.version <= host_.cluster_version()) command.version = 0;
}

Ask Session::ask_version() {
  asked_ = AwaitingVersion{};
  return {.port = port_await_version, .value = {}, .cluster_version = held_.value().version};
}

void Session::on_answer(AwaitingVersion& /*asked*/, const std::optional<ByteView>& value) {
  Judged& command = held_.value();
  const std::uint32_t version = std::exchange(command.version, 0);
  if (value_if(CallResultKind::Ok, value)) return;
  const std::optional<ByteView> why = value_if(CallResultKind::NotSupported, value);
  if (!why) return refuse_held(value);
  // The object or the backend then refuses what is too large for it, and names its limit.
  if (command.runs_anyway) return;
  const std::string name = command.own != nullptr && command.own->id == OwnCommandId::Select
                               ? "a database other than 0"
                               : "'" + lower_case(command.words.front()) + "'";
  refuse_held(ErrorKind::NotSupported, "ERR " + name + " needs cluster version " +
                                           std::to_string(version) + ", but " +
                                           std::string{text_of(*why)});
}

/// The call that the held command waited for has failed.
void Session::refuse_held(const std::optional<ByteView>& value) {
  const ByteView reason =
      value_if(CallResultKind::NotApplied, value).value_or(view_of("no quorum"));
  refuse_held(ErrorKind::NotApplied,
              "CLUSTERDOWN " + std::string{text_of(reason)} + ", not applied");
}

void Session::refuse_held(ErrorKind kind, std::string text) {
  Judged& command = held_.value();
  const auto is = [&](OwnCommandId id) { return command.own != nullptr && command.own->id == id; };
  // A transaction must not stay open after an EXEC that has failed, nor run without its WATCH.
  if (is(OwnCommandId::Exec)) transaction_.end();
  if (is(OwnCommandId::Watch)) transaction_.fail_watch();
  command.refusal = adapt_cluster_error(command.words, failure(std::move(text)));
  command.refusal_kind = kind;
  command.own = nullptr;
  command.version = 0;
}

}  // namespace parley::resp
