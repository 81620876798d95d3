// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/ssh/host_folder.h"

#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <cstring>

#include "apps/host/deployment/text_file.h"
#include "apps/host/os/durable_file.h"
#include "apps/host/os/owned_fd.h"
#include "apps/host/os/replace_file.h"
#include "apps/host/os/write_all.h"
#include "core/base/digest.h"
#include "core/loader/sha256.h"

namespace parley::ssh {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view stage_prefix = ".proposal_";
/// A command that was interrupted leaves its proposal behind. A younger one may still be in use.
constexpr std::chrono::hours stage_lifetime{24};

Error write_failure(const fs::path& path, int error) {
  return {ErrorCode::Io, path.string() + ": cannot be written: " + std::strerror(error)};
}

Status check_paths_stay_inside(const HostFiles& files) {
  for (const auto& [name, file] : files) {
    const fs::path path{name};
    if (!name.empty() && path.is_relative() && !std::ranges::contains(path, "..")) continue;
    return Error{ErrorCode::Configuration, "expected a path inside the folder, found " + name};
  }
  return {};
}

/// As with a bundle, a file stays with the present user if the host does not know its owner.
Status set_owner_and_mode(int fd, const fs::path& path, const HostFile& file) {
  const passwd* const owner = ::geteuid() == 0 ? ::getpwnam(file.owner.c_str()) : nullptr;
  if ((owner != nullptr && ::fchown(fd, owner->pw_uid, owner->pw_gid) != 0) ||
      ::fchmod(fd, file.mode & 0777U) != 0)
    return write_failure(path, errno);
  return {};
}

Status install_directory(const fs::path& path, const HostFile& file) {
  if (Status made = make_directory_durably(path); !made) return made;
  const OwnedFd fd{::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)};
  if (fd.get() >= 0) return set_owner_and_mode(fd.get(), path, file);
  // Whoever has made it a link also manages its target.
  const int error = errno;
  std::error_code ignored;
  return fs::is_symlink(path, ignored) ? Status{} : write_failure(path, error);
}

Status install_file(const fs::path& path, const HostFile& file) {
  if (Status made = make_directory_durably(path.parent_path()); !made) return made;
  std::string aside = path.parent_path() / ".new_XXXXXX";
  const OwnedFd fd{::mkostemp(aside.data(), O_CLOEXEC)};
  if (fd.get() < 0) return write_failure(path, errno);
  const int error = write_all(fd.get(), file.content);
  Status done = error == 0 ? set_owner_and_mode(fd.get(), path, file) : write_failure(path, error);
  if (done) done = commit_file(fd.get(), aside, path);
  if (!done) ::unlink(aside.c_str());
  return done;
}

/// Gives `copy` a link to each entry of `original` that it lacks, at every depth that it has.
Status link_other_entries(const fs::path& original, const fs::path& copy) {
  std::error_code error;
  if (!fs::is_directory(original, error)) return {};
  for (fs::directory_iterator entry{original, error}; !error && entry != fs::end(entry);) {
    const fs::path own = copy / entry->path().filename();
    std::error_code ignored;
    if (fs::is_directory(own, ignored)) {
      if (Status linked = link_other_entries(entry->path(), own); !linked) return linked;
    } else if (!fs::exists(own, ignored) && !own.filename().string().starts_with(stage_prefix)) {
      fs::create_symlink(entry->path(), own, error);
    }
    if (!error) entry.increment(error);
  }
  return error ? write_failure(copy, error.value()) : Status{};
}

void remove_abandoned_stages(const fs::path& folder) {
  std::error_code error;
  for (fs::directory_iterator entry{folder, error}; !error && entry != fs::end(entry);
       entry.increment(error)) {
    std::error_code ignored;
    if (entry->path().filename().string().starts_with(stage_prefix) &&
        entry->last_write_time(ignored) < fs::file_time_type::clock::now() - stage_lifetime)
      fs::remove_all(entry->path(), ignored);
  }
}

}  // namespace

std::string digest_of_content(std::string_view content) {
  return to_hex(sha256(view_of(content)).bytes);
}

Result<std::string> read_whole_file(const fs::path& file) {
  std::error_code error;
  const std::uintmax_t size = fs::file_size(file, error);
  Result<std::string> content =
      error ? Error{ErrorCode::Io, error.message()} : read_text_file(file, size);
  if (content && content->size() == size) return content;
  return Error{ErrorCode::Io, file.string() + ": cannot be read: " +
                                  (content ? "it is being written" : content.error().message)};
}

Status install_files(const fs::path& folder, const HostFiles& files) {
  if (Status inside = check_paths_stay_inside(files); !inside) return inside;
  ::umask(022);  // The service must be able to enter the directories that no entry describes.
  for (const auto& [name, file] : files) {
    if (name == service_file) continue;
    Status done = (file.is_directory ? install_directory : install_file)(folder / name, file);
    if (!done) return done;
  }
  const auto last = files.find(service_file);
  return last == files.end() ? Status{} : install_file(folder / service_file, last->second);
}

Result<std::string> stage_files(const fs::path& folder, const HostFiles& files) {
  remove_abandoned_stages(folder);
  std::string stage = folder / (std::string{stage_prefix} + "XXXXXX");
  if (::mkdtemp(stage.data()) == nullptr) return write_failure(folder, errno);
  Status done = install_files(stage, files);
  if (done) done = link_other_entries(folder, stage);
  if (done) return fs::path{stage}.filename().string();
  std::error_code ignored;
  fs::remove_all(stage, ignored);
  return done.error();
}

Result<std::string> unstage_files(const fs::path& folder, const std::string& name) {
  if (!name.starts_with(stage_prefix) || name.contains('/'))
    return Error{ErrorCode::Configuration, "expected the name of a proposal, found " + name};
  Result<std::string> text = read_whole_file(folder / name / service_file);
  std::error_code ignored;
  fs::remove_all(folder / name, ignored);
  return text;
}

}  // namespace parley::ssh
