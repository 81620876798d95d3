// SPDX-License-Identifier: Apache-2.0
#include "apps/host/revision/followed_file.h"

#include <sstream>

#include "apps/host/deployment/plugin_schemas.h"
#include "apps/host/deployment/secret_file.h"
#include "apps/host/deployment/text_file.h"
#include "apps/host/keys/secrets.h"
#include "apps/service/resp_settings.h"
#include "core/loader/loader.h"
#include "core/loader/sha256.h"

namespace parley::revision {
namespace {

/// A file with a problem is also read again at intervals, because a plugin or source may arrive.
constexpr std::uint64_t polls_per_reread = 10;

void read_apply_options(FollowedFile& followed) {
  std::istringstream lines{followed.files.text};
  for (std::string line; std::getline(lines, line) && line.starts_with('#');) {
    std::istringstream words{line.substr(1)};
    std::string option;
    std::string name;
    if (!(words >> option >> name)) continue;
    if (option == "--delete") followed.deletes.push_back(name);
    if (option == "--without") followed.without.push_back(name);
  }
}

std::uint64_t digest_of_followed(const FollowedFile& followed) {
  const Digest content = sha256(encode_fields(followed.files));
  const std::string_view salt = text_of(ByteView{content.bytes});
  const std::string verifier =
      followed.password.empty() ? "" : make_password_verifier(followed.password, salt);
  // The highest bit keeps it apart from 0 and the terminating mark.
  return fingerprint(view_of(std::string{salt} + verifier)) | std::uint64_t{1} << 63;
}

bool holds_text(const Result<std::string>& read, const std::string& text) {
  return read && *read == text;
}

}  // namespace

bool FileWatcher::has_changed() const {
  const auto is_same = [](const auto& source) {
    return holds_text(read_used_file(source.first), source.second);
  };
  return !holds_text(read_text_file(file_, limits::toml_size_max), latest_->files.text) ||
         !holds_text(read_password_file(password_file_), latest_->password) ||
         !std::ranges::all_of(sources_, is_same);
}

void FileWatcher::read_sources_and_password(FollowedFile& followed) {
  const ReadSourceFile record = followed.files.recorder(file_);
  const auto read_source = [&](const std::string& name) {
    Result<std::string> source = record(name);
    if (source) sources_[name] = *source;
    return source;
  };
  const PluginScan scan = scan_plugins(plugin_directories(
      directories_.empty() ? configured_plugin_directories(file_) : directories_));
  const DeploymentReading reading =
      read_deployment(SourceText{file_.string(), followed.files.text}, schemas_of(scan),
                      {.check_secrets = false, .read_source = read_source});
  if (!reading.ok()) {
    followed.problem = reading.report();
    return;
  }
  const std::string& file = resp_of(*reading.deployment).auth_file;
  if (const Result<std::string> password = read_password_file(file)) {
    password_file_ = file;
    followed.password = *password;
  } else {
    followed.problem = password.error().message;
  }
}

std::shared_ptr<const FollowedFile> FileWatcher::poll() {
  if (latest_ != nullptr && !has_changed() &&
      (latest_->problem.empty() || ++polls_ % polls_per_reread != 0))
    return nullptr;
  sources_.clear();
  password_file_.clear();
  FollowedFile followed;
  if (const Result<std::string> text = read_text_file(file_, limits::toml_size_max)) {
    followed.files.text = *text;
    read_apply_options(followed);
    read_sources_and_password(followed);
  } else {
    followed.problem = file_.string() + ": " + text.error().message;
  }
  followed.sha256 = to_hex(ByteView{sha256(view_of(followed.files.text)).bytes});
  followed.digest = digest_of_followed(followed);
  if (latest_ != nullptr && latest_->digest == followed.digest &&
      latest_->problem == followed.problem)
    return nullptr;
  latest_ = std::make_shared<const FollowedFile>(std::move(followed));
  return latest_;
}

}  // namespace parley::revision
