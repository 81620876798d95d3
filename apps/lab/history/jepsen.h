// SPDX-License-Identifier: Apache-2.0
//
// Translates the conventions of Jepsen's workloads into the operations of the models. Each
// applies only to values that no model would accept otherwise, so none needs an option.
#pragma once

#include "apps/lab/history/history.h"

namespace parley::history::jepsen {

/// Whether the invocation is a read, write or cas whose value is a [key, value] pair, as
/// jepsen.independent writes it for a test of many registers.
bool has_key_in_value(const Event& invoke);

/// Moves the first element of a [key, value] pair into the event's key. Other values stay.
void extract_key(Event& event);

/// Rewrites a transaction of micro-operations such as [[:r k nil] [:w k 1]], whose reply repeats
/// them with the values read, as a `txn` of `get` and `set`. Other operations stay.
void translate_transaction(Operation& operation);

}  // namespace parley::history::jepsen
