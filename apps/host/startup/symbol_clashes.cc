// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/symbol_clashes.h"

#include <dlfcn.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "apps/host/startup/mapped_libraries.h"
#include "core/loader/plugin_file.h"

namespace parley {
namespace {

bool is_allocator_symbol(std::string_view name) {
  // These begin the names of the operators new and delete.
  for (const char* start : {"_Znw", "_Zna", "_Zdl", "_Zda"}) {
    if (name.starts_with(start)) return true;
  }
  constexpr std::string_view functions[] = {
      "aligned_alloc", "calloc",         "free",    "malloc",  "malloc_usable_size",
      "memalign",      "posix_memalign", "pvalloc", "realloc", "reallocarray",
      "valloc"};
  return std::ranges::contains(functions, name);
}

bool looks_up_symbol(std::span<const BuildFile> files, const std::string& name) {
  return std::ranges::any_of(files, [&](const BuildFile& file) {
    return file.links && file.links->looked_up.contains(name);
  });
}

/// Compilers make weak symbols of inline functions and templates, for which any copy will do. Their
/// names are mangled or reserved.
bool needs_own_symbol(std::span<const BuildFile> files, const std::string& name) {
  const bool is_generated =
      name.starts_with("_Z") || name.starts_with("__") || name.starts_with("DW.");
  return std::ranges::any_of(files, [&](const BuildFile& file) {
    return file.links && file.links->defined.contains(name) &&
           (file.links->defined.at(name) || !is_generated);
  });
}

std::map<std::string, std::string> definitions_of_program(const std::set<std::string>& names) {
  std::map<std::string, std::string> found;
  if (names.empty()) return found;
  // dlsym passes over the obsolete symbols of a library, such as `step` of glibc. Binding does not.
  for (const auto& [library, path] : libraries_of_program()) {
    const auto content = read_plugin_file(path);
    const Bytes* const bytes = std::get_if<Bytes>(&content);
    const std::optional<ElfLinks> links = bytes == nullptr ? std::nullopt : read_links(*bytes);
    for (const std::string& name : names) {
      if (links && links->defined.contains(name)) found.emplace(name, library);
    }
  }
  for (const std::string& name : names) {
    if (::dlsym(RTLD_DEFAULT, name.c_str()) != nullptr) found.emplace(name, "the program");
  }
  return found;
}

/// A library that was opened with RTLD_GLOBAL is itself part of the global scope.
bool is_global_definition(const std::filesystem::path& file, const std::string& name) {
  Dl_info found{};
  return ::dladdr(::dlsym(RTLD_DEFAULT, name.c_str()), &found) != 0 && file == found.dli_fname;
}

}  // namespace

SymbolClashes find_symbol_clashes(std::span<const BuildFile> files) {
  SymbolClashes clashes;
  std::set<std::string> names;
  for (const BuildFile& file : files) {
    if (!file.links) continue;
    for (const auto& [name, is_strong] : file.links->defined) {
      if (!looks_up_symbol(files, name)) continue;
      if (!is_allocator_symbol(name)) {
        names.insert(name);
      } else if (is_strong) {
        clashes.allocators.insert(name);
      }
    }
  }
  clashes.libraries = definitions_of_program(names);
  return clashes;
}

std::set<std::string> symbols_to_rename(const SymbolClashes& clashes,
                                        std::span<const BuildFile> files) {
  std::set<std::string> names;
  for (const BuildFile& file : files) {
    if (!file.links) return {};
    for (const auto& [name, library] : clashes.libraries) {
      if (file.links->defined.contains(name)) names.insert(name);
    }
  }
  return names;
}

std::string describe_remaining_clashes(const SymbolClashes& clashes,
                                       std::span<const BuildFile> files, std::size_t renamed) {
  const std::set<std::string> own = symbols_to_rename(clashes, files.first(renamed));
  std::vector<std::string> remaining;
  for (const auto& [name, library] : clashes.libraries) {
    if (needs_own_symbol(files, name) &&
        (!own.contains(name) || looks_up_symbol(files.subspan(renamed), name)))
      remaining.push_back(fmt::format("'{}' of {}", name, library));
  }
  if (remaining.empty()) return {};
  return fmt::format(
      "it gets {} in place of its own, because its files cannot be copied and relinked; rename "
      "each symbol, or make it static",
      fmt::join(remaining, ", "));
}

std::string describe_clashes_outside_build(const std::filesystem::path& plugin) {
  const BuildFiles build = read_build(plugin);
  std::vector<BuildFile> files;
  for (const std::filesystem::path& path : mapped_in_place()) {
    const auto is_same = [&](const BuildFile& file) {
      std::error_code ignored;
      return std::filesystem::equivalent(file.path, path, ignored);
    };
    if (is_system_library(path) || std::ranges::any_of(build.files, is_same)) continue;
    const auto content = read_plugin_file(path);
    if (const Bytes* const bytes = std::get_if<Bytes>(&content))
      files.push_back({path, {}, read_links(*bytes), {}});
  }
  std::vector<std::string> remaining;
  for (const auto& [name, library] : find_symbol_clashes(files).libraries) {
    for (const BuildFile& file : files) {
      if (needs_own_symbol({&file, 1}, name) && !is_global_definition(file.path, name))
        remaining.push_back(
            fmt::format("'{}' of {} replaces that of {}", name, library, file.path.string()));
    }
  }
  if (remaining.empty()) return {};
  return fmt::format(
      "{}, because Parley relinks no library that is opened with dlopen or found through ldconfig; "
      "rename each symbol, or make it static",
      fmt::join(remaining, ", and "));
}

}  // namespace parley
