// SPDX-License-Identifier: Apache-2.0
#include "apps/host/storage/trace_writer.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <utility>

#include "apps/host/os/log.h"
#include "apps/host/os/write_all.h"

namespace parley {
namespace {

constexpr std::size_t buffer_size_max = std::size_t{256} << 10;

/// Effect: an earlier life's file gets the first free number behind its name.
std::error_code set_aside(const std::filesystem::path& path) {
  std::error_code error;
  if (!std::filesystem::exists(path, error)) return {};
  for (unsigned number = 1;; ++number) {
    const std::filesystem::path aside = path.string() + "." + std::to_string(number);
    if (std::filesystem::exists(aside, error)) continue;
    std::filesystem::rename(path, aside, error);
    return error;
  }
}

bool is_fault_of_trace_disk(int failure) {
  return failure == ENOSPC || failure == EDQUOT || failure == EROFS || failure == EIO;
}

}  // namespace

std::filesystem::path trace_path(const std::filesystem::path& base, const std::string& node) {
  std::filesystem::path path = base;
  path.replace_filename(base.stem().string() + "." + node + base.extension().string());
  return path;
}

/// It belongs to the spooler's thread. Others may read `path`, and `error` once `failure` is set.
struct TraceWriter::File {
  explicit File(std::filesystem::path name) : path(std::move(name)) {}
  File(const File&) = delete;
  File& operator=(const File&) = delete;
  ~File() { close(); }

  void open(bool owner_only) {
    std::error_code unmade;
    if (path.has_parent_path()) std::filesystem::create_directories(path.parent_path(), unmade);
    if (is_fault_of_trace_disk(unmade.value())) return fail("cannot create", unmade.value());
    if (const std::error_code kept = set_aside(path)) return fail("cannot rename", kept.value());
    fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, owner_only ? 0600 : 0644);
    if (fd < 0) fail("cannot create", errno);
  }

  /// `events` are whole ones.
  void append(const Bytes& events) {
    if (fd < 0) return;
    if (const int failed = write_all(fd, text_of(events)); failed != 0) {
      cut_short();
      return fail("cannot write", failed);
    }
    size += static_cast<off_t>(events.size());
  }

  /// One byte after the last whole event reads as a truncated one, and needs no disk space. A file
  /// without a header would be no trace at all.
  void cut_short() {
    if (fd < 0) return;
    [[maybe_unused]] const int ignored =
        size == 0 ? ::unlink(path.c_str()) : ::ftruncate(fd, size + 1);
    close();
  }

  void close() {
    if (fd >= 0) ::close(std::exchange(fd, -1));
  }

  void fail(const char* action, int number) {
    error = path.string() + ": " + action + ": " + std::strerror(number);
    failure = number;
  }

  const std::filesystem::path path;
  int fd = -1;
  off_t size = 0;
  std::string error;
  std::atomic<int> failure = 0;
};

TraceWriter::TraceWriter(const std::filesystem::path& path) : file_(std::make_shared<File>(path)) {}

Result<std::unique_ptr<TraceWriter>> TraceWriter::create(const std::filesystem::path& path,
                                                         TraceHeader header, bool owner_only) {
  std::unique_ptr<TraceWriter> writer{new TraceWriter{path}};
  const std::shared_ptr<File> file = writer->file_;
  writer->spooler_.add(0, [file, owner_only] { file->open(owner_only); });
  writer->spooler_.await(Spooler::hung_after);
  if (const int failure = file->failure; failure != 0 && !is_fault_of_trace_disk(failure)) {
    writer->has_ended_ = true;
    return Error{ErrorCode::Io, file->error};
  }
  // Whoever reads the traces of several lives needs to know what came first.
  writer->began_ = SteadyClock::now();
  header.life =
      static_cast<std::uint64_t>(std::chrono::system_clock::now().time_since_epoch().count());
  append_header(writer->buffer_, header);
  writer->flush();  // However short this life, its file says whose it was.
  writer->spooler_.await(Spooler::hung_after);
  return writer;
}

TraceWriter::~TraceWriter() {
  flush();
  spooler_.add(0, [file = file_] { file->close(); });
  if (!spooler_.await(Spooler::drain_time_default))
    end(file_->path.string() + ": the disk does not keep up");
  if (file_->failure != 0) end(file_->error);
}

void TraceWriter::record(const TraceEvent& event) {
  if (has_ended_) return;
  append_event(buffer_, event);
  if (buffer_.size() >= buffer_size_max) flush();
}

void TraceWriter::flush() {
  if (file_->failure != 0) return end(file_->error);
  if (buffer_.empty()) return;
  if (spooler_.queued_bytes() >= queued_bytes_max) {
    spooler_.add(0, [file = file_] { file->cut_short(); });
    return end(file_->path.string() + ": the disk does not keep up");
  }
  // The first event has the whole log, and must leave room for those that follow it.
  const std::size_t size = std::min(buffer_.size(), queued_bytes_max / 4);
  spooler_.add(size, [file = file_, events = std::exchange(buffer_, {})] { file->append(events); });
}

/// The trace serves people, so a fault of its disk must not stop the node.
void TraceWriter::end(const std::string& reason) {
  buffer_ = Bytes{};
  if (!std::exchange(has_ended_, true)) log_error("trace", reason + "; the trace ends here");
}

}  // namespace parley
