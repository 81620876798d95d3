// SPDX-License-Identifier: Apache-2.0
#include "tests/bench/kv/child.h"

#include <pthread.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <fstream>
#include <mutex>
#include <set>
#include <sstream>
#include <thread>
#include <utility>

namespace parley::bench {
namespace {

constexpr int status_of_interruption = 130;

std::mutex children_mutex;
std::set<pid_t> children;

sigset_t ending_signals() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, SIGTERM);
  return signals;
}

double kibibytes(const std::string& line) {
  return std::stod(line.substr(line.find(':') + 1)) * 1024;
}

}  // namespace

void clean_up_on_signals(std::filesystem::path directory) {
  const sigset_t signals = ending_signals();
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  std::thread{[signals, directory = std::move(directory)] {
    int number = 0;
    ::sigwait(&signals, &number);
    const std::lock_guard lock{children_mutex};
    for (const pid_t child : children) ::kill(child, SIGKILL);
    for (const pid_t child : children) ::waitpid(child, nullptr, 0);
    std::error_code ignored;
    std::filesystem::remove_all(directory, ignored);
    std::_Exit(status_of_interruption);
  }}.detach();
}

Child::Child(const std::vector<std::string>& command, const std::filesystem::path& log,
             const std::vector<std::string>& environment) {
  const std::lock_guard lock{children_mutex};
  child_ =
      support::Child{support::Command{.words = command, .environment = environment, .output = log}};
  if (child_.running()) children.insert(pid());
}

Child::~Child() {
  kill();
}

void Child::kill() {
  const std::lock_guard lock{children_mutex};
  children.erase(pid());
  child_ = {};
}

bool Child::running() {
  const std::lock_guard lock{children_mutex};
  const pid_t process = pid();
  if (child_.poll()) children.erase(process);
  return child_.running();
}

Memory memory_of(pid_t pid) {
  std::ifstream in{"/proc/" + std::to_string(pid) + "/status"};
  Memory memory;
  for (std::string line; std::getline(in, line);) {
    if (line.starts_with("VmRSS:")) memory.resident = kibibytes(line);
    if (line.starts_with("RssAnon:")) memory.anonymous = kibibytes(line);
  }
  return memory;
}

ProcessorTime processor_time(pid_t pid) {
  std::ifstream in{"/proc/" + std::to_string(pid) + "/stat"};
  std::string text;
  std::getline(in, text);
  // The name, in parentheses, may hold blanks; user and system ticks are 11 words on.
  const std::size_t name_end = text.rfind(')');
  if (name_end == std::string::npos) return {};
  std::istringstream words{text.substr(name_end + 1)};
  std::string skipped;
  for (int i = 0; i < 11; ++i) words >> skipped;
  double user = 0;
  double system = 0;
  words >> user >> system;
  const auto ticks = static_cast<double>(::sysconf(_SC_CLK_TCK));
  return {user / ticks, system / ticks};
}

std::uint64_t size_below(const std::filesystem::path& directory) {
  std::uint64_t size = 0;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator it{directory, error}, end; !error && it != end;
       it.increment(error)) {
    std::error_code gone;
    const std::uintmax_t each = it->is_regular_file(gone) ? it->file_size(gone) : 0;
    if (!gone) size += each;
  }
  return size;
}

}  // namespace parley::bench
