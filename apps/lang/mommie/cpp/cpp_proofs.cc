// SPDX-License-Identifier: Apache-2.0
//
// The functions that tell the engine where a role's values hold proofs, and which issuers make one.
#include "apps/lang/mommie/cpp/cpp_program.h"
#include "apps/lang/mommie/cpp/cpp_records.h"
#include "apps/lang/mommie/cpp/cpp_role.h"
#include "apps/lang/mommie/held_proofs.h"

namespace parley::mommie {
namespace {

CppParameter proof_list() {
  return {"std::vector<parley::HeldProof>&", "out"};
}

/// Writes statements that append the proofs in `value`, in the order of HeldProofs::in_value.
void append_proofs(const HeldProofs& held, const Type& type, const std::string& value,
                   CppScope& scope, CppText& out) {
  if (!held.may_hold(type)) return;
  if (type.kind == TypeKind::Record) {
    if (held.is_carrier(type.index)) out.line("append_proofs(" + value + ", out);");
    if (!held.is_held(type)) return;
    const std::string number =
        type.proof == nowhere ? "parley::HeldProof::reference" : std::to_string(type.proof);
    return out.line("out.push_back(parley::held_proof(" + number + ", " + value + "));");
  }
  if (type.kind == TypeKind::Option) {
    out.open("if (" + value + ')');
    append_proofs(held, type.arguments[0], "(*" + value + ')', scope, out);
    return out.close();
  }
  const std::string member = scope.claim("member");
  out.open("for (const auto& " + member + " : " + value + ')');
  if (type.kind == TypeKind::Map) {
    append_proofs(held, type.arguments[0], member + ".key", scope, out);
    append_proofs(held, type.arguments[1], member + ".value", scope, out);
  } else {
    append_proofs(held, type.arguments[0], member, scope, out);
  }
  out.close();
}

}  // namespace

void write_proof_finders(const Program& program, const CppNames& names, CppText& out) {
  const HeldProofs held{program};
  for (std::uint32_t number = 0; number < program.records.size(); ++number) {
    if (!held.is_carrier(number)) continue;
    const std::vector<Slot>& fields = program.records[number].fields;
    CppScope scope{&names.scope};
    CppText body;
    for (std::size_t i = 0; i < fields.size(); ++i) {
      append_proofs(held, fields[i].type, "record." + names.fields[number][i], scope, body);
    }
    out.function("static void append_proofs",
                 {{"const " + names.records[number] + '&', "record"}, proof_list()}, "", body);
  }
}

void CppRole::write_proofs() {
  const HeldProofs held{program_};
  CppText cases;
  for (std::uint32_t i = 0; i < program_.records.size(); ++i) {
    if (!held.is_carrier(i)) continue;
    cases.line("case " + std::to_string(i) + ": return append_proofs(as<" + names_.records[i] +
               ">(said), out);");
  }
  if (!cases.empty()) {
    CppText body;
    body.open("switch (type.value)");
    body.append(cases);
    body.line("default: return;");
    body.close();
    out_.function("void proofs_in",
                  {{"StatementType", "type"}, {"const Record&", "said"}, proof_list()},
                  " const override", body);
  }
  CppScope scope{&own_.scope};
  CppText body;
  for (std::size_t i = 0; i < role_.variables.size(); ++i) {
    append_proofs(held, role_.variables[i].type, own_.variables[i], scope, body);
  }
  if (!body.empty())
    out_.function("void proofs_in_variables", {proof_list()}, " const override", body);
}

void CppRole::write_proves() {
  if (program_.proofs.empty()) return;
  CppText body;
  body.open("switch (which)");
  for (std::size_t i = 0; i < program_.proofs.size(); ++i) {
    const ProofType& proof = program_.proofs[i];
    const CppExpressions in = expressions(proof.frame);
    const std::string wanted = proof.issuers.type.kind == TypeKind::Principal
                                   ? "Set<PrincipalId>{" + in.print(proof.issuers) + '}'
                                   : in.primary(proof.issuers);
    std::string holds = "counted.size() > 0";
    if (proof.form == IssuerForm::Quorum) {
      holds += " && counted.size() >= " + in.primary(proof.count);
    } else if (proof.form == IssuerForm::Weight) {
      holds += " && weight_of(" + names_.constants[proof.weights] + ", counted) > " +
               in.primary(proof.count);
    } else if (proof.issuer_field != nowhere) {
      holds = "counted.contains(as<" + names_.records[proof.record] + ">(said)." +
              names_.fields[proof.record][proof.issuer_field] + ')';
    }
    body.open("case " + std::to_string(i) + ':');
    body.line("const Set<PrincipalId> counted = Set<PrincipalId>{issuers} & " + wanted + ';',
              line_of(program_, proof.span));
    body.line("return " + holds + ';');
    body.close();
  }
  body.line("default: return false;");
  body.close();
  out_.function(
      "bool proves",
      {{"std::uint16_t", "which"}, {"const Record&", "said"}, {"const PrincipalSet&", "issuers"}},
      " const override", body);
}

}  // namespace parley::mommie
