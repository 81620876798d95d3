// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/runners/role_succession.h"

#include <algorithm>
#include <set>
#include <string>

#include "core/api/recovered_records.h"

namespace parley {
namespace {

/// The first variables in a log, which follow its program's tag. Nullopt if the log is empty.
std::optional<Bytes> first_variables(const Recovered& log) {
  if (!log.snapshot_chunks.empty()) return log.snapshot_chunks.front();
  RecoveredRecords records{log};
  const std::optional<RecordStream::Record> first = records.next();
  if (!first) return std::nullopt;
  Reader in{first->bytes};
  const LogItem item = read_log_item(in);
  const auto* const state = std::get_if<VolatileState>(&item);
  return state == nullptr ? Bytes{} : to_bytes(state->variables);
}

/// Identifies a binding in terms that two programs share.
SharedBytes binding_name(const RoleShape& shape, const Known& known, const BindingIds& binding) {
  return written([&](Writer& out) {
    out.text(shape.transitions[binding.transition].name);
    for (const MatchId part : binding.parts) {
      const HeldMatch& match = known.match(part);
      out.varint(known.fact(match.fact).type.value);
      out.bytes(known.fact(match.fact).bytes);
      if (!shape.patterns[match.pattern].merges) out.principals(match.match.issuers);
    }
  });
}

Bytes variables_of_role(const Role& role) {
  Bytes bytes;
  StateWriter out{bytes};
  role.encode(out);
  return bytes;
}

}  // namespace

RoleSuccession::RoleSuccession(std::shared_ptr<const ProgramLineage> lineage,
                               const BackendSpec& spec, RoleMachine& machine)
    : lineage_(std::move(lineage)) {
  machine.tag_ = lineage_->tag;
  for (const ProgramLineage::Earlier& program : lineage_->earlier) {
    const auto& role = spec.clients.contains(spec.self) ? program.client : program.replica;
    predecessors_.push_back({RoleMachine{{.role = role.create(spec), .hash = spec.hash}}, &role});
    predecessors_.back().unstarted.tag_ = program.tag;
  }
}

/// The last predecessor has the empty tag, so there always is one.
const RoleSuccession::Predecessor& RoleSuccession::writer_of(ByteView stored) const {
  return *std::ranges::find_if(predecessors_, [&](const Predecessor& each) {
    return text_of(stored).starts_with(text_of(each.unstarted.tag_));
  });
}

std::optional<RoleMachine> RoleSuccession::replay(const Start& start, const RoleMachine& present,
                                                  Effects& effects) const {
  const std::optional<Bytes> stored = first_variables(start.recovered);
  if (!stored || text_of(*stored).starts_with(text_of(present.tag_))) return std::nullopt;
  RoleMachine earlier = writer_of(*stored).unstarted;
  earlier.attach(present.component_);
  earlier.self_ = start.self;
  earlier.recover(start.recovered, effects);
  return earlier;
}

Recovered RoleSuccession::carry_over(RoleMachine& earlier, RoleMachine present,
                                     Effects& effects) const {
  const Predecessor& predecessor = writer_of(earlier.tag_);
  // A snapshot must stand for more records than the previous one.
  earlier.log_volatile_state();
  earlier.write_record(effects);
  copy_state(earlier, predecessor, present, effects);
  present.compact(effects, true);
  return as_log(present);
}

Recovered RoleSuccession::as_log(const RoleMachine& machine) {
  Recovered log{.snapshot_index = machine.last_record_, .snapshot_chunks = {Bytes{}}};
  StateWriter out{log.snapshot_chunks.front()};
  machine.encode_lasting(out);
  return log;
}

std::optional<Recovered> RoleSuccession::translate(const Recovered& log, PrincipalId self,
                                                   const RoleMachine& earlier, RoleMachine present,
                                                   const ProgramLineage::EarlierRole& translation,
                                                   Effects& ended) {
  RoleMachine recovered = earlier;
  recovered.self_ = present.self_ = self;
  Effects repeated;
  recovered.recover(log, repeated);
  if (recovered.component_ != nullptr && present.component_ != nullptr &&
      !present.component_->restore(recovered.component_->snapshot()))
    return std::nullopt;
  copy_state(recovered, {earlier, &translation}, present, ended);
  return as_log(present);
}

void RoleSuccession::copy_state(const RoleMachine& earlier, const Predecessor& predecessor,
                                RoleMachine& present, Effects& effects) {
  const Bytes variables = predecessor.role->carry_variables(variables_of_role(earlier.role()),
                                                            variables_of_role(present.role()));
  Reader in{variables};
  present.role_->restore(in);
  PARLEY_ASSERT(in.finished() && "the deployment's reader has compared the variables");
  copy_statements(earlier, present);
  drop_fired(earlier, predecessor.unstarted, present);
  for (const auto& [until, publications] : earlier.awaited_) {
    const auto index = predecessor.role->indexes.find(until.first);
    for (const PublicationId id : publications) {
      if (index == predecessor.role->indexes.end()) {
        effects.push_back(Progress{id});
      } else {
        present.awaited_[{index->second, until.second}].push_back(id);
      }
    }
  }
  present.endorsements_ = earlier.endorsements_;
  present.numbers_ = earlier.numbers_;
  present.publications_ = earlier.publications_;
  present.last_record_ = earlier.last_record_;
}

/// Also copies what was forgotten, and puts every binding of the statements on the agenda.
void RoleSuccession::copy_statements(const RoleMachine& from, RoleMachine& to) {
  Effects unused;
  for (const FactId id : from.known_.facts()) {
    const Fact& fact = from.known_.fact(id);
    fact.issuers.for_each([&](PrincipalId issuer) {
      const FactId copy =
          to.known_.learn(*to.role_, issuer, fact.type, fact.bytes, to.changes_).fact;
      if (copy == FactId{}) return;
      to.known_.fact(copy).number = fact.number;
      if (fact.logged.contains(issuer)) to.known_.fact(copy).logged.insert(issuer);
      to.follow(to.changes_, unused);
    });
  }
  to.known_.forget_like(*to.role_, from.known_);
}

/// The bindings that have fired are all those of the earlier program that are not on its agenda.
void RoleSuccession::drop_fired(const RoleMachine& earlier, RoleMachine unstarted,
                                RoleMachine& present) {
  copy_statements(earlier, unstarted);
  const auto name_in = [](const RoleMachine& machine, const BindingIds& binding) {
    return std::string{text_of(binding_name(machine.shape(), machine.known_, binding).view())};
  };
  std::set<std::string> fired;
  for (const BindingIds& binding : unstarted.agenda_.all(unstarted.known_)) {
    fired.insert(name_in(unstarted, binding));
  }
  for (const BindingIds& binding : earlier.agenda_.all(earlier.known_)) {
    fired.erase(name_in(earlier, binding));
  }
  std::vector<BindingIds> dropped = present.agenda_.all(present.known_);
  std::erase_if(dropped, [&](const BindingIds& binding) {
    return !fired.contains(name_in(present, binding));
  });
  present.agenda_.remove(std::move(dropped));
}

}  // namespace parley
