// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/matrix/suite.h"

#include <sys/prctl.h>

#include <atomic>
#include <cstring>
#include <fstream>
#include <thread>

#include "apps/assembly/backend_probe.h"
#include "apps/host/os/child.h"
#include "apps/host/startup/exit_codes.h"
#include "apps/parley/matrix/process_cluster.h"
#include "apps/parley/matrix/simulated_store.h"
#include "apps/parley/objects/interruption.h"
#include "apps/parley/progress_line.h"

namespace parley::matrix {
namespace {

constexpr const char* cell_file = "cell";

Result<fs::path> make_temporary_directory() {
  std::error_code error;
  std::string name = fs::absolute(fs::temp_directory_path(error) / "parley-XXXXXX");
  if (!error && ::mkdtemp(name.data()) != nullptr) return fs::path{name};
  return Error{ErrorCode::Io, "cannot create a temporary directory: " +
                                  (error ? error.message() : std::strerror(errno))};
}

void remove_directory(const fs::path& directory) {
  std::error_code ignored;
  fs::remove_all(directory, ignored);
}

Cell read_cell(const fs::path& directory, const ChildReport& child) {
  const std::string text = file_content(directory / cell_file);
  const std::size_t end = text.find('\n');
  const auto* const name = std::ranges::find(verdict_names, text.substr(0, end));
  if (child.failure.empty() && child.exit_status == exit_code::ok && name != verdict_names.end()) {
    return {static_cast<Verdict>(name - verdict_names.begin()), text.substr(end + 1)};
  }
  const std::string how = child.failure.empty()
                              ? "ended early with status " + std::to_string(child.exit_status)
                              : child.failure;
  return {Verdict::Fails, "the scenario " + how + '\n' + last_lines(child.output)};
}

Cell run_cell(const fs::path& file, const SuiteOptions& options, const std::string& scenario,
              std::chrono::seconds time_limit) {
  const auto selects = [&](const std::string& name) {
    return name == scenario || name == every_scenario;
  };
  if (!options.scenarios.empty() && std::ranges::none_of(options.scenarios, selects)) {
    return {Verdict::NotRun, "--scenario does not name it"};
  }
  const Result<fs::path> directory = make_temporary_directory();
  if (!directory) return {Verdict::Fails, directory.error().message};
  Words arguments{"plugins",
                  "validate",
                  file,
                  "--child=" + directory->string(),
                  "--scenario=" + scenario,
                  "--cluster=" + (options.cluster.empty() ? "simulated" : options.cluster),
                  "--seed=" + std::to_string(options.seed)};
  for (const std::string& setting : options.settings) arguments.push_back("--set=" + setting);
  Cell cell = read_cell(*directory, run_child({"/proc/self/exe", arguments, time_limit, true}));
  if (cell.is_fault() && options.keeps_failures) {
    cell.detail += "\nits files are in " + directory->string();
  } else {
    remove_directory(*directory);
  }
  return cell;
}

Result<Cell> run_here(const fs::path& file, const SuiteOptions& options,
                      const fs::path& directory) {
  const std::vector<Scenario> all = scenarios();
  const auto found = std::ranges::find_if(
      all, [&](const Scenario& each) { return options.scenarios.front() == each.name; });
  if (found == all.end()) return Error{ErrorCode::Configuration, "expected one scenario"};
  const Scenario& scenario = *found;
  Result<StoreDeployment> store = StoreDeployment::prepare(file, options.settings, directory);
  if (!store) return store.error();
  const Result<OpenedDeployment> opened = store->open();
  if (!opened) return opened.error();
  const auto& objects = opened->deployment.objects;
  const Capabilities capabilities = capabilities_of(
      *std::ranges::find(objects, store_object, &ObjectEntry::name), *opened->catalogue);
  if (capabilities.has(scenario.needs)) store->layout.extra = scenario.extra;
  const Result<std::unique_ptr<Cluster>> cluster =
      options.cluster == "processes" ? make_process_cluster(*store)
                                     : make_simulated_cluster(*store, options.seed);
  if (!cluster) return cluster.error();
  return run_scenario(scenario, **cluster, store->layout, capabilities);
}

}  // namespace

Result<Cells> run_suite(const fs::path& file, const SuiteOptions& options,
                        std::chrono::seconds time_limit) {
  // After a signal, the running scenarios end and remove their directories.
  const Interruption interruption;
  const Result<fs::path> directory = make_temporary_directory();
  if (!directory) return directory.error();
  const Result<StoreDeployment> store =
      StoreDeployment::prepare(file, options.settings, *directory);
  remove_directory(*directory);
  if (!store) return store.error();

  const std::vector<Scenario> all = scenarios();
  Cells cells(all.size());
  std::atomic<std::size_t> next = 0;
  ProgressLine progress{"running the cluster scenarios"};
  const auto work = [&] {
    for (std::size_t i = next++; i < all.size() && !Interruption::is_pending(); i = next++) {
      progress.update("scenario " + std::to_string(i + 1) + " of " + std::to_string(all.size()) +
                      ": " + all[i].name);
      cells[i] = run_cell(file, options, all[i].name, time_limit);
    }
  };
  std::vector<std::thread> workers(options.jobs);
  for (std::thread& worker : workers) worker = std::thread{work};
  for (std::thread& worker : workers) worker.join();
  return cells;
}

int run_in_child(const fs::path& file, const SuiteOptions& options, const fs::path& directory) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  const Result<Cell> result = run_here(file, options, directory);
  const Cell cell = result ? *result : Cell{Verdict::Fails, result.error().message};
  std::ofstream out{directory / cell_file};
  out << verdict_names.at(static_cast<std::size_t>(cell.verdict)) << '\n'
      << cell.detail << std::flush;
  return out ? exit_code::ok : exit_code::io;
}

}  // namespace parley::matrix
