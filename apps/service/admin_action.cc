// SPDX-License-Identifier: Apache-2.0
#include "apps/service/admin_action.h"

#include <algorithm>

#include "apps/service/cache_inquiry.h"
#include "core/objects/session_object.h"

namespace parley {
namespace {

enum TrailField : std::uint8_t {
  trail_sequence,
  trail_id,
  trail_time,
  trail_database,
  trail_batch_position,
  trail_in_script,
  trail_user,
  trail_address,
  trail_words,
  trail_fields_count,
};

std::uint64_t unsigned_in(const CommandReply& reply) {
  return static_cast<std::uint64_t>(resp::number_in(reply));
}

resp::Words inquired_texts(const CommandReply& reply) {
  resp::Words texts;
  for (const CommandReply& item : resp::items_in(reply)) texts.emplace_back(resp::text_in(item));
  return texts;
}

/// Each has trail_fields_count fields.
std::vector<CommandReply::Array> trail_from(const Object& replica, std::uint64_t sequence) {
  const CommandReply trail = inquire(replica, {"ACTIONS", std::to_string(sequence)});
  std::vector<CommandReply::Array> actions;
  for (const CommandReply& each : resp::items_in(trail)) {
    const std::span<const CommandReply> fields = resp::items_in(each);
    if (fields.size() >= trail_fields_count) actions.emplace_back(fields.begin(), fields.end());
  }
  return actions;
}

AdminAction action_in_trail(const CommandReply::Array& fields, std::uint64_t now_ms) {
  const auto known_word = [&](TrailField field) {
    const std::string text{resp::text_in(fields[field])};
    return text.empty() ? text : audit_word(text);
  };
  const std::uint64_t time_ms = unsigned_in(fields[trail_time]);
  return {.time_ms = time_ms == 0 ? now_ms : time_ms,
          .is_dated = time_ms != 0,
          .id = unsigned_in(fields[trail_id]),
          .user = known_word(trail_user),
          .address = known_word(trail_address),
          .database = resp::number_in(fields[trail_database]),
          .text = (unsigned_in(fields[trail_in_script]) == 0 ? "" : "script: ") +
                  audit_words(inquired_texts(fields[trail_words])),
          .batch_position = unsigned_in(fields[trail_batch_position])};
}

}  // namespace

std::string audit_word(std::string_view word) {
  const auto is_escaped = [](char c) { return c < ' ' || c > '~' || c == '"' || c == '\\'; };
  const auto is_plain = [&](char c) { return !is_escaped(c) && c != ' ' && c != '='; };
  if (!word.empty() && std::ranges::all_of(word, is_plain)) return std::string{word};
  std::string quoted{'"'};
  for (const char& c : word) {
    if (is_escaped(c)) {
      quoted.append("\\x").append(to_hex(view_of(std::string_view{&c, 1})));
    } else {
      quoted += c;
    }
  }
  return quoted + '"';
}

std::string audit_words(std::span<const std::string> words) {
  std::string text;
  for (const std::string& word : words)
    text.append(text.empty() ? "" : " ").append(audit_word(word));
  return text;
}

bool keeps_actions(const resp::DataCommands* commands) {
  return commands != nullptr && commands->has_actions();
}

std::vector<AdminAction> ActionCursor::read(const Object& replica, std::uint64_t now_ms) {
  std::vector<CommandReply::Array> trail = trail_from(replica, sequence_);
  const std::uint64_t first = trail.empty() ? 0 : unsigned_in(trail.front()[trail_sequence]);
  if (sequence_ > 0 && first == sequence_ && unsigned_in(trail.front()[trail_id]) == id_) {
    trail.erase(trail.begin());
  } else if (sequence_ > 0 && first <= sequence_) {
    // The last action is gone without being displaced, so a snapshot has begun another trail.
    sequence_ = 0;
    trail = trail_from(replica, 0);
  }
  missed_ = trail.empty() ? 0 : unsigned_in(trail.front()[trail_sequence]) - sequence_ - 1;
  std::vector<AdminAction> actions;
  actions.reserve(trail.size());
  for (const CommandReply::Array& fields : trail) {
    sequence_ = unsigned_in(fields[trail_sequence]);
    id_ = actions.emplace_back(action_in_trail(fields, now_ms)).id;
  }
  return actions;
}

AdministrativeCommands administrative_commands(const Object& object) {
  const CommandReply reply = inquire(object, {"FLAGGED"});
  const std::span<const CommandReply> lists = resp::items_in(reply);
  if (lists.size() < 2) return {};
  return {inquired_texts(lists[0]), inquired_texts(lists[1])};
}

std::vector<std::string> intended_actions(const Object& object, ByteView method) {
  resp::Words question = decode_command(method).value_or(Command{}).words;
  question.insert(question.begin(), "INTENDED");
  const CommandReply reply = inquire(object, question);
  std::vector<std::string> texts;
  for (const CommandReply& each : resp::items_in(reply))
    texts.push_back(audit_words(inquired_texts(each)));
  return texts;
}

Bytes method_preceding(const Object& replica, ByteView logged, std::uint64_t batch_position) {
  const std::optional<ByteView> inner = inner_method(logged);
  std::optional<Command> command = inner ? decode_command(*inner) : std::nullopt;
  if (!command || batch_position == 0) return {};
  resp::Words question{"PRECEDING", std::to_string(batch_position)};
  question.insert(question.end(), command->words.begin(), command->words.end());
  const std::uint64_t kept = unsigned_in(inquire(replica, question));
  if (kept == 0 || kept >= command->words.size()) return {};
  command->words.resize(kept);
  Bytes method = to_bytes(logged.first(logged.size() - inner->size()));
  Writer{method}.raw(encode_command(*command));
  return method;
}

}  // namespace parley
