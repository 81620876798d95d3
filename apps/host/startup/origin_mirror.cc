// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/origin_mirror.h"

#include <cstdlib>
#include <map>
#include <mutex>

#include "core/loader/plugin_file.h"
#include "core/loader/private_copy.h"

namespace parley {
namespace {

/// Returns the folder's place under `root`. Each parent has a link to each of its other entries.
std::filesystem::path mirror_folder(const std::filesystem::path& folder,
                                    const std::filesystem::path& root) {
  std::error_code error;
  std::filesystem::path real = std::filesystem::canonical(folder, error);
  std::filesystem::path mirrored = root / real.relative_path();
  std::filesystem::create_directories(mirrored, error);
  for (; real.has_relative_path(); real = real.parent_path()) {
    for (std::filesystem::directory_iterator at{real, error}; !error && at != decltype(at){};
         at.increment(error)) {
      std::error_code exists;
      std::filesystem::create_symlink(at->path(), root / at->path().relative_path(), exists);
    }
  }
  return mirrored;
}

class OriginMirrors {
 public:
  ~OriginMirrors() {
    std::error_code ignored;
    for (const auto& [kept, mirror] : mirrors_) std::filesystem::remove_all(mirror.root, ignored);
  }

  std::filesystem::path place(const std::filesystem::path& folder,
                              const std::filesystem::path& kept) {
    const std::lock_guard lock{mutex_};
    std::error_code error;
    if (!mirrors_.contains(kept) || !std::filesystem::exists(mirrors_.at(kept).file, error)) {
      std::string root = std::filesystem::temp_directory_path(error) / "parley-plugin-XXXXXX";
      if (error || ::mkdtemp(root.data()) == nullptr) return kept;
      const std::filesystem::path file = mirror_folder(folder, root) / kept.filename();
      mirrors_[kept] = {root, std::filesystem::copy_file(kept, file, error) ? file : kept};
    }
    return mirrors_.at(kept).file;
  }

  std::string with_real_paths(std::string text) {
    const auto replace = [&](const std::string& from, const std::string& to) {
      for (std::size_t at = 0; (at = text.find(from, at)) != std::string::npos; at += to.size())
        text.replace(at, from.size(), to);
    };
    const std::lock_guard lock{mutex_};
    for (const auto& [kept, mirror] : mirrors_) {
      replace(mirror.file.string(), kept.string());
      replace(mirror.root.string(), "");
    }
    return text;
  }

 private:
  struct Mirror {
    std::filesystem::path root;
    std::filesystem::path file;
  };

  std::mutex mutex_;
  std::map<std::filesystem::path, Mirror> mirrors_;
};

OriginMirrors& origin_mirrors() {
  static OriginMirrors mirrors;
  return mirrors;
}

}  // namespace

std::filesystem::path with_libraries_of(const std::filesystem::path& folder,
                                        const std::filesystem::path& kept) {
  const auto content = read_plugin_file(kept);
  const Bytes* const bytes = std::get_if<Bytes>(&content);
  return bytes != nullptr && mentions_origin(*bytes) ? origin_mirrors().place(folder, kept) : kept;
}

std::string without_mirrors(std::string text) {
  return origin_mirrors().with_real_paths(std::move(text));
}

}  // namespace parley
