// SPDX-License-Identifier: Apache-2.0
//
// [backup]: where the nodes write their continuous backups.
#include <algorithm>

#include "apps/host/deployment/expand_variables.h"
#include "apps/host/deployment/reading.h"
#include "apps/host/s3/s3_address.h"
#include "apps/host/s3/s3_role.h"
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
        std::ranges::contains(reading.deployment.objects, item.text, &ObjectEntry::name))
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
    if (!backup.objects.empty() && !std::ranges::contains(backup.objects, object.name)) continue;
    const PrincipalSet replicas = object.membership.members | object.membership.learners;
    if (!(replicas & set_of(nodes)).empty()) continue;
    reading.diagnostics
        .error(codes::bad_scope, entry->value.span,
               "none of these nodes has a replica of object '" + object.name + '\'')
        .suggest("add one of its members, or list the objects to back up in `objects`");
  }
}

/// It points at the table, because the quoted line of a malformed URL could show a password.
void report_bucket_setting(Reading& reading, TableReader& table, const std::string& key,
                           const Error& error) {
  reading.diagnostics.error(codes::bad_address, table.place(), key + ": " + error.message);
}

std::string read_bucket_setting(Reading& reading, TableReader& table, const std::string& key,
                                Status (*check)(std::string_view)) {
  const Result<std::string> text = expand_variables(table.text(key));
  if (!text) {
    reading.diagnostics.error(codes::bad_variable, table.entry(key)->value.span,
                              key + ": " + text.error().message);
    return {};
  }
  if (const Status valid = check(*text); !text->empty() && !valid)
    report_bucket_setting(reading, table, key, valid.error());
  return *text;
}

void review_bucket(Reading& reading, const BackupSettings& backup, SourceSpan place) {
  if (std::error_code ignored; std::filesystem::exists(backup.literal_directory, ignored)) {
    reading.diagnostics
        .warning(codes::literal_path, place,
                 "directory: an earlier release has written backups to the local folder '" +
                     backup.literal_directory + "'; new ones go to the bucket")
        .suggest(
            "pass that folder to `parley backup` with --from, and delete it once the bucket "
            "covers the times that you need");
  }
  if (!reading.options.check_secrets) return;
  if (const Status found = check_s3_credentials(backup); !found) {
    reading.diagnostics.warning(codes::secret_file, place, "directory: " + found.error().message)
        .suggest("give every node the credentials of the bucket; see docs/guide/backup-s3.md");
  }
}

void read_backup_directory(Reading& reading, TableReader& table, BackupSettings& backup) {
  const TomlEntry* const entry = table.entry("directory");
  const bool is_text = entry != nullptr && entry->value.kind == TomlValue::Kind::String;
  const Result<std::string> text = expand_variables(is_text ? entry->value.text : "");
  backup.instance_role = table.boolean("instance_role");
  const bool is_bucket = text && text->starts_with(s3_scheme);
  if (!is_bucket) {
    backup.directory = table.text("directory");
  } else if (const Result<std::string> address = normalize_s3_address(*text)) {
    TomlEntry expanded = *entry;
    expanded.value.text = backup.directory = *address;
    table.record("directory", &expanded);
    backup.literal_directory = reading.resolved(*address);
    backup.credentials_file = reading.resolved(bucket_credentials_file);
    review_bucket(reading, backup, entry->value.span);
  } else {
    report_bucket_setting(reading, table, "directory", address.error());
  }
  backup.endpoint = read_bucket_setting(reading, table, "endpoint", check_s3_endpoint);
  backup.region = read_bucket_setting(reading, table, "region", check_s3_region);
  const bool needs_bucket = !(backup.endpoint + backup.region).empty() || backup.instance_role;
  if (is_bucket || backup.directory.empty() || !needs_bucket) return;
  reading.diagnostics
      .error(codes::bad_combination, entry->value.span,
             "directory: expected s3://BUCKET/PREFIX beside `endpoint`, `region` or "
             "`instance_role`, found a path")
      .suggest("write the address of the bucket, or remove those keys");
}

}  // namespace

void read_backup(Reading& reading, TableReader& root) {
  if (root.entry("backup") == nullptr) return;
  read_table(reading, root, "backup", [&](TableReader& table) {
    const auto period = [&](std::string_view key) {
      return std::get<Duration>(table.value(key).value_or(Duration{}));
    };
    BackupSettings backup;
    read_backup_directory(reading, table, backup);
    backup.interval = period("interval");
    backup.base_every = period("base_every");
    backup.retention = period("retention");
    read_backup_objects(reading, table, backup);
    read_backup_nodes(reading, table, backup);
    reading.deployment.backup = std::make_shared<const BackupSettings>(std::move(backup));
  });
}

}  // namespace parley
