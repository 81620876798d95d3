// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/conformance/conformance.h"

#include <algorithm>
#include <set>

#include "apps/lab/conformance/default_config.h"
#include "core/api/recovery.h"
#include "core/api/refinement.h"
#include "core/text/text.h"

namespace parley {
namespace {

/// Backends share the notes in which they are watched.
bool is_of_refinement(std::string_view note) {
  return note == ado_notes::restored.name || note == ado_notes::removed.name ||
         note == ado_notes::era.name ||
         std::any_of(std::begin(ado_notes::all), std::end(ado_notes::all),
                     [&](const NoteDeclaration* shared) { return note == shared->name; });
}

/// Rules for every kind: what the descriptor says must be usable by a deployment.
void check_descriptor(const parley_plugin& plugin, bool is_program, Findings& findings) {
  const std::string name = plugin.name;
  const auto found = [](const std::string& what) {
    return Breach{what, "the plugin's descriptor is read"};
  };
  expect(findings, "name is a snake_case word", is_snake_case(name),
         found("the name is '" + name + "'"));
  std::set<std::string> fields;
  for (std::uint32_t i = 0; i < plugin.fields_count; ++i) {
    const parley_field& field = plugin.fields[i];
    const std::string which = "the field '" + std::string{field.name} + "' ";
    // Those of a program are its constants, whose names are the program's.
    const bool named = is_program || is_snake_case(field.name);
    expect(findings, "field names are snake_case and distinct",
           named && fields.insert(field.name).second,
           found(which + (named ? "is declared twice" : "is not in snake_case")));
    const bool has_default = field.default_value != nullptr;
    expect(findings, "a field is required or has a default of its type and range",
           field.required != 0 || (has_default && field_value(field, field.default_value)),
           found(which + (has_default ? "has the default '" + std::string{field.default_value} + "'"
                                      : "has no default")));
    expect(findings, "every field has help text", *field.help != '\0', found(which + "has none"));
  }
  std::set<std::string> notes;
  for (std::uint32_t i = 0; i < plugin.notes_count; ++i) {
    const std::string note = plugin.notes[i]->name;
    const bool shared = plugin.kind == PARLEY_KIND_BACKEND && is_of_refinement(note);
    const bool named = (shared || note.starts_with(name + "_")) && is_snake_case(note);
    expect(
        findings, "note names start with the plugin's name and are distinct",
        named && notes.insert(note).second,
        found("the note '" + note + "' is " +
              (named ? "declared twice" : "not a snake_case word that starts with " + name + '_')));
  }
}

Findings check_kind(const Plugin& plugin, const SuiteObserver* observer) {
  switch (plugin.descriptor->kind) {
    case PARLEY_KIND_AUTHENTICATOR:
      return check_authenticator(plugin, observer);
    case PARLEY_KIND_DISSEMINATOR:
      return check_disseminator(plugin, observer);
    case PARLEY_KIND_TOPOLOGY:
      return check_topology(plugin, observer);
    case PARLEY_KIND_BACKEND:
      return check_backend(plugin, observer);
    case PARLEY_KIND_STORE:
      return check_store(plugin, observer);
    case PARLEY_KIND_PROGRAM:
      return check_program(plugin, observer);
    case PARLEY_KIND_OBJECT:
      return check_object(plugin, observer);
    case PARLEY_KIND_COMPONENT:
      return check_component(plugin, observer);
    case PARLEY_KIND_FRONTEND:
      return check_frontend(plugin, observer);
  }
  Findings findings{observer};
  expect(findings, "the kind is known", false,
         {"the kind is " + std::to_string(plugin.descriptor->kind),
          "the plugin's descriptor is read"});
  return findings;
}

}  // namespace

Findings run_conformance(const Plugin& plugin, const SuiteObserver* observer) {
  Findings findings{observer};
  const auto kind = plugin.descriptor->kind;
  const bool is_program =
      kind == PARLEY_KIND_PROGRAM ||
      (kind == PARLEY_KIND_OBJECT && plugin.factory != nullptr &&
       !static_cast<const ObjectFactory*>(plugin.factory.get())->ado_source().empty()) ||
      (kind == PARLEY_KIND_BACKEND && plugin.factory != nullptr &&
       !static_cast<const BackendFactory*>(plugin.factory.get())->source().empty());
  check_descriptor(*plugin.descriptor, is_program, findings);
  for (Finding& finding : check_kind(plugin, observer)) findings.push_back(std::move(finding));
  return findings;
}

}  // namespace parley
