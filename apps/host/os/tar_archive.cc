// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/tar_archive.h"

#include <fmt/format.h>

#include <ctime>

#include "core/base/bytes.h"

namespace parley {
namespace {

constexpr std::size_t tar_block_size = 512;
constexpr std::size_t tar_name_size_max = 100;
constexpr std::size_t tar_prefix_size_max = 155;
/// tar warns about a file from the future if the clock of the unpacking machine is behind.
constexpr std::time_t clock_allowance_seconds = 60;

}  // namespace

bool append_tar_entry(std::string& archive, const std::filesystem::path& path,
                      const TarEntry& entry) {
  const std::string name = path.filename().string() + (entry.is_directory ? "/" : "");
  const std::string prefix = path.parent_path().string();
  if (name.size() > tar_name_size_max || prefix.size() > tar_prefix_size_max) return false;
  std::string header(tar_block_size, '\0');
  const auto put = [&](std::size_t offset, const std::string& text) {
    header.replace(offset, text.size(), text);
  };
  put(0, name);
  put(100, fmt::format("{:07o}", entry.mode));
  put(108, "0000000");  // The numeric owner and group apply if the names are unknown.
  put(116, "0000000");
  put(124, fmt::format("{:011o}", entry.content.size()));
  put(136, fmt::format("{:011o}", std::time(nullptr) - clock_allowance_seconds));
  put(148, "        ");  // The checksum counts its own field as spaces.
  put(156, entry.is_directory ? "5" : "0");
  put(257, "ustar");
  put(263, "00");
  put(265, entry.owner);
  put(297, entry.owner);
  put(345, prefix);
  unsigned checksum = 0;
  for (const std::uint8_t byte : view_of(header)) checksum += byte;
  put(148, fmt::format("{:06o}", checksum) + '\0');
  archive += header + entry.content;
  archive.append((tar_block_size - archive.size() % tar_block_size) % tar_block_size, '\0');
  return true;
}

std::string finish_tar(std::string archive) {
  archive.append(2 * tar_block_size, '\0');
  return archive;
}

}  // namespace parley
