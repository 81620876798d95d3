// SPDX-License-Identifier: Apache-2.0
#include "apps/service/call_target.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "apps/service/call_words.h"
#include "apps/service/disk/space_gate.h"
#include "apps/service/reply_size.h"
#include "core/api/reply_syntax.h"
#include "core/base/digest.h"
#include "core/objects/session_object.h"

namespace parley::resp {
namespace {

/// The method is not repeated, because it may be large or hold a secret.
std::string not_recognized(const CallSyntax& syntax) {
  std::string message = "the object does not recognize the method";
  const char* separator = "; expected a method such as '";
  for (std::string example : syntax.examples()) {
    for (std::size_t at = 0; (at = example.find("{n}", at)) != std::string::npos;) {
      example.replace(at, 3, "1");
    }
    message.append(std::exchange(separator, ", '")).append(example).append("'");
  }
  return message;
}

std::string with_reason(std::string text, std::string_view why) {
  return why.empty() ? text : text.append(": ").append(why);
}

CommandReply not_applied_reply(std::string_view why, bool has_id) {
  const std::string reason{why.empty() ? "no quorum" : why};
  if (!has_id) return failure("CLUSTERDOWN " + reason + ", not applied");
  return failure("TRYAGAIN " + reason + ", so this request had no effect");
}

/// An empty object that offers the commands of that cluster version.
std::unique_ptr<Object> commands_object(const Object& replicated, std::uint32_t version) {
  const auto* remembering = dynamic_cast<const SessionObject*>(&replicated);
  if (remembering == nullptr) return replicated.clone();
  std::unique_ptr<Object> empty = remembering->inner().clone();
  empty->set_cluster_version(version);
  return empty;
}

}  // namespace

CallTarget CallTarget::of_object(const Object& replicated) {
  const std::shared_ptr<const Object> object =
      commands_object(replicated, cluster_version_supported);
  CallTarget target{*object};
  target.replicated_ = &replicated;
  target.object_ = object;
  const auto* const sessions = dynamic_cast<const SessionObject*>(&replicated);
  target.has_sessions_ = sessions != nullptr;
  if (sessions != nullptr) target.watch_ = sessions->watch();
  const WatchedCall call{target.watch_, PluginEvent::Translate};
  if (const auto* const managed = dynamic_cast<const ManagedObject*>(object.get()))
    target.ticks_by_command_ = decode_command_view(managed->tick_method(1)).has_value();
  const std::string_view probe[] = {"COMMAND"};
  if (object->parse_client_call(probe, {})) return target;
  const std::unique_ptr<Object> baseline =
      target.has_sessions_ ? commands_object(replicated, cluster_version_baseline) : nullptr;
  target.commands_ = std::make_shared<const DataCommands>(*object, baseline.get());
  if (target.commands_->names().empty()) target.commands_.reset();
  return target;
}

CallTarget CallTarget::of_dapp(const CallSyntax& syntax) {
  return CallTarget{syntax};
}

CallTarget::Method CallTarget::parse(std::span<const std::string> words,
                                     std::string_view caller) const {
  if (words.empty()) return {.error = "expected a method"};
  const WatchedCall call{watch_, PluginEvent::Translate, view_of(words.front())};
  // The parser may be what crashed. The service refuses any method of a suspended object.
  if (!call.may_run && !commands_) return {};
  CallSyntax::ParsedCall parsed = parse_words(words, caller);
  std::optional<Words> split;
  // An object that understands the text knows its types, so the text is split only otherwise.
  if (!parsed.error.empty() && words.size() == 1 &&
      words.front().find_first_of(" \t(") != std::string::npos) {
    split = split_call(words.front());
    if (!split) {
      return {.error = R"(expected a call such as set("k", "v") or set k v; check its quotes, )"
                       "escapes, brackets and commas"};
    }
    words = *split;
    parsed = parse_words(words, caller);
  }
  if (!parsed.error.empty()) return {.error = std::move(parsed.error)};
  Method method{.bytes = std::move(parsed.method)};
  method.reads = object_ != nullptr && object_->reads_only(method.bytes);
  if (commands_) {
    const CommandInfo* const info = commands_->find(words.front());
    method.reply_bytes_max = reply_reservation(info ? info->reply : ReplyClass::Any, words.size());
  }
  return method;
}

CallSyntax::ParsedCall CallTarget::parse_words(std::span<const std::string> words,
                                               std::string_view caller) const {
  const std::vector<std::string_view> views{words.begin(), words.end()};
  if (commands_) {
    const Words command{words.begin(), words.end()};
    const std::optional<CommandReply> refusal =
        commands_->refusal(commands_->find(views.front()), views);
    const auto* const failed =
        refusal ? std::get_if<CommandReply::Failure>(&refusal->value) : nullptr;
    if (failed == nullptr) return {.method = encode_words(0, command)};
    const bool has_code = failed->text.starts_with("ERR ") && failed->text.size() > 4;
    return {.error = has_code ? failed->text.substr(4) : "invalid command: " + failed->text};
  }
  std::optional<CallSyntax::ParsedCall> parsed = syntax_->parse_client_call(views, caller);
  return parsed ? *std::move(parsed) : parse_joined(words);
}

/// parse_method takes one text, in which only the last argument can keep its white space.
CallSyntax::ParsedCall CallTarget::parse_joined(std::span<const std::string> words) const {
  std::string text;
  for (const std::string& word : words.first(words.size() - 1)) {
    if (word.empty() || word.find_first_of(" \t\r\n\v\f") != std::string::npos) {
      return {.error =
                  "this object reads a method as one line of words, so only the last "
                  "argument may be empty or contain white space"};
    }
    text.append(word).append(" ");
  }
  std::optional<Bytes> method = syntax_->parse_method(text + words.back());
  if (!method) return {.error = not_recognized(*syntax_)};
  return {.method = *std::move(method)};
}

Call CallTarget::call_of(const Method& method, Duration timeout,
                         std::optional<ClientCallId> id) const {
  if (id) id->request = std::max<std::uint64_t>(fingerprint(method.bytes), 1);
  // A read with an id is logged anyway, and so can be its time.
  const bool ticks = id && method.reads && commands_ && commands_->has_tick();
  return {.mode = method.reads && !id ? CallMode::AtLeastOnce : CallMode::ExactlyOnce,
          .timeout = timeout,
          .method = ticks ? encode_tick(method.bytes) : method.bytes,
          .id = std::move(id)};
}

Bytes CallTarget::invoked_method(ByteView method) const {
  return has_sessions_ ? plain_method(method) : to_bytes(method);
}

CommandReply CallTarget::value_reply(ByteView result) const {
  if (commands_) {
    std::optional<CommandReply> reply = decode_command_reply(result);
    return reply ? *std::move(reply) : failure("ERR the object's answer is malformed");
  }
  const WatchedCall call{watch_, PluginEvent::Translate};
  if (const std::string error = syntax_->error_for_client(result); !error.empty()) {
    return failure("UNDEFINED " + error);
  }
  if (const std::optional<std::string> reason = syntax_->refusal_for_client(result)) {
    return failure("REFUSED " + *reason);
  }
  if (const auto* typed = dynamic_cast<const ReplySyntax*>(syntax_)) {
    return typed->reply_for_client(result);
  }
  std::optional<std::string> value = syntax_->value_for_client(result);
  return value ? CommandReply{*std::move(value)} : ok_reply();
}

CommandReply CallTarget::reply_of(const std::optional<CallResult>& result, bool reads,
                                  bool has_id) const {
  const std::string_view why = result ? text_of(result->value) : std::string_view{};
  switch (result ? result->kind : CallResultKind::Unknown) {
    case CallResultKind::Ok:
      return value_reply(view_of(why));
    case CallResultKind::Refused:
      return failure(with_reason("REFUSED the procedure refused the call", why));
    case CallResultKind::NotApplied:
      return not_applied_reply(why, has_id);
    case CallResultKind::AttemptNotApplied:
      return not_applied_reply(why, true);
    case CallResultKind::NotSupported:
      if (why.starts_with(no_space_code)) return failure(std::string{why});
      return failure(with_reason("BADCALL the call is not supported",
                                 why.empty() ? "the backend cannot serve this method" : why));
    case CallResultKind::IdExpired:
      return failure("EXPIRED " + std::string{why} +
                     " is the highest sequence that this client may have used; the result for "
                     "this id is not known, and a new call needs a higher sequence");
    case CallResultKind::IdReused:
      return failure("IDREUSED this id belongs to a different call; use a higher sequence");
    case CallResultKind::IdUnsupported:
      return failure(with_reason("NOID this call cannot have a request id", why));
    case CallResultKind::Unknown:
      break;
  }
  if (reads && !has_id) return not_applied_reply("no answer in time", false);
  return failure(with_reason(
      "UNKNOWN outcome unknown: the call may have been applied, may be later, or never", why));
}

}  // namespace parley::resp
