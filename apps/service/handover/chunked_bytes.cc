// SPDX-License-Identifier: Apache-2.0
#include "apps/service/handover/chunked_bytes.h"

namespace parley {

std::vector<SharedBytes>& ChunkedBytes::writable_chunks() {
  if (full_ == nullptr) full_ = std::make_shared<std::vector<SharedBytes>>();
  if (full_.use_count() > 1) full_ = std::make_shared<std::vector<SharedBytes>>(*full_);
  return *full_;
}

void ChunkedBytes::append(ByteView bytes) {
  while (open_.size() + bytes.size() >= chunk_size) {
    const std::size_t missing = chunk_size - open_.size();
    writable_chunks().emplace_back(open_, bytes.first(missing));
    open_.clear();
    bytes = bytes.subspan(missing);
  }
  open_.insert(open_.end(), bytes.begin(), bytes.end());
}

void ChunkedBytes::drop_front(std::uint64_t count) {
  skipped_ += count;
  if (skipped_ < chunk_size) return;
  std::vector<SharedBytes>& chunks = writable_chunks();
  chunks.erase(chunks.begin(), chunks.begin() + static_cast<std::ptrdiff_t>(skipped_ / chunk_size));
  skipped_ %= chunk_size;
}

ByteView ChunkedBytes::run_at(std::uint64_t offset) const {
  if (offset >= size()) return {};
  const std::size_t index = (offset + skipped_) / chunk_size;
  const ByteView chunk = index < full_count() ? (*full_)[index].view() : ByteView{open_};
  return chunk.subspan((offset + skipped_) % chunk_size);
}

void ChunkedBytes::copy_to(Bytes& out, std::uint64_t offset, std::uint64_t count) const {
  for (ByteView run = run_at(offset); !run.empty() && count > 0; run = run_at(offset)) {
    run = run.first(std::min<std::uint64_t>(run.size(), count));
    out.insert(out.end(), run.begin(), run.end());
    offset += run.size();
    count -= run.size();
  }
}

}  // namespace parley
