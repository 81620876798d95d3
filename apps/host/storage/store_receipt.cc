// SPDX-License-Identifier: Apache-2.0
#include "apps/host/storage/store_receipt.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "apps/control/records/record.h"
#include "apps/host/storage/disk_reserve.h"
#include "apps/host/storage/local_files.h"
#include "core/base/digest.h"
#include "core/kernel/log_entry.h"

namespace parley {
namespace {

using records::receipt_slot_size;

constexpr std::uint64_t own_records_max = 256;

Bytes receipt_slot(ByteView number, std::uint64_t length) {
  Bytes slot;
  Writer out{slot};
  out.u64(length);
  out.u64(fingerprint(slot) ^ fingerprint(number));
  slot.resize(receipt_slot_size);
  return slot;
}

Error receipt_error(const std::filesystem::path& file) {
  const std::string cause = std::strerror(errno);
  return {ErrorCode::Io, file.string() + ": cannot be written: " + cause};
}

}  // namespace

std::filesystem::path StoreReceipt::file_of(const std::filesystem::path& place) {
  return place.parent_path() /
         records::row_of(records::Kind::Receipt).name_for(place.filename().string());
}

bool StoreReceipt::shows_loss(const std::filesystem::path& place, const Recovered& own_log) {
  const Result<std::string> content = local_file(file_of(place)).read();
  if (!content || own_log.records.empty()) return false;
  for (ByteView rest = view_of(*content); rest.size() >= receipt_slot_size;
       rest = rest.subspan(receipt_slot_size)) {
    const std::uint64_t length = Reader{rest}.u64();
    if (length > last_of(own_log).value &&
        text_of(rest).starts_with(text_of(receipt_slot(own_log.records.front().bytes, length))))
      return true;
  }
  return false;
}

StoreReceipt::~StoreReceipt() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

Status StoreReceipt::open(const std::filesystem::path& place) {
  const Result<Recovered> own_log = store_.recover(host_instance);
  if (!own_log) return own_log.error();
  PARLEY_ASSERT(descriptor_ < 0 && !own_log->records.empty());
  file_ = file_of(place);
  number_ = SharedBytes{own_log->records.front().bytes};
  length_ = last_of(*own_log);
  if (Status synced = store_.sync(); !synced) return synced;
  const std::string slot{text_of(receipt_slot(number_, length_.value))};
  if (Status made = local_file(file_).replace(view_of(slot + slot)); !made) return made;
  descriptor_ = ::open(file_.c_str(), O_WRONLY | O_CLOEXEC);
  return descriptor_ < 0 ? receipt_error(file_) : Status{};
}

Status StoreReceipt::sync() {
  PARLEY_ASSERT(descriptor_ >= 0);
  std::vector<StoreChange> changes;
  if (length_.value % own_records_max == 0)
    changes = {{host_instance, {Snapshot{length_, {}}}}, {host_instance, {TrimPrefix{length_}}}};
  changes.push_back({host_instance, {Append{number_}}});
  if (Status appended = store_.append(changes); !appended) return appended;
  if (Status synced = store_.sync(); !synced) return synced;
  const Bytes slot = receipt_slot(number_, ++length_.value);
  const auto offset = static_cast<off_t>(length_.value % 2 * receipt_slot_size);
  // A file system that copies on write needs space even to overwrite.
  while (::pwrite(descriptor_, slot.data(), slot.size(), offset) != std::ssize(slot)) {
    Error error = receipt_error(file_);
    if (!DiskReserve::make_room_for(file_, slot.size())) return error;
  }
  return ::fdatasync(descriptor_) == 0 ? Status{} : receipt_error(file_);
}

}  // namespace parley
