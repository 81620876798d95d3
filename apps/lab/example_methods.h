// SPDX-License-Identifier: Apache-2.0
//
// What to ask of an object of which nothing is known but the examples that it
// gives itself. One way for conformance suites, simulation and exploration.
#pragma once

#include <string>
#include <vector>

#include "apps/text/numbered.h"
#include "core/api/object.h"

namespace parley {

/// In the object's words, with "{n}" still in them.
struct ExampleMethods {
  std::vector<std::string> writes;
  std::vector<std::string> reads;
  std::vector<std::string> not_understood;  ///< By the object that gave them.
};

ExampleMethods examples_of(const Object& object);

}  // namespace parley
