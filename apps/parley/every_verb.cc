// SPDX-License-Identifier: Apache-2.0
//
// The program `parley`.
#include "apps/parley/verbs/verbs.h"

namespace parley::verbs {

void add_verbs(CLI::App& app, Action& action) {
  add_init(app, action);
  add_run(app, action);
  add_plan(app, action);
  add_apply(app, action);
  add_reload(app, action);
  add_status(app, action);
  add_call(app, action);
  add_simulate(app, action);
  add_tune(app, action);
  add_explore(app, action);
  add_check(app, action);
  add_prove(app, action);
  add_tla(app, action);
  add_replay(app, action);
  add_plugins(app, action);
  add_config(app, action);
  add_keys(app, action);
  add_trace(app, action);
  add_objects(app, action);
  add_backup(app, action);
  add_store(app, action);
  add_oracle(app, action);
  add_monitor(app, action);
  add_submit(app, action);
  add_watch(app, action);
  add_verify(app, action);
  add_fmt(app, action);
  add_lsp(app, action);
  add_explain(app, action);
  add_compile(app, action);
  add_version(app, action);
  add_completion(app, action);
  add_manual(app, action);
}

}  // namespace parley::verbs
