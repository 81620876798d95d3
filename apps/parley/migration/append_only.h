// SPDX-License-Identifier: Apache-2.0
//
// Reads the append-only files of Redis: a directory with a manifest, as Redis 7 and Valkey write
// it, or the single file of earlier versions. Their writes are replayed in this process, so the
// import is still atomic.
#pragma once

#include "apps/parley/objects/import_command.h"

namespace parley::migration {

/// Whether the path is a directory, a manifest or an `.aof` file.
bool is_append_only_path(const std::string& path);

Result<Imported> open_append_only(const Served& served, const std::string& path);

}  // namespace parley::migration
