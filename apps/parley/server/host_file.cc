// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/server/host_file.h"

#include <fmt/format.h>

#include <climits>

#include "apps/control/start/first_contact.h"
#include "apps/host/deployment/address.h"
#include "apps/host/deployment/text_file.h"
#include "apps/host/deployment/toml_editor.h"
#include "apps/host/keys/key_bundle.h"
#include "apps/host/keys/key_epochs.h"
#include "apps/host/keys/key_file.h"
#include "apps/host/keys/key_plan.h"
#include "apps/host/os/replace_file.h"
#include "apps/host/revision/base_comment.h"
#include "apps/host/revision/founding_key.h"
#include "apps/host/startup/revision_reader.h"
#include "apps/parley/server/local_store.h"
#include "apps/parley/server/starter_deployment.h"
#include "apps/text/json_writer.h"

namespace parley {
namespace {

std::filesystem::path data_dir_record(const Deployment& deployment, PrincipalId node) {
  return keys_directory(deployment) / deployment.principals[node.value].name / "data_dir";
}

/// The service may not write beside its deployment file. A node that has its data here is known to
/// run in another way.
void warn_of_relative_data_dir(const Deployment& deployment, const std::string& text,
                               const PrincipalEntry& node) {
  const TomlEditor editor{text};
  const TomlValue* const path = editor.find({"deployment", "data_dir"});
  if (path == nullptr || path->text.find_first_of("/~$") == 0 || has_loopback_host(node.address) ||
      has_data_here(deployment, node.name))
    return;
  fmt::print(stderr,
             "warning: the bundle of {} has the relative data_dir {}, but the systemd service may "
             "write only to {}\n",
             node.name, json_quoted(path->text), starter_data_directory);
}

bool has_next_key_epoch(const Deployment& deployment) {
  for (const std::string& mechanism : mechanism_names(deployment)) {
    for (PrincipalId node{0}; node.value < deployment.principals.size(); ++node.value) {
      const auto epochs = epochs_beside(key_folder(deployment, mechanism, node));
      if (!epochs.empty() && epochs.back() > deployment.key_epoch) return true;
    }
  }
  return false;
}

}  // namespace

Status record_host_data_dir(const Deployment& deployment, PrincipalId node,
                            const std::optional<std::string>& data_dir) {
  const std::filesystem::path record = data_dir_record(deployment, node);
  std::error_code error;
  if (!data_dir) {
    std::filesystem::remove(record, error);  // An earlier attempt may have written it.
    return error ? Error{ErrorCode::Io, record.string() + ": " + error.message()} : Status{};
  }
  // A node that needs no keys has no folder yet.
  for (const std::filesystem::path& folder : {keys_directory(deployment), record.parent_path()}) {
    if (std::filesystem::exists(folder, error)) continue;
    if (Status made = make_directory_durably(folder); !made) return made;
    std::filesystem::permissions(folder, std::filesystem::perms::owner_all, error);
    if (error) return Error{ErrorCode::Io, folder.string() + ": " + error.message()};
  }
  return write_private_file(record, *data_dir + '\n');
}

Result<std::optional<std::string>> recorded_host_data_dir(const Deployment& deployment,
                                                          PrincipalId node) {
  const std::filesystem::path record = data_dir_record(deployment, node);
  if (std::error_code error; !std::filesystem::exists(record, error) && !error)
    return std::optional<std::string>{};
  const Result<std::string> line = read_text_file(record, PATH_MAX);
  if (!line) return Error{ErrorCode::Io, record.string() + ": " + line.error().message};
  const std::string data_dir = line->substr(0, line->find_last_not_of("\r\n") + 1);
  if (data_dir.empty() || line->size() > PATH_MAX || data_dir.contains('\n'))
    return Error{ErrorCode::Configuration, record.string() + ": expected one line with a path"};
  return std::optional{data_dir};
}

std::string relative_key_directory(const Deployment& deployment,
                                   const std::filesystem::path& file) {
  return std::filesystem::absolute(keys_directory(deployment))
      .lexically_normal()
      .lexically_relative(std::filesystem::absolute(file).lexically_normal().parent_path());
}

Result<std::string> text_for_host(const Deployment& deployment, const std::filesystem::path& file,
                                  const std::string& text, PrincipalId node) {
  const Result<std::optional<std::string>> recorded = recorded_host_data_dir(deployment, node);
  if (!recorded) return recorded.error();
  const std::optional<std::string>& data_dir = *recorded;
  if (!data_dir) return text;
  TomlEditor editor{text};
  editor.set({"deployment", "data_dir"}, json_quoted(*data_dir));
  // By default the keys are in the data directory, but the bundle keeps them beside the file.
  editor.set({"keys", "directory"}, json_quoted(relative_key_directory(deployment, file)));
  return editor.result();
}

bool knows_cluster_here(const Deployment& deployment) {
  return std::ranges::any_of(node_directories(deployment, {}), knows_cluster);
}

std::string sign_of_cluster(const Deployment& deployment, const std::string& text) {
  if (knows_cluster_here(deployment)) return "this machine has data of the cluster";
  if (const auto base = revision::base_of(text); base && base->has_value())
    return "the file names a base revision of the cluster";
  return has_next_key_epoch(deployment) ? "the cluster's keys are being rotated" : "";
}

void warn_of_added_founding_key(const std::string& before, const std::string& after) {
  if (revision::without_founding(before) != before || revision::without_founding(after) == after)
    return;
  fmt::print(stderr,
             "warning: a host that runs an earlier release cannot read the added key `founding`; "
             "upgrade it before it gets this file\n");
}

Result<std::filesystem::path> write_host_bundle(const Deployment& deployment,
                                                const std::filesystem::path& file,
                                                const std::string& text, PrincipalId node,
                                                const std::filesystem::path& directory) {
  const Result<std::string> own = text_for_host(deployment, file, text, node);
  if (!own) return own.error();
  warn_of_relative_data_dir(deployment, *own, deployment.principals[node.value]);
  return write_key_bundle(deployment, file, node, directory, &*own);
}

}  // namespace parley
