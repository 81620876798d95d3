// SPDX-License-Identifier: Apache-2.0
//
// Reads the numbers and strings of the RDB format, and the packed sequences that some strings
// hold. It is total: after the first fault every read returns zero or nothing. No size in the
// input causes an allocation before the bytes that it describes were found.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/bytes.h"
#include "plugins/object/kv/meter.h"

namespace parley::kv::rdb {

/// A packed sequence may hold a field and a value of the largest size.
inline constexpr std::size_t packed_size_max = std::size_t{192} << 20;

struct Fault {
  enum class Kind : std::uint8_t {
    Truncated,
    Damaged,
    Unsupported,  ///< Redis could load it, and this store cannot hold it.
    TooLarge,     ///< The data takes more memory than the caller allows.
  };
  Kind kind;
  std::string cause;
  std::size_t offset;
};

class Input {
 public:
  /// The meter, if there is one, outlives this.
  explicit Input(ByteView bytes, Meter* meter = nullptr) : bytes_(bytes), meter_(meter) {}

  std::string_view raw(std::uint64_t size);
  /// Precondition of both: the size is 1 to 8.
  std::uint64_t little_endian(std::size_t size);
  std::uint64_t big_endian(std::size_t size);
  std::uint8_t byte() { return static_cast<std::uint8_t>(little_endian(1)); }
  /// An unsigned number in the variable encoding of lengths.
  std::uint64_t length();
  /// A string in any encoding. It lies in the input or in `buffer`. `what` names it in a fault.
  std::string_view string(std::string& buffer, std::size_t size_max, std::string_view what);

  /// Only the first fault is kept.
  void fail(Fault::Kind kind, std::string cause);
  void damaged(std::string cause) { fail(Fault::Kind::Damaged, std::move(cause)); }
  /// Fails if the size is above the limit.
  bool fits(std::uint64_t size, std::size_t size_max, std::string_view what);

  /// Charges work, and a buffer that replaces the earlier ones. Fails if the budget is exceeded.
  bool charge(std::uint64_t steps, std::uint64_t buffer_size = 0);
  /// Skips back-lengths as wide ones without checking them, as RESTORE does below version 6.
  void assume_wide_back_lengths() { assumes_wide_ = true; }
  bool assumes_wide_back_lengths() const { return assumes_wide_; }
  /// Skips a string without decompressing it, and returns its size. A number counts as empty.
  std::uint64_t skip_string();
  bool ok() const { return !fault_; }
  const std::optional<Fault>& fault() const { return fault_; }
  std::size_t offset() const { return offset_; }
  std::size_t remaining() const { return bytes_.size() - offset_; }

 private:
  std::uint64_t length_after(std::uint8_t first);
  std::string_view decompress(std::string& buffer, std::size_t size_max, std::string_view what);

  ByteView bytes_;
  Meter* meter_;
  bool assumes_wide_ = false;
  std::uint64_t largest_buffer_ = 0;
  std::size_t offset_ = 0;
  std::optional<Fault> fault_;
};

enum class Packing : std::uint8_t { Ziplist, Listpack, Intset, Zipmap };

/// The elements of the next string of an input, which also receives the faults.
class PackedInput {
 public:
  PackedInput(Input& outer, Packing packing);
  PackedInput(const PackedInput&) = delete;

  /// False at the end, which is then validated, and after a fault.
  bool has_more();
  /// The next element, valid until the next call. Integers are returned in decimal.
  std::string_view text();
  std::int64_t integer();
  std::string_view bytes() const { return bytes_; }
  /// The offsets in `bytes` of the back-lengths so far that would be longer in the wide form.
  const std::vector<std::size_t>& narrow_offsets() const { return narrow_offsets_; }

 private:
  struct Element {
    std::string_view text{};
    std::optional<std::int64_t> number{};
  };
  Element next();
  Element next_of_ziplist();
  Element next_of_listpack();
  Element next_of_zipmap();
  Element signed_number(std::size_t size);
  void read_back_length(std::size_t element_size);
  void malformed();

  Input& outer_;
  Packing packing_;
  std::string buffer_;
  std::string_view bytes_;
  Input in_;
  std::uint64_t declared_ = 0;  ///< The number of elements according to the header.
  std::uint64_t taken_ = 0;
  std::size_t integer_size_ = 0;  ///< Of an intset.
  std::string digits_;
  std::vector<std::size_t> narrow_offsets_;
};

}  // namespace parley::kv::rdb
