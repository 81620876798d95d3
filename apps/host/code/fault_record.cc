// SPDX-License-Identifier: Apache-2.0
#include "apps/host/code/fault_record.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <sstream>

#include "apps/host/code/object_code.h"
#include "core/base/digest.h"
#include "core/text/text.h"

namespace parley {
namespace {

struct RecordedFault {
  std::uint64_t build = 0;
  std::string cause{};
  std::uint64_t method = 0;
  std::uint64_t position = 0;
};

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
    : path_(directory / (object.storage_name() + ".faults")),
      code_(describe_code(code_of(tables, object))),
      is_built_in_(code_of(tables, object).is_built_in()),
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
  std::vector<RecordedFault> faults;
  std::ifstream file{path_};
  for (std::string line; std::getline(file, line);) {
    RecordedFault fault;
    std::istringstream{line} >> fault.build >> fault.cause >> fault.method >> fault.position;
    if (fault.build == build_) faults.push_back(std::move(fault));
  }
  if (faults.empty()) return {};
  const RecordedFault& last = faults.back();
  // A client that repeats a fatal read reaches it at a new position each time. A built-in object
  // may have run out of memory for it, and is better served by another restart.
  const auto is_like_last = [&](const RecordedFault& fault) {
    if (is_built_in_) return fault.position == last.position && fault.method == last.method;
    return fault.position == last.position || (fault.method == last.method && last.method != 0);
  };
  std::string what = "rejected the stored snapshot";
  if (last.cause != rejected_snapshot) {
    if (std::ranges::count_if(faults, is_like_last) < 2) return {};
    what = fmt::format("repeatedly {} at log position {}",
                       last.cause == hang ? "exceeded [plugins] call_limit"
                                          : "crashed with " + printable(last.cause),
                       last.position);
  }
  return fmt::format(
      "the plugin {} {}. The data is kept. Restart the node with a fixed build, or remove {} from "
      "its directory to try this one again",
      code_, what, path_.filename().string());
}

void FaultRecord::clear() const {
  std::error_code ignored;
  std::filesystem::remove(path_, ignored);
}

}  // namespace parley
