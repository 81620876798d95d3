// SPDX-License-Identifier: Apache-2.0
//
// PROOF types, and the rules that keep a program from forging a proof.
//
// Only the record of a PROOF pattern has a PROOF type by itself. Every other expression takes its
// proofs from its operands (common_type), and every place with a declared type checks them
// (check_proofs). Values that enter from outside the program contain no proofs (refuse_proofs).
#include <algorithm>

#include "apps/lang/mommie/front/analyzer.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie {
namespace {

/// The part of `expected` that asks for a proof which `found` does not have; null if there is none.
const Type* missing_proof(const Type& found, const Type& expected) {
  if (found.kind != expected.kind) return nullptr;  // An unknown part has no values.
  if (expected.proof != nowhere && found.proof != expected.proof) return &expected;
  for (std::size_t i = 0; i < std::min(found.arguments.size(), expected.arguments.size()); ++i) {
    if (const Type* part = missing_proof(found.arguments[i], expected.arguments[i])) return part;
  }
  return nullptr;
}

/// Whether two expressions certainly have the same value within one statement.
bool has_same_value(const Expr& one, const Expr& other) {
  return one.op == other.op && one.op != Op::External && one.index == other.index &&
         one.role == other.role && one.value == other.value && one.binders.empty() &&
         one.patterns.empty() &&
         std::equal(one.operands.begin(), one.operands.end(), other.operands.begin(),
                    other.operands.end(), has_same_value);
}

/// Whether the form of the expressions shows that each auditor is a verifier or the issuer.
bool are_verifiers(const Expr& auditors, const Expr& verifiers) {
  if (has_same_value(auditors, verifiers)) return true;
  const auto& parts = auditors.operands;
  if (auditors.op == Op::Set && (parts.empty() || (parts.size() == 1 && parts[0].op == Op::Me))) {
    return true;
  }
  if (auditors.op == Op::Union) {
    return are_verifiers(parts[0], verifiers) && are_verifiers(parts[1], verifiers);
  }
  if (auditors.op == Op::Without) return are_verifiers(parts[0], verifiers);
  if (verifiers.op == Op::Without) {
    const Expr& left_out = verifiers.operands[1];
    const bool is_issuer = left_out.op == Op::Set && left_out.operands.size() == 1 &&
                           left_out.operands[0].op == Op::Me;
    return is_issuer && are_verifiers(auditors, verifiers.operands[0]);
  }
  return verifiers.op == Op::Union && (are_verifiers(auditors, verifiers.operands[0]) ||
                                       are_verifiers(auditors, verifiers.operands[1]));
}

void mark_plain_references(const Type& type, std::vector<bool>& is_referred) {
  if (type.kind == TypeKind::Digest) return;
  if (type.kind == TypeKind::Record && type.proof == nowhere) is_referred[type.index] = true;
  for (const Type& argument : type.arguments) mark_plain_references(argument, is_referred);
}

}  // namespace

Type Analyzer::proof_type(const syntax::Pattern& head, bool is_pattern) {
  const auto found = types_.find(head.type.text);
  if (found == types_.end() || found->second.type.kind != TypeKind::Record) {
    diagnostics_.error("M0152", head.type.span, "expected a RECORD, found '" + head.type.text + "'")
        .suggest(nearest(head.type.text, types_));
    return {};
  }
  use(head.type.span, found->second.symbol);
  Type type = record_type(found->second.type.index);
  std::string words = "PROOF [" + head.proof_issuers + "] " + program_.records[type.index].name;
  const auto [entry, is_new] =
      proof_numbers_.try_emplace(words, static_cast<std::uint32_t>(program_.proofs.size()));
  type.proof = entry->second;
  if (is_new) {
    if (program_.proofs.size() == patterns_max) {
      diagnostics_.error("M0159", head.span,
                         "expected at most " + std::to_string(patterns_max) + " PROOF types");
    }
    program_.proofs.push_back({.span = head.span, .text = std::move(words), .record = type.index});
  }
  // The constants and definitions that a type mentions may not be declared yet.
  if (is_new || !is_pattern) {
    proof_uses_.push_back({head, type.proof, is_pattern});
    proof_uses_.back().head.constraints.clear();
  }
  return type;
}

Expr Analyzer::not_constant(const Tree& tree) {
  const std::string found = tree.text.empty() ? "a pattern" : "'" + tree.text + "'";
  diagnostics_
      .error("M0212", tree.span, "expected a constant in the issuers of a PROOF, found " + found)
      .suggest(nearest(tree.text, [&] { return visible_names({}); }))
      .suggest(
          "every node must be able to check a proof, so use a CONSTANT or a DEFINE outside "
          "the role; for one issuer that varies, write PROOF [field IN set]");
  return {.span = tree.span};
}

std::uint32_t Analyzer::issuer_field(const syntax::Pattern& head, std::uint32_t record) {
  if (!head.issuer_field) return nowhere;
  const std::vector<Slot>& fields = program_.records[record].fields;
  for (std::uint32_t i = 0; i < fields.size(); ++i) {
    if (fields[i].name != head.issuer_field->text || !fits(fields[i].type, principal())) continue;
    use(head.issuer_field->span, field_symbols_[record][i]);
    return i;
  }
  diagnostics_
      .error("M0212", head.issuer_field->span,
             "expected a field of '" + program_.records[record].name +
                 "' of type Principal, found '" + head.issuer_field->text + "'")
      .suggest("in PROOF [field IN set], the field holds the principal that signed the record");
  return nowhere;
}

/// The text of the issuers identifies the type, so it must mean the same in every place.
void Analyzer::proof_issuers(const syntax::Pattern& head, Pattern& pattern, const Scope& scope) {
  Scope global{.frame = scope.frame,
               .slot_names = scope.slot_names,
               .defines = scope.role == nowhere ? scope.defines : nowhere,
               .in_proof = true};
  if (head.issuer_field) {
    pattern.form = IssuerForm::AnyOf;
    pattern.issuers =
        typed(head.issuers, global, set_of(principal()), "the set of possible issuers");
  } else if (head.issuer_form != syntax::IssuerForm::One) {
    issuers(head, pattern, global);
  } else {
    pattern.issuers = expression(head.issuers, global);
    if (!head.any_of_set && pattern.issuers.type.kind != TypeKind::Set) {
      mismatch(pattern.issuers, principal(), "the issuer");
    } else {
      const std::string set = head.issuers.form == syntax::Form::Name ? head.issuers.text : "set";
      diagnostics_.error("M0212", head.issuers.span, "expected one issuer or a quorum in a PROOF")
          .suggest("write PROOF [" + set + " >= 1] for any member, or PROOF [field IN " + set +
                   "] if a field of the record names the issuer");
    }
  }
}

void Analyzer::proof_clause(const syntax::Pattern& source, Pattern& pattern, Scope& scope) {
  const std::size_t slots = scope.frame->size();
  proof_issuers(source, pattern, scope);
  for (std::size_t i = slots; i < scope.frame->size(); ++i) {
    scope.slot_names.try_emplace((*scope.frame)[i].name, 1);
  }
  if (scope.has_me) {
    pattern.verifiers = Expr{.op = Op::Set, .type = set_of(principal()), .span = source.span};
    pattern.verifiers->operands.push_back({.op = Op::Me, .type = principal(), .span = source.span});
  }
  if (pattern.record == nowhere || !source.issuer_field) return;
  const std::uint32_t field = issuer_field(source, pattern.record);
  if (field == nowhere) return;
  const SourceSpan& span = source.issuer_field->span;
  Expr named{.op = Op::Field, .type = principal(), .span = span, .index = field};
  named.operands.push_back({.op = Op::Local,
                            .type = record_type(pattern.record),
                            .span = span,
                            .index = pattern.record_slot});
  Expr same{.op = Op::Equal, .type = boolean(), .span = span};
  same.operands.push_back(std::move(named));
  same.operands.push_back(
      {.op = Op::Local, .type = principal(), .span = span, .index = pattern.issuers_slot});
  pattern.constraints.push_back(std::move(same));
}

void Analyzer::define_proofs() {
  std::set<SourceSpan> seen;  // Parameters and procedures are analyzed more than once.
  for (const ProofUse& one : std::exchange(proof_uses_, {})) {
    // The analysis of a pattern has already reported what is wrong with its issuers.
    if ((one.is_pattern && diagnostics_.has_errors()) || !seen.insert(one.head.span).second)
      continue;
    Frame frame;
    Pattern pattern;
    proof_issuers(one.head, pattern, {.frame = &frame});
    const std::uint32_t field = issuer_field(one.head, program_.proofs[one.proof].record);
    ProofType& proof = program_.proofs[one.proof];
    if (proof.span != one.head.span) continue;
    proof.form = pattern.form;
    proof.issuers = std::move(pattern.issuers);
    proof.count = std::move(pattern.count);
    proof.weights = pattern.weights;
    proof.issuer_field = field;
    proof.frame = std::move(frame);
  }
}

bool Analyzer::contains_proof(const Type& type) const {
  if (type.kind == TypeKind::Digest) return false;
  if (type.proof != nowhere) return true;
  if (type.kind == TypeKind::Record) {
    const std::vector<Slot>& fields = program_.records[type.index].fields;
    return std::any_of(fields.begin(), fields.end(),
                       [&](const Slot& field) { return contains_proof(field.type); });
  }
  return std::any_of(type.arguments.begin(), type.arguments.end(),
                     [&](const Type& argument) { return contains_proof(argument); });
}

void Analyzer::refuse_proofs(const Type& type, const SourceSpan& span, std::string_view what) {
  if (program_.proofs.empty() || !contains_proof(type)) return;
  diagnostics_
      .error("M0211", span,
             std::string{what} + " cannot contain a proof, but " + text(type) + " does")
      .suggest("only a PROOF pattern creates a proof; use a type without PROOF here");
}

void Analyzer::check_proofs(const Expr& found, const Type& expected, std::string_view what) {
  const Type* missing = missing_proof(found.type, expected);
  if (missing == nullptr) return;
  const ProofType& proof = program_.proofs[missing->proof];
  diagnostics_
      .error("M0210", found.span,
             "expected " + text(expected) + " for " + std::string{what} + ", found " +
                 text(found.type))
      .suggest("only a pattern creates a proof: write WHEN " + proof.text + " p, or KNOWN SET OF " +
               proof.text);
}

void Analyzer::mark_proved_records() {
  for (const ProofType& proof : program_.proofs) {
    Record& record = program_.records[proof.record];
    if (std::exchange(record.proved, true)) continue;
    record.auditable = true;
    record.auditable_because = proof.span;
  }
}

void Analyzer::mark_relayed_records() {
  std::vector<bool> is_referred(program_.records.size());
  for (const Record& record : program_.records) {
    for (const Slot& field : record.fields) mark_plain_references(field.type, is_referred);
  }
  const auto look = [&](const Statement& statement) {
    if (statement.kind != StatementKind::Publish || !is_referred[statement.index]) return;
    if (!statement.auditors || !statement.verifiers) return;
    if (are_verifiers(*statement.auditors, *statement.verifiers)) return;
    program_.records[statement.index].relayed = true;
  };
  for (const Role& role : program_.roles) {
    for (const Transition& transition : role.transitions) for_each_statement(transition.body, look);
  }
}

}  // namespace parley::mommie
