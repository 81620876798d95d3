// SPDX-License-Identifier: Apache-2.0
//
// A program as C++20: one file that is a plugin like any other (docs/plugins/reference.md), over
// core/api and core/base alone. Its engine is core/pool, as for interpreted programs,
// and it does what they do, step by step.
//
//   records and enumerations -> constants and shared definitions -> a class a role -> the plugin
#pragma once

#include <string>

#include "apps/lang/mommie/ir.h"
#include "apps/text/diagnostics.h"

namespace parley::mommie {

/// The plugin's source. Precondition: the program was made from `source` without errors.
std::string emit_cpp(const Program& program, const SourceText& source);

/// The same without the export, so that one file can have many of them: `description` and
/// `Factory` are in the namespace plugin_namespace().
std::string emit_cpp_unexported(const Program& program, const SourceText& source);
std::string plugin_namespace(const Program& program);

/// What the plugin is called, in deployments too.
std::string plugin_name(const Program& program);

}  // namespace parley::mommie
