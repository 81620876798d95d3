// SPDX-License-Identifier: Apache-2.0
//
// What all roles share, and the plugin around them. For the cpp*.cc files only.
#pragma once

#include "apps/lang/cpp/cpp_text.h"
#include "apps/lang/mommie/cpp/cpp_expressions.h"

namespace parley::mommie {

/// Effect: a function with the definition's parameters.
void write_definition(const Definition& definition, const std::string& name,
                      const CppExpressions& in, CppText& out);

/// Slots for an expression that belongs to no frame: first values, constants, members.
Frame frame_of(const Expr& alone);

/// The role that IMPLEMENTS OBJECT, if there is one: the program is a backend then.
std::optional<std::uint32_t> object_role(const Program& program);

/// Effect: a function `append_proofs` for each record whose fields can hold proofs.
void write_proof_finders(const Program& program, const CppNames& names, CppText& out);

/// Whether a node that runs the program may compute a DIGEST.
bool computes_digests(const Program& program);

/// Some transition has a BODY CPP.
bool has_cpp_bodies(const Program& program);
bool has_cpp_bodies(const Role& role);

/// The class with constants, definitions and the functions over records.
CppText cpp_shared(const Program& program, const CppNames& names);

/// Writes the table `fields`, which describes these constants as the plugin's keys.
void write_fields(const std::vector<Constant>& constants, const Program& program, CppText& out);

/// Factory, description and export.
CppText cpp_plugin(const Program& program, const CppNames& names, const SourceText& source);

}  // namespace parley::mommie
