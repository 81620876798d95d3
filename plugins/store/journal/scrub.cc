// SPDX-License-Identifier: Apache-2.0
#include "plugins/store/journal/scrub.h"

#include "core/base/codec.h"
#include "plugins/store/journal/file_reader.h"

namespace parley::journal {
namespace {

/// The offset of the first damage before `end`, or in the end marker of a file that is `full`.
std::optional<std::uint64_t> first_damage(FileReader& file, std::uint64_t number, std::uint64_t end,
                                          bool full,
                                          const std::function<bool(std::uint64_t)>& pace) {
  if (!file.head()) return 0;
  for (std::uint64_t at = file_head_size; at < end; ++number) {
    const std::optional<FrameHead> frame = file.frame_at(at);
    if (!frame || frame->number != number) return at;
    at += frame_head_size + frame->size;
    if (!pace(frame_head_size + frame->size)) return std::nullopt;
  }
  if (!full || file.head()->format_2) return std::nullopt;
  const std::uint64_t marker = Reader{file.read({end, end_marker_size})}.u64();
  return marker == end_marker(file.head()->salt, number) ? std::nullopt : std::optional{end};
}

}  // namespace

StoreScrub scrub_of(std::filesystem::path directory, std::map<FileNumber, std::uint64_t> ends) {
  return [directory = std::move(directory),
          ends = std::move(ends)](const auto& pace) -> std::string {
    for (const auto& [number, end] : ends) {
      if (!pace(0)) break;
      const std::filesystem::path path = path_of(directory, number);
      if (const auto cached = disk::File::open(path, disk::File::Mode::Read))
        cached->drop_cached_pages_before(end);
      Result<FileReader> file = FileReader::open(path);
      if (!file) continue;  // It has become obsolete, or find_missing_file reports it.
      if (const auto at = first_damage(*file, number, end, number != ends.rbegin()->first, pace)) {
        return path.string() + ": expected an intact journal, found damage at byte " +
               std::to_string(*at);
      }
    }
    return {};
  };
}

}  // namespace parley::journal
