// SPDX-License-Identifier: Apache-2.0
#include "core/loader/private_copy.h"

#include <sys/mman.h>
#include <unistd.h>

#include <map>
#include <mutex>

#include "core/loader/elf_note.h"
#include "core/loader/plugin_file.h"
#include "core/loader/sha256.h"

namespace parley {

std::filesystem::path private_copy(const std::filesystem::path& file) {
  const auto read = read_plugin_file(file);
  const Bytes* bytes = std::get_if<Bytes>(&read);
  if (bytes == nullptr || !std::holds_alternative<PluginFacts>(read_plugin_facts(*bytes)))
    return {};

  // Such a plugin finds its own libraries relative to its real path.
  const auto mentions = [&](const char* word) {
    return text_of(*bytes).find(word) != std::string_view::npos;
  };
  if (mentions("$ORIGIN") || mentions("${ORIGIN}")) return {};

  // The descriptors stay open, because the dynamic linker identifies a library by its path.
  static std::mutex mutex;
  static std::map<std::string, int> descriptors;
  const std::lock_guard lock{mutex};
  const std::string digest = to_hex(sha256(*bytes).bytes);
  if (!descriptors.contains(digest)) {
    const int descriptor = ::memfd_create(file.filename().c_str(), MFD_CLOEXEC);
    if (descriptor < 0) return {};
    if (::write(descriptor, bytes->data(), bytes->size()) != std::ssize(*bytes)) {
      ::close(descriptor);
      return {};
    }
    descriptors.emplace(digest, descriptor);
  }
  // A debugger opens the same path, and /proc/self would then be the debugger.
  std::error_code error;
  const std::filesystem::path process = std::filesystem::canonical("/proc/self", error);
  return error ? "" : process / "fd" / std::to_string(descriptors.at(digest));
}

}  // namespace parley
