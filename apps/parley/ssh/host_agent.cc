// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/ssh/host_agent.h"

#include <unistd.h>

#include <iostream>
#include <sstream>

#include "apps/host/os/write_all.h"
#include "apps/host/startup/exit_codes.h"
#include "apps/parley/ssh/host_folder.h"
#include "apps/parley/ssh/host_survey.h"
#include "apps/parley/ssh/node_service.h"

namespace parley::ssh {
namespace {

Result<Nothing> serve_install(const std::filesystem::path& folder, const HostFiles& files) {
  if (Status done = install_files(folder, files); !done) return done.error();
  return Nothing{};
}

Result<Nothing> serve_start(const std::filesystem::path& /*folder*/,
                            const std::vector<std::string>& nodes) {
  for (const std::string& node : nodes) {
    if (Status done = restart_service(node); !done) return done.error();
  }
  return Nothing{};
}

/// A request that a broken connection has cut short cannot be decoded, and so has no effect.
template <class Request, class Answer>
HostReply reply_of(Result<Answer> (*handler)(const std::filesystem::path&, const Request&),
                   const std::string& folder) {
  std::ostringstream input;
  input << std::cin.rdbuf();
  const std::optional<Request> request = revision::decode_fields<Request>(view_of(input.view()));
  if (!request) return {.error = "the request is incomplete"};
  const Result<Answer> answer = handler(folder, *request);
  if (!answer) return {.error = answer.error().message};
  return {.answer = revision::encode_fields(*answer)};
}

HostReply reply_to_action(const std::string& action, const std::string& folder) {
  if (action == "survey") return reply_of(survey_host, folder);
  if (action == "cluster") return reply_of(view_cluster, folder);
  if (action == "install") return reply_of(serve_install, folder);
  if (action == "start") return reply_of(serve_start, folder);
  if (action == "stage") return reply_of(stage_files, folder);
  if (action == "unstage") return reply_of(unstage_files, folder);
  return {.error = "it has another release of Parley than this machine"};
}

}  // namespace

int serve_request(const std::string& action, const std::string& folder) {
  const Bytes reply = revision::encode_fields(reply_to_action(action, folder));
  return write_all(STDOUT_FILENO, text_of(reply)) == 0 ? exit_code::ok : exit_code::io;
}

}  // namespace parley::ssh
