// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/ssh/checked_host.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "apps/parley/ssh/host_folder.h"
#include "apps/text/quantity.h"
#include "core/text/text.h"

namespace parley::ssh {
namespace {

/// A key never changes, so another one shows a folder from another run of `parley init`.
Status check_same_cluster(const CheckedHost& host) {
  for (const std::string& path : host.keys) {
    const auto digest = host.survey.digests.find(path);
    if (!host.has_data() || digest == host.survey.digests.end() ||
        digest->second == digest_of_content(host.support.at(path).content))
      continue;
    return Error{ErrorCode::Configuration,
                 fmt::format("{}: it has data, and another key in {}. Use the folder from which "
                             "this cluster was set up",
                             host.ssh.name(), printable(path))};
  }
  for (const std::string& node : host.empty_nodes()) {
    if (!std::ranges::contains(host.nodes_with_data_here, node)) continue;
    return Error{ErrorCode::Configuration,
                 fmt::format("{}: {} would start empty there, although this machine has its data. "
                             "--ssh operates only nodes that run from {}",
                             host.ssh.name(), node, service_folder)};
  }
  return {};
}

Status check_one_host(CheckedHost& host) {
  SurveyRequest request = host.survey_request();
  request.checks_delivery = true;
  Result<HostSurvey> survey = host.ssh.ask<HostSurvey>("survey", request);
  if (!survey) return survey.error();
  host.survey = std::move(*survey);
  return check_same_cluster(host);
}

}  // namespace

HostFiles CheckedHost::lacking(const HostFiles& files) const {
  HostFiles lacked;
  for (const auto& [path, file] : files) {
    const auto digest = survey.digests.find(path);
    if (file.is_directory ||
        (digest != survey.digests.end() && digest->second == digest_of_content(file.content)))
      continue;
    lacked.emplace(path, file);
    for (std::filesystem::path above{path}; above.has_parent_path();) {
      above = above.parent_path();
      if (const auto directory = files.find(above); directory != files.end())
        lacked.insert(*directory);
    }
  }
  // A new host also needs the directories that are still empty.
  for (const auto& entry : files) {
    if (entry.second.is_directory && !survey.digests.contains(service_file)) lacked.insert(entry);
  }
  return lacked;
}

HostFiles CheckedHost::lacking() const {
  HostFiles lacked = lacking(support);
  lacked.merge(lacking(document));
  return lacked;
}

Words CheckedHost::nodes_with(bool NodeFacts::*fact, bool value) const {
  Words names;
  for (const std::string& name : nodes) {
    const auto node = survey.nodes.find(name);
    if (node != survey.nodes.end() && node->second.*fact == value) names.push_back(name);
  }
  return names;
}

Result<std::vector<CheckedHost>> check_hosts(std::vector<ClusterHost> hosts, bool may_skip) {
  std::vector<CheckedHost> checked;
  Error unfit{ErrorCode::Unavailable, ""};
  std::string skipping;
  for (ClusterHost& each : hosts) {
    CheckedHost& host = checked.emplace_back(CheckedHost{std::move(each)});
    const Status fit = check_one_host(host);
    if (fit) continue;
    unfit.message += "\n  " + fit.error().message;
    if (fit.error().code != ErrorCode::Unavailable) {
      unfit.code = fit.error().code;
    } else if (may_skip) {
      skipping += fmt::format(" --without {}", fmt::join(host.nodes, " --without "));
    }
  }
  if (unfit.message.empty()) return checked;
  unfit.message.insert(0, "nothing was changed, because of these hosts:");
  const auto has_data = [](const CheckedHost& host) { return host.has_data(); };
  if (!skipping.empty() && std::ranges::any_of(checked, has_data))
    unfit.message += "\nTo leave out a host that has run before and is down, add" + skipping;
  return unfit;
}

std::string describe_files(const HostFiles& files, const Words& nodes) {
  Words parts;
  std::map<std::string, std::size_t> counts;
  for (const auto& [path, file] : files) {
    if (file.is_directory) continue;
    std::size_t end = std::string::npos;
    for (const std::string& node : nodes) {
      const std::size_t at = path.find('/' + node + '/');
      if (at != std::string::npos) end = at + 1 + node.size();
    }
    if (end == std::string::npos) {
      parts.push_back(path);
    } else {
      ++counts[path.substr(0, end)];
    }
  }
  for (const auto& [folder, count] : counts)
    parts.push_back(quantity(count, "file") + " in " + folder);
  return printable(fmt::format("{}", fmt::join(parts, ", ")));
}

}  // namespace parley::ssh
