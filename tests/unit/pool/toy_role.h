// SPDX-License-Identifier: Apache-2.0
//
// A role whose transitions a test writes as functions, for rules that random programs do not
// reach. Records are one number each; patterns take any issuer, or a quorum of two.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "core/api/role.h"

namespace parley::testing {

struct Number final : Record {
  std::uint64_t value = 0;
};

inline std::uint64_t number_in(const Match& match) {
  return match.record == nullptr ? 0 : static_cast<const Number&>(*match.record).value;
}

inline SharedBytes record_of(std::uint64_t value) {
  return written([&](Writer& out) { out.varint(value); });
}

/// The variables of a ToyRole; the second is VOLATILE.
struct ToyState {
  std::uint64_t lasting = 0;
  std::uint64_t passing = 0;
};

struct ToyTransition {
  TransitionShape shape{};
  std::function<void(ToyState& state, Binding binding, Actions& actions)> body{};
  std::function<bool(const ToyState& state, Binding binding, const Pool& pool)> guard{};
};

/// All transitions of a toy program. Pattern and index 2n are single issuers of type n,
/// those after them quorums of two; an index has the record's number as its key.
struct ToyProgram {
  static constexpr std::uint16_t types_count = 3;

  explicit ToyProgram(std::vector<ToyTransition> all) : transitions(std::move(all)) {
    for (std::uint16_t pattern = 0; pattern < 2 * types_count; ++pattern) {
      shape.patterns.push_back({.type = StatementType{static_cast<std::uint16_t>(pattern / 2)},
                                .merges = pattern % 2 == 1});
      shape.indexes.push_back({pattern});
    }
    for (ToyTransition& transition : transitions) {
      transition.shape.joins.resize(1);
      transition.shape.reads = 3;
      shape.transitions.push_back(transition.shape);
    }
  }

  std::vector<ToyTransition> transitions;
  RoleShape shape{};
};

class ToyRole final : public Role {
 public:
  explicit ToyRole(const ToyProgram& program) : program_(&program) {}

  const RoleShape& shape() const override { return program_->shape; }
  SharedRecord decode(StatementType type, ByteView record) const override {
    Reader in{record};
    auto number = std::make_shared<Number>();
    number->value = in.varint();
    return in.finished() && type.value < ToyProgram::types_count ? number : nullptr;
  }
  SharedRecord decode_input(PortId /*port*/, ByteView arguments) const override {
    return decode(StatementType{0}, arguments);
  }
  std::optional<RecordKey> key(StatementType /*type*/, PrincipalId issuer,
                               const Record& record) const override {
    const auto prefix = static_cast<std::uint8_t>(issuer.value);
    return RecordKey{{prefix}, static_cast<const Number&>(record).value};
  }
  bool admits(std::uint16_t /*pattern*/, PrincipalId /*issuer*/,
              const Record& /*record*/) const override {
    return true;
  }
  bool enough(std::uint16_t /*pattern*/, const PrincipalSet& issuers) const override {
    return issuers.size() >= 2;
  }
  void group_key(std::uint16_t, const Record&, Bytes&) const override {}
  void index_key(std::uint16_t /*index*/, PrincipalId /*issuer*/, const Record& record,
                 Bytes& out) const override {
    Writer{out}.varint(static_cast<const Number&>(record).value);
  }
  void probe_key(std::uint16_t, std::uint16_t, std::uint16_t, Binding, Bytes&) const override {}
  void waiting_key(std::uint16_t, Binding, Bytes&) const override {}
  void current_key(std::uint16_t, Bytes&) const override {}
  bool enabled(std::uint16_t transition, Binding binding, const Pool& pool) const override {
    const auto& guard = program_->transitions[transition].guard;
    return !guard || guard(state_, binding, pool);
  }
  std::uint64_t fire(std::uint16_t transition, Binding binding, Actions& actions) override {
    const ToyState before = state_;
    program_->transitions[transition].body(state_, binding, actions);
    return (before.lasting != state_.lasting ? 1u : 0u) |
           (before.passing != state_.passing ? 2u : 0u);
  }

  void crash() override { state_.passing = 0; }
  void encode(StateWriter& out) const override {
    out.varint(state_.lasting);
    out.varint(state_.passing);
  }
  void restore(Reader& in) override {
    state_.lasting = in.varint();
    state_.passing = in.varint();
  }
  void encode_volatile(Writer& out) const override { out.varint(state_.passing); }
  void restore_volatile(Reader& in) override { state_.passing = in.varint(); }
  std::unique_ptr<Role> clone() const override { return std::make_unique<ToyRole>(*this); }

 private:
  const ToyProgram* program_;
  ToyState state_{};
};

}  // namespace parley::testing
