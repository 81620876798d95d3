// SPDX-License-Identifier: Apache-2.0
#include "apps/control/code/kept_plugins.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "apps/control/code/program_codes.h"
#include "apps/control/revision/library_pins.h"
#include "apps/control/revision/revision_history.h"

namespace parley {
namespace {

using revision::adds_libraries_to;
using revision::PluginPin;
using revision::PluginPins;

/// `kind` is that of an alias or of a build.
records::Record kept_file(const FilePath& directory, records::Kind kind, std::string key,
                          const std::string& pin) {
  std::ranges::replace(key, ' ', '.');
  return {directory, kind, fmt::format("{}.{:016x}", key, fingerprint(view_of(pin)))};
}

records::Record kept_alias(const FilePath& directory, const std::string& key,
                           const std::string& pin) {
  return kept_file(directory, records::Kind::PluginAlias, key, pin);
}

FilePath kept_build(const FilePath& directory, const std::string& key, const std::string& pin) {
  return kept_file(directory, records::Kind::PluginBuild, key, pin).path();
}

/// The build that the alias names; `pin` if there is none.
Result<std::string> read_alias(const std::vector<FilePath>& directories, const std::string& key,
                               const std::string& pin) {
  for (const FilePath& directory : directories) {
    const records::Record record = kept_alias(directory, key, pin);
    if (!record.exists()) continue;
    const records::Read<std::string> found = record.read_fields<std::string>();
    if (const auto* const damage = std::get_if<records::Damaged>(&found))
      return record.refusal(*damage);
    if (const auto* const taken = std::get_if<std::string>(&found)) return *taken;
  }
  return pin;
}

std::string plugin_key_of(const records::Record& alias) {
  std::string key = alias.key().substr(0, alias.key().rfind('.'));
  if (const std::size_t dot = key.find('.'); dot != std::string::npos) key[dot] = ' ';
  return key;
}

/// Whether plugins of this key's kind keep no state, and neither write nor interpret stored data.
/// A topology is part of the code that a program's log records.
bool replays_nothing(const std::string& key) {
  const parley_kind kind = kind_named(std::string_view{key}.substr(0, key.find(' ')));
  return kind == PARLEY_KIND_AUTHENTICATOR || kind == PARLEY_KIND_DISSEMINATOR;
}

Result<Bytes> read_kept_build(const FilePath& copy) {
  const Result<FileInput> kept = copy.system().open(copy.string());
  return kept ? kept->read(0, kept->size) : kept.error();
}

Status write_kept_build(const FilePath& copy, const Bytes& content) {
  const Result<Bytes> present = read_kept_build(copy);
  return present && *present == content ? Status{} : copy.replace(content);
}

/// Release 0.3.0 had DATA_DIR/plugins.kept/NODE/HASH/KIND/NAME.so.
std::vector<FilePath> copies_of_earlier_release(const FilePath& directory, std::string key) {
  std::ranges::replace(key, ' ', '/');
  std::vector<FilePath> files;
  const FilePath root = directory.parent_path() / KeptPlugins::folder / directory.filename();
  for (const FilePath& each : root.readable_entries()) files.push_back(each / (key + ".so"));
  return files;
}

Error missing_build(const std::string& key, const PluginPin& wanted,
                    const KeptPlugins::Installed& installed) {
  const auto found = installed.find(key);
  return {ErrorCode::Configuration,
          fmt::format("{}: expected version {} of the plugin, found {}; copy its file to every "
                      "node, or copy the folder {} from the directory of a node that runs it. "
                      "After an upgrade of Parley, rebuild a C++ plugin instead",
                      key, wanted.describe(),
                      found == installed.end()  ? "no file"
                      : found->second.is_usable ? PluginPin::parse(found->second.pin).describe()
                                                : "a file that this release cannot load",
                      KeptPlugins::folder)};
}

}  // namespace

records::Read<PluginPins> KeptPlugins::versions() const {
  for (const FilePath& directory : directories_) {
    const records::Record record{directory, records::Kind::PluginVersions};
    if (record.exists()) return record.read_fields<PluginPins>();
  }
  return records::Missing{};
}

PluginPins KeptPlugins::pins_for(const revision::Document& document,
                                 const Installed& offered) const {
  PluginPins pins = document.plugins;
  if (pins.contains(revision::all_pinned)) return pins;
  const records::Read<PluginPins> found = versions();
  if (const PluginPins* const running = std::get_if<PluginPins>(&found)) {
    for (const auto& [key, version] : *running) {
      const auto file = offered.find(key);
      if (file == offered.end() || !file->second.is_usable ||
          PluginPin::parse(file->second.pin).version == version)
        pins.emplace(key, version);
    }
  } else if (std::holds_alternative<records::Damaged>(found)) {
    for (const FilePath& directory : directories_) {
      for (const records::Record& alias :
           records::records_in(directory, records::Kind::PluginAlias))
        pins.try_emplace(plugin_key_of(alias));
    }
  }
  return pins;
}

PluginPins KeptPlugins::rebuilt_for_start(const revision::Revision& stored,
                                          const Installed& installed) const {
  PluginPins builds;
  for (const auto& entry : pins_for(stored.documents.back())) {
    const auto& [key, pin] = entry;
    const auto file = installed.find(key);
    if (!replays_nothing(key) || file == installed.end() || !file->second.is_usable) continue;
    const std::string& build = file->second.pin;
    const Result<std::string> taken = taken_for(key, pin);
    // An apply is moving the nodes to another build, one at a time.
    const bool is_changing =
        std::ranges::any_of(stored.documents, [&](const revision::Document& each) {
          return each.plugins.contains(entry.first) && each.plugins.at(entry.first) != entry.second;
        });
    const bool is_other = taken && *taken != build && !adds_libraries_to(*taken, build);
    if (is_other && !is_changing) builds[key] = build;
  }
  return builds;
}

KeptPlugins KeptPlugins::preferring(const PluginPins& builds) const {
  KeptPlugins copy = *this;
  for (const auto& [key, build] : builds) {
    if (replays_nothing(key)) copy.preferred_.emplace(key, build);
  }
  return copy;
}

Result<std::string> KeptPlugins::taken_for(const std::string& key, const std::string& pin) const {
  Result<std::string> taken = read_alias(directories_, key, pin);
  if (!taken || *taken == pin) return taken;
  // That file may have got its libraries under another pin.
  Result<std::string> packed = read_alias(directories_, key, *taken);
  return !packed || adds_libraries_to(*taken, *packed) ? packed : taken;
}

std::vector<FilePath> KeptPlugins::copies_of(const std::string& key, const std::string& pin) const {
  std::vector<FilePath> files;
  for (const FilePath& directory : directories_) {
    if (PluginPin::parse(pin).digest.empty()) {
      std::ranges::copy(copies_of_earlier_release(directory, key), std::back_inserter(files));
    } else {
      files.push_back(kept_build(directory, key, pin));
    }
  }
  return files;
}

bool KeptPlugins::has_copy(const std::string& key, const std::string& pin) const {
  return std::ranges::any_of(copies_of(key, pin), &FilePath::is_file);
}

bool KeptPlugins::is_empty() const {
  return std::ranges::none_of(directories_,
                              [](const FilePath& each) { return (each / folder).is_directory(); });
}

std::vector<FilePath> KeptPlugins::faulty_copies() const {
  std::vector<FilePath> faulty;
  for (const FilePath& directory : directories_) {
    std::set<std::pair<std::string, std::string>> builds;
    for (const records::Record& alias :
         records::records_in(directory, records::Kind::PluginAlias)) {
      const records::Read<std::string> found = alias.read_fields<std::string>();
      if (const auto* const build = std::get_if<std::string>(&found))
        builds.emplace(plugin_key_of(alias), *build);
    }
    const std::vector<revision::PastRevision> history = revision::read_history(directory);
    for (const auto& [key, pin] :
         history.empty() ? PluginPins{} : history.back().plugins.value_or(PluginPins{})) {
      if (const Result<std::string> build = taken_for(key, pin)) builds.emplace(key, *build);
    }
    for (const auto& [key, build] : builds) {
      const std::string digest = PluginPin::parse(build).digest;
      const FilePath copy = kept_build(directory, key, build);
      const Result<Bytes> content = read_kept_build(copy);
      const std::unique_ptr<FileChecksum> sum = directory.system().make_checksum();
      if (content) sum->add(*content);
      if (!digest.empty() && to_hex(sum->finish().bytes) != digest) faulty.push_back(copy);
    }
  }
  return faulty;
}

Result<FilePath> KeptPlugins::choose(const std::string& key, const std::string& pin,
                                     const Installed& installed, const Inspect& inspect) const {
  for (const FilePath& directory : pin.empty() ? directories_ : std::vector<FilePath>{}) {
    const records::Record record{directory, records::Kind::PluginVersions};
    const records::Read<PluginPins> running = record.read_fields<PluginPins>();
    if (const auto* const damage = std::get_if<records::Damaged>(&running))
      return record.refusal(*damage);
  }
  const Result<std::string> recorded = taken_for(key, pin);
  if (!recorded) return recorded.error();
  const std::string& taken = *recorded;
  const PluginPin wanted = PluginPin::parse(taken);
  const auto found = installed.find(key);
  const Candidate* const own =
      found != installed.end() && found->second.is_usable ? &found->second : nullptr;
  // Release 0.4.0 recorded no libraries, so the node takes those that it finds, and keeps them.
  const auto is_taken = [&](const std::string& build) {
    return build == taken || adds_libraries_to(taken, build);
  };
  if (own != nullptr &&
      (is_taken(own->pin) || (preferred_.contains(key) && preferred_.at(key) == own->pin)))
    return FilePath{};
  std::string source;
  for (const FilePath& file : copies_of(key, taken)) {
    const std::optional<Candidate> copy = inspect(file);
    if (!copy || (!is_taken(copy->pin) && PluginPin::parse(copy->pin).version != taken)) continue;
    if (copy->is_usable) return own != nullptr && own->pin == copy->pin ? FilePath{} : file;
    source = copy->source;
  }
  if (own == nullptr) return missing_build(key, wanted, installed);
  const PluginPin local = PluginPin::parse(own->pin);
  if (wanted.digest.empty()) {
    // Release 0.3.0 gave its own version to what it compiled.
    const bool is_recompiled = !own->source.empty() && !wanted.version.starts_with("source-") &&
                               (source.empty() || source == own->source);
    if (local.version == wanted.version || is_recompiled) return FilePath{};
  } else if (wanted.is_foreign_to(local) && local.version == wanted.version &&
             !has_copy(key, own->pin)) {
    return FilePath{};  // It has been built for this platform, and has stood for no other pin.
  }
  return missing_build(key, wanted, installed);
}

Status KeptPlugins::keep(
    const revision::Document& document, const PluginPins& builds,
    const std::function<Result<Bytes>(const std::string& build)>& content) const {
  for (const FilePath& directory : directories_) {
    const FilePath place = directory / folder;
    for (const auto& [key, build] : builds) {
      if (Status made = place.make_directory(); !made) return made;
      const Result<Bytes> bytes = content(build);
      if (!bytes) return bytes.error();
      const std::string pin = document.plugins.contains(key) ? document.plugins.at(key)
                                                             : PluginPin::parse(build).version;
      // A program's record may name the build that stood for the pin under an earlier release.
      const Result<std::string> taken = taken_for(key, pin);
      const std::string earlier = taken ? *taken : pin;
      const bool is_rebuilt = PluginPin::parse(earlier).is_foreign_to(PluginPin::parse(build)) &&
                              !PluginPin::parse(earlier).digest.empty();
      const FilePath copy = kept_build(directory, key, build);
      // The aliases must not lead away from the only copy of the plugin's own file.
      const bool gets_libraries = adds_libraries_to(earlier, build);
      if (Status written = gets_libraries ? write_kept_build(copy, *bytes) : Status{}; !written)
        return written;
      if (pin == build && earlier != build) kept_alias(directory, key, pin).discard();
      // The aliases come first, because `choose` takes no kept build for another pin.
      for (const std::string& each : {is_rebuilt || gets_libraries ? earlier : pin, pin}) {
        if (each == build) continue;
        if (Status written = kept_alias(directory, key, each).update_fields(build); !written)
          return written;
      }
      if (Status written = write_kept_build(copy, *bytes); !written) return written;
      // After a downgrade, this copy would keep release 0.4.0 from taking the installed file.
      if (gets_libraries) kept_build(directory, key, earlier).discard();
    }
  }
  return {};
}

Status KeptPlugins::record_versions(const revision::Document& document,
                                    const PluginPins& builds) const {
  // An earlier document of the same revision may still need the record as it is.
  if (document.plugins.contains(revision::all_pinned)) return {};
  PluginPins running;
  for (const auto& [key, build] : builds) running[key] = PluginPin::parse(build).version;
  const records::Read<PluginPins> found = versions();
  const PluginPins* const recorded = std::get_if<PluginPins>(&found);
  if (recorded == nullptr ? running.empty() : *recorded == running) return {};
  for (const FilePath& directory : directories_) {
    Status written =
        records::Record{directory, records::Kind::PluginVersions}.write_fields(running);
    if (!written) return written;
  }
  return {};
}

void KeptPlugins::forget(const std::string& key, const std::string& version) const {
  for (const FilePath& directory : directories_) kept_alias(directory, key, version).discard();
}

void KeptPlugins::drop_unused(const revision::Revision& revision) const {
  for (const FilePath& directory : directories_) {
    const std::vector<FilePath> files = (directory / folder).readable_entries();
    if (files.empty()) continue;
    std::set<std::string> needed{
        records::Record{directory, records::Kind::PluginVersions}.path().string()};
    bool is_certain = true;
    const auto add = [&](const PluginPins& pins, bool is_present = false) {
      for (const auto& [key, pin] : pins) {
        if (key == revision::all_pinned) continue;
        const Result<std::string> taken = taken_for(key, pin);
        is_certain = is_certain && taken.ok() && !pin.empty();
        // A rollback returns to the pinned build, and not to one that a restart took in its place.
        if (replays_nothing(key) && taken && kept_build(directory, key, pin).is_file() &&
            !PluginPin::parse(pin).is_foreign_to(PluginPin::parse(*taken))) {
          needed.insert(kept_build(directory, key, pin).string());
          if (!is_present) continue;
        }
        needed.insert(kept_alias(directory, key, pin).path().string());
        if (!taken) continue;
        needed.insert(kept_build(directory, key, *taken).string());
        const std::string own_file = revision::without_libraries(*taken);
        if (const Result<std::string> packed = taken_for(key, own_file);
            packed && *packed == *taken)
          needed.insert(kept_alias(directory, key, own_file).path().string());
      }
    };
    for (const revision::Document& document : revision.documents) add(pins_for(document), true);
    for (const revision::Document& each : ProgramCodes::documents_in(directory)) add(each.plugins);
    for (const revision::PastRevision& past : revision::read_history(directory))
      add(past.plugins.value_or(PluginPins{}));
    // A damaged record may have named any of the builds.
    if (!is_certain) continue;
    for (const records::Record& alias :
         records::records_in(directory, records::Kind::PluginAlias)) {
      if (!needed.contains(alias.path().string())) alias.discard();
    }
    for (const FilePath& file : files) {
      if (!needed.contains(file.string())) file.discard();
    }
  }
}

PluginPins KeptPlugins::without_files(PluginPins builds, const Installed& installed) {
  std::erase_if(builds, [&](const auto& each) { return installed.contains(each.first); });
  return builds;
}

std::vector<std::string> KeptPlugins::unapplied(const PluginPins& builds,
                                                const Installed& installed) {
  std::vector<std::string> keys;
  for (const auto& [key, build] : builds) {
    if (installed.contains(key) && installed.at(key).pin != build) keys.push_back(key);
  }
  return keys;
}

}  // namespace parley
