// SPDX-License-Identifier: Apache-2.0
#include "apps/host/keys/set_key_epoch.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <sstream>

#include "apps/host/deployment/toml_tree.h"
#include "apps/host/os/replace_file.h"

namespace parley {
namespace {

std::optional<TomlValue> tree_of_text(std::string_view text) {
  constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";
  if (text.starts_with(byte_order_mark)) text.remove_prefix(byte_order_mark.size());
  Diagnostics ignored;
  return parse_toml(text, ignored);
}

/// Lines count from 1. The size of the text if it has fewer.
std::size_t offset_of_line(const std::string& text, std::uint32_t line) {
  std::size_t at = 0;
  for (; line > 1 && at < text.size(); --line)
    at = std::min(text.find('\n', at), text.size() - 1) + 1;
  return at;
}

bool has_key_epoch(const std::string& text, std::uint64_t epoch) {
  const std::optional<TomlValue> tree = tree_of_text(text);
  const TomlEntry* keys = tree ? tree->find("keys") : nullptr;
  const TomlEntry* found = keys == nullptr ? nullptr : keys->value.find("epoch");
  return found != nullptr && found->value.integer == static_cast<std::int64_t>(epoch);
}

}  // namespace

std::optional<std::string> with_key_epoch(std::string text, std::uint64_t epoch) {
  const std::optional<TomlValue> tree = tree_of_text(text);
  if (!tree) return std::nullopt;
  const std::string newline = text.find("\r\n") == std::string::npos ? "\n" : "\r\n";
  const std::string entry = "epoch = " + std::to_string(epoch) + newline;
  const TomlEntry* keys = tree->find("keys");
  const TomlEntry* old = keys == nullptr ? nullptr : keys->value.find("epoch");
  if (old != nullptr) {
    const std::size_t key = text.find("epoch", offset_of_line(text, old->key_span.begin.line));
    const std::size_t begin = text.find_first_not_of("= \t", text.find('=', key));
    if (begin == std::string::npos) return std::nullopt;
    text.replace(begin, text.find_first_of(" \t\r\n#,}", begin) - begin, std::to_string(epoch));
  } else {
    if (!text.ends_with('\n')) text += newline;
    if (keys == nullptr) {
      text += newline + "[keys]" + newline + entry;
    } else {
      text.insert(offset_of_line(text, keys->key_span.begin.line + 1), entry);
    }
  }
  if (!has_key_epoch(text, epoch)) return std::nullopt;
  return text;
}

Status set_key_epoch(const std::filesystem::path& file, std::uint64_t epoch) {
  const auto failure = [&](ErrorCode code, const std::string& why) {
    return Error{code, file.string() + ": cannot edit it: " + why + "; set [keys] epoch = " +
                           std::to_string(epoch) + " yourself, then run `parley reload`"};
  };
  std::error_code error;
  const std::filesystem::path real = std::filesystem::canonical(file, error);
  struct stat facts {};
  if (error || ::stat(real.c_str(), &facts) != 0) return failure(ErrorCode::Io, "it is gone");
  std::ostringstream content;
  content << std::ifstream{real, std::ios::binary}.rdbuf();
  const std::optional<std::string> text = with_key_epoch(content.str(), epoch);
  if (!text || content.str().empty()) {
    return failure(ErrorCode::Configuration, "[keys] is not written as a plain table");
  }
  // replace_file writes to this name first, and keeps the mode and owner that it finds there.
  const std::filesystem::path aside = real.string() + ".new";
  std::filesystem::copy_file(real, aside, std::filesystem::copy_options::overwrite_existing, error);
  if (error) return failure(ErrorCode::Io, error.message());
  Status written = ::chown(aside.c_str(), facts.st_uid, facts.st_gid) == 0
                       ? replace_file(real, view_of(*text))
                       : Error{ErrorCode::Io, "its owner would change"};
  if (written) return {};
  std::filesystem::remove(aside, error);
  return failure(ErrorCode::Io, written.error().message);
}

}  // namespace parley
