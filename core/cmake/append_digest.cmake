# SPDX-License-Identifier: Apache-2.0
#
# cmake -DFILE=PLUGIN.so -P append_digest.cmake
#
# Puts the digest of a plugin's bytes behind them, by which the loader notices a
# damaged file (core/loader/plugin_file.h). `strip` takes it away again.
file(SHA256 ${FILE} digest)
file(APPEND ${FILE} "\nparley-sha256 ${digest}\n")
