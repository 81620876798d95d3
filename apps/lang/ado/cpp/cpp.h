// SPDX-License-Identifier: Apache-2.0
//
// One ADO as the C++ of an object plugin (core/api/role_object.h). MOMMIE's emitter writes the
// records, the constants and the role; this file adds the factory and the description.
#pragma once

#include <string>

#include "apps/lang/ado/object.h"

namespace parley::ado {

/// The source of the plugin `name`. Without the export, one file can hold several of them; their
/// `description` and `Factory` are in the namespace parley::NAME_object.
std::string emit_cpp(const CompiledObject& compiled, const SourceText& source,
                     const std::string& name, bool exports = true);

}  // namespace parley::ado
