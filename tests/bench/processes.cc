// SPDX-License-Identifier: Apache-2.0
#include "tests/bench/processes.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>

#include "apps/host/os/socket.h"

namespace parley::bench {

std::vector<std::string> free_addresses(std::size_t count) {
  std::vector<int> listeners;
  std::vector<std::string> addresses;
  for (std::size_t i = 0; i < count; ++i) {
    listeners.push_back(listen_tcp(*resolve_address("127.0.0.1:0", true)).value());
    addresses.push_back(local_address(listeners.back()).text());
  }
  for (const int listener : listeners) ::close(listener);
  return addresses;
}

ChildProcess::ChildProcess(const std::function<void()>& run) : id_(::fork()) {
  if (id_ != 0) return;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  run();
  std::_Exit(0);
}

ChildProcess::~ChildProcess() {
  if (id_ <= 0) return;
  ::kill(id_, SIGKILL);
  ::waitpid(id_, nullptr, 0);
}

}  // namespace parley::bench
