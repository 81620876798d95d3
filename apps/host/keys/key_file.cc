// SPDX-License-Identifier: Apache-2.0
#include "apps/host/keys/key_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>
#include <vector>

#include "apps/host/deployment/secret_file.h"
#include "apps/host/os/replace_file.h"
#include "core/base/digest.h"
#include "core/text/text.h"

namespace parley {

namespace fs = std::filesystem;

void SecretBytes::wipe() {
  if (!bytes_.empty()) explicit_bzero(bytes_.data(), bytes_.size());
}

fs::path KeyFolder::path() const {
  fs::path path = directory.empty() ? data_dir / "keys" : directory;
  if (node.empty()) return path;
  path = path / node / mechanism;
  return epoch == 0 ? path : path / ("epoch_" + std::to_string(epoch));
}

namespace {

constexpr std::size_t pem_size_max = std::size_t{1} << 20;

/// Whether a file lies in the data directory, or at a place that the deployment names.
enum class KeyPlace : std::uint8_t { DataDirectory, Named };

KeyPlace place_of(const KeyFolder& folder) {
  return folder.directory.empty() ? KeyPlace::DataDirectory : KeyPlace::Named;
}

class FileDescriptor {
 public:
  explicit FileDescriptor(int value) : value_(value) {}
  FileDescriptor(FileDescriptor&& other) noexcept : value_(std::exchange(other.value_, -1)) {}
  FileDescriptor& operator=(FileDescriptor&& other) noexcept {
    std::swap(value_, other.value_);
    return *this;
  }
  ~FileDescriptor() {
    if (value_ >= 0) ::close(value_);
  }

  int get() const { return value_; }
  bool valid() const { return value_ >= 0; }

 private:
  int value_;
};

Error system_error(const fs::path& path, int number) {
  return {ErrorCode::Io, path.string() + ": " + std::strerror(number)};
}

Error unfit(const fs::path& path, const std::string& what) {
  return {ErrorCode::Configuration, path.string() + ": " + what};
}

Status check_owner(const fs::path& path, const struct stat& facts) {
  const uid_t self = geteuid();
  if (facts.st_uid == self || facts.st_uid == 0 || self == 0) return {};
  return unfit(path, "expected a file owned by the current user, found one owned by user " +
                         std::to_string(facts.st_uid));
}

Status check_folder(int descriptor, const fs::path& path, mode_t forbidden) {
  struct stat facts {};
  if (fstat(descriptor, &facts) != 0) return system_error(path, errno);
  if (Status owner = check_owner(path, facts); !owner) return owner;
  if ((facts.st_mode & forbidden) != 0) {
    return unfit(path, "this directory holds keys, but other users can access it; run: chmod 700 " +
                           shell_word(path.string()));
  }
  return {};
}

bool is_read_only(int descriptor) {
  struct statvfs facts {};
  return fstatvfs(descriptor, &facts) == 0 && (facts.f_flag & ST_RDONLY) != 0;
}

/// What root creates among the keys of a service user must be readable by that user.
bool inherit_owner(int folder, int created) {
  struct stat facts {};
  if (geteuid() != 0) return true;
  if (fstat(folder, &facts) != 0) return false;
  return facts.st_uid == 0 || ::fchown(created, facts.st_uid, facts.st_gid) == 0;
}

/// The folders from data_dir down, each opened inside the one before and never
/// through a link, so that none can be exchanged on the way.
class FolderWalk {
 public:
  FolderWalk(const KeyFolder& folder, bool make)
      : make_(make), named_(place_of(folder) == KeyPlace::Named), path_(folder.data_dir) {
    parts_ = {{"keys", 022}};
    if (named_) {
      const fs::path root =
          folder.directory.has_filename() ? folder.directory : folder.directory.parent_path();
      path_ = root.has_parent_path() ? root.parent_path() : ".";
      parts_.front().first = root.filename();
    }
    if (folder.node.empty()) return;
    const mode_t forbidden = named_ ? 022 : 077;
    parts_.emplace_back(folder.node, forbidden);
    parts_.emplace_back(folder.mechanism, forbidden);
    if (folder.epoch != 0) parts_.emplace_back("epoch_" + std::to_string(folder.epoch), forbidden);
  }

  /// Invalid descriptor: a folder does not exist.
  Result<FileDescriptor> walk() {
    if (make_) {
      if (Status made = make_directory_durably(path_); !made) return made.error();
    }
    FileDescriptor at{::open(path_.c_str(), O_DIRECTORY | O_RDONLY | O_CLOEXEC)};
    if (!at.valid()) return absent_or_error();
    bool among_keys = false;
    for (const auto& [name, forbidden] : parts_) {
      path_ /= name;
      const bool made = make_ && mkdirat(at.get(), name.c_str(), 0700) == 0;
      if (make_ && !made && errno != EEXIST) return system_error(path_, errno);
      if (make_ && ::fsync(at.get()) != 0) return system_error(path_, errno);
      const int flags = O_DIRECTORY | O_RDONLY | O_CLOEXEC | (named_ ? 0 : O_NOFOLLOW);
      FileDescriptor next{::openat(at.get(), name.c_str(), flags)};
      if (!next.valid()) return absent_or_error();
      if (made && among_keys && !inherit_owner(at.get(), next.get())) {
        return system_error(path_, errno);
      }
      // Kubernetes mounts a Secret read-only, with mode 1777.
      const bool mounted = named_ && is_read_only(next.get());
      Status fit = check_folder(next.get(), path_, mounted ? 0 : forbidden);
      if (!fit) return fit.error();
      among_keys = true;
      at = std::move(next);
    }
    return at;
  }

 private:
  Result<FileDescriptor> absent_or_error() const {
    if (errno == ENOENT) return FileDescriptor{-1};
    if (errno == ELOOP || errno == ENOTDIR) {
      return unfit(path_,
                   "expected a directory, found another type of file; symbolic links are refused");
    }
    return system_error(path_, errno);
  }

  bool make_;
  bool named_;
  fs::path path_;
  std::vector<std::pair<std::string, mode_t>> parts_;
};

Status check_file(int descriptor, const fs::path& path, KeyPrivacy privacy, KeyPlace place) {
  struct stat facts {};
  if (fstat(descriptor, &facts) != 0) return system_error(path, errno);
  if (!S_ISREG(facts.st_mode)) return unfit(path, "expected a regular file");
  if (Status owner = check_owner(path, facts); !owner) return owner;
  const bool secret = privacy == KeyPrivacy::Secret;
  const mode_t forbidden_for_secret =
      place == KeyPlace::Named ? forbidden_secret_permissions(facts.st_uid) : 077;
  if ((facts.st_mode & (secret ? forbidden_for_secret : 022u)) != 0) {
    return unfit(
        path, std::string{secret ? "this file holds a secret, but other users can read or write it"
                                 : "other users can write this key"} +
                  "; run: chmod " + (secret ? "600 " : "644 ") + shell_word(path.string()));
  }
  return {};
}

Result<std::string> read_all(int descriptor, const fs::path& path, std::size_t size_max) {
  std::string text(size_max, '\0');
  std::size_t size = 0;
  while (size < text.size()) {
    const ssize_t count = ::read(descriptor, text.data() + size, text.size() - size);
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return system_error(path, errno);
    if (count == 0) break;
    size += static_cast<std::size_t>(count);
  }
  text.resize(size);
  return text;
}

int hex_value(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

Result<std::optional<SecretBytes>> decode(std::string_view text, const fs::path& path) {
  if (text.ends_with('\n')) text.remove_suffix(1);
  if (text.empty() || text.size() % 2 != 0 || text.size() > 2 * key_size_max) {
    return unfit(path, "expected a key as pairs of hexadecimal digits");
  }
  Bytes key(text.size() / 2);
  bool digits = true;
  for (std::size_t i = 0; i < key.size(); ++i) {
    const int high = hex_value(text[2 * i]);
    const int low = hex_value(text[2 * i + 1]);
    digits = digits && high >= 0 && low >= 0;
    key[i] = static_cast<std::uint8_t>((high << 4) | low);
  }
  SecretBytes secret{std::move(key)};
  if (!digits) return unfit(path, "expected a key as lower-case hexadecimal digits");
  const ByteView bytes = secret.view();
  if (std::all_of(bytes.begin(), bytes.end(), [](std::uint8_t byte) { return byte == 0; })) {
    return unfit(path, "this key is all zeros");
  }
  return std::optional<SecretBytes>{std::move(secret)};
}

Status write_all(int descriptor, std::string_view text, const fs::path& path) {
  while (!text.empty()) {
    const ssize_t count = ::write(descriptor, text.data(), text.size());
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return system_error(path, errno);
    text.remove_prefix(static_cast<std::size_t>(count));
  }
  if (::fsync(descriptor) != 0) return system_error(path, errno);
  return {};
}

/// Renames without replacing, where the file system can promise it.
int publish(int folder, const char* from, const char* to) {
  if (renameat2(folder, from, folder, to, RENAME_NOREPLACE) == 0) return 0;
  if (errno != EINVAL && errno != ENOSYS) return -1;
  return renameat(folder, from, folder, to);
}

enum class IfExists : std::uint8_t { Fail, Replace };

Status write_new(int folder, const fs::path& path, KeyPrivacy privacy, std::string_view text,
                 IfExists if_exists) {
  const std::string name = path.filename();
  const std::string unfinished = ".new_" + std::to_string(::getpid()) + '_' + name;
  ::unlinkat(folder, unfinished.c_str(), 0);  // Left by a crash of a namesake.
  const mode_t mode = privacy == KeyPrivacy::Secret ? 0600 : 0644;
  constexpr int flags = O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC | O_NOFOLLOW;
  FileDescriptor file{::openat(folder, unfinished.c_str(), flags, 0600)};
  if (!file.valid()) return system_error(path, errno);
  Status written = write_all(file.get(), text, path);
  if (written && ::fchmod(file.get(), mode) != 0) written = system_error(path, errno);
  if (written && !inherit_owner(folder, file.get())) written = system_error(path, errno);
  if (written) {
    const int result = if_exists == IfExists::Replace
                           ? renameat(folder, unfinished.c_str(), folder, name.c_str())
                           : publish(folder, unfinished.c_str(), name.c_str());
    if (result != 0) written = system_error(path, errno);
  }
  if (!written) {
    ::unlinkat(folder, unfinished.c_str(), 0);
    return written;
  }
  if (::fsync(folder) != 0) return system_error(path, errno);
  return {};
}

enum class KeyEncoding : std::uint8_t { Hexadecimal, Pem };

struct KeyRequest {
  fs::path path;  ///< For messages.
  KeyPrivacy privacy;
  KeyPlace place;
  KeyEncoding encoding;
};

/// The key in the folder at that descriptor.
Result<std::optional<SecretBytes>> read_at(int folder, const std::string& name,
                                           const KeyRequest& request) {
  const auto& [path, privacy, place, encoding] = request;
  // Not blocking: a pipe in its place must not hang us.
  const int flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK | (place == KeyPlace::Named ? 0 : O_NOFOLLOW);
  const FileDescriptor file{::openat(folder, name.c_str(), flags)};
  if (!file.valid()) {
    if (errno == ENOENT) return std::optional<SecretBytes>{};
    if (errno == ELOOP) return unfit(path, "symbolic links are refused");
    return system_error(path, errno);
  }
  if (Status fit = check_file(file.get(), path, privacy, place); !fit) return fit.error();
  const bool pem = encoding == KeyEncoding::Pem;
  Result<std::string> text =
      read_all(file.get(), path, pem ? pem_size_max + 1 : 2 * key_size_max + 2);
  if (!text) return text.error();
  if (text->size() > pem_size_max) return unfit(path, "expected a PEM file of at most 1 MiB");
  Result<std::optional<SecretBytes>> key =
      pem ? std::optional{SecretBytes{to_bytes(*text)}} : decode(*text, path);
  explicit_bzero(text->data(), text->size());
  return key;
}

Result<std::optional<SecretBytes>> read_in(const KeyFolder& folder, const std::string& name,
                                           KeyPrivacy privacy, KeyEncoding encoding) {
  const fs::path path = folder.path() / name;
  Result<FileDescriptor> at = FolderWalk{folder, false}.walk();
  if (!at) return at.error();
  if (!at->valid()) return std::optional<SecretBytes>{};
  return read_at(at->get(), name, {path, privacy, place_of(folder), encoding});
}

}  // namespace

Result<std::optional<SecretBytes>> read_key(const KeyFolder& folder, const std::string& name,
                                            KeyPrivacy privacy) {
  return read_in(folder, name, privacy, KeyEncoding::Hexadecimal);
}

Result<std::optional<SecretBytes>> read_pem(const KeyFolder& folder, const std::string& name,
                                            KeyPrivacy privacy) {
  return read_in(folder, name, privacy, KeyEncoding::Pem);
}

Result<std::optional<SecretBytes>> read_pem(const fs::path& file, KeyPrivacy privacy) {
  return read_at(AT_FDCWD, file.string(), {file, privacy, KeyPlace::Named, KeyEncoding::Pem});
}

Result<std::optional<SecretBytes>> read_public_key(const fs::path& file) {
  return read_at(AT_FDCWD, file.string(),
                 {file, KeyPrivacy::Public, KeyPlace::DataDirectory, KeyEncoding::Hexadecimal});
}

Status write_key(const KeyFolder& folder, const std::string& name, KeyPrivacy privacy,
                 ByteView key) {
  const fs::path path = folder.path() / name;
  Result<FileDescriptor> at = FolderWalk{folder, true}.walk();
  if (!at) return at.error();
  if (::faccessat(at->get(), name.c_str(), F_OK, AT_SYMLINK_NOFOLLOW) == 0) {
    return system_error(path, EEXIST);
  }
  std::string text = to_hex(key) + '\n';
  Status written = write_new(at->get(), path, privacy, text, IfExists::Fail);
  explicit_bzero(text.data(), text.size());
  return written;
}

Status write_pem(const KeyFolder& folder, const std::string& name, KeyPrivacy privacy,
                 std::string_view text) {
  Result<FileDescriptor> at = FolderWalk{folder, true}.walk();
  if (!at) return at.error();
  return write_new(at->get(), folder.path() / name, privacy, text, IfExists::Replace);
}

Status write_private_file(const fs::path& file, std::string_view content) {
  const fs::path directory = file.has_parent_path() ? file.parent_path() : ".";
  const FileDescriptor at{::open(directory.c_str(), O_DIRECTORY | O_RDONLY | O_CLOEXEC)};
  if (!at.valid()) return system_error(directory, errno);
  return write_new(at.get(), file, KeyPrivacy::Secret, content, IfExists::Replace);
}

}  // namespace parley
