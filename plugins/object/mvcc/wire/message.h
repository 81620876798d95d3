// SPDX-License-Identifier: Apache-2.0
//
// Reads and writes protocol buffers without generated code. Any bytes may be read: a malformed
// message is reported, and unknown fields are skipped as the format demands. The texts of a message
// are borrowed from its bytes.
#pragma once

#include <array>
#include <cstdint>
#include <protozero/pbf_reader.hpp>
#include <protozero/pbf_writer.hpp>
#include <string>
#include <string_view>

namespace parley::mvcc {

using Text = std::string_view;
using MessageWriter = protozero::pbf_writer;

struct Field {
  std::uint32_t tag = 0;
  bool is_text = false;  ///< Bytes, a string, a message or packed numbers.
  std::int64_t number = 0;
  Text text{};
};

/// Visits the fields in their order. Returns false if the message is malformed.
template <class Visit>
bool visit_fields(Text message, const Visit& visit) {
  try {
    for (protozero::pbf_reader in{message.data(), message.size()}; in.next();) {
      Field field{in.tag()};
      if (in.wire_type() == protozero::pbf_wire_type::varint) {
        field.number = in.get_int64();
      } else if (in.wire_type() == protozero::pbf_wire_type::length_delimited) {
        const protozero::data_view view = in.get_view();
        field.is_text = true;
        field.text = {view.data(), view.size()};
      } else {
        in.skip();
        continue;
      }
      visit(field);
    }
    return true;
  } catch (const protozero::exception&) {
    return false;
  }
}

/// The last value of each field with a small tag. An absent field is 0 or empty.
class Message {
 public:
  /// `layout` has a letter for each tag from 1 on: `n` for a number, `t` for a text, and `-` for a
  /// field that may be both or is not needed.
  Message(Text bytes, Text layout) {
    const bool is_whole = visit_fields(bytes, [&](const Field& field) {
      if (field.tag > layout.size() || layout[field.tag - 1] == '-') return;
      is_valid_ = is_valid_ && field.is_text == (layout[field.tag - 1] == 't');
      fields_.at(field.tag) = field;
    });
    is_valid_ = is_valid_ && is_whole;
  }

  bool is_valid() const { return is_valid_; }
  bool has(std::uint32_t tag) const { return fields_.at(tag).tag != 0; }
  std::int64_t number(std::uint32_t tag) const { return fields_.at(tag).number; }
  bool flag(std::uint32_t tag) const { return number(tag) != 0; }
  Text text(std::uint32_t tag) const { return fields_.at(tag).text; }

 private:
  std::array<Field, 14> fields_{};
  bool is_valid_ = true;
};

/// These two leave out a default value, as every encoder of proto3 does.
inline void add_number(MessageWriter& out, std::uint32_t tag, std::int64_t number) {
  if (number != 0) out.add_int64(tag, number);
}
inline void add_text(MessageWriter& out, std::uint32_t tag, Text text) {
  if (!text.empty()) out.add_bytes(tag, text.data(), text.size());
}

/// A message whose fields are these numbers, with the tags from `first_tag` on.
inline std::string numbers_message(std::uint32_t first_tag,
                                   std::initializer_list<std::int64_t> numbers) {
  std::string message;
  MessageWriter out{message};
  for (const std::int64_t number : numbers) add_number(out, first_tag++, number);
  return message;
}

}  // namespace parley::mvcc
