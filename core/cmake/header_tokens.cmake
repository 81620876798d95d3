# SPDX-License-Identifier: Apache-2.0
#
# parley_header_tokens(FILE OUTPUT): the preprocessing tokens of a C++ file, separated by spaces,
# without comments and layout. Each preprocessor directive stays a line of its own.
function(parley_header_tokens file output)
  file(READ "${file}" text)
  # A raw string has no regular grammar. Such a file counts with all its bytes, which can cause an
  # unnecessary rebuild but never hides a change.
  if(text MATCHES "[^A-Za-z0-9_\"](u8|u|U|L)?R\"[^ ()\\\n\"]*\\(")
    set(${output} "${text}" PARENT_SCOPE)
    return()
  endif()
  string(REGEX REPLACE "\\\\\r?\n" "" text "${text}")

  # These four characters have a meaning in CMake's lists. Control characters stand in for them.
  string(ASCII 1 backslash)
  string(REPLACE "\\" "${backslash}" text "${text}")
  string(ASCII 2 semicolon)
  string(REPLACE ";" "${semicolon}" text "${text}")
  string(ASCII 3 open_bracket)
  string(REPLACE "[" "${open_bracket}" text "${text}")
  string(ASCII 4 close_bracket)
  string(REPLACE "]" "${close_bracket}" text "${text}")

  # The first alternative that matches wins, so "//" inside a literal starts no comment.
  string(JOIN "|" token_pattern
    "[ \t\r]+" "[A-Za-z_][A-Za-z0-9_]*" "//[^\n]*" "/\\*[^*]*\\*+([^/*][^*]*\\*+)*/"
    "\"([^\"${backslash}\n]+|${backslash}.)*\"" "'([^'${backslash}\n]|${backslash}.)+'"
    "\\.?[0-9]([eEpP][-+]|'?[A-Za-z0-9_.])*"
    "<=>" "<<=?" ">>=?" "->\\*?" "\\.\\.\\." "\\.\\*" "::" "##" "&&" "\\|\\|" "\\+\\+" "--"
    "[-+*/%^&|<>=!]=" ".")
  string(REGEX MATCHALL "${token_pattern}" pieces "${text}")
  list(TRANSFORM pieces REPLACE "^(//|/\\*).*" " ")

  set(tokens "")
  set(line "")
  foreach(piece IN LISTS pieces ITEMS "\n")
    if(piece STREQUAL "\n")
      if(line MATCHES "^#")
        set(line "\n${line}\n")
      endif()
      string(APPEND tokens "${line}")
      set(line "")
    elseif(NOT piece MATCHES "^[ \t\r]")
      string(APPEND line "${piece} ")
    elseif(line MATCHES "^# define [A-Za-z0-9_]+ $")
      # This space distinguishes `#define F (x)` from `#define F(x)`.
      string(APPEND line " ")
    endif()
  endforeach()
  string(REGEX REPLACE " +\n" "\n" tokens "${tokens}")
  set(${output} "${tokens}" PARENT_SCOPE)
endfunction()
