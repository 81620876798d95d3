// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/dataflow.h"
#include "apps/lang/properties/trends.h"

namespace parley::properties {
namespace {

/// Whether an update gives an undefined property a value.
bool defines(UpdateOp op) {
  const bool needs_one = op == UpdateOp::Remove || op == UpdateOp::Intersect ||
                         op == UpdateOp::Without || op == UpdateOp::Minus || op == UpdateOp::Times;
  return !needs_one;
}

class WriterCheck {
 public:
  WriterCheck(const Protocol& protocol, Findings& findings)
      : protocol_(protocol),
        findings_(findings),
        defined_(protocol.properties.size()),
        by_candidates_(protocol.properties.size()),
        rules_(protocol.properties.size()),
        updates_(protocol.properties.size()) {}

  void run() {
    collect();
    for (const Rule& rule : protocol_.rules) reads(rule.value, rule.kinds);
    for (const Condition& condition : protocol_.conditions) {
      reads(condition.value, condition.kinds);
      reachable(condition);
    }
    for (std::uint32_t property = 0; property < rules_.size(); ++property) agree(property);
  }

 private:
  void collect() {
    for (std::uint32_t i = 0; i < protocol_.properties.size(); ++i) {
      if (protocol_.properties[i].first) define(i, component_only, true);
    }
    for_each_update(protocol_, [&](const Binding&, const Action& action) {
      updates_[action.index].push_back(&action);
      if (defines(action.op)) define(action.index, component_only, true);
    });
    for (const Rule& rule : protocol_.rules) {
      rules_[rule.property].push_back(&rule);
      if (defines(rule.op)) define(rule.property, rule.kinds, !rule.strict);
    }
  }

  void define(std::uint32_t property, Kinds kinds, bool by_candidates) {
    defined_[property] = defined_[property] | kinds;
    if (by_candidates) by_candidates_[property] = by_candidates_[property] | kinds;
  }

  /// Reads at entities where nothing writes.
  void reads(const Expr& expr, Kinds kinds) {
    for_each_expr(expr, [&](const Expr& one) {
      if (one.op == Op::Property) return expect_defined(one.index, kinds, one.span);
      if (one.op != Op::Flow) return;
      const Flow& flow = protocol_.flows[one.index];
      if (flow.kind == FlowKind::Children) {
        expect_defined(flow.property, with_parent, one.span);
      } else if (flow.kind != FlowKind::Parent) {
        expect_defined(flow.property, kinds, one.span);
      } else if (!flow.erase || (defined_[flow.property] & with_members).bits == 0) {
        expect_defined(flow.property, with_members, one.span);
      }
    });
  }

  void expect_defined(std::uint32_t property, Kinds kinds, const SourceSpan& span) {
    const Kinds missing{static_cast<std::uint8_t>(kinds.bits & ~defined_[property].bits)};
    if (missing.bits == 0) return;
    const Property& read = protocol_.properties[property];
    findings_
        .error("P0310", span, "'" + read.name + "' never has a value at " + kinds_text(missing))
        .relate(read.span, "declared here")
        .suggest(missing.has(EntityKind::Component) ? "assign it in a binding or a rule"
                 : missing == root_only
                     ? "'global." + read.name + " := ...' would give it one"
                     : "propagate it with a rule that reads children(...) or parent");
  }

  /// Candidates do not run [strict] rules, and could wait for ever.
  void reachable(const Condition& condition) {
    for_each_expr(condition.value, [&](const Expr& one) {
      if (one.op != Op::Property) return;
      const Kinds defined = defined_[one.index] & condition.kinds;
      if (within(defined, by_candidates_[one.index])) return;
      findings_.error("P0601", one.span,
                      "'" + protocol_.properties[one.index].name +
                          "' has no value at candidates: only [strict] rules write it");
    });
  }

  /// Whether two writers could each undo what the other did.
  void agree(std::uint32_t property) {
    for (const EntityKind kind : each_kind) {
      std::vector<const Rule*> here;
      for (const Rule* rule : rules_[property]) {
        if (rule->kinds.has(kind)) here.push_back(rule);
      }
      single_assignment(property, here);
      one_operator(property, here, kind);
    }
  }

  static bool is_plain(const Rule& rule) {
    const bool conditional = rule.value.op == Op::If;
    return rule.op == UpdateOp::Assign && !rule.once && !rule.bootstrap && !conditional;
  }
  bool takes(const Rule& rule) const {
    bool found = false;
    for_each_expr(rule.value, [&](const Expr& one) {
      found = found || (one.op == Op::Flow && protocol_.flows[one.index].erase);
    });
    return found;
  }

  void single_assignment(std::uint32_t property, const std::vector<const Rule*>& rules) {
    const Rule* first = nullptr;
    for (const Rule* rule : rules) {
      const bool merges = takes(*rule);
      if (!is_plain(*rule) && !merges) continue;
      if (first == nullptr) {
        first = rule;
        continue;
      }
      const std::string message = "expected one assignment to '" +
                                  protocol_.properties[property].name + "' at " +
                                  kinds_text(rule->kinds & first->kinds) + ", found two";
      if (merges || takes(*first)) {
        findings_.warning("P0230", rule->span, message)
            .relate(first->span, "the other assignment")
            .note("the elements that [erase] takes are merged into the other assignment's value");
      } else {
        findings_.error("P0230", rule->span, message).relate(first->span, "the other assignment");
      }
    }
  }

  /// Assignments settle first, then what increases, then what decreases: an element that was
  /// retired once does not return.
  void one_operator(std::uint32_t property, const std::vector<const Rule*>& rules,
                    EntityKind kind) {
    const Rule* assigns = nullptr;
    const Rule* increases = nullptr;
    for (const Rule* rule : rules) {
      if (is_plain(*rule)) assigns = rule;
    }
    for (const Rule* rule : rules) {
      if (direction_of(rule->op) != Direction::Increases || rule->bootstrap || takes(*rule))
        continue;
      if (assigns != nullptr) mixed(property, rule->span, assigns->span, "an assignment undoes");
      if (increases != nullptr && increases->op != rule->op) {
        mixed(property, rule->span, increases->span, "another operator conflicts with");
      }
      increases = rule;
    }
    if (kind != EntityKind::Component || assigns == nullptr) return;
    for (const Action* action : updates_[property]) {
      if (direction_of(action->op) == Direction::Replaces) continue;
      mixed(property, assigns->span, action->span, "this assignment undoes");
    }
  }

  void mixed(std::uint32_t property, const SourceSpan& place, const SourceSpan& other,
             const std::string& how) {
    findings_
        .error("P0231", place,
               how + " the accumulation in '" + protocol_.properties[property].name + "'")
        .relate(other, "the other update")
        .suggest("use a separate property for one of the updates");
  }

  const Protocol& protocol_;
  Findings& findings_;
  std::vector<Kinds> defined_;
  std::vector<Kinds> by_candidates_;
  std::vector<std::vector<const Rule*>> rules_;
  std::vector<std::vector<const Action*>> updates_;
};

}  // namespace

void check_writers(const Protocol& protocol, Findings& findings) {
  WriterCheck{protocol, findings}.run();
}

}  // namespace parley::properties
