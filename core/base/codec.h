// SPDX-License-Identifier: Apache-2.0
//
// Little-endian, length-prefixed encoding. Writer appends; Reader never reads
// past the end: the first short or malformed field makes it fail for good, so
// a decoder checks once, at the end. One value has one encoding: non-minimal
// varints are refused.
#pragma once

#include <concepts>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string_view>

#include "core/base/bytes.h"
#include "core/base/principal_set.h"

namespace parley {

/// The output of a Writer that refers to its large fields, so that only join() copies them.
class GatheredBytes {
 public:
  GatheredBytes() { copied_.reserve(128); }  // Most records are small.

  SharedBytes join() const {
    SharedBytes joined;
    if (copied_.empty()) return joined;  // Each field has its length there.
    std::uint8_t* out = joined.allocate(copied_.size() + fields_size_, headroom);
    std::size_t done = 0;
    for (const Field& field : fields_) {
      out = SharedBytes::append_to(out, ByteView{copied_}.subspan(done, field.position - done));
      out = SharedBytes::append_to(out, field.bytes);
      done = field.position;
    }
    SharedBytes::append_to(out, ByteView{copied_}.subspan(done));
    return joined;
  }

 private:
  friend class Writer;

  struct Field {
    std::size_t position;  ///< In `copied_`.
    ByteView bytes;
    SharedBytes owner;
  };
  static constexpr std::size_t field_size_min = 256;
  /// The kernel puts the head of a log entry before its record.
  static constexpr std::uint32_t headroom = 8;

  Bytes copied_;
  std::vector<Field> fields_;
  std::size_t fields_size_ = 0;
};

class Writer {
 public:
  explicit Writer(Bytes& out) : out_(out) {}
  explicit Writer(GatheredBytes& out) : out_(out.copied_), gathered_(&out) {}

  void u8(std::uint8_t value) { out_.push_back(value); }
  void u16(std::uint16_t value) { fixed(value); }
  void u32(std::uint32_t value) { fixed(value); }
  void u64(std::uint64_t value) { fixed(value); }
  void flag(bool value) { u8(value ? 1 : 0); }

  void varint(std::uint64_t value) {
    for (; value >= 0x80; value >>= 7) out_.push_back(static_cast<std::uint8_t>(value | 0x80));
    out_.push_back(static_cast<std::uint8_t>(value));
  }

  void raw(ByteView bytes) { out_.insert(out_.end(), bytes.begin(), bytes.end()); }
  /// A varint length, then the bytes.
  void bytes(ByteView bytes) {
    varint(bytes.size());
    raw(bytes);
  }
  /// A template, so that `bytes({})` is not ambiguous.
  void bytes(const std::same_as<SharedBytes> auto& shared) { lasting_bytes(shared, shared); }
  /// Like bytes(), for a field that belongs to `owner` or else outlives the output.
  void lasting_bytes(ByteView field, const SharedBytes& owner = {}) {
    if (gathered_ == nullptr || field.size() < GatheredBytes::field_size_min) return bytes(field);
    varint(field.size());
    gathered_->fields_.push_back({out_.size(), field, owner});
    gathered_->fields_size_ += field.size();
  }
  void text(std::string_view text) { bytes(view_of(text)); }

  /// A varint count, then ascending gaps: small sets are small.
  void principals(const PrincipalSet& set) {
    varint(set.size());
    std::uint32_t next = 0;
    set.for_each([&](PrincipalId member) {
      varint(member.value - next);
      next = member.value + 1;
    });
  }

  std::size_t size() const { return out_.size() + (gathered_ ? gathered_->fields_size_ : 0); }

 private:
  template <class Number>
  void fixed(Number value) {
    for (std::size_t i = 0; i < sizeof(Number); ++i) {
      out_.push_back(static_cast<std::uint8_t>(value >> (8 * i)));
    }
  }

  Bytes& out_;
  GatheredBytes* gathered_ = nullptr;
};

class Reader {
 public:
  explicit Reader(ByteView in) : in_(in) {}

  std::uint8_t u8() { return fixed<std::uint8_t>(); }
  std::uint16_t u16() { return fixed<std::uint16_t>(); }
  std::uint32_t u32() { return fixed<std::uint32_t>(); }
  std::uint64_t u64() { return fixed<std::uint64_t>(); }
  bool flag() {
    const std::uint8_t value = u8();
    if (value > 1) fail();
    return value == 1;
  }
  std::uint64_t varint() {
    if (in_.empty() || in_.front() >= 0x80) return long_varint();
    const std::uint8_t value = in_.front();
    in_ = in_.subspan(1);
    return value;
  }

  /// The next `size` bytes; borrowed from the input. Empty after a failure.
  ByteView raw(std::uint64_t size) {
    if (failed_ || size > in_.size()) return fail();
    const ByteView taken = in_.first(static_cast<std::size_t>(size));
    in_ = in_.subspan(taken.size());
    return taken;
  }
  ByteView bytes() { return raw(varint()); }
  std::string_view text() { return text_of(bytes()); }

  /// Members at or above `bound` fail the reader, so a hostile set stays small.
  PrincipalSet principals(std::uint32_t bound);

  ByteView rest() { return raw(in_.size()); }
  std::size_t remaining() const { return in_.size(); }
  bool ok() const { return !failed_; }
  /// Whether all was well and nothing is left over.
  bool finished() const { return !failed_ && in_.empty(); }
  /// The value, if so.
  template <class Value>
  std::optional<Value> finished(Value value) const {
    if (!finished()) return std::nullopt;
    return value;
  }
  /// Marks the input as malformed; used by decoders that find a bad value.
  ByteView fail() {
    failed_ = true;
    in_ = {};
    return {};
  }

 private:
  std::uint64_t long_varint();
  template <class Number>
  Number fixed() {
    const ByteView taken = raw(sizeof(Number));
    if (taken.size() != sizeof(Number)) return 0;
    Number value = 0;
    for (std::size_t i = 0; i < sizeof(Number); ++i) {
      value = static_cast<Number>(value | static_cast<Number>(Number{taken[i]} << (8 * i)));
    }
    return value;
  }

  ByteView in_;
  bool failed_ = false;
};

/// What `write` writes with the Writer it is given.
template <class Write>
SharedBytes written(Write&& write) {
  GatheredBytes bytes;
  Writer out{bytes};
  write(out);
  return bytes.join();
}

/// What `write` writes, and then `tail` as Writer::bytes. The tail is copied only once, or
/// not at all if `donor` can give up its memory.
template <class Write>
SharedBytes written_before(ByteView tail, Write&& write, SharedBytes* donor = nullptr) {
  Bytes head;
  head.reserve(64);
  Writer out{head};
  write(out);
  out.varint(tail.size());
  return donor != nullptr ? SharedBytes{head, tail, *donor} : SharedBytes{head, tail};
}

}  // namespace parley
