// SPDX-License-Identifier: Apache-2.0
#include "apps/host/keys/earlier_nodes.h"

#include <fstream>
#include <iterator>
#include <set>

#include "apps/host/keys/key_file.h"
#include "apps/host/keys/key_plan.h"

namespace parley {
namespace {

std::filesystem::path earlier_nodes_file(const Deployment& deployment, PrincipalId node) {
  return keys_directory(deployment) / deployment.principals[node.value].name / "joins";
}

}  // namespace

PrincipalSet existing_nodes(const Deployment& deployment) {
  PrincipalSet nodes;
  std::set<std::string> files;
  for (PrincipalId node{0}; node.value < deployment.principals.size(); ++node.value) {
    std::error_code error;
    // A single node needs no keys.
    if (std::filesystem::exists(std::filesystem::path{deployment.data_dir} /
                                    deployment.principals[node.value].name / "cluster.toml",
                                error))
      nodes.insert(node);
    std::filesystem::recursive_directory_iterator entry{
        earlier_nodes_file(deployment, node).parent_path(), error};
    for (; !error && entry != std::filesystem::end(entry); entry.increment(error)) {
      nodes.insert(node);
      files.insert(entry->path().filename());
    }
  }
  for (PrincipalId node{0}; node.value < deployment.principals.size(); ++node.value) {
    if (files.contains(pair_secret_file(deployment, node)) ||
        files.contains(public_key_file(deployment, node)))
      nodes.insert(node);
  }
  return nodes;
}

Status record_earlier_nodes(const Deployment& deployment, const PrincipalSet& earlier) {
  std::string names;
  earlier.for_each(
      [&](PrincipalId node) { names += deployment.principals[node.value].name + '\n'; });
  for (PrincipalId node{0}; !names.empty() && node.value < deployment.principals.size();
       ++node.value) {
    const std::filesystem::path file = earlier_nodes_file(deployment, node);
    if (std::error_code error;
        earlier.contains(node) || !std::filesystem::is_directory(file.parent_path(), error))
      continue;
    if (Status written = write_private_file(file, names); !written) return written;
  }
  return {};
}

std::vector<std::string> earlier_nodes_of(const Deployment& deployment, PrincipalId node) {
  std::ifstream in{earlier_nodes_file(deployment, node)};
  return {std::istream_iterator<std::string>{in}, {}};
}

std::vector<std::string> keyed_nodes_of(const Deployment& deployment,
                                        const std::vector<PrincipalId>& nodes) {
  constexpr std::string_view pair_prefix = "pair_";
  std::set<std::string> names;
  for (const PrincipalId node : nodes) {
    std::error_code error;
    std::filesystem::recursive_directory_iterator entry{
        earlier_nodes_file(deployment, node).parent_path(), error};
    for (; !error && entry != std::filesystem::end(entry); entry.increment(error)) {
      const std::string stem = entry->path().stem();
      if (entry->path().extension() == ".public") names.insert(stem);
      if (entry->path().extension() == ".secret" && stem.starts_with(pair_prefix))
        names.insert(stem.substr(pair_prefix.size()));
    }
  }
  return {names.begin(), names.end()};
}

}  // namespace parley
