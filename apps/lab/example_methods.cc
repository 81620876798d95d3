// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/example_methods.h"

namespace parley {

ExampleMethods examples_of(const Object& object) {
  ExampleMethods examples;
  for (std::string& words : object.examples()) {
    const std::optional<Bytes> method = object.parse_method(numbered(words, 1));
    auto& list = !method                      ? examples.not_understood
                 : object.reads_only(*method) ? examples.reads
                                              : examples.writes;
    list.push_back(std::move(words));
  }
  return examples;
}

}  // namespace parley
