// SPDX-License-Identifier: Apache-2.0
#include "apps/checkers/program/recording_role.h"

#include <utility>

#include "core/api/undefined_expression.h"
#include "core/base/assert.h"
#include "core/pool/role_machine.h"

namespace parley {
namespace {

class RecordingActions final : public Actions, public UndefinedListener {
 public:
  RecordingActions(Actions& inner, RoleEvent& event) : inner_(inner), event_(event) {}

  void publish(NewStatement statement) override {
    event_.published.push_back({statement.type, statement.verifiers, statement.record});
    inner_.publish(std::move(statement));
  }
  void output(PortId port, SharedBytes arguments) override {
    event_.outputs.push_back({port, arguments});
    inner_.output(port, std::move(arguments));
  }

  const Pool& pool() const override { return inner_.pool(); }
  void start_timer(TimerId timer, Duration min, Duration max) override {
    inner_.start_timer(timer, min, max);
  }
  void stop_timer(TimerId timer) override { inner_.stop_timer(timer); }
  void start_keyed_timer(TimerId timer, ByteView key, Duration min, Duration max) override {
    inner_.start_keyed_timer(timer, key, min, max);
  }
  void stop_keyed_timer(TimerId timer, ByteView key) override {
    inner_.stop_keyed_timer(timer, key);
  }
  std::uint64_t choose(std::uint64_t bound) override { return inner_.choose(bound); }
  void mark_undefined() override {
    event_.undefined_line = event_.undefined_line.value_or(0);
    inner_.mark_undefined();
  }
  void on_undefined(const UndefinedExpression& where) const override {
    event_.undefined_line = where.line;
    report_undefined(inner_, where);
  }
  Bytes external(const char* function, ByteView arguments) override {
    return inner_.external(function, arguments);
  }
  void forget(StatementType type, ByteView prefix, std::uint64_t below) override {
    inner_.forget(type, prefix, below);
  }

 private:
  Actions& inner_;
  RoleEvent& event_;
};

/// Only the inner role can read a decoded input. As the deleter of a second pointer to that record,
/// this carries the input's bytes through the engine to the firing that consumes it.
struct InputBytes {
  SharedRecord decoded;
  SharedBytes bytes;
  void operator()(const Record* /*owned_by_decoded*/) const {}
};

class RecordingRole final : public Role {
 public:
  explicit RecordingRole(std::unique_ptr<Role> inner) : inner_(std::move(inner)) {}

  std::vector<RoleEvent> take() const { return std::exchange(events_, {}); }

  SharedRecord decode_input(PortId port, ByteView arguments) const override {
    const SharedRecord decoded = inner_->decode_input(port, arguments);
    if (decoded == nullptr) return nullptr;
    return {decoded.get(), InputBytes{decoded, SharedBytes{arguments}}};
  }
  std::uint64_t fire(std::uint16_t transition, Binding binding, Actions& actions) override {
    if (!is_recovered_) return inner_->fire(transition, binding, actions);
    RoleEvent event{.transition = transition};
    if (shape().transitions[transition].trigger == TriggerKind::Submit) {
      event.arguments = std::get_deleter<InputBytes>(binding.front().record)->bytes;
    }
    RecordingActions recorded{actions, event};
    const std::uint64_t changed = inner_->fire(transition, binding, recorded);
    add(std::move(event));
    return changed;
  }
  /// The engine calls this at the end of every recovery, also from an empty log.
  void crash() override {
    inner_->crash();
    is_recovered_ = true;
    add({});
  }
  /// The engine runs a body with a CHOOSE on a clone, and discards the event with a failed attempt.
  std::unique_ptr<Role> clone() const override {
    auto copy = std::make_unique<RecordingRole>(inner_->clone());
    copy->is_recovered_ = is_recovered_;
    copy->events_ = events_;
    return copy;
  }

  const RoleShape& shape() const override { return inner_->shape(); }
  SharedRecord decode(StatementType type, ByteView record) const override {
    return inner_->decode(type, record);
  }
  std::optional<RecordKey> key(StatementType type, PrincipalId issuer,
                               const Record& record) const override {
    return inner_->key(type, issuer, record);
  }
  SharedRecord decode_timer_key(TimerId timer, ByteView key) const override {
    return inner_->decode_timer_key(timer, key);
  }
  void proofs_in(StatementType type, const Record& record,
                 std::vector<HeldProof>& out) const override {
    inner_->proofs_in(type, record, out);
  }
  void proofs_in_variables(std::vector<HeldProof>& out) const override {
    inner_->proofs_in_variables(out);
  }
  bool proves(std::uint16_t proof, const Record& record,
              const PrincipalSet& issuers) const override {
    return inner_->proves(proof, record, issuers);
  }
  std::optional<PrincipalId> principal_named(std::string_view name) const override {
    return inner_->principal_named(name);
  }
  bool admits(std::uint16_t pattern, PrincipalId issuer, const Record& record) const override {
    return inner_->admits(pattern, issuer, record);
  }
  bool enough(std::uint16_t pattern, const PrincipalSet& issuers) const override {
    return inner_->enough(pattern, issuers);
  }
  void group_key(std::uint16_t pattern, const Record& record, Bytes& out) const override {
    inner_->group_key(pattern, record, out);
  }
  void index_key(std::uint16_t index, PrincipalId issuer, const Record& record,
                 Bytes& out) const override {
    inner_->index_key(index, issuer, record, out);
  }
  void probe_key(std::uint16_t transition, std::uint16_t begun_by, std::uint16_t step,
                 Binding partial, Bytes& out) const override {
    inner_->probe_key(transition, begun_by, step, partial, out);
  }
  void waiting_key(std::uint16_t transition, Binding binding, Bytes& out) const override {
    inner_->waiting_key(transition, binding, out);
  }
  void current_key(std::uint16_t transition, Bytes& out) const override {
    inner_->current_key(transition, out);
  }
  bool enabled(std::uint16_t transition, Binding binding, const Pool& pool) const override {
    return inner_->enabled(transition, binding, pool);
  }
  void encode(StateWriter& out) const override { inner_->encode(out); }
  void restore(Reader& in) override { inner_->restore(in); }
  void encode_volatile(Writer& out) const override { inner_->encode_volatile(out); }
  void restore_volatile(Reader& in) override { inner_->restore_volatile(in); }

 private:
  void add(RoleEvent event) {
    Bytes variables;
    StateWriter out{variables};
    inner_->encode(out);
    event.variables = SharedBytes{variables};
    events_.push_back(std::move(event));
  }

  std::unique_ptr<Role> inner_;
  bool is_recovered_ = false;
  /// Not part of the role's state. Observers only have a const view of a running machine.
  mutable std::vector<RoleEvent> events_;
};

}  // namespace

std::unique_ptr<Role> record_role(std::unique_ptr<Role> role) {
  return std::make_unique<RecordingRole>(std::move(role));
}

std::unique_ptr<Machine> run_recorded_role(RoleSpec spec) {
  spec.role = record_role(std::move(spec.role));
  return run_role(std::move(spec));
}

std::vector<RoleEvent> take_role_events(const Role& role) {
  const auto* recording = dynamic_cast<const RecordingRole*>(&role);
  PARLEY_ASSERT(recording != nullptr);
  return recording->take();
}

}  // namespace parley
