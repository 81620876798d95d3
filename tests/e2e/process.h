// SPDX-License-Identifier: Apache-2.0
//
// Real processes and a small HTTP client, for end-to-end tests. Every wait polls
// a condition and is bounded; nothing sleeps to let something happen.
#pragma once

#include <sys/types.h>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "tests/support/child.h"
#include "tests/support/free_address.h"

namespace parley::e2e {

/// The program that runs a subcommand: normally the build's `parley`. The TSan stage builds only
/// `parley_node`, and names an uninstrumented `parley` for the rest in PARLEY_TEST_TOOLS.
std::string parley_for(const std::string& subcommand);

/// Polls until the condition holds; false when that takes unreasonably long.
bool eventually(const std::function<bool()>& condition);

/// The build's `parley` with these arguments. Killed when it goes out of scope.
class Process {
 public:
  /// stdout and stderr go to `output`, which is appended to. `name`: of a program in build/bin.
  Process(const std::vector<std::string>& arguments, std::filesystem::path output,
          const std::vector<std::string>& environment = {}, const std::string& name = "parley");

  void signal(int number) const;
  /// The exit status, 128 + the number of a signal, or -1 when it does not end.
  int wait();
  /// All it has written so far.
  std::string output() const;

 private:
  std::filesystem::path output_;
  support::Child child_;
};

struct Finished {
  int status = -1;  ///< 124: it did not end by itself.
  std::string output;
};
/// Runs `parley ARGUMENTS` to its end. Both parameters are the test's own words,
/// which a shell reads.
Finished run_parley(const std::string& arguments, const std::string& redirections = "2>&1");

/// Runs a line in a shell for at most so long. It has no single quotes.
Finished run_shell(const std::string& line,
                   std::chrono::seconds time_max = std::chrono::seconds{90});
bool has_program(const std::string& name);

struct HttpReply {
  int status = 0;  ///< 0: nobody answered.
  std::string body;
};
HttpReply http(const std::string& address, std::string_view method, std::string_view path,
               std::string_view body = {});
/// The branch that a pull answered; empty if it failed.
std::string branch_of(const HttpReply& pulled);
/// Connections that say nothing, as long as it lives.
class SilentConnections {
 public:
  SilentConnections(const std::string& address, std::size_t count);
  ~SilentConnections();
  SilentConnections(const SilentConnections&) = delete;
  SilentConnections& operator=(const SilentConnections&) = delete;

 private:
  std::vector<int> sockets_;
};

/// Writes raw bytes to a port and reads until the other end hangs up.
std::string throw_bytes(const std::string& address, std::string_view bytes);

using support::free_address;
/// Listens there until closed; -1 when it cannot.
int occupy(const std::string& address);

}  // namespace parley::e2e
