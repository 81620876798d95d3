// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/stream/references.h"

#include <algorithm>

#include "plugins/object/kv/element_commands.h"

namespace parley::kv::streams {
namespace {

/// What XDELEX and XACKDEL answer for one ID.
enum class Deletion : std::int8_t { NotFound = -1, Deleted = 1, Referenced = 2 };

std::uint64_t steps_to_delete(const Stream& stream, References references) {
  return cost::insertion * (1 + (references == References::Keep ? 0 : stream.groups().size()));
}

/// Whether every group has read up to the ID.
bool is_delivered_to_all(const Stream& stream, Id id) {
  for (const Group group : stream.groups()) {
    if (group.last_delivered < id) return false;
  }
  return true;
}

/// Applies the option to the groups. Returns false if the entry must stay.
bool release_references(Stream& stream, References references, Id id) {
  if (references == References::Keep) return true;
  for (const Group group : stream.groups()) {
    if (references == References::Delete) {
      stream.erase_pending(group.number, id);
    } else if (group.last_delivered < id || stream.find_pending(group.number, id)) {
      return false;
    }
  }
  return true;
}

Refusal parse_deletion(Words words, std::optional<References>& references, Words& ids) {
  while (!words.empty()) {
    if (words.size() > 1 && is_word(words[0], "ids")) {
      const std::optional<std::size_t> count = parse_count(words[1], 1);
      if (!count) return error("Number of IDs must be a positive integer");
      if (*count > words.size() - 2)
        return error("The `numids` parameter must match the number of arguments");
      ids = words.subspan(2, *count);
      words = words.subspan(2 + *count);
      continue;
    }
    if (references) return syntax_error();
    references = parse_references(words[0]);
    if (!references) return syntax_error();
    words = words.subspan(1);
  }
  return ids.empty() ? Refusal{error("IDS option is required")} : std::nullopt;
}

/// With a group, the entry must be pending in it, and is acknowledged first.
Deletion delete_entry(Stream& stream, const std::optional<Group>& group, References references,
                      Id id) {
  if (group && !stream.erase_pending(group->number, id)) return Deletion::NotFound;
  if (!release_references(stream, references, id)) return Deletion::Referenced;
  return stream.erase(id) || group ? Deletion::Deleted : Deletion::NotFound;
}

}  // namespace

std::optional<References> parse_references(std::string_view word) {
  if (is_word(word, "keepref")) return References::Keep;
  if (is_word(word, "delref")) return References::Delete;
  if (is_word(word, "acked")) return References::Respect;
  return std::nullopt;
}

std::size_t trim_referenced(Meter& meter, Stream& stream, References references,
                            std::size_t candidates, std::size_t count) {
  std::size_t deleted = 0;
  for (std::size_t kept = 0; deleted < count && deleted + kept < candidates;) {
    if (!meter.spend(steps_to_delete(stream, references))) break;
    const Id id = stream.items()[kept].id;
    if (release_references(stream, references, id)) {
      // Only a gap counts as a deletion for the lag of groups.
      kept == 0 ? stream.erase_first(1) : static_cast<void>(stream.erase(id));
      ++deleted;
    } else if (is_delivered_to_all(stream, id)) {
      ++kept;
    } else {
      break;
    }
  }
  return deleted;
}

CommandReply run_xdelex(Call& call) {
  const bool acknowledges = call.name == "xackdel";
  Edit<Stream> stream = call.keys.edit<Stream>(call.words[1]);
  if (stream.wrong_type()) return wrong_type();
  stream.set_changed(false);
  std::optional<References> option;
  Words ids;
  if (Refusal refusal = parse_deletion(call.words.subspan(acknowledges ? 3 : 2), option, ids))
    return *refusal;
  const References references = option.value_or(References::Keep);
  if (!call.meter.spend(steps_to_delete(*stream, references) * ids.size()) ||
      !call.take_room(reply_item_charge * ids.size(), ids.size()))
    return call.no_room();
  CommandReply::Array replies(ids.size(),
                              CommandReply{static_cast<std::int64_t>(Deletion::NotFound)});
  const std::optional<Group> group =
      acknowledges ? stream->find_group(call.words[2]) : std::nullopt;
  if (!stream.existed() || (acknowledges && !group)) return {std::move(replies)};
  if (!std::ranges::all_of(ids, is_id)) return invalid_id();
  const std::size_t size_before = stream->size();
  const std::uint64_t bytes_before = stream->charged_bytes();
  for (std::size_t i = 0; i < ids.size(); ++i) {
    const Id id = parse_id(ids[i]).value_or(Id{});
    replies[i].value = static_cast<std::int64_t>(delete_entry(*stream, group, references, id));
  }
  stream.set_changed(stream->charged_bytes() < bytes_before);
  if (stream->size() < size_before) stream.also_notify("xdel");
  return {std::move(replies)};
}

}  // namespace parley::kv::streams
