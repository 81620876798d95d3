// SPDX-License-Identifier: Apache-2.0
//
// Finds the credentials for S3 in the AWS_* variables, or else in the shared credentials file.
// It sends no request (s3_role.h does) and runs no program. Its errors contain no secret.
#pragma once

#include <initializer_list>
#include <string>

#include "core/base/result.h"

namespace parley {

std::string without_outer_spaces(std::string_view text);
/// The value of the first of these environment variables that is not empty.
std::string first_variable(std::initializer_list<const char*> names);

/// Refuses a pipe, a device or more than 1 MiB, because reading those might never end.
/// ErrorCode::Io: the file cannot be opened.
Result<std::string> read_credentials_file(const std::string& file);

struct S3Credentials {
  std::string access_key{};
  std::string secret_key{};
  std::string session_token{};  ///< It may be empty.
};

/// Fails if a key is missing or cannot be sent. The message says that `source` has them.
Result<S3Credentials> checked_credentials(S3Credentials found, const std::string& source);

struct S3CredentialSource {
  /// `fallback` is read if no variable names a file, and the user's own file has no key.
  static S3CredentialSource from_environment(std::string fallback);

  S3Credentials variables{};
  std::string file{};
  std::string profile{};
  std::string fallback_file{};

  /// Reads the file on each call, so that renewed credentials need no restart.
  Result<S3Credentials> read() const;
};

/// Whether `read` has found no key at all, so that a role may be asked. Wrong ones stay an error.
inline bool are_credentials_unset(const Result<S3Credentials>& read) {
  return !read && read.error().code == ErrorCode::Io;
}

}  // namespace parley
