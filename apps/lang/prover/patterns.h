// SPDX-License-Identifier: Apache-2.0
//
// Translates patterns and PROOF types. A property sees every published statement. A transition sees
// an arbitrary subset of those that were published before its step, which covers loss, delay and
// FORGET. A clause with ANY may also count statements that are no longer in that subset.
#pragma once

#include "apps/lang/prover/translator.h"

namespace parley::mommie::prover {

class PatternMatcher {
 public:
  PatternMatcher(Translator& translator, const Pattern& pattern, bool in_transition);

  /// The set of the matching records.
  Symbolic records();
  /// Whether the values in the pattern's slots are a match.
  Term is_matched();

 private:
  Symbolic statements_of(const Symbolic& issuer);
  /// The issuer's records that satisfy the constraints.
  Symbolic matches_of(const Symbolic& issuer);
  /// The issuers of a match that equals the record, apart from the ANY fields.
  Symbolic supporters_of(const Symbolic& record);

  Translator& translator_;
  Encoding& encoding_;
  const Pattern& pattern_;
  bool in_transition_;
  bool counts_forgotten_ = false;  ///< Only a clause does; KNOWN regroups the records.
  Symbolic issuers_;
  Term threshold_;
};

/// Whether the issuers that the PROOF type asks for have published the record.
Term is_proved(Encoding& encoding, const State& state, const ProofType& proof,
               const Symbolic& record);

}  // namespace parley::mommie::prover
