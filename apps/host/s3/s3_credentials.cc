// SPDX-License-Identifier: Apache-2.0
#include "apps/host/s3/s3_credentials.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <system_error>

namespace parley {
namespace {

S3Credentials read_credentials_profile(std::istream& in, const std::string& profile) {
  S3Credentials found;
  bool is_in_profile = false;
  for (std::string raw; std::getline(in, raw);) {
    const std::string line = without_outer_spaces(raw);
    if (line.starts_with('['))
      is_in_profile = without_outer_spaces(line.substr(1, line.find(']') - 1)) == profile;
    const std::size_t equals = line.find('=');
    if (!is_in_profile || equals == std::string::npos) continue;
    std::string name = without_outer_spaces(line.substr(0, equals));
    for (char& each : name) each = each >= 'A' && each <= 'Z' ? static_cast<char>(each + 32) : each;
    const std::string value = without_outer_spaces(line.substr(equals + 1));
    if (name == "aws_access_key_id") found.access_key = value;
    if (name == "aws_secret_access_key") found.secret_key = value;
    if (name == "aws_session_token") found.session_token = value;
  }
  return found;
}

Result<S3Credentials> credentials_in_file(const std::string& file, const std::string& profile) {
  const Result<std::string> text = read_credentials_file(file);
  if (!text) {
    return Error{text.error().code,
                 "no credentials: AWS_ACCESS_KEY_ID is not set, and " + text.error().message};
  }
  std::istringstream in{*text};
  const S3Credentials found = read_credentials_profile(in, profile);
  Result<S3Credentials> checked =
      checked_credentials(found, fmt::format("the profile [{}] of {}", profile, file));
  if (!found.access_key.empty() || !found.secret_key.empty()) return checked;
  return Error{ErrorCode::Io, checked.error().message};
}

}  // namespace

std::string without_outer_spaces(std::string_view text) {
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \t\r\n")));
  return std::string{text.substr(0, text.find_last_not_of(" \t\r\n") + 1)};
}

Result<S3Credentials> checked_credentials(S3Credentials found, const std::string& source) {
  if (found.access_key.empty() || found.secret_key.empty()) {
    return Error{ErrorCode::Configuration,
                 fmt::format("no credentials: expected an access key and a secret key in {}, found "
                             "no {} key",
                             source, found.access_key.empty() ? "access" : "secret")};
  }
  // These two are sent as headers.
  if (std::ranges::any_of(found.access_key + found.session_token,
                          [](char each) { return each <= ' ' || each > '~'; })) {
    return Error{ErrorCode::Configuration, "the access key or session token in " + source +
                                               " contains a space or a special character"};
  }
  return found;
}

std::string first_variable(std::initializer_list<const char*> names) {
  for (const char* name : names) {
    const char* const value = std::getenv(name);
    std::string text = without_outer_spaces(value == nullptr ? "" : value);
    if (!text.empty()) return text;
  }
  return {};
}

Result<std::string> read_credentials_file(const std::string& file) {
  constexpr std::size_t size_max = std::size_t{1} << 20;
  const Error endless{ErrorCode::Configuration,
                      file + ": expected a regular file of at most 1 MiB with credentials"};
  // The tools of Amazon are told to ignore their files by the name /dev/null.
  if (std::error_code ignored; file != "/dev/null" && std::filesystem::is_other(file, ignored))
    return endless;
  std::ifstream in{file};
  if (!in.is_open()) {
    const std::string cause = std::generic_category().message(errno);
    return Error{ErrorCode::Io, fmt::format("{} cannot be read ({})", file, cause)};
  }
  std::string text;
  for (char each = 0; text.size() <= size_max && in.get(each);) text += each;
  if (text.size() > size_max) return endless;
  return text;
}

S3CredentialSource S3CredentialSource::from_environment(std::string fallback) {
  S3CredentialSource source{
      {first_variable({"AWS_ACCESS_KEY_ID"}), first_variable({"AWS_SECRET_ACCESS_KEY"}),
       first_variable({"AWS_SESSION_TOKEN"})},
      first_variable({"AWS_SHARED_CREDENTIALS_FILE"}),
      first_variable({"AWS_PROFILE"})};
  if (source.file.empty()) {
    source.file = first_variable({"HOME"}) + "/.aws/credentials";
    source.fallback_file = std::move(fallback);
  }
  if (source.profile.empty()) source.profile = "default";
  return source;
}

Result<S3Credentials> S3CredentialSource::read() const {
  if (!variables.access_key.empty() || !variables.secret_key.empty())
    return checked_credentials(variables, "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
  Result<S3Credentials> found = credentials_in_file(file, profile);
  if (std::error_code ignored;
      are_credentials_unset(found) && std::filesystem::exists(fallback_file, ignored))
    return credentials_in_file(fallback_file, profile);
  return found;
}

}  // namespace parley
