// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/checks/section.h"

#include "apps/lang/mommie/front/parser_state.h"

namespace parley::checks {
namespace {

class SectionParser : mommie::syntax::Parser {
 public:
  using Parser::Parser;

  Section run() {
    while (peek().kind != TokenKind::End) {
      const std::size_t before = at_;
      item();
      recover();
      if (at_ == before) take();
    }
    return std::move(section_);
  }

 private:
  /// The words that only this section has are not keywords, so they remain valid names.
  bool at_word(std::string_view word) const {
    return peek().kind != TokenKind::Text && peek().text == word;
  }
  bool accept_word(std::string_view word) {
    if (!at_word(word)) return false;
    take();
    return true;
  }

  void item() {
    capitalize({"DEFINE", "RECORD", "TYPE", "PROPERTY", "INVARIANT", "TEST"});
    if (at_any({"DEFINE", "RECORD", "TYPE", "PROPERTY"})) return declaration(section_.declared);
    if (accept("INVARIANT")) return invariant();
    if (accept_word("HISTORY")) return history();
    if (accept_word("WORKLOAD")) return at("WHEN") ? reaction() : feed();
    if (accept("TEST")) return test_block();
    fault("a check (INVARIANT, PROPERTY, TEST, WORKLOAD, HISTORY, DEFINE, RECORD or TYPE)");
    take();  // Recovery would stop at once at a keyword of MOMMIE, such as ROLE.
  }

  void expect_equals(std::string_view where) {
    if (!replaced("=", "==", where)) expect("==", where);
  }

  std::uint32_t small_number() {
    constexpr std::size_t digits_max = 6;
    if (peek().kind == TokenKind::Integer && peek().text.size() <= digits_max) {
      return static_cast<std::uint32_t>(std::stoul(take().text));
    }
    fault("a number of at most 6 digits");
    return 0;
  }

  /// Reads up to the colon.
  ClauseSource clause_head() {
    take();
    ClauseSource clause{.is_output = accept("OUTPUT")};
    if (!clause.is_output) expect("INPUT", "or 'OUTPUT' after WHEN");
    clause.method = name("the name of a method");
    if (accept("(") && !accept(")")) {
      do {
        clause.parameters.push_back(name("a name for the argument"));
      } while (accept(","));
      expect(")", "after the arguments");
    }
    if (expect("AT", "and a name for the component")) {
      clause.component = name("a name for the component");
    }
    expect(":", "after the event");
    return clause;
  }

  std::vector<ClauseSource> clauses() {
    std::vector<ClauseSource> list;
    while (at("WHEN") && !faulty_) {
      list.push_back(clause_head());
      list.back().value = expression();
    }
    return list;
  }

  void invariant() {
    InvariantSource source{.name = name("the invariant's name")};
    expect_equals("after the invariant's name");
    source.clauses = clauses();
    if (source.clauses.empty()) source.state = expression();
    if (at("UNLESS") && source.clauses.empty()) {
      fault("';' after the invariant", "only an invariant with WHEN can have UNLESS LOSS");
    }
    source.unless_loss = accept("UNLESS") && expect("LOSS", "after UNLESS");
    expect(";", "after the invariant");
    section_.invariants.push_back(std::move(source));
  }

  void history() {
    HistorySource source{.type = type()};
    source.name = name("the history's name");
    expect_equals("after the history's name");
    source.clauses = clauses();
    if (source.clauses.empty()) fault("'WHEN' and the event that adds to the history");
    expect(";", "after the history");
    section_.histories.push_back(std::move(source));
  }

  void feed() {
    expect("INPUT", "or 'WHEN' after WORKLOAD");
    FeedSource source{.name = name("the name of a callback")};
    expect("AT", "before ALL, SOME or ONE");
    if (at_word("ALL") || at_word("SOME") || at_word("ONE")) {
      source.reach = take().text;
    } else {
      fault("ALL, SOME or ONE");
    }
    if (accept("AFTER")) source.after = small_number();
    expect(";", "after the workload");
    section_.feeds.push_back(std::move(source));
  }

  void reaction() {
    if (!peek(1).is("OUTPUT")) {
      take();
      return static_cast<void>(fault("'OUTPUT' after WORKLOAD WHEN"));
    }
    ReactionSource source{.clause = clause_head()};
    if (accept("CHOOSE")) {
      source.choice = binder();
      expect(":", "after the choice");
    }
    if (!at("INPUT")) return static_cast<void>(fault("'INPUT' and the application's answer"));
    source.clause.value = event_expression(mommie::syntax::Form::InputEvent);
    if (source.clause.value.binders.empty()) fault("'AT' and the component that gets the input");
    if (faulty_) return;
    expect(";", "after the workload");
    const Name& output = source.clause.method;
    source.name = {output.text + " -> " + source.clause.value.text, output.span};
    section_.reactions.push_back(std::move(source));
  }

  void test_block() {
    TestSource source{.name = name("the test's name")};
    const SourceSpan opened = peek().span;
    expect("{", "after the test's name");
    while (!at("}") && peek().kind != TokenKind::End) {
      const std::size_t before = at_;
      source.lines.push_back(setting());
      expect(";", "after the line");
      recover();
      if (at_ == before) break;
    }
    expect_end("}", "after the test", opened);
    section_.tests.push_back(std::move(source));
  }

  TestLineSource setting() {
    if (peek().kind != TokenKind::Name && peek().kind != TokenKind::Keyword) {
      fault("a setting, such as COMPONENTS = 3");
      return {};
    }
    TestLineSource line{.word = {peek().text, peek().span}};
    take();
    if (line.word.text == "BOUND") {
      line.value = expression();
    } else if (line.word.text == "SKIP") {
      line.method = name("the name of a property");
    } else if (line.word.text == "INPUT") {
      constexpr std::size_t set_level = 4;  // Binds more tightly than the '<=' that may follow.
      line.method = name("the name of a callback");
      if (accept("IN")) line.value = binary(set_level);
      if ((!line.value || at("<=")) && expect("<=", "or 'IN' after the callback")) {
        line.number = small_number();
      }
    } else if (accept("=") || expect("<=", "or '=' before the number")) {
      line.number = small_number();
    }
    return line;
  }

  Section section_{};
};

}  // namespace

Section parse_section(const TokenList& tokens, Diagnostics& diagnostics) {
  return SectionParser{tokens, diagnostics}.run();
}

}  // namespace parley::checks
