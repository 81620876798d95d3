// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/rdb/input.h"

#include <liblzf/lzf.h>

#include <utility>

#include "plugins/object/kv/arguments.h"
#include "plugins/object/kv/rdb/format.h"

namespace parley::kv::rdb {
namespace {

/// The longest back reference of LZF takes 3 bytes and stands for 264.
constexpr std::uint64_t lzf_ratio_max = 88;
constexpr std::uint8_t packed_end = 0xFF;
constexpr std::uint8_t zipmap_long = 0xFE;
constexpr std::uint64_t count_unknown = 0xFFFF;

std::int64_t with_sign(std::uint64_t number, std::size_t bits) {
  return static_cast<std::int64_t>(number << (64 - bits)) >> (64 - bits);
}

std::string_view name_of(Packing packing) {
  if (packing == Packing::Intset) return "an intset";
  if (packing == Packing::Zipmap) return "a zipmap";
  return packing == Packing::Ziplist ? "a ziplist" : "a listpack";
}

}  // namespace

void Input::fail(Fault::Kind kind, std::string cause) {
  if (!fault_) fault_ = Fault{kind, std::move(cause), offset_};
}

bool Input::fits(std::uint64_t size, std::size_t size_max, std::string_view what) {
  if (size > size_max) {
    fail(Fault::Kind::Unsupported, std::string{what} + " has " + std::to_string(size) +
                                       " bytes, and the limit is " + std::to_string(size_max));
  }
  return ok();
}

bool Input::charge(std::uint64_t steps, std::uint64_t buffer_size) {
  if (meter_ == nullptr || !ok()) return ok();
  const std::uint64_t growth = buffer_size - std::min(buffer_size, largest_buffer_);
  largest_buffer_ += growth;
  if (!meter_->hold(growth) || !meter_->spend(steps)) fail(Fault::Kind::TooLarge, {});
  return ok();
}

std::string_view Input::raw(std::uint64_t size) {
  if (size > remaining()) fail(Fault::Kind::Truncated, "the data ends too early");
  if (!ok()) return {};
  const ByteView taken = bytes_.subspan(offset_, size);
  offset_ += size;
  return text_of(taken);
}

std::uint64_t Input::little_endian(std::size_t size) {
  std::uint64_t number = 0;
  std::size_t shift = 0;
  for (const std::uint8_t each : view_of(raw(size))) {
    number |= std::uint64_t{each} << std::exchange(shift, shift + 8);
  }
  return number;
}

std::uint64_t Input::big_endian(std::size_t size) {
  std::uint64_t number = 0;
  for (const std::uint8_t each : view_of(raw(size))) number = number << 8 | each;
  return number;
}

std::uint64_t Input::length() {
  return length_after(byte());
}

std::uint64_t Input::length_after(std::uint8_t first) {
  if (first < 0x40) return first;
  if (first < 0x80) return std::uint64_t{first & 0x3FU} << 8 | byte();
  if (first <= 0x81) return big_endian(first == 0x80 ? 4 : 8);
  damaged("a length has an unknown encoding");
  return 0;
}

std::string_view Input::string(std::string& buffer, std::size_t size_max, std::string_view what) {
  const std::uint8_t first = byte();
  if (first == 0xC3) return decompress(buffer, size_max, what);
  if (first >= 0xC0 && first <= 0xC2) {
    const std::size_t size = std::size_t{1} << (first - 0xC0);
    buffer = std::to_string(with_sign(little_endian(size), 8 * size));
    return buffer;
  }
  const std::string_view text = raw(length_after(first));
  return fits(text.size(), size_max, what) ? text : std::string_view{};
}

std::uint64_t Input::skip_string() {
  const std::uint8_t first = byte();
  if (first >= 0xC0 && first <= 0xC2) return raw(std::size_t{1} << (first - 0xC0)), 0;
  if (first != 0xC3) return raw(length_after(first)).size();
  const std::uint64_t compressed_size = length();
  const std::uint64_t size = length();
  raw(compressed_size);
  return size;
}

std::string_view Input::decompress(std::string& buffer, std::size_t size_max,
                                   std::string_view what) {
  const std::uint64_t compressed_size = length();
  const std::uint64_t size = length();
  const std::string_view compressed = raw(compressed_size);
  if (size == 0 || size > compressed.size() * lzf_ratio_max || compressed.size() / 2 > size) {
    damaged("a compressed string states an impossible size");
  }
  // The reader copies the string before the quota is checked.
  if (!fits(size, size_max, what) || !charge(cost::of_parsing(size), 2 * size)) return {};
  buffer.resize(size);
  if (lzf_decompress(compressed.data(), static_cast<unsigned>(compressed.size()), buffer.data(),
                     static_cast<unsigned>(size)) != size) {
    damaged("a compressed string cannot be decompressed");
    return {};
  }
  return buffer;
}

PackedInput::PackedInput(Input& outer, Packing packing)
    : outer_(outer),
      packing_(packing),
      bytes_(outer.string(buffer_, packed_size_max, name_of(packing))),
      in_(view_of(bytes_)) {
  const std::uint64_t size = in_.little_endian(packing == Packing::Zipmap ? 1 : 4);
  if (packing == Packing::Zipmap) {
    declared_ = size < zipmap_long ? 2 * size : count_unknown;
  } else if (packing == Packing::Intset) {
    integer_size_ = size;
    declared_ = in_.little_endian(4);
    if ((size != 2 && size != 4 && size != 8) || declared_ * size != in_.remaining()) malformed();
  } else {
    if (packing == Packing::Ziplist) in_.raw(4);  // The offset of the last element.
    declared_ = in_.little_endian(2);
    if (size != bytes_.size()) malformed();
  }
  if (!in_.ok()) malformed();
}

void PackedInput::malformed() {
  outer_.damaged(std::string{name_of(packing_)} + " is malformed");
}

bool PackedInput::has_more() {
  if (!outer_.ok()) return false;
  if (packing_ == Packing::Intset) return taken_ < declared_;
  if (in_.remaining() > 0 && view_of(bytes_)[in_.offset()] != packed_end) return true;
  if (in_.remaining() != 1 || (declared_ != taken_ && declared_ != count_unknown)) malformed();
  return false;
}

PackedInput::Element PackedInput::next() {
  if (!has_more()) return malformed(), Element{};
  ++taken_;
  const Element element = packing_ == Packing::Intset    ? signed_number(integer_size_)
                          : packing_ == Packing::Ziplist ? next_of_ziplist()
                          : packing_ == Packing::Zipmap  ? next_of_zipmap()
                                                         : next_of_listpack();
  if (!in_.ok()) malformed();
  return element;
}

PackedInput::Element PackedInput::signed_number(std::size_t size) {
  return {.number = with_sign(in_.little_endian(size), 8 * size)};
}

PackedInput::Element PackedInput::next_of_zipmap() {
  const std::uint8_t first = in_.byte();
  const std::uint64_t size = first == zipmap_long ? in_.little_endian(4) : first;
  const bool is_value = taken_ % 2 == 0;
  const std::uint8_t padding = is_value ? in_.byte() : 0;
  const Element element{in_.raw(size)};
  in_.raw(padding);
  return element;
}

PackedInput::Element PackedInput::next_of_ziplist() {
  if (in_.byte() == 0xFE) in_.raw(4);  // The size of the previous element.
  const std::uint8_t first = in_.byte();
  if (first < 0x40) return {in_.raw(first)};
  if (first < 0x80) return {in_.raw(std::uint64_t{first & 0x3FU} << 8 | in_.byte())};
  if (first < 0xC0) return {in_.raw(in_.big_endian(4))};
  if (first >= 0xF1 && first <= 0xFD) return {.number = first - 0xF1};
  switch (first) {
    case 0xFE:
      return signed_number(1);
    case 0xC0:
      return signed_number(2);
    case 0xF0:
      return signed_number(3);
    case 0xD0:
      return signed_number(4);
    case 0xE0:
      return signed_number(8);
    default:
      return malformed(), Element{};
  }
}

PackedInput::Element PackedInput::next_of_listpack() {
  const std::size_t begin = in_.offset();
  const std::uint8_t first = in_.byte();
  Element element;
  if (first < 0x80) {
    element.number = first;
  } else if (first < 0xC0) {
    element.text = in_.raw(first & 0x3FU);
  } else if (first < 0xE0) {
    element.number = with_sign(std::uint64_t{first & 0x1FU} << 8 | in_.byte(), 13);
  } else if (first < 0xF0) {
    element.text = in_.raw(std::uint64_t{first & 0x0FU} << 8 | in_.byte());
  } else if (first == 0xF0) {
    element.text = in_.raw(in_.little_endian(4));
  } else if (first <= 0xF4) {
    element = signed_number(first == 0xF4 ? 8 : first - 0xEFU);
  } else {
    malformed();
  }
  read_back_length(in_.offset() - begin);
  return element;
}

void PackedInput::read_back_length(std::size_t element_size) {
  std::size_t size = back_length_size(element_size, BackLengths::Wide);
  if (outer_.assumes_wide_back_lengths()) return static_cast<void>(in_.raw(size));
  if (has_two_back_lengths(element_size) && !bytes_.substr(in_.offset()).starts_with('\0')) {
    narrow_offsets_.push_back(in_.offset());
    --size;
  }
  for (std::size_t i = 0; i < size; ++i) {
    if (in_.byte() != back_length_byte(element_size, size, i)) malformed();
  }
}

std::string_view PackedInput::text() {
  const Element element = next();
  if (!element.number) return element.text;
  digits_ = std::to_string(*element.number);
  return digits_;
}

std::int64_t PackedInput::integer() {
  const Element element = next();
  const std::optional<std::int64_t> number =
      element.number ? element.number : parse_integer(element.text);
  if (!number) malformed();
  return number.value_or(0);
}

}  // namespace parley::kv::rdb
