// SPDX-License-Identifier: Apache-2.0
#include <dlfcn.h>
#include <link.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>

#include "core/loader/elf_note.h"
#include "core/loader/loader.h"
#include "core/loader/own_prefix.h"
#include "core/loader/plugin_file.h"

namespace parley {
namespace {

namespace fs = std::filesystem;

std::vector<fs::path> listed_in_environment() {
  std::vector<fs::path> directories;
  const char* variable = std::getenv("PARLEY_PLUGIN_PATH");
  std::string_view rest = variable == nullptr ? "" : variable;
  while (!rest.empty()) {
    const std::size_t end = std::min(rest.find(':'), rest.size());
    if (end > 0) directories.emplace_back(rest.substr(0, end));
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  return directories;
}

/// The file that holds this code: the executable, or the library parley::node.
fs::path own_file() {
  std::error_code error;
  Dl_info ignored{};
  void* map = nullptr;
  if (::dladdr1(reinterpret_cast<void*>(&own_file), &ignored, &map, RTLD_DL_LINKMAP) != 0) {
    const std::string_view library = static_cast<const link_map*>(map)->l_name;
    if (!library.empty()) return fs::weakly_canonical(library, error);
  }
  return fs::read_symlink("/proc/self/exe", error);
}

/// Beside the build tree's bin/ and lib/, or where `cmake --install` puts them.
fs::path own_directory() {
  std::error_code error;
  const fs::path prefix = own_prefix();
  if (fs::is_directory(prefix / "plugins", error)) return prefix / "plugins";
  return prefix / "lib" / "parley" / "plugins";
}

/// The entries of a directory by name. Errors leave what was read so far.
std::vector<fs::path> sorted_entries(const fs::path& directory, std::error_code& error) {
  std::vector<fs::path> entries;
  fs::directory_iterator position{directory, error};
  for (; !error && position != fs::directory_iterator{}; position.increment(error)) {
    entries.push_back(position->path());
  }
  std::sort(entries.begin(), entries.end());
  return entries;
}

class Scanner {
 public:
  void scan_directory(const fs::path& directory) {
    std::error_code error;
    const std::vector<fs::path> entries = sorted_entries(fs::absolute(directory, error), error);
    if (error) return refuse_directory(directory, error);
    for (const fs::path& entry : entries) {
      if (entry.extension() == ".so") {
        add(entry);
      } else if (fs::is_directory(entry, error)) {
        scan_kind_directory(entry);
      }
    }
  }

  PluginScan finish() {
    refuse_duplicates();
    return std::move(scan_);
  }

 private:
  /// One level down: `<directory>/<kind>/<name>.so`.
  void scan_kind_directory(const fs::path& directory) {
    std::error_code error;
    const std::vector<fs::path> entries = sorted_entries(directory, error);
    if (error) return refuse_directory(directory, error);
    for (const fs::path& entry : entries) {
      if (entry.extension() == ".so") add(entry);
    }
  }

  void refuse_directory(const fs::path& directory, const std::error_code& error) {
    scan_.directories.push_back(
        {directory,
         {RefusalReason::Unreadable, "a readable directory", error.message(),
          "correct plugins.directories, PARLEY_PLUGIN_PATH or --directory"}});
  }

  void add(const fs::path& file) {
    std::error_code error;
    const fs::path identity = fs::canonical(file, error);
    // Directories may overlap and links may meet: one file is one plugin.
    if (!error && !seen_.insert(identity).second) return;
    PluginFile found = scan_plugin(file);
    const auto is_copied = [&](const PluginFile& other) { return are_copies(found, other); };
    if (std::any_of(scan_.files.begin(), scan_.files.end(), is_copied)) return;
    scan_.files.push_back(std::move(found));
  }

  /// Whether both are one plugin, of which somebody keeps a backup.
  static bool are_copies(const PluginFile& one, const PluginFile& other) {
    if (!one.usable() || !other.usable() || one.facts != other.facts) return false;
    const auto first = read_plugin_file(one.path);
    const auto second = read_plugin_file(other.path);
    const Bytes* bytes = std::get_if<Bytes>(&first);
    return bytes != nullptr && std::holds_alternative<Bytes>(second) &&
           *bytes == std::get<Bytes>(second);
  }

  void refuse_duplicates() {
    std::map<std::pair<std::uint32_t, std::string>, std::vector<PluginFile*>> files_by_name;
    for (PluginFile& file : scan_.files) {
      if (file.usable()) files_by_name[{file.facts->kind, file.facts->name}].push_back(&file);
    }
    for (const auto& [key, files] : files_by_name) {
      if (files.size() < 2) continue;
      for (PluginFile* file : files)
        refuse_duplicate(*file, file == files[0] ? *files[1] : *files[0]);
    }
  }

  static void refuse_duplicate(PluginFile& file, const PluginFile& other) {
    file.refusal = RefusalGrounds{
        RefusalReason::Duplicate,
        "one file for " + kind_words(file.facts->kind) + " '" + file.facts->name + "'",
        "another one, " + other.path.string(), "remove one of the two"};
  }

  PluginScan scan_;
  std::set<fs::path> seen_;
};

/// Whether the file is, or was meant to be, the plugin of that kind and name.
bool claims(const PluginFile& file, std::uint32_t kind, std::string_view name) {
  if (file.facts) return file.facts->kind == kind && file.facts->name == name;
  return file.path.stem() == name;  // The file is too broken to state its name.
}

/// Returns whether a file of the user takes the place of the built-in plugin.
bool override_built_in(std::vector<PluginFile>& user_files, PluginFile& built_in) {
  if (!built_in.facts) return false;
  bool overridden = false;
  for (PluginFile& file : user_files) {
    if (!claims(file, built_in.facts->kind, built_in.facts->name)) continue;
    if (file.refusal && file.refusal->reason == RefusalReason::NoNote) continue;  // Any library.
    if (file.refusal && (file.refusal->reason == RefusalReason::ApiDigestDiffers ||
                         file.refusal->reason == RefusalReason::ToolchainDiffers)) {
      built_in.warning = file.path.string() +
                         " was built for another release or toolchain, so the built-in " +
                         kind_words(built_in.facts->kind) + " '" + built_in.facts->name +
                         "' is used; delete the file if it is a copy, or rebuild it if it is yours";
      continue;
    }
    file.overrides = built_in.path;
    overridden = true;
  }
  return overridden;
}

}  // namespace

fs::path own_prefix() {
  return own_file().parent_path().parent_path();
}

PluginSearchPath plugin_directories(std::span<const fs::path> configured) {
  PluginSearchPath path{{configured.begin(), configured.end()}, own_directory()};
  for (fs::path& directory : listed_in_environment()) {
    path.directories.push_back(std::move(directory));
  }
  // A command that was copied without its plugins needs only the configured ones.
  std::error_code error;
  if (!configured.empty() && !fs::exists(path.built_in, error)) path.built_in.clear();
  return path;
}

PluginFile scan_plugin(const fs::path& file) {
  std::error_code error;
  PluginFile result{.path = fs::absolute(file, error)};
  if (error) result.path = file;
  const auto bytes = read_plugin_file(result.path);
  if (const auto* refusal = std::get_if<RefusalGrounds>(&bytes)) {
    result.refusal = *refusal;
    return result;
  }
  auto facts = read_plugin_facts(std::get<Bytes>(bytes));
  if (const auto* refusal = std::get_if<RefusalGrounds>(&facts)) {
    result.refusal = *refusal;
    return result;
  }
  result.facts = std::get<PluginFacts>(std::move(facts));
  result.refusal = judge(*result.facts);
  if (!result.refusal) result.refusal = check_digest(std::get<Bytes>(bytes));
  if (!result.refusal) result.program = find_program_text(std::get<Bytes>(bytes));
  return result;
}

PluginScan scan_plugins(std::span<const fs::path> directories) {
  Scanner scanner;
  for (const fs::path& directory : directories) scanner.scan_directory(directory);
  return scanner.finish();
}

PluginScan scan_plugins(const PluginSearchPath& path) {
  std::vector<fs::path> directories = path.directories;
  std::erase_if(directories, [&](const fs::path& directory) {
    std::error_code error;
    return fs::equivalent(directory, path.built_in, error);
  });
  PluginScan scan = scan_plugins(directories);
  for (PluginFile& file : scan.files) file.load_copy = true;
  if (path.built_in.empty()) return scan;
  PluginScan built_in = scan_plugins(std::span{&path.built_in, 1});
  std::vector<PluginFile> kept;
  for (PluginFile& file : built_in.files) {
    if (!override_built_in(scan.files, file)) kept.push_back(std::move(file));
  }
  scan.files.insert(scan.files.end(), kept.begin(), kept.end());
  scan.directories.insert(scan.directories.end(), built_in.directories.begin(),
                          built_in.directories.end());
  return scan;
}

const PluginFile* PluginScan::find(parley_kind kind, std::string_view name) const {
  for (const PluginFile& file : files) {
    if (file.usable() && file.facts->kind == kind && file.facts->name == name) return &file;
  }
  return nullptr;
}

std::string PluginScan::why_not(parley_kind kind, std::string_view name) const {
  for (const PluginFile& file : files) {
    if (file.refusal && claims(file, kind, name)) {
      return PluginRefusal{file.path, *file.refusal}.message();
    }
  }
  return "no " + kind_words(kind) + " '" + std::string(name) + "' in any plugin directory";
}

}  // namespace parley
