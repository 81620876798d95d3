// SPDX-License-Identifier: Apache-2.0
//
// What a .mommie source says, as a tree: names are not looked up yet, and nothing has a
// type. The grammar is in docs/protocols/mommie-grammar.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "apps/text/diagnostics.h"

namespace parley::mommie::syntax {

struct Name {
  std::string text;  ///< Empty: missing, and reported.
  SourceSpan span{};
};

struct Pattern;
struct Expression;

/// `x IN set`, `x <- value` in LET.
struct Binder {
  Name name;
  std::vector<Expression> value;  ///< One.
};

enum class Form : std::uint8_t {
  Missing,   ///< Reported; stands for anything.
  Integer,   ///< text
  Text,      ///< text
  Name,      ///< text
  Word,      ///< text: TRUE FALSE ME NOONE ANY ISSUER FAULTY
  Field,     ///< operands[0] . text
  Index,     ///< operands[0] [ operands[1] ]
  Call,      ///< text ( operands )
  Operator,  ///< text, one or two operands
  If,        ///< condition, then, else
  Let,       ///< binders, operands[0]
  ForAll,    ///< binders, operands[0]
  Exists,
  SetOf,      ///< { operands[0] : binders : operands[1]? }; one binder alone: { x IN s : p }
  Set,        ///< { operands }
  Seq,        ///< << operands >>
  MapOf,      ///< [ x IN s -> operands[0] ]
  Choose,     ///< CHOOSE x IN set; operands[0]: the set.
  Known,      ///< KNOWN pattern
  KnownSet,   ///< KNOWN SET OF pattern
  Published,  ///< PUBLISHED pattern
  PublishedSet,
  InputEvent,   ///< INPUT text ( operands ) AT binders[0]?.value
  OutputEvent,  ///< OUTPUT ...
  Next,         ///< operands[0] '
  Method,       ///< operands[0] . text ( the other operands ); only in .ado sources
  Mode,         ///< A Method and text: '!', '?' or '+'; only in .ado sources
};

struct Expression {
  Form form = Form::Missing;
  SourceSpan span{};
  std::string text{};
  SourceSpan name_span{};  ///< Of `text`, where the expression is longer.
  std::vector<Expression> operands{};
  std::vector<Binder> binders{};
  std::vector<Pattern> patterns;  ///< One, for KNOWN and PUBLISHED. Not complete yet, so no {}.
};

enum class IssuerForm : std::uint8_t {
  One,       ///< A principal, or a set of which any one will do.
  AtLeast,   ///< set >= count
  MoreThan,  ///< set > count
  Weight,    ///< WEIGHT(set) > count
};

/// [issuers, verifier, auditor] Type name {{ constraints }}, or the same with PROOF [issuers].
struct Pattern {
  SourceSpan span{};
  bool is_proof = false;
  std::string proof_issuers{};  ///< What stands in a PROOF's brackets, with canonical spacing.
  std::optional<Name> issuer_field{};  ///< PROOF [field IN issuers]
  IssuerForm issuer_form = IssuerForm::One;
  bool any_of_set = false;  ///< `C == 1`
  std::optional<Name> issuers_name{};
  Expression issuers{};
  Expression count{};
  std::optional<Expression> verifier{};  ///< None: any; only for PUBLISHED.
  std::optional<Expression> auditor{};
  Name type{};
  std::optional<Name> name{};
  std::vector<Expression> constraints{};
};

struct TypeName {
  Name name{};  ///< Bool, Nat, Int, Set, a declared one, ...; "..": a range
  std::vector<TypeName> arguments{};
  std::vector<Expression> bounds{};  ///< Two, of a range.
  std::vector<Pattern> proof{};      ///< One, if this is `PROOF [issuers] name`.
  SourceSpan span{};
};

struct Parameter {
  TypeName type;
  Name name;
};

enum class StatementForm : std::uint8_t {
  Declare,  ///< Type name <- value
  Assign,   ///< name path <- value
  Publish,
  Output,
  Start,
  Stop,
  If,
  For,
  Forget,
  Call,  ///< name(values), of a procedure
};

/// `.field` or `[key]`, in the target of an assignment.
struct Selector {
  Name field{};
  std::vector<Expression> key{};  ///< One, or none for a field.
  SourceSpan span{};              ///< Of the target up to and including this selector.
};

struct Statement {
  StatementForm form = StatementForm::Assign;
  SourceSpan span{};
  Name name{};  ///< Variable, timer, output, loop variable.
  TypeName type{};
  std::vector<Selector> path{};        ///< Assign
  std::vector<Expression> key{};       ///< Start, Stop: at most one.
  std::vector<Expression> values{};    ///< Value, arguments, condition, set of FOR.
  std::vector<Pattern> patterns{};     ///< Publish: the head, then UNTIL; Forget: one.
  std::vector<Statement> body{};       ///< Of IF and FOR.
  std::vector<Statement> otherwise{};  ///< Of ELSE.
  std::int64_t after_min = 0;          ///< Start: nanoseconds; the unit, if there are `values`.
  std::int64_t after_max = 0;
};

struct Unless {
  SourceSpan span{};
  Pattern pattern{};
  std::string reason{};
};

enum class EventForm : std::uint8_t { None, Statement, Input, Timeout, Start, Recover, Condition };

struct Transition {
  SourceSpan span{};
  Name name{};  ///< Missing: named for its line.
  EventForm event = EventForm::None;
  Name event_name{};               ///< Input or timer.
  std::vector<Name> parameters{};  ///< Of an input, or the key of a timer.
  std::vector<Pattern> clauses{};
  std::vector<Unless> unless{};
  std::vector<Expression> guards{};
  std::optional<std::string> cpp{};
  SourceSpan cpp_span{};
  std::vector<Statement> body{};
};

struct Definition {
  Name name{};
  std::vector<Parameter> parameters{};
  Expression value{};
};

struct Variable {
  TypeName type{};
  Name name{};
  std::vector<Expression> first{};  ///< None or one.
  bool is_volatile = false;
};

/// FUNCTION, INPUT, OUTPUT.
struct Signature {
  TypeName result{};
  Name name{};
  std::vector<Parameter> parameters{};
};

struct Timer {
  Name name{};
  std::vector<TypeName> key{};  ///< None or one.
};

struct Procedure {
  SourceSpan span{};
  Name name{};
  std::vector<Parameter> parameters{};
  std::vector<Statement> body{};
};

struct RoleSource {
  SourceSpan span{};
  Name name{};
  Expression members{};
  bool implements_object = false;
  bool calls_object = false;
  std::vector<Definition> definitions{};
  std::vector<Variable> variables{};
  std::vector<Timer> timers{};
  std::vector<Signature> functions{};
  std::vector<Signature> inputs{};
  std::vector<Signature> outputs{};
  std::vector<Procedure> procedures{};
  std::vector<Transition> transitions{};
};

struct RecordSource {
  Name name{};
  std::vector<Parameter> fields{};
  std::vector<Name> key{};  ///< ISSUER among them.
  bool is_volatile = false;
  SourceSpan span{};
};

struct TypeSource {
  Name name{};
  std::vector<TypeName> alias{};  ///< One, or none for an enumeration.
  std::vector<Name> members{};
};

enum class PropertyForm : std::uint8_t { Invariant, LeadsTo, Sometimes };

struct PropertySource {
  PropertyForm form = PropertyForm::Invariant;
  Name name{};
  std::vector<Expression> parts{};  ///< Two of LEADSTO, else one.
  bool is_lemma = false;
  std::vector<Name> hints{};  ///< After USING.
};

struct AuditSource {
  Name name{};
  Name record{};
  std::vector<Name> key{};
};

/// One line of a TEST block.
struct TestLine {
  SourceSpan span{};
  std::string word{};                ///< "=": a constant or a type's values; else the keyword.
  Name name{};                       ///< What it is about.
  std::vector<Expression> values{};  ///< Value, bound, set.
};

struct TestSource {
  Name name{};
  std::vector<TestLine> lines{};
};

struct Import {
  Name file{};               ///< As written.
  std::uint32_t source = 0;  ///< The number of that file in spans; 0: it was not read.
};

/// The declarations of an imported file stand in the place of its first IMPORT.
struct Program {
  Name name{};
  std::vector<Import> imports{};
  std::vector<Variable> constants{};
  std::vector<Expression> assumptions{};
  std::vector<TypeSource> types{};
  std::vector<RecordSource> records{};
  std::vector<Definition> definitions{};
  std::vector<RoleSource> roles{};
  std::vector<PropertySource> properties{};
  std::vector<AuditSource> audits{};
  std::vector<TestSource> tests{};
};

}  // namespace parley::mommie::syntax
