// SPDX-License-Identifier: Apache-2.0
#include "apps/service/disk/write_kind.h"

#include <charconv>

#include "apps/service/encoded_call.h"
#include "core/objects/session_object.h"

namespace parley {
namespace {

using resp::WordViews;

/// Of commands inside commands.
constexpr int nesting_depth_max = 8;

WordViews words_after(WordViews words, std::size_t count) {
  return words.subspan(std::min(count, words.size()));
}

/// The number in the first word; 0 if there is none.
std::size_t leading_count(WordViews words) {
  std::uint32_t count = 0;
  if (!words.empty()) std::from_chars(words[0].data(), words[0].data() + words[0].size(), count);
  return count;
}

/// Looks through the envelopes that the Redis port puts around commands (data_commands.h).
bool command_adds_data(const resp::CallTarget& target, WordViews words, int depth) {
  if (words.empty()) return false;
  if (depth > nesting_depth_max) return true;
  // A negative lease cancels a wait, and does not run its command.
  if (words.size() > 2 && resp::equal_words(words[0], "PARLEY.WAIT") && words[2] == "-1")
    return false;
  constexpr std::pair<std::string_view, std::size_t> prefixes[] = {
      {"PARLEY.TICK", 1}, {"PARLEY.DB", 2},   {"PARLEY.AS", 3},
      {"PARLEY.WITH", 3}, {"PARLEY.TAKE", 4}, {"PARLEY.WAIT", 5}};
  for (const auto& [name, size] : prefixes) {
    if (resp::equal_words(words[0], name))
      return command_adds_data(target, words_after(words, size), depth + 1);
  }
  const bool is_transaction = resp::equal_words(words[0], "PARLEY.EXEC");
  if (is_transaction || resp::equal_words(words[0], "PARLEY.BATCH")) {
    words = words.subspan(1);
    if (is_transaction) words = words_after(words, 1 + 2 * leading_count(words));
    while (!words.empty()) {
      const std::size_t count = std::min(leading_count(words), words.size() - 1);
      if (command_adds_data(target, words.subspan(1, count), depth + 1)) return true;
      words = words.subspan(1 + count);
    }
    return false;
  }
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
