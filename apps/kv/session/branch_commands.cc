// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/session/branch_commands.h"

#include <utility>

#include "apps/kv/access/secrets.h"
#include "apps/kv/node_status.h"

namespace parley::resp {
namespace {

std::optional<Outcome> outcome_of(const std::optional<ByteView>& value) {
  return value ? decode_outcome(*value) : std::nullopt;
}

constexpr const char* branch_is_over =
    "STALE the branch is over and what was invoked on it never happened: PARLEY.PULL again";

}  // namespace

CommandReply BranchCommands::status() const {
  PortStatus now = context_.host.status();
  if (used_ != nullptr) now.object = context_.host.object_status(*used_);
  return status_reply(context_.facts, now, branch_, used_.get());
}

void BranchCommands::use(const std::string& name) {
  ReplyQueue& replies = context_.replies;
  std::shared_ptr<const Served> served = named_.find_served(name);
  if (served == nullptr) return;
  if (served->target.replicated() == nullptr) {
    return replies.refuse(ErrorKind::Command, "ERR '" + name +
                                                  "' is a DApp, which has no branches; call its "
                                                  "procedures with PARLEY.CALL");
  }
  branch_ = 0;
  used_ = name == context_.facts.object_name ? nullptr : std::move(served);
  replies.add(ok_reply());
}

void BranchCommands::reset() {
  used_.reset();
  branch_ = 0;
}

/// Whether there is an object to pull, invoke and push. Otherwise it replies with an error.
bool BranchCommands::has_object() {
  if (used_ != nullptr) {
    // A handover may have changed the object's backend or code.
    const auto current = named_.find_served(used_->name);
    if (current != nullptr) used_ = current;
    return current != nullptr;
  }
  if (context_.facts.has_object()) return true;
  context_.replies.refuse(ErrorKind::Command, "ERR no object is in use: PARLEY.USE NAME first");
  return false;
}

/// Whether that object has been pulled. Otherwise it replies with an error.
bool BranchCommands::has_branch() {
  if (!has_object()) return false;
  if (branch_ != 0) return true;
  context_.replies.refuse(ErrorKind::Command, "ERR no branch: PARLEY.PULL first");
  return false;
}

const Object& BranchCommands::object() const {
  return used_ == nullptr ? context_.facts.replicated : *used_->target.replicated();
}

/// The method as the object in use takes it on a branch; nullopt after an error reply.
std::optional<Bytes> BranchCommands::used_method(std::span<const std::string> words) {
  const CallTarget::Method method = used_->target.parse(words, named_.caller_of(std::nullopt));
  if (method.error.empty()) return used_->target.invoked_method(method.bytes);
  context_.replies.refuse(ErrorKind::Command, "BADCALL " + method.error);
  return std::nullopt;
}

/// The same for the port's own object, with the connection's user and database.
Bytes BranchCommands::store_method(Words words) {
  words = access_.with_caller(std::move(words));
  if (const std::uint32_t database = context_.client.database(); database > 0)
    words.insert(words.begin(), {"PARLEY.DB", std::to_string(database)});
  return replicated_method(context_.facts, {unstamped, std::move(words)});
}

std::optional<CommandReply> BranchCommands::decode_reply(ByteView result) const {
  if (used_ == nullptr) return decode_command_reply(result);
  return used_->target.value_reply(result);
}

/// Replies with the error of a member that has refused the step.
bool BranchCommands::was_refused(const std::optional<Outcome>& outcome) {
  std::string error = BranchRoute::refusal_in(outcome);
  if (error.empty()) return false;
  branch_ = 0;
  context_.replies.refuse(ErrorKind::NotApplied, std::move(error));
  return true;
}

void BranchCommands::pull(const Words& words) {
  if (!has_object()) return;
  const PortFacts& facts = context_.facts;
  if (used_ == nullptr ? facts.is_client : used_->is_client) {
    return context_.replies.refuse(
        ErrorKind::NotSupported,
        "ERR not supported by backend " + (used_ == nullptr ? facts.backend : used_->backend) +
            ": its replicas take only whole calls, so no node has branches; use " +
            (used_ == nullptr ? "MULTI and WATCH" : "PARLEY.CALL"));
  }
  std::size_t at = 1;
  PullCall call;
  if (at < words.size() && equal_words(words[at], "STATE")) {
    call.with_state = true;
    ++at;
  }
  if (at + 1 < words.size() && equal_words(words[at], "FOR")) {
    const Words method{words.begin() + static_cast<std::ptrdiff_t>(at) + 1, words.end()};
    const std::optional<Bytes> wanted =
        used_ == nullptr ? replicated_method(facts, {unstamped, method}) : used_method(method);
    if (!wanted) return;
    call.partition = object().partition(*wanted).value_or(Bytes{});
    at = words.size();
  }
  if (at != words.size()) {
    return context_.replies.refuse(
        ErrorKind::Command,
        "ERR syntax error: expected PARLEY.PULL [STATE] [FOR command word ...]");
  }
  if (route_ == nullptr) route_ = std::make_unique<BranchRoute>(facts, context_.host);
  context_.awaited.begin(AwaitedCall::Pulling{call.with_state}, route_->pull(call, used_));
}

void BranchCommands::on_answer(AwaitedCall::Pulling asked, std::optional<ByteView> value) {
  ReplyQueue& replies = context_.replies;
  const std::optional<Outcome> outcome = outcome_of(value);
  if (was_refused(outcome)) return;
  if ((!outcome || outcome->kind != OutcomeKind::Ok) && !route_->obstacle().empty())
    return replies.refuse(ErrorKind::NotSupported, "ERR " + route_->obstacle());
  if (outcome && outcome->kind == OutcomeKind::Preempted) {
    return replies.refuse(ErrorKind::NotApplied,
                          "PREEMPTED somebody else owns a later time; nothing was invoked");
  }
  if (!outcome || outcome->kind != OutcomeKind::Ok) {
    return replies.refuse(ErrorKind::NotApplied, "CLUSTERDOWN no quorum, not applied");
  }
  branch_ = outcome->branch;
  route_->on_pulled();
  CommandReply::Map map{{{std::string{"branch"}}, number_reply(branch_)},
                        {{std::string{"time"}}, number_reply(outcome->position.time)},
                        {{std::string{"version"}}, number_reply(outcome->position.version)}};
  if (asked.with_state) {
    map.push_back({{std::string{"state"}}, {state_in_words(object(), outcome->value)}});
  }
  replies.add({std::move(map)});
}

void BranchCommands::invoke(Words words) {
  if (!has_branch()) return;
  words.erase(words.begin());
  const PortFacts& facts = context_.facts;
  const std::optional<CommandReply> refusal =
      object_name() == facts.object_name ? refusal_of_carried(facts.object, facts.commands, words)
                                         : std::nullopt;
  if (refusal) return context_.replies.refuse(ErrorKind::Command, std::string{error_in(*refusal)});
  std::optional<Bytes> method;
  if (used_ == nullptr) {
    method = store_method(std::move(words));
  } else {
    method = used_method(words);
  }
  if (!method) return;
  const InvokeCall call{branch_, *std::move(method), true};
  context_.awaited.begin(AwaitedCall::Invoking{},
                         route_->step(port_invoke, encode_call(call), used_));
}

void BranchCommands::on_answer(AwaitedCall::Invoking /*asked*/, std::optional<ByteView> value) {
  ReplyQueue& replies = context_.replies;
  const std::optional<Outcome> outcome = outcome_of(value);
  if (was_refused(outcome)) return;
  if (!outcome || outcome->kind != OutcomeKind::Ok) {
    branch_ = 0;
    // A client would repeat the branch after STALE, which is useless if it exceeds a limit.
    if (outcome && outcome->kind == OutcomeKind::Stale && !outcome->value.empty()) {
      return replies.refuse(ErrorKind::NotApplied, "ERR " + std::string{text_of(outcome->value)} +
                                                       ", and the branch is over");
    }
    return replies.refuse(ErrorKind::NotApplied, branch_is_over);
  }
  const std::optional<CommandReply> answer = decode_reply(outcome->value);
  if (answer && is_out_of_memory(*answer)) context_.host.count_out_of_memory();
  if (answer) return replies.add(*answer);
  replies.refuse(ErrorKind::Object, "ERR the object's answer is malformed");
}

void BranchCommands::push() {
  if (!has_branch()) return;
  context_.awaited.begin(AwaitedCall::Pushing{},
                         route_->step(port_push, encode_call(PushCall{branch_}), used_));
}

void BranchCommands::on_answer(AwaitedCall::Pushing /*asked*/, std::optional<ByteView> value) {
  ReplyQueue& replies = context_.replies;
  branch_ = 0;
  const std::optional<Outcome> outcome = outcome_of(value);
  if (was_refused(outcome)) return;
  if (outcome && outcome->kind == OutcomeKind::Stale) {
    return replies.refuse(ErrorKind::NotApplied, branch_is_over);
  }
  if (!outcome || outcome->kind != OutcomeKind::Ok) {
    return replies.refuse(ErrorKind::Unknown,
                          "UNKNOWN outcome unknown: the branch may have been committed, may be "
                          "later, or never");
  }
  // The result is empty if nothing was invoked.
  const std::optional<CommandReply> result =
      outcome->value.empty() ? std::nullopt : decode_reply(outcome->value);
  replies.add(
      {CommandReply::Map{{{std::string{"time"}}, number_reply(outcome->position.time)},
                         {{std::string{"version"}}, number_reply(outcome->position.version)},
                         {{std::string{"result"}}, result.value_or(CommandReply{})}}});
}

}  // namespace parley::resp
