// SPDX-License-Identifier: Apache-2.0
//
// `parley config get` and `parley config history`, which read the revisions of a running cluster.
#pragma once

#include "apps/parley/verbs/verb.h"

namespace parley::verbs {

void add_config_revisions(CLI::App& config, Action& action);

}  // namespace parley::verbs
