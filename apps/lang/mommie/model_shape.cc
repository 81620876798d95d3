// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/model_shape.h"

#include <algorithm>
#include <set>

#include "apps/lang/mommie/uses.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie {
namespace {

/// Calls visit(role, transition, statement) for every statement of every body.
template <class Visit>
void for_each_body_statement(const Program& program, const Visit& visit) {
  for (std::uint32_t role = 0; role < program.roles.size(); ++role) {
    for (const Transition& transition : program.roles[role].transitions) {
      for_each_statement(transition.body,
                         [&](const Statement& statement) { visit(role, transition, statement); });
    }
  }
}

void find_observed_records(const Program& program, ModelShape& shape) {
  const auto observe = [&](const Pattern& pattern, bool absence) {
    shape.awaited[pattern.record] = true;
    if (absence) shape.watched[pattern.record] = true;
  };
  const auto observe_known = [&](const Expr& expression) {
    for (const Pattern& pattern : expression.patterns) observe(pattern, true);
  };
  for (const Role& role : program.roles) {
    for (const Definition& one : role.definitions) for_each_expression(one.value, observe_known);
    for (const Transition& transition : role.transitions) {
      for_each_expression(transition, observe_known);
      for (const Unless& unless : transition.unless) observe(unless.pattern, true);
      for (const Pattern& clause : transition.clauses) {
        observe(clause, clause.merges() && clause.names_issuers);
      }
    }
  }
}

PublishSite make_publish_site(const Program& program, std::uint32_t role,
                              const Transition& transition, const Statement& statement) {
  PublishSite site{.role = role, .statement = &statement, .frame = transition.frame};
  if (statement.patterns.empty()) return site;
  Pattern until = statement.patterns.front();
  const UsesOf uses_of{program, role};
  const auto capture = [&](Expr& part) {
    site.captured.push_back(part);
    site.frame.push_back({"captured", part.type});
    part = {.op = Op::Local,
            .type = part.type,
            .span = part.span,
            .index = static_cast<std::uint32_t>(site.frame.size() - 1)};
  };
  // The analyzer allows only these two parts to depend on the publisher's state (M0163, M0168).
  if (until.form == IssuerForm::Principal) capture(until.issuers);
  for (Expr& constraint : until.constraints) {
    if (is_own(uses_of(constraint), until)) continue;
    if (const auto own = own_operand(constraint, until, uses_of)) {
      capture(constraint.operands[1 - *own]);
    }
  }
  site.until = std::move(until);
  return site;
}

void find_publish_sites(const Program& program, ModelShape& shape) {
  std::set<std::uint32_t> limited;
  for_each_body_statement(program, [&](std::uint32_t, const Transition&, const Statement& one) {
    if (one.kind != StatementKind::Publish || one.patterns.empty()) return;
    if (shape.awaited[one.index]) limited.insert(one.index);
  });
  for_each_body_statement(
      program, [&](std::uint32_t role, const Transition& transition, const Statement& one) {
        if (one.kind != StatementKind::Publish || !limited.contains(one.index)) return;
        shape.sites.push_back(make_publish_site(program, role, transition, one));
      });
  for (const PublishSite& site : shape.sites) {
    if (site.until) shape.awaited[site.until->record] = true;
  }
}

/// Marks the fields that some expression reads, directly or by using the whole record.
void mark_fields_in_expressions(const Program& program, ModelShape& shape) {
  std::set<const Expr*> only_for_a_field;
  for_each_program_expression(program, [&](const Expr& part) {
    if (part.op == Op::Field && part.operands.front().type.kind == TypeKind::Record) {
      const Expr& whole = part.operands.front();
      shape.unread[whole.type.index][part.index] = false;
      if (whole.op == Op::Local) only_for_a_field.insert(&whole);
    }
    if (part.op == Op::RecordOf || only_for_a_field.contains(&part)) return;
    for (std::uint32_t record = 0; record < program.records.size(); ++record) {
      if (!contains_type(program, part.type, {.kind = TypeKind::Record, .index = record})) continue;
      shape.unread[record].assign(shape.unread[record].size(), false);
    }
  });
}

/// A Byzantine member joins a quorum of correct members only by sending the same record.
void mark_fields_in_quorums(const Program& program, ModelShape& shape) {
  std::set<std::uint32_t> published;
  for_each_body_statement(program, [&](std::uint32_t, const Transition&, const Statement& one) {
    if (one.kind == StatementKind::Publish) published.insert(one.index);
  });
  const auto mark = [&](const Pattern& pattern) {
    if (!pattern.merges() || !published.contains(pattern.record)) return;
    std::vector<bool>& fields = shape.unread[pattern.record];
    for (std::uint32_t i = 0; i < fields.size(); ++i) {
      if (!std::ranges::binary_search(pattern.any_fields, i)) fields[i] = false;
    }
  };
  for (const Role& role : program.roles) for_each_pattern(role, mark);
  for_each_program_expression(program, [&](const Expr& part) {
    for (const Pattern& pattern : part.patterns) mark(pattern);
  });
}

bool is_same_expression(const Expr& left, const Expr& right) {
  return left.op == right.op && left.op != Op::Local && left.index == right.index &&
         left.role == right.role && left.value == right.value && left.binders.empty() &&
         left.patterns.empty() &&
         std::ranges::equal(left.operands, right.operands, is_same_expression);
}

/// Whether the source shows that the set includes `members`.
bool names_all(const Expr& set, const Expr& members) {
  const auto in_operand = [&](const Expr& operand) { return names_all(operand, members); };
  return is_same_expression(set, members) ||
         (set.op == Op::Union && std::ranges::any_of(set.operands, in_operand));
}

/// Whether some role may look for a statement of the record that is not addressed to it.
bool may_be_hidden(const Program& program, std::uint32_t record) {
  bool hidden = false;
  for (const Role& role : program.roles) {
    bool looks = false;
    for_each_pattern(role, [&](const Pattern& pattern) { looks |= pattern.record == record; });
    for_each_body_statement(program, [&](std::uint32_t, const Transition&, const Statement& one) {
      if (!looks || one.kind != StatementKind::Publish || one.index != record) return;
      hidden |= !one.verifiers || !names_all(*one.verifiers, role.members);
    });
  }
  return hidden;
}

/// The model does not know which members signed a quorum's proof. A member can therefore rely on
/// it only if every such quorum enables the same clauses.
bool is_certain(const Program& program, const ModelShape& shape, std::uint32_t number) {
  if (number == nowhere) return false;  // The sender of a reference may lack the signature.
  const ProofType& proof = program.proofs[number];
  if (proof.form != IssuerForm::Quorum && proof.form != IssuerForm::Weight) return true;
  if (shape.forgotten[proof.record] && program.records[proof.record].key.front() == nowhere) {
    return false;
  }
  const auto follows = [&](const Pattern& clause) {
    return clause.record != proof.record || clause.proof == number ||
           (clause.form == proof.form && clause.weights == proof.weights &&
            is_same_expression(clause.issuers, proof.issuers) &&
            is_same_expression(clause.count, proof.count));
  };
  return shape.watched[proof.record] || std::ranges::all_of(program.roles, [&](const Role& role) {
           return std::ranges::all_of(role.transitions, [&](const Transition& transition) {
             return std::ranges::all_of(transition.clauses, follows);
           });
         });
}

void find_carriers(const Program& program, ModelShape& shape) {
  std::vector<bool> sent = shape.awaited;
  for_each_body_statement(program, [&](std::uint32_t, const Transition&, const Statement& one) {
    if (one.kind == StatementKind::Publish) sent[one.index] = true;
  });
  const auto add = [&](std::uint32_t inner, std::uint32_t proof) {
    if (!shape.awaited[inner] || (!shape.has_leads_to && !may_be_hidden(program, inner))) return;
    if (proof == nowhere && !may_be_hidden(program, inner)) return;
    const auto is_inner = [&](const Type& type) {
      return type.kind == TypeKind::Record && type.index == inner && type.proof == proof;
    };
    const auto holds = [&](const Slot& field) { return has_part(program, field.type, is_inner); };
    for (std::uint32_t outer = 0; outer < sent.size(); ++outer) {
      if (!sent[outer] || std::ranges::none_of(program.records[outer].fields, holds)) continue;
      shape.carriers[inner].push_back(
          {outer, proof, shape.has_leads_to && is_certain(program, shape, proof)});
    }
  };
  for (std::uint32_t proof = 0; proof < program.proofs.size(); ++proof) {
    add(program.proofs[proof].record, proof);
  }
  for (std::uint32_t record = 0; record < program.records.size(); ++record) {
    if (program.records[record].relayed) add(record, nowhere);
  }
}

/// `seen` has the records that were already searched.
bool search_parts(const Program& program, const Type& whole, const TypeTest& test, bool in_digests,
                  std::set<std::uint32_t>& seen) {
  if (test(whole)) return true;
  if (whole.kind == TypeKind::Digest && !in_digests) return false;
  const auto has = [&](const Type& part) {
    return search_parts(program, part, test, in_digests, seen);
  };
  if (whole.kind != TypeKind::Record) return std::ranges::any_of(whole.arguments, has);
  return seen.insert(whole.index).second &&
         std::ranges::any_of(program.records[whole.index].fields, has, &Slot::type);
}

}  // namespace

ModelShape::ModelShape(const Program& program)
    : watched(program.records.size()),
      awaited(program.records.size()),
      forgotten(program.records.size()),
      carriers(program.records.size()),
      has_leads_to(std::ranges::any_of(program.properties, [](const Property& property) {
        return property.kind == PropertyKind::LeadsTo;
      })) {
  find_observed_records(program, *this);
  // Without a LEADSTO, forgetting a statement that is only waited for equals never receiving it.
  for_each_body_statement(program, [&](std::uint32_t, const Transition&, const Statement& one) {
    if (one.kind != StatementKind::Forget) return;
    forgotten[one.index] = watched[one.index] || (has_leads_to && awaited[one.index]);
  });
  if (has_leads_to) find_publish_sites(program, *this);
  find_carriers(program, *this);
  for (std::uint32_t record = 0; record < program.records.size(); ++record) {
    has_evidence.push_back(
        mommie::has_evidence(program, {.kind = TypeKind::Record, .index = record}));
    std::vector<bool>& fields = unread.emplace_back();
    for (const Slot& field : program.records[record].fields) {
      fields.push_back(field.type.kind == TypeKind::Set && !has_evidence.back() &&
                       !program.records[record].proved);
    }
  }
  mark_fields_in_expressions(program, *this);
  mark_fields_in_quorums(program, *this);
}

bool ModelShape::has_sites(std::uint32_t record) const {
  return std::ranges::any_of(
      sites, [&](const PublishSite& site) { return site.statement->index == record; });
}

bool ModelShape::is_audited(std::uint32_t record) const {
  return std::ranges::contains(carriers[record], nowhere, &Carrier::proof);
}

std::optional<std::uint32_t> ModelShape::site_of(const Statement& publish) const {
  const auto found = std::ranges::find(sites, &publish, &PublishSite::statement);
  if (found == sites.end()) return std::nullopt;
  return static_cast<std::uint32_t>(found - sites.begin());
}

const Test::Domain* listed_domain(const Test& test, const Type& type) {
  const auto found = std::ranges::find_if(test.domains, [&](const Test::Domain& domain) {
    const bool same_range = domain.type.low == type.low && domain.type.high == type.high;
    return domain.type == type && (type.kind != TypeKind::Int || type.is_endless() || same_range);
  });
  return found == test.domains.end() ? nullptr : &*found;
}

bool contains_type(const Program& program, const Type& whole, const Type& part) {
  return has_part(program, whole, [&](const Type& one) { return one == part; });
}

bool has_part(const Program& program, const Type& whole, const TypeTest& test) {
  std::set<std::uint32_t> seen;
  return search_parts(program, whole, test, false, seen);
}

bool reaches_part(const Program& program, const Type& whole, const TypeTest& test) {
  std::set<std::uint32_t> seen;
  return search_parts(program, whole, test, true, seen);
}

bool has_evidence(const Program& program, const Type& type) {
  return has_part(program, type, [](const Type& part) {
    return part.kind == TypeKind::Digest || part.proof != nowhere;
  });
}

std::optional<std::vector<const Expr*>> heard_issuers(const Program& program, const Role& role,
                                                      std::uint32_t record) {
  std::vector<const Expr*> all;
  bool is_fixed = program.records[record].proved;
  for_each_pattern(role, [&](const Pattern& pattern) {
    if (pattern.record != record) return;
    for_each_expression(pattern.issuers, [&](const Expr& part) {
      is_fixed &= part.op == Op::Constant || part.op == Op::Set || part.op == Op::Union ||
                  part.op == Op::Without;
    });
    const auto is_same = [&](const Expr* other) {
      return is_same_expression(*other, pattern.issuers);
    };
    if (std::ranges::none_of(all, is_same)) all.push_back(&pattern.issuers);
  });
  return is_fixed ? std::optional{all} : std::nullopt;
}

bool is_forgeable(const Program& program, const Signature& function) {
  return function.result.kind == TypeKind::Bytes &&
         std::ranges::none_of(function.parameters, [&](const Slot& parameter) {
           return has_evidence(program, parameter.type);
         });
}

bool is_recursive_digest(const Program& program, const Type& type) {
  return type.kind == TypeKind::Digest &&
         reaches_part(program, type.arguments.front(),
                      [&](const Type& part) { return part == type; });
}

bool closes_cycle(const Program& program, const Type& digest, std::uint32_t record) {
  return reaches_part(program, digest, [&](const Type& part) {
    return part.kind == TypeKind::Record && part.index == record;
  });
}

}  // namespace parley::mommie
