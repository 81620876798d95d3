// SPDX-License-Identifier: Apache-2.0
//
// The inside of build_model(), for the model*.cc files only. model.cc declares the state and the
// properties, model_clients.cc runs procedures, model_outcomes.cc lists the outcomes of remote
// steps, model_objects.cc changes objects, model_deposed.cc lets former leaders answer pulls, and
// model_refines.cc checks linearizability.
#pragma once

#include "apps/lang/ado/model/model.h"
#include "apps/lang/ado/model/model_inline.h"

namespace parley::ado::model {

/// Closed: there is no branch, or an invoke has found it stale. Contested: another operation has
/// reached the object since the pull. Overtaken: another method has committed since the pull.
enum class Phase : std::uint8_t { Closed, Open, Contested, Overtaken };

/// The fields of a branch. `values` are the object's states after each uncommitted method, of which
/// the first `inherited` come from a doubtful branch. `tip` is the state after the branch. `last`
/// is the last invoked call, and `prior` the state that it was invoked on.
struct BranchField {
  enum : std::uint8_t { phase, values, inherited, tip, last, prior };
};
/// The fields of a call. `method` counts from 1, and the arguments of all methods follow.
struct CallField {
  enum : std::uint8_t { method, caller, arguments };
};
/// The fields of a deposed leader. `tip` is the state at the end of its log, and `calls` is the set
/// of (call, number of the copy) that it has logged since it was deposed.
struct DeposedField {
  enum : std::uint8_t { exists, tip, calls };
};

struct ObjectState {
  std::string name;  ///< Such as "rms[0]".
  std::uint32_t part = 0;
  std::uint32_t index = 0;  ///< In the part, if that is a list.
  const ObjectType* type = nullptr;
  Expr committed{};
  Type call_type{};
  /// The methods that can commit late. Unless there are none, `late` is a set of (call, number of
  /// the copy).
  Indices late_methods{};
  Expr late{};
  /// By client; empty if no procedure pulls. Otherwise, `doubtful` is the set of all prefixes of
  /// the `values` of branches whose push was Unknown.
  Exprs branches{};
  Expr doubtful{};
  std::optional<Expr> deposed{};  ///< Only if a procedure pulls, and a step may fail.
};

/// A procedure that some client calls.
struct Routine {
  const Procedure* procedure = nullptr;
  Flow flow;
  std::map<std::uint32_t, Expr> positions{};  ///< By step at which a client can wait.
  std::map<std::uint32_t, Expr> crashed{};    ///< The position of a client that crashed there.
  /// Has a field for each of `kept`, and then those for the requests of the steps.
  Type locals_type{};
  std::vector<std::uint32_t> kept{};  ///< The variables that are live at some step.
  std::map<std::uint32_t, std::size_t> first_request_field{};  ///< By step.
};

/// The calls that one client makes of one procedure.
struct Usage {
  const Routine* routine = nullptr;
  Exprs calls{};      ///< Their positions in the client's list.
  Exprs arguments{};  ///< Those of the client's current call.
  Expr locals{};
  std::size_t result_field = 0;  ///< In a linearization, if the procedure has a result.
};

struct ClientState {
  std::string name;
  std::size_t number = 0;
  Expr position{};
  Expr completed{};  ///< The number of calls that have ended.
  std::vector<Usage> usages{};
};

/// A client that waits at a step.
struct Site {
  const ClientState& client;
  const Usage& usage;
  std::uint32_t step = 0;
  const ObjectState* object = nullptr;  ///< Null for a local step.

  const Step& source() const { return usage.routine->procedure->steps[step]; }
  const Expr& branch() const { return object->branches[client.number]; }
};

/// One way in which a step can end.
struct StepOutcome {
  std::string title{};
  Exprs guards{};
  /// Makes it a failure, which spends one unit of FAIL unless `is_free` holds.
  bool fails = false;
  std::optional<Expr> is_free{};
  bool is_dependable = true;
  bool resumes = true;
  /// Writes the effect on the object. Returns the values that resume the procedure.
  std::function<Exprs(Code&)> effect{};
};

class Builder {
 public:
  /// `module` outlives it.
  Builder(const Module& module, std::size_t test, bool has_remarks);

  std::size_t sites_count() const;
  Model build();

 private:
  // model.cc
  Expr variable(const std::string& name, Expr first);
  Expr constant(const std::string& name, Expr value);
  Type enumeration(const std::string& name, std::vector<std::string> members);
  void declare_positions();
  void declare_locals(Routine& routine);
  void declare_object(std::uint32_t part, std::uint32_t index);
  void declare_client(const Test::Client& source);
  Expr observed(Expr expression) const;
  Expr clients_at(const Exprs& positions) const;
  Exprs view() const;
  void add_properties();
  void add_transition(Model::Action action, Exprs guards, const std::function<void(Code&)>& body);
  void remark(Code& code, Model::Remark::Kind kind, std::string text, Exprs values = {});
  static std::string call_pattern(const Signature& signature);

  // model_clients.cc
  void add_client(const ClientState& client);
  void add_start(const ClientState& client, const Usage& usage);
  void add_outcome(const Site& site, const StepOutcome& outcome);
  void add_crash(const Site& site);
  Exprs waits_at(const Site& site) const;
  Exprs request_of(const Site& site) const;
  Exprs arguments_of(const Site& site) const;
  void run(Code& code, const ClientState& client, const Usage& usage, std::uint32_t transition,
           const Exprs& values);
  void wait(Code& code, const Site& site, const Exprs& variables, Exprs request);
  void finish(Code& code, const ClientState& client, const Usage& usage, const Exprs* result);
  void leave(Code& code, const ClientState& client, const Usage& usage, Expr position);

  // model_outcomes.cc
  void add_outcomes(const Site& site);
  void add_call(const Site& site);
  void add_pull(const Site& site);
  void add_invoke(const Site& site);
  void add_push(const Site& site);
  void remark_call(Code& code, const Site& site);
  Exprs remarked(Code& code, Exprs result);
  Exprs answer(AnswerStatus status, Exprs result) const;
  Exprs no_result(const Site& site) const;
  Expr is_raced(const Site& site) const;
  void leave_in_doubt(Code& code, const Site& site);

  // model_objects.cc
  Applied apply(Code& code, const ObjectType& type, std::uint32_t method, const Expr& state,
                const Exprs& arguments);
  Expr call_record(const ObjectState& object, std::uint32_t method, const Exprs& arguments) const;
  Exprs arguments_in(const ObjectState& object, std::uint32_t method, const Expr& call) const;
  Expr phase(Phase value) const;
  Expr has_phase(const Expr& branch, Phase value) const;
  Expr is_alive(const Expr& branch) const;
  Expr overtaken(const Expr& branch) const;
  void contest(Code& code, const ObjectState& object);
  void commit(Code& code, const ObjectState& object, const Expr& state);
  Expr copies(Code& code, const ObjectState& object, const Expr& call) const;
  Expr late_calls(Code& code, const ObjectState& object, std::uint32_t method) const;
  void add_late_call(const ObjectState& object, std::uint32_t method);
  void add_late_branch(const ObjectState& object);

  // model_deposed.cc
  static std::vector<Site> sites_at(const ObjectState& object, const ClientState& client);
  void add_deposed_leader(const ObjectState& object);
  void add_lost_request(const Site& site);
  void add_deposition(const ObjectState& object, const std::string& detail, Exprs guards,
                      const std::function<Expr(Code&)>& state);
  void add_lost_call(const ObjectState& object, std::uint32_t method, const std::string& what,
                     Exprs guards, const std::function<Expr(Code&)>& candidates);
  void add_deposed_pulls(const Site& site);

  // model_refines.cc
  void declare_linearizations();
  Expr is_done(const Expr& linearization, const ClientState& client) const;
  Applied specified(Code& code, const Expr& linearization, const ClientState& client,
                    const Usage& usage);
  void extend(Code& code, const Expr& all, const Expr& linearization, const ClientState& client);
  void check_return(Code& code, const ClientState& client, const Usage& usage, const Exprs& result);
  void check_refusal(Code& code, const ClientState& client);

  const Module& module_;
  const Test& test_;
  const DApp& dapp_;
  bool has_remarks_;
  Model model_;
  Records records_{model_.program};
  std::map<std::uint32_t, Routine> routines_;  ///< By procedure.
  std::vector<ObjectState> objects_;
  std::vector<ClientState> clients_;
  Type phase_type_;
  Expr idle_;
  Exprs crashed_positions_;
  std::vector<Exprs> label_positions_;  ///< By label.
  Expr member_;
  Expr failures_;
  Expr crashes_;
  Expr linearizations_;
};

}  // namespace parley::ado::model
