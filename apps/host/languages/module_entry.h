// SPDX-License-Identifier: Apache-2.0
//
// The only symbol that the language module exports. Its signature must never change, so that a
// node can refuse the module of any other build.
#pragma once

#include "apps/host/languages/languages.h"
#include "core/api/toolchain.h"
#include "parley_module_digest.h"
#include "parley_version.h"

namespace parley {

/// A node and its module must agree on this text.
inline constexpr const char* module_build =
    "Parley " PARLEY_VERSION ", interface " PARLEY_MODULE_DIGEST ", " PARLEY_TOOLCHAIN;

}  // namespace parley

/// Sets `build` to the module's own `module_build`. The declaration is weak, so its address is null
/// in a program that does not link the languages.
extern "C" [[gnu::weak, gnu::visibility("default")]] const parley::Languages* parley_languages(
    const char** build);
