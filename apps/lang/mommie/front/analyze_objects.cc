// SPDX-License-Identifier: Apache-2.0
//
// The inputs, outputs and functions through which Parley uses a program as the backend of an object
// (docs/protocols/mommie-objects.md).
#include <algorithm>
#include <span>

#include "apps/lang/mommie/front/analyzer.h"

namespace parley::mommie {
namespace {

/// An input, output or function that Parley uses.
struct ObjectPort {
  std::string name;
  std::vector<Type> parameters;
  std::string declaration;
  Type result{};
  bool is_required = false;  ///< Of a Byzantine backend.

  bool is(const Signature& found) const {
    return found.name == name && found.result == result &&
           std::equal(found.parameters.begin(), found.parameters.end(), parameters.begin(),
                      parameters.end(), [](const Slot& slot, const Type& type) {
                        // Numbers below 0 have another encoding.
                        return slot.type == type && slot.type.is_natural() == type.is_natural();
                      });
  }

  /// The role's declaration of the same kind and name; null if it has none.
  const Signature* namesake(const Role& role) const {
    const std::vector<Signature>& list = declaration.starts_with("INPUT")    ? role.inputs
                                         : declaration.starts_with("OUTPUT") ? role.outputs
                                                                             : role.functions;
    const auto found = std::find_if(list.begin(), list.end(),
                                    [&](const Signature& one) { return one.name == name; });
    return found == list.end() ? nullptr : &*found;
  }
};

Type methods_type() {
  return of(TypeKind::Seq, {.kind = TypeKind::Bytes});
}
ObjectPort behind_port() {
  return {"behind", {natural()}, "OUTPUT behind(Nat slot);"};
}
ObjectPort restored_port() {
  return {"restored", {natural()}, "INPUT restored(Nat slot);"};
}
ObjectPort view_port() {
  return {"view", {natural(), principal()}, "OUTPUT view(Nat number, Principal leader);"};
}

std::vector<ObjectPort> byzantine_replica_ports() {
  return {{"execute",
           {natural(), principal(), natural(), natural(), methods_type()},
           "FUNCTION Bytes execute(Nat slot, Principal client, Nat id, Nat time, Seq<Bytes> "
           "methods) EXTERNAL;",
           {.kind = TypeKind::Bytes},
           true},
          {"clock", {natural()}, "INPUT clock(Nat now);"},
          restored_port(),
          {"executed", {natural()}, "OUTPUT executed(Nat slot);", {}, true},
          {"checkpoint", {natural()}, "OUTPUT checkpoint(Nat slot);"},
          behind_port(),
          view_port()};
}

std::vector<ObjectPort> byzantine_client_ports() {
  return {{"call",
           {natural(), natural(), methods_type()},
           "INPUT call(Nat id, Nat time, Seq<Bytes> methods);",
           {},
           true},
          {"finished", {natural()}, "INPUT finished(Nat id);"},
          {"returned",
           {natural(), {.kind = TypeKind::Bytes}},
           "OUTPUT returned(Nat id, Bytes results);",
           {},
           true},
          view_port()};
}

}  // namespace

void Analyzer::check_objects() {
  std::vector<const Role*> replicas;
  std::vector<const Role*> clients;
  for (const Role& role : program_.roles) {
    if (role.implements_object) replicas.push_back(&role);
    if (role.calls_object) clients.push_back(&role);
  }
  if (clients.empty()) {
    for (const Role* role : replicas) check_crash_backend(*role);
    return;
  }
  if (replicas.size() == 1 && clients.size() == 1) {
    return check_byzantine_backend(*replicas.front(), *clients.front());
  }
  diagnostics_.error("M0116", clients.back()->span,
                     "expected one role that IMPLEMENTS OBJECT and one that CALLS OBJECT, found " +
                         std::to_string(replicas.size()) + " and " +
                         std::to_string(clients.size()));
}

/// Parley finds the required ports by their positions, and the optional ones by their names.
void Analyzer::check_crash_backend(const Role& role) {
  const std::vector<ObjectPort> inputs = {
      {"lead", {}, "INPUT lead();"},
      {"propose", {methods_type()}, "INPUT propose(Seq<Bytes> methods);"}};
  const std::vector<ObjectPort> outputs = {
      {"leads", {natural(), natural()}, "OUTPUT leads(Nat term, Nat slot);"},
      {"follows", {principal()}, "OUTPUT follows(Principal leader);"},
      {"decided", {natural(), methods_type()}, "OUTPUT decided(Nat slot, Seq<Bytes> methods);"}};
  const bool executes = byzantine_replica_ports().front().namesake(role) != nullptr;
  const auto check = [&](const std::vector<Signature>& found,
                         const std::vector<ObjectPort>& wanted) {
    for (std::size_t i = 0; i < wanted.size(); ++i) {
      const bool is_there = i < found.size();
      if (is_there && wanted[i].is(found[i])) continue;
      diagnostics_
          .error("M0115", is_there ? found[i].span : role.span,
                 "expected '" + wanted[i].declaration + "' of a role that IMPLEMENTS OBJECT")
          .suggest(
              "declare the inputs and outputs listed in docs/protocols/mommie-objects.md before "
              "all others")
          .suggest(executes ? "a Byzantine backend also needs a role that CALLS OBJECT" : "");
      return;  // What comes behind it is out of its place, too.
    }
  };
  check(role.inputs, inputs);
  check(role.outputs, outputs);

  // Only a warning: a program may use these names for a purpose of its own.
  const Signature* behind = behind_port().namesake(role);
  const Signature* restored = restored_port().namesake(role);
  if (behind == nullptr && restored == nullptr) return;
  const bool has_behind = behind != nullptr && behind_port().is(*behind);
  if (has_behind && restored != nullptr && restored_port().is(*restored)) return;
  diagnostics_
      .warning("M0117", (behind != nullptr ? behind : restored)->span,
               "'" + role.name + "' gets no state transfer")
      .suggest("state transfer needs both " + behind_port().declaration + " and " +
               restored_port().declaration);
}

void Analyzer::check_byzantine_backend(const Role& replica, const Role& client) {
  const auto check = [&](const Role& role, const std::vector<ObjectPort>& ports,
                         std::string_view what) {
    for (const ObjectPort& port : ports) {
      const Signature* found = port.namesake(role);
      if (found == nullptr ? !port.is_required : port.is(*found)) continue;
      diagnostics_
          .error("M0115", found != nullptr ? found->span : role.span,
                 "expected '" + port.declaration + "' of a role that " + std::string{what})
          .suggest("docs/protocols/mommie-objects.md lists what a Byzantine backend declares");
    }
  };
  check(replica, byzantine_replica_ports(), "IMPLEMENTS OBJECT");
  check(client, byzantine_client_ports(), "CALLS OBJECT");
  for (const Role* role : {&replica, &client}) {
    const Expr& members = role->members;
    if (members.type != set_of(principal())) continue;  // Reported.
    const bool is_shared = role == &client && replica.members.op == Op::Constant &&
                           replica.members.index == members.index;
    if (members.op == Op::Constant && !is_shared) continue;
    diagnostics_
        .error("M0116", members.span,
               "expected a CONSTANT of its own for the members of '" + role->name + "'")
        .suggest(std::string{"the deployment sets it to the object's '"} +
                 (role == &client ? "clients'" : "members'"));
  }
}

}  // namespace parley::mommie
