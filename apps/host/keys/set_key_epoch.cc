// SPDX-License-Identifier: Apache-2.0
#include "apps/host/keys/set_key_epoch.h"

#include "apps/host/deployment/text_file.h"
#include "apps/host/deployment/toml_editor.h"
#include "core/base/limits.h"

namespace parley {

std::uint64_t key_epoch_in(const std::string& text) {
  const TomlEditor editor{text};
  const TomlValue* const epoch = editor.find({"keys", "epoch"});
  return epoch == nullptr || epoch->integer < 1 ? 1 : static_cast<std::uint64_t>(epoch->integer);
}

std::optional<std::string> with_key_epoch(std::string text, std::uint64_t epoch) {
  TomlEditor editor{std::move(text)};
  editor.set({"keys", "epoch"}, std::to_string(epoch));
  const Result<std::string> edited = editor.result();
  return edited ? std::optional{*edited} : std::nullopt;
}

Status set_key_epoch(const std::filesystem::path& file, std::uint64_t epoch) {
  const auto failure = [&](ErrorCode code, const std::string& why) {
    return Error{code, file.string() + ": cannot edit it: " + why + "; set [keys] epoch = " +
                           std::to_string(epoch) + " yourself, then run `parley reload`"};
  };
  const Result<std::string> content = read_text_file(file, limits::toml_size_max);
  if (!content) return failure(ErrorCode::Io, content.error().message);
  const std::optional<std::string> text = with_key_epoch(*content, epoch);
  if (!text || content->empty()) {
    return failure(ErrorCode::Configuration, "[keys] is not written as a plain table");
  }
  const Status written = rewrite_file(file, *text);
  return written ? written : failure(ErrorCode::Io, written.error().message);
}

}  // namespace parley
