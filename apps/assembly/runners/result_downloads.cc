// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/runners/result_downloads.h"

#include "apps/assembly/runners/runner_notes.h"

namespace parley {
namespace {

constexpr std::size_t download_window = 4;
/// The turn of one source, so that none can slow a download down, and all keep their copies. It
/// doubles with each round in which no replica has completed a window.
constexpr std::uint32_t download_patience_ticks = 2;
constexpr std::size_t download_rounds_max = 3;

}  // namespace

void ResultDownloads::begin(std::uint64_t id, ByteView manifest, Effects& effects) {
  Download& download = downloads_[id] = {to_bytes(manifest), preferred_};
  effects.push_back(Note{&runner_notes::download_begun, {id, download.chunks_count()}});
  request(id, download, download_window, effects);
}

void ResultDownloads::request(std::uint64_t id, Download& download, std::size_t count,
                              Effects& effects) const {
  for (; count > 0 && download.next < download.chunks_count(); ++download.next) {
    if (download.chunks.contains(download.next)) continue;
    --count;
    const SharedBytes record = written([&](Writer& out) {
      out.varint(id);
      out.varint(download.next);
    });
    effects.push_back(Send{replicas_[download.source], HeldResults::type_request, record});
  }
}

void ResultDownloads::change_source(std::uint64_t id, Download& download, Effects& effects) const {
  download.source = (download.source + 1) % replicas_.size();
  download.next = 0;
  download.ticks = 0;
  ++download.failures;
  request(id, download, download_window, effects);
}

void ResultDownloads::on_chunk(const Deliver& deliver, Effects& effects) {
  Reader in{deliver.record};
  const auto found = downloads_.find(in.varint());
  const std::uint64_t index = in.varint();
  const ByteView chunk = in.rest();
  if (!in.ok() || found == downloads_.end()) return;
  auto& [id, download] = *found;
  if (index >= download.chunks_count() || download.chunks.contains(index)) return;
  const ByteView digest =
      ByteView{download.manifest}.subspan(index * sizeof(Digest), sizeof(Digest));
  if (!equal(hash_(chunk).bytes, digest)) {
    if (!chunk.empty()) {
      effects.push_back(Note{&runner_notes::transfer_bad_chunk, {deliver.issuer.value, index}});
    }
    if (deliver.issuer == replicas_[download.source]) change_source(id, download, effects);
    return;
  }
  download.chunks.emplace(index, chunk);
  if (download.chunks.size() % download_window == 0) download.failures = 0;
  request(id, download, 1, effects);
}

void ResultDownloads::on_tick(Effects& effects) {
  for (auto& [id, download] : downloads_) {
    if (++download.ticks > download_patience_ticks << (download.failures / replicas_.size())) {
      change_source(id, download, effects);
    }
  }
}

std::vector<ResultDownloads::Ended> ResultDownloads::take_ended(Effects& effects) {
  std::vector<Ended> ended;
  for (const auto& [id, download] : downloads_) {
    if (download.chunks.size() == download.chunks_count()) {
      const bool was_slow = download.ticks >= download_patience_ticks;
      preferred_ = (download.source + (was_slow ? 1 : 0)) % replicas_.size();
      Bytes results;
      results.reserve(download.chunks.size() * HeldResults::chunk_size);
      for (const auto& [index, chunk] : download.chunks) Writer{results}.raw(chunk);
      ended.push_back({id, std::move(results)});
    } else if (download.failures >= download_rounds_max * replicas_.size()) {
      ended.push_back({id});
    }
  }
  for (const Ended& each : ended) {
    downloads_.erase(each.id);
    const SharedBytes record = written([&](Writer& out) { out.varint(each.id); });
    for (const PrincipalId to : replicas_) {
      effects.push_back(Send{to, HeldResults::type_release, record});
    }
  }
  return ended;
}

void ResultDownloads::encode(StateWriter& out) const {
  out.varint(preferred_);
  out.varint(downloads_.size());
  for (const auto& [id, download] : downloads_) {
    out.varint(id);
    out.bytes(download.manifest);
    out.varint(download.source);
    out.varint(download.next);
    out.varint(download.ticks);
    out.varint(download.failures);
    out.varint(download.chunks.size());
    for (const auto& [index, chunk] : download.chunks) out.varint(index);
  }
}

}  // namespace parley
