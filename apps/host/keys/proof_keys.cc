// SPDX-License-Identifier: Apache-2.0
#include "apps/host/keys/proof_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>

#include "apps/host/keys/key_epochs.h"
#include "apps/host/keys/key_plan.h"
#include "apps/host/os/replace_file.h"
#include "core/base/digest.h"

namespace parley {
namespace {

std::filesystem::path proof_keys_file(const Deployment& deployment, PrincipalId node) {
  return std::filesystem::path{deployment.data_dir} / deployment.principals[node.value].name /
         "proofs";
}

std::string proof_key_line(const ProofKey& key) {
  return fmt::format("{} {}", key.mechanism, key.epoch);
}

/// Why the node would not accept the key; empty if it would.
std::string why_dropped(const Deployment& deployment, PrincipalId node, const ProofKey& key) {
  const auto names_it = [&](const AuthenticationRule& rule) {
    return std::ranges::contains(rule.mechanisms, key.mechanism, &PluginUse::name);
  };
  if (std::ranges::none_of(deployment.non_repudiation, names_it)) {
    return "which [[non_repudiation]] no longer accepts; keep it after the new mechanism";
  }
  KeyFolder folder = key_folder(deployment, key.mechanism, node);
  if (key.epoch == folder.epoch || std::ranges::contains(other_key_epochs(folder), key.epoch))
    return {};
  folder.epoch = key.epoch;
  if (is_retired(folder)) return {};
  return fmt::format(
      "whose key epoch {} would no longer be accepted; keep {} and a [keys] epoch of at most {}",
      key.epoch, folder.path().string(), key.epoch + 1);
}

}  // namespace

std::set<ProofKey> read_proof_keys(const Deployment& deployment, PrincipalId node) {
  std::ifstream file{proof_keys_file(deployment, node)};
  std::set<ProofKey> keys;
  std::uint64_t checksum = 0;
  for (ProofKey key; file >> key.mechanism >> key.epoch >> checksum;) {
    if (checksum == fingerprint(view_of(proof_key_line(key)))) keys.insert(key);
  }
  return keys;
}

Status write_proof_keys(const Deployment& deployment, PrincipalId node,
                        const std::set<ProofKey>& keys) {
  std::string text;
  for (const ProofKey& key : keys) {
    const std::string line = proof_key_line(key);
    text += fmt::format("{} {}\n", line, fingerprint(view_of(line)));
  }
  return replace_file(proof_keys_file(deployment, node), view_of(text));
}

Status check_proof_keys(const Deployment& deployment, PrincipalId node) {
  for (const ProofKey& key : read_proof_keys(deployment, node)) {
    const std::string why = why_dropped(deployment, node, key);
    if (why.empty()) continue;
    return Error{ErrorCode::Configuration,
                 fmt::format("{}: the stored proofs are signed with '{}', {}. To replace the "
                             "proofs, {}. To give them up, remove that file",
                             proof_keys_file(deployment, node).string(), key.mechanism, why,
                             proof_renewal_advice)};
  }
  return {};
}

}  // namespace parley
