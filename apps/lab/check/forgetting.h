// SPDX-License-Identifier: Apache-2.0
//
// FORGET in the model, as core/pool/known.h performs it. Each FORGET leaves a *bound*: a tuple with
// one value for each part of the record's KEY, followed by whether the transition was durable. A
// statement is forgotten if its key equals a bound's except for the last part, which is smaller.
#pragma once

#include "apps/lang/mommie/evaluate.h"

namespace parley::mommie::check {

/// The bounds that one FORGET leaves. `key` has the values of the KEY's fields.
Value::List forget_bounds(const Record& record, const PrincipalSet& issuers, const Value::List& key,
                          bool durable);

bool is_forgotten(const Record& record, const Value& bounds, PrincipalId issuer,
                  const Value& fields);

/// The known statements, as (record, verifiers, issuer), that a member keeps. A member keeps a
/// record with all its issuers until it has forgotten the statements of all of them.
Value::List still_known(const Record& record, const Value& bounds, const Value& known);

/// The bounds that survive a crash.
Value::List durable_bounds(const Value& bounds);

}  // namespace parley::mommie::check
