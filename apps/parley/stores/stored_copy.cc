// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/stores/stored_copy.h"

#include "apps/host/storage/store_settings.h"
#include "apps/service/handover/handover_object.h"
#include "apps/text/suggestion.h"

namespace parley {
namespace {

using FormerLogs = std::map<InstanceId, std::pair<std::string, ClusterRecord::Written>>;

/// The record has a log under its storage name, which is NAME or NAME.NUMBER.
std::string object_name_of(const std::string& key, const ClusterRecord::Written& log) {
  std::string name{base_name(key)};
  const std::string suffix = '.' + std::to_string(log.instance);
  return name.ends_with(suffix) ? name.substr(0, name.size() - suffix.size()) : name;
}

/// By instance, with their storage names. Only logs in durable stores are of use.
FormerLogs former_logs(const Tables& tables, const std::filesystem::path& node) {
  const ClusterRecord record = read_cluster_record(local_file(node)).value_or(ClusterRecord{});
  FormerLogs logs;
  for (const auto& [key, log] : record.objects) {
    const InstanceId id{log.instance};
    if (std::ranges::contains(tables.deployment.deleted, id) && record.stores.contains(log.store))
      logs.insert_or_assign(id, std::pair{std::string{base_name(key)}, log});
  }
  return logs;
}

/// `heir` is the current object of the same name, whose code reads the log.
Result<StoredCopy> former_copy(const Tables& tables, const ObjectEntry& heir,
                               const FormerLogs::mapped_type& former,
                               const std::filesystem::path& node) {
  const auto& [storage_name, log] = former;
  const InstanceId id{log.instance};
  const std::string name = heir.name + '#' + std::to_string(id.value);
  const auto* const state = dynamic_cast<const SessionObject*>(tables.initial_state(heir.instance));
  if (state == nullptr || log.type != heir.object.name || log.backend.starts_with("program ")) {
    return Error{ErrorCode::Configuration, name + ": expected a log of a " + heir.object.name +
                                               " that salvage can read, found one of a " +
                                               log.type + " on " + log.backend};
  }
  const Result<PluginUse> store = read_store_settings(node, log.store, *tables.catalogue);
  if (!store) return store.error();
  const bool is_original = storage_name == heir.name;
  const bool is_successor = !is_original && id != heir.object_id();
  StoredCopy copy{heir, std::make_shared<HandoverObject>(state->inner().clone(), is_successor),
                  true};
  copy.object.name = name;
  copy.object.instance = id;
  copy.object.origin = is_original ? InstanceId{} : heir.object_id();
  copy.object.backend = {log.backend};
  copy.object.store = *store;
  return copy;
}

}  // namespace

Result<StoredCopy> find_stored_copy(const Tables& tables, const std::string& name,
                                    const std::filesystem::path& node) {
  const FormerLogs former = former_logs(tables, node);
  std::vector<std::string> names;
  for (const ObjectEntry& object : tables.deployment.objects) {
    const bool is_volatile = !tables.catalogue->store(object.store.name)->durable();
    for (auto log = former.rbegin(); log != former.rend(); ++log) {
      if (object_name_of(log->second.first, log->second.second) != object.name) continue;
      names.push_back(object.name + '#' + std::to_string(log->first.value));
      if (name == names.back() || (name == object.name && is_volatile))
        return former_copy(tables, object, log->second, node);
    }
    if (name == object.name)
      return StoredCopy{object, tables.initial_state(object.instance)->clone()};
    names.push_back(object.name);
  }
  return Error{ErrorCode::Configuration,
               "expected an object of the deployment, " + listed(names) + ", found '" + name + "'"};
}

}  // namespace parley
