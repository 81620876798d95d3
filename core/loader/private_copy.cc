// SPDX-License-Identifier: Apache-2.0
#include "core/loader/private_copy.h"

#include <sys/mman.h>
#include <sys/stat.h>

#include <fstream>
#include <map>
#include <mutex>

#include "core/loader/elf_note.h"
#include "core/loader/plugin_file.h"
#include "core/loader/sha256.h"

namespace parley {

std::filesystem::path new_memory_file(const std::filesystem::path& name) {
  // A debugger opens the same path, and /proc/self would then be the debugger.
  std::error_code error;
  const std::filesystem::path process = std::filesystem::canonical("/proc/self", error);
  // The descriptor stays open, because the dynamic linker identifies a library by its path.
  const int descriptor = error ? -1 : ::memfd_create(name.filename().c_str(), MFD_CLOEXEC);
  if (descriptor < 0 || ::fchmod(descriptor, S_IRUSR | S_IWUSR) != 0) return {};
  return process / "fd" / std::to_string(descriptor);
}

bool write_memory_file(const std::filesystem::path& file, ByteView content) {
  return (std::ofstream{file, std::ios::binary} << text_of(content)).flush().good();
}

bool mentions_origin(ByteView file) {
  return text_of(file).contains("$ORIGIN") || text_of(file).contains("${ORIGIN}");
}

std::filesystem::path private_copy(const std::filesystem::path& file) {
  const auto read = read_plugin_file(file);
  const Bytes* bytes = std::get_if<Bytes>(&read);
  if (bytes == nullptr || !std::holds_alternative<PluginFacts>(read_plugin_facts(*bytes)) ||
      mentions_origin(*bytes))
    return {};
  static std::mutex mutex;
  static std::map<std::string, std::filesystem::path> copies;
  const std::lock_guard lock{mutex};
  std::filesystem::path& copy = copies[to_hex(sha256(*bytes).bytes)];
  if (!copy.empty()) return copy;
  copy = new_memory_file(file);
  if (!write_memory_file(copy, *bytes)) copy.clear();
  return copy;
}

}  // namespace parley
