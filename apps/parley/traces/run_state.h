// SPDX-License-Identifier: Apache-2.0
//
// The state of all members of a program in the middle of a run, as its INVARIANTs see it:
// variables, what was published, what came in and went out (docs/protocols/mommie-model.md).
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "apps/lang/mommie/evaluate.h"
#include "apps/parley/traces/traced_role.h"

namespace parley {

class RunState final : public mommie::World {
 public:
  /// `any`: some member's view of the program, which outlives this.
  explicit RunState(const ProgramWatch& any);

  /// Effect: the member has taken that in, and its program did what it then does. Returns whether
  /// an INVARIANT may have another value. Precondition: no crash undid it.
  bool on_step(const ProgramWatch& member, const NodeInput& input);

  /// The first INVARIANT that does not hold; null: all do, or not everybody has begun yet.
  const mommie::Property* violated();
  /// How many there are.
  std::size_t invariants() const { return invariants_.size(); }

  // World
  std::vector<mommie::Said> said(std::uint32_t record) const override;
  mommie::Value variable(std::uint32_t role, std::uint32_t index, PrincipalId who) const override;
  bool happened(const mommie::Expr& event, PrincipalId who,
                const mommie::Value::List& values) const override;
  mommie::Value external(std::uint32_t, std::uint32_t, const mommie::Value::List&) override {
    return {};
  }
  std::uint64_t choose(std::uint64_t /*bound*/) override { return 0; }

 private:
  struct Member {
    std::uint32_t role = 0;
    std::vector<mommie::Value> variables{};
  };
  struct Event {
    PrincipalId who{};
    std::uint32_t role = 0;
    bool is_output = false;
    std::uint32_t number = 0;
    friend auto operator<=>(const Event&, const Event&) = default;
  };

  void read_variables(const ProgramWatch& member);
  void add_event(const ProgramWatch& member, bool is_output, PortId port, ByteView values);

  const mommie::Program& program_;
  const mommie::Constants constants_;
  std::vector<const mommie::Property*> invariants_;
  PrincipalSet everybody_;
  std::map<PrincipalId, Member> members_;                         ///< Who has begun.
  std::vector<std::map<mommie::Value, PrincipalSet>> published_;  ///< By record.
  std::map<Event, std::set<mommie::Value::List>> happened_;
  std::map<std::pair<PrincipalId, RequestId>, std::pair<PortId, Bytes>> asked_;  ///< Not taken yet.
  mommie::Evaluator evaluator_;
};

}  // namespace parley
