// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/host_setup.h"

#include <utility>

#include "apps/host/frontend/client_ports.h"
#include "apps/host/keys/generate_keys.h"
#include "apps/host/keys/key_epochs.h"
#include "apps/host/keys/load_keys.h"
#include "apps/host/os/log.h"
#include "apps/host/startup/local_nodes.h"
#include "core/api/toolchain.h"
#include "parley_version.h"

namespace parley {
namespace {

Status make_keys_of(const Tables& next) {
  const auto generated = generate_keys(next.deployment, *next.catalogue, std::nullopt);
  return generated ? Status{} : generated.error();
}

Result<std::unique_ptr<Keys>> keys_to_start(const Tables& tables, PrincipalId node) {
  if (Status live = check_epoch_not_retired(tables.deployment, node); !live) return live.error();
  return load_keys(tables, node, tables.deployment.data_dir);
}

}  // namespace

Result<HostOptions> host_options(RunningDeployment& file, const OpenedDeployment& opened,
                                 std::shared_ptr<const Tables> tables,
                                 std::vector<PrincipalId> nodes, bool generates_keys) {
  HostOptions options{
      .tables = tables,
      .nodes = std::move(nodes),
      .keys = [kept = std::move(tables)](PrincipalId node) { return keys_to_start(*kept, node); },
      .process = {.version = PARLEY_VERSION,
                  .build = PARLEY_TOOLCHAIN,
                  .config_hash = opened.digests.shared},
      .make_client_port = make_client_ports,
      .reload = {.file = file.path().string(), .reread = [&file] { return file.reread(); }}};
  file.on_applied(options.tables);
  options.reload.revisions = &file;
  options.reload.was_refused = file.has_refused_edits();
  options.reload.applied = [&file](const std::shared_ptr<const Tables>& next) {
    file.on_applied(next);
    if (const Status kept = file.keep_running_document(); !kept)
      log_warning("plugins", kept.error().message);
  };
  if (generates_keys) {
    if (const Status made = make_missing_keys(opened); !made) return made.error();
    options.reload.make_keys = make_keys_of;
  }
  file.settle_example_versions();
  return options;
}

}  // namespace parley
