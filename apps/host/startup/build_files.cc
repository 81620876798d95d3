// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/build_files.h"

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <sstream>

#include "apps/host/startup/mapped_libraries.h"
#include "core/loader/elf_bytes.h"
#include "core/loader/plugin_file.h"

namespace parley {
namespace {

using SearchFolders = std::vector<std::filesystem::path>;

std::string with_origin(std::string text, const std::filesystem::path& file) {
  const std::string origin = file.parent_path();
  for (const std::string_view word : {"$ORIGIN", "${ORIGIN}"}) {
    for (std::size_t at = 0; (at = text.find(word, at)) != std::string::npos; at += origin.size())
      text.replace(at, word.size(), origin);
  }
  return text;
}

void add_search_folders(SearchFolders& folders, const std::string& list,
                        const std::filesystem::path& file) {
  std::istringstream entries{list};
  for (std::string entry; std::getline(entries, entry, ':');)
    folders.emplace_back(with_origin(entry, file));
}

BuildFile read_build_file(const std::filesystem::path& path, const SearchFolders& inherited) {
  BuildFile file{path, {}, {}, {}};
  auto content = read_plugin_file(path);
  if (Bytes* const bytes = std::get_if<Bytes>(&content)) file.content = std::move(*bytes);
  file.links = read_links(file.content);
  if (file.links && file.links->runpath.empty())
    add_search_folders(file.rpath, file.links->rpath, path);
  file.rpath.insert(file.rpath.end(), inherited.begin(), inherited.end());
  return file;
}

/// The dynamic linker passes over a library for another processor.
bool is_for_processor_of(const std::filesystem::path& library, const BuildFile& user) {
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(library, ignored)) return false;
  std::string start(sizeof(Elf64_Ehdr), '\0');
  std::ifstream{library, std::ios::binary}.read(start.data(), std::ssize(start));
  const auto found = parley::read_at<Elf64_Ehdr>(view_of(start), 0);
  const auto wanted = parley::read_at<Elf64_Ehdr>(user.content, 0);
  return found && wanted && found->e_ident[EI_CLASS] == wanted->e_ident[EI_CLASS] &&
         found->e_machine == wanted->e_machine;
}

/// Searches in the order of ld.so(8). Empty if the library is not private.
std::filesystem::path find_private_library(const std::string& name, const BuildFile& user,
                                           const ElfLinks& links) {
  const std::filesystem::path needed = with_origin(name, user.path);
  if (libraries_of_program().contains(needed.filename())) return {};
  if (needed.has_parent_path()) return is_for_processor_of(needed, user) ? needed : "";
  SearchFolders folders = links.runpath.empty() ? user.rpath : SearchFolders{};
  if (const char* const variable = ::secure_getenv("LD_LIBRARY_PATH"))
    add_search_folders(folders, variable, user.path);
  add_search_folders(folders, links.runpath, user.path);
  for (const std::filesystem::path& folder : folders) {
    if (is_for_processor_of(folder / needed, user)) return folder / needed;
  }
  return {};
}

}  // namespace

std::string BuildFiles::checksum() const {
  std::string sums;
  for (const BuildFile& file : files)
    sums += std::to_string(std::hash<std::string_view>{}(text_of(file.content))) + ' ';
  return sums;
}

BuildFiles read_build(const std::filesystem::path& plugin) {
  BuildFiles build;
  build.files.push_back(read_build_file(plugin, {}));
  // Like the dynamic linker, this goes breadth first, and looks for no name that it has found.
  for (std::size_t user = 0; user < build.files.size(); ++user) {
    const ElfLinks links = build.files[user].links.value_or(ElfLinks{});
    for (const std::string& name : links.needed) {
      if (build.libraries.contains(name)) continue;
      const std::filesystem::path path = find_private_library(name, build.files[user], links);
      if (path.empty()) continue;
      const auto same = std::ranges::find_if(build.files, [&](const BuildFile& each) {
        std::error_code ignored;
        return std::filesystem::equivalent(each.path, path, ignored);
      });
      build.libraries[name] = static_cast<std::size_t>(same - build.files.begin());
      if (same == build.files.end())
        build.files.push_back(read_build_file(path, build.files[user].rpath));
    }
  }
  return build;
}

}  // namespace parley
