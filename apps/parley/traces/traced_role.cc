// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/traces/traced_role.h"

#include <algorithm>
#include <utility>

#include "apps/text/quantity.h"
#include "core/base/digest.h"
#include "core/kernel/log_entry.h"

namespace parley {
namespace {

/// The kernel writes its own part before the program's.
bool ends_with(ByteView whole, ByteView end) {
  return whole.size() >= end.size() && equal(whole.last(end.size()), end);
}

}  // namespace

std::uint64_t TracedRole::digest_of(StatementType type, ByteView record) {
  Fingerprint sum;
  sum.add(type.value);
  sum.add(record);
  return sum.value();
}

TracedRole::Said TracedRole::has_said(PublicationId publication, std::uint64_t digest) const {
  const auto passing = passing_.find(publication);
  const bool is_durable = publication.value > 0 && publication.value <= said_.size();
  if (passing == passing_.end() && !is_durable) return Said::Unknown;
  const Statement& statement =
      is_durable ? said_[publication.value - 1] : passing->second.statement;
  if (statement.state == Said::Unknown) return Said::Unknown;
  return statement.digest == digest ? statement.state : Said::Otherwise;
}

std::optional<ProgramFinding> TracedRole::on_boot(const Recovered& found,
                                                  std::span<const NamedNote> notes) {
  if (!lost_.empty()) return std::nullopt;
  if (last_of(found) > last_record()) {
    if (!adopt(found)) return std::nullopt;
  } else if (auto difference = compare(found)) {
    return difference;
  } else if (!undo_after(last_of(found))) {
    return std::nullopt;
  }
  return follow(watch_->on_boot(log(), notes));
}

std::optional<ProgramFinding> TracedRole::on_input(const NodeInput& input,
                                                   std::span<const NamedNote> notes) {
  if (!lost_.empty()) return std::nullopt;
  return follow(watch_->on_input(input, notes));
}

/// Effect: goes on from a log that no trace tells the beginning of.
bool TracedRole::adopt(const Recovered& found) {
  if (!trusts_logs_) {
    lost_ = "it begins with " + quantity(last_of(found).value, "record") +
            " in its log, but the traces account for " + std::to_string(last_record().value);
    return false;
  }
  if (!watch_->declared().functions.empty()) {
    lost_ = "the results of its EXTERNAL functions from before the start of the traces are unknown";
    return false;
  }
  const Unwrapped own = unwrap(found, watch_->instance(), watch_->self(),
                               static_cast<std::uint32_t>(watch_->vocabulary().principals.size()));
  snapshots_.clear();
  written_.clear();
  if (found.snapshot_index.value > 0) {
    snapshots_.push_back({found.snapshot_index, {}});
    for (const Bytes& chunk : own.recovered.snapshot_chunks) {
      snapshots_.back().chunks.emplace_back(chunk);
    }
    written_.push_back({found.snapshot_index, {}, unknown});
  }
  for (const Recovered::Record& record : own.recovered.records) {
    if (record.index > found.snapshot_index) {
      written_.push_back({record.index, SharedBytes{record.bytes}, unknown});
    }
  }
  for (Statement& statement : said_) statement.state = Said::Unknown;
  return true;
}

std::optional<ProgramFinding> TracedRole::compare(const Recovered& found) const {
  for (const Recovered::Record& record : found.records) {
    const auto own =
        std::lower_bound(written_.begin(), written_.end(), record.index,
                         [](const Written& one, LogIndex index) { return one.index < index; });
    if (own == written_.end() || own->index != record.index) continue;  // Long replaced.
    if (ends_with(record.bytes, own->record)) continue;
    return ProgramFinding{
        .what = "its recovered log differs from the log that it wrote",
        .expected = "record " + std::to_string(record.index.value) + " as the program writes it",
        .found = std::to_string(record.bytes.size()) + " bytes that differ",
        .help = "the store returned different data, or the trace was modified"};
  }
  return std::nullopt;
}

/// Effect: what was written later never happened. False: the program's log begins after it.
bool TracedRole::undo_after(LogIndex last) {
  const bool is_gone = !written_.empty() && written_.front().index > last &&
                       written_.front().index.value > 1 && last.value > 0;
  if (is_gone) {
    lost_ = "its log ends with record " + std::to_string(last.value) +
            ", which an earlier snapshot had already replaced";
    return false;
  }
  while (!written_.empty() && written_.back().index > last) written_.pop_back();
  while (!snapshots_.empty() && snapshots_.back().index > last) snapshots_.pop_back();
  const std::uint64_t said = written_.empty() ? 0 : written_.back().said;
  for (std::uint64_t i = said; i < said_count_; ++i) said_[i].state = Said::Undone;
  if (said != unknown) said_count_ = said;
  for (auto& [publication, passing] : passing_) {
    if (passing.after > last) passing.statement.state = Said::Undone;
  }
  return true;
}

Recovered TracedRole::log() const {
  Recovered log;
  if (!snapshots_.empty()) {
    log.snapshot_index = snapshots_.back().index;
    for (const SharedBytes& chunk : snapshots_.back().chunks) {
      log.snapshot_chunks.push_back(to_bytes(chunk));
    }
  }
  for (const Written& one : written_) {
    if (one.index > log.snapshot_index) log.records.push_back({one.index, to_bytes(one.record)});
  }
  return log;
}

/// Effect: what the program did in the step is written down.
std::optional<ProgramFinding> TracedRole::follow(std::optional<ProgramFinding> finding) {
  if (finding) return finding;
  for (const Effect& effect : watch_->watch().effects()) {
    if (const Publish* said = std::get_if<Publish>(&effect)) {
      if (!said->durable) continue;
      said_count_ = said->id.value;
      if (said_.size() < said_count_) said_.resize(said_count_);
      said_[said_count_ - 1] = {digest_of(said->type, said->record), Said::Yes};
    } else if (const Persist* persist = std::get_if<Persist>(&effect)) {
      if (const Append* append = std::get_if<Append>(&persist->change)) {
        written_.push_back({LogIndex{last_record().value + 1}, append->record, said_count_});
      } else if (const Snapshot* snapshot = std::get_if<Snapshot>(&persist->change)) {
        if (snapshots_.size() == 2) snapshots_.erase(snapshots_.begin());
        snapshots_.push_back(*snapshot);
        while (written_.front().index < snapshots_.front().index) written_.pop_front();
      }
    }
  }
  for (const Effect& effect : watch_->watch().effects()) {
    const Publish* said = std::get_if<Publish>(&effect);
    if (said == nullptr || said->durable) continue;
    passing_[said->id] = {{digest_of(said->type, said->record), Said::Yes}, last_record()};
  }
  for (const NamedNote& note : watch_->watch().notes()) firings_ += note.detail.empty() ? 0u : 1u;
  return finding;
}

}  // namespace parley
