// SPDX-License-Identifier: Apache-2.0
//
// `struct`: packs values into bytes by a format string. Native sizes and byte order are those of
// x86-64 on every host.
#include <algorithm>
#include <bit>
#include <optional>

#include "plugins/object/kv/script/libraries.h"

namespace parley::kv::script {
namespace {

struct StructField {
  char code;
  std::size_t size;     ///< 0 for `s` and `c0`, whose size depends on the value.
  std::size_t padding;  ///< Before it.
  bool big_endian;

  bool is_text() const { return code == 'c' || code == 's'; }
  /// Where the byte of this significance is.
  std::size_t place_of(std::size_t byte) const { return big_endian ? size - 1 - byte : byte; }
};

class StructFormat {
 public:
  explicit StructFormat(lua_State* lua) : lua_(lua), left_(text_argument(lua, 1)) {}

  /// The next field, if it starts at this offset or after padding.
  std::optional<StructField> next(std::size_t offset) {
    while (!left_.empty() && left_.front() != '\0') {
      charge(lua_, 8);
      const char code = left_.front();
      left_.remove_prefix(1);
      if (code == '<' || code == '>') {
        big_endian_ = code == '>';
      } else if (code == '!') {
        alignment_ = take_count(8);
        if (!std::has_single_bit(alignment_)) {
          luaL_error(lua_, "alignment %d is not a power of 2", static_cast<int>(alignment_));
        }
      } else if (code != ' ') {
        const std::size_t size = size_of(code);
        const std::size_t unit = code == 'c' || size == 0 ? 1 : std::min(size, alignment_);
        return StructField{code, size, (unit - (offset & (unit - 1))) & (unit - 1), big_endian_};
      }
    }
    return std::nullopt;
  }

 private:
  std::size_t take_count(std::size_t otherwise) {
    const auto at_digit = [&] { return !left_.empty() && left_[0] >= '0' && left_[0] <= '9'; };
    if (!at_digit()) return otherwise;
    std::size_t count = 0;
    for (; at_digit(); left_.remove_prefix(1)) {
      charge(lua_, 1);
      count = count * 10 + static_cast<std::size_t>(left_[0] - '0');
      if (count > INT32_MAX) raise_error(lua_, "integral size overflow");
    }
    return count;
  }
  std::size_t size_of(char code) {
    constexpr std::string_view codes = "sbBxhHflLTd";
    constexpr std::size_t sizes[] = {0, 1, 1, 1, 2, 2, 4, 8, 8, 8, 8};
    if (const std::size_t index = codes.find(code); index != std::string_view::npos)
      return sizes[index];
    if (code == 'c') return take_count(1);
    if (code != 'i' && code != 'I') {
      luaL_argerror(lua_, 1, lua_pushfstring(lua_, "invalid format option '%c'", code));
    }
    const std::size_t size = take_count(4);
    if (size > 32)
      luaL_error(lua_, "integral size %d is larger than limit of 32", static_cast<int>(size));
    return size;
  }

  lua_State* lua_;
  std::string_view left_;
  bool big_endian_ = false;
  std::size_t alignment_ = 1;
};

std::uint64_t bits_of(const StructField& field, double number) {
  if (field.code == 'f') return std::bit_cast<std::uint32_t>(static_cast<float>(number));
  if (field.code == 'd') return std::bit_cast<std::uint64_t>(number);
  if (number >= 0x1p63 && number < 0x1p64) return static_cast<std::uint64_t>(number);
  return static_cast<std::uint64_t>(to_integer(number));
}

double number_in(const StructField& field, std::string_view bytes) {
  const std::size_t size = std::min<std::size_t>(field.size, 8);
  std::uint64_t bits = 0;
  for (std::size_t i = 0; i < size; ++i) {
    bits |= std::uint64_t{static_cast<unsigned char>(bytes[field.place_of(i)])} << (8 * i);
  }
  if (field.code == 'f') return std::bit_cast<float>(static_cast<std::uint32_t>(bits));
  if (field.code == 'd') return std::bit_cast<double>(bits);
  if (field.code < 'a' || size == 0) return static_cast<double>(bits);
  const std::size_t unused = 64 - 8 * size;
  return static_cast<double>(static_cast<std::int64_t>(bits << unused) >> unused);
}

int struct_pack(lua_State* lua) {
  StructFormat format{lua};
  TextBuffer out{lua};
  int argument = 1;
  while (const std::optional<StructField> field = format.next(out.view().size())) {
    out.add(std::string(field->padding + (field->code == 'x' ? 1 : 0), '\0'));
    if (field->code == 'x') continue;
    if (field->is_text()) {
      const std::string_view text = text_argument(lua, ++argument);
      luaL_argcheck(lua, text.size() >= field->size, argument, "string too short");
      out.add(field->size == 0 ? text : text.substr(0, field->size));
      if (field->code == 's') out.add('\0');
      continue;
    }
    std::uint64_t bits = bits_of(*field, luaL_checknumber(lua, ++argument));
    std::string bytes(field->size, '\0');
    for (std::size_t i = 0; i < field->size; ++i, bits >>= 8) {
      bytes[field->place_of(i)] = static_cast<char>(bits);
    }
    out.add(bytes);
  }
  return out.push();
}

/// The size of a `c0` field, which replaces the number that was unpacked before it.
std::size_t take_previous_size(lua_State* lua, std::size_t size_max) {
  if (lua_gettop(lua) == 2 || lua_isnumber(lua, -1) == 0) {
    raise_error(lua, "format 'c0' needs a previous size");
  }
  const double size = lua_tonumber(lua, -1);
  lua_pop(lua, 1);
  luaL_argcheck(lua, size >= 0 && size <= static_cast<double>(size_max), 2,
                "data string too short");
  return static_cast<std::size_t>(size);
}

int struct_unpack(lua_State* lua) {
  StructFormat format{lua};
  const std::string_view data = text_argument(lua, 2);
  const lua_Integer start = luaL_optinteger(lua, 3, 1);
  luaL_argcheck(lua, start > 0, 3, "offset must be 1 or greater");
  auto at = static_cast<std::size_t>(start - 1);
  lua_settop(lua, 2);
  while (const std::optional<StructField> field = format.next(at)) {
    at += field->padding;
    luaL_argcheck(lua, at + field->size <= data.size(), 2, "data string too short");
    luaL_checkstack(lua, 4, "too many results");
    const std::string_view left = data.substr(at);
    std::size_t size = field->size;
    if (field->code == 's') {
      size = left.find('\0');
      if (size == std::string_view::npos) raise_error(lua, "unfinished string in data");
      ++at;
    } else if (field->code == 'c' && size == 0) {
      size = take_previous_size(lua, left.size());
    }
    if (field->is_text()) {
      push_text(lua, left.substr(0, size));
    } else if (field->code != 'x') {
      lua_pushnumber(lua, number_in(*field, left));
    }
    at += size;
  }
  lua_pushnumber(lua, static_cast<double>(at + 1));
  return lua_gettop(lua) - 2;
}

int struct_size(lua_State* lua) {
  StructFormat format{lua};
  std::size_t size = 0;
  while (const std::optional<StructField> field = format.next(size)) {
    luaL_argcheck(lua, field->code != 's', 1, "option 's' has no fixed size");
    luaL_argcheck(lua, field->code != 'c' || field->size > 0, 1, "option 'c0' has no fixed size");
    size += field->padding + field->size;
  }
  lua_pushnumber(lua, static_cast<double>(size));
  return 1;
}

}  // namespace

void push_struct_library(lua_State* lua) {
  lua_newtable(lua);
  set_functions(lua, {{"pack", struct_pack}, {"size", struct_size}, {"unpack", struct_unpack}});
}

}  // namespace parley::kv::script
