// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/check/fairness.h"

#include <algorithm>

#include "apps/lab/check/forgetting.h"

namespace parley::mommie::check {

/// Whether a crash may have taken a statement of that type: from its issuer before anybody heard
/// it, or from whoever heard it and will not be told again. Which ones those are no state says, so
/// none of them has to arrive.
bool Fairness::may_be_lost(std::uint32_t record) const {
  return instance_.crashes > 0 && instance_.program->records[record].is_volatile;
}

bool Fairness::arrives(std::uint32_t record, PrincipalId issuer, const Value& fields) {
  if (may_be_lost(record) || !view_.faulty_among(PrincipalSet{issuer}).empty()) return false;
  if (instance_.shape.forgotten[record]) {
    const Value& bounds = view_.forget_bounds(record);
    if (is_forgotten(instance_.program->records[record], bounds, issuer, fields)) return false;
  }
  return issuer == view_.me() || !instance_.shape.has_sites(record) ||
         is_retransmitted(record, issuer, fields);
}

bool Fairness::arrives(const Pattern& clause, Evaluator& evaluator) {
  // A member has already received the statements that it matches in `known`.
  if (instance_.shape.watched[clause.record]) return true;
  if (may_be_lost(clause.record)) return false;
  const Said match{evaluator.slot(clause.record_slot),
                   evaluator.slot(clause.issuers_slot).as_principals()};
  if (!clause.merges()) {
    return arrives(clause.record, match.issuers.members().front(), match.record);
  }
  PrincipalSet certain = match.issuers - view_.faulty_among(match.issuers);
  if (instance_.shape.forgotten[clause.record] || instance_.shape.has_sites(clause.record)) {
    const Value agreed = univalent(*instance_.program, clause, match.record);
    for (const PrincipalId issuer : certain.members()) {
      if (!contributes(clause, issuer, agreed, evaluator)) certain.erase(issuer);
    }
    evaluator.bind(clause, match);
  }
  // Even a quorum of size 0 needs one statement.
  return !certain.empty() && evaluator.enough(clause, certain);
}

/// Whether a statement of this issuer belongs to the quorum and is certain to arrive.
bool Fairness::contributes(const Pattern& quorum, PrincipalId issuer, const Value& agreed,
                           Evaluator& evaluator) {
  const Value::List& statements = view_.statements_of(issuer.value, quorum.record).list();
  return std::ranges::any_of(statements, [&](const Value& statement) {
    const Value& fields = statement.list()[0];
    if (!statement.list()[1].as_principals().contains(view_.me())) return false;
    if (univalent(*instance_.program, quorum, fields) != agreed) return false;
    evaluator.bind(quorum, {fields, PrincipalSet{issuer}});
    return evaluator.all_hold(quorum.constraints) && arrives(quorum.record, issuer, fields);
  });
}

/// Whether the issuer keeps sending the statement to this member.
bool Fairness::is_retransmitted(std::uint32_t record, PrincipalId issuer, const Value& fields) {
  const std::vector<PublishSite>& sites = instance_.shape.sites;
  for (std::uint32_t i = 0; i < sites.size(); ++i) {
    if (sites[i].statement->index != record) continue;
    for (const Value& publication : view_.publications_of(issuer.value, i).list()) {
      const Value::List& parts = publication.list();
      if (parts[0] != fields || !parts[1].as_principals().contains(view_.me())) continue;
      if (!until_can_match(sites[i], issuer, publication)) return true;
    }
  }
  return false;
}

/// Whether the statements that end the publication exist, so that its issuer may have them.
bool Fairness::until_can_match(const PublishSite& site, PrincipalId issuer,
                               const Value& publication) {
  if (!site.until) return false;
  at_issuer_.become(issuer, nullptr);
  at_issuer_.enter(site.frame);
  for (std::size_t i = 0; i < site.captured.size(); ++i) {
    at_issuer_.slots()[site.first_captured() + i] = publication.list()[2 + i];
  }
  const PrincipalSet issuers = at_issuer_.evaluate(site.until->issuers).as_principals();
  const std::vector<Said> said = view_.published(site.until->record, issuers, PrincipalSet{issuer});
  return !at_issuer_.matches(*site.until, said).empty();
}

}  // namespace parley::mommie::check
