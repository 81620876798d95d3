// SPDX-License-Identifier: Apache-2.0
#include "apps/host/code/fault_record.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <fstream>

#include "apps/control/records/record_table.h"
#include "apps/host/storage/local_files.h"
#include "core/base/digest.h"

namespace parley {
namespace {

/// Changes with anything that may have repaired a fault, even if the version stays the same.
std::uint64_t build_of(const Tables& tables, const ObjectEntry& object) {
  Fingerprint sum;
  sum.add(written([&](Writer& out) { write_code(out, code_of(tables, object)); }));
  sum.add(static_cast<std::uint64_t>(tables.deployment.plugin_call_limit.count()));
  for (const Plugin* plugin :
       {tables.plugins_of(object).find(PARLEY_KIND_OBJECT, object.object.name),
        tables.plugins_of(object).find(PARLEY_KIND_BACKEND, object.backend.name)}) {
    std::ifstream file{plugin->file, std::ios::binary};
    for (std::array<char, 16'384> part{}; file.read(part.data(), part.size()).gcount() > 0;) {
      sum.add(view_of({part.data(), static_cast<std::size_t>(file.gcount())}));
    }
  }
  // The program may be too large to read at every start.
  if (struct stat program{}; ::stat("/proc/self/exe", &program) == 0) {
    sum.add(static_cast<std::uint64_t>(program.st_ctim.tv_sec));
    sum.add(static_cast<std::uint64_t>(program.st_ctim.tv_nsec));
  }
  return sum.value();
}

}  // namespace

FaultRecord::FaultRecord(const std::filesystem::path& directory, const Tables& tables,
                         const ObjectEntry& object)
    : path_(directory / records::row_of(records::Kind::Faults).name_for(object.storage_name())),
      code_(code_of(tables, object)),
      build_(build_of(tables, object)) {}

void FaultRecord::append(std::string_view text) const {
  const int fd = ::open(path_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  if (fd < 0) return;
  // A line that is lost costs one more crash, so the file is not synced.
  [[maybe_unused]] const ssize_t ignored = ::write(fd, text.data(), text.size());
  ::close(fd);
}

void FaultRecord::add(const char* cause, std::uint64_t method) const {
  std::array<char, 80> text{};
  append({text.data(),
          fmt::format_to_n(text.data(), text.size(), "\n{} {} {}", build_, cause, method).out});
}

void FaultRecord::add_position(std::uint64_t position) const {
  std::array<char, 24> text{};
  append({text.data(), fmt::format_to_n(text.data(), text.size(), " {}", position).out});
}

std::string FaultRecord::suspension() const {
  return suspension_after_faults(local_file(path_), code_, build_);
}

void FaultRecord::clear() const {
  std::error_code ignored;
  std::filesystem::remove(path_, ignored);
}

}  // namespace parley
