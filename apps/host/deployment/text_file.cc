// SPDX-License-Identifier: Apache-2.0
#include "apps/host/deployment/text_file.h"

#include <cerrno>
#include <cstring>
#include <fstream>

#include "apps/text/source_limit.h"

namespace parley {

Result<std::string> read_text_file(const std::filesystem::path& file, std::size_t size_max) {
  std::string text(size_max + 1, '\0');
  errno = 0;
  std::ifstream in{file, std::ios::binary};
  if (in) in.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (!in.is_open() || in.bad()) {
    return Error{ErrorCode::Io, errno == 0 ? "not a file" : std::strerror(errno)};
  }
  text.resize(static_cast<std::size_t>(in.gcount()));
  return text;
}

Result<std::string> read_used_file(const std::string& name) {
  std::error_code failure;
  if (std::filesystem::is_regular_file(name, failure)) return read_text_file(name, source_size_max);
  return Error{ErrorCode::Io, failure ? failure.message() : "not a regular file"};
}

}  // namespace parley
