// SPDX-License-Identifier: Apache-2.0
//
// Runs the TESTs of a source in either language for `parley check`: enforces the limits, prints the
// reports, writes the files that were asked for, and chooses the exit code.
#pragma once

#include <functional>

#include "apps/parley/checking/check_command.h"
#include "apps/parley/checking/check_report.h"

namespace parley {

/// Its functions keep alive whatever their results point to.
struct RunnableTest {
  CheckReport heading{};  ///< The names, and the text of the source.
  /// Adds the bounds and the assumptions to a report.
  std::function<void(CheckReport&)> describe{};
  std::function<mommie::check::Report(const mommie::check::Options&,
                                      const mommie::check::Progress&)>
      search{};
  /// The text for --emit-test, which refers to the source by the given path.
  std::function<std::string(const mommie::check::Violation&, const std::string& path)> recording{};
};

struct OpenedTests {
  int exit_code = 0;  ///< Applies if there are no tests.
  std::vector<RunnableTest> tests{};
};

/// `open` reads the source and reports what is wrong with it. The limits apply to it as well.
int run_tests(const CheckRequest& request, const std::function<OpenedTests()>& open);

}  // namespace parley
