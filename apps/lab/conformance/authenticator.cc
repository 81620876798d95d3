// SPDX-License-Identifier: Apache-2.0
//
// What an authenticator's evidence proves, and to whom: what was issued verifies,
// whatever differs in a bit, a name or a key does not, and a third party is
// convinced exactly when that is declared. A mechanism with a Machine part is
// sealed by playing the machines of all principals.
#include <algorithm>
#include <array>
#include <deque>
#include <memory>

#include "apps/lab/conformance/conformance.h"
#include "apps/lab/conformance/default_config.h"
#include "core/base/limits.h"
#include "core/base/overloaded.h"
#include "core/base/prng.h"

namespace parley {
namespace {

constexpr std::uint32_t principals_count = 4;
constexpr PrincipalId issuer{0};
constexpr PrincipalId verifier{1};
constexpr PrincipalId other_verifier{2};
constexpr PrincipalId third_party{3};

constexpr const char* rule_unfit_check = "without valid keys nothing verifies and nothing crashes";
constexpr const char* rule_unfit_seal = "evidence made without valid keys does not verify";
constexpr const char* rule_unfit_both = "the same invalid key on both sides does not verify";
constexpr const char* rule_pairs = "the same entropy produces the same key pair";
constexpr const char* rule_entropy = "entropy of an unexpected size does not crash it";
constexpr const char* rule_seals = "evidence can be produced for every message";
constexpr const char* rule_verifies = "evidence from the issuer verifies";
constexpr const char* rule_deterministic = "producing evidence is deterministic";
constexpr const char* rule_machine =
    "it has a Machine part if and only if it is declared interactive";
constexpr const char* rule_lost = "evidence is produced even if messages of the exchange are lost";
constexpr const char* rule_third_party =
    "a third party can verify evidence if and only if that is declared";
constexpr const char* rule_message = "a message with any bit flipped does not verify";
constexpr const char* rule_damaged =
    "evidence with any bit flipped, or a byte more or less, does not verify";
constexpr const char* rule_random = "random bytes do not verify as evidence";
constexpr const char* rule_issuer = "evidence does not verify under another issuer's name";

constexpr const char* rule_parts = "damage to any part of the evidence is noticed by its verifier";
constexpr const char* rule_confirms = "confirmed evidence verifies at every principal";

Bytes random_bytes(Prng& prng, std::size_t size) {
  Bytes bytes(size);
  for (std::uint8_t& byte : bytes) byte = static_cast<std::uint8_t>(prng.next());
  return bytes;
}

/// The keys of one principal, as `parley keys gen` would have made them.
class Ring final : public KeyRing {
 public:
  ByteView pair_secret(PrincipalId peer) const override { return of(secrets_, peer); }
  ByteView private_key() const override { return private_key_; }
  ByteView public_key(PrincipalId principal) const override { return of(public_keys_, principal); }

  /// Every key the same bytes, of whatever size.
  static Ring filled_with(const Bytes& key) {
    Ring ring;
    ring.secrets_.fill(key);
    ring.public_keys_.fill(key);
    ring.private_key_ = key;
    return ring;
  }

  static std::array<Ring, principals_count> make(const AuthenticatorFactory& factory,
                                                 std::uint64_t seed) {
    std::array<Ring, principals_count> rings;
    Prng prng{seed};
    for (std::uint32_t i = 0; i < principals_count; ++i) {
      const Bytes entropy = random_bytes(prng, 32);
      if (factory.key_material() == KeyMaterial::KeyPair) {
        const KeyPair pair = factory.make_key_pair(entropy);
        rings[i].private_key_ = pair.private_key;
        for (Ring& ring : rings) ring.public_keys_[i] = pair.public_key;
      }
      if (factory.key_material() != KeyMaterial::PairSecret) continue;
      for (std::uint32_t j = i + 1; j < principals_count; ++j) {
        rings[i].secrets_[j] = rings[j].secrets_[i] = random_bytes(prng, 32);
      }
    }
    return rings;
  }

 private:
  static ByteView of(const std::array<Bytes, principals_count>& keys, PrincipalId principal) {
    return principal.value < principals_count ? ByteView{keys[principal.value]} : ByteView{};
  }

  std::array<Bytes, principals_count> secrets_{};
  std::array<Bytes, principals_count> public_keys_{};
  Bytes private_key_{};
};

/// All principals of a small deployment with one mechanism.
class Principals {
 public:
  Principals(const AuthenticatorFactory& factory, const Config& config, std::uint64_t seed)
      : factory_(factory), rings_(Ring::make(factory, seed)) {
    for (std::uint32_t i = 0; i < principals_count; ++i) {
      authenticators_.push_back(factory.create(PrincipalId{i}, rings_[i], config));
    }
  }

  const Authenticator& operator[](PrincipalId principal) const {
    return *authenticators_[principal.value];
  }

  /// Evidence of `from` for `to`, by whatever part of the mechanism gives it.
  std::optional<Bytes> seal(PrincipalId from, ByteView message, PrincipalId to) const {
    PrincipalSet verifiers{to};
    if (!factory_.seals_per_verifier()) verifiers |= PrincipalSet{verifier, other_verifier};
    std::optional<Bytes> evidence = (*this)[from].seal(message, verifiers);
    return evidence ? evidence : ask_machines(from, message, 0);
  }

  /// Plays the machines until the issuer's replies; the first `lost` messages are lost.
  std::optional<Bytes> ask_machines(PrincipalId from, ByteView message, int lost) const;

 private:
  const AuthenticatorFactory& factory_;
  std::array<Ring, principals_count> rings_;
  std::vector<std::unique_ptr<Authenticator>> authenticators_;
};

/// The Machine parts of all principals, and the messages between them.
class MachineExchange {
 public:
  MachineExchange(const Principals& principals, int lost) : lost_(lost) {
    auto membership = std::make_shared<Membership>();
    for (std::uint32_t i = 0; i < principals_count; ++i) {
      machines_.push_back(principals[PrincipalId{i}].machine());
      membership->members.insert(PrincipalId{i});
      membership->order.push_back(PrincipalId{i});
    }
    const Recovered nothing;
    for (std::uint32_t i = 0; i < principals_count; ++i) {
      step(PrincipalId{i}, Start{PrincipalId{i}, membership, nothing});
    }
  }

  std::optional<Bytes> ask(PrincipalId from, ByteView message) {
    return call(from, port_seal,
                encode_seal(SealCall{to_bytes(message), PrincipalSet{verifier, other_verifier}}));
  }

  std::optional<Bytes> call(PrincipalId from, PortId port, ByteView value) {
    constexpr int steps_max = 10'000;
    step(from, Submit{request, port, value});
    for (int i = 0; i < steps_max && !evidence_; ++i) {
      if (!messages_.empty()) {
        const Message next = std::move(messages_.front());
        messages_.pop_front();
        step(next.to, Deliver{next.from, next.type, next.record});
      } else if (!timers_.empty()) {
        const auto [owner, timer] = timers_.front();
        timers_.pop_front();
        step(owner, TimerFired{timer});
      } else {
        break;
      }
    }
    return evidence_;
  }

 private:
  static constexpr RequestId request{77};

  struct Message {
    PrincipalId from;
    PrincipalId to;
    StatementType type;
    SharedBytes record;
  };

  void step(PrincipalId self, const Input& input) {
    if (machines_[self.value] == nullptr) return;
    Effects effects;
    machines_[self.value]->step(input, effects);
    for (const Effect& effect : effects) perform(self, effect);
  }

  void perform(PrincipalId self, const Effect& effect) {
    const auto same_timer = [&](TimerId timer) {
      return
          [self, timer](const auto& entry) { return entry.first == self && entry.second == timer; };
    };
    std::visit(
        overloaded{
            [&](const Send& send) {
              carry({self, send.to, send.type, send.record});
            },
            [&](const Publish& publish) {
              publish.verifiers.for_each([&](PrincipalId to) {
                if (to != self) carry({self, to, publish.type, publish.record});
              });
            },
            [&](const SetTimer& set) {
              std::erase_if(timers_, same_timer(set.timer));
              timers_.emplace_back(self, set.timer);
            },
            [&](const CancelTimer& cancel) { std::erase_if(timers_, same_timer(cancel.timer)); },
            [&](const Reply& reply) {
              if (reply.request != request) return;
              const std::optional<SealAnswer> answer = decode_seal_answer(reply.value);
              if (answer) evidence_ = answer->evidence;
            },
            [](const auto&) {},
        },
        effect);
  }

  void carry(Message message) {
    if (lost_-- > 0 || message.to.value >= principals_count) return;
    messages_.push_back(std::move(message));
  }

  int lost_;
  std::vector<std::unique_ptr<Machine>> machines_;
  std::deque<Message> messages_;
  std::deque<std::pair<PrincipalId, TimerId>> timers_;
  std::optional<Bytes> evidence_;
};

std::optional<Bytes> Principals::ask_machines(PrincipalId from, ByteView message, int lost) const {
  return MachineExchange{*this, lost}.ask(from, message);
}

class AuthenticatorSuite {
 public:
  AuthenticatorSuite(const Plugin& plugin, const SuiteObserver* observer)
      : factory_(*static_cast<const AuthenticatorFactory*>(plugin.factory.get())),
        config_(config_for_four(*plugin.descriptor)),
        guarantees_(plugin.descriptor->guarantees),
        honest_(factory_, config_, 1),
        findings_(observer) {}

  Findings run() {
    check_declarations();
    begin_rule(findings_, rule_pairs);
    check_key_pairs();
    if (!check_issued()) return std::move(findings_);
    begin_rule(findings_, rule_machine);
    check_parts();
    begin_rule(findings_, rule_third_party);
    check_third_party();
    begin_rule(findings_, rule_message);
    check_tampering();
    begin_rule(findings_, rule_issuer);
    check_names();
    check_foreign_keys();
    check_unfit_keys();
    return std::move(findings_);
  }

 private:
  bool declares(parley_guarantee guarantee) const { return (guarantees_ & guarantee) != 0; }

  bool convinces(PrincipalId who, PrincipalId from, ByteView text, ByteView evidence) const {
    return honest_[who].check(from, text, evidence);
  }

  /// A rule for mechanisms that declare AUTHENTICATES; others have nothing to keep.
  void expect_authentic(const char* rule, bool held, const Breach& otherwise) {
    if (!declares(PARLEY_GUARANTEE_AUTHENTICATES)) {
      skip(rule, "it does not declare that it authenticates");
    } else {
      expect(findings_, rule, held, otherwise);
    }
  }

  void skip(const char* rule, const std::string& why) {
    add_finding(findings_, Finding::kept(rule, "not applicable: " + why));
  }

  /// For a check that begins with `evidence_`.
  Breach after_sealing(const std::string& step, std::string seen = "check returned true") const {
    return {std::move(seen), "principal 0 seals " + quoted_bytes(message_) +
                                 " for principal 1, which gives " + quoted_bytes(evidence_) + '\n' +
                                 step};
  }

  void check_declarations() {
    const auto declared = [](const char* what) {
      return Breach{std::string{"it declares "} + what, "the descriptor's guarantees are read"};
    };
    const bool restricted = declares(PARLEY_GUARANTEE_NEEDS_PRIVATE_LINK) ||
                            declares(PARLEY_GUARANTEE_EXPLORATION_ONLY);
    expect(
        findings_,
        "a mechanism that does not authenticate requires a private link or is for exploration only",
        declares(PARLEY_GUARANTEE_AUTHENTICATES) || restricted,
        declared("none of AUTHENTICATES, NEEDS_PRIVATE_LINK and EXPLORATION_ONLY"));
    expect(
        findings_, "a mechanism that auditors can verify also authenticates",
        !declares(PARLEY_GUARANTEE_CONVINCES_AUDITORS) || declares(PARLEY_GUARANTEE_AUTHENTICATES),
        declared("CONVINCES_AUDITORS without AUTHENTICATES"));
    expect(findings_,
           "a mechanism that authenticates uses keys or another party, or is for exploration only",
           !declares(PARLEY_GUARANTEE_AUTHENTICATES) || restricted ||
               declares(PARLEY_GUARANTEE_INTERACTIVE) ||
               factory_.key_material() != KeyMaterial::None,
           declared("AUTHENTICATES without INTERACTIVE, and its key material is None"));
  }

  void check_key_pairs() {
    const Bytes entropy(32, 7);
    const KeyPair first = factory_.make_key_pair(entropy);
    const KeyPair second = factory_.make_key_pair(entropy);
    const KeyPair other = factory_.make_key_pair(Bytes(32, 8));
    const bool has_pairs = factory_.key_material() == KeyMaterial::KeyPair;
    const char* const steps = "make_key_pair gets 32 bytes of 7 twice, and then 32 bytes of 8";
    expect(findings_, rule_pairs,
           first.private_key == second.private_key && first.public_key == second.public_key,
           {"the first two pairs differ", steps});
    expect(findings_, "a mechanism generates key pairs if and only if it uses them",
           has_pairs == !first.private_key.empty() && has_pairs == !first.public_key.empty(),
           {has_pairs ? "its key material is KeyPair, but a key is empty"
                      : "its key material is not KeyPair, but it made a key",
            steps});
    expect(findings_, "different entropy produces different key pairs",
           !has_pairs ||
               (first.public_key != other.public_key && first.private_key != other.private_key),
           {"the first and the last pair share a key", steps});
    begin_rule(findings_, rule_entropy);
    static_cast<void>(factory_.make_key_pair({}));
    static_cast<void>(factory_.make_key_pair(Bytes(31, 1)));
    add_finding(findings_, Finding::kept(rule_entropy));
  }

  /// Whether there is any evidence to go on with.
  bool check_issued() {
    Prng prng{2};
    for (const std::size_t size : {0u, 1u, 31u, 32u, 33u, 64u, 1'000u, 65'536u}) {
      const Bytes text = random_bytes(prng, size);
      begin_rule(findings_, rule_seals);
      const std::optional<Bytes> evidence = honest_.seal(issuer, text, verifier);
      const std::string steps =
          "principal 0 seals " + std::to_string(size) + " random bytes for principal 1";
      if (!expect(findings_, rule_seals, evidence.has_value(), {"it got no evidence", steps})) {
        return false;
      }
      begin_rule(findings_, rule_verifies);
      expect(findings_, rule_verifies, convinces(verifier, issuer, text, *evidence),
             {"check returned false", steps + "\nprincipal 1 checks the evidence"});
      begin_rule(findings_, rule_deterministic);
      expect(findings_, rule_deterministic, honest_.seal(issuer, text, verifier) == evidence,
             {"the two results differ", steps + "\nit seals them again"});
      expect(findings_, "evidence fits within the size limit of a frame",
             evidence->size() <= limits::evidence_size_max,
             {"it has " + std::to_string(evidence->size()) + " bytes, and the limit is " +
                  std::to_string(limits::evidence_size_max),
              steps});
    }
    evidence_ = *honest_.seal(issuer, message_, verifier);
    return true;
  }

  void check_parts() {
    const bool pending = !honest_[issuer].seal(message_, {verifier}).has_value();
    const bool has_machine = honest_[issuer].machine() != nullptr;
    expect(findings_, rule_machine, has_machine == declares(PARLEY_GUARANTEE_INTERACTIVE),
           {has_machine ? "it has one, but does not declare INTERACTIVE"
                        : "it declares INTERACTIVE, but has none",
            "principal 0 is asked for its machine"});
    expect(findings_, "evidence is pending only if there is a Machine part",
           !pending || has_machine,
           {"seal returned nothing, and machine returned null",
            "principal 0 seals " + quoted_bytes(message_) + " for principal 1"});
    if (!pending || !has_machine) return;
    begin_rule(findings_, rule_lost);
    std::optional<Breach> missed;
    for (std::uint32_t from = 0; from < principals_count; ++from) {
      for (int lost = 1; lost <= 4; ++lost) {
        const auto evidence = honest_.ask_machines(PrincipalId{from}, message_, lost);
        if (evidence && convinces(verifier, PrincipalId{from}, message_, *evidence)) continue;
        missed = Breach{evidence ? "the evidence does not verify"
                                 : "no evidence came, although all timers fired",
                        "the machine of principal " + std::to_string(from) +
                            " is asked for evidence\nthe first " + std::to_string(lost) +
                            " messages are lost"};
      }
    }
    expect_no_breach(findings_, rule_lost, missed);
  }

  void check_third_party() {
    const bool elsewhere = convinces(other_verifier, issuer, message_, evidence_);
    if (declares(PARLEY_GUARANTEE_NEEDS_PRIVATE_LINK)) {
      return skip(rule_third_party, "the link authenticates the sender");
    }
    expect(
        findings_, "evidence that is produced once for all verifiers verifies at each of them",
        factory_.seals_per_verifier() || elsewhere,
        after_sealing("principal 2, which was a verifier too, checks it", "check returned false"));
    expect(findings_, "evidence for one verifier does not verify at another",
           !factory_.seals_per_verifier() || declares(PARLEY_GUARANTEE_CONVINCES_AUDITORS) ||
               !elsewhere,
           after_sealing("principal 2 checks it"));
    const bool is_convinced = convinces(third_party, issuer, message_, evidence_);
    expect(
        findings_, rule_third_party, is_convinced == declares(PARLEY_GUARANTEE_CONVINCES_AUDITORS),
        after_sealing("principal 3, which was no verifier, checks it",
                      is_convinced ? "check returned true, but CONVINCES_AUDITORS is not declared"
                                   : "check returned false, but CONVINCES_AUDITORS is declared"));
  }

  void check_tampering() {
    Bytes text = message_;
    std::string accepted;
    for (std::size_t bit = 0; bit < text.size() * 8; ++bit) {
      const auto mask = static_cast<std::uint8_t>(1u << (bit % 8));
      text[bit / 8] ^= mask;
      if (convinces(verifier, issuer, text, evidence_)) accepted = "bit " + std::to_string(bit);
      text[bit / 8] ^= mask;
    }
    expect_authentic(
        rule_message, accepted.empty(),
        after_sealing("principal 1 checks it after " + accepted + " of the message was flipped"));
    check_damaged_evidence();

    begin_rule(findings_, rule_random);
    Prng prng{3};
    accepted.clear();
    for (std::size_t size = 0; size < 200; ++size) {
      const Bytes guess = random_bytes(prng, size);
      if (convinces(verifier, issuer, message_, guess)) accepted = quoted_bytes(guess);
    }
    expect_authentic(rule_random, accepted.empty(),
                     {"check returned true", "principal 1 checks " + quoted_bytes(message_) +
                                                 " with the evidence " + accepted});
  }

  /// Whether `verifier` can exchange the evidence for some that convinces everybody. Nullopt: the
  /// mechanism declined.
  std::optional<bool> confirms(ByteView evidence) const {
    const std::optional<Bytes> confirmed = MachineExchange{honest_, 0}.call(
        verifier, port_confirm, encode_confirm({0, issuer, message_, evidence}));
    if (!confirmed) return std::nullopt;
    return std::ranges::all_of(
        std::array{issuer, verifier, other_verifier, third_party},
        [&](PrincipalId who) { return convinces(who, issuer, message_, *confirmed); });
  }

  /// A verifier cannot see damage to the part of another, but it must not pass the damage on.
  bool misses_damage(ByteView damaged) const {
    const EvidenceTraits traits = factory_.evidence_traits();
    if (!convinces(verifier, issuer, message_, damaged)) return false;
    if (traits.needs_confirmation) return !confirms(damaged).value_or(true);
    if (!traits.has_parts || declares(PARLEY_GUARANTEE_CONVINCES_AUDITORS)) return true;
    return convinces(other_verifier, issuer, message_, damaged);
  }

  void check_damaged_evidence() {
    const EvidenceTraits traits = factory_.evidence_traits();
    const char* rule = traits.needs_confirmation ? rule_confirms
                       : traits.has_parts        ? rule_parts
                                                 : rule_damaged;
    begin_rule(findings_, rule);
    if (traits.needs_confirmation) {
      expect(findings_, rule, confirms(evidence_).value_or(false),
             after_sealing("principal 1 has it confirmed",
                           "the confirmation was declined, or does not verify everywhere"));
    }
    constexpr std::size_t bits_max = 1'024;  // A signature's all; a certificate chain's sample.
    const std::size_t bits = evidence_.size() * 8;
    const std::size_t stride = 1 + bits / bits_max;
    std::string accepted;
    Bytes damaged = evidence_;
    for (std::size_t bit = 0; bit < bits; bit += stride) {
      const auto mask = static_cast<std::uint8_t>(1u << (bit % 8));
      damaged[bit / 8] ^= mask;
      if (misses_damage(damaged)) accepted = "bit " + std::to_string(bit) + " flipped";
      damaged[bit / 8] ^= mask;
    }
    damaged.push_back(0);
    if (convinces(verifier, issuer, message_, damaged)) accepted = "one byte more";
    if (!evidence_.empty()) {
      damaged.resize(evidence_.size() - 1);
      if (convinces(verifier, issuer, message_, damaged)) accepted = "one byte less";
    }
    expect_authentic(rule, accepted.empty(),
                     after_sealing("the evidence is checked with " + accepted,
                                   "the damaged evidence was accepted"));
  }

  void check_names() {
    expect_authentic(rule_issuer,
                     !convinces(verifier, other_verifier, message_, evidence_) &&
                         !convinces(verifier, third_party, message_, evidence_),
                     after_sealing("principal 1 checks it with the issuers 2 and 3"));
    expect_authentic("evidence does not verify when it is reflected back to its issuer",
                     !convinces(issuer, verifier, message_, evidence_),
                     after_sealing("principal 0 checks it with the issuer 1"));
    static_cast<void>(convinces(verifier, PrincipalId{UINT32_MAX}, message_, evidence_));
    const std::optional<Bytes> others = honest_.seal(other_verifier, message_, verifier);
    expect_authentic("two issuers' evidence for one message differs",
                     others && *others != evidence_,
                     after_sealing("principal 2 seals the same message",
                                   others ? "it got the same evidence" : "it got no evidence"));
  }

  void check_foreign_keys() {
    constexpr const char* rule = "evidence made with other keys does not verify";
    if (factory_.key_material() == KeyMaterial::None) {
      return skip(rule, "it has no keys");
    }
    begin_rule(findings_, rule);
    const Principals foreign{factory_, config_, 99};
    const std::optional<Bytes> forged = foreign.seal(issuer, message_, verifier);
    expect_authentic(rule, forged && !convinces(verifier, issuer, message_, *forged),
                     {forged ? "check returned true" : "it got no evidence",
                      "principal 0 of a deployment with other keys seals " +
                          quoted_bytes(message_) + "\nprincipal 1 checks it"});
  }

  /// Empty keys, keys of the wrong size, of zeros and of noise.
  void check_unfit_keys() {
    if (factory_.key_material() == KeyMaterial::None) {
      for (const char* rule : {rule_unfit_check, rule_unfit_seal, rule_unfit_both}) {
        skip(rule, "it has no keys");
      }
      return;
    }
    Prng prng{4};
    for (const std::size_t size : {0u, 1u, 31u, 32u, 33u, 64u, 1'000u}) {
      const std::string words = std::to_string(size) + " bytes each";
      check_unfit_key(Bytes(size, 0), size, "all-zero keys, " + words);
      check_unfit_key(random_bytes(prng, size), size, "random keys, " + words);
    }
  }

  void check_unfit_key(const Bytes& key, std::size_t size, const std::string& keys) {
    constexpr std::size_t secret_size = 32;
    begin_rule(findings_, rule_unfit_check);
    const Ring ring = Ring::filled_with(key);
    const std::unique_ptr<Authenticator> deaf = factory_.create(verifier, ring, config_);
    const std::unique_ptr<Authenticator> mute = factory_.create(issuer, ring, config_);
    expect_authentic(
        rule_unfit_check,
        !deaf->check(issuer, message_, evidence_) && !deaf->check(issuer, message_, {}),
        after_sealing("principal 1 has " + keys + ", and checks that and empty evidence"));
    begin_rule(findings_, rule_unfit_seal);
    const std::string sealing = "principal 0 has " + keys + ", and seals " + quoted_bytes(message_);
    const std::optional<Bytes> sealed = mute->seal(message_, PrincipalSet{verifier});
    expect_authentic(
        rule_unfit_seal, !sealed || !convinces(verifier, issuer, message_, *sealed),
        {"check returned true", sealing + "\nprincipal 1 has valid keys, and checks it"});
    // Noise of the right size is a secret that both may share.
    const bool shared = factory_.key_material() == KeyMaterial::PairSecret && size == secret_size &&
                        key != Bytes(size, 0);
    if (shared) return;
    expect_authentic(
        rule_unfit_both, !sealed || !deaf->check(issuer, message_, *sealed),
        {"check returned true", sealing + "\nprincipal 1 has the same keys, and checks it"});
  }

  const AuthenticatorFactory& factory_;
  Config config_;
  std::uint64_t guarantees_;
  Principals honest_;
  Bytes message_ = to_bytes("twenty-four bytes to say");
  Bytes evidence_;
  Findings findings_;
};

}  // namespace

Findings check_authenticator(const Plugin& plugin, const SuiteObserver* observer) {
  begin_rule(Findings{observer}, "the factory creates keys and authenticators");
  return AuthenticatorSuite{plugin, observer}.run();
}

}  // namespace parley
