# SPDX-License-Identifier: Apache-2.0
#
# Run with -D ROOT=… -D OUTPUT=…: SHA-256 over the headers of core/base, core/api and
# plugins/kit, sorted by path, each as its path, a newline, and its bytes' digest.
file(GLOB_RECURSE headers RELATIVE ${ROOT}
  ${ROOT}/core/base/*.h ${ROOT}/core/api/*.h ${ROOT}/plugins/kit/*.h)
list(SORT headers)
set(sum "")
foreach(header ${headers})
  file(SHA256 ${ROOT}/${header} digest)
  string(APPEND sum "${header}\n${digest}\n")
endforeach()
string(SHA256 digest "${sum}")
file(CONFIGURE OUTPUT ${OUTPUT} CONTENT
  "// Generated from the headers of the plugin interface.\n#pragma once\n#define PARLEY_API_DIGEST \"${digest}\"\n")
