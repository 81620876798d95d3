// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/ssh/remote_command.h"

#include <fmt/format.h>

#include <algorithm>

#include "apps/host/startup/failure.h"
#include "apps/parley/objects/export_output.h"
#include "apps/parley/ssh/cluster_folder.h"

namespace parley::ssh {
namespace {

/// Prefers a host whose node answers. Without one, it takes any that has a file, where the command
/// can tell why none does, unless it `needs_node`.
Result<SshHost> choose_any_host(std::vector<ClusterHost> hosts, bool needs_node) {
  std::ranges::stable_partition(hosts, [](const auto& host) { return !host.may_be_byzantine; });
  std::optional<SshHost> fallback;
  std::string causes;
  for (ClusterHost& host : hosts) {
    const auto survey = host.ssh.ask<HostSurvey>("survey", host.survey_request());
    const auto answers = [](const auto& node) { return node.second.answers; };
    if (survey && std::ranges::any_of(survey->nodes, answers)) return host.ssh;
    if (survey && !needs_node && !fallback && survey->digests.contains(service_file))
      fallback = host.ssh;
    causes += "\n  " + (survey ? host.ssh.name() + ": no node runs" : survey.error().message);
  }
  if (fallback) return *std::move(fallback);
  return Error{ErrorCode::Unavailable, "no host can answer:" + causes};
}

}  // namespace

Words RemoteCommand::words_for(const std::string& folder) const {
  Words words = verb;
  words.push_back(folder + '/' + service_file);
  words.insert(words.end(), options.begin(), options.end());
  return words;
}

int run_on_any_host(const RemoteCommand& command) {
  auto reading = read_hosts(command.deployment, command.json);
  if (const int* const code = std::get_if<int>(&reading)) return *code;
  auto& hosts = std::get<std::vector<ClusterHost>>(reading);
  std::ranges::stable_partition(hosts,
                                [&](const auto& host) { return host.has_node(command.node); });
  Result<SshHost> host = choose_any_host(std::move(hosts), false);
  const Result<int> code = host ? host->run(command.words_for(service_folder)) : host.error();
  return code ? *code : fail(code.error(), command.json);
}

int export_from_any_host(RemoteCommand command, const std::string& object,
                         const std::string& file) {
  auto reading = read_hosts(command.deployment, false);
  if (const int* const code = std::get_if<int>(&reading)) return *code;
  auto& hosts = std::get<std::vector<ClusterHost>>(reading);
  const auto calls = [&](const ClusterHost& host) { return host.called_objects.contains(object); };
  if (std::ranges::any_of(hosts, calls)) std::erase_if(hosts, std::not_fn(calls));
  Result<SshHost> host = choose_any_host(std::move(hosts), true);
  if (!host) return fail(host.error());
  ExportOutput out{file};
  if (!out.status()) return fail(out.status().error());
  command.options.insert(command.options.end(), {"--", object, "-"});
  const auto take = [&](std::string_view part) {
    out.write(view_of(part));
    return out.status().ok();
  };
  std::string report;
  const Result<int> code = host->download(command.words_for(service_folder), take, report);
  if (!out.status()) return fail(out.status().error());
  // The host calls the export by the name of its standard output, in its last line.
  const std::size_t summary = std::min(('\n' + report).rfind("\n-: "), report.size());
  fmt::print(stderr, "{}", report.substr(0, summary));
  if (!code)
    return fail(Error{code.error().code, code.error().message + ", so the export is incomplete"});
  if (*code != exit_code::ok) return *code;
  if (const Status committed = out.commit(); !committed) return fail(committed.error());
  if (summary < report.size())
    fmt::print(report_stream_for(file), "{}{}", file, report.substr(summary + 1));
  return exit_code::ok;
}

}  // namespace parley::ssh
