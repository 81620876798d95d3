// SPDX-License-Identifier: Apache-2.0
//
// The syntax tree of one `checks` section. Its expressions, types, DEFINEs, RECORDs and PROPERTYs
// are MOMMIE's. The grammar is in docs/protocols/properties-grammar.md.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "apps/lang/mommie/front/syntax.h"
#include "apps/lang/token.h"

namespace parley::checks {

using Tree = mommie::syntax::Expression;
using mommie::syntax::Name;

/// `WHEN OUTPUT Forward(m, x) AT c : value`
struct ClauseSource {
  bool is_output = false;
  Name method{};
  std::vector<Name> parameters{};
  Name component{};
  Tree value{};
};

struct InvariantSource {
  Name name{};
  std::vector<ClauseSource> clauses{};
  Tree state{};  ///< Where there are no clauses.
  bool unless_loss = false;
};

struct HistorySource {
  mommie::syntax::TypeName type{};
  Name name{};
  std::vector<ClauseSource> clauses{};
};

struct FeedSource {
  Name name{};  ///< Of the callback.
  std::string reach{};
  std::uint32_t after = 0;
};

/// The clause's value is the INPUT event with which the application answers.
struct ReactionSource {
  Name name{};  ///< `Forward -> Receive`, by which an heir replaces it.
  ClauseSource clause{};
  std::optional<mommie::syntax::Binder> choice{};
};

struct TestLineSource {
  Name word{};    ///< INPUT, BOUND, SKIP, or the name of a setting.
  Name method{};  ///< Of INPUT, or the property of SKIP.
  std::optional<std::uint32_t> number{};
  std::optional<Tree> value{};
};

struct TestSource {
  Name name{};
  std::vector<TestLineSource> lines{};
};

struct Section {
  mommie::syntax::Program declared{};  ///< Types, records, definitions and properties.
  std::vector<InvariantSource> invariants{};
  std::vector<HistorySource> histories{};
  std::vector<FeedSource> feeds{};
  std::vector<ReactionSource> reactions{};
  std::vector<TestSource> tests{};

  /// The number of declarations.
  std::size_t size() const {
    return declared.types.size() + declared.records.size() + declared.definitions.size() +
           declared.properties.size() + invariants.size() + histories.size() + feeds.size() +
           reactions.size() + tests.size();
  }
};

/// Accepts any tokens, and reports the first error of each declaration.
Section parse_section(const TokenList& tokens, Diagnostics& diagnostics);

}  // namespace parley::checks
