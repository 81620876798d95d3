// SPDX-License-Identifier: Apache-2.0
//
// GETBIT, SETBIT, BITCOUNT, BITPOS and BITOP.
#include "plugins/object/kv/bits.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <functional>
#include <string>
#include <variant>

#include "plugins/object/kv/commands.h"

namespace parley::kv {
namespace {

/// Commands that read whole strings count this many bytes as one key that they looked at.
constexpr std::size_t bytes_per_look = 256;

/// The bits from `first` up to, but not including, `end`.
struct BitRange {
  std::uint64_t first = 0;
  std::uint64_t end = 0;
};

/// `words` are `[start [end [BYTE | BIT]]]`. Negative positions count from the end.
std::variant<BitRange, CommandReply> parse_bit_range(Words words, std::size_t size) {
  if (words.size() > 3) return syntax_error();
  const std::optional<std::int64_t> start = words.empty() ? 0 : parse_integer(words[0]);
  const std::optional<std::int64_t> last = words.size() < 2 ? -1 : parse_integer(words[1]);
  if (!start || !last) return not_an_integer();
  const bool in_bits = words.size() == 3 && is_word(words[2], "bit");
  if (words.size() == 3 && !in_bits && !is_word(words[2], "byte")) return syntax_error();
  const std::uint64_t unit = in_bits ? 1 : 8;
  const std::uint64_t length = size * 8 / unit;
  const auto place = [&](std::int64_t at) {
    const std::int64_t from_start = at < 0 ? at + static_cast<std::int64_t>(length) : at;
    return static_cast<std::uint64_t>(std::max<std::int64_t>(from_start, 0));
  };
  return BitRange{std::min(place(*start), length) * unit,
                  std::min(place(*last) + 1, length) * unit};
}

/// Redis 7.0 checks a range only if the key holds a string.
std::optional<CommandReply> check_range_first(const Call& call, Words range) {
  if (!call.moment.like_valkey) return std::nullopt;
  const auto parsed = parse_bit_range(range, 0);
  const auto* const wrong = std::get_if<CommandReply>(&parsed);
  return wrong == nullptr ? std::nullopt : std::optional{*wrong};
}

std::uint64_t word_at(std::string_view bytes, std::uint64_t offset) {
  std::uint64_t word = 0;
  std::memcpy(&word, bytes.data() + offset / 8, sizeof(word));
  return word;
}

bool starts_word(std::uint64_t offset, const BitRange& range) {
  return offset % 8 == 0 && offset + 64 <= range.end;
}

/// The part of a range that is contiguous in memory, with positions relative to those bytes.
std::pair<std::string_view, BitRange> first_piece(StringValue value, BitRange range) {
  const std::string_view bytes = value.piece_at(range.first / 8);
  return {bytes,
          {range.first % 8,
           std::min<std::uint64_t>(range.end - range.first / 8 * 8, bytes.size() * 8)}};
}

std::size_t count_bits(StringValue value, BitRange range) {
  std::size_t count = 0;
  while (range.first < range.end) {
    const auto [bytes, part] = first_piece(value, range);
    for (std::uint64_t at = part.first; at < part.end;) {
      const bool whole = starts_word(at, part);
      count +=
          whole ? static_cast<std::size_t>(std::popcount(word_at(bytes, at))) : bit_at(bytes, at);
      at += whole ? 64 : 1;
    }
    range.first += part.end - part.first;
  }
  return count;
}

/// Returns the position at which the search ended.
std::uint64_t find_bit(StringValue value, BitRange range, bool bit) {
  while (range.first < range.end) {
    const auto [bytes, part] = first_piece(value, range);
    std::uint64_t at = part.first;
    while (at < part.end && bit_at(bytes, at) != bit) {
      at += starts_word(at, part) && word_at(bytes, at) == (bit ? 0 : UINT64_MAX) ? 64 : 1;
    }
    range.first += at - part.first;
    if (at < part.end) break;
  }
  return range.first;
}

template <class Operation>
void combine(std::string& result, StringValue operand, Operation operation) {
  auto at = result.begin();
  const auto add = [&](std::string_view piece) {
    at = std::transform(piece.begin(), piece.end(), at, at, operation);
  };
  operand.for_each_piece(add, 0, result.size());
}

/// AND, OR, XOR and NOT.
std::string fold_bits(std::string_view operation, std::span<const StringValue> operands,
                      std::size_t size) {
  std::string result(size, operation == "and" || operation == "not" ? '\xFF' : '\0');
  for (const StringValue operand : operands) {
    if (operation == "and") {
      result.resize(std::min(result.size(), operand.size()));
      combine(result, operand, std::bit_and<char>{});
    } else if (operation == "or") {
      combine(result, operand, std::bit_or<char>{});
    } else {
      combine(result, operand, std::bit_xor<char>{});
    }
  }
  result.resize(size);
  return result;
}

/// ONE keeps the bits of exactly one operand. DIFF, DIFF1 and ANDOR compare the first operand with
/// the union of the others.
std::string select_bits(std::string_view operation, std::span<const StringValue> operands,
                        std::size_t size) {
  const auto subtract = [](char operand, char result) {
    return static_cast<char>(result & ~operand);
  };
  if (operation == "one") {
    std::string seen(size, '\0');
    std::string repeated(size, '\0');
    for (const StringValue operand : operands) {
      std::size_t at = 0;
      operand.for_each_piece([&](std::string_view piece) {
        for (const char byte : piece) {
          repeated[at] = static_cast<char>(repeated[at] | (seen[at] & byte));
          seen[at] = static_cast<char>(seen[at] | byte);
          ++at;
        }
      });
    }
    combine(seen, StringValue{repeated}, subtract);
    return seen;
  }
  std::string first = fold_bits("or", operands.first(1), size);
  std::string others = fold_bits("or", operands.subspan(1), size);
  if (operation == "diff1") first.swap(others);
  operation == "andor" ? combine(first, StringValue{others}, std::bit_and<char>{})
                       : combine(first, StringValue{others}, subtract);
  return first;
}

}  // namespace

CommandReply run_getbit(Call& call) {
  const std::optional<std::uint64_t> offset = parse_bit_offset(call.words[2]);
  if (!offset) return bad_bit_offset();
  const Entry* const entry = call.keys.find(call.words[1]);
  if (holds_collection(entry)) return wrong_type();
  return number_reply(bit_at(string_of(entry).piece_at(*offset / 8), *offset % 8) ? 1 : 0);
}

CommandReply run_setbit(Call& call) {
  const std::optional<std::uint64_t> offset = parse_bit_offset(call.words[2]);
  if (!offset) return bad_bit_offset();
  const bool bit = call.words[3] == "1";
  if (!bit && call.words[3] != "0") return error("bit is not an integer or out of range");
  const Entry* const entry = call.keys.find(call.words[1]);
  if (holds_collection(entry)) return wrong_type();
  const StringValue value = string_of(entry);
  std::string byte = value.copy(*offset / 8, 1);
  byte.resize(1);
  const bool old = bit_at(byte, *offset % 8);
  const std::size_t size = std::max<std::size_t>(value.size(), *offset / 8 + 1);
  if (size > large_value_size_max) return string_too_large();
  if ((old != bit || size > value.size()) && call.may_grow(size - value.size())) {
    set_bit_at(byte, *offset % 8, bit);
    call.keys.resize_string(call.words[1], size).write(*offset / 8, byte);
    call.keys.notify(EventClass::String, "setbit", call.words[1]);
  }
  return number_reply(old ? 1 : 0);
}

CommandReply run_bitcount(Call& call) {
  if (auto wrong = check_range_first(call, call.words.subspan(2))) return *std::move(wrong);
  const Entry* const entry = call.keys.find(call.words[1]);
  if (entry == nullptr) return number_reply(0);
  if (holds_collection(entry)) return wrong_type();
  if ((call.words.size() == 3 && !call.moment.like_valkey) || call.words.size() > 5)
    return syntax_error();
  if (call.words.size() > 3) {
    const std::optional<std::int64_t> start = parse_integer(call.words[2]);
    const std::optional<std::int64_t> last = parse_integer(call.words[3]);
    if (start && last && *start < 0 && *start > *last) return number_reply(0);
  }
  const StringValue value = entry->string();
  const auto parsed = parse_bit_range(call.words.subspan(2), value.size());
  if (const auto* wrong = std::get_if<CommandReply>(&parsed)) return *wrong;
  if (!call.keys.may_search()) return search_too_long();
  const BitRange range = std::get<BitRange>(parsed);
  const std::uint64_t size = (range.end - std::min(range.first, range.end)) / 8;
  if (!call.meter.spend(cost::of_bytes(size))) return {};
  call.moment.looked_at += size / bytes_per_look;
  return number_reply(count_bits(value, range));
}

CommandReply run_bitpos(Call& call) {
  const std::optional<std::int64_t> wanted = parse_integer(call.words[2]);
  if (!wanted) return not_an_integer();
  if (*wanted != 0 && *wanted != 1) return error("The bit argument must be 1 or 0.");
  const bool bit = *wanted == 1;
  // Valkey checks the unit before the end.
  if (call.moment.like_valkey && call.words.size() == 6 && parse_integer(call.words[3]) &&
      !is_word(call.words[5], "bit") && !is_word(call.words[5], "byte"))
    return syntax_error();
  if (auto wrong = check_range_first(call, call.words.subspan(3))) return *std::move(wrong);
  const Entry* const entry = call.keys.find(call.words[1]);
  if (entry == nullptr) return {std::int64_t{bit ? -1 : 0}};
  if (holds_collection(entry)) return wrong_type();
  const StringValue value = entry->string();
  const auto parsed = parse_bit_range(call.words.subspan(3), value.size());
  if (const auto* wrong = std::get_if<CommandReply>(&parsed)) return *wrong;
  if (!call.keys.may_search()) return search_too_long();
  const BitRange range = std::get<BitRange>(parsed);
  const std::uint64_t at = find_bit(value, range, bit);
  call.meter.record(cost::of_bytes((at - range.first) / 8));
  call.moment.looked_at += (at - range.first) / 8 / bytes_per_look;
  // Unless the client gave an end, the string counts as padded with zeros.
  const bool padded = !bit && call.words.size() < 5 && range.first < range.end;
  return at < range.end || padded ? number_reply(at) : CommandReply{std::int64_t{-1}};
}

CommandReply run_bitop(Call& call) {
  const std::string operation = lower_case(printable(call.words[1]));
  const bool sets_first_apart = operation == "diff" || operation == "diff1" || operation == "andor";
  const bool is_newer = call.state.has_newer_options() && (sets_first_apart || operation == "one");
  if (operation != "and" && operation != "or" && operation != "xor" && operation != "not" &&
      !is_newer)
    return syntax_error();
  if (sets_first_apart && call.words.size() < 5)
    return error("BITOP " + printable(call.words[1]) +
                 " must be called with at least two source keys.");
  if (operation == "not" && call.words.size() != 4) {
    return error("BITOP NOT must be called with a single source key.");
  }
  std::vector<StringValue> operands;
  operands.reserve(call.words.size());
  std::size_t size = 0;
  std::size_t total = 0;
  for (const std::string_view key : call.words.subspan(3)) {
    const Entry* const entry = call.keys.find(key);
    if (holds_collection(entry)) return wrong_type();
    operands.push_back(string_of(entry));
    size = std::max(size, operands.back().size());
    total += operands.back().size();
  }
  constexpr std::size_t operand_bytes_max = std::size_t{1} << 30;
  if (total > operand_bytes_max) return error("the operands of BITOP exceed 1 GiB");
  if (size == 0) return call.keys.erase_and_notify(call.words[2]), number_reply(0);
  if (!call.meter.hold(size) || !call.meter.spend(cost::of_bytes(2 * total))) return {};
  if (is_newer && !(call.meter.hold(size) && call.meter.spend(cost::of_parsing(total)))) return {};
  const std::string result =
      is_newer ? select_bits(operation, operands, size) : fold_bits(operation, operands, size);
  call.keys.put(call.words[2], result);
  call.keys.notify(EventClass::String, "set", call.words[2]);
  return number_reply(size);
}

}  // namespace parley::kv
