// SPDX-License-Identifier: Apache-2.0
//
// A protocol as a specification in TLA+, for people and for TLC:
//
//   Name.tla                  an operator for each rule and binding, an action for each way in
//                             which values travel, and for crashes and joins
//   Name_group.tla .cfg       an instance for TLC: three components
//   Name_hierarchy.tla .cfg   another one: two groups of two
//
// If the protocol has checks:
//
//   Name_expressions.tla      their expressions
//   Name_checks.tla           the histories that these read, the invariants and the properties
//   Name_TEST.tla .cfg        an instance for each TEST
//   Name_TEST_live.cfg        the same with fairness, for LEADSTO
//
// What is simpler there than in a running hierarchy is said by docs/protocols/properties-tla.md.
#pragma once

#include <string>
#include <vector>

#include "apps/lang/properties/ir.h"
#include "apps/lang/tla/tla_words.h"

namespace parley::properties {

/// Precondition: the protocol has no errors, and comes from these files (files.h). The modules
/// of the specification come first: one, or three if the protocol has checks.
std::vector<tla::File> to_tla(const Protocol& protocol, const std::vector<SourceText>& files);

}  // namespace parley::properties
