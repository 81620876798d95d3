// SPDX-License-Identifier: Apache-2.0
//
// BITFIELD and BITFIELD_RO: integers of any width, at any bit offset of a string.
#include <algorithm>
#include <variant>
#include <vector>

#include "plugins/object/kv/bits.h"
#include "plugins/object/kv/commands.h"

namespace parley::kv {
namespace {

__extension__ using WideInteger = __int128;

enum class Overflow : std::uint8_t { Wrap, Saturate, Fail };

struct FieldOperation {
  enum class Kind : std::uint8_t { Get, Set, Increment };
  Kind kind = Kind::Get;
  Overflow overflow = Overflow::Wrap;
  bool is_signed = false;
  std::uint64_t width = 0;
  std::uint64_t offset = 0;
  std::int64_t operand = 0;

  WideInteger lowest() const { return is_signed ? -(WideInteger{1} << (width - 1)) : 0; }
  WideInteger highest() const { return lowest() + (WideInteger{1} << width) - 1; }
  std::int64_t wrapped(WideInteger value) const {
    return static_cast<std::int64_t>(((value - lowest()) & (highest() - lowest())) + lowest());
  }

  /// The bytes that hold the field, which `read` and `run` take.
  std::string bytes_of(StringValue value) const {
    return value.copy(offset / 8, (offset % 8 + width + 7) / 8);
  }
  std::int64_t read(std::string_view bytes) const {
    WideInteger value = 0;
    for (std::uint64_t i = 0; i < width; ++i)
      value = value * 2 + (bit_at(bytes, offset % 8 + i) ? 1 : 0);
    return wrapped(value);
  }

  CommandReply run(std::span<char> bytes) const {
    const std::int64_t old = read({bytes.data(), bytes.size()});
    if (kind == Kind::Get) return {old};
    WideInteger value = kind == Kind::Increment ? WideInteger{old} + operand : WideInteger{operand};
    if (kind == Kind::Set && !is_signed) value = static_cast<std::uint64_t>(operand);
    const WideInteger nearest = std::clamp(value, lowest(), highest());
    if (nearest != value && overflow == Overflow::Fail) return {};
    const std::int64_t stored = wrapped(overflow == Overflow::Saturate ? nearest : value);
    for (std::uint64_t i = 0; i < width; ++i) {
      set_bit_at(bytes, offset % 8 + i, (stored >> (width - 1 - i) & 1) != 0);
    }
    return {kind == Kind::Set ? old : stored};
  }

  /// The reply, or nullopt if the operation would change the string. Precondition: a field that is
  /// written lies within the string.
  std::optional<CommandReply> run_unchanged(StringValue value) const {
    const std::string before = bytes_of(value);
    std::string after = before;
    CommandReply reply = run(after);
    if (after != before) return std::nullopt;
    return reply;
  }
};

/// `words` are the type, the offset and, unless it is a GET, the operand.
std::optional<CommandReply> parse_field(Words words, FieldOperation& operation) {
  const std::string_view type = words[0];
  operation.is_signed = type.starts_with('i');
  const std::int64_t width =
      operation.is_signed || type.starts_with('u') ? parse_integer(type.substr(1)).value_or(0) : 0;
  if (width < 1 || width > (operation.is_signed ? 64 : 63)) {
    return error(
        "Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 "
        "is.");
  }
  operation.width = static_cast<std::uint64_t>(width);
  const std::optional<std::uint64_t> offset =
      words[1].starts_with('#') ? parse_bit_offset(words[1].substr(1), operation.width)
                                : parse_bit_offset(words[1]);
  if (!offset) return bad_bit_offset();
  operation.offset = *offset;
  const std::optional<std::int64_t> operand = words.size() == 3 ? parse_integer(words[2]) : 0;
  if (!operand) return not_an_integer();
  operation.operand = *operand;
  return std::nullopt;
}

std::variant<std::vector<FieldOperation>, CommandReply> parse_field_operations(Words words) {
  using Kind = FieldOperation::Kind;
  std::vector<FieldOperation> operations;
  Overflow overflow = Overflow::Wrap;
  while (!words.empty()) {
    if (is_word(words[0], "overflow") && words.size() >= 2) {
      overflow = is_word(words[1], "sat")    ? Overflow::Saturate
                 : is_word(words[1], "fail") ? Overflow::Fail
                                             : Overflow::Wrap;
      if (overflow == Overflow::Wrap && !is_word(words[1], "wrap")) {
        return error("Invalid OVERFLOW type specified");
      }
      words = words.subspan(2);
      continue;
    }
    const Kind kind = is_word(words[0], "set")      ? Kind::Set
                      : is_word(words[0], "incrby") ? Kind::Increment
                                                    : Kind::Get;
    const std::size_t count = kind == Kind::Get ? 3 : 4;
    if (words.size() < count || (kind == Kind::Get && !is_word(words[0], "get"))) {
      return syntax_error();
    }
    operations.push_back({.kind = kind, .overflow = overflow});
    if (auto wrong = parse_field(words.subspan(1, count - 1), operations.back())) return *wrong;
    words = words.subspan(count);
  }
  return operations;
}

}  // namespace

CommandReply run_bitfield(Call& call) {
  const auto parsed = parse_field_operations(call.words.subspan(2));
  if (const auto* wrong = std::get_if<CommandReply>(&parsed)) return *wrong;
  const auto& operations = std::get<std::vector<FieldOperation>>(parsed);
  std::size_t size_written = 0;
  for (const FieldOperation& operation : operations) {
    if (operation.kind == FieldOperation::Kind::Get) continue;
    size_written =
        std::max<std::size_t>(size_written, (operation.offset + operation.width + 7) / 8);
  }
  if (size_written > 0 && call.name == "bitfield_ro") {
    return error("BITFIELD_RO only supports the GET subcommand");
  }
  const Entry* const entry = call.keys.find(call.words[1]);
  if (holds_collection(entry)) return wrong_type();
  const StringValue value = string_of(entry);
  if (!call.meter.hold(cost::reply_item * operations.size())) return {};
  CommandReply::Array replies;
  replies.reserve(operations.size());
  if (size_written == 0) {
    for (const FieldOperation& operation : operations)
      replies.push_back({operation.read(operation.bytes_of(value))});
    return {std::move(replies)};
  }
  const std::size_t size = std::max(size_written, value.size());
  if (size > large_value_size_max) return string_too_large();
  if (!call.may_grow(size - value.size())) return {};
  if (size == value.size() && call.state.cluster_version >= version_with_waits) {
    for (const FieldOperation& operation : operations) {
      if (auto reply = operation.run_unchanged(value)) replies.push_back(*std::move(reply));
    }
    if (replies.size() == operations.size()) return {std::move(replies)};
    replies.clear();
  }
  Entry& changed = call.keys.resize_string(call.words[1], size);
  call.keys.notify(EventClass::String, "setbit", call.words[1]);
  for (const FieldOperation& operation : operations) {
    std::string bytes = operation.bytes_of(changed.string());
    replies.push_back(operation.run(bytes));
    if (operation.kind != FieldOperation::Kind::Get) changed.write(operation.offset / 8, bytes);
  }
  return {std::move(replies)};
}

}  // namespace parley::kv
