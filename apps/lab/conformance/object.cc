// SPDX-License-Identifier: Apache-2.0
//
// The rules of an object: equal methods move equal states to equal states, a
// snapshot is the whole of the state, and nothing a caller can send is fatal.
#include <map>

#include "apps/lab/conformance/conformance.h"
#include "apps/lab/conformance/default_config.h"
#include "apps/lab/example_methods.h"
#include "apps/lang/ado/object.h"
#include "apps/text/suggestion.h"
#include "core/base/prng.h"

namespace parley {
namespace {

constexpr std::uint32_t methods_count = 400;
constexpr std::size_t method_bytes_max = 40;

constexpr const char* rule_creates = "the factory creates an object";
constexpr const char* rule_examples = "the object can parse its own examples";
constexpr const char* rule_results = "equal methods give equal results";
constexpr const char* rule_snapshots = "equal methods lead to equal snapshots";
constexpr const char* rule_parts = "the parts of a snapshot add up to the whole snapshot";
constexpr const char* rule_restores = "a restored snapshot gives the same snapshot again";
constexpr const char* rule_goes_on = "a restored object behaves like the original";
constexpr const char* rule_reads = "a read-only method changes nothing";
constexpr const char* rule_partitions =
    "a method on one partition returns the same result regardless of other partitions";
constexpr const char* rule_clone = "a clone has the state of its original";
constexpr const char* rule_independent = "methods of a clone do not touch the original";
constexpr const char* rule_refused = "a snapshot that is refused changes nothing";
constexpr const char* rule_canonical =
    "an accepted snapshot is the canonical encoding of its state";
constexpr const char* rule_words = "arbitrary method text and results are handled without a crash";

Bytes snapshot_of(const Object& object) {
  Bytes out;
  object.snapshot(out);
  return out;
}

/// Joins the parts of the snapshot, as small as the object makes them.
Bytes joined_parts(const Object& object, const Bytes& snapshot) {
  Bytes cursor;
  Bytes parts;
  while (parts.size() <= snapshot.size() && object.snapshot_part(cursor, 1, parts)) {
  }
  return parts;
}

Bytes some_bytes(Prng& random) {
  Bytes bytes(random.below(method_bytes_max));
  for (std::uint8_t& byte : bytes) byte = static_cast<std::uint8_t>(random.next());
  return bytes;
}

/// Methods that the object gives as examples, the same with a byte changed, and random
/// bytes: a suite that knows no object still reaches the methods of each.
class Methods {
 public:
  explicit Methods(const Object& object) : random_(11) {
    constexpr std::size_t numbers_count = 3;  // Values and owners that differ.
    const ExampleMethods examples = examples_of(object);
    for (const auto* list : {&examples.writes, &examples.reads}) {
      for (const std::string& words : *list) {
        for (std::size_t number = 1; number <= numbers_count; ++number) {
          if (auto method = object.parse_method(numbered(words, number))) {
            words_.try_emplace(*method, numbered(words, number));
            known_.push_back(std::move(*method));
          }
        }
      }
    }
  }

  Bytes next() {
    const std::uint64_t dice = random_.below(4);
    if (known_.empty() || dice == 0) return some_bytes(random_);
    Bytes method = known_[random_.below(known_.size())];
    if (dice == 1) {
      const std::uint8_t byte = static_cast<std::uint8_t>(random_.next());
      if (method.empty() || random_.chance(300'000)) {
        method.push_back(byte);
      } else {
        method[random_.below(method.size())] = byte;
      }
    }
    return method;
  }

  /// The method as an example writes it, or else its bytes.
  std::string text(const Bytes& method) const {
    const auto found = words_.find(method);
    return found == words_.end() ? "the bytes " + quoted_bytes(method) : '`' + found->second + '`';
  }

  void apply_next(Object& object, const char* who, StepLog& steps) {
    const Bytes method = next();
    steps.add(who + (" applies " + text(method)));
    object.apply(method);
  }

 private:
  Prng random_;
  std::vector<Bytes> known_;
  std::map<Bytes, std::string> words_;
};

void check_examples(const Object& object, Findings& findings) {
  const ExampleMethods examples = examples_of(object);
  const char* const steps = "each of the object's examples is given to parse_method and reads_only";
  expect(findings, rule_examples, examples.not_understood.empty(),
         {"it did not parse " + listed(examples.not_understood), steps});
  expect(findings, "the object's examples include a write and a read-only method",
         !examples.writes.empty() && !examples.reads.empty(),
         {"writing: " + listed(examples.writes) + "; reading: " + listed(examples.reads) +
              "; see examples and reads_only in core/api/object.h",
          steps});
}

/// For Breaches::check. It refers to its arguments.
auto mismatch_of(const char* subject, const Bytes& one, const Bytes& other) {
  return [subject, &one, &other] { return subject + (' ' + describe_mismatch(one, other)); };
}

void check_methods(const ObjectFactory& factory, const Config& config, Findings& findings) {
  const auto object = factory.create(config);
  const auto twin = factory.create(config);
  Methods methods{*object};
  StepLog steps{"two objects are created with the default settings"};
  Breaches breaches;
  const auto check_equal = [&](const char* rule, const char* subject, const Bytes& one,
                               const Bytes& other) {
    breaches.check(rule, one == other, steps, mismatch_of(subject, one, other));
  };
  for (std::uint32_t i = 0; i < methods_count; ++i) {
    const Bytes method = methods.next();
    begin_rule(findings, rule_snapshots);
    const Bytes before = snapshot_of(*object);
    begin_rule(findings, rule_results);
    steps.add("both apply " + methods.text(method));
    const Bytes result = object->apply(method);
    check_equal(rule_results, "they returned", result, twin->apply(method));
    begin_rule(findings, rule_snapshots);
    const Bytes state = snapshot_of(*object);
    check_equal(rule_snapshots, "their snapshots are", state, snapshot_of(*twin));
    begin_rule(findings, rule_parts);
    check_equal(rule_parts, "the snapshot and its parts are", state, joined_parts(*object, state));

    begin_rule(findings, rule_restores);
    const auto restored = factory.create(config);
    const bool taken = restored->restore(before);
    breaches.check(rule_restores, taken, steps,
                   "a new object refused the snapshot from before the last step");
    check_equal(
        rule_restores,
        "the snapshot from before the last step, and that of an object restored from it, are",
        before, snapshot_of(*restored));
    begin_rule(findings, rule_goes_on);
    check_equal(rule_goes_on,
                "the original and an object that was restored before the last step returned",
                result, restored->apply(method));
    check_equal(
        rule_goes_on,
        "the original and an object that was restored before the last step have the snapshots",
        state, snapshot_of(*restored));
  }
  expect_no_breaches(
      findings, {rule_results, rule_snapshots, rule_parts, rule_restores, rule_goes_on}, breaches);
}

/// What a method says of itself before it is applied: that it only reads, and which
/// part of the state it needs.
void check_promises(const ObjectFactory& factory, const Config& config, Findings& findings) {
  const auto object = factory.create(config);
  std::map<Bytes, std::unique_ptr<Object>> parts;  // Each saw the methods of one part alone.
  const auto whole = factory.create(config);       // Saw every method.
  Methods methods{*object};
  StepLog steps{"an object is created with the default settings"};
  Breaches breaches;
  for (std::uint32_t i = 0; i < methods_count; ++i) {
    const Bytes method = methods.next();
    begin_rule(findings, rule_reads);
    const bool reads = object->reads_only(method);
    const Bytes before = reads ? snapshot_of(*whole) : Bytes{};
    steps.add("it applies " + methods.text(method));
    whole->apply(method);
    const Bytes after = reads ? snapshot_of(*whole) : Bytes{};
    breaches.check(
        rule_reads, after == before, steps,
        mismatch_of("reads_only is true, but the snapshots before and after are", before, after));
    begin_rule(findings, rule_partitions);
    const std::optional<Bytes> part = object->partition(method);
    if (!part) continue;  // It could change every part.
    const Bytes result = object->apply(method);
    auto& alone = parts[*part];
    if (alone == nullptr) alone = factory.create(config);
    const Bytes of_alone = alone->apply(method);
    breaches.check(rule_partitions, of_alone == result, steps, [&] {
      return "with all partitions, and with only " + quoted_bytes(*part) + ", the results are " +
             describe_mismatch(result, of_alone);
    });
  }
  expect_no_breaches(findings, {rule_reads, rule_partitions}, breaches);
}

void check_clone(const ObjectFactory& factory, const Config& config, Findings& findings) {
  const auto object = factory.create(config);
  Methods methods{*object};
  StepLog steps{"an object is created with the default settings"};
  Breaches breaches;
  for (std::uint32_t i = 0; i < methods_count; ++i) {
    begin_rule(findings, rule_clone);
    steps.add("it is cloned");
    const auto copy = object->clone();
    const Bytes before = snapshot_of(*object);
    breaches.check(rule_clone, copy != nullptr, steps, "clone returned null");
    if (copy == nullptr) break;
    const Bytes copied = snapshot_of(*copy);
    breaches.check(rule_clone, copied == before, steps,
                   mismatch_of("the original and the clone have the snapshots", before, copied));
    begin_rule(findings, rule_independent);
    methods.apply_next(*copy, "the clone", steps);
    const Bytes after = snapshot_of(*object);
    breaches.check(rule_independent, after == before, steps,
                   mismatch_of("the original's snapshots before and after are", before, after));
    if (i % 8 == 0) methods.apply_next(*object, "the original", steps);
  }
  expect_no_breaches(findings, {rule_clone, rule_independent}, breaches);
}

/// Bytes that are no snapshot leave the object as it was; bytes that are one are
/// given back as they came, because snapshots are canonical.
void check_snapshots(const ObjectFactory& factory, const Config& config, Findings& findings) {
  const auto object = factory.create(config);
  Methods methods{*object};
  Prng random{13};
  StepLog steps{"an object is created with the default settings"};
  Breaches breaches;
  for (std::uint32_t i = 0; i < methods_count; ++i) {
    methods.apply_next(*object, "it", steps);
    Bytes bytes = random.chance(500'000) ? some_bytes(random) : snapshot_of(*object);
    if (!bytes.empty()) {
      bytes[random.below(bytes.size())] = static_cast<std::uint8_t>(random.next());
      if (random.chance(300'000)) bytes.resize(random.below(bytes.size()));
    }
    const Bytes before = snapshot_of(*object);
    steps.add("it is asked to restore " + quoted_bytes(bytes));
    const bool taken = object->restore(bytes);
    const Bytes after = snapshot_of(*object);
    breaches.check(
        rule_refused, taken || after == before, steps,
        mismatch_of("it refused, but its snapshots before and after are", before, after));
    breaches.check(rule_canonical, !taken || after == bytes, steps,
                   mismatch_of("the accepted bytes and its next snapshot are", bytes, after));
    object->describe(bytes);
  }
  expect_no_breaches(findings, {rule_refused, rule_canonical}, breaches);
}

void check_words(const ObjectFactory& factory, const Config& config, Findings& findings) {
  const auto object = factory.create(config);
  Prng random{17};
  for (std::uint32_t i = 0; i < methods_count; ++i) {
    const Bytes bytes = some_bytes(random);
    if (const auto method = object->parse_method(text_of(bytes))) object->apply(*method);
    object->describe(bytes);
  }
  add_finding(findings, Finding::kept(rule_words));
}

/// A compiled ADO runs through the host's adapter. nullopt for any other plugin.
std::optional<ado::AdoFactory> adapter_of(const Plugin& plugin) {
  std::shared_ptr<const RoleObjectFactory> compiled = ado::role_factory_of(plugin.factory);
  if (compiled == nullptr) return std::nullopt;
  const std::string_view text = compiled->ado_source();
  auto definition = ado::define_with_defaults({"plugin.ado", std::string{text}},
                                              ado::name_in_plugin_source(text));
  if (definition == nullptr) return std::nullopt;
  return ado::AdoFactory{std::move(definition), std::move(compiled)};
}

}  // namespace

Findings check_object(const Plugin& plugin, const SuiteObserver* observer) {
  const std::optional<ado::AdoFactory> adapter = adapter_of(plugin);
  const auto& factory =
      adapter ? *adapter : *static_cast<const ObjectFactory*>(plugin.factory.get());
  const Config config = default_config(*plugin.descriptor);
  Findings findings{observer};
  begin_rule(findings, rule_creates);
  if (!expect_created(findings, rule_creates, factory.create(config) != nullptr)) return findings;
  begin_rule(findings, rule_examples);
  check_examples(*factory.create(config), findings);
  begin_rule(findings, rule_results);
  check_methods(factory, config, findings);
  begin_rule(findings, rule_reads);
  check_promises(factory, config, findings);
  begin_rule(findings, rule_clone);
  check_clone(factory, config, findings);
  begin_rule(findings, rule_refused);
  check_snapshots(factory, config, findings);
  begin_rule(findings, rule_words);
  check_words(factory, config, findings);
  return findings;
}

}  // namespace parley
