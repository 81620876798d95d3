// SPDX-License-Identifier: Apache-2.0
//
// `parley config get` and `parley config history`, which read the revisions of a running cluster.
#pragma once

#include "apps/parley/verbs/verb.h"

namespace parley::verbs {

/// `[keys] epoch` of a deployment file's text, or its default.
std::uint64_t key_epoch_in(const std::string& text);

void add_config_revisions(CLI::App& config, Action& action);

}  // namespace parley::verbs
