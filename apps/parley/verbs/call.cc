// SPDX-License-Identifier: Apache-2.0
#include <memory>

#include "apps/host/startup/opened_deployment.h"
#include "apps/parley/objects/call_command.h"
#include "apps/parley/verbs/verb.h"

namespace parley::verbs {
namespace {

constexpr int call_words_count_max = 1 << 20;

struct CallVerbOptions {
  std::string deployment;
  std::vector<std::string> directories;
  CallRequest request;
};

int make_call(const CallVerbOptions& options) {
  const DeploymentReading reading = read_without_secrets(options.deployment, options.directories);
  if (reading.deployment) return call_command(*reading.deployment, options.request);
  say_what_is_wrong(reading.diagnostics, reading.sources, options.request.json);
  return exit_code_of(reading);
}

void add_connection_options(CLI::App& verb, CallRequest& request) {
  CLI::Option* nodes = verb.add_option("-n,--node", request.nodes,
                                       "Node to try (repeatable; default: all with a Redis port)")
                           ->allow_extra_args(false);
  verb.add_option("--address", request.addresses,
                  "HOST:PORT of a Redis port, in place of those in the file (repeatable)")
      ->allow_extra_args(false)
      ->excludes(nodes);
  verb.add_option("--timeout", request.timeout,
                  "Time for all attempts (default: twice [resp] request_timeout, at least 10s)");
  verb.add_option("--password-file", request.password_file,
                  "File with the password (default: $REDISCLI_AUTH, or [resp] auth_file)");
  verb.add_option("--ca-file", request.ca_file,
                  "Certificates to trust (default: [resp] tls_certificate_file, or the system's)");
  verb.add_option("--server-name", request.server_name,
                  "Name in the nodes' certificates (default: the host of each address)");
}

}  // namespace

void add_call(CLI::App& app, Action& action) {
  CLI::App* verb = app.add_subcommand("call", "Call a method of an object, or a DApp's procedure");
  verb->footer(
      "Examples:\n  parley call configs/kv.toml kv 'set(\"k\", \"v\")'\n"
      "  parley call configs/kv.toml kv get k\n\n"
      "The command tries the nodes in turn, and the call is applied at most once.\n"
      "Exit status: 0 applied, 1 refused, 3 outcome unknown, 65 invalid call or rejected\n"
      "credentials, 69 not applied, 78 invalid deployment file.");
  const auto options = std::make_shared<CallVerbOptions>();
  CallRequest& request = options->request;
  verb->add_option("deployment", options->deployment, "Deployment file (TOML)")->required();
  verb->add_option("name", request.name, "Object or DApp that [resp] serves")->required();
  // As "extra arguments", CLI11 would split a word such as "[1, 2]", and stop taking them at "--".
  verb->add_option("call", request.words,
                   "Method and arguments, or one text like set(\"k\", \"v\")")
      ->required()
      ->expected(1)
      ->type_size(call_words_count_max)
      ->allow_extra_args(false)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  add_connection_options(*verb, request);
  CLI::Option* client =
      verb->add_option("--client", request.client,
                       "Client of the request id, and the call's CALLER (default: a random one)");
  verb->add_option("--sequence", request.sequence,
                   "Sequence of the request id (default: the time in microseconds)")
      ->check(CLI::Range(std::int64_t{1}, INT64_MAX))
      ->needs(client);
  verb->add_flag("--no-id", request.without_id,
                 "Send no request id, and never repeat an attempt that may have been applied")
      ->excludes(client);
  verb->add_flag("--json", request.json, "Print the status and the result as JSON");
  add_directories(*verb, options->directories);
  verb->callback([&action, options] { action = [options] { return make_call(*options); }; });
}

}  // namespace parley::verbs
