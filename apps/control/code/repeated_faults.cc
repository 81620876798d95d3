// SPDX-License-Identifier: Apache-2.0
#include "apps/control/code/repeated_faults.h"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>

#include "core/text/text.h"

namespace parley {
namespace {

struct RecordedFault {
  std::uint64_t build = 0;
  std::string cause{};
  std::uint64_t method = 0;
  std::uint64_t position = 0;
};

}  // namespace

std::string suspension_after_faults(const FilePath& record, const ObjectCode& code,
                                    std::uint64_t build) {
  std::vector<RecordedFault> faults;
  const Result<std::string> text = record.read();
  std::istringstream file{text ? *text : ""};
  for (std::string line; std::getline(file, line);) {
    RecordedFault fault;
    std::istringstream{line} >> fault.build >> fault.cause >> fault.method >> fault.position;
    if (fault.build == build) faults.push_back(std::move(fault));
  }
  if (faults.empty()) return {};
  const RecordedFault& last = faults.back();
  // A client that repeats a fatal read reaches it at a new position each time. A built-in object
  // may have run out of memory for it, and is better served by another restart.
  const auto is_like_last = [&](const RecordedFault& fault) {
    if (code.is_built_in()) return fault.position == last.position && fault.method == last.method;
    return fault.position == last.position || (fault.method == last.method && last.method != 0);
  };
  std::string what = "rejected the stored snapshot";
  if (last.cause != fault_by_snapshot) {
    if (std::ranges::count_if(faults, is_like_last) < 2) return {};
    what = fmt::format("repeatedly {} at log position {}",
                       last.cause == fault_by_hang ? "exceeded [plugins] call_limit"
                                                   : "crashed with " + printable(last.cause),
                       last.position);
  }
  return fmt::format(
      "the plugin {} {}. The data is kept. Install a fixed, compatible build and run `parley "
      "apply`, or remove {} from the node's directory to try this one again",
      describe_code(code), what, record.filename());
}

}  // namespace parley
