// SPDX-License-Identifier: Apache-2.0
//
// The rules of a component: total, and deterministic in the calls so far, so
// that simulation and replay of a program see what production saw.
#include <array>

#include "apps/lab/conformance/conformance.h"
#include "apps/lab/conformance/default_config.h"
#include "core/base/codec.h"
#include "core/base/prng.h"

namespace parley {
namespace {

constexpr std::uint32_t calls_count = 200;

constexpr const char* rule_creates = "the factory creates a component for every principal";

Bytes some_bytes(Prng& random) {
  Bytes bytes(static_cast<std::size_t>(random.below(40)));
  for (std::uint8_t& byte : bytes) byte = static_cast<std::uint8_t>(random.next());
  return bytes;
}

std::string some_name(Prng& random) {
  constexpr std::array<std::string_view, 6> names = {"",     "apply",        "choose",
                                                     "echo", "no such name", "validate"};
  return std::string(names[random.below(names.size())]);
}

/// Keeps what a component gives its program.
class Inputs final : public ProgramInputs {
 public:
  void submit(std::string_view input, ByteView arguments) override {
    Writer out{given};
    out.text(input);
    out.bytes(arguments);
  }
  Bytes given;
};

/// One random call, the same for the same generator.
Bytes one_call(Component& component, Prng& random, const char* who, StepLog& steps) {
  const std::string name = some_name(random);
  const Bytes arguments = some_bytes(random);
  steps.add(std::string{who} + " gets the call '" + name + "' with " + quoted_bytes(arguments));
  return component.call(name, arguments);
}

/// The same or an upcall, and what came of it.
Bytes one_event(Component& component, Prng& random, const char* who, StepLog& steps) {
  if (!random.chance(300'000)) return one_call(component, random, who, steps);
  const std::string name = some_name(random);
  const Bytes arguments = some_bytes(random);
  steps.add(std::string{who} + " gets the upcall '" + name + "' with " + quoted_bytes(arguments));
  Inputs inputs;
  component.upcall(name, arguments, inputs);
  return inputs.given;
}

std::optional<Breach> answers_unknown_function(const ComponentFactory& factory,
                                               const Config& config) {
  const std::string name = "parley conformance: no such function";
  const auto component = factory.create(PrincipalId{0}, config);
  StepLog steps{"a component is created with the default settings"};
  Prng random{1};
  for (std::uint32_t i = 0; i < calls_count; ++i) {
    const Bytes arguments = some_bytes(random);
    steps.add("it gets the call '" + name + "' with " + quoted_bytes(arguments));
    const Bytes answer = component->call(name, arguments);
    if (!answer.empty()) return Breach{"it returned " + quoted_bytes(answer), steps.text()};
  }
  return std::nullopt;
}

std::optional<Breach> differs_from_twin(const ComponentFactory& factory, const Config& config) {
  const auto first = factory.create(PrincipalId{0}, config);
  const auto second = factory.create(PrincipalId{0}, config);
  const auto other = factory.create(PrincipalId{1}, config);
  StepLog steps{"components A and B are created for one principal, and C for another"};
  Prng of_first{7};
  Prng of_second{7};
  Prng of_other{8};
  for (std::uint32_t i = 0; i < calls_count; ++i) {
    const Bytes expected = one_event(*first, of_first, "A", steps);
    one_event(*other, of_other, "C", steps);
    const Bytes found = one_event(*second, of_second, "B", steps);
    if (expected != found)
      return Breach{"A and B returned " + describe_mismatch(expected, found), steps.text()};
  }
  return std::nullopt;
}

std::optional<Breach> differs_after_restore(const ComponentFactory& factory, const Config& config) {
  const auto first = factory.create(PrincipalId{0}, config);
  StepLog steps{"component A is created with the default settings"};
  Prng random{9};
  for (std::uint32_t i = 0; i < calls_count; ++i) one_call(*first, random, "A", steps);
  const Bytes snapshot = first->snapshot();
  const auto second = factory.create(PrincipalId{0}, config);
  steps.add("a new component B restores the snapshot of A, " + quoted_bytes(snapshot));
  if (!second->restore(snapshot)) return Breach{"B refused the snapshot", steps.text()};
  Prng of_second = random;
  for (std::uint32_t i = 0; i < calls_count; ++i) {
    const Bytes expected = one_call(*first, random, "A", steps);
    const Bytes found = one_call(*second, of_second, "B", steps);
    if (expected != found)
      return Breach{"A and B returned " + describe_mismatch(expected, found), steps.text()};
  }
  return std::nullopt;
}

}  // namespace

Findings check_component(const Plugin& plugin, const SuiteObserver* observer) {
  const auto& factory = *static_cast<const ComponentFactory*>(plugin.factory.get());
  const Config config = default_config(*plugin.descriptor);
  Findings findings{observer};
  begin_rule(findings, rule_creates);
  for (std::uint32_t self = 0; self < 3; ++self) {
    if (!expect_created(findings, rule_creates,
                        factory.create(PrincipalId{self}, config) != nullptr)) {
      return findings;
    }
  }
  const auto check = [&](const char* rule, const auto& find_breach) {
    begin_rule(findings, rule);
    expect_no_breach(findings, rule, find_breach(factory, config));
  };
  check("an unknown function returns empty bytes", answers_unknown_function);
  check("the same calls return the same results, regardless of other instances", differs_from_twin);
  check("a component resumes from its snapshot", differs_after_restore);
  return findings;
}

}  // namespace parley
