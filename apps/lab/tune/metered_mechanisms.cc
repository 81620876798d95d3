// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/tune/metered_mechanisms.h"

#include <algorithm>
#include <set>

#include "core/api/authenticator.h"
#include "core/base/digest.h"
#include "core/base/prng.h"

namespace parley::tune {
namespace {

struct Meter {
  const MechanismCosts& costs;
  Duration& spent;

  void charge(std::int64_t fixed, std::size_t hashed_bytes = 0) const {
    spent += Duration{fixed + for_bytes(costs.kib, hashed_bytes)};
  }
};

class MeteredMachine final : public Machine {
 public:
  MeteredMachine(std::unique_ptr<Machine> real, Meter meter)
      : real_(std::move(real)), meter_(meter) {}

  void step(const Input& input, Effects& effects) override {
    const auto before = static_cast<std::ptrdiff_t>(effects.size());
    real_->step(input, effects);
    const auto* submit = std::get_if<Submit>(&input);
    if (submit != nullptr) {
      meter_.charge(submit->port == port_seal ? meter_.costs.seal : meter_.costs.check_batched,
                    submit->value.size());
    }
    const auto emitted = [&]<class Kind>(std::type_identity<Kind>) {
      return std::any_of(effects.begin() + before, effects.end(),
                         [](const Effect& one) { return std::holds_alternative<Kind>(one); });
    };
    const bool confirms = submit != nullptr && submit->port == port_confirm;
    if (emitted(std::type_identity<Reply>{}) && !confirms) {
      meter_.charge(meter_.costs.batch);
    } else if (std::holds_alternative<Deliver>(input) && emitted(std::type_identity<Send>{})) {
      meter_.charge(meter_.costs.serve);
    }
  }
  void encode(StateWriter& out) const override { real_->encode(out); }
  std::unique_ptr<Machine> clone() const override {
    return std::make_unique<MeteredMachine>(real_->clone(), meter_);
  }

 private:
  std::unique_ptr<Machine> real_;
  Meter meter_;
};

class MeteredAuthenticator final : public Authenticator {
 public:
  /// `real` is null unless the mechanism is interactive.
  MeteredAuthenticator(std::unique_ptr<Authenticator> real, Meter meter)
      : real_(std::move(real)), meter_(meter) {}

  std::optional<Bytes> seal(ByteView message, const PrincipalSet& verifiers) const override {
    if (real_ != nullptr) {
      std::optional<Bytes> evidence = real_->seal(message, verifiers);
      if (evidence) meter_.charge(meter_.costs.seal, message.size());
      return evidence;
    }
    const MechanismCosts& costs = meter_.costs;
    const auto more = static_cast<std::int64_t>(std::max<std::size_t>(verifiers.size(), 1) - 1);
    meter_.charge(costs.seal + more * costs.seal_verifier, message.size());
    Bytes evidence(static_cast<std::size_t>(costs.bytes + more * costs.bytes_verifier));
    Prng noise{fingerprint(message.first(std::min<std::size_t>(message.size(), 256)))};
    for (std::uint8_t& byte : evidence) byte = static_cast<std::uint8_t>(noise.next());
    return evidence;
  }

  bool check(PrincipalId /*issuer*/, ByteView message, ByteView evidence) const override {
    // The statements of a batch end in the same evidence of their root.
    const bool is_batched =
        real_ != nullptr &&
        !roots_.insert(fingerprint(evidence.last(std::min<std::size_t>(evidence.size(), 32))))
             .second;
    meter_.charge(is_batched ? meter_.costs.check_batched : meter_.costs.check, message.size());
    return true;
  }

  /// A run has one key epoch.
  std::unique_ptr<Machine> machine_with_epochs(
      std::span<const EpochAuthenticator> epochs) const override {
    if (real_ == nullptr) return nullptr;
    const EpochAuthenticator own{epochs.front().epoch, real_.get()};
    return std::make_unique<MeteredMachine>(real_->machine_with_epochs({&own, 1}), meter_);
  }

 private:
  std::unique_ptr<Authenticator> real_;
  Meter meter_;
  mutable std::set<std::uint64_t> roots_;
};

class MeteredFactory final : public AuthenticatorFactory {
 public:
  MeteredFactory(const Plugin& plugin, Meter meter)
      : real_(*static_cast<const AuthenticatorFactory*>(plugin.factory.get())),
        interactive_((plugin.descriptor->guarantees & PARLEY_GUARANTEE_INTERACTIVE) != 0),
        meter_(meter) {}

  KeyMaterial key_material() const override {
    return interactive_ ? real_.key_material() : KeyMaterial::None;
  }
  bool seals_per_verifier() const override { return real_.seals_per_verifier(); }
  bool check_is_costly() const override { return real_.check_is_costly(); }
  EvidenceTraits evidence_traits() const override { return real_.evidence_traits(); }
  KeyPair make_key_pair(ByteView entropy) const override { return real_.make_key_pair(entropy); }
  std::unique_ptr<Authenticator> create(PrincipalId self, const KeyRing& ring,
                                        const Config& config) const override {
    return std::make_unique<MeteredAuthenticator>(
        interactive_ ? real_.create(self, ring, config) : nullptr, meter_);
  }

 private:
  const AuthenticatorFactory& real_;
  bool interactive_;
  Meter meter_;
};

}  // namespace

Catalogue with_metered_mechanisms(const Catalogue& catalogue, const Costs& costs, Duration& spent) {
  Catalogue metered;
  for (const Plugin* plugin : catalogue.of_kind(PARLEY_KIND_AUTHENTICATOR)) {
    const auto known = costs.mechanisms.find(plugin->descriptor->name);
    if (known == costs.mechanisms.end()) continue;
    const std::shared_ptr<AuthenticatorFactory> factory =
        std::make_shared<MeteredFactory>(*plugin, Meter{known->second, spent});
    metered.add({plugin->descriptor, factory});
  }
  for (const parley_kind kind :
       {PARLEY_KIND_DISSEMINATOR, PARLEY_KIND_TOPOLOGY, PARLEY_KIND_BACKEND, PARLEY_KIND_STORE,
        PARLEY_KIND_PROGRAM, PARLEY_KIND_OBJECT, PARLEY_KIND_COMPONENT, PARLEY_KIND_FRONTEND}) {
    for (const Plugin* plugin : catalogue.of_kind(kind)) metered.add(*plugin);
  }
  return metered;
}

}  // namespace parley::tune
