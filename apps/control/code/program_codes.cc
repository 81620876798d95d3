// SPDX-License-Identifier: Apache-2.0
#include "apps/control/code/program_codes.h"

#include "apps/assembly/program_upgrade.h"
#include "apps/control/records/record.h"
#include "apps/control/revision/differences.h"
#include "apps/control/revision/revision_control.h"
#include "apps/control/start/first_document.h"
#include "apps/service/coverage_mark.h"
#include "core/kernel/log_entry.h"

namespace parley {
namespace revision {

struct LogWriter {
  std::uint64_t code = 0;  ///< As in InstanceRoute.
  Bytes document{};
};

/// The record is written before the snapshot of the new code, so it names both writers.
struct LogWriters {
  LogWriter latest{};
  LogWriter earlier{};
  std::uint64_t snapshot_index = 0;  ///< Until the log has this snapshot, it is the earlier's.
};

auto fields_of(MaybeConst<LogWriter> auto& w) {
  return std::tie(w.code, w.document);
}

auto fields_of(MaybeConst<LogWriters> auto& w) {
  return std::tie(w.latest, w.earlier, w.snapshot_index);
}

}  // namespace revision

namespace {

using revision::LogWriter;
using revision::LogWriters;

records::Record writers_file(const FilePath& directory, InstanceId instance) {
  return {directory, records::Kind::LogWriters, std::to_string(instance.value)};
}

/// Nullopt if the record is missing, as beside a log of an earlier release. Damage matters only if
/// there is a log to replay, which `has_log` says.
Result<std::optional<LogWriters>> read_writers(const records::Record& record, bool has_log) {
  const records::Read<LogWriters> found = record.read_fields<LogWriters>();
  const auto* const damage = std::get_if<records::Damaged>(&found);
  if (damage != nullptr && has_log) return record.refusal(*damage);
  const LogWriters* const writers = std::get_if<LogWriters>(&found);
  return writers == nullptr ? std::nullopt : std::optional{*writers};
}

/// For callers that replay nothing.
std::optional<LogWriters> find_writers(const records::Record& record) {
  return *read_writers(record, false);
}

/// A backend with a `program_digest` is checked against cluster.toml, which knows of SUCCEEDS.
std::uint64_t code_of_backend(const ObjectEntry& object) {
  const bool is_recorded = !object.source_digest.empty() && object.program_digest.empty();
  return is_recorded ? fingerprint(view_of(object.source_digest)) : 0;
}

Error other_source_error(const std::string& instance, const std::string& why) {
  return {ErrorCode::Configuration,
          instance + ": its log was written by another source, other constants or another plugin" +
              why +
              ". The data is unchanged. Restore them, and make the change with `parley apply`"};
}

Result<std::shared_ptr<const Tables>> tables_of_writer(const LogWriter& writer,
                                                       const ProgramEntry& program,
                                                       const ProgramCodes::ReadTables& read) {
  const std::optional<revision::Document> document = revision::decode_document(writer.document);
  if (!document || !read) return other_source_error("program " + program.name, "");
  Result<std::shared_ptr<const Tables>> tables = read(*document);
  if (tables && (*tables)->deployment.program(program.instance) != nullptr) return tables;
  return other_source_error("program " + program.name,
                            tables ? "" : ", which cannot be loaded: " + tables.error().message);
}

/// Release 0.3.0 kept no document. Beside one, a missing record has been lost, and the code of that
/// document has written the log.
bool has_lost_other_writer(const FilePath& directory, const Tables& tables, InstanceId instance,
                           const ProgramCodes::ReadTables& read) {
  const std::optional<std::string> kept = kept_document(directory).find();
  if (!kept || tables.deployment.revision > 0 || tables.instance(instance)->store.name.empty() ||
      writers_file(directory, instance).exists())
    return false;
  const auto earlier = read({*kept});
  if (!earlier) return false;
  const auto code_in = [&](const Tables& each) -> std::uint64_t {
    const auto route =
        std::ranges::find(each.instances, tables.instance(instance)->name, &InstanceRoute::name);
    if (route == each.instances.end()) return 0;
    const ObjectEntry* const object = each.deployment.object(route->id);
    return object == nullptr ? route->code : code_of_backend(*object);
  };
  return code_in(**earlier) != 0 && code_in(**earlier) != code_in(tables);
}

std::vector<StoreChange> as_changes(InstanceId instance, const Recovered& log) {
  Snapshot snapshot{log.snapshot_index, {}};
  for (const Bytes& chunk : log.snapshot_chunks) snapshot.chunks.emplace_back(chunk);
  return {{instance, Persist{Append{wrap({}, {})}}},
          {instance, Persist{std::move(snapshot)}},
          {instance, Persist{TrimPrefix{log.snapshot_index}}}};
}

}  // namespace

Status ProgramCodes::prepare(const Tables& next, std::map<InstanceId, Recovered>& logs,
                             bool is_boot) {
  const PrincipalId self = environment_.self();
  std::erase_if(documents_, [&](const auto& each) {
    const bool is_deleted = next.instance(each.first) == nullptr;
    if (is_deleted) writers_file(environment_.directory(), each.first).discard();
    return is_deleted;
  });
  const std::vector<InstanceId> upgraded =
      is_boot ? std::vector<InstanceId>{}
              : upgraded_programs(environment_.kernel().tables(), next, self);
  for (const ProgramEntry& program : next.deployment.programs) {
    const InstanceId id = program.instance;
    const bool is_upgraded = std::ranges::contains(upgraded, id);
    if (is_upgraded) logs[id];
    if (program.store.name.empty() || !next.instance(id)->hosts.contains(self)) continue;
    if (is_upgraded) {
      Result<Recovered> log = environment_.read_log(id);
      if (!log) return log.error();
      logs[id] = std::move(*log);
    }
    Recovered empty;
    Status claimed = logs.contains(id)         ? claim(next, program, logs.at(id), is_upgraded)
                     : documents_.contains(id) ? follow_document(next, program)
                                               : claim(next, program, empty, false);
    if (!claimed) return claimed;
  }
  for (const ObjectEntry& object : next.deployment.objects) {
    if (code_of_backend(object) == 0 || !object.hosts().contains(self) ||
        documents_.contains(object.instance))
      continue;
    const auto log = logs.find(object.instance);
    Status claimed = claim(object, log == logs.end() ? Recovered{} : log->second);
    if (!claimed) return claimed;
  }
  return {};
}

Status ProgramCodes::claim(const ObjectEntry& object, const Recovered& log) {
  const records::Record record = writers_file(environment_.directory(), object.instance);
  const auto stored = read_writers(record, last_of(log).value > 0);
  if (!stored) return stored.error();
  const std::optional<LogWriters>& found = *stored;
  const std::uint64_t code = code_of_backend(object);
  if (found && found->latest.code != code && last_of(log).value > 0)
    return other_source_error("the backend of object " + object.name, "");
  documents_[object.instance];
  if (found && found->latest.code == code) return {};
  return record.write_fields(LogWriters{.latest = {code}});
}

Status ProgramCodes::claim(const Tables& next, const ProgramEntry& program, Recovered& log,
                           bool is_running) {
  const InstanceId id = program.instance;
  const records::Record record = writers_file(environment_.directory(), id);
  const auto stored = read_writers(record, last_of(log).value > 0);
  if (!stored) return stored.error();
  const std::optional<LogWriters>& found = *stored;
  LogWriters writers{.latest = {next.instance(id)->code, to_bytes(program.document)}};
  if (found && last_of(log).value > 0) {
    writers.earlier =
        log.snapshot_index.value < found->snapshot_index ? found->earlier : found->latest;
  }
  std::shared_ptr<const Tables> read;
  if (!is_running && writers.earlier.code != 0 && writers.earlier.code != writers.latest.code) {
    revision::RevisionLoader* const loader = environment_.revision_loader();
    const auto tables = tables_of_writer(
        writers.earlier, program,
        loader == nullptr ? ReadTables{}
                          : std::bind_front(&revision::RevisionLoader::tables_of, loader));
    if (!tables) return tables.error();
    // A plugin that was rebuilt for this release stands for the earlier build too.
    if ((*tables)->instance(id)->code != writers.latest.code) read = *tables;
  }
  if (is_running || read != nullptr) {
    const Node& kernel = environment_.kernel();
    Result<Recovered> carried =
        ProgramUpgrade{is_running ? kernel.tables() : *read, next, id, environment_.self()}.carry(
            log, is_running ? kernel.machine(id) : nullptr);
    if (!carried) return carried.error();
    if (last_of(*carried) > last_of(log)) writers.snapshot_index = carried->snapshot_index.value;
    log = std::move(*carried);
    environment_.mark(is_running ? CoverageMark::ProgramUpgraded
                                 : CoverageMark::ProgramUpgradedAtStart);
  }
  if (writers.snapshot_index == 0) writers.earlier = {};
  if (Status written = record.update_fields(writers); !written) return written;
  documents_[id] = program.document;
  if (writers.snapshot_index > 0) environment_.write_log(as_changes(id, log));
  return {};
}

/// The node keeps the plugins only of its recent documents.
Status ProgramCodes::follow_document(const Tables& next, const ProgramEntry& program) {
  const InstanceId id = program.instance;
  if (documents_.at(id) == program.document) return {};
  const records::Record record = writers_file(environment_.directory(), id);
  LogWriters writers = find_writers(record).value_or(LogWriters{});
  writers.latest = {next.instance(id)->code, to_bytes(program.document)};
  // The previous record has the same code, so a full disk need not stop the node.
  if (record.write_fields(writers)) documents_[id] = program.document;
  return {};
}

std::vector<revision::Document> ProgramCodes::documents_in(const FilePath& directory) {
  std::vector<revision::Document> documents;
  for (const records::Record& record : records::records_in(directory, records::Kind::LogWriters)) {
    const LogWriters writers = find_writers(record).value_or(LogWriters{});
    for (const LogWriter* writer : {&writers.latest, &writers.earlier}) {
      if (auto document = revision::decode_document(writer->document))
        documents.push_back(*std::move(document));
    }
  }
  return documents;
}

Status ProgramCodes::check(const FilePath& directory, const Tables& tables, PrincipalId self,
                           const ReadTables& read) {
  for (const InstanceRoute& route : tables.instances) {
    const ObjectEntry* const object = tables.deployment.object(route.id);
    if (route.hosts.contains(self) && (object == nullptr || code_of_backend(*object) != 0) &&
        has_lost_other_writer(directory, tables, route.id, read))
      return other_source_error(route.name, "");
  }
  for (const ObjectEntry& object : tables.deployment.objects) {
    const std::optional<LogWriters> found = find_writers(writers_file(directory, object.instance));
    if (found && code_of_backend(object) != 0 && found->latest.code != code_of_backend(object))
      return other_source_error("the backend of object " + object.name, "");
  }
  for (const ProgramEntry& program : tables.deployment.programs) {
    const std::optional<LogWriters> found = find_writers(writers_file(directory, program.instance));
    if (!found || found->latest.code == tables.instance(program.instance)->code) continue;
    const auto earlier = tables_of_writer(found->latest, program, read);
    if (!earlier) return earlier.error();
    const ProgramEntry& was = *(*earlier)->deployment.program(program.instance);
    std::string why = upgrade_obstacle(was, *(*earlier)->catalogue, program, *tables.catalogue);
    // Only a plan can ask for consent to a loss.
    if (why.empty() && tables.deployment.revision == 0)
      why = revision::state_dropped_by(was, program);
    if (!why.empty()) return other_source_error("program " + program.name, " (" + why + ')');
  }
  return {};
}

}  // namespace parley
