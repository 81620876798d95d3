// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/objects/backup_commands.h"

#include <chrono>
#include <thread>

#include "apps/control/backup/backup_replay.h"
#include "apps/host/backup/backup_time.h"
#include "apps/host/storage/local_files.h"
#include "apps/parley/objects/import_command.h"
#include "apps/parley/objects/state_file.h"
#include "apps/parley/progress_line.h"
#include "apps/text/json_writer.h"
#include "apps/text/quantity.h"

namespace parley {
namespace {

/// Beyond [backup] interval: how long running nodes may take to cover a time.
constexpr Duration backup_flush_slack = 5s;

Result<std::filesystem::path> backup_root(const BackupRequest& request,
                                          const Deployment& deployment) {
  if (!request.directory.empty()) return std::filesystem::path{request.directory};
  if (deployment.backup != nullptr) return std::filesystem::path{deployment.backup->directory};
  return Error{ErrorCode::Configuration,
               "the deployment has no [backup] table; name the backup's directory with --from"};
}

std::vector<BackupSeries> selected_series(const BackupRequest& request,
                                          const Deployment& deployment,
                                          const std::filesystem::path& folder) {
  std::vector<BackupSeries> all = find_backup_series(local_file(folder));
  select_series(all, deployment);
  std::erase_if(all, [&](const BackupSeries& each) {
    return !request.node.empty() && each.node() != request.node;
  });
  return all;
}

struct BackupReport {
  std::string object;
  std::vector<BackupSeries> series;
  std::vector<std::string> unchecked{};

  std::vector<std::string> problems() const {
    std::vector<std::string> all;
    for (const BackupSeries& each : series)
      all.insert(all.end(), each.problems.begin(), each.problems.end());
    return all;
  }
};

void verify_backup(BackupReport& report, const BackupReplay& replay) {
  for (BackupSeries& series : report.series) {
    const ProgressLine progress{"verifying " + series.path.string()};
    replay.verify(series);
    if (series.bases.empty() || replay.can_replay(series)) continue;
    report.unchecked.push_back(series.path.string() + ": it needs " +
                               describe_code(series.origin.code));
  }
}

void print_backup(const BackupReport& report) {
  fmt::print("object {}\n", report.object);
  for (const BackupSeries& series : report.series) {
    if (series.bytes == 0) continue;
    fmt::print("  {}/{}: {}, {}, {}\n", series.node(), series.path.filename(),
               quantity(series.bases.size(), "base"), quantity(series.tails.size(), "tail"),
               quantity(series.bytes, "byte"));
  }
  for (const std::string& each : report.problems()) fmt::print("  problem: {}\n", each);
  for (const std::string& each : report.unchecked) fmt::print("  not replayed: {}\n", each);
  const std::vector<BackupSpan> spans = covered_times(report.series);
  if (spans.empty()) fmt::print("  covers no time\n");
  for (const BackupSpan& span : spans)
    fmt::print("  covers {} to {}\n", backup_time_text(span.from_ms), backup_time_text(span.to_ms));
}

void write_backup_json(JsonWriter& out, const BackupReport& report) {
  const auto write_spans = [&](std::span<const BackupSeries> series) {
    out.key("covers").begin_array();
    for (const BackupSpan& span : covered_times(series)) {
      out.begin_object().key("from").text(backup_time_text(span.from_ms));
      out.key("to").text(backup_time_text(span.to_ms)).end_object();
    }
    out.end_array();
  };
  out.begin_object().key("object").text(report.object);
  write_spans(report.series);
  out.key("series").begin_array();
  for (const BackupSeries& series : report.series) {
    if (series.bytes == 0) continue;
    out.begin_object().key("node").text(series.node()).key("path").text(series.path.string());
    out.key("bases").number(series.bases.size()).key("tails").number(series.tails.size());
    out.key("bytes").number(series.bytes);
    write_spans({&series, 1});
    out.end_object();
  }
  out.end_array().key("problems").texts(report.problems());
  out.key("not_replayed").texts(report.unchecked).end_object();
}

bool is_reported(const BackupRequest& request, const Deployment& deployment,
                 const std::string& object) {
  if (base_name(object) != object) return false;
  if (!request.object.object.empty()) return object == request.object.object;
  return deployment.backup == nullptr || deployment.backup->objects.empty() ||
         std::ranges::count(deployment.backup->objects, object) > 0;
}

/// A time of a moment ago is not in the files until the nodes write their next tails.
std::vector<BackupSeries> await_series(const BackupRequest& request, Served& served,
                                       const std::filesystem::path& root, std::uint64_t time_ms) {
  const ProgressLine progress{"reading the backup"};
  const bool may_grow = request.directory.empty() && served.client().anybody_listens();
  const Duration patience =
      may_grow ? served.deployment().backup->interval + backup_flush_slack : 0s;
  for (;; std::this_thread::sleep_for(200ms)) {
    std::vector<BackupSeries> all =
        selected_series(request, served.deployment(), root / served.object().name);
    const std::vector<BackupSpan> spans = covered_times(all);
    if ((!spans.empty() && spans.back().to_ms >= time_ms) ||
        system_time_ms() >= time_ms + static_cast<std::uint64_t>(patience / 1ms))
      return all;
  }
}

int write_restored(const Served& served, const SessionObject& state, const std::string& file,
                   const std::string& description) {
  const bool is_rdb = file.ends_with(".rdb") && has_foreign_format(state.inner(), "rdb");
  ExportParts parts{state, is_rdb};
  while (parts.measure_part()) {
  }
  const NextPart next = [&] { return parts.next(); };
  const StateFileHead head{served.object().object.name, served.object().name,
                           served.deployment().name, parts.size()};
  ExportOutput out{file};
  Status stored = is_rdb ? copy_export(next, parts.size(), out) : write_state_file(head, next, out);
  if (stored) stored = out.commit();
  if (!stored) return fail(stored.error());
  fmt::print(report_stream_for(file), "{}: {}\n", file, description);
  return exit_code::ok;
}

}  // namespace

int report_backups(const BackupRequest& request, bool verifies) {
  const bool json = request.object.json;
  const auto opening = open_applied(request.object.deployment,
                                    {.directories = request.object.directories, .json = json});
  if (const int* exit = std::get_if<int>(&opening)) return *exit;
  const auto& opened = std::get<OpenedDeployment>(opening);
  const Result<std::filesystem::path> root = backup_root(request, opened.deployment);
  if (!root) return fail(root.error(), json);
  const auto tables = verifies ? opened.tables() : opened.tables_to_inspect();
  if (!tables) return fail(tables.error(), json);
  JsonWriter out;
  out.begin_object().key("objects").begin_array();
  bool has_reported = false;
  int exit = exit_code::ok;
  for (const ObjectEntry& object : opened.deployment.objects) {
    if (!is_reported(request, opened.deployment, object.name)) continue;
    has_reported = true;
    BackupReport report{object.name,
                        selected_series(request, opened.deployment, *root / object.name)};
    if (verifies) verify_backup(report, replay_for(**tables, object));
    if (!report.unchecked.empty() && exit == exit_code::ok) exit = exit_code::undecided;
    if (!report.problems().empty() || covered_times(report.series).empty())
      exit = exit_code::check_failed;
    write_backup_json(out, report);
    if (!json) print_backup(report);
  }
  if (!has_reported) {
    return fail(exit_code::configuration,
                "expected an object of the deployment, found '" + request.object.object + "'",
                json);
  }
  if (json) fmt::print("{}", out.end_array().end_object().take());
  if (!json && verifies && exit == exit_code::ok) fmt::print("all files are intact\n");
  return verifies ? exit : exit_code::ok;
}

int restore_backup(const BackupRequest& request) {
  const std::uint64_t now_ms = system_time_ms();
  const std::optional<std::uint64_t> time_ms = parse_backup_time(request.time, now_ms);
  if (!time_ms && request.time != "latest") {
    return fail(exit_code::usage,
                "--to: expected a time with its zone such as 2026-03-01T14:05:09Z, @SECONDS, "
                "'5m ago' or latest, found '" +
                    request.time + "'");
  }
  const auto opening = Served::open(request.object);
  if (const int* exit = std::get_if<int>(&opening)) return *exit;
  Served& served = *std::get<std::unique_ptr<Served>>(opening);
  const Result<std::filesystem::path> root = backup_root(request, served.deployment());
  if (!root) return fail(root.error());
  const Result<std::shared_ptr<const Tables>> tables = served.tables();
  if (!tables) return fail(tables.error());
  std::vector<BackupSeries> all =
      await_series(request, served, *root, time_ms > now_ms ? 0 : time_ms.value_or(0));
  Result<RestoredState> restored = with_progress("replaying the backup", [&] {
    return replay_for(**tables, served.object()).restore(all, time_ms);
  });
  for (const std::string& problem : BackupReport{{}, std::move(all)}.problems())
    fmt::print(stderr, "warning: {}\n", problem);
  if (!restored) {
    return fail({restored.error().code,
                 (*root / served.object().name).string() + ": " + restored.error().message});
  }
  const auto* const state = dynamic_cast<const SessionObject*>(restored->state.get());
  if (state == nullptr) return fail(exit_code::configuration, "the object's backend has no log");
  const std::string description = fmt::format("state of {}, from the backup of node {}",
                                              backup_time_text(restored->time_ms), restored->node);
  if (!request.output.empty()) return write_restored(served, *state, request.output, description);
  const Imported imported{spool_export(*state), description, true};
  restored->state.reset();
  return import_state(served, imported, request.replace);
}

}  // namespace parley
