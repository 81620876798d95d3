// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/reply_encoder.h"

#include <array>
#include <bit>
#include <charconv>
#include <cmath>
#include <string_view>

#include "core/api/valkey_compatibility.h"

namespace parley::resp {
namespace {

using Shape = CommandReply::Shape;

/// The alternatives of CommandReply::value, in their order.
enum class ReplyType : std::uint8_t {
  Nil,
  Integer,
  Text,
  Status,
  Failure,
  Items,
  Entries,
  Truth,
  Double
};
static_assert(std::variant_size_v<decltype(CommandReply::value)> == 9);

struct ReplyHead {
  ReplyType type;
  Shape shape;
};

ReplyHead read_head(Reader& in) {
  const std::uint8_t first = in.u8();
  if ((first & 0x0F) > static_cast<int>(ReplyType::Double) || first >= 0x80) in.fail();
  if (!in.ok()) return {};
  return {static_cast<ReplyType>(first & 0x0F), static_cast<Shape>(first >> 4)};
}

/// Every item takes at least one byte.
std::size_t read_items_count(Reader& in) {
  const std::uint64_t count = in.varint();
  if (count > in.remaining()) in.fail();
  return in.ok() ? static_cast<std::size_t>(count) : 0;
}

void skip_reply(Reader& in, std::size_t depth_left) {
  if (depth_left == 0) in.fail();
  const ReplyType type = read_head(in).type;
  if (type == ReplyType::Items || type == ReplyType::Entries) {
    std::size_t left = read_items_count(in) * (type == ReplyType::Entries ? 2 : 1);
    for (; left > 0 && in.ok(); --left) skip_reply(in, depth_left - 1);
  } else if (type == ReplyType::Integer || type == ReplyType::Double) {
    in.raw(8);
  } else if (type == ReplyType::Truth) {
    in.flag();
  } else if (type != ReplyType::Nil) {
    in.bytes();
  }
}

void append_header(std::string& out, char type, std::int64_t number) {
  std::array<char, 24> line;
  line[0] = type;
  char* end = std::to_chars(line.data() + 1, line.data() + line.size() - 2, number).ptr;
  *end++ = '\r';
  *end++ = '\n';
  out.append(line.data(), static_cast<std::size_t>(end - line.data()));
}

void append_count(std::string& out, char type, std::size_t count) {
  append_header(out, type, static_cast<std::int64_t>(count));
}

void end_line(std::string& out) {
  out += '\r';
  out += '\n';
}

void append_bulk(std::string& out, std::string_view text, char type = '$') {
  append_count(out, type, text.size());
  // Otherwise the line end would move a large value once more.
  if (out.capacity() < out.size() + text.size() + 2) out.reserve(out.size() + text.size() + 2);
  out += text;
  end_line(out);
}

void append_line(std::string& out, char type, std::string_view text) {
  out += type;
  for (const char c : text) out += c == '\r' || c == '\n' ? ' ' : c;
  end_line(out);
}

std::string number_text(double number, Shape shape, bool short_scores) {
  if (std::isnan(number)) return "nan";
  if (std::isinf(number)) return number > 0 ? "inf" : "-inf";
  std::array<char, 32> digits;
  char* const first = digits.data();
  char* const last = first + digits.size();
  if (shape != Shape::Score) return {first, std::to_chars(first, last, number).ptr};
  if (short_scores) return valkey::number_text(number);
  return {first, std::to_chars(first, last, number, std::chars_format::general, 17).ptr};
}

bool holds_only_pairs(Reader in, std::size_t count) {
  for (; count > 0; --count) {
    if (enter_encoded_array(in) != 2u) return false;
    skip_encoded_reply(in);
    skip_encoded_reply(in);
  }
  return in.ok();
}

/// Copies one encoded reply to the output in the form of the protocol.
struct ReplyTranslator {
  std::string& out;
  Reader& in;
  bool three;
  bool short_scores;

  void value(std::size_t depth_left) {
    if (depth_left == 0) in.fail();
    const auto [type, shape] = read_head(in);
    switch (type) {
      case ReplyType::Nil:
        out += three ? "_\r\n" : shape == Shape::NullArray ? "*-1\r\n" : "$-1\r\n";
        return;
      case ReplyType::Integer:
        return append_header(out, ':', static_cast<std::int64_t>(in.u64()));
      case ReplyType::Text:
        return string(in.text(), shape);
      case ReplyType::Status:
        return append_line(out, '+', in.text());
      case ReplyType::Failure:
        return append_line(out, '-', in.text());
      case ReplyType::Items:
        return array(read_items_count(in), shape, depth_left - 1);
      case ReplyType::Entries:
        return map(read_items_count(in), shape, depth_left - 1);
      case ReplyType::Truth:
        out += in.flag() ? (three ? "#t\r\n" : ":1\r\n") : (three ? "#f\r\n" : ":0\r\n");
        return;
      case ReplyType::Double: {
        const std::string text = number_text(std::bit_cast<double>(in.u64()), shape, short_scores);
        return three ? append_line(out, ',', text) : append_bulk(out, text);
      }
    }
  }

  void string(std::string_view text, Shape shape) {
    constexpr std::size_t format_size = 4;
    if (shape == Shape::Verbatim && text.size() >= format_size && text[format_size - 1] == ':') {
      return three ? append_bulk(out, text, '=') : append_bulk(out, text.substr(format_size));
    }
    if (shape == Shape::BigNumber && three) return append_line(out, '(', text);
    append_bulk(out, text);
  }

  void array(std::size_t count, Shape shape, std::size_t depth_left) {
    const bool flat = shape == Shape::Pairs && !three && holds_only_pairs(in, count);
    append_count(out, shape == Shape::Set && three ? '~' : '*', flat ? 2 * count : count);
    for (; count > 0 && in.ok(); --count) {
      if (flat && enter_encoded_array(in)) value(depth_left);
      value(depth_left);
    }
  }

  void map(std::size_t count, Shape shape, std::size_t depth_left) {
    const bool nested = shape == Shape::NestedMap && !three;
    append_count(out, three ? '%' : '*', three || nested ? count : 2 * count);
    for (; count > 0 && in.ok(); --count) {
      if (nested) append_count(out, '*', 2);
      value(depth_left);
      value(depth_left);
    }
  }
};

}  // namespace

void append_reply(std::string& out, const CommandReply& reply, Protocol protocol,
                  bool short_scores) {
  const Bytes encoded = encode_command_reply(reply);
  Reader in{encoded};
  ReplyTranslator{out, in, protocol == Protocol::Resp3, short_scores}.value(SIZE_MAX);
}

void append_encoded_reply(std::string& out, Reader& in, Protocol protocol, bool short_scores) {
  const std::size_t before = out.size();
  ReplyTranslator{out, in, protocol == Protocol::Resp3, short_scores}.value(command_depth_max);
  if (!in.ok()) out.resize(before);
}

void skip_encoded_reply(Reader& in) {
  skip_reply(in, command_depth_max);
}

std::optional<std::uint64_t> enter_encoded_array(Reader& in) {
  Reader ahead = in;
  if (read_head(ahead).type != ReplyType::Items) return std::nullopt;
  const std::size_t count = read_items_count(ahead);
  if (!ahead.ok()) return std::nullopt;
  in = ahead;
  return count;
}

void append_array_header(std::string& out, std::size_t count) {
  append_count(out, '*', count);
}

void append_null_array(std::string& out, Protocol protocol) {
  out += protocol == Protocol::Resp3 ? "_\r\n" : "*-1\r\n";
}

}  // namespace parley::resp
