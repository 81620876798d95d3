// SPDX-License-Identifier: Apache-2.0
//
// The file of `parley objects export`: the whole state of one object, apart from the
// cluster and the backend that kept it.
//
//   file = magic:"PARLEYOB" version:u8 type:text object:text deployment:text
//          state:bytes sha256:32      (of all before it; text and bytes: size:varint, content)
#pragma once

#include <string>

#include "apps/host/keys/sha256_stream.h"
#include "apps/parley/objects/export_output.h"
#include "apps/parley/objects/import_input.h"
#include "core/api/part_reader.h"

namespace parley {

struct StateFileHead {
  std::string type;        ///< The object's plugin.
  std::string object;      ///< Its name.
  std::string deployment;  ///< Where it comes from.
  std::uint64_t size = 0;  ///< Of the state.
};

/// Copies the parts. The error is Unavailable if they are not exactly `size` bytes.
Status copy_export(const NextPart& next, std::uint64_t size, ExportOutput& out);
/// The same as a state file, which gets its checksum only if the state is complete.
Status write_state_file(const StateFileHead& head, const NextPart& next, ExportOutput& out);

class StateFileReader final : public ImportedState {
 public:
  /// The input outlives the reader.
  explicit StateFileReader(ImportInput& input) : input_(input) {}

  /// Call it first. An error of the kind BadSource says what was expected and found.
  Status read_head();
  const StateFileHead& head() const { return head_; }

  std::uint64_t size() const override { return head_.size; }
  Result<ByteView> read(std::size_t size) override;
  bool rewind() override { return input_.rewind() && read_head(); }

 private:
  Error malformed(const std::string& expected, const std::string& found) const;
  Error damaged() const { return malformed("a valid checksum", "a damaged or truncated file"); }

  ImportInput& input_;
  StateFileHead head_;
  std::uint64_t left_ = 0;
  Sha256Stream hash_;
};

}  // namespace parley
