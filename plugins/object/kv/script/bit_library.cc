// SPDX-License-Identifier: Apache-2.0
//
// `bit`: operations on 32-bit integers. Debian's lua-bitop is linked with the C build of Lua,
// which cannot share a process with the C++ build.
#include <algorithm>
#include <bit>
#include <cstdlib>
#include <functional>

#include "plugins/object/kv/script/libraries.h"

namespace parley::kv::script {
namespace {

using Word = std::uint32_t;

/// Adding 2^52 + 2^51 rounds the number and leaves it, modulo 2^32, in the low bits.
Word word_argument(lua_State* lua, int index) {
  return static_cast<Word>(std::bit_cast<std::uint64_t>(luaL_checknumber(lua, index) + 0x1.8p52));
}

int push_word(lua_State* lua, Word word) {
  lua_pushnumber(lua, static_cast<std::int32_t>(word));
  return 1;
}

template <class Operation>
int fold_words(lua_State* lua) {
  charge(lua, static_cast<std::uint64_t>(lua_gettop(lua)));
  Word word = word_argument(lua, 1);
  for (int i = 2; i <= lua_gettop(lua); ++i) word = Operation{}(word, word_argument(lua, i));
  return push_word(lua, word);
}

Word shift_left(Word word, int by) {
  return word << by;
}
Word shift_right(Word word, int by) {
  return word >> by;
}
Word shift_right_signed(Word word, int by) {
  return static_cast<Word>(static_cast<std::int32_t>(word) >> by);
}
Word rotate_left(Word word, int by) {
  return std::rotl(word, by);
}
Word rotate_right(Word word, int by) {
  return std::rotr(word, by);
}

template <Word (*Shift)(Word, int)>
int shift_word(lua_State* lua) {
  const Word word = word_argument(lua, 1);
  return push_word(lua, Shift(word, static_cast<int>(word_argument(lua, 2) & 31)));
}

int normalise_word(lua_State* lua) {
  return push_word(lua, word_argument(lua, 1));
}

int invert_word(lua_State* lua) {
  return push_word(lua, ~word_argument(lua, 1));
}

int swap_bytes(lua_State* lua) {
  return push_word(lua, __builtin_bswap32(word_argument(lua, 1)));
}

/// A negative count of digits asks for capital letters.
int word_to_hex(lua_State* lua) {
  Word word = word_argument(lua, 1);
  const std::int64_t count =
      lua_isnone(lua, 2) ? 8 : static_cast<std::int32_t>(word_argument(lua, 2));
  const std::string_view digits = count < 0 ? "0123456789ABCDEF" : "0123456789abcdef";
  std::string text(static_cast<std::size_t>(std::min<std::int64_t>(std::abs(count), 8)), '0');
  for (auto digit = text.rbegin(); digit != text.rend(); ++digit, word >>= 4)
    *digit = digits[word & 15];
  push_text(lua, text);
  return 1;
}

}  // namespace

void push_bit_library(lua_State* lua) {
  lua_newtable(lua);
  set_functions(lua, {{"arshift", shift_word<shift_right_signed>},
                      {"band", fold_words<std::bit_and<Word>>},
                      {"bnot", invert_word},
                      {"bor", fold_words<std::bit_or<Word>>},
                      {"bswap", swap_bytes},
                      {"bxor", fold_words<std::bit_xor<Word>>},
                      {"lshift", shift_word<shift_left>},
                      {"rol", shift_word<rotate_left>},
                      {"ror", shift_word<rotate_right>},
                      {"rshift", shift_word<shift_right>},
                      {"tobit", normalise_word},
                      {"tohex", word_to_hex}});
}

}  // namespace parley::kv::script
