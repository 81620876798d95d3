// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/rdb/output.h"

#include <algorithm>
#include <optional>

#include "plugins/object/kv/arguments.h"

namespace parley::kv::rdb {
namespace {

bool fits_bits(std::int64_t number, std::size_t bits) {
  const std::int64_t bound = std::int64_t{1} << (bits - 1);
  return number >= -bound && number < bound;
}

}  // namespace

void Output::little_endian(std::uint64_t number, std::size_t size) {
  for (std::size_t i = 0; i < size; ++i) byte(number >> 8 * i);
}

void Output::big_endian(std::uint64_t number, std::size_t size) {
  for (std::size_t i = size; i > 0; --i) byte(number >> 8 * (i - 1));
}

void Output::length(std::uint64_t number) {
  if (number < 0x40) return byte(number);
  if (number < 0x4000) return big_endian(0x4000 | number, 2);
  const bool wide = number > UINT32_MAX;
  byte(wide ? 0x81 : 0x80);
  big_endian(number, wide ? 8 : 4);
}

void Output::string(std::string_view text) {
  const std::optional<std::int64_t> number = text.size() <= 11 ? parse_integer(text) : std::nullopt;
  for (std::size_t form = 0; number && form < 3; ++form) {
    const std::size_t size = std::size_t{1} << form;
    if (!fits_bits(*number, 8 * size)) continue;
    byte(0xC0 + form);
    return little_endian(static_cast<std::uint64_t>(*number), size);
  }
  length(text.size());
  raw(text);
}

void Output::string_value(StringValue value) {
  if (value.piece_at(0).size() == value.size()) return string(value.piece_at(0));
  length(value.size());
  value.for_each_piece([this](std::string_view piece) { raw(piece); });
}

void Listpack::text(std::string_view text) {
  const std::size_t begin = elements_.size();
  Output out{elements_};
  if (text.size() < 0x40) {
    out.byte(0x80 | text.size());
  } else if (text.size() < 0x1000) {
    out.big_endian(0xE000 | text.size(), 2);
  } else {
    out.byte(0xF0);
    out.little_endian(text.size(), 4);
  }
  out.raw(text);
  end_element(begin);
}

void Listpack::integer(std::int64_t number) {
  const std::size_t begin = elements_.size();
  const auto bits = static_cast<std::uint64_t>(number);
  Output out{elements_};
  if (bits < 0x80) {
    out.byte(bits);
  } else if (fits_bits(number, 13)) {
    out.big_endian(0xC000 | (bits & 0x1FFF), 2);
  } else {
    std::size_t size = 2;
    while (size <= 4 && !fits_bits(number, 8 * size)) ++size;
    out.byte(0xEF + size);
    out.little_endian(bits, size == 5 ? 8 : size);
  }
  end_element(begin);
}

void Listpack::end_element(std::size_t begin) {
  const std::size_t element_size = elements_.size() - begin;
  const std::size_t size = back_length_size(element_size, out_.form_);
  for (std::size_t i = 0; i < size; ++i)
    elements_.push_back(back_length_byte(element_size, size, i));
  if (has_two_back_lengths(element_size)) out_.depends_on_form_ = true;
  ++count_;
}

void Listpack::finish() {
  const std::size_t size = 4 + 2 + elements_.size() + 1;
  out_.length(size);
  out_.little_endian(size, 4);
  out_.little_endian(std::min<std::size_t>(count_, 0xFFFF), 2);
  out_.raw(text_of(elements_));
  out_.byte(0xFF);
}

}  // namespace parley::kv::rdb
