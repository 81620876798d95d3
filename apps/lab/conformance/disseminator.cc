// SPDX-License-Identifier: Apache-2.0
//
// The rules of a disseminator: it names some of those who are to hear, never
// nobody, and the same ones after the same calls, whatever the calls were.
#include "apps/lab/conformance/conformance.h"
#include "apps/lab/conformance/default_config.h"
#include "core/base/prng.h"

namespace parley {
namespace {

constexpr std::uint32_t calls_count = 3'000;
constexpr std::uint32_t principals_count = 100;  // More than one word of a set.
constexpr PrincipalId self{3};

constexpr const char* rule_creates = "the factory creates a disseminator";
constexpr const char* rule_subset = "targets are a subset of the verifiers";
constexpr const char* rule_without_self = "the sender is not a target";
constexpr const char* rule_somebody = "there is a target whenever there is a verifier";
constexpr const char* rule_same = "equal calls give equal targets";
constexpr const char* rule_canonical = "equal states encode to equal bytes";
constexpr const char* rule_deep = "a clone is a deep copy";

Bytes encoded(const Disseminator& disseminator) {
  Bytes out;
  StateWriter writer{out};
  disseminator.encode(writer);
  return out;
}

std::string set_text(const PrincipalSet& set) {
  std::string list;
  set.for_each(
      [&](PrincipalId each) { list += (list.empty() ? "" : ", ") + std::to_string(each.value); });
  return '{' + list + '}';
}

/// Empty if clones are in the original's state, move alone, and move as it would.
std::string flaw_of_clones(const Disseminator& original, const PrincipalSet& set,
                           PrincipalId peer) {
  const Bytes before = encoded(original);
  const auto first = original.clone();
  const auto second = original.clone();
  if (first == nullptr || second == nullptr) return "clone returned null";
  if (encoded(*first) != before)
    return "the original and its clone encode to " + describe_mismatch(before, encoded(*first));
  const auto move = [&](Disseminator& clone) {
    clone.on_escalation(set);
    clone.on_answer(peer);
    return clone.targets(set);
  };
  const PrincipalSet targets = move(*first);
  if (encoded(original) != before || encoded(*second) != before)
    return "calls of a clone changed the original or another clone";
  if (move(*second) != targets || encoded(*second) != encoded(*first))
    return "two clones differ after the same calls";
  return {};
}

PrincipalSet some_principals(Prng& random) {
  PrincipalSet set;
  const std::uint32_t bound = random.chance(500'000) ? 5 : principals_count;
  for (std::uint64_t left = random.below(8); left > 0; --left) {
    set.insert(PrincipalId{static_cast<std::uint32_t>(random.below(bound))});
  }
  return set;
}

/// Nodes with other names and other histories must agree on a statement's path.
void check_paths(const DisseminatorFactory& factory, const Config& config,
                 const Disseminator& experienced, Findings& findings) {
  constexpr const char* rule_agree = "all nodes compute the same path";
  constexpr const char* rule_known = "a path has only issuers, verifiers and the target";
  begin_rule(findings, rule_agree);
  const auto fresh = factory.create(PrincipalId{self.value + 1}, config);
  StepLog steps{"node 3, which has had many calls, and a new node 4 are asked for next hops"};
  Breaches breaches;
  breaches.check(rule_agree, fresh != nullptr, steps, "the factory returned null for node 4");
  bool relays = false;
  Prng random{23};
  for (std::uint64_t serial = 1; fresh != nullptr && serial <= calls_count / 10; ++serial) {
    const PrincipalSet issuers = some_principals(random) | PrincipalSet{self};
    const PrincipalSet verifiers = some_principals(random) - PrincipalSet{self};
    const PrincipalId target{static_cast<std::uint32_t>(random.below(5))};
    const RelayedStatement statement{self, verifiers, issuers,
                                     random.chance(800'000) ? std::optional{target} : std::nullopt,
                                     serial};
    const PrincipalSet nodes = issuers | verifiers | PrincipalSet{target};
    steps.add("statement " + std::to_string(serial) + " of node 3 has the issuers " +
              set_text(issuers) + ", the verifiers " + set_text(verifiers) + " and " +
              (statement.target ? "the target " + std::to_string(target.value) : "no target"));
    nodes.for_each([&](PrincipalId node) {
      const PrincipalSet hops = experienced.next_hops(statement, node);
      const PrincipalSet of_fresh = fresh->next_hops(statement, node);
      const auto seen = [&] {
        return "the hops after node " + std::to_string(node.value) + " are " + set_text(hops) +
               " at node 3, and " + set_text(of_fresh) + " at node 4";
      };
      breaches.check(rule_agree, hops == of_fresh, steps, seen);
      breaches.check(rule_known, nodes.includes(hops), steps, seen);
      relays = relays || !hops.empty();
    });
  }
  expect_no_breaches(findings, {rule_agree, rule_known}, breaches);
  expect(findings, "a relaying plugin has a path for some statement", relays,
         {"next_hops was always empty", steps.text()});
}

void check_targets(Disseminator& first, Disseminator& twin, const PrincipalSet& verifiers,
                   const StepLog& steps, Breaches& breaches) {
  const PrincipalSet targets = first.targets(verifiers);
  const PrincipalSet of_twin = twin.targets(verifiers);
  const auto seen = [&] { return "the targets are " + set_text(targets); };
  breaches.check(rule_subset, verifiers.includes(targets), steps, seen);
  breaches.check(rule_without_self, !targets.contains(self), steps, seen);
  breaches.check(rule_somebody, (verifiers - PrincipalSet{self}).empty() || !targets.empty(), steps,
                 seen);
  breaches.check(rule_same, of_twin == targets, steps,
                 [&] { return seen() + " at one, and " + set_text(of_twin) + " at the other"; });
}

}  // namespace

Findings check_disseminator(const Plugin& plugin, const SuiteObserver* observer) {
  const auto& factory = *static_cast<const DisseminatorFactory*>(plugin.factory.get());
  const Config config = default_config(*plugin.descriptor);
  Findings findings{observer};
  begin_rule(findings, rule_creates);
  const auto first = factory.create(self, config);
  const auto twin = factory.create(self, config);
  if (!expect_created(findings, rule_creates, first != nullptr && twin != nullptr)) {
    return findings;
  }

  StepLog steps{"two disseminators are created for node 3, and get the same calls"};
  Breaches breaches;
  Prng random{19};
  for (std::uint32_t i = 0; i < calls_count; ++i) {
    const PrincipalSet set = some_principals(random);
    const PrincipalId peer{static_cast<std::uint32_t>(random.below(principals_count))};
    const std::uint64_t dice = random.below(4);
    begin_rule(findings, rule_same);
    if (dice == 0) {
      steps.add([peer] { return "on_answer(" + std::to_string(peer.value) + ')'; });
      first->on_answer(peer);
      twin->on_answer(peer);
    } else if (dice == 1) {
      steps.add([set] { return "on_escalation(" + set_text(set) + ')'; });
      first->on_escalation(set);
      twin->on_escalation(set);
    } else {
      steps.add([set] { return "targets(" + set_text(set) + ')'; });
      check_targets(*first, *twin, set, steps, breaches);
    }
    begin_rule(findings, rule_canonical);
    breaches.check(rule_canonical, encoded(*first) == encoded(*twin), steps, [&] {
      return "the two encode to " + describe_mismatch(encoded(*first), encoded(*twin));
    });
    begin_rule(findings, rule_deep);
    const std::string flaw = flaw_of_clones(*first, set, peer);
    breaches.check(rule_deep, flaw.empty(), steps, flaw);
  }
  expect_no_breaches(
      findings,
      {rule_subset, rule_without_self, rule_somebody, rule_same, rule_canonical, rule_deep},
      breaches);
  if ((plugin.descriptor->guarantees & PARLEY_GUARANTEE_RELAYS) != 0) {
    check_paths(factory, config, *first, findings);
  }
  return findings;
}

}  // namespace parley
