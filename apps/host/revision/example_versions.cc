// SPDX-License-Identifier: Apache-2.0
#include "apps/host/revision/example_versions.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <set>

#include "apps/control/revision/node_settings.h"
#include "apps/control/start/first_contact.h"
#include "apps/control/start/first_document.h"
#include "apps/host/deployment/text_file.h"

namespace parley::revision {
namespace {

using ReleaseNumber = std::array<unsigned, 3>;

/// The first release with `parley apply`. The folder of an earlier one only serves SUCCEEDS.
constexpr ReleaseNumber first_release_with_apply{0, 3, 0};

struct EarlierExample {
  std::string release;
  std::string text;
};

std::optional<ReleaseNumber> release_named(std::string_view name) {
  ReleaseNumber release{};
  for (unsigned& part : release) {
    const auto [end, failure] = std::from_chars(name.data(), name.data() + name.size(), part);
    name.remove_prefix(static_cast<std::size_t>(end - name.data()));
    const bool is_last = &part == &release.back();
    if (failure != std::errc{} || (is_last ? !name.empty() : !name.starts_with('.')))
      return std::nullopt;
    if (!is_last) name.remove_prefix(1);
  }
  return release;
}

/// The oldest first. The user's own sources have none, whatever their folders are called.
std::vector<EarlierExample> earlier_examples(const std::filesystem::path& source) {
  std::error_code failure;
  const std::filesystem::path folder =
      std::filesystem::weakly_canonical(std::filesystem::absolute(source, failure), failure)
          .parent_path();
  if (!folder.parent_path().string().ends_with("/apps/examples")) return {};
  std::map<ReleaseNumber, EarlierExample> found;
  for (std::filesystem::directory_iterator at{folder, failure}, end; !failure && at != end;
       at.increment(failure)) {
    const std::string name = at->path().filename().string();
    const std::optional<ReleaseNumber> release = release_named(name);
    if (!release || *release < first_release_with_apply) continue;
    if (const Result<std::string> text = read_used_file(at->path() / source.filename()))
      found[*release] = {name, *text};
  }
  std::vector<EarlierExample> versions;
  versions.reserve(found.size());
  for (auto& [release, version] : found) versions.push_back(std::move(version));
  return versions;
}

std::filesystem::path path_of_source(const std::filesystem::path& file, const std::string& name) {
  std::error_code ignored;
  const auto folder = std::filesystem::absolute(file, ignored).lexically_normal().parent_path();
  return (folder / name).lexically_normal();
}

}  // namespace

ExampleVersions ExampleVersions::last_run_in(const std::vector<FilePath>& directories) {
  ExampleVersions versions;
  for (const FilePath& directory : directories) {
    if (const auto kept = kept_document(directory).find()) return ExampleVersions{*kept};
    // A later release leaves at least one of these records, even if the document is lost.
    versions.has_run_unrecorded_ |= is_claimed(directory) &&
                                    read_contact(directory) == Contact::Unknown &&
                                    !read_node_settings(directory) && !knows_cluster(directory);
  }
  return versions;
}

ReadSourceFile ExampleVersions::reader(const std::filesystem::path& file) const {
  return [*this, file](const std::string& name) -> Result<std::string> {
    const std::vector<EarlierExample> versions = earlier_examples(name);
    if (versions.empty()) return read_used_file(name);
    if (has_run_unrecorded_) return versions.front().text;
    Result<std::string> last = last_run_.player(file)(name);
    if (last && std::ranges::contains(versions, *last, &EarlierExample::text)) return last;
    return read_used_file(name);
  };
}

bool names_changed_example(const std::string& content, const std::filesystem::path& file) {
  const DocumentFiles files = files_of(content);
  return std::ranges::any_of(files.sources, [&](const auto& source) {
    return !earlier_examples(path_of_source(file, source.first)).empty();
  });
}

Status keep_example_versions(const std::string& content, const std::vector<FilePath>& directories) {
  for (const FilePath& directory : directories) {
    const records::Record kept = kept_document(directory);
    if (kept.exists()) continue;
    if (Status made = directory.make_directory(); !made) return made;
    if (Status written = kept.write(view_of(content)); !written) return written;
  }
  return {};
}

std::vector<std::string> outdated_example_warnings(const std::string& content,
                                                   const std::filesystem::path& file) {
  const DocumentFiles files = files_of(content);
  std::set<std::string> warnings;  // A source with an absolute path has two names.
  for (const auto& [name, text] : files.sources) {
    const std::filesystem::path path = path_of_source(file, name);
    const std::vector<EarlierExample> versions = earlier_examples(path);
    const auto running = std::ranges::find(versions, text, &EarlierExample::text);
    if (running == versions.end()) continue;
    // An earlier program has its own copy of each import, even if that has not changed.
    if (const auto installed = read_used_file(path); installed && *installed == text) continue;
    warnings.insert("running " + path.string() + " as release " + running->release +
                    " had it. The installed version corrects a fault (see docs/upgrading.md). "
                    "Once all nodes are upgraded, change to it with `parley plan` and "
                    "`parley apply`");
  }
  return {warnings.begin(), warnings.end()};
}

}  // namespace parley::revision
