// SPDX-License-Identifier: Apache-2.0
//
// A .pf source as the factory that a compiled program has. All its protocols run but for those
// that others are based on.
#pragma once

#include <string>

#include "apps/lang/properties/interpreter.h"
#include "apps/text/diagnostics.h"
#include "core/api/agents_program.h"

namespace parley::properties {

class InterpretedProtocols final : public AgentsProgram {
 public:
  /// Precondition: the unit was made from the source, without errors.
  InterpretedProtocols(SourceText source, Unit unit);

  const std::string& file() const { return source_.name; }
  std::string_view source() const override { return source_.text; }

 private:
  SourceText source_;
};

}  // namespace parley::properties
