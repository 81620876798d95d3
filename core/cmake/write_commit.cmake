# SPDX-License-Identifier: Apache-2.0
#
# cmake -D ROOT=SOURCE_DIRECTORY -D OUTPUT=FILE -P write_commit.cmake
#
# Defines source_commit() in OUTPUT, which is rewritten only if it changes. The value is the commit,
# with "-dirty" if tracked files differ from it, or "unknown" for a plain copy of the sources.

# `git archive` replaces this text with the commit (.gitattributes).
set(commit "$Format:%H$")
# Without this test, sources inside another project's repository would report its commit.
if(EXISTS ${ROOT}/.git)
  set(git git -C ${ROOT} --no-optional-locks)
  execute_process(COMMAND ${git} rev-parse HEAD
    OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  execute_process(COMMAND ${git} status --porcelain --untracked-files=no
    OUTPUT_VARIABLE changes ERROR_QUIET)
endif()
if(NOT commit MATCHES "^[0-9a-f]+$")
  set(commit unknown)
elseif(changes)
  string(APPEND commit -dirty)
endif()
file(CONFIGURE OUTPUT ${OUTPUT} CONTENT [[
#include "parley_commit.h"
const char* parley::source_commit() { return "@commit@"; }
]])
