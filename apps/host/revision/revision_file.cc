// SPDX-License-Identifier: Apache-2.0
#include "apps/host/revision/revision_file.h"

#include <array>

#include "apps/host/deployment/text_file.h"
#include "apps/host/os/replace_file.h"

namespace parley::revision {

constexpr std::array revision_file_names = {"revision", "revision.spare"};

Result<RegistryState> read_revision_file(const std::filesystem::path& directory) {
  std::string fault;
  for (const char* name : revision_file_names) {
    std::error_code missing;
    const std::uintmax_t size = std::filesystem::file_size(directory / name, missing);
    if (missing) continue;
    const Result<std::string> text =
        read_text_file(directory / name, std::min<std::size_t>(size, 3 * revision_size_max));
    if (auto state = text ? decode_registry_state(view_of(*text)) : std::nullopt) return *state;
    fault = text ? "it is damaged" : text.error().message;
  }
  if (fault.empty()) return RegistryState{};
  return Error{ErrorCode::Io, "cannot read " + (directory / revision_file_names[0]).string() +
                                  " or its spare copy: " + fault +
                                  "; copy the file from another node"};
}

Status write_revision_file(const std::filesystem::path& directory, const RegistryState& state) {
  if (Status made = make_directory_durably(directory); !made) return made;
  const Bytes bytes = encode_registry_state(state);
  for (const char* name : revision_file_names) {
    if (Status stored = replace_file(directory / name, bytes); !stored) return stored;
  }
  return {};
}

}  // namespace parley::revision
