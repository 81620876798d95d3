// SPDX-License-Identifier: Apache-2.0
//
// A program's source in the place of a plugin, under the path of its file.
#pragma once

#include <memory>

#include "apps/host/deployment/read_deployment.h"
#include "apps/lang/mommie/interpreted_program.h"
#include "apps/lang/properties/interpreted_protocols.h"
#include "core/kernel/catalogue.h"

namespace parley {

Plugin source_plugin(std::shared_ptr<const mommie::InterpretedProgram> program);
Plugin source_plugin(std::shared_ptr<const properties::InterpretedProtocols> protocols);
/// The same as a backend. Precondition: a role of the program IMPLEMENTS OBJECT.
Plugin backend_source_plugin(const mommie::InterpretedProgram& program);
/// Implements add_ado_objects.
void add_ado_plugins(const DeploymentReading& reading, Catalogue& catalogue);

}  // namespace parley
