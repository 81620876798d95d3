// SPDX-License-Identifier: Apache-2.0
//
// The child processes of a fault-injection run.
#pragma once

#include "tests/support/child.h"

namespace parley::torture {

using support::Child;
using support::Command;
using support::run;

}  // namespace parley::torture
