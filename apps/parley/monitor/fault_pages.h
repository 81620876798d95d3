// SPDX-License-Identifier: Apache-2.0
//
// The conditions and alerts, as the embedded reference and runbooks describe them. `parley explain`
// prints these entries, so that the command and the manual cannot differ.
#pragma once

#include <string>
#include <vector>

namespace parley {

struct FaultPage {
  std::string name;   ///< Such as "no_quorum" or "ParleyNoLeader".
  std::string title;  ///< The first sentence of what it means.
  std::string text;   ///< Without markup. It ends with the page that has it.
};

/// The conditions, and then the alerts.
std::vector<FaultPage> fault_pages();

}  // namespace parley
