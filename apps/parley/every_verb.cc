// SPDX-License-Identifier: Apache-2.0
//
// The program `parley`.
#include "apps/parley/ssh/ssh_option.h"
#include "apps/parley/verbs/verbs.h"

namespace parley::verbs {

void add_verbs(CLI::App& app, Action& action) {
  add_group(app, action, "Getting started", {add_start, add_status});
  add_group(app, action, "For operators",
            {add_init, add_grow, add_run, add_config, add_plan, add_apply, add_monitor, add_backup,
             add_objects, add_keys, add_recover});
  add_group(app, action, "Advanced operation", {add_call, add_reload, add_store, add_oracle});
  add_group(app, action, "For authors of protocols and plugins",
            {add_plugins, add_compile, add_submit, add_watch, add_tune, add_fmt, add_lsp});
  add_group(app, action, "For testing and verification",
            {add_simulate, add_check, add_explore, add_prove, add_tla, add_verify, add_trace,
             add_replay});
  add_group(app, action, "Other commands", {add_explain, add_version, add_completion});
  ssh::add_ssh_option(app, action);
  add_manual(app, action);
}

}  // namespace parley::verbs
