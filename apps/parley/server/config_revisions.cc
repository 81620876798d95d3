// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/server/config_revisions.h"

#include <fmt/format.h>

#include "apps/control/backup/backup_file.h"
#include "apps/host/deployment/text_file.h"
#include "apps/host/deployment/toml_editor.h"
#include "apps/host/keys/set_key_epoch.h"
#include "apps/host/os/replace_file.h"
#include "apps/host/revision/base_comment.h"
#include "apps/host/revision/document.h"
#include "apps/host/revision/founding_key.h"
#include "apps/host/revision/settings.h"
#include "apps/host/startup/failure.h"
#include "apps/parley/server/change_client.h"
#include "apps/text/json_writer.h"
#include "core/text/text.h"

namespace parley::verbs {
namespace {

struct RevisionOptions {
  std::string deployment;
  std::string node;
  std::optional<std::uint64_t> number;
  std::string output;
  bool json = false;
};

/// Any file that has other content is kept as FILE.old, so that no edit is lost.
Status write_fetched_file(const std::filesystem::path& file, const std::string& text) {
  std::error_code error;
  if (!std::filesystem::exists(file, error)) {
    if (Status made = make_directory_durably(file.parent_path()); !made) return made;
    if (Status written = replace_file(file, view_of(text)); !written) return written;
    fmt::print("Wrote {}\n", file.string());
    return {};
  }
  const Result<std::string> before = read_text_file(file, revision::revision_size_max);
  if (!before) return Error{ErrorCode::Io, file.string() + ": " + before.error().message};
  if (*before == text) return {};
  const std::string aside = file.string() + ".old";
  if (Status kept = replace_file(aside, view_of(*before)); !kept) return kept;
  if (const Status written = rewrite_file(file, text); !written)
    return Error{ErrorCode::Io, file.string() + ": " + written.error().message};
  fmt::print("Wrote {}, and kept the previous content as {}\n", file.string(), aside);
  return {};
}

int get_revision(const RevisionOptions& options) {
  Result<ChangeClient> client = change_client_for(options.deployment, options.node);
  const auto history = client ? client->history() : client.error();
  if (!history) return fail(history.error());
  const std::uint64_t current = history->back().number;
  const auto found = find_revision(*history, options.number.value_or(current));
  if (!found) return fail(found.error());
  const revision::DocumentFiles files = revision::files_of(found->content);
  const Result<std::string> local = read_text_file(options.deployment, revision::revision_size_max);
  if (!local) return fail(Error{ErrorCode::Io, options.deployment + ": " + local.error().message});
  const Result<std::string> adapted = revision::with_local_paths(files.text, *local);
  if (!adapted) return fail(adapted.error());
  // A key rotation makes no revision, and a node refuses a file with a retired epoch.
  const Result<std::uint64_t> running = client->key_epoch();
  if (!running) return fail(running.error());
  const std::uint64_t epoch =
      std::max({*running, key_epoch_in(*local),
                key_epoch_in(revision::files_of(history->back().content).text)});
  const std::optional<std::string> rotated =
      epoch > key_epoch_in(*adapted) ? with_key_epoch(*adapted, epoch) : *adapted;
  if (!rotated) return fail(exit_code::configuration, "cannot set [keys] epoch in that revision");
  if (*rotated != *adapted) {
    fmt::print(stderr, "parley: kept the later key epoch {}; revision {} has epoch {}\n", epoch,
               found->number, key_epoch_in(*adapted));
  }
  const Result<std::string> copy = revision::never_founding_copy(*rotated);
  if (!copy) return fail(copy.error());
  const std::string text = revision::with_base(*copy, current);
  if (options.output.empty()) {
    fmt::print("{}", text);
    if (!files.sources.empty())
      fmt::print(stderr, "parley: warning: the revision also has sources, which --output writes\n");
    return exit_code::ok;
  }
  const std::filesystem::path output = options.output;
  for (const auto& [name, source] : files.sources) {
    const std::filesystem::path relative = std::filesystem::path{name}.lexically_normal();
    if (relative.is_absolute() || relative.empty()) continue;
    if (*relative.begin() == "..") {
      fmt::print(stderr, "parley: warning: {} is outside the file's folder, and was not written\n",
                 printable(name));
    } else if (const Status written = write_fetched_file(output.parent_path() / relative, source);
               !written) {
      return fail(written.error());
    }
  }
  const Status written = write_fetched_file(output, text);
  return written ? exit_code::ok : fail(written.error());
}

int list_revisions(const RevisionOptions& options) {
  Result<ChangeClient> client = change_client_for(options.deployment, options.node);
  const auto history = client ? client->history() : client.error();
  if (!history) return fail(history.error(), options.json);
  JsonWriter out;
  out.begin_array();
  for (std::size_t i = 0; i < history->size(); ++i) {
    const revision::PastRevision& each = (*history)[i];
    const revision::PastRevision& before = (*history)[i == 0 ? 0 : i - 1];
    const std::string time = each.time_ms == 0 ? "" : backup_time_text(each.time_ms);
    const std::vector<std::string> edits = revision::differences_between(
        revision::files_of(before.content), revision::files_of(each.content));
    out.begin_object().key("revision").number(each.number).key("time").text(time);
    out.key("user").text(each.user).key("edits").texts(edits).end_object();
    if (options.json) continue;
    fmt::print("Revision {}{}{}{}\n", each.number, time.empty() ? "" : "  " + time,
               each.user.empty() ? "" : "  " + printable(each.user),
               i + 1 == history->size() ? "  (current)" : "");
    if (before.number + 1 < each.number)
      fmt::print("  (since revision {}; this node has skipped those between)\n", before.number);
    for (const std::string& edit : edits) fmt::print("  {}\n", printable(edit));
  }
  if (options.json) fmt::print("{}", out.end_array().take());
  return exit_code::ok;
}

}  // namespace

void add_config_revisions(CLI::App& config, Action& action) {
  const auto options = std::make_shared<RevisionOptions>();
  const auto add = [&](const char* name, const char* help, int (*run)(const RevisionOptions&)) {
    CLI::App* const verb = config.add_subcommand(name, help);
    verb->add_option("deployment", options->deployment, "Deployment file of a node on this machine")
        ->required();
    verb->add_option("-n,--node", options->node, "Node to ask (default: any on this machine)");
    verb->callback([&action, run, options] { action = [run, options] { return run(*options); }; });
    return verb;
  };
  CLI::App* verb = add("get", "Print or write the file that the running cluster has", get_revision);
  verb->footer(
      "Example:\n  parley config get configs/kv.toml --output configs/next.toml\n\n"
      "A comment names the current revision, and `parley apply` refuses the file after another.\n"
      "The file has founding = \"never\", which `parley apply` does not count as a change.");
  verb->add_option("--revision", options->number, "An earlier revision of `parley config history`");
  verb->add_option("-o,--output", options->output, "Write this file, and the sources beside it");
  verb = add("history", "List the latest revisions of the running cluster", list_revisions);
  verb->footer("Example:\n  parley config history configs/kv.toml");
  verb->add_flag("--json", options->json, "Print JSON");
}

}  // namespace parley::verbs
