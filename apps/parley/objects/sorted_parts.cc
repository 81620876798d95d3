// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/objects/sorted_parts.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>

namespace parley {
namespace {

constexpr std::size_t run_bytes_max = std::size_t{8} << 20;
constexpr std::size_t run_read_size = std::size_t{16} << 10;
/// What holding a part takes beyond its bytes. It is more than its two sizes take in a run.
constexpr std::size_t part_overhead = 64;

/// /tmp is often in memory.
std::string spill_directory() {
  const char* const named = std::getenv("TMPDIR");
  if (named != nullptr && *named != '\0') return named;
  return ::access("/var/tmp", W_OK) == 0 ? "/var/tmp" : "/tmp";
}

}  // namespace

SortedParts::~SortedParts() {
  if (fd_ >= 0) ::close(fd_);
}

void SortedParts::fail_with(int error) {
  if (!status_) return;
  status_ = Error{ErrorCode::Io, source_ + ": cannot sort its keys in " + spill_directory() + ": " +
                                     std::strerror(error) +
                                     "; set TMPDIR to a directory with space for the data"};
}

void SortedParts::add(std::string order, Bytes part) {
  if (unsorted_bytes_ >= run_bytes_max) spill_run();
  size_ += part.size();
  unsorted_bytes_ += order.size() + part.capacity() + part_overhead;
  unsorted_.emplace_back(std::move(order), std::move(part));
}

Bytes SortedParts::take_run() {
  std::ranges::sort(unsorted_, {}, &std::pair<std::string, Bytes>::first);
  Bytes run;
  run.reserve(std::exchange(unsorted_bytes_, 0));
  Writer out{run};
  for (const auto& [order, part] : unsorted_) {
    out.text(order);
    out.bytes(part);
  }
  unsorted_.clear();
  return run;
}

void SortedParts::spill_run() {
  const Bytes run = take_run();
  if (fd_ < 0) {
    std::string path = spill_directory() + "/parley-import.XXXXXX";
    fd_ = ::mkostemp(path.data(), O_CLOEXEC);
    if (fd_ < 0) return fail_with(errno);
    ::unlink(path.c_str());
  }
  for (ByteView rest = run; !rest.empty();) {
    const ssize_t size = ::write(fd_, rest.data(), rest.size());
    if (size < 0) return fail_with(errno);
    rest = rest.subspan(static_cast<std::size_t>(size));
  }
  bounds_.push_back(bounds_.back() + run.size());
}

NextPart SortedParts::parts_between(std::uint64_t begin, std::uint64_t end) {
  return [this, begin, end, buffer = Bytes{}]() mutable -> ByteView {
    buffer.resize(std::min<std::uint64_t>(end - begin, run_read_size));
    const ssize_t size = ::pread(fd_, buffer.data(), buffer.size(), static_cast<off_t>(begin));
    if (size != std::ssize(buffer)) {
      fail_with(size < 0 ? errno : EIO);
      return {};
    }
    begin += buffer.size();
    return buffer;
  };
}

void SortedParts::queue_next_of(PartReader& run) {
  if (run.finished()) return;
  const bool is_new = heads_.emplace(text_of(run.bytes()), &run).second;
  if (!run.ok()) fail_with(EIO);
  if (is_new || !status_) return;
  status_ = Error{ErrorCode::BadSource, source_ + ": the file is damaged: a key occurs twice"};
}

bool SortedParts::rewind() {
  if (!unsorted_.empty()) last_run_ = take_run();
  heads_.clear();
  readers_.clear();
  part_left_ = 0;
  readers_.emplace_back(single_part(last_run_));
  for (std::size_t i = 1; i < bounds_.size(); ++i) {
    readers_.emplace_back(parts_between(bounds_[i - 1], bounds_[i]));
  }
  for (RunReader& reader : readers_) queue_next_of(reader.in);
  return true;
}

Result<ByteView> SortedParts::read(std::size_t size) {
  joined_.clear();
  while (status_ && joined_.size() < size && !heads_.empty()) {
    const auto first = heads_.begin();
    PartReader& run = *first->second;
    if (part_left_ == 0) part_left_ = run.varint();
    const auto count = std::min<std::uint64_t>({part_left_, size - joined_.size(), run_read_size});
    Writer{joined_}.raw(run.raw(count));
    part_left_ -= count;
    if (part_left_ > 0) continue;
    // In this order, a repetition within the run is found too.
    queue_next_of(run);
    heads_.erase(first);
  }
  if (!status_) return status_.error();
  return ByteView{joined_};
}

}  // namespace parley
