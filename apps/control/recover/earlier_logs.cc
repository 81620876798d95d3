// SPDX-License-Identifier: Apache-2.0
#include "apps/control/recover/earlier_logs.h"

#include "apps/control/code/code_record.h"
#include "apps/control/records/record.h"
#include "apps/control/start/cluster_record.h"
#include "apps/service/object_status.h"
#include "core/api/recovered_records.h"
#include "core/api/replica_status.h"
#include "core/kernel/log_entry.h"

namespace parley::recover {
namespace {

bool is_on_disk(const Tables& tables, const std::string& store) {
  const StoreFactory* const factory = tables.catalogue->store(store);
  return factory == nullptr || factory->durable();
}

/// The members that the log began with. Nullopt if this generation numbers fewer nodes.
std::optional<Membership> founders_of_log(const ClusterRecord& record,
                                          const ClusterRecord::Written& log,
                                          const Deployment& deployment) {
  const auto words_in = [](const std::string& text) {
    std::vector<std::string> words{1};
    for (const char each : text)
      each == ' ' ? void(words.emplace_back()) : words.back().push_back(each);
    return words;
  };
  const std::vector<std::string> nodes = words_in(record.principals);
  if (nodes.size() > deployment.principals.size()) return std::nullopt;
  Membership founders;
  for (const std::string& name : words_in(log.members)) {
    const auto node = std::ranges::find(nodes, name);
    if (node == nodes.end()) return std::nullopt;
    founders.order.emplace_back(static_cast<std::uint32_t>(node - nodes.begin()));
    founders.members.insert(founders.order.back());
  }
  return founders;
}

/// The object of this generation whose plugins can replay the log. Null if there is none.
const ObjectEntry* reader_of_log(const Tables& tables, const FilePath& folder,
                                 const std::string& name, const ClusterRecord::Written& log) {
  const Result<CodeRecord> codes = read_code_record(folder);
  if (!codes || records::Record{folder, records::Kind::Faults, name}.exists()) return nullptr;
  for (const ObjectEntry& object : tables.deployment.objects) {
    if (object.name == name.substr(0, name.find_first_of(".#")) && object.object.name == log.type &&
        backend_identity(object) == log.backend && object.store.name == log.store &&
        (!codes->contains(name) || are_compatible(codes->at(name), built_code_of(tables, object))))
      return &object;
  }
  return nullptr;
}

/// Nullopt if the log lacks a record, or if only a running replica could tell its end.
std::optional<SurvivingLog> replay_to_end(const InstanceRoute& route, PrincipalId self,
                                          const Membership& founders, const Recovered& log) {
  if (!RecoveredRecords{log}.next() && log.snapshot_chunks.empty()) return SurvivingLog{};
  for (RecoveredRecords all{log}; const auto record = all.next();) {
    if (record->bytes.empty()) return std::nullopt;
  }
  const std::unique_ptr<Machine> machine = route.create(self, nullptr);
  const auto* const backend = dynamic_cast<const SalvageableBackend*>(backend_in(machine.get()));
  const auto* const reporter = dynamic_cast<const ReplicaReporter*>(backend_in(machine.get()));
  if (backend == nullptr || reporter == nullptr) return std::nullopt;
  Effects unused;
  machine->step(Start{self, std::make_shared<const Membership>(founders), log}, unused);
  return SurvivingLog{backend->log_tip(), reporter->replica_status().committed};
}

std::optional<SurvivingLog> measure_log(NodeEnvironment& environment, const FilePath& folder,
                                        const ClusterRecord& record, const std::string& name) {
  const Tables& tables = environment.tables();
  const ClusterRecord::Written& log = record.objects.at(name);
  const ObjectEntry* const object = reader_of_log(tables, folder, name, log);
  const std::optional<Membership> founders = founders_of_log(record, log, tables.deployment);
  if (object == nullptr || !founders) return std::nullopt;
  const InstanceId instance{log.instance};
  const auto count = static_cast<std::uint32_t>(tables.deployment.principals.size());
  std::optional<SurvivingLog> end;
  environment.read_earlier_log(folder, *object, instance, [&](Recovered stored) {
    const Unwrapped own = unwrap(std::exchange(stored, {}), instance, environment.self(), count);
    end = replay_to_end(*tables.instance(object->instance), environment.self(), *founders,
                        own.recovered);
  });
  return end;
}

void complete_folder(NodeEnvironment& environment, EarlierFolder& folder) {
  const std::optional<ClusterRecord> record = read_cluster_record(folder.path);
  if (!record) return;
  for (const auto& [name, log] : record->objects) {
    const InstanceId instance{log.instance};
    if (log.type == "program" || !is_on_disk(environment.tables(), log.store) ||
        folder.logs.contains(instance))
      continue;
    EarlierLog& earlier = folder.logs[instance] = {name.substr(0, name.find_first_of(".#"))};
    // Recorded first, so that a log which crashes its plugin cannot keep the node from starting.
    if (!write_earlier_logs(folder.path, folder.logs)) return;
    const std::optional<SurvivingLog> end = measure_log(environment, folder.path, *record, name);
    if (!end) continue;
    earlier.is_measured = true;
    earlier.end = *end;
    if (!write_earlier_logs(folder.path, folder.logs)) return;
  }
}

}  // namespace

EarlierLogs running_logs(const NodeEnvironment& environment,
                         const std::vector<InstanceId>& distrusted) {
  EarlierLogs logs;
  for (const ObjectEntry& object : environment.tables().deployment.objects) {
    if (!object.hosts().contains(environment.self()) ||
        !is_on_disk(environment.tables(), object.store.name) ||
        std::ranges::contains(distrusted, object.instance))
      continue;
    logs[object.instance] = {
        std::string{base_name(object.name)}, true,
        surviving_log(environment.driver(), object.instance).value_or(SurvivingLog{})};
  }
  return logs;
}

Status write_earlier_logs(const FilePath& directory, const EarlierLogs& logs) {
  return records::Record{directory, records::Kind::EarlierLogs}.write_fields(logs);
}

std::vector<EarlierFolder> read_earlier_folders(const FilePath& directory) {
  std::vector<EarlierFolder> folders;
  for (const FilePath& entry : directory.readable_entries()) {
    const std::optional<records::Match> row = records::match(records::entry_name(entry));
    if (!row || row->kind != records::Kind::EarlierGeneration) continue;
    // The logs of a damaged record are measured again.
    if (const records::Record record{entry, records::Kind::EarlierLogs}; record.exists())
      folders.push_back({entry, record.find_fields<EarlierLogs>().value_or(EarlierLogs{})});
  }
  return folders;
}

void measure_earlier_logs(NodeEnvironment& environment) {
  // The node goes on with these logs, as after an abandoned or undone recovery.
  if (const records::Record outdated{environment.directory(), records::Kind::EarlierLogs};
      outdated.exists())
    outdated.discard();
  for (EarlierFolder& folder : read_earlier_folders(environment.directory()))
    complete_folder(environment, folder);
}

}  // namespace parley::recover
