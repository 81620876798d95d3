// SPDX-License-Identifier: Apache-2.0
#include "core/kernel/recovery/lineage.h"

#include <algorithm>

namespace parley::recovery {

void StartsForm::write(Writer& out, const std::vector<NodeStart>& starts) const {
  out.varint(starts.size());
  for (const NodeStart& start : starts) write_message(out, start);
}

std::vector<NodeStart> StartsForm::read(Reader& in) const {
  std::vector<NodeStart> starts;
  const std::uint64_t count = in.varint();
  if (count == 0 || count > starts_max) in.fail();
  starts.reserve(std::min<std::size_t>(count, in.remaining()));
  while (in.ok() && starts.size() < count) starts.push_back(read_message<NodeStart>(in));
  return starts;
}

bool Lineage::contains(std::uint64_t token) const {
  return std::any_of(starts.begin(), starts.end(),
                     [&](const NodeStart& start) { return start.token == token; });
}

void Lineage::add_start(std::uint64_t token) {
  if (starts.empty()) identity = token;
  starts.push_back({starts.empty() ? 1 : current().number + 1, token});
  // Restarts that no peer confirms must not push out the starts that peers remember.
  if (starts.size() > starts_max) starts.erase(starts.begin() + starts_max / 2);
}

void Lineage::confirm() {
  confirmed = current();
  if (starts.size() <= starts_kept) return;
  starts.erase(starts.begin(), starts.end() - starts_kept);
  superseded_below = starts.front().number;
}

void Lineage::supersede(std::uint64_t number) {
  // The number always grows, so that peers notice a rollback to an earlier moment of this start.
  const NodeStart start{std::max(current().number, number) + 1, current().token};
  starts = {start};
  superseded_below = start.number;
}

Finding compare(const PeerMemory& memory, const Lineage& lineage, const RecordCounts& at_start) {
  const NodeStart& remembered = memory.lineage.current();
  if (remembered.token == lineage.current().token) return Finding::Current;
  if (remembered.number < lineage.superseded_below) return Finding::Current;
  if (memory.lineage.identity != lineage.identity) return Finding::OtherStore;
  const bool descends =
      std::any_of(lineage.starts.begin(), lineage.starts.end(), [&](const NodeStart& start) {
        return start.token == remembered.token && start.number >= remembered.number;
      });
  if (!descends) return Finding::OlderStart;
  const bool shorter = std::any_of(at_start.begin(), at_start.end(), [&](const auto& log) {
    const auto known = memory.records.find(log.first);
    return known != memory.records.end() && log.second < known->second;
  });
  return shorter ? Finding::ShorterLog : Finding::Current;
}

bool voted_since_loss(const PeerMemory& memory, const Lineage& lineage) {
  const NodeStart& confirmed = lineage.confirmed;
  if (confirmed.number == 0 || memory.lineage.contains(confirmed.token)) return false;
  if (lineage.identity == memory.former_identity) return false;  // A delayed announcement.
  return memory.lineage.identity != lineage.identity ||
         confirmed.number >= memory.lineage.starts.front().number;
}

bool vote_was_sound(const PeerMemory& memory, const Lineage& lineage) {
  const std::uint64_t remembered = memory.lineage.superseded_below;
  // A full list of starts may have been shortened, which also raises superseded_below.
  if (lineage.superseded_below > remembered && lineage.starts.size() < starts_kept) return true;
  return lineage.confirmed.token != lineage.current().token &&
         lineage.confirmed.number < remembered;
}

}  // namespace parley::recovery
