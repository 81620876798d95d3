// SPDX-License-Identifier: Apache-2.0
#include "apps/control/code/kept_plugins.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "apps/control/code/program_codes.h"
#include "apps/control/revision/checked_record.h"
#include "apps/control/revision/revision_history.h"

namespace parley {
namespace {

using revision::PluginPin;
using revision::PluginPins;

constexpr const char* kept_versions_file = "versions";
/// Stands for the pin in a damaged record. No build has it, so the node refuses to guess.
constexpr const char* damaged_pin = "(its record is damaged)";

std::string kept_name(std::string key, const std::string& pin, const char* extension) {
  std::ranges::replace(key, ' ', '.');
  return fmt::format("{}.{:016x}.{}", key, fingerprint(view_of(pin)), extension);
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

std::optional<PluginPins> KeptPlugins::versions() const {
  for (const FilePath& directory : directories_) {
    auto found = revision::read_checked_record<PluginPins>(directory / folder / kept_versions_file);
    if (found) return found;
    if (!(directory / folder / kept_versions_file).is_file()) continue;
    PluginPins unknown;
    for (const FilePath& file : (directory / folder).readable_entries()) {
      std::string key = file.filename();
      if (!key.ends_with(".pin")) continue;
      key[key.find('.')] = ' ';
      unknown[key.substr(0, key.find('.'))] = damaged_pin;
    }
    return unknown;
  }
  return std::nullopt;
}

PluginPins KeptPlugins::pins_for(const revision::Document& document,
                                 const Installed& offered) const {
  PluginPins pins = document.plugins;
  if (pins.contains(revision::all_pinned)) return pins;
  for (const auto& [key, version] : versions().value_or(PluginPins{})) {
    const auto file = offered.find(key);
    if (version == damaged_pin || file == offered.end() || !file->second.is_usable ||
        PluginPin::parse(file->second.pin).version == version)
      pins.emplace(key, version);
  }
  return pins;
}

std::string KeptPlugins::taken_for(const std::string& key, const std::string& pin) const {
  for (const FilePath& directory : directories_) {
    const FilePath file = directory / folder / kept_name(key, pin, "pin");
    if (auto taken = revision::read_checked_record<std::string>(file)) return *taken;
    if (file.is_file()) return damaged_pin;
  }
  return pin;
}

std::vector<FilePath> KeptPlugins::copies_of(const std::string& key, const std::string& pin) const {
  std::vector<FilePath> files;
  for (const FilePath& directory : directories_) {
    if (PluginPin::parse(pin).digest.empty()) {
      std::ranges::copy(copies_of_earlier_release(directory, key), std::back_inserter(files));
    } else {
      files.push_back(directory / folder / kept_name(key, pin, "so"));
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

Result<FilePath> KeptPlugins::choose(const std::string& key, const std::string& pin,
                                     const Installed& installed, const Inspect& inspect) const {
  const std::string taken = taken_for(key, pin);
  const PluginPin wanted = PluginPin::parse(taken);
  const auto found = installed.find(key);
  const Candidate* const own =
      found != installed.end() && found->second.is_usable ? &found->second : nullptr;
  if (own != nullptr && own->pin == taken) return FilePath{};
  std::string source;
  for (const FilePath& file : copies_of(key, taken)) {
    const std::optional<Candidate> copy = inspect(file);
    if (!copy || (copy->pin != taken && PluginPin::parse(copy->pin).version != taken)) continue;
    if (copy->is_usable) return own != nullptr && own->pin == copy->pin ? FilePath{} : file;
    source = copy->source;
  }
  if (own == nullptr || taken == damaged_pin) return missing_build(key, wanted, installed);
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
      const std::string earlier = taken_for(key, pin);
      const bool is_rebuilt = PluginPin::parse(earlier).is_foreign_to(PluginPin::parse(build)) &&
                              !PluginPin::parse(earlier).digest.empty();
      // The aliases come first, because `choose` takes no kept build for another pin.
      for (const std::string& each : {is_rebuilt ? earlier : pin, pin}) {
        const FilePath alias = place / kept_name(key, each, "pin");
        if (each == build || revision::read_checked_record<std::string>(alias) == build) continue;
        if (Status written = revision::write_checked_record(alias, build); !written) return written;
      }
      const FilePath copy = place / kept_name(key, build, "so");
      const Result<FileInput> kept = copy.system().open(copy.string());
      const Result<Bytes> present = kept ? kept->read(0, kept->size) : kept.error();
      if (present && *present == *bytes) continue;
      if (Status written = copy.replace(*bytes); !written) return written;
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
  if (versions().value_or(PluginPins{}) == running) return {};
  for (const FilePath& directory : directories_) {
    Status written =
        revision::write_checked_record(directory / folder / kept_versions_file, running);
    if (!written) return written;
  }
  return {};
}

void KeptPlugins::forget(const std::string& key, const std::string& version) const {
  for (const FilePath& directory : directories_)
    (directory / folder / kept_name(key, version, "pin")).discard();
}

void KeptPlugins::drop_unused(const revision::Revision& revision) const {
  for (const FilePath& directory : directories_) {
    const std::vector<FilePath> files = (directory / folder).readable_entries();
    if (files.empty()) continue;
    std::set<std::string> needed{kept_versions_file};
    const auto add = [&](const PluginPins& pins) {
      for (const auto& [key, pin] : pins)
        needed.insert({kept_name(key, pin, "pin"), kept_name(key, taken_for(key, pin), "so")});
    };
    for (const revision::Document& document : revision.documents) add(pins_for(document));
    for (const revision::Document& each : ProgramCodes::documents_in(directory)) add(each.plugins);
    for (const revision::PastRevision& past : revision::read_history(directory))
      add(past.plugins.value_or(PluginPins{}));
    for (const FilePath& file : files) {
      if (!needed.contains(file.filename())) file.discard();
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
