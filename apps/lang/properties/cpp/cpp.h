// SPDX-License-Identifier: Apache-2.0
//
// Protocols as C++20: one file that is a plugin like any other (docs/plugins/reference.md), over
// core/api and core/base alone. Its agents do what interpreted ones do, step by step, so that both
// can be members of one hierarchy.
//
//   a class for each protocol that is no base -> the program's factory -> the plugin
#pragma once

#include <string>

#include "apps/lang/properties/ir.h"
#include "apps/text/diagnostics.h"

namespace parley::properties {

/// The plugin's source. `name`: what deployments call it, in snake_case. Precondition: the unit was
/// made from `source` without errors.
std::string emit_cpp(const Unit& unit, const SourceText& source, const std::string& name);

/// The same without the export, so that one file can have many of them: `description` and
/// `Factory` are in the namespace plugin_namespace().
std::string emit_cpp_unexported(const Unit& unit, const SourceText& source,
                                const std::string& name);
std::string plugin_namespace(const std::string& name);

}  // namespace parley::properties
