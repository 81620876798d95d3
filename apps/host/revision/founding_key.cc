// SPDX-License-Identifier: Apache-2.0
#include "apps/host/revision/founding_key.h"

#include "apps/host/deployment/core_schema.h"
#include "apps/host/deployment/toml_editor.h"
#include "apps/host/revision/base_comment.h"
#include "apps/host/revision/settings.h"

namespace parley::revision {
namespace {

constexpr std::string_view copy_prefix =
    "# parley: only this copy has founding = \"never\"; the original has ";
constexpr const char* no_founding_key = "no such key";

TomlEditor::Path founding_path() {
  return {"deployment", "founding"};
}

}  // namespace

Deployment::FoundingRule founding_in(const std::string& text) {
  const TomlValue tree = tree_of_file(text);
  const TomlEntry* const table = tree.find("deployment");
  const TomlEntry* const entry = table == nullptr ? nullptr : table->value.find("founding");
  return core_schema::founding_rule_named(entry == nullptr ? "" : entry->value.text);
}

std::string without_founding(const std::string& text) {
  TomlEditor editor{original_of_copy(text)};
  editor.erase(founding_path());
  const Result<std::string> erased = editor.result();
  return erased ? *erased : text;
}

Result<std::string> never_founding(const std::string& text) {
  TomlEditor editor{without_comment(text, copy_prefix)};
  if (editor.find(founding_path()) != nullptr ||
      (founding_in(text) != Deployment::FoundingRule::Never &&
       editor.written_value({"deployment", "allow_founding"}) != "false"))
    editor.set(founding_path(), "\"never\"");
  return editor.result();
}

Result<std::string> never_founding_copy(const std::string& text) {
  if (founding_in(text) == Deployment::FoundingRule::Never) return text;
  Result<std::string> copy = never_founding(text);
  if (!copy || founding_in(*copy) != Deployment::FoundingRule::Never) return copy;
  const std::string original =
      TomlEditor{text}.written_value(founding_path()).value_or(no_founding_key);
  if (original.contains('\n')) return copy;  // No comment could hold it.
  return with_comment(*copy, copy_prefix, original);
}

std::string original_of_copy(const std::string& text) {
  const std::optional<std::string> original = comment_after(text, copy_prefix);
  if (!original) return text;
  TomlEditor editor{without_comment(text, copy_prefix)};
  if (founding_in(text) == Deployment::FoundingRule::Never) {
    original->starts_with(no_founding_key) ? editor.erase(founding_path())
                                           : editor.set(founding_path(), *original);
  }
  const Result<std::string> restored = editor.result();
  return restored ? *restored : text;
}

}  // namespace parley::revision
