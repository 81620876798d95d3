// SPDX-License-Identifier: Apache-2.0
//
// `feeds` of a [[program]]: outputs that are inputs of other programs. Looked at when all programs
// are known, whichever comes first in the file.
#include <algorithm>

#include "apps/lang/module/deployment/source_reading.h"
#include "apps/lang/mommie/front/analyze.h"
#include "apps/lang/mommie/interpreted_program.h"
#include "apps/lang/properties/interpreted_protocols.h"
#include "apps/text/suggestion.h"
#include "core/kernel/loss_ports.h"

namespace parley {
namespace {

/// An input or output, in either language.
struct DeclaredPort {
  std::string name;
  std::vector<std::string> types{};  ///< Of its parameters. One name, one form as bytes.
  PrincipalSet players{};

  std::string text() const {
    std::string all;
    for (const std::string& type : types) all += (all.empty() ? "" : ", ") + type;
    return name + '(' + all + ')';
  }
};

/// The type without its range, which is no part of the form but for the sign.
mommie::Type without_range(mommie::Type type) {
  type.low = type.is_natural() ? 0 : mommie::Type{}.low;
  type.high = mommie::Type{}.high;
  std::transform(type.arguments.begin(), type.arguments.end(), type.arguments.begin(),
                 without_range);
  return type;
}

/// Of a protocol over properties, as a .mommie source would call it.
std::string common_name(std::string_view type) {
  if (type == "int") return "Nat";
  if (type == "bool") return "Bool";
  if (type == "string") return "Bytes";
  if (type == "address") return "Principal";
  return std::string{type};
}

std::vector<DeclaredPort> ports_of_roles(const ReadProgram& read, bool outputs) {
  const mommie::Program& program = read.text->program();
  const std::vector<RoleMembers> members = read.text->roles(read.constants);
  std::vector<DeclaredPort> ports;
  for (std::size_t role = 0; role < members.size(); ++role) {
    const mommie::Role& declared = program.roles[role];
    for (const mommie::Signature& signature : outputs ? declared.outputs : declared.inputs) {
      ports.push_back({.name = signature.name, .players = members[role].members});
      for (const mommie::Slot& parameter : signature.parameters) {
        ports.back().types.push_back(mommie::type_text(program, without_range(parameter.type)));
      }
    }
  }
  return ports;
}

std::vector<DeclaredPort> ports_of_protocols(const ReadProgram& read, bool outputs) {
  const AgentPorts all{read.protocols->protocols()};
  std::vector<DeclaredPort> ports;
  for (const MethodPort& port : outputs ? all.outputs : all.inputs) {
    ports.push_back({.name = port.name, .players = read.constants.group(components_constant)});
    for (const char* type : port.declared->parameters) {
      ports.back().types.push_back(port.each ? "intset" : common_name(type));
    }
  }
  return ports;
}

class FeedsCheck {
 public:
  explicit FeedsCheck(Reading& reading) : reading_(reading) {}

  void run() {
    for (std::size_t position = 0; position < reading_.programs.size(); ++position) {
      const TomlEntry* feeds = reading_.programs[position].feeds;
      if (feeds == nullptr) continue;
      if (feeds->value.kind != TomlValue::Kind::Table) {
        report_type(reading_, "feeds", "a table", feeds->value)
            .suggest("feeds = { OUTPUT = \"PROGRAM.INPUT\" }");
        continue;
      }
      for (const TomlEntry& entry : feeds->value.entries) read(position, entry);
    }
  }

 private:
  void read(std::size_t position, const TomlEntry& entry) {
    if (entry.value.kind != TomlValue::Kind::String) {
      report_type(reading_, "feeds." + entry.key, "PROGRAM.INPUT in quotes", entry.value);
      return;
    }
    const std::string& text = entry.value.text;
    const std::size_t dot = std::min(text.find('.'), text.size());
    const FeedEntry feed{entry.key, text.substr(0, dot),
                         text.substr(std::min(dot + 1, text.size()))};
    const auto to =
        std::find_if(reading_.programs.begin(), reading_.programs.end(),
                     [&](const ReadProgram& program) { return program.instance == feed.program; });
    if (to != reading_.programs.end()) {
      check(reading_.programs[position], *to, feed, entry);
    } else if (!is_faulty(feed.program)) {
      std::vector<std::string> names;
      for (const ReadProgram& program : reading_.programs) names.push_back(program.instance);
      report(entry.value.span, "no [[program]] is named '" + feed.program + '\'')
          .suggest(did_you_mean(feed.program, names));
    }
    reading_.deployment.programs[position].feeds.push_back(feed);
  }

  /// Whether the name is of a program of which something else was said.
  bool is_faulty(const std::string& name) const {
    const auto& objects = reading_.deployment.objects;
    return std::find(reading_.instances.begin(), reading_.instances.end(), name) !=
               reading_.instances.end() &&
           std::none_of(objects.begin(), objects.end(),
                        [&](const ObjectEntry& object) { return object.name == name; });
  }

  void check(const ReadProgram& from, const ReadProgram& to, const FeedEntry& feed,
             const TomlEntry& entry) {
    const auto outputs = named(from, true, feed.output, entry.key_span);
    const auto inputs = named(to, false, feed.input, entry.value.span);
    PrincipalSet without;
    for (const DeclaredPort& output : outputs) {
      PrincipalSet rest = output.players;
      for (const DeclaredPort& input : inputs) {
        rest -= input.players;
        if (input.types == output.types) continue;
        report(entry.value.span, "expected an input with the same parameter types as " +
                                     output.text() + ", found " + input.text());
        return;
      }
      without |= rest;
    }
    if (without.empty() || inputs.empty() || !reading_.unknown_names.empty()) return;
    const std::string& somebody =
        reading_.deployment.principals[without.members().front().value].name;
    report(entry.value.span, '\'' + somebody + "' has the output '" + feed.output +
                                 "' but plays no role of '" + feed.program + "' with the input '" +
                                 feed.input + '\'');
  }

  /// Of each role that has one. Nobody knows those of a program that was written by hand.
  std::vector<DeclaredPort> named(const ReadProgram& program, bool outputs, const std::string& name,
                                  SourceSpan place) {
    if (program.text == nullptr && program.protocols == nullptr) return {};
    std::vector<DeclaredPort> ports = program.text != nullptr
                                          ? ports_of_roles(program, outputs)
                                          : ports_of_protocols(program, outputs);
    if (outputs && program.text == nullptr && name == loss_upcall_name(port_state_lost)) {
      return {{name, {"Nat"}, program.constants.group(components_constant)}};
    }
    std::vector<std::string> names;
    for (const DeclaredPort& port : ports) names.push_back(port.name);
    std::erase_if(ports, [&](const DeclaredPort& port) { return port.name != name; });
    if (!ports.empty()) return ports;
    Diagnostic& error = report(
        place, program.user + " has no " + (outputs ? "output" : "input") + " '" + name + '\'');
    error.suggest(did_you_mean(name, names));
    if (!names.empty()) error.note("it has " + listed(names, "and"));
    return ports;
  }

  Diagnostic& report(SourceSpan place, const std::string& message) {
    return reading_.diagnostics.error(codes::bad_feed, place, message);
  }

  Reading& reading_;
};

}  // namespace

void read_feeds(Reading& reading) {
  FeedsCheck{reading}.run();
}

}  // namespace parley
