// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/plugin_trial.h"

#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <sstream>

#include "apps/assembly/plugin_uses.h"
#include "apps/checkers/trace/config_codec.h"
#include "apps/host/os/child.h"
#include "apps/host/os/log.h"
#include "apps/host/startup/build_files.h"
#include "apps/host/startup/isolated_builds.h"
#include "apps/host/startup/mapped_libraries.h"
#include "core/loader/own_prefix.h"
#include "core/text/text.h"

namespace parley {
namespace {

constexpr std::chrono::seconds trial_time = 10s;
constexpr std::uint64_t trial_memory = std::uint64_t{512} << 20;
/// A state adds a second for each so many bytes, and several times its size in memory.
constexpr std::uint64_t state_bytes_per_second = std::uint64_t{16} << 20;
constexpr std::uint64_t memory_per_state_byte = 16;
/// The child reads the plugin and its libraries, and makes relinked copies of them.
constexpr std::uint64_t memory_per_code_byte = 4;

Bytes encoded_config(const Config& config) {
  return to_bytes(written([&](Writer& out) { write_config(out, config); }));
}

Bytes content_of_plugin(const Plugin& plugin) {
  const std::filesystem::path copy =
      find_loaded_build(plugin.build).value_or(LoadedBuild{}).original;
  std::ostringstream content;
  content << std::ifstream{copy.empty() ? plugin.file : copy.string(), std::ios::binary}.rdbuf();
  return to_bytes(view_of(content.view()));
}

/// The use of the running deployment that `wanted` continues, and its plugin.
std::pair<UsedPlugin, const Plugin*> running_use(const Tables* running, const UsedPlugin& wanted) {
  std::pair<UsedPlugin, const Plugin*> found{};
  if (running == nullptr) return found;
  for (const UsedPlugin& each : used_plugins(running->deployment)) {
    if (each.kind != wanted.kind || each.use->name != wanted.use->name ||
        (each.object != nullptr && each.object->name != wanted.object->name))
      continue;
    const Catalogue& plugins =
        each.object == nullptr ? *running->catalogue : running->plugins_of(*each.object);
    if (found.second == nullptr || each.use->config == wanted.use->config)
      found = {each, plugins.find(each.kind, each.use->name)};
  }
  return found;
}

std::string last_trial_line(const std::string& output) {
  const std::size_t start = output.rfind(trial_line_prefix);
  if (start == std::string::npos) return "starting";
  const std::string rest = output.substr(start + trial_line_prefix.size());
  return printable(rest.substr(0, rest.find('\n')));
}

/// Why this process would give the build other files than the child has mapped; empty if not.
std::string conflicts_of_trial(const ChildReport& report, const PluginFile& file,
                               const std::string& build) {
  const bool is_loaded = find_loaded_build(build).has_value();
  const std::string prefix = std::string{trial_line_prefix} + std::string{trial_maps};
  std::string conflicts;
  std::istringstream lines{report.output};
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with(prefix)) continue;
    const std::filesystem::path mapped = line.substr(prefix.size());
    if (is_loaded && mapped == file.path) continue;
    if (const std::string why = conflict_with_mapped(mapped, is_loaded); !why.empty())
      conflicts += (conflicts.empty() ? "" : ". Also, ") + printable(why);
  }
  return conflicts;
}

/// Empty if the trial has passed.
std::string failure_of_trial(const ChildReport& report) {
  const std::string last = last_trial_line(report.output);
  const std::string stage = last == trial_passed ? "exiting" : last;
  if (!report.failure.empty()) return "it " + report.failure + " while " + stage;
  if (last == trial_passed) return {};
  return last.starts_with("it ") ? last : "it exited while " + stage;
}

ChildReport run_with_input(ChildRequest child, ByteView input) {
  child.input = ::memfd_create("trial", MFD_CLOEXEC);
  const bool is_ready =
      child.input >= 0 && ::pwrite(child.input, input.data(), input.size(), 0) == std::ssize(input);
  ChildReport report = is_ready ? run_child(child) : ChildReport{"", "could not be started"};
  if (child.input >= 0) ::close(child.input);
  return report;
}

}  // namespace

Status PluginTrials::pass(const PluginFile& file, const std::string& build,
                          const Deployment& deployment) {
  const auto kind = static_cast<parley_kind>(file.facts->kind);
  std::vector<UsedPlugin> uses = used_plugins(deployment);
  std::erase_if(uses, [&](const UsedPlugin& each) {
    return each.kind != kind || each.use->name != file.facts->name;
  });
  // A deployment names a compiled ADO by its source.
  if (uses.empty() && !has_passed(build, build)) {
    if (Status tried = run(file, {.build = build}, deployment.data_dir); !tried) return tried;
    passed_[build] = mapped_in_place().size();
  }
  for (const UsedPlugin& use : uses) {
    const auto [before, earlier] = running_use(running_.get(), use);
    const bool is_running = earlier != nullptr && earlier->build == build;
    revision::TrialRequest request{.build = build, .config = encoded_config(use.use->config)};
    const std::string id = (earlier == nullptr ? "" : earlier->build) + ' ' + build + ' ' +
                           (use.object == nullptr ? "" : use.object->name) + ' ' +
                           std::string{text_of(request.config)};
    if ((is_running && before.use->config == use.use->config) || has_passed(id, build)) continue;
    if (use.object != nullptr) {
      request.members = use.object->membership.members;
      request.clients = use.object->clients;
    }
    if (earlier != nullptr && !is_running) {
      request.earlier_file = content_of_plugin(*earlier);
      request.earlier_config = encoded_config(before.use->config);
    }
    if (earlier != nullptr && kind == PARLEY_KIND_OBJECT && snapshots_)
      request.state = snapshots_(before.object->instance);
    if (Status tried = run(file, std::move(request), deployment.data_dir); !tried) return tried;
    passed_[id] = mapped_in_place().size();
  }
  return {};
}

/// Until the build is loaded, another one may map a file that it would then share.
bool PluginTrials::has_passed(const std::string& id, const std::string& build) const {
  const auto found = passed_.find(id);
  return found != passed_.end() &&
         (find_loaded_build(build).has_value() || found->second == mapped_in_place().size());
}

std::filesystem::path PluginTrials::program() const {
  return program_.empty() ? own_prefix() / "bin/parley" : program_;
}

std::string PluginTrials::try_examples(const Plugin& plugin, const Config& config) const {
  const ChildReport report = run_with_input(
      {.program = program(),
       .arguments = {"__trial"},
       .time_limit = trial_time,
       .with_errors = true,
       .memory_limit = trial_memory},
      revision::encode_fields(revision::TrialRequest{.file = plugin.file,
                                                     .build = plugin.build,
                                                     .config = encoded_config(config),
                                                     .only_digests_examples = true}));
  const std::string last = last_trial_line(report.output);
  return last.find_first_not_of("0123456789 ") == std::string::npos ? last : "";
}

Status PluginTrials::run(const PluginFile& file, revision::TrialRequest request,
                         const std::filesystem::path& data_dir) const {
  const std::string plugin =
      plugin_key(static_cast<parley_kind>(file.facts->kind), file.facts->name);
  const auto refusal = [&](std::string_view why) {
    return Error{ErrorCode::Configuration,
                 fmt::format("{} ({}) {}", plugin, file.path.string(), why)};
  };
  const std::filesystem::path program = this->program();
  std::error_code ignored;
  if (!std::filesystem::exists(program, ignored)) {
    log_warning("plugins", plugin + " is loaded without a trial, because " + program.string() +
                               " is not installed");
    return {};
  }
  request.file = file.path;
  request.directory = data_dir / ("trial." + std::to_string(::getpid()));
  const std::uint64_t state_bytes = request.state ? request.state->size() : 0;
  std::uint64_t code_bytes = request.earlier_file.size();
  for (const BuildFile& each : read_build(file.path).files) code_bytes += each.content.size();
  const ChildReport report = run_with_input(
      {.program = program,
       .arguments = {"__trial"},
       .time_limit = trial_time + std::chrono::seconds{state_bytes / state_bytes_per_second},
       .with_errors = true,
       .memory_limit =
           trial_memory + memory_per_state_byte * state_bytes + memory_per_code_byte * code_bytes},
      revision::encode_fields(request));
  std::filesystem::remove_all(request.directory, ignored);
  if (const std::string how = failure_of_trial(report); !how.empty())
    return refusal("failed its trial in a child process: " + how);
  const std::string conflicts = conflicts_of_trial(report, file, request.build);
  return conflicts.empty() ? Status{} : refusal("cannot be applied: " + conflicts);
}

}  // namespace parley
