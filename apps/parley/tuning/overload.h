// SPDX-License-Identifier: Apache-2.0
//
// The test that a choice must pass before `parley tune` proposes it. A real load varies, so rules
// that win under the given one must not collapse, or lose to the file's, under a higher one.
#pragma once

#include <string>

#include "apps/lab/tune/timed_run.h"

namespace parley::tune {

class OverloadTest {
 public:
  /// Predicts `file` under the higher load. `testbed` outlives it.
  OverloadTest(std::string goal, const Testbed& testbed, const Deployment& file,
               Result<Prediction> file_as_given);

  std::size_t clients() const { return load_.clients; }
  /// Under the higher load.
  Result<Prediction> predict(const Deployment& deployment) const;
  bool is_worse_than_file(const Prediction& as_given) const;
  bool holds_up(const Prediction& as_given, const Result<Prediction>& overloaded) const;

 private:
  std::string goal_;
  const Testbed& testbed_;
  Load load_;
  Result<Prediction> file_as_given_;
  Result<Prediction> file_overloaded_;
};

}  // namespace parley::tune
