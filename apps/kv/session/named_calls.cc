// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/session/named_calls.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "apps/kv/access/acl_command.h"
#include "apps/kv/access/secrets.h"
#include "apps/kv/command_words.h"

namespace parley::resp {
namespace {

constexpr std::size_t quoted_name_size_max = 64;
/// What the replies of the built-in objects take. Other objects do not state a bound.
constexpr std::size_t named_reply_bytes_min = (std::size_t{64} << 10) + 64;

/// The CALLER of a call without an id begins with this, so no client may take such a name.
constexpr std::string_view connection_prefix = "node:";

std::optional<ClientCallId> read_call_id(const std::string& client, const std::string& sequence) {
  ClientCallId id{.client = to_bytes(client)};
  const char* const end = sequence.data() + sequence.size();
  const auto [stop, error] = std::from_chars(sequence.data(), end, id.sequence);
  if (error != std::errc{} || stop != end || !is_valid_call_id(id.client, id.sequence)) {
    return std::nullopt;
  }
  return id;
}

CallOutcome outcome_of_reply(const CommandReply& reply) {
  const auto* const failed = std::get_if<CommandReply::Failure>(&reply.value);
  if (failed == nullptr) return CallOutcome::Ok;
  const std::string_view code = std::string_view{failed->text}.substr(0, failed->text.find(' '));
  if (code == "UNKNOWN" || code == "UNDEFINED") return CallOutcome::Unknown;
  if (code == "CLUSTERDOWN" || code == "TRYAGAIN" || code == "NOSPACE")
    return CallOutcome::NotApplied;
  const bool rejected = code == "BADCALL" || code == "NOTSERVED" || code == "NOID" ||
                        code == "EXPIRED" || code == "IDREUSED";
  return rejected ? CallOutcome::Rejected : CallOutcome::Refused;
}

}  // namespace

void NamedCalls::refuse_unlisted(const std::string& name) {
  std::string text =
      "NOTSERVED '" + name.substr(0, quoted_name_size_max) + "' is not listed in [resp] serve";
  const char* separator = "; expected ";
  for (const auto& [other, served] : context_.facts.served)
    text.append(std::exchange(separator, ", ")).append(other);
  for (const std::string& other : context_.facts.programs)
    text.append(std::exchange(separator, ", ")).append(other);
  context_.replies.refuse(ErrorKind::Command, std::move(text));
}

std::shared_ptr<const Served> NamedCalls::find_served(const std::string& name) {
  const PortFacts& facts = context_.facts;
  ReplyQueue& replies = context_.replies;
  const auto found = facts.served.find(name);
  if (found != facts.served.end() && found->second->elsewhere.empty()) return found->second;
  if (found != facts.served.end()) {
    replies.refuse(ErrorKind::Command, "NOTSERVED node " + facts.node + " takes no calls of '" +
                                           name + "'; " + found->second->elsewhere);
  } else if (facts.programs.contains(name)) {
    replies.refuse(ErrorKind::Command, "ERR '" + name +
                                           "' is a program, which has no branches; submit its "
                                           "inputs with PARLEY.CALL");
  } else {
    refuse_unlisted(name);
  }
  return nullptr;
}

std::string NamedCalls::caller_of(const std::optional<ClientCallId>& id) const {
  if (id) return std::string{text_of(id->client)};
  return std::string{connection_prefix} + context_.facts.node + ':' +
         std::to_string(context_.facts.life) + ':' + std::to_string(context_.client.id()) + ':' +
         std::to_string(stopped_procedures_);
}

/// Names the user to the store, which checks and audits the command that the call carries.
void NamedCalls::add_caller(AwaitedCall::Calling& calling) {
  const std::optional<CommandView> command = decode_command_view(calling.method.bytes);
  if (!command || command->words.empty()) return;
  const CommandInfo* const info = context_.facts.commands.find(command->words.front());
  const bool is_audited =
      info != nullptr && (calling.id ? info->administers : info->may_administer);
  Words method = is_audited ? access_.audit().prefix_for(info) : Words{};
  // A call with an id has no origin, so that a retry on another connection is the same method.
  if (const Login& login = access_.login(); calling.id || !is_audited)
    method = login.is_default() ? Words{} : Words{"PARLEY.AS", login.token(), ""};
  if (method.empty()) return;
  method.insert(method.end(), command->words.begin(), command->words.end());
  calling.method.bytes = encode_words(unstamped, method);
}

void NamedCalls::call(const Words& words) {
  ReplyQueue& replies = context_.replies;
  const std::size_t name_at = position_of_called_name(context_.facts, words[1]);
  const bool has_id = name_at > 1;
  if (words.size() < name_at + 2) {
    return replies.refuse(ErrorKind::Command,
                          "BADCALL expected PARLEY.CALL [ID client sequence] "
                          "NAME METHOD [ARGUMENT...]");
  }
  std::optional<ClientCallId> id = has_id ? read_call_id(words[2], words[3]) : std::nullopt;
  if (has_id && !id) {
    return replies.refuse(ErrorKind::Command, "BADCALL ID: expected a client of 1 to " +
                                                  std::to_string(call_client_size_max) +
                                                  " bytes and a sequence from 1 to " +
                                                  std::to_string(call_sequence_max));
  }
  if (has_id && words[2].starts_with(connection_prefix)) {
    return replies.refuse(ErrorKind::Command,
                          "BADCALL ID: names that begin with 'node:' are reserved for connections");
  }
  if (!context_.facts.programs.contains(words[name_at]))
    return call_served(std::span{words}.subspan(name_at), std::move(id));
  if (!has_id) return submit_input(words[1], Words(words.begin() + 2, words.end()));
  context_.host.count_call(words[name_at], CallOutcome::Rejected);
  replies.refuse(ErrorKind::NotSupported, "NOID a program remembers no request ids");
}

/// The words are NAME METHOD [ARGUMENT...].
void NamedCalls::call_served(std::span<const std::string> words, std::optional<ClientCallId> id) {
  AwaitedCall::Calling calling{.served = find_served(words.front()), .id = std::move(id)};
  if (calling.served == nullptr) return;
  const Served& served = *calling.served;
  const bool is_store = served.name == context_.facts.object_name;
  const std::optional<CommandReply> refusal =
      is_store
          ? refusal_of_carried(context_.facts.object, context_.facts.commands, words.subspan(1))
          : std::nullopt;
  if (refusal) {
    const std::string_view error = error_in(*refusal);
    calling.method.error = error.substr(error.find(' ') + 1);
  } else {
    calling.method = served.target.parse(words.subspan(1), caller_of(calling.id));
  }
  if (!calling.method.error.empty()) {
    context_.host.count_call(served.name, CallOutcome::Rejected);
    return context_.replies.refuse(ErrorKind::Command, "BADCALL " + calling.method.error);
  }
  if (is_store) add_caller(calling);
  calling.reply_bytes =
      calling.method.reply_bytes_max.value_or(std::max(named_reply_bytes_min, last_result_size_));
  const Duration timeout = context_.facts.request_timeout;
  Ask ask{port_call, encode_call(served.target.call_of(calling.method, timeout, calling.id)),
          calling.served};
  context_.awaited.begin(std::move(calling), std::move(ask));
}

void NamedCalls::on_answer(const AwaitedCall::Calling& asked, std::optional<ByteView> value) {
  SessionHost& host = context_.host;
  const Served& served = *asked.served;
  const CommandReply answer = served.target.reply_of(value ? decode_result(*value) : std::nullopt,
                                                     asked.method.reads, asked.id.has_value());
  if (value) last_result_size_ = value->size();
  const CallOutcome outcome = outcome_of_reply(answer);
  host.count_call(served.name, outcome);
  if (outcome == CallOutcome::Refused) host.count_error(ErrorKind::Object);
  if (outcome == CallOutcome::Rejected) host.count_error(ErrorKind::NotSupported);
  if (outcome == CallOutcome::NotApplied) host.count_error(ErrorKind::NotApplied);
  if (outcome == CallOutcome::Unknown) host.count_error(ErrorKind::Unknown);
  if (is_out_of_memory(answer)) host.count_out_of_memory();
  // A stopped procedure may hold a lock, which the connection's next one must not take for its own.
  if (outcome == CallOutcome::Unknown && !asked.id && served.target.replicated() == nullptr) {
    ++stopped_procedures_;
  }
  context_.replies.add(answer);
}

void NamedCalls::submit_input(const std::string& program, Words input) {
  AwaitedCall::Submitting submitting{program};
  for (const std::string& word : input) submitting.input_bytes += word.size();
  Ask ask = Ask::of_node([programs = context_.host.programs(), program, words = std::move(input)](
                             const Ask::Done& done) { programs->submit(program, words, done); });
  context_.awaited.begin(std::move(submitting), std::move(ask));
}

void NamedCalls::on_answer(const AwaitedCall::Submitting& asked, std::optional<ByteView> value) {
  const CommandReply answer = context_.reply_in(value, false);
  context_.host.count_call(asked.program, outcome_of_reply(answer));
  context_.replies.add(answer);
}

void NamedCalls::read_outputs(ProgramRead read) {
  ReplyQueue& replies = context_.replies;
  if (!read.error().empty()) return replies.refuse(ErrorKind::Command, read.error());
  if (context_.facts.served.contains(read.program())) {
    return replies.refuse(ErrorKind::Command, "ERR '" + read.program() +
                                                  "' is not a program, so it has no outputs; call "
                                                  "it with PARLEY.CALL");
  }
  if (!context_.facts.programs.contains(read.program())) return refuse_unlisted(read.program());
  Ask ask = read.ask(*context_.host.programs(), context_.client.id());
  context_.awaited.begin(std::move(read), std::move(ask));
}

void NamedCalls::on_answer(ProgramRead& asked, std::optional<ByteView> value) {
  const CommandReply answer = context_.reply_in(value, true);
  // As for other blocking commands, the wait does not count as the command's duration.
  if (asked.is_blocked()) context_.recorder.restart_clock();
  if (!asked.continues_after(answer)) return context_.replies.add(answer);
  // The user may have lost the permission while the command waited.
  const std::string_view words[] = {"parley.read", asked.program()};
  if (const auto denial = access_.denial_of(find_own_command(words[0]), words,
                                            context_.client.database(), asked.program())) {
    access_.log_denial(*denial, access_.login().name());
    context_.host.count_error(ErrorKind::Authentication);
    return context_.replies.add(denial->error);
  }
  read_outputs(std::move(asked));
}

}  // namespace parley::resp
