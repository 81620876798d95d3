// SPDX-License-Identifier: Apache-2.0
//
// Bounds-checked access to the structures of an ELF file. Any bytes may come, so no function
// trusts an offset or a size.
#pragma once

#include <elf.h>

#include <cstring>
#include <optional>

#include "core/base/bytes.h"

namespace parley {

inline bool inside(ByteView file, std::uint64_t offset, std::uint64_t size) {
  return offset <= file.size() && size <= file.size() - offset;
}

/// A structure that lies at `offset`; the bytes need not be aligned.
template <class Structure>
std::optional<Structure> read_at(ByteView file, std::uint64_t offset) {
  if (!inside(file, offset, sizeof(Structure))) return std::nullopt;
  Structure structure;
  std::memcpy(&structure, file.data() + offset, sizeof structure);
  return structure;
}

/// All zeros if there is no such section, or if its content is not in the file.
inline Elf64_Shdr elf_section(ByteView file, std::uint64_t index) {
  const auto header = read_at<Elf64_Ehdr>(file, 0);
  if (!header || index >= header->e_shnum) return {};
  const auto found = read_at<Elf64_Shdr>(file, header->e_shoff + index * sizeof(Elf64_Shdr));
  const bool has_content = found && found->sh_type != SHT_NOBITS && found->sh_type != SHT_NULL;
  return has_content && inside(file, found->sh_offset, found->sh_size) ? *found : Elf64_Shdr{};
}

/// The first section of that type, as elf_section.
inline Elf64_Shdr elf_section_of_type(ByteView file, std::uint32_t type) {
  const Elf64_Ehdr header = read_at<Elf64_Ehdr>(file, 0).value_or(Elf64_Ehdr{});
  for (std::uint64_t i = 0; i < header.e_shnum; ++i) {
    if (const Elf64_Shdr section = elf_section(file, i); section.sh_type == type) return section;
  }
  return {};
}

/// Precondition: one of the functions above has returned the section.
inline ByteView elf_content(ByteView file, const Elf64_Shdr& section) {
  return file.subspan(section.sh_offset, section.sh_size);
}

/// The string at `offset` in the string table that `section` links to. Empty if there is none.
inline std::string_view elf_string(ByteView file, const Elf64_Shdr& section, std::uint64_t offset) {
  const std::string_view table = text_of(elf_content(file, elf_section(file, section.sh_link)));
  return offset > table.size() ? "" : table.substr(offset, table.find('\0', offset) - offset);
}

}  // namespace parley
