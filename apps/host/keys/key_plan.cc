// SPDX-License-Identifier: Apache-2.0
#include "apps/host/keys/key_plan.h"

#include <algorithm>

#include "core/kernel/assistants.h"
#include "core/text/text.h"

namespace parley {
namespace {

template <class Visitor>
void for_each_rule(const Deployment& deployment, Visitor&& visit) {
  for (const AuthenticationRule& rule : deployment.authentication) visit(rule);
  for (const AuthenticationRule& rule : deployment.non_repudiation) visit(rule);
}

const std::string& name_of(const Deployment& deployment, PrincipalId id) {
  return deployment.principals[id.value].name;
}

}  // namespace

std::vector<std::string> mechanism_names(const Deployment& deployment) {
  std::vector<std::string> names;
  for_each_rule(deployment, [&](const AuthenticationRule& rule) {
    for (const PluginUse& use : rule.mechanisms) {
      if (std::find(names.begin(), names.end(), use.name) == names.end()) names.push_back(use.name);
    }
  });
  return names;
}

PrincipalSet key_peers(const Deployment& deployment, std::string_view mechanism, PrincipalId self) {
  PrincipalSet peers;
  for_each_rule(deployment, [&](const AuthenticationRule& rule) {
    for (const PluginUse& use : rule.mechanisms) {
      if (use.name != mechanism) continue;
      if (rule.scope.from.contains(self)) peers |= rule.scope.to;
      if (rule.scope.to.contains(self)) peers |= rule.scope.from;
      const PrincipalSet assistants = assistants_of(use);
      const PrincipalSet everyone = rule.scope.from | rule.scope.to | assistants;
      if (everyone.contains(self)) peers |= assistants;
      if (assistants.contains(self)) peers |= everyone;
    }
  });
  peers.erase(self);
  return peers - deployment.removed();
}

std::filesystem::path keys_directory(const Deployment& deployment) {
  if (!deployment.key_directory.empty()) return deployment.key_directory;
  return std::filesystem::path{deployment.data_dir} / "keys";
}

KeyFolder key_folder(const Deployment& deployment, std::string_view mechanism, PrincipalId node) {
  return {deployment.data_dir, name_of(deployment, node), std::string{mechanism},
          deployment.key_epoch, deployment.key_directory};
}

std::string pair_secret_file(const Deployment& deployment, PrincipalId peer) {
  return "pair_" + name_of(deployment, peer) + ".secret";
}

std::string public_key_file(const Deployment& deployment, PrincipalId owner) {
  return name_of(deployment, owner) + ".public";
}

std::string deployment_file_word(const Deployment& deployment) {
  std::string file = "FILE";
  for_each_rule(deployment, [&](const AuthenticationRule& rule) {
    if (!rule.scope.line.file.empty()) file = rule.scope.line.file;
  });
  return shell_word(file);
}

std::string missing_keys_advice(const Deployment& deployment, PrincipalId node) {
  return "generate the keys of all nodes on one machine with `parley keys gen " +
         deployment_file_word(deployment) + "`, and copy the folder " +
         (keys_directory(deployment) / name_of(deployment, node)).string() +
         " from there if that is another machine. Keys that are generated separately on each "
         "machine do not match";
}

}  // namespace parley
