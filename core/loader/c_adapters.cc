// SPDX-License-Identifier: Apache-2.0
#include "core/loader/c_adapters.h"

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <sstream>

#include "core/loader/c_backend.h"
#include "core/loader/c_topology.h"

namespace parley {
namespace c_adapters {

class CAuthenticator final : public Authenticator {
 public:
  using Functions = parley_c_authenticator_functions;

  CAuthenticator(const SharedTable<Functions>& table, PrincipalId self, const KeyRing& ring,
                 const CConfig& config)
      : keys_(ring), state_(table, table->create(self.value, &keys_, &config), "create") {}
  CAuthenticator(const CAuthenticator&) = delete;

  std::optional<Bytes> seal(ByteView message, const PrincipalSet& verifiers) const override {
    Bytes evidence;
    COutput out{state_.table().plugin, evidence};
    state_.table().seal(state_.get(), c_bytes(message), CPrincipals{verifiers}.view(), &out);
    if (evidence.size() > limits::evidence_size_max) {
      stop_for_c_plugin(state_.table().plugin, "seal appended more than 64 KiB");
    }
    return evidence;
  }

  bool check(PrincipalId issuer, ByteView message, ByteView evidence) const override {
    return state_.table().check(state_.get(), issuer.value, c_bytes(message), c_bytes(evidence)) ==
           1;
  }

 private:
  CKeys keys_;  // The plugin may use it until its state is destroyed.
  State<Functions> state_;
};

class CAuthenticatorFactory final
    : public CFactory<AuthenticatorFactory, CAuthenticator::Functions> {
 public:
  static constexpr std::size_t table_size_min = offsetof(Functions, make_key_pair) + sizeof(void*);

  /// The name of a member that is missing or invalid; null if there is none.
  static const char* invalid_member(const Functions& table) {
    if (table.key_material > PARLEY_C_KEYS_KEY_PAIR) return "key_material";
    if (table.flags > (PARLEY_C_SEALS_PER_VERIFIER | PARLEY_C_CHECK_IS_COSTLY)) return "flags";
    if (table.seal == nullptr) return "seal";
    if (table.check == nullptr) return "check";
    const bool has_pairs = table.key_material == PARLEY_C_KEYS_KEY_PAIR;
    return has_pairs && table.make_key_pair == nullptr ? "make_key_pair" : nullptr;
  }

  KeyMaterial key_material() const override {
    if (table_->key_material == PARLEY_C_KEYS_KEY_PAIR) return KeyMaterial::KeyPair;
    return table_->key_material == PARLEY_C_KEYS_NONE ? KeyMaterial::None : KeyMaterial::PairSecret;
  }
  bool seals_per_verifier() const override { return has(PARLEY_C_SEALS_PER_VERIFIER); }
  bool check_is_costly() const override { return has(PARLEY_C_CHECK_IS_COSTLY); }

  KeyPair make_key_pair(ByteView entropy) const override {
    KeyPair pair;
    if (key_material() != KeyMaterial::KeyPair || entropy.size() != 32) return pair;
    COutput private_key{table_->plugin, pair.private_key};
    COutput public_key{table_->plugin, pair.public_key};
    table_->make_key_pair(c_bytes(entropy), &private_key, &public_key);
    return pair;
  }

  std::unique_ptr<Authenticator> create(PrincipalId self, const KeyRing& ring,
                                        const Config& config) const override {
    return std::make_unique<CAuthenticator>(table_, self, ring, CConfig{*table_, config});
  }

 private:
  bool has(std::uint32_t flag) const { return (table_->flags & flag) != 0; }
};

class CDisseminator final : public Disseminator {
 public:
  using Functions = parley_c_disseminator_functions;

  CDisseminator(const SharedTable<Functions>& table, PrincipalId self, const CConfig& config)
      : self_(self), state_(table, table->create(self.value, &config), "create") {}

  // The plugin marks candidates instead of naming principals, so it cannot name a wrong one.
  PrincipalSet targets(const PrincipalSet& verifiers) override {
    const CPrincipals others{verifiers - PrincipalSet{self_}};
    const parley_c_principals candidates = others.view();
    if (candidates.count == 0) return {};
    Bytes chosen(candidates.count, 0);
    state_.table().targets(state_.get(), candidates, chosen.data());
    return marked(candidates, chosen);
  }

  PrincipalSet next_hops(const RelayedStatement& statement, PrincipalId node) const override {
    PrincipalSet possible = statement.verifiers;
    if (statement.target) possible.insert(*statement.target);
    const CPrincipals candidates{possible - PrincipalSet{node, statement.issuer}};
    if (state_.table().next_hops == nullptr || candidates.view().count == 0) return {};
    const CPrincipals verifiers{statement.verifiers};
    const parley_c_relayed relayed{sizeof(parley_c_relayed), statement.issuer.value,
                                   statement.target ? statement.target->value : PARLEY_C_NO_TARGET,
                                   statement.serial, verifiers.view()};
    Bytes chosen(candidates.view().count, 0);
    state_.table().next_hops(state_.get(), &relayed, node.value, candidates.view(), chosen.data());
    return marked(candidates.view(), chosen);
  }

  void on_answer(PrincipalId peer) override {
    if (state_.table().on_answer != nullptr) state_.table().on_answer(state_.get(), peer.value);
  }
  void on_escalation(const PrincipalSet& silent) override {
    if (state_.table().on_escalation == nullptr) return;
    state_.table().on_escalation(state_.get(), CPrincipals{silent}.view());
  }
  void encode(StateWriter& writer) const override { state_.encode(writer); }
  std::unique_ptr<Disseminator> clone() const override {
    return std::make_unique<CDisseminator>(*this);
  }

 private:
  static PrincipalSet marked(parley_c_principals candidates, const Bytes& chosen) {
    PrincipalSet set;
    for (std::size_t i = 0; i < chosen.size(); ++i) {
      if (chosen[i] != 0) set.insert(PrincipalId{candidates.ids[i]});
    }
    return set;
  }

  PrincipalId self_;
  State<Functions> state_;
};

class CDisseminatorFactory final : public CFactory<DisseminatorFactory, CDisseminator::Functions> {
 public:
  static constexpr std::size_t table_size_min = offsetof(Functions, on_escalation) + sizeof(void*);

  static const char* invalid_member(const Functions& table) {
    return table.targets == nullptr ? "targets" : nullptr;
  }

  std::unique_ptr<Disseminator> create(PrincipalId self, const Config& config) const override {
    return std::make_unique<CDisseminator>(table_, self, CConfig{*table_, config});
  }
};

class CObject final : public Object {
 public:
  using Functions = parley_c_object_functions;

  CObject(const SharedTable<Functions>& functions, const CConfig& config)
      : state_(functions, functions->create(&config), "create") {}

  Bytes apply(ByteView method) override {
    Bytes result;
    COutput out{table().plugin, result};
    table().apply(state_.get(), c_bytes(method), &out);
    return result;
  }
  void snapshot(Bytes& bytes) const override {
    COutput out{table().plugin, bytes};
    table().snapshot(state_.get(), &out);
  }
  bool restore(ByteView bytes) override {
    return table().restore(state_.get(), c_bytes(bytes)) == 1;
  }
  std::unique_ptr<Object> clone() const override { return std::make_unique<CObject>(*this); }
  bool reads_only(ByteView method) const override {
    return table().reads_only(state_.get(), c_bytes(method)) == 1;
  }
  std::optional<Bytes> partition(ByteView method) const override {
    return table().partition == nullptr ? std::nullopt : convert(table().partition, method);
  }
  std::optional<Bytes> parse_method(std::string_view words) const override {
    return convert(table().parse_method, view_of(words));
  }
  std::string describe(ByteView result) const override { return text(table().describe, result); }
  std::string describe_snapshot(ByteView bytes) const override {
    const auto function = table().describe_snapshot;
    return text(function == nullptr ? table().describe : function, bytes);
  }

  std::vector<std::string> examples() const override {
    Bytes bytes;
    COutput out{table().plugin, bytes};
    table().examples(state_.get(), &out);
    std::istringstream lines{std::string{text_of(bytes)}};
    std::vector<std::string> list;
    for (std::string line; std::getline(lines, line);) {
      if (!line.empty()) list.push_back(line);
    }
    return list;
  }

 private:
  const Table<Functions>& table() const { return state_.table(); }

  std::optional<Bytes> convert(decltype(Functions::partition) function, ByteView input) const {
    Bytes bytes;
    COutput out{table().plugin, bytes};
    if (function(state_.get(), c_bytes(input), &out) != 1) return std::nullopt;
    return bytes;
  }
  std::string text(decltype(Functions::describe) function, ByteView input) const {
    Bytes bytes;
    COutput out{table().plugin, bytes};
    function(state_.get(), c_bytes(input), &out);
    return std::string{text_of(bytes)};
  }

  State<Functions> state_;
};

class CObjectFactory final : public CFactory<ObjectFactory, CObject::Functions> {
 public:
  static constexpr std::size_t table_size_min = offsetof(Functions, partition) + sizeof(void*);

  static const char* invalid_member(const Functions& table) {
    if (table.apply == nullptr) return "apply";
    if (table.reads_only == nullptr) return "reads_only";
    if (table.snapshot == nullptr) return "snapshot";
    if (table.restore == nullptr) return "restore";
    if (table.parse_method == nullptr) return "parse_method";
    if (table.describe == nullptr) return "describe";
    return table.examples == nullptr ? "examples" : nullptr;
  }

  std::unique_ptr<Object> create(const Config& config) const override {
    return std::make_unique<CObject>(table_, CConfig{*table_, config});
  }
  LogCompatibility log_compatibility(const Config& /*config*/) const override {
    const auto text = [](const char* optional) { return optional == nullptr ? "" : optional; };
    return {text(table_->compatible_version), text(table_->compatible_settings)};
  }
};

/// A factory, the descriptor that a C++ plugin would export, and what the descriptor points to.
template <class Factory>
struct Described {
  Described(PluginFacts manifest, SharedTable<typename Factory::Functions> table)
      : facts(std::move(manifest)) {
    factory.use(std::move(table));
    for (const PluginField& field : facts.fields) {
      fields.push_back({field.name.c_str(), field.type, field.required ? 1U : 0U,
                        field.required ? nullptr : field.default_value.c_str(), field.min,
                        field.max, field.help.c_str()});
    }
    descriptor.fields = fields.data();
    descriptor.fields_count = static_cast<std::uint32_t>(fields.size());
  }

  PluginFacts facts;
  Factory factory;
  std::vector<parley_field> fields;
  parley_plugin descriptor{.magic = parley_plugin_magic,
                           .abi_major = facts.abi_major,
                           .struct_size = sizeof(parley_plugin),
                           .kind = parley_kind{facts.kind},
                           .name = facts.name.c_str(),
                           .version = facts.version.c_str(),
                           .maturity = facts.maturity,
                           .fault_model = facts.fault_model,
                           .api_digest = "",
                           .toolchain = "",
                           .guarantees = facts.guarantees,
                           .summary = facts.summary.c_str()};
};

template <class Factory>
std::variant<Plugin, RefusalGrounds> adapt(const PluginFacts& facts, const void* exported) {
  using Functions = typename Factory::Functions;
  constexpr std::size_t size_max = 4096;  // A larger number is a pointer or uninitialized.
  const std::string symbol = c_table_symbol(facts);
  std::size_t size = 0;
  std::memcpy(&size, exported, sizeof size);
  if (size < Factory::table_size_min || size > size_max || size % sizeof(void*) != 0) {
    return RefusalGrounds{RefusalReason::TableInvalid,
                          symbol + ".struct_size " + std::to_string(sizeof(Functions)),
                          std::to_string(size), "set it to sizeof(" + symbol + "_functions)"};
  }
  Functions functions{};
  std::memcpy(&functions, exported, std::min(size, sizeof functions));
  const char* invalid = Factory::invalid_member(functions);
  if constexpr (requires { functions.encode; })
    invalid = functions.encode == nullptr ? "encode" : invalid;
  if constexpr (requires { functions.clone; })
    invalid = functions.clone == nullptr ? "clone" : invalid;
  if (functions.destroy == nullptr) invalid = "destroy";
  if (functions.create == nullptr) invalid = "create";
  if (invalid != nullptr) {
    return RefusalGrounds{RefusalReason::TableInvalid, "a valid " + symbol + "." + invalid,
                          "a missing or unknown value", "set it as parley_c_plugin.h describes"};
  }
  const auto plugin = std::make_shared<Described<Factory>>(
      facts,
      std::make_shared<const Table<Functions>>(Table<Functions>{functions, CIdentity{facts}}));
  typename Factory::Interface* factory = &plugin->factory;
  return Plugin{&plugin->descriptor, std::shared_ptr<void>{plugin, factory}};
}

}  // namespace c_adapters

std::string c_table_symbol(const PluginFacts& facts) {
  return "parley_c_" + kind_words(facts.kind);
}

std::variant<Plugin, RefusalGrounds> adapt_c_plugin(const PluginFacts& facts, const void* table) {
  switch (facts.kind) {
    case PARLEY_KIND_AUTHENTICATOR:
      return c_adapters::adapt<c_adapters::CAuthenticatorFactory>(facts, table);
    case PARLEY_KIND_DISSEMINATOR:
      return c_adapters::adapt<c_adapters::CDisseminatorFactory>(facts, table);
    case PARLEY_KIND_TOPOLOGY:
      return c_adapters::adapt<c_adapters::CTopologyFactory>(facts, table);
    case PARLEY_KIND_BACKEND:
      return c_adapters::adapt<c_adapters::CBackendFactory>(facts, table);
    default:
      PARLEY_ASSERT(facts.kind == PARLEY_KIND_OBJECT);
      return c_adapters::adapt<c_adapters::CObjectFactory>(facts, table);
  }
}

}  // namespace parley
