// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/large_key.h"

#include "apps/parley/migration/source_history.h"

namespace parley::migration {
namespace {

constexpr std::int64_t parts_page = 200;

Words strings_in(const CommandReply& array) {
  Words values;
  for (const CommandReply& item : reply_items(array)) values.push_back(reply_string(item));
  return values;
}

}  // namespace

LargeKey::LargeKey(ComparedSides sides, std::string name) : name_(std::move(name)) {
  const KeyContent outline = read_outline(sides.cluster, name_, true);
  type_ = outline.type;
  bool has_failed = false;
  if (type_ == "string" || type_ == "list") {
    parts_ = all_parts_of(outline);
  } else {
    // A scan returns every element that no write touches meanwhile.
    const std::vector<KeyContent> theirs =
        read_key_contents(sides.source, {name_}, sides.has_exact_deadlines);
    const std::vector<KeyContent> ours = read_key_contents(sides.cluster, {name_}, true);
    has_failed = !theirs[0].error.empty() || !ours[0].error.empty() || theirs[0].type != type_ ||
                 ours[0].type != type_;
    if (!has_failed) parts_.names = parts_differing_in(theirs[0], ours[0]);
  }
  read(sides);
  reading_.value().has_failed |= has_failed;
}

bool LargeKey::on_write(RedisMirror& mirror, const RedisWrite& write, std::uint64_t offset) {
  std::optional<KeyParts> written = parts_written_by(mirror, write, name_, type_, parts_.head);
  if (!written) return false;
  was_trimmed_ |= write.words[0] == "ltrim";
  if (reading_) {
    reading_->has_other_outline = false;
    for (const std::string& name : written->names) reading_->differing.erase(name);
    for (const std::int64_t position : written->positions) reading_->cluster_values.erase(position);
    if (written->head != parts_.head) reading_->heads[offset] = written->head;
  }
  for (const std::string& name : written->names) differed_.erase(name);
  parts_.head = written->head;
  parts_.names.merge(written->names);
  parts_.positions.merge(written->positions);
  return true;
}

void LargeKey::read(ComparedSides sides) {
  PARLEY_ASSERT(!reading_);
  const KeyContent theirs = read_outline(sides.source, name_, sides.has_exact_deadlines);
  const KeyContent ours = read_outline(sides.cluster, name_, true);
  Reading reading{.has_failed = !ours.error.empty() || ours.type != type_,
                  .has_other_outline = theirs != ours};
  if (!reading.has_failed && type_ == "list") read_positions(sides, length_in(ours), reading);
  if (!reading.has_failed && type_ != "list") read_names(sides, ours, reading);
  reading.offset = StreamPosition::of(sides.source.require({"INFO", "replication"})).offset;
  reading.has_failed |= !sides.source.status() || !sides.cluster.status();
  reading_ = std::move(reading);
}

/// An equal part is done with at once: if the source is ahead, the stream will name it again.
void LargeKey::read_names(ComparedSides sides, const KeyContent& outline, Reading& reading) {
  while (!parts_.names.empty()) {
    Words names;
    while (!parts_.names.empty() && std::ssize(names) < parts_page)
      names.push_back(std::move(parts_.names.extract(parts_.names.begin()).value()));
    const auto theirs = read_parts(sides.source, name_, outline, names);
    const auto ours = read_parts(sides.cluster, name_, outline, names);
    for (std::size_t i = 0; i < names.size(); ++i) {
      if (!ours[i] || theirs[i] != ours[i]) reading.differing.insert(names[i]);
    }
  }
  parts_.names = reading.differing;
}

/// The source's head may have moved, so the ranges are wider than the positions.
void LargeKey::read_positions(ComparedSides sides, std::int64_t length, Reading& reading) {
  std::set<std::int64_t>& positions = parts_.positions;
  const std::int64_t head = parts_.head;
  positions.erase(positions.begin(), positions.lower_bound(head));
  positions.erase(positions.lower_bound(head + length), positions.end());
  reading.heads[0] = head;
  std::int64_t first = 0;
  for (auto next = positions.begin(); next != positions.end() && !reading.has_failed;) {
    first = std::max(first, *next - head - drift_);
    const auto beyond = positions.lower_bound(head + first + parts_page + drift_);
    const std::int64_t last = std::min(first + parts_page - 1, *std::prev(beyond) - head + drift_);
    const Words range{"LRANGE", name_, std::to_string(first), std::to_string(last)};
    for (const Words& words : {Words{"MULTI"}, Words{"INFO", "replication"}, range, Words{"EXEC"}})
      sides.source.send(words);
    sides.cluster.send(range);
    for (int queued = 0; queued < 3; ++queued) sides.source.read_reply();
    const CommandReply executed = sides.source.read_reply();
    const std::span<const CommandReply> theirs = reply_items(executed);
    const CommandReply ours = sides.cluster.read_reply();
    reading.has_failed = theirs.size() != 2 || is_error_reply(theirs[1]) || is_error_reply(ours);
    if (reading.has_failed) return;
    reading.pages.push_back({StreamPosition::of(theirs[0]).offset, first, strings_in(theirs[1])});
    std::int64_t position = head + first;
    for (std::string& value : strings_in(ours)) {
      if (positions.contains(position)) reading.cluster_values[position] = std::move(value);
      ++position;
    }
    first = last + 1;
    next = positions.lower_bound(head + first - drift_);
  }
}

bool LargeKey::check_reading() {
  const Reading reading = std::exchange(reading_, std::nullopt).value();
  // A trim removes entries without naming them, so a part counts only if it differs twice in a row.
  const std::set<std::string> before = std::exchange(differed_, reading.differing);
  bool is_equal = !reading.has_failed && !reading.has_other_outline &&
                  std::ranges::none_of(
                      differed_, [&](const std::string& name) { return before.contains(name); });
  drift_ = 0;
  for (const ListPage& page : reading.pages) {
    const std::int64_t head = std::prev(reading.heads.upper_bound(page.offset))->second;
    drift_ = std::max(drift_, 2 * std::abs(head - reading.heads.begin()->second));
    std::int64_t position = head + page.first_index;
    for (const std::string& value : page.values) {
      const auto ours = reading.cluster_values.find(position++);
      if (ours == reading.cluster_values.end()) continue;
      is_equal = is_equal && ours->second == value;
      parts_.positions.erase(ours->first);
    }
  }
  return is_equal;
}

}  // namespace parley::migration
