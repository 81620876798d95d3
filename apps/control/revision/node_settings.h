// SPDX-License-Identifier: Apache-2.0
//
// The settings that one node runs. A setting changes when a revision changes it, or when the
// operator edits it in the node's file and the node reads that file. The later of the two wins, so
// a file that nobody has touched has no effect, however old it is.
#pragma once

#include <set>

#include "apps/control/file_path.h"
#include "apps/control/revision/revision.h"

namespace parley::revision {

/// Only the driver interprets the values. A key that is not set has its default.
using SettingValues = std::map<std::string, std::string>;
using SettingKeys = std::set<std::string>;

/// Not a key of the file. Its value is a verifier of the password in `auth_file_setting`.
inline constexpr const char* password_setting = "resp.password";
inline constexpr const char* auth_file_setting = "resp.auth_file";

enum class SettingScope : std::uint8_t {
  Cluster,      ///< An apply changes it on every node.
  Rule,         ///< Likewise. A node's own value may not fit the nodes of another revision.
  Reference,    ///< Likewise, because it names instances or nodes.
  Restart,      ///< Likewise, at each node's next start.
  Certificate,  ///< An apply only sets or removes it, because hosts may use different paths.
  Node,         ///< Only the node's own file changes it.
};

SettingScope scope_of_setting(const std::string& key);

/// Empty if the key is not set.
std::string setting_in(const SettingValues& values, const std::string& key);
/// Gives the key its value in `from`, or removes it if it has none there.
void copy_setting(SettingValues& to, const SettingValues& from, const std::string& key);
SettingKeys differing_settings(const SettingValues& left, const SettingValues& right);

/// The keys that revisions after `number` have changed, up to this one.
SettingKeys settings_changed_since(std::uint64_t number, const Revision& revision);
/// Empty if each node reads its own password file.
std::string verifier_in(const Revision& revision);
/// Adds the revision's password to the settings of its last document.
SettingValues with_password_of(const Revision& revision, SettingValues values);
/// A node's own values may not fit the nodes and instances of a file that it has not been given.
/// It reads that file with the first of these that works. Each takes more from `applied`.
std::vector<SettingValues> settings_to_try(SettingValues own, const SettingValues& applied);

struct NodeSettings {
  SettingValues values{};  ///< What the node runs.
  SettingValues file{};    ///< Its file, as far as the node has read it.
  SettingValues first{};   ///< That file at the first start. The first apply is compared with it.
  std::uint64_t revision = 0;  ///< The latest that `values` has followed.

  static NodeSettings of_file(const SettingValues& file) { return {file, file, file}; }

  /// Revision 0 changes no setting, because it is the node's own file.
  bool has_followed(const Revision& other) const {
    return other.is_first() || revision == other.number;
  }
  /// Takes the keys that were edited since the node last read its file.
  void take_edits(const SettingValues& file_now);
  /// Takes the `changed` keys of a revision. Of the unread edits it takes only those that agree
  /// with the revision, because the others may be unfinished.
  void follow(std::uint64_t number, const SettingValues& applied, const SettingKeys& changed,
              const SettingValues& file_now);

  friend bool operator==(const NodeSettings&, const NodeSettings&) = default;
};

/// Nullopt if the record is missing or damaged. The node then derives one from its file and its
/// revision.
std::optional<NodeSettings> read_node_settings(const FilePath& directory);
/// Writes nothing if the directory has this record already.
Status write_node_settings(const FilePath& directory, const NodeSettings& settings);

}  // namespace parley::revision
