// SPDX-License-Identifier: Apache-2.0
//
// The deployment files that a cluster has over its life, as Parley's commands or a person write
// them.
#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <fstream>

#include "tests/sim/node/changing_cluster.h"
#include "tests/support/temporary_directory.h"

namespace parley::past {

/// No name is used twice, so this also limits how often a cluster can grow.
inline constexpr std::uint32_t machines_count = 9;

inline std::string name_of(PrincipalId node) {
  return 'r' + std::to_string(node.value + 1);
}

inline std::vector<std::string> names_of(const PrincipalSet& nodes) {
  std::vector<std::string> names;
  nodes.for_each([&](PrincipalId node) { names.push_back(name_of(node)); });
  return names;
}

struct Layout {
  int schema = 1;
  std::string founding{};  ///< Empty: the file lacks the key.
  bool has_tls = false;
  std::string backend{};
  bool has_program = false;
  bool has_etcd = false;  ///< A second store, for etcd's clients.
  PrincipalSet nodes{};

  /// Whether nodes that start empty from this file can found a store.
  bool founds() const { return schema == 1 && founding != "never"; }

  /// It stands for the file's content in revisions, so a run does not depend on any path.
  std::string name() const {
    return fmt::format("{}-{}{}-{}{}{}-{}.toml", schema, founding.empty() ? "unset" : founding,
                       has_tls ? "-tls" : "", backend, has_program ? "-program" : "",
                       has_etcd ? "-etcd" : "", fmt::join(names_of(nodes), ""));
  }

  std::string toml() const {
    std::string text =
        fmt::format("schema = {}\n[deployment]\nname = 'kv'\ndata_dir = 'var'\n", schema);
    if (!founding.empty()) text += "founding = '" + founding + "'\n";
    text += "[principals]\n";
    nodes.for_each([&](PrincipalId node) {
      text +=
          fmt::format("{} = {{ address = '127.0.0.1:{}' }}\n", name_of(node), 7101 + node.value);
    });
    if (has_tls) text += "[[link]]\nbetween = '* <-> *'\nkind = 'tls'\n";
    text += fmt::format(
        "[[authentication]]\nbetween = '* <-> *'\nmechanisms = ['ideal']\n"
        "[backup]\ndirectory = 'backup'\ninterval = '1s'\n"
        "[[object]]\nname = 'kv'\ntype = 'kv'\nmembers = '*'\nstore = 'journal'\nbackend = {{ use "
        "= '{}'{} }}\n",
        backend, backend == "chain" && nodes.size() == 1 ? ", members_min = 1" : "");
    if (has_etcd) {
      text += fmt::format(
          "[[object]]\nname = 'meta'\ntype = 'mvcc'\nmembers = '*'\nstore = 'journal'\nbackend = "
          "'{}'\n"
          "[[frontend]]\ntype = 'etcd'\nobject = 'meta'\n",
          backend == "chain" ? "multi_paxos" : backend);
    }
    if (!has_program) return text;
    return text + fmt::format(
                      "[[topology]]\nname = 'rings'\nuse = 'token_ring'\n[[program]]\nname = "
                      "'numbers'\ntopology = 'rings'\nsource = '{}'\n",
                      source_root() + "/apps/examples/gossip_set/gossip_set.pf");
  }
};

/// All runs of a test share it, so that each file is read once.
class Files {
 public:
  /// Returns the name under which the cluster knows the file.
  std::string write(const Layout& layout) {
    if (written_.insert(layout.name()).second)
      std::ofstream{folder_.path() / layout.name()} << layout.toml();
    return layout.name();
  }

  const Simulator& simulator_of(const Layout& first) {
    const std::string name = write(first);
    const SimulateOptions options{.digest = false, .properties = false};
    return *first_.try_emplace(name, (folder_.path() / name).string(), "", options)
                .first->second.simulator;
  }

  ClusterTables::Sources sources_of(const Layout& first) {
    ClusterTables::Sources sources = simulator_of(first).sources();
    sources.documents = {first.name()};
    sources.read = [this](revision::Document document) {
      document.content = (folder_.path() / document.content).string();
      return read_(document);
    };
    for (PrincipalId node{static_cast<std::uint32_t>(first.nodes.size())};
         node.value < machines_count; ++node.value)
      sources.later_nodes.push_back(name_of(node));
    return sources;
  }

 private:
  TemporaryDirectory folder_;
  std::set<std::string> written_;
  revision::DocumentReader read_ = file_document_reader({build_root() + "/plugins"});
  std::map<std::string, SimulatedDeployment> first_;
};

}  // namespace parley::past
