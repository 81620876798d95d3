// SPDX-License-Identifier: Apache-2.0
//
// Runs `parley` as root on a host, through the system's `ssh` and the user's configuration of it.
// Each call is a connection of its own, so a host keeps nothing that an interruption could leave.
#pragma once

#include <functional>
#include <optional>

#include "apps/parley/ssh/host_messages.h"
#include "core/base/result.h"

namespace parley::ssh {

/// The arguments of `parley`. Each arrives as it is, whatever characters it has.
using Words = std::vector<std::string>;

class SshHost {
 public:
  explicit SshHost(std::string name) : name_(std::move(name)) {}

  const std::string& name() const { return name_; }

  /// Every error begins with the host's name. It is Unavailable if the connection failed.
  template <class Answer, class Request>
  Result<Answer> ask(const char* action, const Request& request) {
    const Result<Bytes> answer = exchange(action, revision::encode_fields(request));
    if (!answer) return answer.error();
    if (auto decoded = revision::decode_fields<Answer>(*answer)) return *std::move(decoded);
    return other_release();
  }

  /// Gives the command this process's output, and its terminal if it has one. Returns the command's
  /// exit code.
  Result<int> run(const Words& words);
  /// Passes the command's standard output to `take` until that returns false, and appends its
  /// standard error to `errors`.
  Result<int> download(const Words& words, const std::function<bool(std::string_view)>& take,
                       std::string& errors);

 private:
  struct Streams;

  Result<Bytes> exchange(const char* action, const Bytes& request);
  Result<int> call(const Words& words, const Streams& streams);
  Words arguments_of_ssh(const Words& words, const Streams& streams);
  Error failure(ErrorCode code, const std::string& cause) const;
  Error other_release() const;

  std::string name_;
  std::optional<Words> timeouts_;
};

}  // namespace parley::ssh
