// SPDX-License-Identifier: Apache-2.0
//
// [backup]: where the nodes write their continuous backups.
#include <algorithm>

#include "apps/host/deployment/reading.h"
#include "apps/service/backup/backup_settings.h"
#include "apps/text/suggestion.h"

namespace parley {
namespace {

void read_backup_objects(Reading& reading, TableReader& table, BackupSettings& backup) {
  const TomlEntry* entry = table.entry("objects");
  table.record("objects", entry);
  if (entry == nullptr) return;
  if (entry->value.kind != TomlValue::Kind::Array) {
    report_type(reading, "objects", "an array of names", entry->value);
    return;
  }
  for (const TomlValue& item : entry->value.items) {
    if (item.kind != TomlValue::Kind::String) {
      report_type(reading, "objects", "the name of an object", item);
      continue;
    }
    backup.objects.push_back(item.text);
    // An object with an error of its own was not added.
    if (reading.diagnostics.has_errors() ||
        std::ranges::count(reading.deployment.objects, item.text, &ObjectEntry::name) > 0)
      continue;
    reading.diagnostics
        .error(codes::unknown_instance, item.span, "no object is named '" + item.text + '\'')
        .suggest(did_you_mean(item.text, reading.instances));
  }
}

void read_backup_nodes(Reading& reading, TableReader& table, BackupSettings& backup) {
  const TomlEntry* entry = table.entry("nodes");
  table.record("nodes", entry);
  if (entry == nullptr) return;
  const std::vector<PrincipalId> nodes = resolve_list(reading, "nodes", entry->value);
  for (const PrincipalId node : nodes)
    backup.nodes.push_back(reading.deployment.principals[node.value].name);
  if (nodes.empty() || reading.diagnostics.has_errors()) return;
  for (const ObjectEntry& object : reading.deployment.objects) {
    if (!backup.objects.empty() && std::ranges::count(backup.objects, object.name) == 0) continue;
    const PrincipalSet replicas = object.membership.members | object.membership.learners;
    if (!(replicas & set_of(nodes)).empty()) continue;
    reading.diagnostics
        .error(codes::bad_scope, entry->value.span,
               "none of these nodes has a replica of object '" + object.name + '\'')
        .suggest("add one of its members, or list the objects to back up in `objects`");
  }
}

}  // namespace

void read_backup(Reading& reading, TableReader& root) {
  if (root.entry("backup") == nullptr) return;
  read_table(reading, root, "backup", [&](TableReader& table) {
    const auto period = [&](std::string_view key) {
      return std::get<Duration>(table.value(key).value_or(Duration{}));
    };
    BackupSettings backup{table.text("directory"), period("interval"), period("base_every"),
                          period("retention")};
    read_backup_objects(reading, table, backup);
    read_backup_nodes(reading, table, backup);
    reading.deployment.backup = std::make_shared<const BackupSettings>(std::move(backup));
  });
}

}  // namespace parley
