// SPDX-License-Identifier: Apache-2.0
//
// By what components find out that they run the same protocol.
#pragma once

#include "apps/lang/properties/ir.h"

namespace parley::properties {

/// Of all that the protocol says. Its layout, labels, comments and the names of what is bound are
/// no part of that. Guards against mistakes, not against enemies.
std::uint64_t fingerprint_of(const Protocol& protocol);

/// Of a Method, Property, Rule, Binding or Condition of the protocol. It is the same in another
/// protocol that says the same, whatever else that has in its tables.
template <class Part>
std::uint64_t fingerprint_of(const Part& part, const Protocol& protocol);

}  // namespace parley::properties
