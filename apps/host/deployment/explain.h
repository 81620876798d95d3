// SPDX-License-Identifier: Apache-2.0
//
// What the rules of a deployment come to for one pair of principals, and the
// line that decided each: "why is this sealed with that?"
#pragma once

#include <string>
#include <vector>

#include "core/kernel/deployment.h"

namespace parley {

/// One thing in force and the line that says so; line 0: a default.
struct ExplainedChoice {
  std::string value;
  FileLine line;
  std::string plain_words{};  ///< For people, if programs already read `value`. Empty: `value`.
};

/// Statements of one instance in one direction.
struct ExplainedStatements {
  std::string instance;  ///< Empty: of instances that the two do not share.
  std::string master{};  ///< The object that decides its members; empty: its own backend does.
  ExplainedChoice authentication;
  ExplainedChoice non_repudiation;
  ExplainedChoice dissemination;
  const char* kind = "object";  ///< Or "program" or "dapp".
  std::string record{};         ///< Empty: all statements for which there is no entry of their own.
};

struct ExplainedDirection {
  PrincipalId issuer;
  PrincipalId verifier;
  std::vector<ExplainedStatements> statements;
};

struct ExplainedPair {
  ExplainedChoice link;
  std::vector<ExplainedDirection> directions;  ///< There and back.
};

ExplainedPair explain_pair(const Deployment& deployment, PrincipalId first, PrincipalId second);

std::string explanation_text(const Deployment& deployment, const ExplainedPair& pair);
std::string explanation_json(const Deployment& deployment, const ExplainedPair& pair);

}  // namespace parley
