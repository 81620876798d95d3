// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/space_wait.h"

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <list>

#include "apps/control/node_environment.h"
#include "apps/host/os/log.h"
#include "apps/host/os/sd_notify.h"
#include "apps/host/startup/waiting_pages.h"

namespace parley {
namespace {

constexpr Duration space_wait_poll_interval = 300ms;
/// The free space does not show everything, for example a quota or the number of inodes.
constexpr Duration space_wait_max = 60s;
constexpr std::uint64_t space_worth_a_start = std::uint64_t{1} << 20;

std::uint64_t free_bytes_of_nodes(const Deployment& deployment,
                                  const std::vector<PrincipalId>& nodes) {
  std::uint64_t bytes = 0;
  for (const PrincipalId node : nodes) {
    const std::filesystem::path parent{deployment.data_dir};
    std::error_code error;
    auto space = std::filesystem::space(parent / deployment.principals[node.value].name, error);
    if (error) space = std::filesystem::space(parent, error);
    if (!error) bytes += space.available;
  }
  return bytes;
}

}  // namespace

/// The interface of storage plugins passes on only the text of a system error.
bool is_lack_of_disk_space(const Error& error) {
  const auto names = [&](int number) { return error.message.contains(std::strerror(number)); };
  return error.code == ErrorCode::Io && (names(ENOSPC) || names(EDQUOT));
}

void await_disk_space(const OpenedDeployment& own, const std::vector<PrincipalId>& nodes,
                      const Error& cause) {
  const std::string awaited{awaited_disk_space};
  const std::string reason = StorageActivity{.awaited = awaited.c_str()}.waiting_reason();
  EventLoop loop;
  std::list<HttpListener> listeners;
  for (const PrincipalId node : nodes) {
    const PrincipalEntry& entry = own.deployment.principals[node.value];
    log_error(entry.name, reason + ", and the node starts when it has some: " + cause.message);
    if (entry.metrics.empty()) continue;
    HttpListener& listener = listeners.emplace_back(
        loop, entry.name,
        [&](const HttpRequest& request, bool, const HttpListener::Respond& respond) {
          respond(waiting_page(request.path, own, entry.name, reason, ConditionKind::StoreWaiting));
        });
    if (const Status open = listener.listen(entry.metrics); !open)
      log_warning(entry.name, open.error().message);
  }
  // Until the service has started, systemd would end it after a timeout.
  sd_notify("READY=1\nSTATUS=" + reason);
  const std::uint64_t enough = free_bytes_of_nodes(own.deployment, nodes) + space_worth_a_start;
  LoopTimer pause{loop, [&] { loop.stop(); }};
  for (Duration waited{};
       waited < space_wait_max && free_bytes_of_nodes(own.deployment, nodes) < enough;
       waited += space_wait_poll_interval) {
    sd_notify("WATCHDOG=1");
    pause.start_after(space_wait_poll_interval);
    loop.run();
  }
  sd_notify("STATUS=");
}

}  // namespace parley
