# SPDX-License-Identifier: Apache-2.0
#
# Run with -D ROOT=… -D ENDING=… -D NAME=… -D OUTPUT=…: every file below ROOT with that ending
# as a string in a header, which declares the table NAME.
cmake_minimum_required(VERSION 4.4)
file(GLOB_RECURSE files RELATIVE ${ROOT} ${ROOT}/*.${ENDING})
list(SORT files)
set(entries "")
foreach(file ${files})
  file(READ ${ROOT}/${file} text)
  string(APPEND entries "    {\"${file}\", R\"embedded(${text})embedded\"sv},\n")
endforeach()
file(WRITE ${OUTPUT}
"// Generated from the files that it quotes.
#pragma once
#include \"apps/text/embedded_file.h\"
namespace parley {
// The suffix spares the compiler from counting the characters of a long file.
using namespace std::string_view_literals;
inline constexpr EmbeddedFile ${NAME}[] = {
${entries}};
}  // namespace parley
")
