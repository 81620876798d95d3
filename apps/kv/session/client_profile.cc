// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/session/client_profile.h"

#include <algorithm>
#include <charconv>

namespace parley::resp {
namespace {

/// Names end up in lines of CLIENT LIST.
bool is_plain(std::string_view text) {
  return text.size() <= ClientProfile::name_bytes_max &&
         std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c <= '~'; });
}

CommandReply not_plain(const char* what, std::string_view text) {
  const std::string start = std::string{"ERR "} + what;
  if (text.size() <= ClientProfile::name_bytes_max) {
    return failure(start + " cannot contain spaces, newlines or special characters.");
  }
  return failure(start + " have at most " + std::to_string(ClientProfile::name_bytes_max) +
                 " bytes");
}

/// As strictly as Redis reads one.
std::optional<int> database_number(std::string_view word) {
  int number = 0;
  std::from_chars(word.data(), word.data() + word.size(), number);
  if (std::to_string(number) != word) return std::nullopt;
  return number;
}

}  // namespace

std::optional<std::uint32_t> database_named(const PortFacts& facts, std::string_view word) {
  const int number = database_number(word).value_or(-1);
  const bool exists = number == 0 || (number > 0 && number < static_cast<int>(databases_count) &&
                                      facts.commands.find("parley.db") != nullptr);
  if (!exists) return std::nullopt;
  return static_cast<std::uint32_t>(number);
}

ClientInfo ClientProfile::info(const PortFacts& facts) const {
  return {.id = id_,
          .address = address_,
          .name = name_,
          .library_name = library_name_,
          .library_version = library_version_,
          .database = database_,
          .takes_redirects = takes_redirects_,
          .is_read_only = is_read_only_ && facts.like_valkey};
}

CommandReply ClientProfile::set_name(const std::string& name) {
  if (!is_plain(name)) return not_plain("Client names", name);
  name_ = name;
  return ok_reply();
}

CommandReply ClientProfile::set_library(std::string_view attribute, const std::string& value) {
  if (!is_plain(value)) return not_plain("Library names and versions", value);
  if (equal_words(attribute, "LIB-NAME")) {
    library_name_ = value;
  } else if (equal_words(attribute, "LIB-VER")) {
    library_version_ = value;
  } else {
    return failure("ERR Unrecognized option: expected LIB-NAME or LIB-VER");
  }
  return ok_reply();
}

CommandReply ClientProfile::select(const PortFacts& facts, std::string_view word) {
  const std::optional<std::uint32_t> database = database_named(facts, word);
  if (!database) {
    return failure(database_number(word) ? "ERR DB index is out of range"
                                         : "ERR value is not an integer or out of range");
  }
  database_ = *database;
  return ok_reply();
}

void ClientProfile::reset() {
  database_ = 0;
  name_.clear();
  is_read_only_ = false;
}

}  // namespace parley::resp
