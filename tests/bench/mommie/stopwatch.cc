// SPDX-License-Identifier: Apache-2.0
#include "tests/bench/mommie/stopwatch.h"

#include <utility>

namespace parley::bench {
namespace {

class TimedRole final : public Role {
 public:
  TimedRole(std::unique_ptr<Role> role, Times& times) : role_(std::move(role)), times_(times) {}

  const RoleShape& shape() const override { return role_->shape(); }
  SharedRecord decode(StatementType type, ByteView record) const override {
    const Stopwatch watch{times_[Part::Reading], record.size()};
    return role_->decode(type, record);
  }
  SharedRecord decode_input(PortId port, ByteView arguments) const override {
    const Stopwatch watch{times_[Part::Reading], arguments.size()};
    return role_->decode_input(port, arguments);
  }

  std::optional<RecordKey> key(StatementType type, PrincipalId issuer,
                               const Record& record) const override {
    const Stopwatch watch{times_[Part::Conditions]};
    return role_->key(type, issuer, record);
  }
  SharedRecord decode_timer_key(TimerId timer, ByteView key) const override {
    return role_->decode_timer_key(timer, key);
  }
  void proofs_in(StatementType type, const Record& record,
                 std::vector<HeldProof>& out) const override {
    const Stopwatch watch{times_[Part::Conditions]};
    role_->proofs_in(type, record, out);
  }
  void proofs_in_variables(std::vector<HeldProof>& out) const override {
    const Stopwatch watch{times_[Part::Conditions]};
    role_->proofs_in_variables(out);
  }
  bool proves(std::uint16_t proof, const Record& record,
              const PrincipalSet& issuers) const override {
    const Stopwatch watch{times_[Part::Conditions]};
    return role_->proves(proof, record, issuers);
  }
  std::optional<PrincipalId> principal_named(std::string_view name) const override {
    return role_->principal_named(name);
  }
  bool admits(std::uint16_t pattern, PrincipalId issuer, const Record& record) const override {
    const Stopwatch watch{times_[Part::Conditions]};
    return role_->admits(pattern, issuer, record);
  }
  bool enough(std::uint16_t pattern, const PrincipalSet& issuers) const override {
    const Stopwatch watch{times_[Part::Conditions]};
    return role_->enough(pattern, issuers);
  }
  void group_key(std::uint16_t pattern, const Record& record, Bytes& out) const override {
    const Stopwatch watch{times_[Part::Conditions]};
    role_->group_key(pattern, record, out);
  }
  void index_key(std::uint16_t index, PrincipalId issuer, const Record& record,
                 Bytes& out) const override {
    const Stopwatch watch{times_[Part::Conditions]};
    role_->index_key(index, issuer, record, out);
  }
  void probe_key(std::uint16_t transition, std::uint16_t begun_by, std::uint16_t step,
                 Binding partial, Bytes& out) const override {
    const Stopwatch watch{times_[Part::Conditions]};
    role_->probe_key(transition, begun_by, step, partial, out);
  }
  void waiting_key(std::uint16_t transition, Binding binding, Bytes& out) const override {
    const Stopwatch watch{times_[Part::Conditions]};
    role_->waiting_key(transition, binding, out);
  }
  void current_key(std::uint16_t transition, Bytes& out) const override {
    const Stopwatch watch{times_[Part::Conditions]};
    role_->current_key(transition, out);
  }
  bool enabled(std::uint16_t transition, Binding binding, const Pool& pool) const override {
    const Stopwatch watch{times_[Part::Conditions]};
    return role_->enabled(transition, binding, pool);
  }
  std::uint64_t fire(std::uint16_t transition, Binding binding, Actions& actions) override {
    const Stopwatch watch{times_[Part::Bodies]};
    return role_->fire(transition, binding, actions);
  }

  void crash() override { role_->crash(); }
  void encode(StateWriter& out) const override { role_->encode(out); }
  void restore(Reader& in) override { role_->restore(in); }
  void encode_volatile(Writer& out) const override { role_->encode_volatile(out); }
  void restore_volatile(Reader& in) override { role_->restore_volatile(in); }
  std::unique_ptr<Role> clone() const override {
    return std::make_unique<TimedRole>(role_->clone(), times_);
  }

 private:
  std::unique_ptr<Role> role_;
  Times& times_;
};

class TimedMachine final : public Machine {
 public:
  TimedMachine(std::unique_ptr<Machine> machine, Times& times)
      : machine_(std::move(machine)), times_(times) {}

  void step(const Input& input, Effects& effects) override {
    const Stopwatch watch{times_[Part::Machine]};
    machine_->step(input, effects);
  }
  void encode(StateWriter& out) const override { machine_->encode(out); }
  std::optional<PrincipalId> principal_named(std::string_view name) const override {
    return machine_->principal_named(name);
  }
  std::unique_ptr<Machine> clone() const override {
    return std::make_unique<TimedMachine>(machine_->clone(), times_);
  }

 private:
  std::unique_ptr<Machine> machine_;
  Times& times_;
};

/// RoleBackend is a function without a state of its own: what it would have.
struct Served {
  RoleBackend serve = nullptr;
  Times* times = nullptr;
};
Served& served() {
  static constinit Served value;
  return value;
}

std::unique_ptr<Machine> serve_timed(std::unique_ptr<Role> role, const BackendSpec& spec) {
  return served().serve(std::make_unique<TimedRole>(std::move(role), *served().times), spec);
}

class TimedBackend final : public BackendFactory {
 public:
  TimedBackend(const BackendFactory& factory, Times& times) : factory_(factory), times_(times) {}

  std::uint32_t invokes_per_pull_max() const override { return factory_.invokes_per_pull_max(); }
  std::unique_ptr<Machine> create(const BackendSpec& spec) const override {
    served() = {spec.role_backend, &times_};
    BackendSpec timed = spec;
    timed.role_backend = &serve_timed;
    return std::make_unique<TimedMachine>(factory_.create(timed), times_);
  }

 private:
  const BackendFactory& factory_;
  Times& times_;
};

class TimedAuthenticator final : public Authenticator {
 public:
  TimedAuthenticator(std::unique_ptr<Authenticator> authenticator, Times& times)
      : authenticator_(std::move(authenticator)), times_(times) {}

  std::optional<Bytes> seal(ByteView message, const PrincipalSet& verifiers) const override {
    const Stopwatch watch{times_[Part::Sealing], message.size()};
    return authenticator_->seal(message, verifiers);
  }
  bool check(PrincipalId issuer, ByteView message, ByteView evidence) const override {
    const Stopwatch watch{times_[Part::Sealing], message.size()};
    return authenticator_->check(issuer, message, evidence);
  }
  std::unique_ptr<Machine> machine() const override { return authenticator_->machine(); }

 private:
  std::unique_ptr<Authenticator> authenticator_;
  Times& times_;
};

class TimedAuthentication final : public AuthenticatorFactory {
 public:
  TimedAuthentication(const AuthenticatorFactory& factory, Times& times)
      : factory_(factory), times_(times) {}

  KeyMaterial key_material() const override { return factory_.key_material(); }
  bool seals_per_verifier() const override { return factory_.seals_per_verifier(); }
  bool check_is_costly() const override { return factory_.check_is_costly(); }
  KeyPair make_key_pair(ByteView entropy) const override { return factory_.make_key_pair(entropy); }
  std::unique_ptr<Authenticator> create(PrincipalId self, const KeyRing& ring,
                                        const Config& config) const override {
    return std::make_unique<TimedAuthenticator>(factory_.create(self, ring, config), times_);
  }

 private:
  const AuthenticatorFactory& factory_;
  Times& times_;
};

class TimedStore final : public Store {
 public:
  TimedStore(std::unique_ptr<Store> store, Times& times)
      : store_(std::move(store)), times_(times) {}

  Result<Recovered> recover(InstanceId instance) override { return store_->recover(instance); }
  Status append(std::span<const StoreChange> changes) override {
    // With the sync that follows it is one write.
    began_ = ticks_now();
    return store_->append(changes);
  }
  Status sync() override {
    Status status = store_->sync();
    times_[Part::Storing].add(ticks_now() - began_, 0);
    return status;
  }

 private:
  std::unique_ptr<Store> store_;
  Times& times_;
  std::uint64_t began_ = 0;
};

class TimedStorage final : public StoreFactory {
 public:
  TimedStorage(const StoreFactory& factory, Times& times) : factory_(factory), times_(times) {}

  bool durable() const override { return factory_.durable(); }
  Result<std::unique_ptr<Store>> open(const std::filesystem::path& directory,
                                      const Config& config) const override {
    Result<std::unique_ptr<Store>> store = factory_.open(directory, config);
    if (!store) return store.error();
    return std::unique_ptr<Store>{std::make_unique<TimedStore>(std::move(*store), times_)};
  }

 private:
  const StoreFactory& factory_;
  Times& times_;
};

template <class Timed, class Factory>
std::shared_ptr<void> timed(const Plugin& plugin, Times& times) {
  // Loaders and catalogues keep a factory as the interface of its kind.
  const std::shared_ptr<Factory> factory =
      std::make_shared<Timed>(*static_cast<const Factory*>(plugin.factory.get()), times);
  return factory;
}

}  // namespace

Catalogue with_stopwatches(const Catalogue& plugins, Times& times) {
  Catalogue result;
  for (std::uint32_t kind = 1; kind <= PARLEY_KIND_FRONTEND; ++kind) {
    for (const Plugin* plugin : plugins.of_kind(static_cast<parley_kind>(kind))) {
      Plugin copy = *plugin;
      if (kind == PARLEY_KIND_BACKEND)
        copy.factory = timed<TimedBackend, BackendFactory>(*plugin, times);
      if (kind == PARLEY_KIND_STORE)
        copy.factory = timed<TimedStorage, StoreFactory>(*plugin, times);
      if (kind == PARLEY_KIND_AUTHENTICATOR) {
        copy.factory = timed<TimedAuthentication, AuthenticatorFactory>(*plugin, times);
      }
      result.add(std::move(copy));
    }
  }
  return result;
}

}  // namespace parley::bench
