// SPDX-License-Identifier: Apache-2.0
//
// The program `parley_next` stands for the next release in the upgrade test. It is linked from the
// libraries of `parley`, and differs only in supporting one more cluster version.
#include "apps/assembly/make_tables.h"
#include "apps/parley/verbs/verbs.h"
#include "core/objects/cluster_settings.h"

namespace parley {

std::uint32_t release_cluster_version() {
  return cluster_version_supported + 1;
}

void verbs::add_verbs(CLI::App& app, Action& action) {
  add_run(app, action);
}

}  // namespace parley
