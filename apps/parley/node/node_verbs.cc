// SPDX-License-Identifier: Apache-2.0
//
// The program `parley_node`: nodes, without the laboratory.
#include "apps/parley/verbs/verbs.h"

namespace parley::verbs {

void add_verbs(CLI::App& app, Action& action) {
  add_group(app, action, "Getting started", {add_start, add_status});
  add_group(app, action, "For operators",
            {add_init, add_grow, add_run, add_config, add_plan, add_apply, add_keys, add_recover});
  add_group(app, action, "Advanced operation", {add_reload});
  add_group(app, action, "Other commands", {add_version, add_completion});
}

}  // namespace parley::verbs
