// SPDX-License-Identifier: Apache-2.0
#include "apps/control/recover/saved_state.h"

#include <fmt/format.h>

#include "apps/control/records/record.h"
#include "core/base/codec.h"
#include "core/base/digest.h"

namespace parley::recover {
namespace {

constexpr std::size_t saved_part_head_size = 12;

std::string saved_prefix_of(std::uint64_t recovery) {
  return fmt::format("{:016x}.", recovery);
}

}  // namespace

FilePath saved_state_file(const FilePath& directory, std::uint64_t recovery, InstanceId source) {
  return records::Record{directory, records::Kind::SavedState,
                         saved_prefix_of(recovery) + std::to_string(source.value)}
      .path();
}

void discard_other_saved_states(const FilePath& directory, std::uint64_t recovery) {
  for (const records::Record& state : records::records_in(directory, records::Kind::SavedState)) {
    if (!state.key().starts_with(saved_prefix_of(recovery))) state.discard();
  }
}

bool is_saved_state_intact(const FilePath& file) {
  const Result<FileInput> input = file.system().open(file.string());
  SavedStateReader reader{file};
  for (std::uint64_t part = 0; input && reader.end() < input->size; ++part) {
    if (!reader(part)) return false;
  }
  return input.ok();
}

Result<bool> SavedStateWriter::write_some() {
  constexpr std::size_t slice_bytes = std::size_t{4} << 20;
  Bytes slice;
  while (state_.has_next() && slice.size() < slice_bytes) {
    const Result<Bytes> part = state_.next_part();
    if (!part) return part.error();
    Writer out{slice};
    out.u32(static_cast<std::uint32_t>(part->size()));
    out.u64(fingerprint(*part));
    out.raw(*part);
  }
  if (Status written = output_->append(slice); !written) return written.error();
  return !state_.has_next();
}

Result<Bytes> SavedStateReader::operator()(std::uint64_t number) {
  const Result<FileInput> input = file_.system().open(file_.string());
  if (!input) return Error{ErrorCode::Io, file_.string() + ": " + input.error().message};
  const Error damage{ErrorCode::Io, file_.string() + " is damaged"};
  if (number < number_) number_ = offset_ = 0;
  for (;; ++number_) {
    if (offset_ + saved_part_head_size > input->size) return damage;
    const Result<Bytes> head = input->read(offset_, saved_part_head_size);
    if (!head) return head.error();
    Reader in{*head};
    const std::uint32_t size = in.u32();
    const std::uint64_t begin = offset_ + saved_part_head_size;
    if (begin + size > input->size) return damage;
    if (number_ == number) {
      end_ = begin + size;
      Result<Bytes> part = input->read(begin, size);
      if (part && fingerprint(*part) != in.u64()) return damage;
      return part;
    }
    offset_ = begin + size;
  }
}

}  // namespace parley::recover
