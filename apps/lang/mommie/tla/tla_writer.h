// SPDX-License-Identifier: Apache-2.0
//
// The inside of to_tla(): turns each kind of node into a term. For the tla*.cc files only.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "apps/lang/mommie/front/analyze.h"
#include "apps/lang/mommie/ir.h"
#include "apps/lang/mommie/tla/tla.h"
#include "apps/lang/mommie/tla/tla_names.h"
#include "apps/lang/mommie/tla/tla_needs.h"
#include "apps/lang/mommie/trigger_order.h"
#include "apps/lang/tla/tla_vocabulary.h"

namespace parley::mommie {

inline constexpr std::size_t columns = 100;

/// What a value has become: in full, and with @ for what it was before the step.
struct Changed {
  Term value{};
  Term from_old{};
};

/// What is put into a set: single members, and all of other sets.
struct Additions {
  Terms members{};
  Terms sets{};

  bool empty() const { return members.empty() && sets.empty(); }
  Term set() const;
};

struct ChangedTimers {
  Changed now{};
  std::string stopped{};  ///< By the last change, before which they were `before`.
  Changed before{};
};

/// What a body has done so far.
struct Changes {
  std::map<std::uint32_t, Changed> variables{};
  std::map<std::uint32_t, std::string> definitions{};  ///< What they are called as it is now.
  std::optional<ChangedTimers> timers{};
  std::map<std::uint32_t, Additions> published{};  ///< By record: statements.
  Additions happened{};
  std::map<std::string, Additions>
      logged{};           ///< By variable: `forgotten`, `publications`, `audited`.
  Additions evaluated{};  ///< HasValue() of values that no variable would depend on.
};

/// A name that the rest of an action or expression may use.
struct Head {
  std::string name;
  Term value{};
  bool exists = false;  ///< `\E name \in value :`, else `LET name == value IN`.
};

/// What names mean where an expression stands.
struct Place {
  std::uint32_t role = nowhere;
  Term self{"self"};
  std::string arriving{"pool"};        ///< The statements that a node's clauses look at.
  Terms slots{};                       ///< Of the frame.
  std::set<std::string> names{};       ///< Those that are bound here.
  const Terms* principals = nullptr;   ///< Of the TEST.
  Changes* changes = nullptr;          ///< In a body.
  std::vector<Head>* heads = nullptr;  ///< In a body.
  Terms branch{};                      ///< In a body: the conditions of the IFs around.
  bool durable = false;                ///< In a body: whether its transition is.
  bool ignores_known = false;          ///< Patterns look at `arriving` for every type.
  /// In a body: the chosen results of EXTERNAL calls, by the call's place in the source.
  /// Inlined calls share a place, so each statement replaces the results that it needs.
  std::map<SourcePlace, Term> results{};
  /// Slots whose values are members of a constant, each with that constant.
  std::set<std::pair<std::uint32_t, std::uint32_t>> drawn_from{};
  const Frame* frame = nullptr;
  /// The digest types whose recursive rank operators are being defined, with their names.
  std::vector<std::pair<Type, std::string>> ranks{};
  const std::vector<Statement>* body = nullptr;  ///< In a body: all of it.
  std::uint32_t changing = nowhere;              ///< The variable that may be written as @.
};

/// A FOR whose rounds depend on each other.
struct Rounds {
  std::set<std::uint32_t> variables{};
  std::string name{};   ///< Of the member that a round is about.
  std::string after{};  ///< What the round before left.
  Term items{};         ///< A sequence.
  bool choose = false;  ///< There is a CHOOSE: a round leaves any of a set.
  bool timers = false;
  std::map<std::uint32_t, Term> locals{};  ///< By slot: what a round leaves in an outer local.
};

/// A pattern as bound names and conditions.
struct PatternTerms {
  std::vector<Head> heads{};
  Terms conditions{};
  Terms identity{};  ///< What tells its matches apart.
};

/// What a transition waits for.
struct Trigger {
  Terms of_state{};  ///< Conditions without the names below.
  std::vector<Head> heads{};
  Terms conditions{};
  Terms identity{};  ///< What `fired` keeps.
};

class TlaWriter {
 public:
  /// `way` may be null; outlives the writer.
  TlaWriter(const Program& program, std::string_view source, const TlaWay* way);

  std::vector<TlaFile> files();
  TlaLibrary as_library(const std::string& module);

 private:
  // The module.
  TlaFile specification();
  std::string constants();
  std::string assumptions();
  std::string variables() const;
  std::string nodes();
  std::string definitions();
  std::string definition(const Definition& source, const std::string& name, std::uint32_t role,
                         bool reads_node);
  std::string property(std::uint32_t number);
  std::string parts_of(std::uint32_t number, const std::vector<std::string>& names);
  std::string audit(std::uint32_t number);
  std::string in_range();
  std::string defined(const std::string& head, const Term& value) const;
  std::string place_of(const SourceSpan& span) const;
  Term members(std::uint32_t role);

  // Steps.
  std::string initially();
  std::string ready();
  std::string deliveries();
  std::string crash();
  std::string step(const std::string& name, const Terms& conjuncts, bool hears = false) const;
  /// Whether what it waits for need not arrive.
  bool hears(const Transition& transition) const;
  bool deliveries_hear() const;
  std::string next();

  // Delivery.
  void forget(const Statement& statement, Place& place);
  Term is_forgotten(std::uint32_t number, const Term& said, const Term& bounds);
  Term unforgotten(std::uint32_t number, const Term& statements, Place& place);
  NamedTerms known_changes(const Transition& transition,
                           const std::map<std::uint32_t, Term>& published, Place& place);
  void note_publication(const Statement& statement, const Term& said, Place& place);
  std::string publication_ends();
  Terms certain_to_arrive(std::uint32_t number);
  Term faulty() const;
  std::string sincere();

  // Statements of Byzantine nodes.
  std::string forged();
  Term forged_records(std::uint32_t number, Place& place);
  Term forged_values(const Type& type, bool all_bytes, std::uint32_t enclosing, Place& place);
  Term forged_proofs(const Type& type, const Term& records, Place& place);
  Term genuine(const Term& all, const Type& type, Place& place);
  Terms digests(Place& place);
  Term published_values(const Type& type, Place& place);
  void add_parts(const Term& all, const Type& whole, const TypeTest& is_part, Place& place,
                 Terms& found);

  // Statements inside of statements (tla_proofs.cc).
  std::string proofs();
  /// Whether the record's issuers in `statements`, with the Byzantine nodes, satisfy the PROOF
  /// type.
  Term is_proved(std::uint32_t proof, const Term& record, const Term& statements);
  Term proof_issuers(const ProofType& proof, Place& place);
  Term may_sign(const ProofType& proof, Place& place);
  Term carried_records(std::uint32_t number, const Carrier& carrier, const Term& outer,
                       Place& place);
  std::string deliverable();
  Term certainly_shown(std::uint32_t number);
  /// Those of the statements that the model delivers to `self` (heard_issuers).
  Term heard(std::uint32_t number, const Term& statements);
  /// What Next passes to the actions as the statements that may arrive at a node.
  std::string all_arriving(const std::string& node) const {
    return needs_.carries ? "Deliverable(" + node + ')' : "pool";
  }

  // Results of EXTERNAL functions.
  Term results(const Test& test, const Type& type, std::uint32_t enclosing = nowhere);
  void choose_results(const Statement& statement, Place& place);
  void choose_results(const Pattern& pattern, const std::vector<Head>& around, Place& place);
  void choose_results(const Expr& whole, std::vector<Head> around, Place& place);

  // TESTs.
  struct Questions {
    std::string invariants{};
    std::string promises{};
    std::string definitions{};
  };
  Questions questions(Place& place);
  std::vector<TlaFile> instance(const Test& test);
  std::vector<TlaFile> way(const Test& test, const std::string& module,
                           const std::string& constants, Place& place);
  using Named = std::map<std::string, std::string, std::less<>>;
  std::string step_taken(const std::string& line, const Named& members) const;
  Term enumerated(const Term& value, const Type& type, Place& place);
  NamedTerms given(const Test& test, Place& place);
  NamedTerms given_values(const Test& test, Place& place);
  Term budget(const Test& test, Place& place);
  Term symmetry(const Test& test, Place& place);
  Term least(const Type& type);
  bool has_budget() const {
    return needs_.events || needs_.timers || needs_.crashes || needs_.lies || needs_.stops;
  }

  // Transitions.
  std::string action(std::uint32_t role, std::uint32_t number);
  Trigger trigger(const Transition& transition, std::uint32_t number, Place& place);
  void event(const Transition& transition, Place& place, Trigger& trigger);
  void clause(const TriggerOrder::Part& part, bool in_order, Place& place, Trigger& trigger);
  Terms effects(const Transition& transition, const Terms& identity, Place& place);
  Term unchanged(const std::set<std::string>& changed) const;

  // Bodies.
  void block(const std::vector<Statement>& statements, Place& place);
  void statement(const Statement& statement, Place& place);
  void assign(const Statement& statement, Place& place);
  void publish(const Statement& statement, Place& place);
  void branch(const Statement& statement, Place& place);
  void loop(const Statement& statement, Place& place);
  void name_read(const Statement& statement, Place& place);
  void merge(const Term& condition, const Changes& yes, const Changes& no, Place& place);
  void fold(const Rounds& rounds, const Changes& inner, const std::vector<Head>& heads,
            Place& place);
  ChangedTimers timers(const Place& place) const;
  /// A member of `timers`: the name, or a tuple of name and key if some timer has keys.
  Term timer_term(std::uint32_t role, std::uint32_t timer, const std::optional<Term>& key) const;
  void set_timer(std::uint32_t timer, const std::optional<Term>& key, bool runs, Place& place);
  void start_or_stop(const Statement& statement, Place& place);
  void declare(const Statement& statement, Place& place);
  /// Effect: the local has this value from now on, under a new name.
  void update(std::uint32_t slot, const Term& value, Place& place);
  Term chosen(const Expr& choice, const std::string& name, Place& place);

  // Patterns.
  /// `in_action`: its conditions become conjuncts of an action.
  PatternTerms pattern(const Pattern& pattern, Place& place, bool in_action = false);
  void quorum(const Pattern& pattern, const Term& vouching, PatternTerms& result, Place& place);
  PatternTerms agreeing(const Pattern& pattern, const Term& said, Place& place, bool in_action);
  Term any_match(const Pattern& pattern, const std::vector<Head>& heads,
                 const Term& condition) const;
  Term statements(const Pattern& pattern, Place& place);
  Term exists(const Pattern& pattern, Place& place);
  Term records(const Pattern& pattern, Place& place);

  // Expressions.
  Term expression(const Expr& expression, Place& place);
  Terms expressions(const std::vector<Expr>& list, Place& place);
  Term of_record(const Expr& expression, Place& place);
  Term logical(const Expr& expression, Place& place);
  Term literal(const Expr& expression, const Place& place);
  Term operation(const Expr& expression, Place& place);
  Term of_node(const Expr& expression, Place& place);
  Term variable(const Expr& expression, Place& place);
  void name_changed(std::uint32_t variable, Place& place);
  Term definition(const Expr& expression, Place& place);
  Term definition(const Expr& expression, Terms arguments, Place& place);
  bool is_changed(const Definition& definition, const Place& place) const;
  Term quantifier(const Expr& expression, Place& place);
  Term quantifier_in_order(const Expr& expression, Place& place);
  Term comprehension(const Expr& expression, Place& place, std::size_t binder);
  Term position(const Expr& from_zero, Place& place);
  Term element(const Expr& expression, Place& place);
  Term collection(const Expr& expression, Place& place);
  Term put(const Expr& expression, Place& place);
  Term chain(const Expr& expression, Place& place);

  Term happened(const Expr& expression, Place& place);
  Term ordered(const Expr& set, Place& place);
  /// All there are of a type.
  /// `enclosing` is the record of which it is a field.
  Term values(const Type& type, std::uint32_t enclosing = nowhere);
  /// The same for a test that lists none; nullopt if the type is infinite.
  std::optional<Term> usual_values(const Type& type, std::uint32_t enclosing = nowhere);

  // Expressions that may be undefined (tla_strict.cc).
  bool is_partial(const Expr& expression) const;
  /// A condition as a conjunct of an action.
  Term guard(const Expr& condition, Place& place);
  /// `result`, which is undefined if one of the values is.
  Term after_evaluating(const Terms& values, const Term& result);
  /// The terms of those expressions that may be undefined.
  Terms partial_ones(const std::vector<Expr>& list, const Terms& terms) const;
  Term eagerly(const Term& collection, bool is_partial);
  /// Makes the step of a body fail if the value is undefined.
  void must_have_value(const Term& value, Place& place);
  void must_have_value(const Expr& value, Place& place);
  static Term numbers_of(const Type& type);
  Term is_in_range(const Term& value, const Type& type, Place& place);
  /// The value, which is undefined outside of the type's ranges.
  Term checked(const Term& value, const Type& type, Place& place);
  /// The same, without a check if the value cannot be outside.
  Term fitted(const Expr& value, const Type& type, Place& place);
  /// The members of a set as a sequence, in the canonical order of values.
  Term ordered(const Term& set, const Type& member, Place& place);
  /// A sequence of numbers that sorts as the value does.
  Term rank(const Term& value, const Type& type, Place& place);
  Term rank_of_chain(const Term& digest, const Type& type, Place& place);
  std::string all_texts() const;

  Place place(const Frame& frame, std::uint32_t role);
  /// The value must fit `type`.
  Term alone(const Expr& expression, std::uint32_t role = nowhere, const Type& type = {});
  /// A name like the wanted one that is free here, and no more from now on.
  std::string bind(std::string_view wanted, Place& place) const;
  std::string bind_new(std::string name, Place& place) const;
  /// The operator of that name is defined in the module.
  std::string uses(const char* name) {
    operators_.insert(name);
    return name;
  }
  Term node_variable(std::uint32_t role, std::uint32_t variable, const Term& node) const;

  const Program& program_;
  std::string source_;
  const TlaWay* way_;
  TlaNames names_;
  TlaNeeds needs_;
  std::set<std::string> operators_;
  std::set<std::string> texts_{""};    ///< The literals of type Bytes.
  std::set<std::string> outer_names_;  ///< Local names around an expression that stands alone.
  /// Quantifiers of invariants: the test fails whether they are false or undefined.
  std::set<const Expr*> asserted_;
  std::vector<std::pair<Type, std::string>> value_sets_;  ///< Constants that the TESTs give.
  std::vector<std::vector<bool>> reads_node_;             ///< Definitions that depend on who looks.
  std::vector<std::string> state_;                        ///< The variables.
};

/// What is added under names: `\E` means that it is added for each value of the name.
Term added_under(std::vector<Head> heads, const Additions& additions);

/// Whether the expression is a call of an EXTERNAL function whose result the model chooses.
bool is_chosen_call(const Expr& expression);
/// Whether the expression contains such a call.
bool chooses_result(const Expr& expression);

/// Where terms are made of heads: innermost the value, as a value.
Term under(const std::vector<Head>& heads, const Term& value);

}  // namespace parley::mommie
