// SPDX-License-Identifier: Apache-2.0
//
// `protocol B : A` has everything that A has; a rule of B with the label of one of A replaces it.
#pragma once

#include <string>
#include <vector>

#include "apps/lang/properties/findings.h"

namespace parley::properties {

/// A protocol with what it inherits, bases first.
struct Merged {
  const syntax::Protocol* source = nullptr;
  std::vector<const syntax::Method*> methods{};
  std::vector<const syntax::Declaration*> declarations{};
  std::vector<const syntax::Binding*> bindings{};
  std::vector<const syntax::Rule*> rules{};
  std::vector<const syntax::Condition*> conditions{};
  std::vector<const checks::Section*> checks{};
};

/// One for each protocol of the source's own file that has a name of its own, in their order.
std::vector<Merged> merge(const syntax::Unit& source, Findings& findings, Symbols& symbols);

}  // namespace parley::properties
