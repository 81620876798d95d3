// SPDX-License-Identifier: Apache-2.0
#include "apps/host/keys/key_bundle.h"

#include <fmt/format.h>

#include <fstream>
#include <iterator>
#include <optional>

#include "apps/host/keys/certificate_files.h"
#include "apps/host/keys/key_file.h"
#include "apps/host/keys/key_plan.h"
#include "apps/host/keys/list_keys.h"
#include "apps/host/os/replace_file.h"
#include "apps/service/resp_settings.h"

namespace parley {
namespace {

class Bundle {
 public:
  explicit Bundle(const std::filesystem::path& file) : base_(full_path(file).parent_path()) {}

  /// The path from the folder of the deployment file; nullopt if it is outside that folder.
  std::optional<std::filesystem::path> inside(const std::filesystem::path& path) const {
    if (path.empty()) return std::nullopt;
    std::filesystem::path relative = full_path(path).lexically_relative(base_);
    if (!relative.has_filename()) relative = relative.parent_path();
    if (relative.empty() || *relative.begin() == "..") return std::nullopt;
    return relative;
  }

  /// These skip whatever is outside the folder.
  void add_directory(const std::filesystem::path& path, unsigned mode, const char* owner) {
    const std::optional<std::filesystem::path> name = inside(path);
    if (name && *name != ".")
      entries_[*name] = {.is_directory = true, .mode = mode, .owner = owner};
  }

  void add_file(const std::filesystem::path& path, KeyPrivacy privacy, const char* owner) {
    const std::optional<std::filesystem::path> name = inside(path);
    if (!name) return;
    std::ifstream in{path, std::ios::binary};
    std::error_code error;
    if (!in || !std::filesystem::is_regular_file(path, error)) return fail(path, "cannot be read");
    entries_[*name] = {.mode = privacy == KeyPrivacy::Secret ? 0600U : 0644U,
                       .owner = owner,
                       .content = {std::istreambuf_iterator<char>{in}, {}}};
  }

  void add_key_folder(const std::filesystem::path& folder) {
    std::error_code error;
    if (!std::filesystem::exists(folder, error)) return;  // The node needs no keys.
    add_directory(folder.parent_path(), 0700, "parley");
    add_directory(folder, 0700, "parley");
    std::filesystem::recursive_directory_iterator entry{folder, error};
    for (; !error && entry != std::filesystem::end(entry); entry.increment(error)) {
      const std::filesystem::path& path = entry->path();
      if (entry->is_directory(error)) {
        add_directory(path, 0700, "parley");
      } else if (!path.filename().string().starts_with(".new_")) {
        add_file(path, KeyPrivacy::Secret, "parley");
      }
    }
    if (error) fail(folder, error.message());
  }

  Result<BundleEntries> take_entries() {
    if (!status_) return status_.error();
    return std::move(entries_);
  }

 private:
  static std::filesystem::path full_path(const std::filesystem::path& path) {
    std::error_code error;
    return std::filesystem::absolute(path, error).lexically_normal();
  }

  void fail(const std::filesystem::path& path, const std::string& why) {
    if (status_) status_ = Error{ErrorCode::Io, path.string() + ": " + why};
  }

  std::filesystem::path base_;
  BundleEntries entries_;
  Status status_;
};

}  // namespace

Status check_bundled_keys(const Deployment& deployment, const Catalogue& catalogue,
                          PrincipalId node, bool with_certificate) {
  for (const ListedKey& key : list_keys(deployment, catalogue, node)) {
    if (key.problem.empty() || (key.mechanism == "tls" && !with_certificate)) continue;
    if (key.problem != "missing") return Error{ErrorCode::Configuration, key.problem};
    return Error{ErrorCode::Configuration,
                 key.file.string() + " is missing; run `parley keys gen " +
                     deployment_file_word(deployment) + "` where the other keys were made"};
  }
  if (!with_certificate) return {};
  const Result<LinkTls> tls = load_link_tls(deployment, node);
  return tls ? Status{} : tls.error();
}

Result<BundleEntries> key_bundle_entries(const Deployment& deployment,
                                         const std::filesystem::path& file, PrincipalId node) {
  const PrincipalEntry& principal = deployment.principals[node.value];
  const std::filesystem::path keys = keys_directory(deployment);
  Bundle bundle{file};
  if (!bundle.inside(keys)) {
    return Error{ErrorCode::Configuration, "expected the key directory inside the folder of " +
                                               file.string() + ", found it at " + keys.string() +
                                               "; set [keys] directory = \"keys\", or " + "copy " +
                                               (keys / principal.name).string() + " yourself"};
  }
  bundle.add_file(file, KeyPrivacy::Public, "root");
  for (const std::string& plugins : deployment.plugin_directories) {
    bundle.add_directory(plugins, 0755, "root");
  }
  bundle.add_key_folder(keys / principal.name);
  if (needs_certificate(deployment, node)) {
    const CertificatePaths paths = certificate_paths(deployment, node);
    bundle.add_file(paths.authorities, KeyPrivacy::Public, "parley");
    bundle.add_file(paths.certificate, KeyPrivacy::Public, "parley");
    bundle.add_file(paths.key, KeyPrivacy::Secret, "parley");
  }
  bundle.add_file(resp_of(deployment).auth_file, KeyPrivacy::Secret, "parley");
  bundle.add_file(resp_of(deployment).tls_certificate_file, KeyPrivacy::Public, "parley");
  bundle.add_file(resp_of(deployment).tls_key_file, KeyPrivacy::Secret, "parley");
  for (const FrontendEntry& entry : frontends_of(deployment).entries) {
    bundle.add_file(entry.auth_file, KeyPrivacy::Secret, "parley");
    bundle.add_file(entry.tls.certificate, KeyPrivacy::Public, "parley");
    bundle.add_file(entry.tls.key, KeyPrivacy::Secret, "parley");
    bundle.add_file(entry.tls.client_ca, KeyPrivacy::Public, "parley");
  }
  return bundle.take_entries();
}

Result<std::filesystem::path> write_key_bundle(const Deployment& deployment,
                                               const std::filesystem::path& file, PrincipalId node,
                                               const std::filesystem::path& directory,
                                               const std::string* text) {
  Result<BundleEntries> entries = key_bundle_entries(deployment, file, node);
  if (!entries) return entries.error();
  if (text != nullptr) (*entries)[file.filename()].content = *text;
  std::string archive;
  for (const auto& [name, entry] : *entries) {
    if (!append_tar_entry(archive, name, entry))
      return Error{ErrorCode::Io, name.string() + ": the path is too long for a bundle"};
  }
  archive = finish_tar(std::move(archive));
  if (Status made = make_directory_durably(directory); !made) return made.error();
  std::filesystem::path path = directory / (deployment.principals[node.value].name + ".tar");
  if (Status written = write_private_file(path, archive); !written) return written.error();
  return path;
}

}  // namespace parley
