// SPDX-License-Identifier: Apache-2.0
//
// A protocol as a specification in TLA+, for people and for TLC:
//
//   Name.tla                  an operator for each rule and binding, an action for each way in
//                             which values travel, and for crashes and joins
//   Name_group.tla .cfg       an instance for TLC: three components
//   Name_hierarchy.tla .cfg   another one: two groups of two
//
// What is simpler there than in a running hierarchy is said by docs/protocols/properties-tla.md.
#pragma once

#include <string>
#include <vector>

#include "apps/lang/properties/ir.h"
#include "apps/lang/tla_words.h"

namespace parley::properties {

/// Precondition: the protocol has no errors, and comes from these files (files.h).
std::vector<tla::File> to_tla(const Protocol& protocol, const std::vector<SourceText>& files);

}  // namespace parley::properties
