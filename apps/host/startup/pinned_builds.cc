// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/pinned_builds.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include "apps/assembly/plugin_uses.h"
#include "apps/control/start/node_start.h"
#include "apps/host/startup/build_files.h"
#include "apps/host/startup/origin_mirror.h"
#include "apps/host/startup/revision_reader.h"
#include "core/loader/elf_note.h"

namespace parley {
namespace {

std::string key_of_file(const PluginFile& file) {
  return file.facts ? plugin_key(static_cast<parley_kind>(file.facts->kind), file.facts->name) : "";
}

std::optional<KeptPlugins::Candidate> candidate_of(const PluginFile& file) {
  if (!file.facts) return std::nullopt;
  const BuildFiles build = read_build(file.path);
  const Bytes& plugin = build.files.front().content;
  if (plugin.empty()) return std::nullopt;
  return KeptPlugins::Candidate{revision::pin_of(file.facts->version, build.identity(*file.facts)),
                                std::string{find_program_text(plugin)}, file.usable()};
}

std::string stamp_of_code_file(const std::filesystem::path& file) {
  struct stat found {};
  if (::stat(file.c_str(), &found) != 0) return {};
  return fmt::format("{} {} {} {}.{}\n", file.string(), found.st_ino, found.st_size,
                     found.st_ctim.tv_sec, found.st_ctim.tv_nsec);
}

void put_in_place(PluginScan& scan, const std::string& key, PluginFile file) {
  std::erase_if(scan.files, [&](const PluginFile& each) { return key_of_file(each) == key; });
  scan.files.push_back(std::move(file));
}

}  // namespace

KeptPlugins::Installed installed_plugins(const PluginScan& scan) {
  KeptPlugins::Installed installed;
  for (const PluginFile& file : scan.files) {
    auto candidate = file.load_copy ? candidate_of(file) : std::nullopt;
    if (candidate && (candidate->is_usable || !installed.contains(key_of_file(file))))
      installed[key_of_file(file)] = *std::move(candidate);
  }
  return installed;
}

revision::PluginPins without_overrides(revision::PluginPins builds) {
  if (builds.empty()) return builds;
  for (const PluginFile& file :
       scan_plugins(PluginSearchPath{{}, plugin_directories({}).built_in}).files)
    builds.erase(key_of_file(file));
  return builds;
}

std::function<std::map<std::string, std::string>(PluginScan&)> pinned_builds(
    KeptPlugins kept, std::vector<std::filesystem::path> folders, PinChoice choose) {
  return [kept = std::move(kept), folders = std::move(folders),
          choose = std::move(choose)](PluginScan& scan) {
    const KeptPlugins::Installed installed = installed_plugins(scan);
    revision::PluginPins pins = choose(installed);
    if (pins.erase(revision::all_pinned) > 0) {
      for (const PluginFile& file : std::vector{scan.files}) {
        if (file.overrides.empty()) continue;
        PluginFile built_in = scan_plugin(file.overrides);
        const std::string key = key_of_file(built_in);
        if (!pins.contains(key)) put_in_place(scan, key, std::move(built_in));
      }
    }
    std::map<std::string, std::string> missing;
    for (const auto& [key, pin] : pins) {
      const Result<FilePath> copy = kept.choose(key, pin, installed, [](const FilePath& file) {
        return candidate_of(scan_plugin(file.string()));
      });
      if (!copy) missing[key] = copy.error().message;
      if (!copy || copy->empty()) continue;
      const auto own = std::ranges::find(scan.files, key, key_of_file);
      std::filesystem::path path = copy->string();
      if (own != scan.files.end() && own->load_copy) {
        path = with_libraries_of(own->path.parent_path(), path);
      } else if (!folders.empty()) {
        path = with_libraries_of(folders.front(), path);
      }
      PluginFile file = scan_plugin(path);
      file.load_copy = true;
      put_in_place(scan, key, std::move(file));
    }
    return missing;
  };
}

std::function<std::map<std::string, std::string>(PluginScan&)> running_builds(
    const std::filesystem::path& file, const std::vector<std::string>& nodes) {
  const Deployment places = configured_directories(file);
  if (places.data_dir.empty()) return {};
  const KeptPlugins kept{node_directories(places, nodes)};
  const auto latest = latest_revision(node_directories(places, nodes));
  return pinned_builds(
      kept, configured_plugin_directories(file), [=](const KeptPlugins::Installed& installed) {
        return kept.pins_for(latest ? latest->documents.back() : revision::Document{}, installed);
      });
}

std::string stamp_of_plugins(const std::vector<std::filesystem::path>& directories) {
  std::string stamp;
  for (const std::filesystem::path& directory : directories) {
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator at{
             directory, std::filesystem::directory_options::follow_directory_symlink, error};
         !error && at != decltype(at){}; at.increment(error)) {
      if (at.depth() > 0) at.disable_recursion_pending();
      if (at->path().extension() == ".so") stamp += stamp_of_code_file(at->path());
    }
  }
  for (const std::filesystem::path& library : private_libraries_seen())
    stamp += stamp_of_code_file(library);
  return stamp;
}

}  // namespace parley
