// SPDX-License-Identifier: Apache-2.0
//
// The parts of reading a deployment that need a compiler.
#pragma once

#include "apps/host/deployment/reading.h"
#include "apps/lang/mommie/evaluate.h"

namespace parley {

/// The table that gives a program its constants.
struct GivenConstants {
  const TomlValue& table;
  std::string path;   ///< For `config show`.
  std::string title;  ///< For messages.
  /// Of a backend: those who play the role that IMPLEMENTS OBJECT; null: a constant says it.
  const PrincipalSet* members = nullptr;
  const PrincipalSet* clients = nullptr;          ///< Likewise, of the role that CALLS OBJECT.
  const std::set<std::uint32_t>* used = nullptr;  ///< Null, or the only ones that are required.
};
/// The value of each constant of the program in `file`. nullopt: an error was reported.
std::optional<std::vector<mommie::Value>> read_constants(Reading& reading,
                                                         const mommie::Program& program,
                                                         const std::string& file,
                                                         const GivenConstants& given);
/// Reads a backend that is a program into `object`, whose members and clients are known.
/// Returns its guarantees; nullopt after an error.
std::optional<std::uint64_t> read_backend_program(TableReader& table, ObjectEntry& object);
/// Gives `read` the program and its constants. False: an error in them, or an ASSUME that does not
/// hold, was reported.
bool read_program(Reading& reading, const SourceText& source, const GivenConstants& given,
                  ReadProgram& read);
/// The same for a .pf program, whose only constant is its members.
bool read_protocols(Reading& reading, const SourceText& source, const GivenConstants& given,
                    const ProgramEntry& entry, ReadProgram& read);
/// Reports a program that does not cover what its table `requires`.
void check_requirement(TableReader& table, const ReadProgram& read);
/// Copies the errors, but not the warnings, of a program whose first file has the number `source`.
void adopt_errors(const Diagnostics& faults, std::uint32_t source, Diagnostics& diagnostics);
/// What the kernel is told of the program.
std::shared_ptr<const ProgramLayout> program_layout(const mommie::Program& program);
/// Reads which outputs of each program are inputs of another.
void read_feeds(Reading& reading);

void read_programs(Reading& reading, TableReader& root);
void read_dapps(Reading& reading, TableReader& root);
void check_proofs(Reading& reading);

}  // namespace parley
