// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/deletions.h"

#include <algorithm>

namespace parley::kv {

Deletions::Chunk& Deletions::own_last_chunk() {
  std::shared_ptr<Chunk>& last = chunks_.back();
  if (last.use_count() > 1) last = std::make_shared<Chunk>(*last);
  return *last;
}

void Deletions::append(const Record& record) {
  if (chunks_.empty() || chunks_.back()->records.size() == chunk_size) {
    chunks_.push_back(std::make_shared<Chunk>());
  }
  Chunk& last = own_last_chunk();
  last.records.push_back(record);
  last.version_max = std::max(last.version_max, record.second);
}

void Deletions::add(std::uint64_t hash, std::uint64_t version) {
  // A state that holds a single key, as under caspaxos, keeps a single record.
  if (!chunks_.empty() && chunks_.back()->records.back().first == hash) {
    Chunk& last = own_last_chunk();
    last.records.back().second = std::max(last.records.back().second, version);
    last.version_max = std::max(last.version_max, version);
    return;
  }
  append({hash, version});
  if (chunks_.size() <= chunks_max) return;
  horizon_ = std::max(horizon_, chunks_.front()->version_max);
  chunks_.erase(chunks_.begin());
}

bool Deletions::any_after(std::vector<Record> watched) const {
  if (watched.empty()) return false;
  std::uint64_t oldest = UINT64_MAX;
  for (const Record& each : watched) oldest = std::min(oldest, each.second);
  if (horizon_ > oldest) return true;
  std::sort(watched.begin(), watched.end());
  for (const std::shared_ptr<Chunk>& chunk : chunks_) {
    if (chunk->version_max <= oldest) continue;
    for (const Record& removed : chunk->records) {
      const auto found = std::lower_bound(watched.begin(), watched.end(), Record{removed.first, 0});
      if (found != watched.end() && *found < removed) return true;
    }
  }
  return false;
}

void Deletions::encode(Writer& out) const {
  out.varint(horizon_);
  out.varint(chunks_.empty() ? 0
                             : chunk_size * (chunks_.size() - 1) + chunks_.back()->records.size());
  for (const std::shared_ptr<Chunk>& chunk : chunks_) {
    for (const auto& [hash, version] : chunk->records) {
      out.varint(hash);
      out.varint(version);
    }
  }
}

Deletions Deletions::decode(PartReader& in) {
  Deletions deletions{in.varint()};
  std::uint64_t left = in.varint();
  if (left > chunk_size * chunks_max) in.fail();
  for (; left > 0 && in.ok(); --left) deletions.append(Record{in.varint(), in.varint()});
  return deletions;
}

}  // namespace parley::kv
