// SPDX-License-Identifier: Apache-2.0
//
// The program `parley_node`: nodes, without the laboratory.
#include "apps/parley/verbs/verbs.h"

namespace parley::verbs {

void add_verbs(CLI::App& app, Action& action) {
  add_init(app, action);
  add_run(app, action);
  add_plan(app, action);
  add_apply(app, action);
  add_reload(app, action);
  add_status(app, action);
  add_config(app, action);
  add_keys(app, action);
  add_version(app, action);
  add_completion(app, action);
}

}  // namespace parley::verbs
