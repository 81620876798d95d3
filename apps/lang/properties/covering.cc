// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/covering.h"

#include <algorithm>
#include <set>

#include "apps/lang/properties/dataflow.h"
#include "apps/lang/properties/fingerprint.h"

namespace parley::properties {
namespace {

class Covering {
 public:
  Covering(const Protocol& offered, const Protocol& required)
      : offered_(offered), required_(required) {
    find_all(&Protocol::callbacks, "callback");
    find_all(&Protocol::upcalls, "method");
    added(&Protocol::properties, "property");  // Their order is that of independent stages.
    find_all(&Protocol::conditions, "condition");
    for (const Rule* rule : added(&Protocol::rules, "rule")) {
      check_update(rule->property, rule->span);
      check(rule->value);
    }
    for (const Binding* binding : added(&Protocol::bindings, "binding")) check(binding->body);
    // What is added makes the rules run more often.
    const auto restless = std::ranges::find_if(required.rules, counts_its_runs);
    if (shortfall_ || restless == required.rules.end()) return;
    shortfall_ = {.is_in_required = true,
                  .label = {restless->span, "this depends on how often the rules run (P0511)"}};
  }
  const std::optional<Shortfall>& shortfall() const { return shortfall_; }

 private:
  template <class Part>
  using Parts = std::vector<Part> Protocol::*;

  template <class Part>
  void find_all(Parts<Part> parts, const std::string& kind) {
    std::set<std::uint64_t> there;
    for (const Part& part : offered_.*parts) there.insert(fingerprint_of(part, offered_));
    for (const Part& part : required_.*parts) {
      if (!there.contains(fingerprint_of(part, required_))) lacks(part.span, kind);
    }
  }

  /// Those that are not required. The others must be in their order, which can decide what they do.
  template <class Part>
  std::vector<const Part*> added(Parts<Part> parts, const std::string& kind) {
    find_all(parts, kind);
    std::vector<const Part*> others;
    auto next = (required_.*parts).begin();
    const auto end = (required_.*parts).end();
    for (const Part& part : offered_.*parts) {
      if (next != end && fingerprint_of(part, offered_) == fingerprint_of(*next, required_)) {
        ++next;
      } else {
        others.push_back(&part);
      }
    }
    if (next != end) lacks(next->span, kind + " after the preceding ones");
    return others;
  }

  template <class Part>
  void check(const std::vector<Part>& parts) {
    for (const Part& part : parts) check(part);
  }
  void check(const Action& action) {
    if (action.kind == ActionKind::Update) check_update(action.index, action.span);
    if (action.kind == ActionKind::Call || action.kind == ActionKind::CallEach) {
      check_call(action.index, action.span);
    }
    check(action.indexes);
    check(action.values);
    check(action.body);
    check(action.otherwise);
  }
  void check(const Expr& expression) {
    if (expression.op == Op::Ask) check_call(expression.index, expression.span);
    // What is read with [erase] is taken away from the parent.
    if (expression.op == Op::Flow && offered_.flows[expression.index].erase) {
      check_update(offered_.flows[expression.index].property, expression.span);
    }
    check(expression.operands);
  }
  void check_update(std::uint32_t property, SourceSpan place) {
    check_use(offered_.properties[property].name, required_.properties, "changes", place);
  }
  void check_call(std::uint32_t upcall, SourceSpan place) {
    check_use(offered_.upcalls[upcall].name, required_.upcalls, "calls", place);
  }
  template <class Part>
  void check_use(const std::string& name, const std::vector<Part>& reserved,
                 const std::string& verb, SourceSpan place) {
    if (shortfall_ || std::ranges::find(reserved, name, &Part::name) == reserved.end()) return;
    shortfall_ = {.label = {place, "this " + verb + ' ' + name + ", which only " + required_.name +
                                       " may do"}};
  }

  void lacks(SourceSpan place, const std::string& kind) {
    if (shortfall_) return;
    shortfall_ = {.is_in_required = true, .label = {place, offered_.name + " has no such " + kind}};
  }

  const Protocol& offered_;
  const Protocol& required_;
  std::optional<Shortfall> shortfall_;
};

}  // namespace

std::optional<Shortfall> shortfall_of(const Protocol& offered, const Protocol& required) {
  return Covering{offered, required}.shortfall();
}

}  // namespace parley::properties
