// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/tuning/costs_file.h"

#include <fmt/format.h>

#include "apps/parley/tuning/settings_file.h"
#include "apps/text/json_writer.h"

namespace parley::tune {
namespace {

using CostKeys = std::vector<std::pair<std::string, std::int64_t*>>;

/// Files of release 0.2.0 lack this key.
constexpr const char* slowdown_key = "slowdown_percent";

CostKeys keys_of(HostCosts& costs) {
  return {{"wake_ns", &costs.wake},
          {"socket_kib_ns", &costs.socket_kib},
          {"write_ns", &costs.write},
          {"write_kib_ns", &costs.write_kib},
          {"compress_ns", &costs.compress},
          {"compress_kib_ns", &costs.compress_kib},
          {"expand_ns", &costs.expand},
          {"expand_kib_ns", &costs.expand_kib},
          {slowdown_key, &costs.slowdown_percent}};
}

CostKeys keys_of(MechanismCosts& costs) {
  return {{"seal_ns", &costs.seal},
          {"seal_verifier_ns", &costs.seal_verifier},
          {"check_ns", &costs.check},
          {"kib_ns", &costs.kib},
          {"bytes", &costs.bytes},
          {"verifier_bytes", &costs.bytes_verifier},
          {"batch_ns", &costs.batch},
          {"serve_ns", &costs.serve},
          {"check_batched_ns", &costs.check_batched}};
}

CostKeys keys_of(ProtocolCosts& costs) {
  CostKeys keys;
  for (const char* name :
       {"step_ns", "frame_ns", "statement_ns", "firing_ns", "call_ns", "kib_ns"}) {
    keys.emplace_back(name, &costs.each.at(keys.size()));
  }
  return keys;
}

template <class Table>
std::string table_toml(const std::string& title, Table costs) {
  std::string text = "\n[" + title + "]\n";
  for (const auto& [key, value] : keys_of(costs)) text += fmt::format("{} = {}\n", key, *value);
  return text;
}

void read_table(SettingsFile& file, const TomlEntry& table, const CostKeys& keys) {
  if (table.value.kind != TomlValue::Kind::Table) return file.report(table, "a table");
  std::vector<std::string> names;
  for (const auto& [key, value] : keys) {
    names.push_back(key);
    const TomlEntry* entry = table.value.find(key);
    const std::int64_t limit = key.ends_with("_ns") ? 1'000'000'000 : 65'536;
    if (entry == nullptr) {
      if (key != slowdown_key) file.report(table.key_span, fmt::format("missing key '{}'", key));
    } else if (entry->value.kind != TomlValue::Kind::Integer || entry->value.integer < 0 ||
               entry->value.integer > limit) {
      file.report(*entry, fmt::format("an integer from 0 to {}", limit));
    } else {
      *value = entry->value.integer;
    }
  }
  file.allow_only(table.value, names);
}

template <class Table>
void read_tables(SettingsFile& file, std::string_view key, std::map<std::string, Table>& tables) {
  const TomlEntry* all = file.root().find(key);
  if (all == nullptr) return;
  if (all->value.kind != TomlValue::Kind::Table) return file.report(*all, "a table");
  for (const TomlEntry& one : all->value.entries) read_table(file, one, keys_of(tables[one.key]));
}

}  // namespace

std::string costs_toml(const Costs& costs) {
  std::string text = "# CPU costs that `parley tune` measured. Give them back with --costs.\n";
  text += table_toml("host", costs.host);
  for (const auto& [name, table] : costs.mechanisms) text += table_toml("mechanism." + name, table);
  for (const auto& [name, table] : costs.protocols) {
    text += table_toml("protocol." + json_quoted(name), table);
  }
  return text;
}

Result<Costs> read_costs(const std::filesystem::path& file) {
  SettingsFile settings{file};
  if (Status parsed = settings.status(); !parsed) return parsed.error();
  settings.allow_only(settings.root(), {"host", "mechanism", "protocol"});
  Costs costs;
  if (const TomlEntry* host = settings.root().find("host")) {
    read_table(settings, *host, keys_of(costs.host));
  } else {
    settings.report(SourceSpan{}, "missing table [host]; write the file with --save-costs");
  }
  read_tables(settings, "mechanism", costs.mechanisms);
  read_tables(settings, "protocol", costs.protocols);
  if (Status read = settings.status(); !read) return read.error();
  return costs;
}

}  // namespace parley::tune
