// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/tuning/overload.h"

#include "apps/parley/tuning/tune_report.h"

namespace parley::tune {
namespace {

constexpr std::size_t overload_factor = 4;
/// The share of its own throughput that a choice must keep under the higher load.
constexpr double kept_throughput_min = 0.7;
/// Short runs of equally good rules differ by this much.
constexpr double overloaded_tolerance = 1.05;

Load multiplied(Load load) {
  // A workload of one operation is that of a program which runs only once.
  if (load.operations == 1) return load;
  load.clients *= overload_factor;
  load.operations = std::max(load.operations, 4 * load.clients);
  return load;
}

}  // namespace

OverloadTest::OverloadTest(std::string goal, const Testbed& testbed, const Deployment& file,
                           Result<Prediction> file_as_given)
    : goal_(std::move(goal)),
      testbed_(testbed),
      load_(multiplied(testbed.load)),
      file_as_given_(std::move(file_as_given)),
      file_overloaded_(predict(file)) {}

Result<Prediction> OverloadTest::predict(const Deployment& deployment) const {
  return tune::predict(deployment, {testbed_.catalogue, testbed_.hash, testbed_.environment, load_,
                                    testbed_.costs, testbed_.protocol});
}

bool OverloadTest::is_worse_than_file(const Prediction& as_given) const {
  return file_as_given_ && cost_for(goal_, as_given) > cost_for(goal_, *file_as_given_);
}

bool OverloadTest::holds_up(const Prediction& as_given,
                            const Result<Prediction>& overloaded) const {
  // The program itself may not take so many clients.
  if (!overloaded) return !file_overloaded_;
  return overloaded->throughput >= kept_throughput_min * as_given.throughput &&
         (!file_overloaded_ || cost_for(goal_, *overloaded) <=
                                   overloaded_tolerance * cost_for(goal_, *file_overloaded_));
}

}  // namespace parley::tune
