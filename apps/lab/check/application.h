// SPDX-License-Identifier: Apache-2.0
//
// Checks one TEST of an .ado source. The search runs on the TEST's model
// (apps/lang/ado/model/model.h), and its report speaks only of the source: its properties, clients,
// objects and lines.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "apps/lab/check/search.h"
#include "apps/lang/ado/model/model.h"

namespace parley::mommie::check {

class ApplicationTest {
 public:
  /// Null: the TEST cannot be checked, and a diagnostic says why. `test` is a position in
  /// Module::tests. `module` outlives the result.
  static std::unique_ptr<ApplicationTest> open(const ado::Module& module, std::size_t test,
                                               Diagnostics& diagnostics);

  ApplicationTest(const ado::Module& module, std::size_t test, ado::Model model);
  ApplicationTest(const ApplicationTest&) = delete;
  ApplicationTest& operator=(const ApplicationTest&) = delete;

  const ado::Test& test() const { return module_.tests[number_]; }
  const ado::DApp& dapp() const { return module_.dapps[test().dapp]; }
  const Instance& instance() const { return instance_.front(); }
  std::vector<std::string> bounds() const;

  /// Fills in Report::properties and Report::violations. Report::violation is the first violation
  /// that the TEST does not expect. The report must not outlive this object.
  Report search(Options options = {}, const Progress& progress = {}) const;

 private:
  Report translated(Report report, bool is_final) const;
  void list_properties(Report& report, bool is_final) const;
  void merge_actions(Report& report, bool is_final) const;

  const ado::Module& module_;
  std::size_t number_;
  ado::Model model_;
  std::vector<Instance> instance_;  ///< One, once open() has succeeded.
};

}  // namespace parley::mommie::check
