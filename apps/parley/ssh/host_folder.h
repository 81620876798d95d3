// SPDX-License-Identifier: Apache-2.0
//
// Changes the service's folder on this host. A file is replaced whole or not at all, and none is
// deleted. There is no lock, because a process whose connection has silently died would hold it.
#pragma once

#include <filesystem>

#include "apps/parley/ssh/host_messages.h"
#include "core/base/result.h"

namespace parley::ssh {

std::string digest_of_content(std::string_view content);
/// Fails unless it is a regular file that can be read to its end.
Result<std::string> read_whole_file(const std::filesystem::path& file);

/// The deployment file comes last, so that it never names a file that is still missing.
Status install_files(const std::filesystem::path& folder, const HostFiles& files);

/// Makes a subfolder that looks like `folder` with these files in place of its own, and returns
/// its name. The nodes never read it, so a proposal that is refused has no effect at a restart.
Result<std::string> stage_files(const std::filesystem::path& folder, const HostFiles& files);
/// Removes that subfolder, and returns its deployment file.
Result<std::string> unstage_files(const std::filesystem::path& folder, const std::string& name);

}  // namespace parley::ssh
