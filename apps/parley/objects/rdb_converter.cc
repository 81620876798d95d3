// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/objects/rdb_converter.h"

#include <algorithm>
#include <chrono>
#include <fstream>
#include <utility>

#include "apps/host/os/memory_limits.h"
#include "apps/parley/objects/state_file.h"
#include "apps/parley/progress_line.h"
#include "core/api/convertible_object.h"
#include "core/api/managed_object.h"
#include "core/objects/cluster_settings.h"

namespace parley {
namespace {

constexpr std::size_t rdb_part_size = std::size_t{1} << 20;

/// A compressed file can stand for much more data than it has bytes. The converted state and its
/// export are in memory together.
std::uint64_t converted_size_max() {
  const MemoryLimits found = read_memory_limits();
  return std::min({found.physical, found.cgroup.value_or(UINT64_MAX),
                   found.address_space.value_or(UINT64_MAX)}) /
         2;
}

Result<std::string> read_rdb_bytes(const std::filesystem::path& path) {
  std::error_code failure;
  const std::uintmax_t size = std::filesystem::file_size(path, failure);
  if (!failure && size > converted_size_max()) {
    return Error{ErrorCode::Configuration,
                 path.string() + ": the file is larger than half of this machine's memory"};
  }
  std::string bytes(failure ? 0 : size, '\0');
  std::ifstream in{path, std::ios::binary};
  in.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  if (failure || !in) return Error{ErrorCode::Io, path.string() + ": cannot be read"};
  return bytes;
}

std::uint64_t system_time_ms() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
}

}  // namespace

bool is_rdb_file(const std::filesystem::path& path) {
  // Reading from a pipe here would take its first bytes away from the reader of exports.
  std::error_code failure;
  if (!std::filesystem::is_regular_file(path, failure)) return false;
  std::string start(5, '\0');
  std::ifstream{path, std::ios::binary}.read(start.data(), 5);
  return start == "REDIS";
}

std::optional<RdbConverter> RdbConverter::of(std::unique_ptr<Object> empty) {
  const auto* const convertible = dynamic_cast<const ConvertibleObject*>(empty.get());
  auto* const managed = dynamic_cast<ManagedObject*>(empty.get());
  if (managed == nullptr || convertible == nullptr || convertible->foreign_format() != "rdb") {
    return std::nullopt;
  }
  managed->set_cluster_version(cluster_version_supported);
  return RdbConverter{std::move(empty)};
}

Result<RdbConverter::Converted> RdbConverter::read(const std::filesystem::path& path) const {
  const std::unique_ptr<Object> object = empty_->clone();
  auto& managed = dynamic_cast<ManagedObject&>(*object);
  managed.set_memory_quota(converted_size_max());
  Result<std::string> summary = with_progress("reading the file", [&]() -> Result<std::string> {
    const Result<std::string> bytes = read_rdb_bytes(path);
    if (!bytes) return bytes.error();
    Result<std::string> read = dynamic_cast<ConvertibleObject&>(*object).read_foreign_file(
        view_of(*bytes), system_time_ms());
    if (read) return read;
    return Error{read.error().code,
                 path.string() + ": " + read.error().message + "; nothing was imported"};
  });
  if (!summary) return summary.error();
  Converted converted{.state = {}, .summary = std::move(*summary)};
  managed.export_snapshot(converted.state);
  return converted;
}

Result<std::uint64_t> RdbConverter::write(const std::filesystem::path& path, ByteView state) const {
  const std::unique_ptr<Object> object = empty_->clone();
  if (!object->restore(state)) {
    return Error{ErrorCode::Configuration,
                 "the object's state cannot be read; use the release that the nodes run"};
  }
  const auto writer = dynamic_cast<const ConvertibleObject&>(*object).foreign_file_writer();
  std::uint64_t size = 0;
  const Status written = write_export_file(path, [&](Bytes& part) {
    const bool more = writer->write_part(rdb_part_size, part);
    size += part.size();
    return more;
  });
  if (!written) return written.error();
  return size;
}

}  // namespace parley
