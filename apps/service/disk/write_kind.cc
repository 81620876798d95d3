// SPDX-License-Identifier: Apache-2.0
#include "apps/service/disk/write_kind.h"

#include <algorithm>

#include "apps/service/command_envelopes.h"
#include "apps/service/encoded_call.h"
#include "core/objects/session_object.h"
#include "plugins/kit/object/store_object.h"

namespace parley {
namespace {

using resp::WordViews;

/// Looks through the envelopes that the Redis port puts around commands.
bool command_adds_data(const resp::CallTarget& target, WordViews words, int depth) {
  if (words.empty()) return false;
  if (depth > resp::envelope_depth_max) return true;
  // A negative lease cancels a wait, and does not run its command.
  if (words.size() > 2 && resp::equal_words(words[0], "PARLEY.WAIT") && words[2] == "-1")
    return false;
  const auto adds = [&](WordViews inner) { return command_adds_data(target, inner, depth + 1); };
  if (const std::size_t length = resp::prefix_length(words[0]); length > 0)
    return adds(words.subspan(std::min(length, words.size())));
  if (const auto inner = resp::inner_commands(words)) return std::ranges::any_of(*inner, adds);
  const resp::CommandInfo* const info = target.commands()->find(words[0]);
  if (info != nullptr && (info->reads || info->adds_no_data)) return false;
  return (info != nullptr && info->writes) ||
         !target.empty_object()->reads_only(resp::encode_words(0, {words.begin(), words.end()}));
}

WriteKind kind_of_method(const resp::CallTarget& target, ByteView method) {
  const auto* const sessions = dynamic_cast<const SessionObject*>(target.replicated());
  const WatchedCall call{sessions == nullptr ? PluginWatch{} : sessions->watch(),
                         PluginEvent::Translate, method};
  if (target.commands() != nullptr) {
    const std::optional<CommandView> command = decode_command_view(method);
    const bool adds = !command || command_adds_data(target, command->words, 0);
    return adds ? WriteKind::Growth : WriteKind::Cleanup;
  }
  if (const auto* const store = dynamic_cast<const StoreObject*>(target.empty_object()))
    return store->adds_data(method) ? WriteKind::Growth : WriteKind::Cleanup;
  const std::unique_ptr<Object> trial = target.empty_object()->clone();
  Bytes before;
  Bytes after;
  trial->snapshot(before);
  trial->apply(method);
  trial->snapshot(after);
  return after.size() > before.size() ? WriteKind::Growth : WriteKind::Cleanup;
}

}  // namespace

WriteKind write_kind_of(const resp::CallTarget& target, PortId port, ByteView value) {
  if (target.replicated() == nullptr) return WriteKind::Growth;
  if (port == port_call) {
    const resp::CallParts call = resp::parts_of_call(value);
    const bool reads =
        call.mode == CallMode::AtLeastOnce && target.empty_object()->reads_only(call.method);
    return reads ? WriteKind::Read : kind_of_method(target, call.method);
  }
  const Bytes method = decode_invoke(value).value_or(InvokeCall{}).method;
  if (method.empty() || target.replicated()->reads_only(method)) return WriteKind::Read;
  if (!target.has_sessions()) return kind_of_method(target, method);
  if (decode_mark(method)) return WriteKind::Cleanup;
  if (const std::optional<ByteView> inner = inner_method(method))
    return kind_of_method(target, *inner);
  // Of the engine's own methods, only a piece of an import carries data.
  const std::optional<StatePiece> piece = decode_state_piece(ByteView{method}.subspan(1));
  return piece && !piece->bytes.empty() ? WriteKind::Growth : WriteKind::Cleanup;
}

}  // namespace parley
