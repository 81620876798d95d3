// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/objects/rdb_converter.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "apps/host/os/memory_limits.h"
#include "apps/parley/progress_line.h"
#include "core/api/convertible_object.h"
#include "core/api/managed_object.h"
#include "core/objects/cluster_settings.h"

namespace parley {
namespace {

constexpr std::size_t rdb_part_size = std::size_t{1} << 20;

/// For an object that converts only whole files.
Result<std::string> convert_whole_file(const NextPart& next, ManagedObject& object,
                                       SortedParts& out) {
  const std::uint64_t size_max = converted_size_max();
  Bytes bytes;
  for (ByteView part = next(); !part.empty(); part = next()) {
    Writer{bytes}.raw(part);
    if (bytes.size() <= size_max) continue;
    return Error{ErrorCode::Configuration, "the file is larger than half of this machine's memory"};
  }
  object.set_cluster_version(cluster_version_supported);
  Result<std::string> summary =
      dynamic_cast<ConvertibleObject&>(object).read_foreign_file(bytes, system_time_ms());
  bytes.clear();
  object.export_snapshot(bytes);
  out.add({}, std::move(bytes));
  return summary;
}

}  // namespace

/// A compressed file can stand for much more data than it has bytes. A converted key and its
/// export are in memory together.
std::uint64_t converted_size_max() {
  const MemoryLimits found = read_memory_limits();
  return std::min({found.physical, found.cgroup.value_or(UINT64_MAX),
                   found.address_space.value_or(UINT64_MAX)}) /
         2;
}

std::uint64_t system_time_ms() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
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

Result<std::string> RdbConverter::read(ImportInput& input, std::uint32_t cluster_version,
                                       SortedParts& out) const {
  const std::unique_ptr<Object> object = empty_->clone();
  auto& managed = dynamic_cast<ManagedObject&>(*object);
  managed.set_memory_quota(converted_size_max());
  managed.set_cluster_version(cluster_version);
  const ProgressLine progress{"reading the file"};
  const NextPart next = [&] { return out.status() ? input.read(rdb_part_size) : ByteView{}; };
  const auto streamed = dynamic_cast<const ConvertibleObject&>(*object).convert_foreign_file(
      next, system_time_ms(),
      [&](std::string order, Bytes part) { out.add(std::move(order), std::move(part)); });
  Result<std::string> summary = streamed ? *streamed : convert_whole_file(next, managed, out);
  if (!input.status()) return input.status().error();
  if (!out.status()) return out.status().error();
  if (summary) return summary;
  return Error{summary.error().code,
               input.path() + ": " + summary.error().message + "; nothing was imported"};
}

Result<std::uint64_t> RdbConverter::write(const NextPart& state, ExportOutput& out) const {
  const std::unique_ptr<Object> object = empty_->clone();
  if (!object->restore_parts(state)) {
    return Error{
        ErrorCode::Configuration,
        "the object's state is incomplete or cannot be read; use the release that the nodes run"};
  }
  const auto writer = dynamic_cast<const ConvertibleObject&>(*object).foreign_file_writer();
  std::uint64_t size = 0;
  for (bool more = true; more && out.status();) {
    Bytes part;
    more = writer->write_part(rdb_part_size, part);
    out.write(part);
    size += part.size();
  }
  if (!out.status()) return out.status().error();
  return size;
}

}  // namespace parley
