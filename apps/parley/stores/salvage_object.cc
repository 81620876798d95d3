// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/stores/salvage_object.h"

#include <fmt/core.h>
#include <stdlib.h>

#include <cerrno>
#include <cstring>

#include "apps/host/code/code_record.h"
#include "apps/parley/objects/state_file.h"
#include "apps/parley/stores/node_directory.h"
#include "apps/parley/stores/salvaged_state.h"
#include "apps/startup/failure.h"
#include "apps/startup/opened_deployment.h"
#include "core/kernel/log_entry.h"
#include "core/text/quantity.h"
#include "core/text/suggestion.h"

namespace parley {
namespace {

namespace fs = std::filesystem;

struct StoredLog {
  StoreReport report;
  Recovered log;
};

Status check_backend(const ObjectEntry& object, bool committed_only) {
  for (const char* name : {"multi_paxos", "chain", "primary_backup", "vertical_paxos"}) {
    if (object.backend.name == name) return {};
  }
  if (object.backend.name != "caspaxos" || object.object.name != "kv") {
    return Error{ErrorCode::Configuration,
                 "object " + object.name +
                     ": expected an object on multi_paxos, chain, primary_backup or "
                     "vertical_paxos, or a kv on caspaxos, found a " +
                     object.object.name + " on " + object.backend.name};
  }
  if (!committed_only) return {};
  return Error{ErrorCode::Configuration,
               "--committed-only: caspaxos does not store which values are committed"};
}

/// Refuses a directory whose cluster.toml describes other data than the deployment does.
Status check_record(const NodeDirectory& directory, const ObjectEntry& object,
                    InstanceId instance) {
  if (!directory.record()) return {};
  const auto written = directory.record()->objects.find(object.name);
  const std::string place = directory.path().string() + ": ";
  if (written == directory.record()->objects.end()) {
    return Error{ErrorCode::Configuration, place + "the node has no replica of " + object.name};
  }
  const ClusterRecord::Written& found = written->second;
  if (found.instance == instance.value && found.type == object.object.name &&
      found.backend == object.backend.name && found.store == object.store.name) {
    return {};
  }
  return Error{
      ErrorCode::Configuration,
      fmt::format("{}expected object {}, a {} on {} in {}, found object {}, a {} on {} in {}; use "
                  "the deployment file that wrote the directory",
                  place, instance.value, object.object.name, object.backend.name, object.store.name,
                  found.instance, found.type, found.backend, found.store)};
}

Result<Recovered> read_copy(const StoreFactory& factory, const Config& config, const fs::path& from,
                            const fs::path& copy, InstanceId instance) {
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
  Result<std::unique_ptr<Store>> store = factory.open_damaged(copy, config);
  if (!store) return store.error();
  return (*store)->recover(instance);
}

/// Copies the store to a temporary folder next to the export, and reads one log from the copy.
Result<StoredLog> read_stored_log(const StoreFactory& factory, const Config& config,
                                  const fs::path& store, const fs::path& file,
                                  InstanceId instance) {
  Result<StoreReport> report = factory.inspect(store, config);
  if (!report) return report.error();
  std::string copy = file.string() + ".copy.XXXXXX";
  if (::mkdtemp(copy.data()) == nullptr) {
    return Error{ErrorCode::Io, file.string() + ": cannot be written: " + std::strerror(errno)};
  }
  Result<Recovered> log = read_copy(factory, config, store, copy, instance);
  std::error_code ignored;
  fs::remove_all(copy, ignored);
  if (!log) return log.error();
  return StoredLog{std::move(*report), std::move(*log)};
}

void print_limits(const StoreReport& report) {
  fmt::print("The export may lack:\n");
  if (report.condition == StoreReport::Condition::Damaged) {
    fmt::print("  - every write after the damage in this store: {}\n", report.detail);
  } else if (report.condition == StoreReport::Condition::TornTail) {
    fmt::print("  - the last append of this store: {}\n", report.detail);
  }
  fmt::print(
      "  - writes that other members acknowledged without this node, while it was down, cut off\n"
      "    or behind. If several directories survive, salvage each and compare them.\n");
}

Result<SalvagedState> salvage_state(const SalvageRequest& request, const Tables& tables,
                                    std::size_t number, StoreReport& report) {
  const ObjectEntry& object = tables.deployment.objects[number];
  const InstanceId instance = object_instance(number);
  if (Status known = check_backend(object, request.committed_only); !known) return known.error();
  const Result<NodeDirectory> directory = NodeDirectory::open(request.directory);
  if (!directory) return directory.error();
  if (Status same = check_record(*directory, object, instance); !same) return same.error();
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
  if (Status same = check_recorded_code(store / "..", tables, object); !same) return same.error();
  Result<StoredLog> stored = read_stored_log(*tables.catalogue->store(object.store.name),
                                             object.store.config, store, request.file, instance);
  if (!stored) return stored.error();
  report = stored->report;
  Unwrapped own = unwrap(stored->log, instance, PrincipalId{0},
                         static_cast<std::uint32_t>(tables.deployment.principals.size()));
  stored->log = {};
  Recovered& log = own.recovered;
  // A node that waits for the repair of its log has an empty record for each lost one.
  const auto gap =
      std::ranges::find_if(log.records, [](const auto& each) { return each.bytes.empty(); });
  if (gap != log.records.end()) {
    report = {StoreReport::Condition::Damaged, fmt::format("record {} was lost", gap->index.value)};
    log.records.erase(gap, log.records.end());
  }
  if (log.records.empty() && log.snapshot_chunks.empty()) {
    return Error{ErrorCode::BadSource, store.string() + ": no data of " + object.name + " is left"};
  }
  const Object& initial = *tables.objects[number];
  return object.backend.name == "caspaxos" ? salvage_registers(log, initial)
                                           : salvage_log(log, initial, request.committed_only);
}

}  // namespace

int salvage_object(const SalvageRequest& request) {
  auto opening =
      open_deployment(request.object.deployment, {.directories = request.object.directories});
  if (const int* exit = std::get_if<int>(&opening)) return *exit;
  const Result<std::shared_ptr<const Tables>> tables = std::get<OpenedDeployment>(opening).tables();
  if (!tables) return fail(tables.error());
  const Deployment& deployment = (*tables)->deployment;
  std::vector<std::string> names;
  names.reserve(deployment.objects.size());
  for (const ObjectEntry& each : deployment.objects) names.push_back(each.name);
  const auto named = std::find(names.begin(), names.end(), request.object.object);
  if (named == names.end()) {
    return fail(exit_code::configuration, "expected an object of the deployment, " + listed(names) +
                                              ", found '" + request.object.object + "'");
  }
  const auto number = static_cast<std::size_t>(named - names.begin());
  StoreReport report;
  Result<SalvagedState> salvaged = salvage_state(request, **tables, number, report);
  if (!salvaged) {
    Error error = salvaged.error();
    if (!report.detail.empty()) error.message += "\n" + report.detail;
    return fail(error);
  }
  const std::size_t size = salvaged->state.size();
  const Status written =
      write_state_file(request.file, {.type = deployment.objects[number].object.name,
                                      .object = *named,
                                      .deployment = deployment.name,
                                      .state = std::move(salvaged->state)});
  if (!written) return fail(written.error());
  fmt::print("{}: object {} salvaged from {}, {}\n", request.file.string(), *named,
             request.directory.string(), quantity(size, "byte"));
  for (const std::string& note : salvaged->notes) fmt::print("{}\n", note);
  print_limits(report);
  return exit_code::ok;
}

}  // namespace parley
