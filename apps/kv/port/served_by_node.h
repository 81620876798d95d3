// SPDX-License-Identifier: Apache-2.0
//
// Resolves the names of [resp] against the instances of one node.
#pragma once

#include "apps/kv/served_names.h"
#include "apps/service/resp_settings.h"
#include "core/kernel/tables.h"

namespace parley::resp {

/// `tables` outlives the result. Names that are neither an object nor a DApp are left out.
ServedNames served_by_node(const Tables& tables, const RespSettings& resp, PrincipalId self);

}  // namespace parley::resp
