// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/ssh/node_service.h"

#include <fmt/format.h>

#include "apps/host/os/child.h"

namespace parley::ssh {
namespace {

/// Longer than the service's TimeoutStartSec.
constexpr std::chrono::minutes systemctl_patience{16};

Result<std::string> run_systemctl(std::vector<std::string> words, const std::string& node) {
  const std::string command = fmt::format("`systemctl {} parley@{}`", words.front(), node);
  words.push_back("parley@" + node + ".service");
  ChildReport report = run_child({.program = "systemctl",
                                  .arguments = std::move(words),
                                  .time_limit = systemctl_patience,
                                  .with_errors = true});
  if (!report.failure.empty()) return Error{ErrorCode::Io, command + ' ' + report.failure};
  if (report.exit_status == 0) return std::move(report.output);
  return Error{ErrorCode::Io,
               command + " failed: " + report.output.substr(0, report.output.find('\n'))};
}

}  // namespace

Result<bool> is_service_active(const std::string& node) {
  const Result<std::string> state =
      run_systemctl({"show", "--property=LoadState,ActiveState"}, node);
  if (!state) return state.error();
  const auto has = [&](const char* line) { return state->contains(line); };
  if (has("LoadState=loaded\n")) return has("ActiveState=active\n");
  return Error{ErrorCode::Configuration, "systemd cannot load the service parley@" + node +
                                             "; install the parley package, or unmask the service"};
}

Status restart_service(const std::string& node) {
  for (const char* const verb : {"enable", "restart"}) {
    const Result<std::string> done = run_systemctl({verb}, node);
    if (done) continue;
    return Error{ErrorCode::Io, fmt::format("{} (`journalctl -u parley@{}` has the node's log)",
                                            done.error().message, node)};
  }
  return {};
}

}  // namespace parley::ssh
