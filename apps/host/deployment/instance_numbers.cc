// SPDX-License-Identifier: Apache-2.0
//
// Gives each object, program and DApp of a deployment file its number (apps/assembly/numbering.h).
#include <algorithm>

#include "apps/assembly/numbering.h"
#include "apps/host/deployment/codes.h"
#include "apps/host/deployment/reading.h"

namespace parley {
namespace {

bool is_reserved_number(const Reading& reading, std::int64_t number) {
  return std::ranges::any_of(reading.reserved_numbers,
                             [&](const auto& each) { return each.second.value == number; });
}

/// The tables that declare an instance, by its name.
std::map<std::string, const TomlValue*> instance_tables(const TomlValue& tree) {
  std::map<std::string, const TomlValue*> tables;
  for (const char* key : {"object", "program", "dapp"}) {
    const TomlEntry* const list = tree.find(key);
    if (list == nullptr) continue;
    for (const TomlValue& table : list->value.items) {
      if (const TomlEntry* const name = table.find("name"))
        tables.emplace(name->value.text, &table);
    }
  }
  return tables;
}

}  // namespace

void reserve_instance_numbers(Reading& reading, const TomlValue& tree) {
  const ReadOptions& options = reading.options;
  if (options.numbering != nullptr) {
    reading.reserved_numbers = options.numbering->instances;
    reading.last_number = options.numbering->used_through;
  }
  const std::map<std::string, const TomlValue*> tables = instance_tables(tree);
  for (const auto& [name, table] : tables) {
    const TomlEntry* const key = table->find("instance");
    if (key == nullptr || reading.reserved_numbers.contains(name) ||
        key->value.integer <= reading.last_number || key->value.integer > instance_number_max)
      continue;
    if (is_reserved_number(reading, key->value.integer)) {
      reading.diagnostics.error(
          codes::name_taken, key->value.span,
          "two entries have instance = " + std::to_string(key->value.integer));
      continue;
    }
    reading.reserved_numbers[name] = InstanceId{static_cast<std::uint16_t>(key->value.integer)};
  }
  if (options.numbering != nullptr || options.stored_numbering == nullptr ||
      reading.diagnostics.has_errors())
    return;
  // A name that has left the file reserves nothing. If it was only misspelled, the new name gets
  // its number, and the node refuses the directory instead of serving an empty object.
  for (const auto& [name, number] : options.stored_numbering(reading.deployment).instances) {
    const bool is_deployed = tables.contains(name) || name.starts_with(oracle_name);
    if (is_deployed && !is_reserved_number(reading, number.value))
      reading.reserved_numbers.emplace(name, number);
  }
}

InstanceId read_instance_number(TableReader& table, const std::string& name) {
  Reading& reading = table.reading();
  if (table.entry("instance") != nullptr) table.integer("instance");  // Checks its type and range.
  const auto reserved = reading.reserved_numbers.find(name);
  if (reserved != reading.reserved_numbers.end()) return reserved->second;
  ++reading.last_number;
  while (is_reserved_number(reading, reading.last_number)) ++reading.last_number;
  if (reading.last_number > instance_number_max) {
    reading.diagnostics.error(
        codes::too_many, table.place(),
        "all " + std::to_string(instance_number_max) + " instance numbers have been used");
  }
  return InstanceId{reading.last_number};
}

}  // namespace parley
