// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/append_only.h"

#include <fstream>
#include <iomanip>
#include <sstream>

#include "apps/parley/migration/redis_mirror.h"
#include "apps/parley/progress_line.h"
#include "apps/text/quantity.h"

namespace parley::migration {
namespace {

using AppendOnlyFiles = std::vector<std::filesystem::path>;
constexpr std::size_t append_only_part_size = std::size_t{1} << 20;

/// Each line is pairs of a key and a value. The types are base, history and increment.
Result<AppendOnlyFiles> read_manifest(const std::filesystem::path& manifest) {
  std::ifstream in{manifest};
  if (!in) return Error{ErrorCode::Io, manifest.string() + ": cannot be read"};
  AppendOnlyFiles files;
  for (std::string line; std::getline(in, line);) {
    if (line.starts_with('#')) continue;
    std::map<std::string, std::string> fields;
    std::istringstream words{line};
    for (std::string key; words >> key;) words >> std::quoted(fields[key]);
    const std::string& name = fields["file"];
    const std::string& type = fields["type"];
    if (type == "h") continue;
    if (name.empty() || name.contains('/') || (type != "b" && type != "i")) {
      return Error{
          ErrorCode::BadSource,
          manifest.string() + ": expected a file and its type, found " + quoted_word(line)};
    }
    files.insert(type == "b" ? files.begin() : files.end(), manifest.parent_path() / name);
  }
  if (files.empty()) return Error{ErrorCode::BadSource, manifest.string() + ": it lists no file"};
  return files;
}

Result<AppendOnlyFiles> find_append_only_files(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_directory(path, error)) {
    if (path.ends_with(".manifest")) return read_manifest(path);
    // An upgraded server keeps the name of its old file for the base.
    if (!path.ends_with(".incr.aof") && !path.ends_with(".base.aof") &&
        !std::filesystem::exists(path + ".manifest", error))
      return AppendOnlyFiles{path};
    return Error{ErrorCode::BadSource,
                 path + ": it is only a part of an append-only directory; import the directory"};
  }
  AppendOnlyFiles manifests;
  for (std::filesystem::directory_iterator at{path, error}, end; !error && at != end;
       at.increment(error)) {
    if (at->path().extension() == ".manifest") manifests.push_back(at->path());
  }
  if (error) return Error{ErrorCode::Io, path + ": cannot be read: " + error.message()};
  if (manifests.size() == 1) return read_manifest(manifests.front());
  return Error{ErrorCode::BadSource,
               fmt::format("{}: expected a file, or an append-only directory with one .manifest "
                           "file, found a directory with {}",
                           path, manifests.size())};
}

class AppendOnlyReplay {
 public:
  explicit AppendOnlyReplay(const Served& served) : mirror_(served) {}

  Status replay(ImportInput& input, bool is_first, bool is_last) {
    WriteStream stream;
    if (is_first && begins_rdb_file(input)) {
      if (Status loaded = load_preamble(input, stream); !loaded) return loaded;
    }
    for (bool has_more = true; has_more;) {
      const ByteView part = input.read(append_only_part_size);
      has_more = !part.empty();
      stream.receive(part);
      if (Status applied = apply_all(stream); !applied) return applied;
    }
    if (stream.pending() == 0) return {};
    if (!is_last || (is_first && stream.consumed() == 0 && base_.empty()))
      return Error{ErrorCode::BadSource, "the file is truncated or damaged"};
    // Redis also drops what a crash has left incomplete.
    warning_ = fmt::format("; warning: the last {} are not a whole write, and were left out",
                           quantity(stream.pending(), "byte"));
    return {};
  }

  Imported finish(const std::string& path) const {
    return {mirror_.exported(),
            fmt::format("data of {}: {}{}{}", path, quantity(writes_, "write"),
                        base_.empty() ? "" : " after a base of " + base_, warning_)};
  }

 private:
  /// Commands may follow the checksum of the RDB file. The first of them is always a SELECT.
  Status load_preamble(ImportInput& input, WriteStream& stream) {
    constexpr std::string_view first_command = "*2\r\n$6\r\nSELECT\r\n";
    constexpr std::size_t end_size = 9;
    std::error_code error;
    const std::uint64_t size = std::filesystem::file_size(input.path(), error);
    if (error) return Error{ErrorCode::Io, error.message()};
    if (size > converted_size_max())
      return Error{ErrorCode::Configuration,
                   "the file is larger than half of this machine's memory"};
    const std::string_view file = text_of(input.read(size));
    std::size_t end = input.path().ends_with(".rdb") ? std::string_view::npos
                                                     : file.find(first_command, end_size);
    for (Status first_failure;; end = file.find(first_command, end + 1)) {
      const bool is_whole = end == std::string_view::npos;
      if (!is_whole && file[end - end_size] != '\xFF') continue;
      const Result<std::string> summary = mirror_.load(view_of(file.substr(0, end)));
      if (!summary && first_failure) first_failure = summary.error();
      if (!summary && is_whole) return first_failure;
      if (!summary) continue;
      base_ = *summary;
      if (!is_whole) stream.receive(view_of(file.substr(end)));
      return {};
    }
  }

  Status apply_all(WriteStream& stream) {
    for (std::vector<RedisWrite> writes = stream.next(); !writes.empty(); writes = stream.next()) {
      for (const RedisWrite& write : writes) {
        if (Status applied = mirror_.apply(write); !applied) return applied;
        ++writes_;
      }
    }
    if (stream.fault().empty()) return {};
    return Error{ErrorCode::BadSource,
                 fmt::format("the file is damaged after {} of commands: {}",
                             quantity(stream.consumed(), "byte"), quoted_word(stream.fault()))};
  }

  RedisMirror mirror_;
  std::uint64_t writes_ = 0;
  std::string base_;
  std::string warning_;
};

}  // namespace

bool is_append_only_path(const std::string& path) {
  std::error_code ignored;
  return path.ends_with(".aof") || path.ends_with(".manifest") ||
         std::filesystem::is_directory(path, ignored);
}

Result<Imported> open_append_only(const Served& served, const std::string& path) {
  if (const Result<RdbConverter> converter = served.rdb_converter(); !converter)
    return converter.error();
  const Result<AppendOnlyFiles> files = find_append_only_files(path);
  if (!files) return files.error();
  AppendOnlyReplay replay{served};
  for (const std::filesystem::path& file : *files) {
    const ProgressLine progress{"replaying " + file.string()};
    ImportInput input{file};
    const Status replayed = replay.replay(input, file == files->front(), file == files->back());
    if (!input.status()) return input.status().error();
    if (replayed) continue;
    return Error{replayed.error().code,
                 file.string() + ": " + replayed.error().message + "; nothing was imported"};
  }
  // A running server may have begun a rewrite, after which its writes go to another file.
  if (const Result<AppendOnlyFiles> now = find_append_only_files(path); !now || *now != *files) {
    return Error{ErrorCode::BadSource,
                 path + ": its manifest has changed meanwhile; stop the server, or use --follow"};
  }
  return replay.finish(path);
}

}  // namespace parley::migration
