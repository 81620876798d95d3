// SPDX-License-Identifier: Apache-2.0
//
// The object's methods and results as text, for the HTTP routes, traces and the conformance suite.
// The words are `put KEY VALUE`, `get KEY`, `del KEY` and `compact REVISION`. `set` means `put`,
// because the simulator's operator writes its keys with it.
#pragma once

#include "plugins/object/mvcc/state.h"

namespace parley::mvcc {

std::optional<Bytes> method_of_words(Text words);
/// The bytes may be any.
std::string describe_result(ByteView result);
/// The message of the first error in the result. nullopt: it has none.
std::optional<std::string> error_of_result(ByteView result);
std::string describe_state(const State& state);

}  // namespace parley::mvcc
