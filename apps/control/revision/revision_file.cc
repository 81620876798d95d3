// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/revision_file.h"

#include <array>

namespace parley::revision {

constexpr std::array revision_file_names = {"revision", "revision.spare"};

Result<RegistryState> read_revision_file(const FilePath& directory) {
  std::string fault;
  for (const char* name : revision_file_names) {
    if (!(directory / name).is_file()) continue;
    const Result<std::string> text = (directory / name).read();
    if (auto state = text ? decode_registry_state(view_of(*text)) : std::nullopt) return *state;
    fault = text ? "it is damaged" : text.error().message;
  }
  if (fault.empty()) return RegistryState{};
  return Error{ErrorCode::Io, "cannot read " + (directory / revision_file_names[0]).string() +
                                  " or its spare copy: " + fault +
                                  ". Keep the directory, and copy that file from a current node of "
                                  "the same cluster"};
}

Status write_revision_file(const FilePath& directory, const RegistryState& state) {
  if (Status made = directory.make_directory(); !made) return made;
  const Bytes bytes = encode_registry_state(state);
  for (const char* name : revision_file_names) {
    if (Status stored = (directory / name).replace(bytes); !stored) return stored;
  }
  return {};
}

}  // namespace parley::revision
