// SPDX-License-Identifier: Apache-2.0
//
// `parley backup list` and `verify`.
#include <fmt/format.h>

#include "apps/control/backup/backup_replay.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/parley/objects/restore_point_report.h"
#include "apps/parley/progress_line.h"
#include "apps/parley/server/backup_selection.h"
#include "apps/text/json_writer.h"
#include "apps/text/quantity.h"

namespace parley {
namespace {

constexpr int backup_report_attempts_max = 3;

struct BackupReport {
  std::string object;
  BackupCluster cluster{};
  std::vector<BackupCluster> others{};
  std::string archive{};  ///< The deployment's files for the newest state.
  std::vector<std::string> problems{};
  std::vector<std::string> warnings{};
  std::vector<std::string> unchecked{};
};

void verify_backup(BackupReport& report, const BackupReplay& replay) {
  for (BackupSeries& series : report.cluster.series) {
    const ProgressLine progress{"verifying " + series.path.string()};
    replay.verify(series);
    if (series.bases.empty() || replay.can_replay(series)) continue;
    report.unchecked.push_back(series.path.string() + ": it needs " +
                               describe_beside(series.origin.code, replay.code()));
  }
}

void judge_backup(BackupReport& report) {
  const std::vector<BackupSeries>& all = report.cluster.series;
  report.problems = problems_of_series(all);
  const auto newest = find_newest_state(all, [](const BackupSeries& /*series*/) { return true; });
  if (!newest) return;
  const Shortfall shortfall = shortfall_of(all, *newest);
  report.problems.insert(report.problems.end(), shortfall.losses.begin(), shortfall.losses.end());
  report.warnings = shortfall.doubts;
  if (const auto& archives = all[newest->series].archives; !archives.empty()) {
    report.archive = archives.rbegin()->second.string();
  } else {
    report.warnings.emplace_back("the newest state has no copy of the deployment file");
  }
}

/// `replay` is null for `list`.
BackupReport read_backup_report(const BackupSelection& selection, const std::string& object,
                                const BackupReplay* replay) {
  BackupReport report{.object = object, .others = selection.read_clusters(object)};
  const Result<std::size_t> chosen = cluster_to_report(report.others, selection.question());
  if (chosen) {
    const auto at = report.others.begin() + static_cast<std::ptrdiff_t>(*chosen);
    report.cluster = {at->id, at->deployment, at->is_own, selection.series_of(*at)};
    report.others.erase(at);
    if (replay != nullptr) verify_backup(report, *replay);
    for (BackupSeries& series : report.cluster.series) series.read_actions();
    judge_backup(report);
  } else {
    // The report lists the clusters itself.
    const std::string& message = chosen.error().message;
    report.problems.push_back(message.substr(0, message.find(":\n")));
  }
  std::erase_if(report.others, [](const BackupCluster& each) { return each.series.empty(); });
  return report;
}

/// Files that a running node has deleted meanwhile look like a loss.
bool was_overtaken_by_retention(const BackupReport& report) {
  return std::ranges::any_of(report.cluster.series, [](const BackupSeries& series) {
    if (series.problems.empty() || series.first_file.empty()) return false;
    return series.first_file.is_missing();
  });
}

void print_backup(const BackupReport& report) {
  const std::vector<BackupSeries>& all = report.cluster.series;
  fmt::print("object {}\n", report.object);
  if (!report.cluster.id.empty()) fmt::print("  {}\n", report.cluster.label());
  for (const BackupSeries& series : all) {
    if (series.bytes == 0) continue;
    fmt::print("  {}: {}, {}, {}{}\n", series.name(),
               quantity(series.bases.size(), "full copy", "full copies"),
               quantity(series.tails.size(), "file") + " of later writes",
               quantity(series.bytes, "byte"),
               series.origin.is_legacy() ? "; from release 0.3.0" : "");
  }
  if (!report.archive.empty()) fmt::print("  deployment files: {}\n", report.archive);
  for (const std::string& each : report.problems) fmt::print("  problem: {}\n", each);
  for (const std::string& each : report.warnings) fmt::print("  warning: {}\n", each);
  for (const std::string& each : report.unchecked) fmt::print("  not replayed: {}\n", each);
  std::map<BackupSpan, const char*> spans;
  for (const BackupSpan& span : covered_times(all)) spans[span] = "covers";
  if (spans.empty()) fmt::print("  covers no time\n");
  if (all.empty() && report.others.empty()) fmt::print("  {}\n", no_backup_files_message);
  for (const BackupSpan& span : uncovered_times(all)) spans[span] = "gap from";
  for (const auto& [span, word] : spans) {
    fmt::print("  {} {} to {}\n", word, backup_time_text(span.from_ms),
               backup_time_text(span.to_ms));
  }
  print_restore_points(all);
  if (report.others.empty()) return;
  fmt::print("other backups of object {}, which were not checked:{}\n", report.object,
             describe_clusters(report.others));
}

void write_backup_spans(JsonWriter& out, const char* key, const std::vector<BackupSpan>& spans) {
  out.key(key).begin_array();
  for (const BackupSpan& span : spans) {
    out.begin_object().key("from").text(backup_time_text(span.from_ms));
    out.key("to").text(backup_time_text(span.to_ms)).end_object();
  }
  out.end_array();
}

void write_backup_json(JsonWriter& out, const BackupReport& report) {
  const std::vector<BackupSeries>& all = report.cluster.series;
  out.begin_object().key("object").text(report.object).key("cluster").text(report.cluster.id);
  write_backup_spans(out, "covers", covered_times(all));
  write_backup_spans(out, "gaps", uncovered_times(all));
  write_restore_points(out, all);
  out.key("series").begin_array();
  for (const BackupSeries& series : all) {
    if (series.bytes == 0) continue;
    out.begin_object().key("node").text(series.node()).key("path").text(series.path.string());
    out.key("bases").number(series.bases.size()).key("tails").number(series.tails.size());
    out.key("bytes").number(series.bytes);
    write_backup_spans(out, "covers", covered_times({&series, 1}));
    out.end_object();
  }
  out.end_array().key("other_clusters").begin_array();
  for (const BackupCluster& other : report.others) {
    out.begin_object().key("cluster").text(other.id).key("deployment").text(other.deployment);
    write_backup_spans(out, "covers", covered_times(other.series));
    out.end_object();
  }
  out.end_array().key("deployment_files").text(report.archive);
  out.key("problems").texts(report.problems).key("warnings").texts(report.warnings);
  out.key("not_replayed").texts(report.unchecked).end_object();
}

bool is_reported(const BackupRequest& request, const Deployment& deployment,
                 const std::string& object) {
  if (base_name(object) != object) return false;
  if (!request.object.object.empty()) return object == request.object.object;
  return deployment.backup == nullptr || deployment.backup->objects.empty() ||
         std::ranges::contains(deployment.backup->objects, object);
}

/// The built-in plugin that wrote the object's files. Another plugin may be missing here or need
/// settings, so kv stands in for it. Its files are then checked, and reported as not replayed.
std::string stand_in_type(const BackupSelection& selection, const std::string& object) {
  for (const BackupCluster& cluster : selection.read_clusters(object)) {
    for (const BackupSeries& series : cluster.series) {
      const ObjectCode& code = series.origin.code;
      if (code.is_built_in() && valid_name(code.plugin)) return code.plugin;
    }
  }
  return "kv";
}

/// A reader who has only the backup gets a deployment with an object for each of its folders.
Result<std::string> stand_in_deployment(const BackupRequest& request, bool verifies) {
  const Deployment none;
  const Result<BackupSelection> selection = BackupSelection::open(request, none);
  if (!selection) return selection.error();
  std::vector<std::string> objects{request.object.object};
  if (request.object.object.empty()) {
    for (const FilePath& folder : selection->root().readable_entries())
      objects.push_back(folder.filename());
    if (const Status read = selection->check_reads(); !read) return read.error();
  }
  std::erase_if(objects, [](const std::string& name) { return !valid_name(name); });
  if (objects.empty()) objects.emplace_back("kv");
  std::string text =
      "schema = 1\n[deployment]\nname = 'stand-in'\ndata_dir = '/nonexistent'\n"
      "[principals]\nreader = { address = '127.0.0.1:1' }\n";
  for (const std::string& name : objects) {
    text += fmt::format(
        "[[object]]\nname = '{}'\ntype = '{}'\nmembers = 'reader'\nbackend = 'multi_paxos'\n"
        "store = 'journal'\n",
        name, verifies ? stand_in_type(*selection, name) : "kv");
  }
  return text;
}

std::variant<OpenedDeployment, int> open_for_report(const BackupRequest& request, bool verifies) {
  OpenOptions options{.directories = request.object.directories,
                      .json = request.object.json,
                      .observes = !verifies};
  if (!request.object.deployment.empty() || request.directory.empty())
    return open_applied(request.object.deployment, options);
  const Result<std::string> text = stand_in_deployment(request, verifies);
  if (!text) return fail(text.error(), options.json);
  options.text = &*text;
  return open_deployment("/nonexistent/parley.toml", options);
}

}  // namespace

int report_backups(const BackupRequest& request, bool verifies) {
  const bool json = request.object.json;
  const auto opening = open_for_report(request, verifies);
  if (const int* exit = std::get_if<int>(&opening)) return *exit;
  const auto& opened = std::get<OpenedDeployment>(opening);
  const Result<BackupSelection> selection = BackupSelection::open(request, opened.deployment);
  if (!selection) return fail(selection.error(), json);
  const auto tables = verifies ? opened.tables() : std::shared_ptr<const Tables>{};
  if (!tables) return fail(tables.error(), json);
  JsonWriter out;
  out.begin_object().key("objects").begin_array();
  bool has_reported = false;
  bool is_unreadable = false;
  int exit = exit_code::ok;
  for (const ObjectEntry& object : opened.deployment.objects) {
    if (!is_reported(request, opened.deployment, object.name)) continue;
    has_reported = true;
    const auto replay = verifies ? std::optional{replay_for(**tables, object)} : std::nullopt;
    BackupReport report;
    for (int attempt = 0; attempt < backup_report_attempts_max; ++attempt) {
      report = read_backup_report(*selection, object.name, replay ? &*replay : nullptr);
      if (!was_overtaken_by_retention(report)) break;
    }
    if (const Status read = selection->check_reads(); !read) return fail(read.error(), json);
    is_unreadable |= has_unreadable_files(report.cluster.series) &&
                     (verifies || covered_times(report.cluster.series).empty());
    if (!report.unchecked.empty() && exit == exit_code::ok) exit = exit_code::undecided;
    if (!report.problems.empty() || covered_times(report.cluster.series).empty())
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
  if (is_unreadable) return exit_code::unavailable;
  return verifies ? exit : exit_code::ok;
}

}  // namespace parley
