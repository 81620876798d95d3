// SPDX-License-Identifier: Apache-2.0
//
// A node keeps a copy of each build of a user's plugin that it runs, and starts with those copies,
// whatever has happened to its plugin folder. Only a plugin that replays nothing is taken from
// there again. A node never takes native code from a peer. The folder `plugins.kept` in its
// directory holds:
//
//   KIND.NAME.HASH.so    a build; HASH is of its pin
//   KIND.NAME.HASH.pin   the build that the node has taken in place of the pinned one
//   versions             the versions that it runs, for documents that do not pin them
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "apps/control/records/record.h"
#include "apps/control/revision/revision.h"

namespace parley {

class KeptPlugins {
 public:
  static constexpr const char* folder = "plugins.kept";

  /// What a plugin file says about itself.
  struct Candidate {
    std::string pin{};
    std::string source{};  ///< Of a compiled program.
    bool is_usable = true;
  };
  /// The user's files in the plugin folders, by plugin_key.
  using Installed = std::map<std::string, Candidate>;
  /// Nullopt if the file is missing or no plugin.
  using Inspect = std::function<std::optional<Candidate>(const FilePath& file)>;

  /// `directories` are those of the nodes of one process.
  explicit KeptPlugins(std::vector<FilePath> directories) : directories_(std::move(directories)) {}

  /// The pins of a stored document, with the versions that the node runs of the other plugins. As
  /// in release 0.3.0, a start takes another version of those from `offered`. If the record of
  /// the versions is damaged, their pins are empty, and `choose` refuses them.
  revision::PluginPins pins_for(const revision::Document& document,
                                const Installed& offered = {}) const;
  /// The installed builds that a start runs in place of those that `stored` pins.
  revision::PluginPins rebuilt_for_start(const revision::Revision& stored,
                                         const Installed& installed) const;
  /// A copy whose `choose` also prefers these builds, if they are installed and replay nothing.
  KeptPlugins preferring(const revision::PluginPins& builds) const;
  bool has_copy(const std::string& key, const std::string& pin) const;
  bool is_empty() const;
  /// The copies of the builds that the node has last run or taken, if they are missing or damaged.
  std::vector<FilePath> faulty_copies() const;

  /// The file to load for the pin. It is empty if that is the installed one.
  Result<FilePath> choose(const std::string& key, const std::string& pin,
                          const Installed& installed, const Inspect& inspect) const;

  /// Durably keeps the `builds` with which the node has read the document.
  Status keep(const revision::Document& document, const revision::PluginPins& builds,
              const std::function<Result<Bytes>(const std::string& build)>& content) const;
  /// The node runs these builds under its last document.
  Status record_versions(const revision::Document& document,
                         const revision::PluginPins& builds) const;
  /// The next start takes the installed file of this version again.
  void forget(const std::string& key, const std::string& version) const;
  /// Deletes the copies that no program's log, and no present or earlier revision, needs.
  void drop_unused(const revision::Revision& revision) const;

  /// Those of the `builds` that have no installed file.
  static revision::PluginPins without_files(revision::PluginPins builds,
                                            const Installed& installed);
  /// The keys of the `builds` whose installed files are other ones.
  static std::vector<std::string> unapplied(const revision::PluginPins& builds,
                                            const Installed& installed);

 private:
  records::Read<revision::PluginPins> versions() const;
  Result<std::string> taken_for(const std::string& key, const std::string& pin) const;
  std::vector<FilePath> copies_of(const std::string& key, const std::string& pin) const;

  std::vector<FilePath> directories_;
  revision::PluginPins preferred_;
};

}  // namespace parley
