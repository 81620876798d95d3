// SPDX-License-Identifier: Apache-2.0
//
// What an import reads: a file, a pipe or `-`, the standard input, and the state that comes out of
// it. Neither is ever in memory as a whole.
#pragma once

#include <cstdint>
#include <string>

#include "core/base/bytes.h"
#include "core/base/result.h"

namespace parley {

class ImportInput {
 public:
  explicit ImportInput(std::string path);
  ~ImportInput();
  ImportInput(const ImportInput&) = delete;
  ImportInput& operator=(const ImportInput&) = delete;

  const std::string& path() const { return path_; }
  /// The first failure. After it, the input seems to have ended.
  const Status& status() const { return status_; }
  /// The next bytes, valid until the next call. There are fewer only at the end.
  ByteView peek(std::size_t size);
  /// The same, and advances past them.
  ByteView read(std::size_t size);
  /// Starts again. False, and no effect, unless this is a regular file.
  bool rewind();

 private:
  void fail_with(int error);

  std::string path_;
  int fd_;
  std::int64_t start_ = -1;  ///< The first offset in a regular file.
  Status status_;
  Bytes buffer_;
  std::size_t taken_ = 0;  ///< Of `buffer_`.
};

/// The bytes of an exported state.
class ImportedState {
 public:
  virtual ~ImportedState() = default;
  virtual std::uint64_t size() const = 0;
  /// The next `size` bytes or all that are left, valid until the next call. The last bytes are
  /// returned only if the whole input is intact.
  virtual Result<ByteView> read(std::size_t size) = 0;
  /// As ImportInput::rewind.
  virtual bool rewind() = 0;
};

}  // namespace parley
