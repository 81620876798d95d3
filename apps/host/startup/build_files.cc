// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/build_files.h"

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <mutex>
#include <span>
#include <sstream>

#include "apps/control/revision/library_pins.h"
#include "apps/host/startup/mapped_libraries.h"
#include "core/base/codec.h"
#include "core/loader/elf_bytes.h"
#include "core/loader/plugin_file.h"
#include "core/loader/sha256.h"

namespace parley {
namespace {

using SearchFolders = std::vector<std::filesystem::path>;

constexpr std::string_view packed_build_mark = "\nparley-libraries 1\n";

struct SeenLibraries {
  std::mutex mutex;
  std::set<std::filesystem::path> paths;
};

SeenLibraries& seen_libraries() {
  static SeenLibraries seen;
  return seen;
}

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

BuildFile build_file_of(const std::filesystem::path& path, Bytes content,
                        const SearchFolders& inherited) {
  BuildFile file{path, std::move(content), {}, {}};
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

/// It stands for a library that cannot be packed, which then is loaded from its own path.
Bytes checksum_of_library(const std::filesystem::path& path) {
  Fingerprint sum;
  std::string piece(std::size_t{1} << 20, '\0');
  for (std::ifstream in{path, std::ios::binary};
       in.read(piece.data(), std::ssize(piece)).gcount() > 0;)
    sum.add(view_of(piece).first(static_cast<std::size_t>(in.gcount())));
  return to_bytes(view_of(std::to_string(sum.value())));
}

BuildFile read_private_library(const std::filesystem::path& path, const SearchFolders& inherited) {
  auto content = read_plugin_file(path);
  Bytes* const bytes = std::get_if<Bytes>(&content);
  const std::lock_guard lock{seen_libraries().mutex};
  seen_libraries().paths.insert(path);
  return build_file_of(path, bytes == nullptr ? checksum_of_library(path) : std::move(*bytes),
                       inherited);
}

/// Nullopt if the content is not that of a packed file with libraries.
std::optional<BuildFiles> unpacked_build(const std::filesystem::path& path, ByteView content) {
  const std::size_t trailer = sizeof(std::uint64_t) + packed_build_mark.size();
  if (content.size() < trailer || !text_of(content).ends_with(packed_build_mark))
    return std::nullopt;
  Reader in{content.first(content.size() - trailer)};
  BuildFiles build;
  build.files.push_back(
      build_file_of(path, to_bytes(in.raw(Reader{content.last(trailer)}.u64())), {}));
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left)
    build.files.push_back(build_file_of(path, to_bytes(in.bytes()), {}));
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const std::string name{in.text()};
    const std::uint64_t index = in.varint();
    if (index >= build.files.size()) return std::nullopt;
    build.libraries[name] = index;
    if (index > 0) build.files[index].path = name;
  }
  return in.ok() ? std::optional{std::move(build)} : std::nullopt;
}

BuildFiles with_installed_libraries(BuildFile plugin) {
  BuildFiles build;
  build.files.push_back(std::move(plugin));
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
        build.files.push_back(read_private_library(path, build.files[user].rpath));
    }
  }
  if (build.files.size() == 1 || build.packed().size() <= plugin_file_size_max) return build;
  for (BuildFile& library : std::span{build.files}.subspan(1))
    library = build_file_of(library.path, checksum_of_library(library.path), {});
  return build;
}

}  // namespace

Bytes BuildFiles::packed() const {
  Bytes all = files.front().content;
  if (files.size() == 1) return all;
  Writer out{all};
  out.varint(files.size() - 1);
  for (const BuildFile& library : std::span{files}.subspan(1)) out.bytes(library.content);
  out.varint(libraries.size());
  for (const auto& [name, index] : libraries) {
    out.text(name);
    out.varint(index);
  }
  out.u64(files.front().content.size());
  out.raw(view_of(packed_build_mark));
  return all;
}

std::string BuildFiles::identity(const PluginFacts& facts) const {
  const Bytes& plugin = files.front().content;
  if (files.size() == 1) return build_of(facts, plugin);
  return build_of(facts, packed()) + revision::own_file_marker + to_hex(sha256(plugin).bytes);
}

bool BuildFiles::has_installed_libraries() const {
  return with_installed_libraries(files.front()).packed() == packed();
}

BuildFiles read_build(const std::filesystem::path& plugin) {
  auto read = read_plugin_file(plugin);
  Bytes* const bytes = std::get_if<Bytes>(&read);
  Bytes content = bytes == nullptr ? Bytes{} : std::move(*bytes);
  if (std::optional<BuildFiles> build = unpacked_build(plugin, content)) return *std::move(build);
  return with_installed_libraries(build_file_of(plugin, std::move(content), {}));
}

std::set<std::filesystem::path> private_libraries_seen() {
  const std::lock_guard lock{seen_libraries().mutex};
  return seen_libraries().paths;
}

}  // namespace parley
