// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/sd_notify.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <string>

#include "apps/host/os/spooler.h"

namespace parley {
namespace {

constexpr int waiting_notices_max = 256;
constinit std::atomic<int> waiting_notices = 0;

/// Returns false if it would have to wait.
bool send_notice(std::string_view path, std::string_view message, int flags) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.empty() || path.size() >= sizeof(address.sun_path)) return true;
  std::memcpy(address.sun_path, path.data(), path.size());
  // '@' stands for the zero byte of an abstract socket.
  if (path.front() == '@') address.sun_path[0] = '\0';
  const int fd = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return true;
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size());
  const bool is_full = ::sendto(fd, message.data(), message.size(), MSG_NOSIGNAL | flags,
                                reinterpret_cast<const sockaddr*>(&address), size) < 0 &&
                       errno == EAGAIN;
  ::close(fd);
  return !is_full;
}

}  // namespace

void sd_notify(std::string_view message) {
  const char* place = std::getenv("NOTIFY_SOCKET");
  if (place == nullptr) return;
  if (waiting_notices == 0 && send_notice(place, message, MSG_DONTWAIT)) return;
  // A service manager that is busy must not keep the process from handling signals and reloads.
  // The frequent notices of the watchdog leave room for the others.
  if (waiting_notices >= (message == "WATCHDOG=1" ? 1 : waiting_notices_max)) return;
  static Spooler* const late = std::make_unique<Spooler>("notify").release();
  ++waiting_notices;
  late->add(message.size(), [path = std::string{place}, text = std::string{message}] {
    send_notice(path, text, 0);
    --waiting_notices;
  });
}

}  // namespace parley
