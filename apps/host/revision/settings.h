// SPDX-License-Identifier: Apache-2.0
//
// Separates the settings of a deployment file from its definitions, which are the names of the
// nodes, the groups and the instances. A setting's key is "TABLE.KEY", "principals.NODE.KEY",
// "object.NAME.memory_quota" or the name of a list of rules, and its value is TOML.
#pragma once

#include "apps/control/revision/node_settings.h"
#include "apps/host/deployment/toml_tree.h"

namespace parley::revision {

inline constexpr const char* unset_setting = "(not set)";

/// With the defaults of its schema. An empty table if the text is not TOML.
TomlValue tree_of_file(const std::string& text);
/// Without `founding`; see founding_key.h.
SettingValues settings_of(const TomlValue& tree);
/// The definitions of the tree with these settings. A node that has no address among them keeps its
/// entry.
TomlValue with_settings(TomlValue tree, const SettingValues& values);
/// The text with the directories and the paths of certificates that `local` has, because they may
/// differ between hosts.
Result<std::string> with_local_paths(const std::string& text, const std::string& local);
/// The definitions as one string.
std::string cluster_definition(const std::string& text);
/// Whether both files have the same definitions.
bool defines_same_cluster(const std::string& left, const std::string& right);
/// Unlike toml_text, which is for messages, it loses nothing.
std::string exact_text_of(const TomlValue& value);
/// Nullopt unless the setting's value is TOML.
std::optional<TomlValue> value_of_setting(const std::string& text);

}  // namespace parley::revision
