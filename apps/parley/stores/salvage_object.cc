// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/stores/salvage_object.h"

#include <fmt/format.h>
#include <stdlib.h>

#include <cerrno>
#include <cstring>

#include "apps/assembly/backend_probe.h"
#include "apps/control/code/code_record.h"
#include "apps/control/start/first_contact.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/parley/objects/state_file.h"
#include "apps/parley/stores/node_directory.h"
#include "apps/parley/stores/salvaged_state.h"
#include "apps/parley/stores/stored_copy.h"
#include "apps/service/handover/handover_object.h"
#include "apps/service/object_status.h"
#include "apps/service/partitions/session_partitions.h"
#include "apps/service/transfer/export_parts.h"
#include "apps/text/quantity.h"
#include "core/api/recovered_records.h"
#include "core/kernel/log_entry.h"

namespace parley {
namespace {

namespace fs = std::filesystem;

/// A store that is opened in a temporary folder, which is removed afterwards.
struct StoreCopy {
  StoreCopy() = default;
  StoreCopy(const StoreCopy&) = delete;
  StoreCopy& operator=(const StoreCopy&) = delete;
  ~StoreCopy() {
    store.reset();
    std::error_code ignored;
    if (!folder.empty()) fs::remove_all(folder, ignored);
  }

  fs::path folder;
  std::unique_ptr<Store> store;
};

Status check_backend(const Tables& tables, const StoredCopy& copy, bool has_registers,
                     bool committed_only) {
  const ObjectEntry& object = copy.object;
  const std::string backend = backend_name_of(object);
  const auto* const sessions = dynamic_cast<const SessionObject*>(copy.initial.get());
  const auto refusal = [&](const std::string& why) {
    return Error{
        ErrorCode::Configuration,
        "object " + object.name + ": salvage is not supported by backend " + backend + ": " + why};
  };
  if (sessions == nullptr ||
      (!has_registers && !capabilities_of(object, tables).declares(PARLEY_GUARANTEE_LOG)))
    return refusal("only the backend itself can read its records");
  if (!has_registers) return {};
  if (!SessionPartitions{*sessions}.can_merge())
    return refusal("a " + object.object.name + " cannot merge its partitions");
  if (!committed_only) return {};
  return Error{ErrorCode::Configuration,
               "--committed-only: " + backend + " does not store which values are committed"};
}

/// Refuses a directory whose cluster.toml describes other data than the deployment does.
Status check_record(const NodeDirectory& directory, const ObjectEntry& object,
                    InstanceId instance) {
  if (!directory.record()) return {};
  const auto written = directory.record()->objects.find(object.storage_name());
  const std::string place = directory.path().string() + ": ";
  if (written == directory.record()->objects.end()) {
    return Error{ErrorCode::Configuration, place + "the node has no replica of " + object.name};
  }
  const ClusterRecord::Written& found = written->second;
  if (found.instance == instance.value && found.type == object.object.name &&
      found.backend == backend_identity(object) && found.store == object.store.name) {
    return {};
  }
  return Error{
      ErrorCode::Configuration,
      fmt::format("{}expected object {}, a {} on {} in {}, found object {}, a {} on {} in {}; use "
                  "the deployment file that wrote the directory",
                  place, instance.value, object.object.name, object.backend.name, object.store.name,
                  found.instance, found.type, found.backend, found.store)};
}

Status copy_store_files(const fs::path& from, const fs::path& copy) {
  std::error_code failure;
  for (fs::directory_iterator file{from, failure}; !failure && file != fs::directory_iterator{};) {
    const fs::path to = copy / file->path().filename();
    if (file->is_regular_file(failure) && fs::copy_file(file->path(), to, failure)) {
      // The original may be read-only.
      fs::permissions(to, fs::perms::owner_write, fs::perm_options::add, failure);
    }
    if (!failure) file.increment(failure);
  }
  if (failure) {
    return Error{ErrorCode::Io,
                 from.string() + ": cannot copy to " + copy.string() + ": " + failure.message()};
  }
  return {};
}

/// Copies the store next to the export, or to TMPDIR if the export goes to a pipe.
Status open_copy(const StoreFactory& factory, const Config& config, const fs::path& store,
                 const fs::path& file, StoreCopy& copy) {
  std::error_code ignored;
  const fs::path beside = is_stream_path(file) ? fs::temp_directory_path(ignored) / "parley" : file;
  std::string folder = beside.string() + ".copy.XXXXXX";
  if (::mkdtemp(folder.data()) == nullptr) {
    return Error{ErrorCode::Io, beside.string() + ": cannot be written: " + std::strerror(errno)};
  }
  copy.folder = folder;
  if (Status copied = copy_store_files(store, copy.folder); !copied) return copied;
  Result<std::unique_ptr<Store>> opened = factory.open_damaged(copy.folder, config);
  if (!opened) return opened.error();
  copy.store = std::move(*opened);
  return {};
}

void print_limits(std::FILE* to, const StoreReport& report) {
  fmt::print(to, "The export may lack:\n");
  if (report.condition == StoreReport::Condition::Damaged) {
    fmt::print(to, "  - every write after the damage in this store: {}\n", report.detail);
  } else if (report.condition == StoreReport::Condition::TornTail) {
    fmt::print(to, "  - the last append of this store: {}\n", report.detail);
  }
  fmt::print(
      to,
      "  - writes that other members acknowledged without this node, while it was down, cut off\n"
      "    or behind. If several directories survive, salvage each, and take the export with the\n"
      "    highest ballot. Only among those does the latest entry count.\n");
}

/// The path may also be that of a store, or of one that was set aside.
std::string node_directory_of(const fs::path& path) {
  std::error_code ignored;
  const fs::path full = fs::absolute(path, ignored);
  for (const char* above : {".", "..", "../.."}) {
    if (is_claimed(local_file(full / above))) return full / above;
  }
  return full;
}

Result<PrincipalId> owner_of_directory(const fs::path& path, const Tables& tables,
                                       const ObjectEntry& object) {
  const std::optional<ClusterRecord> record =
      read_intact_record(local_file(node_directory_of(path)));
  // The initial membership lacks the nodes that were added later.
  for (const PrincipalId member : tables.instance(object.instance)->hosts.members()) {
    if (record && tables.deployment.principals[member.value].name == record->node) return member;
  }
  return Error{ErrorCode::Configuration, path.string() +
                                             ": expected the directory of a member of " +
                                             object.name + ", with its cluster.toml"};
}

/// A node that has found damage runs on with a new store.
std::string stores_set_aside(const fs::path& node) {
  std::string text;
  for (const FilePath& store : local_file(node / "damaged").readable_entries()) {
    if (!store.is_directory()) continue;  // It holds the bytes of a torn append.
    text += "\nThe node has set a damaged store aside, which may hold more. Salvage " +
            store.string() + " too.";
  }
  return text;
}

Result<SalvagedState> salvage_state(const SalvageRequest& request, const Tables& tables,
                                    const StoredCopy& source, StoreReport& report) {
  const ObjectEntry& object = source.object;
  const InstanceId instance = object.instance;
  const std::unique_ptr<Machine> machine =
      !source.is_former && capabilities_of(object, tables).declares(PARLEY_GUARANTEE_PARTITIONS)
          ? tables.instance(object.instance)->create(object.membership.order.front(), nullptr)
          : nullptr;
  const auto* const registers = dynamic_cast<const PartitionedBackend*>(backend_in(machine.get()));
  const bool has_registers = registers != nullptr;
  // The backend of a former instance is not loaded, so only salvage_log checks its records.
  const Status known = source.is_former
                           ? Status{}
                           : check_backend(tables, source, has_registers, request.committed_only);
  if (!known) return known.error();
  const Result<NodeDirectory> directory = NodeDirectory::open(request.directory);
  if (!directory) return directory.error();
  if (Status same = source.is_former ? Status{} : check_record(*directory, object, instance); !same)
    return same.error();
  const fs::path store =
      directory->store() ? directory->path() : directory->path() / object.store.name;
  std::error_code failure;
  if (directory->store().value_or(object.store.name) != object.store.name ||
      !fs::is_directory(store, failure)) {
    return Error{ErrorCode::Configuration,
                 request.directory.string() +
                     ": expected the directory of a node, DATA_DIR/NODE, " + "or of its store " +
                     object.store.name + ", found no such store"};
  }
  if (Status same = check_recorded_code(local_file(store / ".."), tables, object); !same)
    return same.error();
  const StoreFactory& factory = *tables.catalogue->store(object.store.name);
  const Result<StoreReport> inspected = factory.inspect(store, object.store.config);
  if (!inspected) return inspected.error();
  StoreCopy copy;
  if (Status opened = open_copy(factory, object.store.config, store, request.file, copy); !opened)
    return opened.error();
  // A backend that declares this is expected to keep a LogReplica, which salvage_log checks.
  const bool is_streamed =
      source.is_former || (!has_registers && (tables.backend_guarantees(object) &
                                              PARLEY_GUARANTEE_STREAMS_RECOVERY) != 0);
  Result<Recovered> stored =
      is_streamed ? copy.store->recover_as_stream(instance) : copy.store->recover(instance);
  if (!stored) return stored.error();
  report = *inspected;
  Recovered log = unwrap(std::exchange(*stored, {}), instance, PrincipalId{0},
                         static_cast<std::uint32_t>(tables.deployment.principals.size()))
                      .recovered;
  if (const std::optional<LogIndex> lost = cut_at_lost_record(log)) {
    report = {StoreReport::Condition::Damaged, fmt::format("record {} was lost", lost->value)};
  }
  if (!RecoveredRecords{log}.next() && log.snapshot_chunks.empty()) {
    return Error{ErrorCode::BadSource, store.string() + ": no data of " + object.name + " is left"};
  }
  const Object& initial = *source.initial;
  if (has_registers) return salvage_registers(log, initial, *registers);
  if (is_streamed) return salvage_log(log, initial, request.committed_only);
  const Result<PrincipalId> owner = owner_of_directory(request.directory, tables, object);
  if (!owner) return owner.error();
  return salvage_by_backend(log, *tables.instance(instance), *owner, request.committed_only);
}

/// Around a handover, the instance with the object's name may not hold its latest state.
Status check_handover(const Deployment& deployment, const StoredCopy& copy,
                      SalvagedState& salvaged) {
  const ObjectEntry& object = copy.object;
  const HandoverStage stage = handover_stage(*salvaged.state);
  std::string other = "the directory of another node";
  for (const ObjectEntry& each : deployment.objects) {
    if (each.instance != object.instance && each.object_id() == object.object_id())
      other = "'" + each.name + "'";
  }
  if (stage == HandoverStage::Receiving || stage == HandoverStage::Rejected) {
    return Error{ErrorCode::BadSource,
                 "this copy of " + object.name + " was still being handed over; salvage " + other};
  }
  if (copy.is_former) {
    salvaged.notes.push_back("This is a former copy. It lacks all writes that " + other +
                             " has taken since.");
  } else if (stage != HandoverStage::Serving) {
    salvaged.notes.push_back("A handover was in progress. For any later writes, salvage " + other +
                             '.');
  }
  return {};
}

}  // namespace

int salvage_object(const SalvageRequest& request) {
  auto opening =
      open_applied(request.object.deployment, {.directories = request.object.directories},
                   {node_directory_of(request.directory)});
  if (const int* exit = std::get_if<int>(&opening)) return *exit;
  const Result<std::shared_ptr<const Tables>> tables = std::get<OpenedDeployment>(opening).tables();
  if (!tables) return fail(tables.error());
  const Deployment& deployment = (*tables)->deployment;
  const Result<StoredCopy> copy =
      find_stored_copy(**tables, request.object.object, node_directory_of(request.directory));
  if (!copy) return fail(copy.error());
  const ObjectEntry& object = copy->object;
  StoreReport report;
  Result<SalvagedState> salvaged = salvage_state(request, **tables, *copy, report);
  if (!salvaged) {
    Error error = salvaged.error();
    if (!report.detail.empty()) error.message += "\n" + report.detail;
    error.message += stores_set_aside(request.directory);
    return fail(error);
  }
  if (const Status whole = check_handover(deployment, *copy, *salvaged); !whole)
    return fail(whole.error());
  ExportParts parts{dynamic_cast<const SessionObject&>(*salvaged->state)};
  while (parts.measure_part()) {
  }
  ExportOutput out{request.file};
  Status written = write_state_file(
      {object.object.name, std::string{base_name(object.name)}, deployment.name, parts.size()},
      [&] { return parts.next(); }, out);
  if (written) written = out.commit();
  if (!written) return fail(written.error());
  std::FILE* const to = report_stream_for(request.file);
  fmt::print(to, "{}: object {} salvaged from {}, {}\n", request.file.string(), object.name,
             request.directory.string(), quantity(parts.size(), "byte"));
  for (const std::string& note : salvaged->notes) fmt::print(to, "{}\n", note);
  print_limits(to, report);
  if (const std::string others = stores_set_aside(request.directory); !others.empty())
    fmt::print(to, "{}\n", others);
  return exit_code::ok;
}

}  // namespace parley
