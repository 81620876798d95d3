// SPDX-License-Identifier: Apache-2.0
#include "apps/host/keys/list_keys.h"

#include <cstdlib>

#include "apps/host/keys/certificate_files.h"
#include "apps/host/keys/key_file.h"
#include "apps/host/keys/key_plan.h"
#include "core/base/digest.h"
#include "core/loader/sha256.h"

namespace parley {
namespace {

constexpr std::string_view secret_context = "parley key fingerprint, not the key\n";
constexpr std::size_t fingerprint_bytes = 16;

/// A public key's is its digest; a secret's is that of a one-way derivation in a
/// context of its own, which no mechanism ever uses as a key.
std::string fingerprint_of(ByteView key, KeyPrivacy privacy) {
  Bytes input;
  if (privacy == KeyPrivacy::Secret) {
    const SecretBytes derived{[&] {
      Bytes bytes = to_bytes(secret_context);
      bytes.insert(bytes.end(), key.begin(), key.end());
      return bytes;
    }()};
    input = to_bytes(ByteView{sha256(derived.view()).bytes});
  } else {
    input = to_bytes(key);
  }
  return "sha256:" + to_hex(ByteView{sha256(input).bytes}.first(fingerprint_bytes));
}

/// The number in "epoch_7".
std::uint64_t epoch_of(const std::string& folder) {
  return std::strtoull(folder.c_str() + folder.find('_') + 1, nullptr, 10);
}

class KeyList {
 public:
  explicit KeyList(const Deployment& deployment) : deployment_(deployment) {}

  void add_node(const std::string& mechanism, KeyMaterial material, PrincipalId self) {
    PrincipalSet peers = key_peers(deployment_, mechanism, self);
    if (peers.empty() || material == KeyMaterial::None) return;
    if (material == KeyMaterial::PairSecret) {
      for (const PrincipalId peer : peers.members()) {
        add(mechanism, self, "secret shared with " + deployment_.principals[peer.value].name,
            pair_secret_file(deployment_, peer), KeyPrivacy::Secret);
      }
      return;
    }
    add(mechanism, self, "private key", private_key_file, KeyPrivacy::Secret);
    peers.insert(self);
    for (const PrincipalId owner : peers.members()) {
      add(mechanism, self, "public key of " + deployment_.principals[owner.value].name,
          public_key_file(deployment_, owner), KeyPrivacy::Public);
    }
  }

  void add_certificates(PrincipalId node) {
    for (ListedKey& row : list_certificates(deployment_, node)) keys_.push_back(std::move(row));
  }

  std::vector<ListedKey> take() { return std::move(keys_); }

 private:
  void add(const std::string& mechanism, PrincipalId node, std::string holds,
           const std::string& file, KeyPrivacy privacy) {
    const KeyFolder folder = key_folder(deployment_, mechanism, node);
    ListedKey listed{.node = folder.node,
                     .mechanism = mechanism,
                     .holds = std::move(holds),
                     .file = folder.path() / file,
                     .fingerprint = {},
                     .problem = {}};
    const Result<std::optional<SecretBytes>> key = read_key(folder, file, privacy);
    if (!key) {
      listed.problem = key.error().message;
    } else if (!key->has_value()) {
      listed.problem = "missing";
    } else {
      listed.fingerprint = fingerprint_of((*key)->view(), privacy);
    }
    keys_.push_back(std::move(listed));
  }

  const Deployment& deployment_;
  std::vector<ListedKey> keys_;
};

}  // namespace

std::vector<ListedKey> list_keys(const Deployment& deployment, const Catalogue& catalogue,
                                 std::optional<PrincipalId> node) {
  KeyList list{deployment};
  for (std::uint32_t id = 0; id < deployment.principals.size(); ++id) {
    if ((node && node->value != id) || deployment.principals[id].removed) continue;
    for (const std::string& mechanism : mechanism_names(deployment)) {
      const AuthenticatorFactory* factory = catalogue.authenticator(mechanism);
      if (factory != nullptr) list.add_node(mechanism, factory->key_material(), PrincipalId{id});
    }
    list.add_certificates(PrincipalId{id});
  }
  return list.take();
}

std::set<std::string> secret_fingerprints(const Deployment& deployment, const std::string& node) {
  std::set<std::string> fingerprints;
  std::error_code error;
  std::filesystem::recursive_directory_iterator entry{keys_directory(deployment) / node, error};
  for (; !error && entry != std::filesystem::end(entry); entry.increment(error)) {
    const std::filesystem::path& file = entry->path();
    if (file.extension() != ".secret") continue;
    const std::filesystem::path folder = file.parent_path();
    const Result<std::optional<SecretBytes>> secret =
        read_key({.data_dir = deployment.data_dir,
                  .node = node,
                  .mechanism = folder.parent_path().filename(),
                  .epoch = epoch_of(folder.filename()),
                  .directory = deployment.key_directory},
                 file.filename(), KeyPrivacy::Secret);
    if (secret && secret->has_value()) {
      fingerprints.insert(fingerprint_of((*secret)->view(), KeyPrivacy::Secret));
    }
  }
  return fingerprints;
}

}  // namespace parley
