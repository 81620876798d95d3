// SPDX-License-Identifier: Apache-2.0
//
// Separates the settings of a deployment file from its definitions, which are the names of the
// nodes, the groups and the instances. A setting's key is "TABLE.KEY", "principals.NODE.KEY" or the
// name of a list of rules, and its value is TOML.
#pragma once

#include "apps/control/revision/node_settings.h"
#include "apps/host/deployment/toml_tree.h"

namespace parley::revision {

/// Not a key of the file. Its value is a verifier of the password in `auth_file_setting`.
inline constexpr const char* password_setting = "resp.password";
inline constexpr const char* auth_file_setting = "resp.auth_file";
inline constexpr const char* unset_setting = "(not set)";

enum class SettingScope : std::uint8_t {
  Cluster,      ///< An apply changes it on every node.
  Rule,         ///< Likewise. A node's own value may not fit the nodes of another revision.
  Reference,    ///< Likewise, because it names instances or nodes.
  Restart,      ///< Likewise, at each node's next start.
  Certificate,  ///< An apply only sets or removes it, because hosts may use different paths.
  Node,         ///< Only the node's own file changes it.
};

SettingScope scope_of_setting(const std::string& key);

/// An empty table if the text is not TOML.
TomlValue tree_of_file(const std::string& text);
/// Without `founding`; see founding_key.h.
SettingValues settings_of(const TomlValue& tree);
/// The definitions of the tree with these settings. A node that has no address among them keeps its
/// entry.
TomlValue with_settings(TomlValue tree, const SettingValues& values);
/// The text with the directories and the paths of certificates that `local` has, because they may
/// differ between hosts.
Result<std::string> with_local_paths(const std::string& text, const std::string& local);
/// Whether both files have the same definitions.
bool defines_same_cluster(const std::string& left, const std::string& right);
/// Unlike toml_text, which is for messages, it loses nothing.
std::string exact_text_of(const TomlValue& value);
/// Nullopt unless the setting's value is TOML.
std::optional<TomlValue> value_of_setting(const std::string& text);

}  // namespace parley::revision
