// SPDX-License-Identifier: Apache-2.0
#include "apps/service/call_limits.h"

#include <algorithm>
#include <deque>
#include <string>
#include <utility>

#include "apps/service/command_envelopes.h"
#include "apps/service/resp_settings.h"
#include "core/objects/engine.h"

namespace parley {
namespace {

/// The lowest limit on a method, which is that of a call with a request id.
constexpr std::size_t identified_method_size_max = call_method_size_max - call_client_size_max;
/// A word takes its size and its characters, and the count of words may grow by a byte.
constexpr std::size_t tick_prefix_size = sizeof "PARLEY.TICK" + 1;
constexpr std::size_t raising_prefix_size = sizeof "PARLEY.WITH 4294967296 0" + 1;
/// The prefixes that a command cannot do without, such as PARLEY.TAKE, take less than this.
constexpr std::size_t needed_prefixes_size_max = 256;

bool fits_room(std::size_t call_size, std::uint64_t room) {
  return call_size - std::min(call_size, needed_prefixes_size_max) <= room;
}

std::size_t varint_length(std::size_t number) {
  std::size_t length = 1;
  for (; number >= 0x80; number >>= 7) ++length;
  return length;
}

/// A command without the reply limit and the senders, which it can do without.
class ShortenedCommand {
 public:
  /// `encoded` is a Command after its timestamp, and outlives this. It may have more words than
  /// decode_command_view accepts.
  ShortenedCommand(const resp::DataCommands& commands, ByteView encoded) : commands_(commands) {
    Reader in{encoded};
    std::vector<std::string_view> all;
    for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) all.push_back(in.text());
    if (!in.finished() || all.empty()) return;
    if (all.size() > 3 && all[0] == "PARLEY.WITH") all.erase(all.begin(), all.begin() + 3);
    drop_needless_sender(all);
    const auto inner = resp::inner_commands(resp::without_prefixes(all));
    if (inner && !inner->empty()) {
      words_.assign(std::as_const(all).data(), inner->front().data() - 1);
      for (const resp::WordViews each : *inner) append_inner(each);
    } else {
      words_ = std::move(all);
    }
    saved_ = encoded.size() - varint_length(words_.size());
    for (const std::string_view word : words_) saved_ -= varint_length(word.size()) + word.size();
    size_ = encoded.size() - saved_;
  }

  /// 0 if the command has no such prefix, or is malformed.
  std::size_t saved_bytes() const { return saved_; }

  Bytes encode() const {
    Bytes out = resp::encode_method_start(resp::unstamped, words_.size(), false);
    out.reserve(out.size() + size_);
    for (const std::string_view word : words_) Writer{out}.text(word);
    return out;
  }

 private:
  /// An administrative command keeps its sender, which may be the only record of its user.
  void drop_needless_sender(std::vector<std::string_view>& words) const {
    if (words.empty()) return;
    const resp::WordViews command = resp::without_prefixes(words);
    const resp::CommandInfo* const info = commands_.find(command[0]);
    if (info != nullptr && info->administers) return;
    std::size_t at = 0;
    while (at + command.size() < words.size() && words[at] != "PARLEY.AS")
      at += resp::prefix_length(words[at]);
    resp::drop_sender(words, at);
  }

  void append_inner(resp::WordViews command) {
    std::vector<std::string_view> kept{command.begin(), command.end()};
    drop_needless_sender(kept);
    std::string_view count = *(command.data() - 1);
    if (kept.size() != command.size()) count = counts_.emplace_back(std::to_string(kept.size()));
    words_.push_back(count);
    words_.insert(words_.end(), kept.begin(), kept.end());
  }

  const resp::DataCommands& commands_;
  std::vector<std::string_view> words_;
  std::deque<std::string> counts_;  ///< Some of the words refer to them.
  std::size_t saved_ = 0;
  std::size_t size_ = 0;
};

/// Applies the limits of the instance that serves one request.
class CallLimiter {
 public:
  CallLimiter(ObjectService& service, InstanceId object, ServiceRequest& request,
              SubmittedCall& call)
      : service_(service),
        object_(object),
        supervisor_(service.supervisor_of(object)),
        request_(request),
        call_(call) {}

  std::optional<CallResult> limit_request();
  void raise_reply_limit();

 private:
  bool is_invoke() const { return request_.port == port_invoke; }
  /// Whether the method can take a prefix, and then the PARLEY.TICK that an invoke may still get.
  bool takes_prefix(std::size_t bytes, std::size_t words) const {
    return call_.has_room_for(bytes + (is_invoke() ? tick_prefix_size : 0)) &&
           call_.words_count + words + (is_invoke() ? 1 : 0) <= command_words_max;
  }
  resp::ClientMemory memory() const {
    return measure_memory(service_, object_, service_.driver().memory_limit());
  }
  std::size_t method_size_max() const;
  std::uint64_t room_for_call() const;
  void shorten(std::uint64_t room);
  bool may_exceed_reply_limit(const resp::DataCommands& commands) const;

  ObjectService& service_;
  InstanceId object_;
  const ReplicaSupervisor* supervisor_;
  ServiceRequest& request_;
  SubmittedCall& call_;
};

/// As ObjectEngine::refusal_of and the backends, which count all bytes of a method.
std::size_t CallLimiter::method_size_max() const {
  if (is_invoke()) return logged_method_size_max;
  if (call_.has_id) return identified_method_size_max;
  if (supervisor_ == nullptr) return call_method_size_max;
  const ObjectEngine& engine = supervisor_->engine();
  if (!engine.supports_ids() || engine.cluster_version() < cluster_version_large_values)
    return call_method_size_max;
  if (engine.cluster_version() < cluster_version_waits) return large_method_size_max;
  return std::clamp<std::uint64_t>(engine.memory_quota(), resp::ClientMemory::call_size_min,
                                   large_method_size_max);
}

/// The size of the largest call that fits beside the stored data.
std::uint64_t CallLimiter::room_for_call() const {
  if (is_invoke() || request_.value.size() <= resp::ClientMemory::call_size_min) return UINT64_MAX;
  const resp::ClientMemory measured = memory();
  const std::uint64_t of_node =
      request_.buffering == PortBuffering::None
          ? UINT64_MAX
          : measured.call_size_max(request_.buffering == PortBuffering::RequestAndValues);
  if (supervisor_ == nullptr) return of_node;
  const ObjectEngine& engine = supervisor_->engine();
  // Under earlier versions the engine applies this limit, or there is none.
  if (engine.memory_quota() == no_memory_quota ||
      engine.cluster_version() < cluster_version_node_limits)
    return of_node;
  return std::min(
      of_node, measured.upload_size_max(engine.memory_quota(), engine.memory_used().value_or(0)));
}

std::optional<CallResult> CallLimiter::limit_request() {
  call_.method_size_max = method_size_max();
  const std::uint64_t room = room_for_call();
  const bool fits = fits_room(request_.value.size(), room) && takes_prefix(0, 0);
  if (!fits && !call_.command.empty()) shorten(room);
  if (fits_room(request_.value.size(), room)) return std::nullopt;
  return CallResult{
      CallResultKind::NotSupported,
      to_bytes("OOM a request of " + std::to_string(request_.value.size()) + " bytes exceeds the " +
               std::to_string(room) +
               " bytes that this node has room for beside its data. Nothing was applied")};
}

void CallLimiter::shorten(std::uint64_t room) {
  const resp::CallTarget& target = service_.target(object_);
  const ShortenedCommand shortened{*target.commands(), call_.command.subspan(call_.stamp_size)};
  // A node that lacks the room must not copy the command only to refuse it.
  const std::size_t saved = shortened.saved_bytes();
  if (saved == 0 || !fits_room(request_.value.size() - saved, room)) return;
  const Bytes command = shortened.encode();
  // An object reports an oversized method as a read. A caller that has relied on this would report
  // a write that has timed out as not applied.
  if (call_.mode == CallMode::AtLeastOnce && !target.empty_object()->reads_only(command)) return;
  call_.replace_command(request_.value, command);
}

/// A prefix takes room in the log, so a command of a branch gets none that it cannot need.
bool CallLimiter::may_exceed_reply_limit(const resp::DataCommands& commands) const {
  const ObjectEngine& engine = supervisor_->engine();
  // Other stores have the limit of an empty one (docs/clients/redis-memory.md).
  const bool has_lower_limit =
      engine.memory_quota() > resp::largest_reply_bytes &&
      engine.memory_quota() < engine.memory_used().value_or(0) + 2 * resp::largest_reply_bytes;
  const resp::CommandInfo* const info = has_lower_limit ? commands.find(call_.name) : nullptr;
  return info != nullptr && info->reply != resp::ReplyClass::Scalar &&
         info->reply != resp::ReplyClass::ScalarWithoutOptions;
}

/// The object refuses a PARLEY.WITH inside another.
bool names_reply_limit(resp::WordViews words, int depth) {
  if (depth > resp::envelope_depth_max) return true;
  const resp::WordViews command = resp::without_prefixes(words);
  for (std::size_t at = 0; at + command.size() < words.size(); at += resp::prefix_length(words[at]))
    if (resp::equal_words(words[at], "PARLEY.WITH")) return true;
  const auto inner = resp::inner_commands(command);
  return inner && std::ranges::any_of(*inner, [depth](resp::WordViews each) {
           return names_reply_limit(each, depth + 1);
         });
}

void CallLimiter::raise_reply_limit() {
  // A backend without a log has no large replies.
  if (supervisor_ == nullptr || !takes_prefix(raising_prefix_size, 3)) return;
  const resp::DataCommands& commands = *service_.target(object_).commands();
  if ((is_invoke() && !may_exceed_reply_limit(commands)) ||
      commands.find("parley.with") == nullptr ||
      service_.cluster_version(object_) < cluster_version_node_limits || !memory().has_spare_room())
    return;
  const std::optional<CommandView> command = decode_command_view(call_.command);
  if (!command || names_reply_limit(command->words, 0)) return;
  Reader rest{call_.command};
  const Bytes start = resp::start_with_reply_limit(rest, resp::raised_reply_limit, 0);
  call_.replace_command(request_.value, start, rest.rest());
}

}  // namespace

resp::ClientMemory measure_memory(const ObjectService& service, InstanceId object,
                                  std::uint64_t limit) {
  const Deployment& deployment = service.tables().deployment;
  const ObjectEntry* const entry = deployment.object(object);
  // A port that serves only PARLEY.CALL has no object.
  const std::string& name = entry == nullptr ? resp_of(deployment).object : entry->name;
  resp::ClientMemory memory{.limit = limit,
                            .has_cautious_quota = configured_quota(deployment, name) > 0};
  for (const auto& each : service.supervisors()) {
    // A trace lowers the quota that this node derives, but not those of the others.
    if (each->route().id == object && !never_copies_state(service.tables(), each->route()) &&
        deployment.trace.file.empty())
      memory.has_cautious_quota = true;
    if (const ManagedObject* const state = each->replica()) memory.stored += state->memory_used();
  }
  return memory;
}

std::optional<CallResult> apply_limits(ObjectService& service, ServiceRequest& request,
                                       SubmittedCall& call) {
  const bool is_large = call.method_size + needed_prefixes_size_max > identified_method_size_max;
  const bool takes_large_reply =
      !call.command.empty() &&
      (request.port == port_invoke ? !request.is_internal : request.takes_large_reply);
  if (!is_large && !takes_large_reply) return std::nullopt;
  const InstanceId object = service.serving(request.instance);
  // The service refuses such a request anyway, and the object's plugin must not run.
  if (service.driver().suspension(object) != nullptr) return std::nullopt;
  CallLimiter limits{service, object, request, call};
  std::optional<CallResult> refusal = is_large ? limits.limit_request() : std::nullopt;
  if (!refusal && takes_large_reply) limits.raise_reply_limit();
  return refusal;
}

void explain_oversized_invoke(std::size_t method_size, std::optional<SharedBytes>& outcome) {
  if (method_size <= logged_method_size_max || !outcome ||
      decode_outcome(*outcome) != Outcome{.kind = OutcomeKind::Stale})
    return;
  const std::string why = "a method of " + std::to_string(method_size) +
                          " bytes exceeds the limit of " + std::to_string(logged_method_size_max) +
                          " bytes for one invoke. Nothing was applied";
  outcome = SharedBytes{encode_outcome({.kind = OutcomeKind::Stale, .value = to_bytes(why)})};
}

}  // namespace parley
