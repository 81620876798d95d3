// SPDX-License-Identifier: Apache-2.0
//
// A program in a test's text, or of apps/, and what a search of its states finds.
#pragma once

#include <gtest/gtest.h>

#include <fstream>
#include <memory>
#include <sstream>
#include <string>

#include "apps/lab/check/search.h"
#include "apps/lang/mommie/compile.h"
#include "tests/support/directories.h"

namespace parley::mommie::check {

class CheckedProgram {
 public:
  explicit CheckedProgram(std::string text) : source_{"test.mommie", std::move(text)} {
    Diagnostics diagnostics;
    compiled_ = std::make_unique<CompiledSource>(compile(source_, diagnostics));
    if (compiled_->ok) {
      for (const Test& test : compiled_->analysis.program.tests) {
        instances_.push_back(make_instance(compiled_->analysis.program, test, diagnostics));
      }
    }
    const std::vector<Diagnostic> sorted = diagnostics.sorted();
    diagnostics_ = render_diagnostics(sorted, {&source_, 1});
  }

  static CheckedProgram of_file(const std::string& path) {
    std::ifstream in{std::string{source_root()} + '/' + path};
    std::stringstream text;
    text << in.rdbuf();
    return CheckedProgram{text.str()};
  }

  const std::string& diagnostics() const { return diagnostics_; }
  const Instance& instance(std::size_t test = 0) const {
    PARLEY_ASSERT(test < instances_.size() && instances_[test]);  // See diagnostics().
    return *instances_[test];
  }
  Report run(const Options& options = {}, std::size_t test = 0) const {
    return search(instance(test), options);
  }

 private:
  SourceText source_;
  std::unique_ptr<CompiledSource> compiled_;
  std::vector<std::optional<Instance>> instances_;
  std::string diagnostics_;
};

/// Every state and every step, as TLC counts them.
inline Options unreduced() {
  Options options;
  options.symmetry = options.reduction = false;
  return options;
}

}  // namespace parley::mommie::check
