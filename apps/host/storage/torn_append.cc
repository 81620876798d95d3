// SPDX-License-Identifier: Apache-2.0
#include "apps/host/storage/torn_append.h"

#include <charconv>
#include <map>

#include "apps/host/os/replace_file.h"
#include "apps/host/storage/local_files.h"

namespace parley {
namespace {

Result<Bytes> read_cut_bytes(const StoreReport& report) {
  const FilePath file = local_file(report.torn_file);
  const Result<FileInput> input = file.system().open(file.string());
  if (!input) return input.error();
  if (input->size <= report.torn_offset) return Bytes{};
  Result<Bytes> bytes = input->read(report.torn_offset, input->size - report.torn_offset);
  if (bytes) bytes->resize(text_of(*bytes).find_last_not_of('\0') + 1);
  return bytes;
}

/// Removes the oldest copies, and those that a crash interrupted. Returns the path of the next.
FilePath make_room_for_torn_copy(const FilePath& folder, const std::string& prefix) {
  std::map<std::uint64_t, FilePath> copies;
  for (const FilePath& file : folder.readable_entries()) {
    const std::string name = file.filename();
    if (!name.starts_with(prefix)) continue;
    std::uint64_t number = 0;
    const char* const end = name.data() + name.size();
    const char* const rest = std::from_chars(name.data() + prefix.size(), end, number).ptr;
    if (rest == end) copies.emplace(number, file);
    if (std::string_view{rest, end} == ".tmp") file.discard();
  }
  const std::uint64_t next = copies.empty() ? 1 : copies.rbegin()->first + 1;
  while (copies.size() >= torn_copies_max) copies.extract(copies.begin()).mapped().discard();
  return folder / (prefix + std::to_string(next));
}

Result<std::string> write_torn_copy(const std::filesystem::path& place, ByteView bytes) {
  // The store may need space to open, and that matters more.
  constexpr std::uint64_t spare_bytes_min = std::uint64_t{1} << 20;
  std::error_code unknown;
  if (std::filesystem::space(place, unknown).available < 2 * bytes.size() + spare_bytes_min)
    return Error{ErrorCode::Io, "the disk is nearly full"};
  const std::filesystem::path folder = place.parent_path() / "damaged";
  if (Status made = make_directory_durably(folder); !made) return made.error();
  const FilePath copy =
      make_room_for_torn_copy(local_file(folder), place.filename().string() + ".torn.");
  const std::unique_ptr<FileOutput> output = copy.system().create(copy.string());
  Status done = output->append(bytes);
  if (done) done = output->commit();
  if (!done) return done.error();
  return copy.string();
}

}  // namespace

std::string keep_torn_append(const std::filesystem::path& place, const StoreReport& report) {
  if (report.torn_file.empty())
    return report.detail + "; the node treats this as a crash during the last append";
  std::string warning = report.detail + "; the incomplete last append is truncated";
  const Result<Bytes> bytes = read_cut_bytes(report);
  if (bytes && bytes->empty()) return warning;
  const Result<std::string> copy = bytes ? write_torn_copy(place, *bytes) : bytes.error();
  return warning + (copy ? ", and its bytes are kept in " + *copy
                         : ", and its bytes cannot be kept: " + copy.error().message);
}

}  // namespace parley
