// SPDX-License-Identifier: Apache-2.0
//
// Unix sockets at paths of any length. All are non-blocking and close on exec.
#pragma once

#include <sys/types.h>

#include <filesystem>

#include "core/base/result.h"

namespace parley {

/// Creates the socket's file with that mode. `directory` is the open parent of `path`.
Result<int> listen_unix(const std::filesystem::path& path, int directory, mode_t mode);
Result<int> connect_unix(const std::filesystem::path& path);

/// Fails unless this process could create a socket there. A socket that nobody listens on is left
/// over from a crash, and is no obstacle.
Status check_unix_listener(const std::filesystem::path& path);
/// For clients: whoever can enter the socket's folder can connect. It replaces a leftover socket.
Result<int> listen_unix_for_all(const std::filesystem::path& path);

}  // namespace parley
