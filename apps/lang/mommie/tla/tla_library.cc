// SPDX-License-Identifier: Apache-2.0
//
// The expressions of a program without transitions, as a module that another one instantiates.
#include "apps/lang/mommie/tla/tla_operators.h"
#include "apps/lang/mommie/tla/tla_writer.h"

namespace parley::mommie {

std::string TlaWriter::parts_of(std::uint32_t number, const std::vector<std::string>& names) {
  const Property& property = program_.properties[number];
  std::string text;
  for (std::size_t i = 0; i < property.parts.size(); ++i) {
    Place place = this->place(property.frame, nowhere);
    Terms parameters;
    for (const Binding& binding : property.binders) parameters.push_back(place.slots[binding.slot]);
    text += defined(call(names[i], parameters).layout.text(columns),
                    expression(property.parts[i], place));
  }
  return text;
}

TlaLibrary TlaWriter::as_library(const std::string& module) {
  TlaLibrary library{.constants = names_.constants, .definitions = names_.definitions};
  for (std::size_t i = 0; i < program_.properties.size(); ++i) {
    const std::string& name = names_.properties[i];
    library.properties.push_back(
        program_.properties[i].kind == PropertyKind::LeadsTo
            ? std::vector{names_.global(name + "_cause"), names_.global(name + "_consequence")}
            : std::vector{name});
  }
  std::string declarations = "CONSTANTS InOrder";
  for (const std::string& constant : names_.constants) declarations += ", " + constant;
  declarations += "\nVARIABLES happened";
  for (std::size_t i = 0; i < program_.roles.size(); ++i) {
    const TlaNames::OfRole& role = names_.roles[i];
    library.variables.push_back(role.variable);
    if (!program_.roles[i].variables.empty()) declarations += ", " + role.variable;
    library.events.insert(library.events.end(), role.inputs.begin(), role.inputs.end());
    library.events.insert(library.events.end(), role.outputs.begin(), role.outputs.end());
  }
  std::string rest = definitions();
  for (std::uint32_t i = 0; i < program_.properties.size(); ++i) {
    rest += parts_of(i, library.properties[i]);
  }
  const std::string all_nodes = nodes();
  library.file = {module + ".tla",
                  "---- MODULE " + module + " ----\n\\* The expressions of " + source_ +
                      ", made by `parley tla`.\nEXTENDS Integers, Sequences, FiniteSets, TLC\n\n" +
                      declarations + '\n' + tla_operators(operators_, false) + all_texts() + '\n' +
                      all_nodes + tla_operators(operators_, true) + '\n' + rest + "\n====\n"};
  return library;
}

TlaLibrary to_tla_library(const Program& program, const std::string& module,
                          std::string_view source) {
  return TlaWriter{program, source, nullptr}.as_library(module);
}

}  // namespace parley::mommie
