// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/prover/patterns.h"

#include <algorithm>

#include "apps/lang/mommie/forgotten_issuers.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie::prover {
namespace {

Symbolic issuer_set(Translator& translator, const Expr& issuers, IssuerForm form,
                    const Expr& count) {
  if (form == IssuerForm::Weight) return translator.refuse(issuers, "a quorum by WEIGHT");
  const Symbolic set = translator.translate(issuers);
  if (form == IssuerForm::Quorum && (count.op != Op::Literal || count.value.number() > 1)) {
    translator.encoding.quorums.add_group(
        set, "the set in line " + std::to_string(issuers.span.begin.line));
  }
  return set.is_set ? set : singleton(set);
}

bool reads_own_names(const Pattern& pattern) {
  bool found = false;
  const auto look = [&](const Expr& part) {
    found |= part.op == Op::Local &&
             (part.index == pattern.record_slot || part.index == pattern.issuers_slot);
  };
  for_each_expression(pattern.issuers, look);
  for_each_expression(pattern.count, look);
  if (pattern.verifiers) for_each_expression(*pattern.verifiers, look);
  return found;
}

/// Whether some transition can tell that a statement of the record has not arrived.
bool is_absence_observed(const Program& program, std::uint32_t record) {
  bool found = false;
  for_each_program_expression(program, [&](const Expr& part) {
    found |= (part.op == Op::Known || part.op == Op::KnownSet) && part.patterns[0].record == record;
  });
  for (const Role& role : program.roles) {
    for (const Transition& transition : role.transitions) {
      for (const Unless& unless : transition.unless) found |= unless.pattern.record == record;
    }
  }
  return found;
}

}  // namespace

PatternMatcher::PatternMatcher(Translator& translator, const Pattern& pattern, bool in_transition)
    : translator_(translator),
      encoding_(translator.encoding),
      pattern_(pattern),
      in_transition_(in_transition),
      issuers_(set_of({})),
      threshold_(number(1)) {
  if (reads_own_names(pattern)) {
    encoding_.refusals.try_emplace(pattern.span, "a pattern whose brackets use its own names");
    return;
  }
  issuers_ = issuer_set(translator, pattern.issuers, pattern.form, pattern.count);
  if (pattern.merges()) threshold_ = translator.formula(pattern.count);
}

Symbolic PatternMatcher::statements_of(const Symbolic& issuer) {
  const State& state = in_transition_ ? encoding_.before : *translator_.state;
  const Record& declared = encoding_.program.records[pattern_.record];
  const CellId published{CellKind::Published, pattern_.record};
  const CellId addressed{CellKind::Addressed, pattern_.record};
  Symbolic records = encoding_.read(state, published, issuer.term);
  // A statement inside of another one also reaches principals that are not its verifiers.
  const bool is_forwarded = in_transition_ && (declared.proved || declared.relayed);
  if (pattern_.verifiers && state.contains(addressed) && !is_forwarded) {
    const Expr& verifiers = *pattern_.verifiers;
    if (verifiers.op != Op::Set || verifiers.operands.size() != 1) {
      return translator_.refuse(verifiers, "a pattern with a set of verifiers");
    }
    const Symbolic verifier = translator_.translate(verifiers.operands[0]);
    const Symbolic pairs = encoding_.read(state, addressed, issuer.term);
    records = filtered(records, [&](const Symbolic& one) {
      return has_member(pairs, tuple({verifier, one}));
    });
  }
  if (!in_transition_ || !is_absence_observed(encoding_.program, pattern_.record)) return records;
  const auto any_subset = [&](const std::string& prefix) {
    return encoding_.universe.unknown(prefix + declared.name, encoding_.cells.at(published).type,
                                      {issuer.term}, encoding_.universe.size().statements);
  };
  Symbolic known = any_subset("known.");
  // Each clause has its own groups, and so remembers different issuers.
  if (counts_forgotten_)
    known = joined(known, any_subset("forgotten." + std::to_string(pattern_.number) + '.'));
  return filtered(records, [&](const Symbolic& one) { return has_member(known, one); });
}

Symbolic PatternMatcher::matches_of(const Symbolic& issuer) {
  const std::map<std::uint32_t, Symbolic> slots = translator_.slots;
  Symbolic matches = translator_.gather(statements_of(issuer), [&](const Symbolic& record) {
    translator_.slots[pattern_.issuers_slot] = issuer;
    translator_.slots[pattern_.record_slot] = record;
    return set_of({{{}, translator_.conjunction(pattern_.constraints), record}});
  });
  translator_.slots = slots;
  return matches;
}

Symbolic PatternMatcher::supporters_of(const Symbolic& record) {
  const auto agrees = [&](const Symbolic& other) {
    Symbolic masked = other;
    for (const std::uint32_t field : pattern_.any_fields) masked.parts[field] = record.parts[field];
    return same(masked, record);
  };
  return translator_.gather(issuers_, [&](const Symbolic& issuer) {
    return set_of({{{}, some_member(matches_of(issuer), agrees), issuer}});
  });
}

Symbolic PatternMatcher::records() {
  Symbolic single =
      translator_.gather(issuers_, [&](const Symbolic& one) { return matches_of(one); });
  if (is_true(at_most(threshold_, number(1)))) return single;
  const auto has_quorum = [&](const Symbolic& record) {
    return encoding_.quorums.reaches(supporters_of(record), threshold_);
  };
  return filtered(single, has_quorum);
}

Term PatternMatcher::is_matched() {
  const Symbolic record = translator_.slots.at(pattern_.record_slot);
  const Symbolic named = translator_.slots.at(pattern_.issuers_slot);
  if (!pattern_.merges()) {
    const Term is_stated =
        all({has_member(issuers_, named), has_member(statements_of(named), record)});
    Term constraints;
    translator_.within(is_stated,
                       [&] { constraints = translator_.conjunction(pattern_.constraints); });
    return all({is_stated, constraints});
  }
  counts_forgotten_ = may_count_forgotten_issuers(encoding_.program, pattern_);
  const Symbolic supporters = supporters_of(record);
  const Symbolic& quorum = pattern_.names_issuers ? named : supporters;
  return all({encoding_.quorums.reaches(quorum, threshold_),
              pattern_.names_issuers ? is_within(named, supporters) : truth(true)});
}

Term is_proved(Encoding& encoding, const State& state, const ProofType& proof,
               const Symbolic& record) {
  Translator translator{encoding, state};
  const Symbolic signers = filtered(
      issuer_set(translator, proof.issuers, proof.form, proof.count), [&](const Symbolic& who) {
        return has_member(encoding.read(state, {CellKind::Published, proof.record}, who.term),
                          record);
      });
  if (proof.issuer_field != nowhere) return has_member(signers, record.parts[proof.issuer_field]);
  return encoding.quorums.reaches(
      signers, proof.form == IssuerForm::Quorum ? translator.formula(proof.count) : number(1));
}

}  // namespace parley::mommie::prover
