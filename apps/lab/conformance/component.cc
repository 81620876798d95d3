// SPDX-License-Identifier: Apache-2.0
//
// The rules of a component: total, and deterministic in the calls so far, so
// that simulation and replay of a program see what production saw.
#include <array>

#include "apps/lab/conformance/conformance.h"
#include "apps/lab/conformance/default_config.h"
#include "core/base/codec.h"
#include "core/base/digest.h"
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
Bytes one_call(Component& component, Prng& random) {
  const std::string name = some_name(random);
  return component.call(name, some_bytes(random));
}

/// The same or an upcall, and what came of it.
Bytes one_event(Component& component, Prng& random) {
  if (!random.chance(300'000)) return one_call(component, random);
  const std::string name = some_name(random);
  const Bytes arguments = some_bytes(random);
  Inputs inputs;
  component.upcall(name, arguments, inputs);
  return inputs.given;
}

void check_totality(const ComponentFactory& factory, const Config& config, Findings& findings) {
  constexpr const char* rule = "an unknown function returns empty bytes";
  begin_rule(findings, rule);
  const auto component = factory.create(PrincipalId{0}, config);
  Prng random{1};
  for (std::uint32_t i = 0; i < calls_count; ++i) {
    const Bytes answer =
        component->call("parley conformance: no such function", some_bytes(random));
    if (!answer.empty()) return (void)expect(findings, rule, false, "answered " + to_hex(answer));
  }
  expect(findings, rule, true);
}

void check_determinism(const ComponentFactory& factory, const Config& config, Findings& findings) {
  constexpr const char* rule =
      "the same calls return the same results, regardless of other instances";
  begin_rule(findings, rule);
  const auto first = factory.create(PrincipalId{0}, config);
  const auto second = factory.create(PrincipalId{0}, config);
  const auto other = factory.create(PrincipalId{1}, config);
  Prng of_first{7};
  Prng of_second{7};
  Prng of_other{8};
  for (std::uint32_t i = 0; i < calls_count; ++i) {
    const Bytes expected = one_event(*first, of_first);
    one_event(*other, of_other);
    const Bytes found = one_event(*second, of_second);
    if (expected == found) continue;
    expect(findings, rule, false,
           "call " + std::to_string(i) + ": " + to_hex(expected) + " and " + to_hex(found));
    return;
  }
  expect(findings, rule, true);
}

void check_snapshots(const ComponentFactory& factory, const Config& config, Findings& findings) {
  constexpr const char* rule = "a component resumes from its snapshot";
  begin_rule(findings, rule);
  const auto first = factory.create(PrincipalId{0}, config);
  Prng random{9};
  for (std::uint32_t i = 0; i < calls_count; ++i) one_call(*first, random);
  const Bytes snapshot = first->snapshot();
  const auto second = factory.create(PrincipalId{0}, config);
  if (!expect(findings, rule, second->restore(snapshot), "it refused the snapshot")) return;
  Prng of_second = random;
  for (std::uint32_t i = 0; i < calls_count; ++i) {
    const Bytes expected = one_call(*first, random);
    const Bytes found = one_call(*second, of_second);
    if (expected == found) continue;
    return (void)expect(findings, rule, false, to_hex(expected) + " and " + to_hex(found));
  }
}

}  // namespace

Findings check_component(const Plugin& plugin, const SuiteObserver* observer) {
  const auto& factory = *static_cast<const ComponentFactory*>(plugin.factory.get());
  const Config config = default_config(*plugin.descriptor);
  Findings findings{observer};
  begin_rule(findings, rule_creates);
  for (std::uint32_t self = 0; self < 3; ++self) {
    if (!expect(findings, rule_creates, factory.create(PrincipalId{self}, config) != nullptr)) {
      return findings;
    }
  }
  check_totality(factory, config, findings);
  check_determinism(factory, config, findings);
  check_snapshots(factory, config, findings);
  return findings;
}

}  // namespace parley
