// SPDX-License-Identifier: Apache-2.0
//
// A proof by induction begins in the initial state. It extends to any other state that satisfies
// all invariants and lemmas, so a change evaluates these on the state that it carries over.
#include <algorithm>

#include "apps/host/deployment/codes.h"
#include "apps/lang/module/assumptions/claim_evaluator.h"
#include "apps/lang/mommie/encode.h"
#include "apps/lang/mommie/succession.h"
#include "apps/text/comma_separated.h"
#include "core/loader/sha256.h"

namespace parley::proved {
namespace {

/// Subjects with equal assumptions share a paragraph.
std::vector<std::string> unchecked_paragraphs(const std::vector<const Subject*>& subjects) {
  std::vector<std::string> paragraphs;
  std::set<std::vector<std::string>> written{{}};
  for (const Subject* subject : subjects) {
    if (!written.insert(subject->unchecked).second) continue;
    std::vector<std::string> titles;
    for (const Subject* other : subjects) {
      if (other->unchecked == subject->unchecked) titles.push_back(other->title);
    }
    std::string& text = paragraphs.emplace_back("not checked: a proof of ");
    text.append(comma_separated(titles)).append(" assumes that");
    for (const std::string& line : subject->unchecked) text.append("\n  - ").append(line);
  }
  return paragraphs;
}

std::vector<mommie::Value> decode_role(const mommie::Program& program, std::uint32_t role,
                                       Reader& in) {
  std::vector<mommie::Value> values;
  for (const mommie::Variable& variable : program.roles[role].variables)
    values.push_back(mommie::decode(program, variable.type, in));
  return values;
}

/// The object's state record. Nullopt if the snapshot does not fit, and the initial one for null.
std::optional<mommie::Value> record_of_object(const ado::ObjectDefinition& object,
                                              const Bytes* snapshot) {
  Bytes state = to_bytes(object.snapshot_header());
  if (snapshot == nullptr) {
    StateWriter out{state};
    object.create_role(nullptr)->encode(out);
  } else if (Result<Bytes> converted = object.convert(*snapshot)) {
    state = std::move(*converted);
  } else {
    return std::nullopt;
  }
  Reader in{ByteView{state}.subspan(object.snapshot_header().size())};
  return in.finished(mommie::Value{decode_role(object.module().program, object.type().role, in)});
}

mommie::Succession::Roles roles_of_node(const Subject& program, PrincipalId node) {
  mommie::Evaluator evaluator{*program.program, program.constants};
  mommie::Succession::Roles roles;
  for (std::uint32_t role = 0; role < program.program->roles.size(); ++role) {
    const mommie::Expr& members = program.program->roles[role].members;
    if (evaluator.evaluate_alone(members).as_principals().contains(node))
      roles.emplace_back(role, role);
  }
  return roles;
}

std::optional<KnownState> state_of_node(const Subject& program, PrincipalId node, ByteView bytes) {
  KnownState state{.node = node};
  Reader in{bytes};
  for (const auto& [role, same] : roles_of_node(program, node))
    state.roles[role] = decode_role(*program.program, role, in);
  return in.finished(std::move(state));
}

Bytes initial_variables(const Subject& program, PrincipalId node) {
  mommie::Evaluator evaluator{*program.program, program.constants, nullptr, sha256};
  evaluator.become(node, nullptr);
  Bytes bytes;
  Writer out{bytes};
  for (const auto& [role, same] : roles_of_node(program, node)) {
    for (const mommie::Variable& variable : program.program->roles[role].variables) {
      mommie::encode(*program.program, variable.type,
                     evaluator.fitted(variable.type, evaluator.evaluate_alone(variable.first)),
                     out);
    }
  }
  return bytes;
}

/// What `program` makes of the variables that the node has in `running`. Nullopt if it cannot.
std::optional<KnownState> state_under(const Subject& program, const Subject& running,
                                      PrincipalId node, ByteView variables) {
  if (&program == &running) return state_of_node(program, node, variables);
  const mommie::Succession succession{*running.program, *program.program};
  const mommie::Succession::Roles roles = roles_of_node(program, node);
  if (roles != roles_of_node(running, node) || !succession.obstacle_of_program().empty())
    return std::nullopt;
  return state_of_node(
      program, node,
      succession.carry_variables(roles, variables, initial_variables(program, node)));
}

}  // namespace

class ChangeReview {
 public:
  ChangeReview(const FileAssumptions& wanted, const ProofAssumptions::Running& running)
      : wanted_(wanted), running_(running) {}

  ProofAssumptions::Review run() {
    for (const Diagnostic& violation : wanted_.violations_) review_violation(violation);
    std::vector<const Subject*> changed;
    for (const Subject& subject : wanted_.subjects_) {
      if (subject.unchecked.empty() || !has_changed(subject)) continue;
      changed.push_back(&subject);
      if (!carries_state(subject)) continue;
      warn_of_limits(subject);
      review_state(subject, false);
    }
    std::ranges::move(unchecked_paragraphs(changed), std::back_inserter(review_.warnings));
    return std::move(review_);
  }

  ProofAssumptions::Review run_on(const std::set<std::string>& names, bool is_upgraded) {
    may_have_calls_ = false;
    for (const Subject& subject : wanted_.subjects_) {
      if (names.contains(subject.name) && needs_review(subject)) review_state(subject, is_upgraded);
    }
    return std::move(review_);
  }

  bool needs_review(const Subject& subject) const {
    return !subject.claims.empty() && has_changed(subject) && carries_state(subject);
  }

 private:
  static const Subject* find(const ProofAssumptions* file, Subject::Kind kind,
                             const std::string& name) {
    if (file == nullptr) return nullptr;
    for (const Subject& each : dynamic_cast<const FileAssumptions&>(*file).subjects_) {
      if (each.kind == kind && each.name == name) return &each;
    }
    return nullptr;
  }

  /// Null if the subject starts empty.
  const Subject* earlier(Subject::Kind kind, const std::string& name) const {
    return find(running_.origin(name), kind, name);
  }

  bool has_changed(const Subject& subject) const {
    const Subject* const was = earlier(subject.kind, subject.name);
    if (was == nullptr || was->digest != subject.digest || was->unchecked != subject.unchecked)
      return true;
    return subject.kind == Subject::Kind::DApp && !has_running_parts(subject);
  }

  /// Whether each part keeps its state, and now runs the version that the new file gives it.
  bool has_running_parts(const Subject& subject) const {
    const auto runs = [&](const std::string& object) {
      const Subject* const was = earlier(Subject::Kind::Object, object);
      return was != nullptr && was->digest == find(&wanted_, Subject::Kind::Object, object)->digest;
    };
    return std::ranges::all_of(subject.parts, [&](const Subject::Part& part) {
      return std::ranges::all_of(part.objects, runs);
    });
  }

  bool is_carried(const std::string& object) const {
    return earlier(Subject::Kind::Object, object) != nullptr;
  }

  bool keeps_all_parts(const Subject& subject) const {
    return std::ranges::all_of(subject.parts, [&](const Subject::Part& part) {
      return std::ranges::all_of(part.objects, std::bind_front(&ChangeReview::is_carried, this));
    });
  }

  void review_violation(const Diagnostic& violation) {
    const bool is_known =
        running_.file != nullptr &&
        std::ranges::contains(running_.file->violations(), violation.message, &Diagnostic::message);
    (is_known || violation.code != codes::proof_does_not_apply ? review_.warnings
                                                               : review_.refusals)
        .push_back("no proof applies to " + violation.message + " (" + violation.code + "); " +
                   comma_separated(violation.help));
  }

  /// Each object is read once, so that the old and the new version are evaluated on the same state.
  const std::optional<Bytes>& snapshot_of(const std::string& object) {
    const auto [found, is_new] = snapshots_.try_emplace(object);
    if (is_new) found->second = running_.state(object);
    return found->second;
  }

  /// The parts with no call in progress. `missing` gets the object without which there is none.
  std::optional<KnownState> state_of_parts(const Subject& subject, const ProofAssumptions& file,
                                           std::string& missing) {
    KnownState state;
    for (const Subject::Part& part : subject.parts) {
      mommie::Value::List records;
      for (const std::string& object : part.objects) {
        missing = object;
        const Bytes* snapshot = nullptr;
        if (is_carried(object)) {
          const std::optional<Bytes>& taken = snapshot_of(object);
          if (!taken) return std::nullopt;
          snapshot = &*taken;
        }
        std::optional<mommie::Value> record =
            record_of_object(*find(&file, Subject::Kind::Object, object)->definition, snapshot);
        if (!record) return std::nullopt;
        records.push_back(*std::move(record));
      }
      state.view.push_back(part.is_list ? mommie::Value{records} : records.front());
    }
    state.view.resize(state.view.size() + subject.client_sets_count,
                      mommie::Value{mommie::Value::List{}});
    return state;
  }

  /// A backend has no parts, and starts in its initial state.
  bool carries_state(const Subject& subject) const {
    if (subject.kind == Subject::Kind::Program)
      return earlier(subject.kind, subject.name) != nullptr;
    return std::ranges::any_of(subject.parts, [&](const Subject::Part& part) {
      return std::ranges::any_of(part.objects, std::bind_front(&ChangeReview::is_carried, this));
    });
  }

  void warn_of_limits(const Subject& subject) {
    if (subject.refines) {
      review_.warnings.push_back("not checked: whether the stored state of " + subject.title +
                                 " stands for a state of the ADO that it REFINES");
    }
    if (subject.kind != Subject::Kind::Program) return;
    review_.warnings.push_back(
        "not checked: what the invariants of " + subject.title +
        " say about several nodes, statements or steps; `plan` checks only the variables that "
        "this node has now, and `apply` those of each running node");
  }

  void review_state(const Subject& subject, bool is_upgraded) {
    if (subject.claims.empty()) return;
    subject.kind == Subject::Kind::Program ? review_program(subject, is_upgraded)
                                           : review_parts(subject);
  }

  void review_parts(const Subject& subject) {
    std::string missing;
    std::optional<KnownState> state = state_of_parts(subject, wanted_, missing);
    if (!state) {
      return review_.warnings.push_back(
          "not checked: the stored state of " + subject.title +
          ", because this node has no replica of object '" + missing +
          "' that it can read and that has at most 256 MiB; `apply` checks it on every node that "
          "has all the replicas it needs");
    }
    const ProofAssumptions* const file = running_.origin(subject.name);
    const Subject* const was = earlier(subject.kind, subject.name);
    std::optional<KnownState> before;
    if (was != nullptr && keeps_all_parts(*was)) before = state_of_parts(*was, *file, missing);
    const std::vector<std::string> open =
        evaluate(subject, *std::move(state), was, std::move(before));
    if (!open.empty()) {
      review_.warnings.push_back("not checked: " + comma_separated(open) +
                                 " on the stored state of " + subject.title +
                                 ", because that takes too long");
    }
  }

  void review_program(const Subject& subject, bool is_upgraded) {
    const Subject* const was = earlier(subject.kind, subject.name);
    const Subject& running = is_upgraded ? subject : *was;
    const std::optional<Bytes> stored = running_.state(subject.name);
    Reader in{stored ? ByteView{*stored} : ByteView{}};
    const PrincipalId node{static_cast<std::uint32_t>(in.varint())};
    const ByteView variables = in.rest();
    std::optional<KnownState> before;
    std::optional<KnownState> state;
    if (in.ok() && state_of_node(running, node, variables)) {
      before = state_under(*was, running, node, variables);
      state = state_under(subject, running, node, variables);
    }
    if (!state) {
      return review_.warnings.push_back("not checked: the stored state of " + subject.title +
                                        ", because this node has none that it carries over");
    }
    evaluate(subject, *std::move(state), was, std::move(before));
  }

  /// Returns the claims that stay undecided. A claim that the running version violates too is no
  /// reason to refuse, because the change may be its repair. `before` is that version's state.
  std::vector<std::string> evaluate(const Subject& subject, KnownState state, const Subject* was,
                                    std::optional<KnownState> before) {
    const bool has_doubt = may_have_calls_ && subject.kind == Subject::Kind::DApp;
    std::vector<std::string> open;
    std::vector<std::string> violated;
    ClaimEvaluator wanted{*subject.program, subject.constants, std::move(state)};
    for (const Claim& claim : subject.claims) {
      const Outcome outcome = wanted.evaluate(claim);
      if (outcome != Outcome::Holds)
        (outcome == Outcome::Unknown ? open : violated).push_back(claim.title);
    }
    if (before && !violated.empty() && !was->claims.empty()) {
      ClaimEvaluator running{*was->program, was->constants, *std::move(before)};
      for (const Claim& claim : was->claims) {
        const auto found = std::ranges::find(violated, claim.title);
        if (found == violated.end() || running.evaluate(claim) != Outcome::Violated) continue;
        violated.erase(found);
        review_.warnings.push_back("the stored state of " + subject.title + " already violates " +
                                   claim.title + ", so no proof applies to it" +
                                   (has_doubt ? ", unless a call in progress is the cause" : ""));
      }
    }
    if (violated.empty()) return open;
    review_.refusals.push_back(
        "the stored state of " + subject.title + " would violate " + comma_separated(violated) +
        "; correct the edit, or change the state first" +
        (has_doubt ? ". If calls were in progress, repeat the command after they have ended" : ""));
    return open;
  }

  const FileAssumptions& wanted_;
  const ProofAssumptions::Running& running_;
  std::map<std::string, std::optional<Bytes>> snapshots_;
  bool may_have_calls_ = true;  ///< In progress, which can make the parts of a DApp look wrong.
  ProofAssumptions::Review review_;
};

std::vector<std::string> FileAssumptions::unchecked() const {
  std::vector<const Subject*> all;
  all.reserve(subjects_.size());
  for (const Subject& subject : subjects_) all.push_back(&subject);
  return unchecked_paragraphs(all);
}

ProofAssumptions::Review FileAssumptions::review(const Running& running) const {
  return ChangeReview{*this, running}.run();
}

ProofAssumptions::Review FileAssumptions::review_states(const Running& running,
                                                        const std::set<std::string>& names,
                                                        bool is_upgraded) const {
  return ChangeReview{*this, running}.run_on(names, is_upgraded);
}

std::set<std::string> FileAssumptions::changed_instances(const Running& running) const {
  const ChangeReview change{*this, running};
  std::set<std::string> names;
  for (const Subject& subject : subjects_) {
    if (change.needs_review(subject)) names.insert(subject.name);
  }
  return names;
}

}  // namespace parley::proved
