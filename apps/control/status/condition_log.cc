// SPDX-License-Identifier: Apache-2.0
#include "apps/control/status/condition_log.h"

namespace parley {

ConditionLog::ConditionLog(NodeEnvironment& environment, const StatusReporter& reporter)
    : environment_(environment),
      reporter_(reporter),
      timer_(environment.driver().make_timer([this] { poll(); })) {}

void ConditionLog::poll() {
  start();
  const LastingConditions::Lines lines =
      lasting_.poll(reporter_.conditions(), reporter_.is_change_running());
  for (const std::string& line : lines.begun) environment_.log(LogLevel::Warning, line);
  for (const std::string& line : lines.cleared) environment_.log(LogLevel::Info, line);
}

}  // namespace parley
