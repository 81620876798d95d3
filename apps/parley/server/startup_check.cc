// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/server/startup_check.h"

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <string>

#include "apps/control/code/code_record.h"
#include "apps/control/code/frozen_marker.h"
#include "apps/control/revision/electorate.h"
#include "apps/host/frontend/client_ports.h"
#include "apps/host/keys/certificate_files.h"
#include "apps/host/keys/key_epochs.h"
#include "apps/host/keys/list_keys.h"
#include "apps/host/keys/load_keys.h"
#include "apps/host/keys/proof_keys.h"
#include "apps/host/startup/change_checks.h"
#include "apps/host/startup/local_nodes.h"
#include "apps/host/storage/local_record.h"
#include "apps/host/storage/stores.h"
#include "apps/host/storage/trace_writer.h"

namespace parley {
namespace {

/// The directory must be writable, or else the nearest ancestor that exists.
Status check_writable(const std::string& key, const std::filesystem::path& directory) {
  std::error_code ignored;
  std::filesystem::path existing = std::filesystem::absolute(directory, ignored);
  while (!std::filesystem::exists(existing, ignored) && existing.has_relative_path()) {
    existing = existing.parent_path();
  }
  if (!std::filesystem::is_directory(existing, ignored)) {
    return Error{ErrorCode::Configuration, key + ": " + existing.string() + " is not a directory"};
  }
  if (::access(existing.c_str(), W_OK | X_OK) == 0) return {};
  return Error{ErrorCode::Configuration, key + ": this user cannot write to " + existing.string()};
}

/// Whether every key that cannot be used is simply absent, and at least one is.
bool only_lacks_keys(const OpenedDeployment& opened, PrincipalId node) {
  bool lacks = false;
  for (const ListedKey& key : list_keys(opened.deployment, *opened.catalogue, node)) {
    if (key.problem.empty()) continue;
    std::error_code ignored;
    if (std::filesystem::exists(std::filesystem::symlink_status(key.file, ignored))) return false;
    lacks = true;
  }
  return lacks;
}

Status check_node_data(const OpenedDeployment& opened, const Tables& tables, PrincipalId node) {
  const Deployment& deployment = tables.deployment;
  const FilePath directory =
      local_file(deployment.data_dir) / deployment.principals[node.value].name;
  if (Status own = check_directory(directory, cluster_record(tables, node)); !own) return own;
  for (const ObjectEntry& object : deployment.objects) {
    // Only the application knows the version of its class.
    if (opened.catalogue->object(object.object.name) == nullptr ||
        is_marked_frozen(directory, object.storage_name()))
      continue;
    if (Status same = check_recorded_code(directory, tables, object); !same) return same;
  }
  return {};
}

Status check_local_node(const OpenedDeployment& opened, const Tables& tables, PrincipalId node,
                        bool generates_keys) {
  const Deployment& deployment = tables.deployment;
  const PrincipalEntry& principal = deployment.principals[node.value];
  const auto directory = std::filesystem::path{deployment.data_dir} / principal.name;
  if (Status data = check_writable("[deployment] data_dir", directory); !data) return data;
  if (!deployment.trace.file.empty()) {
    const std::filesystem::path file = trace_path(deployment.trace.file, principal.name);
    if (Status trace = check_writable("[trace] file", file.parent_path() / "."); !trace) {
      return trace;
    }
  }
  if (Status live = check_epoch_not_retired(deployment, node); !live) return live;
  if (!generates_keys || !only_lacks_keys(opened, node)) {
    if (const auto keys = load_keys(tables, node, deployment.data_dir); !keys) return keys.error();
  }
  if (!generates_keys || !deployment.tls.ca_file.empty() || has_certificate(deployment, node)) {
    if (const Result<LinkTls> tls = load_link_tls(deployment, node); !tls) return tls.error();
  }
  if (Status own = check_node_data(opened, tables, node); !own) return own;
  return check_proof_keys(deployment, node);
}

}  // namespace

Status check_startup(const OpenedDeployment& opened, const StartupCheck& check) {
  const auto made = opened.tables_to_inspect();
  if (!made) return made.error();
  const Tables& tables = **made;
  if (Status opens = check_stores_and_ports(tables, check.local_nodes); !opens) return opens;
  if (check.local_nodes.empty())
    return check_client_ports(tables, revision::present_nodes(tables.deployment).members());
  for (const PrincipalId node : check.local_nodes) {
    if (Status local = check_local_node(opened, tables, node, check.generates_keys); !local) {
      return local;
    }
  }
  return {};
}

bool fits_data(const OpenedDeployment& opened, const std::vector<std::string>& nodes) {
  const auto tables = opened.tables_to_inspect();
  const auto listed = chosen_nodes(opened.deployment, nodes);
  return tables && listed && std::ranges::all_of(*listed, [&](PrincipalId node) {
           return check_node_data(opened, **tables, node).ok();
         });
}

std::vector<std::string> startup_warnings(const OpenedDeployment& opened,
                                          std::span<const PrincipalId> local_nodes) {
  const Deployment& deployment = opened.deployment;
  std::vector<std::string> warnings;
  if (std::string quota = opened.quota_warning(local_nodes); !quota.empty())
    warnings.push_back(std::move(quota));
  for (const PrincipalId node : local_nodes) {
    const PrincipalEntry& principal = deployment.principals[node.value];
    if (principal.listen.empty() || check_own_address(principal, "address", principal.address))
      continue;
    warnings.push_back(principal.name + " is advertised at " + principal.address +
                       ", which is not an address of this machine; unless that port is forwarded " +
                       "here, this is the wrong machine for " + principal.name);
  }
  struct stat data {};
  if (::stat(deployment.data_dir.c_str(), &data) == 0 && ::geteuid() == 0 && data.st_uid != 0) {
    warnings.push_back(
        "root can read files that the node's user cannot; repeat this check as the " +
        std::string{"owner of "} + deployment.data_dir);
  }
  return warnings;
}

}  // namespace parley
