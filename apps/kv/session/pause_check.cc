// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/session/pause_check.h"

#include <algorithm>
#include <utility>

#include "apps/kv/access/acl_command.h"
#include "apps/kv/command_words.h"

namespace parley::resp {

bool PauseCheck::holds(const ParsedCommand& command) const {
  if (command.refusal || !access_.is_authenticated() || context_.replies.is_pipeline_stopped())
    return false;
  return is_covered(command) ||
         (!context_.host.pause.is_known_at(received_at_) && reaches_store(command));
}

/// CLIENT UNPAUSE always runs, so that a pause can be ended.
bool PauseCheck::is_covered(const ParsedCommand& command) const {
  SessionHost& host = context_.host;
  if (!host.pause.ends_at()) return false;
  const bool holds_reads = host.pause.holds_reads();
  if (!holds_reads && command.may_write) return *command.may_write;
  const Object& store = host.replica() == nullptr ? context_.facts.object : *host.replica();
  if (command.own == nullptr)
    return holds_reads || (!transaction_.is_open() && ClientPause::may_write(store, command.words));
  using Id = OwnCommandId;
  const Id id = command.own->id;
  if (holds_reads) return id != Id::Client || !equal_words(command.words.back(), "UNPAUSE");
  if (id != Id::Exec) return id == Id::Call || id == Id::Push;
  return std::ranges::any_of(transaction_.items(), [&](const Transaction::Item& item) {
    return !item.own && ClientPause::may_write(store, access_.words_of(item));
  });
}

/// Whether the command reads or writes the store's keys. The others must work without a quorum,
/// because clients find a healthy node with them.
bool PauseCheck::reaches_store(const ParsedCommand& command) const {
  using Id = OwnCommandId;
  if (transaction_.is_open()) {
    return command.is(Id::Exec) && !transaction_.spoiled() &&
           !std::ranges::all_of(transaction_.items(), &Transaction::Item::own);
  }
  if (command.own == nullptr) return true;
  const PortFacts& facts = context_.facts;
  const Id id = command.own->id;
  const Words& words = command.words;
  if (id == Id::Call && words.size() > 1) {
    const std::size_t at = position_of_called_name(facts, words[1]);
    return at < words.size() && words[at] == facts.object_name;
  }
  if (id == Id::Pull || id == Id::Push) return branch_.object_name() == facts.object_name;
  return id == Id::Sync;
}

Ask PauseCheck::ask(const ParsedCommand& command) {
  const bool is_paused = is_covered(command);
  if (const std::vector<Words> questions =
          is_paused ? questions_about(command) : std::vector<Words>{};
      !questions.empty()) {
    std::vector<DatabaseCommand> commands;
    commands.reserve(questions.size());
    for (const Words& question : questions) commands.push_back({&question});
    context_.awaited.begin(AwaitedCall::Paused{.awaits_lease = false, .asks_store = true});
    Ask read = context_.call_store(encode_exec(unstamped, {}, commands), true);
    read.scalar_replies = true;
    return read;
  }
  context_.awaited.begin(AwaitedCall::Paused{.awaits_lease = !is_paused});
  if (is_paused) {
    return Ask::of_node([&pause = context_.host.pause, client = context_.client.id()](
                            Ask::Done done) { pause.wait(client, std::move(done)); });
  }
  return Ask::of_node([&host = context_.host, arrival = received_at_](const Ask::Done& done) {
    host.await_pause_lease(arrival, done);
  });
}

/// Only the store knows whether a script or a function that it holds is declared to write nothing.
/// Empty if the node has a replica to ask, or if the command writes whatever the store holds.
std::vector<Words> PauseCheck::questions_about(const ParsedCommand& command) const {
  const PortFacts& facts = context_.facts;
  SessionHost& host = context_.host;
  const CommandInfo* const inquiry = facts.commands.find("parley.maywrite");
  if (host.replica() != nullptr || host.pause.holds_reads() || command.may_write ||
      inquiry == nullptr || inquiry->since > host.cluster_version() || !facts.has_shared_state())
    return {};
  std::vector<std::span<const std::string>> commands;
  if (command.own == nullptr) commands.emplace_back(command.words);
  if (command.is(OwnCommandId::Exec)) {
    for (const Transaction::Item& item : transaction_.items()) {
      if (!item.own) commands.push_back(access_.words_of(item));
    }
  }
  std::set<Words> questions;
  for (const std::span<const std::string> words : commands) {
    const CommandInfo* const info = facts.commands.find(words.front());
    if (info == nullptr || info->writes) return {};
    if (!info->reads) questions.insert(ClientPause::question_about(words));
  }
  return {questions.begin(), questions.end()};
}

bool PauseCheck::on_answer(AwaitedCall::Paused asked, std::optional<ByteView> value,
                           ParsedCommand& command) {
  if (asked.asks_store) {
    const CommandReply verdicts = reply_if_applied(value).value_or(CommandReply{});
    const auto only_reads = [](const CommandReply& each) { return each == CommandReply{false}; };
    // Without an answer the command waits for the end of the pause, as if it wrote.
    command.may_write =
        items_in(verdicts).empty() || !std::ranges::all_of(items_in(verdicts), only_reads);
    return true;
  }
  // The pause may have been lengthened since the command arrived, so it needs a present lease.
  if (!asked.awaits_lease) note_arrival();
  return value_if(CallResultKind::Ok, value).has_value();
}

}  // namespace parley::resp
