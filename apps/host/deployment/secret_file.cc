// SPDX-License-Identifier: Apache-2.0
#include "apps/host/deployment/secret_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <fstream>

#include "apps/text/encoding.h"
#include "core/text/text.h"

namespace parley {

mode_t forbidden_secret_permissions(uid_t owner) {
  return owner == 0 && geteuid() != 0 ? 037 : 077;
}

std::optional<SecretFileFault> check_secret_file(const std::filesystem::path& file) {
  struct stat facts {};
  if (stat(file.c_str(), &facts) != 0) {
    const int cause = errno;
    return SecretFileFault{
        "cannot read " + file.string() + ": " + std::strerror(cause),
        cause == ENOENT ? "put the file back, or replace it with a new one of mode 0600" : ""};
  }
  if (!S_ISREG(facts.st_mode)) {
    return SecretFileFault{"expected a regular file at " + file.string(),
                           "name a file that holds the secret and nothing else"};
  }
  if (facts.st_uid != geteuid() && facts.st_uid != 0 && geteuid() != 0) {
    return SecretFileFault{
        file.string() + " is owned by another user",
        "run the command as the file's owner; or, if this user runs the node: chown " +
            std::to_string(geteuid()) + ' ' + shell_word(file.string())};
  }
  if ((facts.st_mode & forbidden_secret_permissions(facts.st_uid)) != 0) {
    return SecretFileFault{file.string() + " holds a secret, but other users can read or write it",
                           "chmod 600 " + shell_word(file.string())};
  }
  if (::faccessat(AT_FDCWD, file.c_str(), R_OK, AT_EACCESS) != 0) {
    return SecretFileFault{"cannot read " + file.string() + ": " + std::strerror(errno),
                           "give the file to the user who runs the node"};
  }
  return std::nullopt;
}

std::string_view password_line_of(std::string_view content) {
  if (content.starts_with("\xEF\xBB\xBF")) content.remove_prefix(3);
  return numbered_line(content, 1);
}

Result<std::string> read_password_file(const std::string& file, const char* setting) {
  if (file.empty()) return std::string{};
  const std::string place = std::string{setting} + ": ";
  if (const std::optional<SecretFileFault> fault = check_secret_file(file)) {
    return Error{ErrorCode::Configuration,
                 place + fault->message + (fault->help.empty() ? "" : "; " + fault->help)};
  }
  std::ifstream in{file, std::ios::binary};
  std::string line;
  std::getline(in, line);
  if (const std::string fault = encoding_fault(line); !fault.empty()) {
    return Error{ErrorCode::Configuration, place + file + ": " + fault};
  }
  std::string password{password_line_of(line)};
  if (!password.empty() && password.size() <= password_size_max) return password;
  return Error{ErrorCode::Configuration, place + "expected a password of 1 to " +
                                             std::to_string(password_size_max) +
                                             " bytes on the first line of " + file + ", found " +
                                             std::to_string(password.size()) + " bytes"};
}

}  // namespace parley
