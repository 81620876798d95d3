# SPDX-License-Identifier: Apache-2.0
#
# cmake -D HEADERS=LIST -D OUTPUT=FILE -P write_digest.cmake
set(digest "")
foreach(header ${HEADERS})
  file(SHA256 ${header} part)
  string(SHA256 digest "${digest}${part}")
endforeach()
string(SUBSTRING ${digest} 0 16 digest)
file(CONFIGURE OUTPUT ${OUTPUT} CONTENT "#pragma once\n#define PARLEY_MODULE_DIGEST \"${digest}\"\n")
