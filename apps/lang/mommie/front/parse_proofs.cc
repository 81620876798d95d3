// SPDX-License-Identifier: Apache-2.0
//
// `PROOF [issuers] Record`, as a type and as the beginning of a pattern.
#include "apps/lang/mommie/front/parser_state.h"

namespace parley::mommie::syntax {

/// Precondition: at_proof().
void Parser::proof_head(Pattern& pattern) {
  take();
  take();
  pattern.is_proof = true;
  if (peek().kind == TokenKind::Name && peek(1).is(":")) {
    pattern.issuers_name = name("a name");
    take();
  }
  const std::size_t begin = at_;
  if (peek().kind == TokenKind::Name && peek(1).is("IN")) {
    pattern.issuer_field = name("a field");
    take();
    pattern.issuers = binary(4);
  } else {
    issuers(pattern);
  }
  pattern.proof_issuers = spelled_since(begin);
  if (at(",")) {
    fault("']' after the issuers",
          "a proof convinces every node, so it has no verifier and no auditor: write PROOF [" +
              pattern.proof_issuers + ']');
  }
  expect("]", "after the issuers");
}

TypeName Parser::proof_type() {
  const SourceSpan begin = peek().span;
  Pattern head;
  proof_head(head);
  head.type = name("the record's name");
  head.span = since(begin);
  if (head.issuers_name && !faulty_) {
    diagnostics_.error("M0025", head.issuers_name->span, "a type cannot name the issuers")
        .suggest("write PROOF [" + head.proof_issuers + "] " + head.type.text);
  }
  TypeName type{.name = head.type, .span = head.span};
  type.proof.push_back(std::move(head));
  return type;
}

TypeName Parser::statement_as_type() {
  if (after_brackets(0).kind != TokenKind::Name) {
    fault("a type");
    return {};
  }
  const SourceSpan begin = take().span;
  if (peek().kind == TokenKind::Name && peek(1).is(":")) at_ += 2;
  const std::size_t first = at_;
  Pattern head;
  issuers(head);
  std::string who = spelled_since(first);
  if (head.any_of_set && who.ends_with("== 1")) who.replace(who.size() - 4, 1, ">");
  while (accept(",")) expression();
  expect("]", "after the issuers");
  const Name record = name("the record's name");
  if (faulty_) return {};
  diagnostics_.error("M0025", since(begin), "expected a type, found a pattern")
      .suggest("for signed statements, write PROOF [" + who + "] " + record.text);
  return {};
}

}  // namespace parley::mommie::syntax
