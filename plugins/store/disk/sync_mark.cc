// SPDX-License-Identifier: Apache-2.0
#include "plugins/store/disk/sync_mark.h"

#include <algorithm>
#include <array>

#include "core/base/codec.h"
#include "plugins/store/disk/checksum.h"

namespace parley::disk {
namespace {

constexpr std::size_t slot_size = 512;
constexpr std::size_t slot_content_size = slot_size - 8;
constexpr std::uint64_t unknown_boot = 1;

constexpr std::array mark_fields{
    &SyncMark::synced,    &SyncMark::synced_before, &SyncMark::oldest_file, &SyncMark::newest_file,
    &SyncMark::file_size, &SyncMark::file_identity, &SyncMark::boot};

struct Slot {
  std::uint64_t format = 0;
  std::uint64_t serial = 0;
  SyncMark mark{};
};

struct Slots {
  std::optional<Slot> latest{};
  int valid = 0;
  ByteView invalid{};
};

/// Whether an invalid slot may consist of the bytes of two valid ones, which agree in their format
/// and their zeros.
bool may_be_torn_slot(ByteView slot, std::uint64_t format) {
  const ByteView zeros = slot.first(slot_content_size).subspan(8 * (2 + mark_fields.size()));
  return Reader{slot}.u64() == format && std::ranges::count(zeros, 0) == std::ssize(zeros);
}

Slots decode_slots(ByteView content) {
  Slots slots;
  if (content.size() != 2 * slot_size) return slots;
  for (const ByteView bytes : {content.first(slot_size), content.last(slot_size)}) {
    if (Reader{bytes.last(8)}.u64() != checksum(bytes.first(slot_content_size), 0)) {
      slots.invalid = bytes;
      continue;
    }
    Reader in{bytes};
    Slot slot;
    slot.format = in.u64();
    slot.serial = in.u64();
    for (const auto field : mark_fields) slot.mark.*field = in.u64();
    ++slots.valid;
    if (!slots.latest || slot.serial > slots.latest->serial) slots.latest = slot;
  }
  return slots;
}

/// nullopt: there is no such file.
Result<std::optional<Bytes>> read_if_present(const std::filesystem::path& path) {
  std::error_code failure;
  if (!std::filesystem::exists(path, failure) && !failure) return std::optional<Bytes>{};
  const Result<File> file = File::open(path, File::Mode::Read);
  if (!file) return file.error();
  Result<Bytes> content = file->read_all();
  if (!content) return content.error();
  return std::optional{std::move(*content)};
}

}  // namespace

std::uint64_t current_boot() {
  std::array<std::uint8_t, 36> id{};
  const Result<File> file = File::open("/proc/sys/kernel/random/boot_id", File::Mode::Read);
  return file && file->read_at(0, id) ? checksum(id, 0) | 1 : unknown_boot;
}

bool SyncMark::may_be_stale() const {
  return boot == unknown_boot || (boot != 0 && boot != current_boot());
}

Result<std::optional<SyncMark>> read_sync_mark(const std::filesystem::path& directory,
                                               std::uint64_t format, StoreReport& report) {
  const std::string path = directory / sync_mark_name;
  const Result<std::optional<Bytes>> content = read_if_present(path);
  if (!content) return content.error();
  if (!*content) return std::optional<SyncMark>{};
  const Slots slots = decode_slots(**content);
  if (!slots.latest) {
    add_finding(report, StoreReport::Condition::Damaged,
                path + ": the record of the last sync is damaged or shortened");
    return std::optional<SyncMark>{};
  }
  if (slots.latest->format != format) {
    return Error{ErrorCode::Configuration, path + ": expected store format " +
                                               std::to_string(format) + ", found format " +
                                               std::to_string(slots.latest->format) +
                                               "; use the Parley version that wrote it"};
  }
  SyncMark mark = slots.latest->mark;
  if (slots.valid == 1) {
    // Both slots are rewritten before the first append, so the mark of a clean close is final.
    mark.has_lost_successor =
        mark.boot != 0 && !(mark.may_be_stale() && may_be_torn_slot(slots.invalid, format));
    add_finding(report, StoreReport::Condition::TornTail,
                path + ": one of the two records of the last sync is torn or damaged");
  }
  return std::optional{mark};
}

Status SyncMarkFile::open(const std::filesystem::path& directory, std::uint64_t format,
                          const SyncMark& mark) {
  const std::string path = directory / sync_mark_name;
  const Result<std::optional<Bytes>> content = read_if_present(path);
  if (!content) return content.error();
  const std::optional<Slot> latest = *content ? decode_slots(**content).latest : std::nullopt;
  // An existing file is overwritten in place, which also works on a full disk.
  Result<File> file =
      latest ? File::open(path, File::Mode::Write) : File::open(path + ".new", File::Mode::Replace);
  if (!file) return file.error();
  file_ = std::move(*file);
  format_ = format;
  serial_ = durable_serial_ = latest ? latest->serial : 0;
  // A killed process may have left its latest slot in the page cache.
  if (Status synced = latest ? file_.sync() : Status{}; !synced) return synced;
  if (Status written = write_durably(mark); !written) return written;
  return latest ? sync_directory(directory) : file_.publish_as(path);
}

Status SyncMarkFile::write(const SyncMark& mark) {
  const Lock lock{mutex_};
  if (!background_status_) return background_status_;
  return write_slot(mark);
}

Status SyncMarkFile::write_slot(const SyncMark& mark) {
  serial_ += serial_ == durable_serial_ ? 1U : 2U;
  slot_.clear();
  Writer out{slot_};
  out.u64(format_);
  out.u64(serial_);
  for (const auto field : mark_fields) out.u64(mark.*field);
  slot_.resize(slot_content_size);
  out.u64(checksum(slot_, 0));
  return file_.write_at(serial_ % 2 * slot_size, slot_);
}

std::string SyncMarkFile::find_damage() {
  if (const Status here = file_.check_in_place(); !here) return here.error().message;
  const Result<Bytes> content = file_.read_all();
  if (content && decode_slots(*content).valid == 2) return {};
  return file_.path().string() + ": the record of the last sync is damaged";
}

Status SyncMarkFile::write_durably(const SyncMark& mark) {
  Lock lock{mutex_};
  for (int slot = 0; slot < 2; ++slot) {
    if (Status written = write_slot(mark); !written) return written;
    if (Status synced = sync_slot(lock); !synced) return synced;
  }
  // Linux reports a failed write to only one of two concurrent syncs.
  return background_status_;
}

Status SyncMarkFile::sync_slot(Lock& lock) {
  const std::uint64_t serial = serial_;
  lock.unlock();
  Status synced = file_.sync();
  lock.lock();
  if (synced) durable_serial_ = std::max(durable_serial_, serial);
  return synced;
}

void SyncMarkFile::sync() {
  Lock lock{mutex_};
  if (background_status_ && serial_ != durable_serial_) background_status_ = sync_slot(lock);
}

}  // namespace parley::disk
