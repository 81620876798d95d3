// SPDX-License-Identifier: Apache-2.0
//
// Programs for the tests of this folder.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "apps/lang/mommie/compile.h"

namespace parley::mommie {

/// The program of a source that must be right.
inline Program compiled(const std::string& text) {
  const SourceText source{"test.mommie", text};
  Diagnostics diagnostics;
  CompiledSource result = compile(source, diagnostics);
  EXPECT_TRUE(result.ok) << render_diagnostics(diagnostics.sorted(), {&source, 1});
  return std::move(result.analysis.program);
}

}  // namespace parley::mommie
