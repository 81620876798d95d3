// SPDX-License-Identifier: Apache-2.0
#include "oracle/hierarchy/oracles.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "oracle/hierarchy/map.h"

namespace parley {
namespace {

using oracle::entity_id;
using oracle::level_of;
using oracle::position_of;

/// Questions to the Oracle above have numbers from here on.
constexpr std::uint64_t requests_above = std::uint64_t{1} << 40;

std::uint32_t levels_of(std::uint32_t domain, std::uint32_t fanout) {
  std::uint32_t levels = 0;
  for (std::uint64_t size = 1; size < domain; size *= fanout) ++levels;
  return levels;
}

OracleOptions home_options(OracleOptions options, std::uint32_t domain) {
  if (domain == 0) return options;
  const std::uint32_t first = options.self.value / domain * domain;
  options.shape.components = std::min(domain, options.shape.components - first);
  options.shape.levels = levels_of(domain, options.shape.fanout);
  options.self = PrincipalId{options.self.value - first};
  return options;
}

OracleOptions above_options(OracleOptions options, std::uint32_t domain) {
  options.shape.components = (options.shape.components + domain - 1) / domain;
  options.self = PrincipalId{options.self.value / domain};
  options.port = port_configuration_above;
  options.requests_from = requests_above;
  options.timers = {TimerId{5}, TimerId{6}};
  return options;
}

}  // namespace

std::uint32_t MapPlace::first_on(std::uint32_t level) const {
  std::uint32_t position = first;
  for (std::uint32_t i = 0; i <= level; ++i) position /= fanout;
  return position;
}

EntityId MapPlace::component(std::uint32_t number) const {
  return below == 0 ? EntityId{first + number} : entity_id(below - 1, first + number);
}

EntityId MapPlace::placed(EntityId id) const {
  if (is_component(id)) return component(id.value);
  const std::uint32_t level = level_of(id);
  return entity_id(below + level, first_on(level) + position_of(id));
}

EntityId MapPlace::numbered(EntityId id) const {
  if (is_component(id)) return EntityId{id.value - first};
  const std::uint32_t level = level_of(id);
  if (level < below) return EntityId{position_of(id) - first};
  return entity_id(level - below, position_of(id) - first_on(level - below));
}

HierarchyPart MapPlace::placed(const HierarchyPart& part) const {
  HierarchyPart all;
  for (const SharedEntity& from : part) {
    Entity entity = *from;
    entity.id = placed(from->id);
    entity.parent = placed(from->parent);
    if (from->is_root() && is_domain) {
      entity.parent = entity_id(level_of(entity.id) + 1, position_of(entity.id) / fanout);
    }
    for (EntityMember& member : entity.members) {
      member.id = placed(member.id);
      // Above, hosts are told as they are.
      if (below == 0) member.host.value += first;
    }
    all.push_back(std::make_shared<const Entity>(std::move(entity)));
  }
  return all;
}

MapChange MapPlace::numbered(MapChange change) const {
  if (change.kind == MapChangeKind::Suspect && below == 0) change.component.value -= first;
  change.entity = numbered(change.entity);
  if (change.kind == MapChangeKind::Promote) change.member = numbered(change.member);
  return change;
}

Oracles::Oracles(const OracleOptions& options, std::uint32_t domain)
    : self_(options.self),
      domain_(domain),
      home_place_{.fanout = options.shape.fanout},
      home_(home_options(options, domain)) {
  if (domain == 0) return;
  home_place_.first = options.self.value / domain * domain;
  home_place_.is_domain = true;
  above_place_ = {.fanout = options.shape.fanout, .below = levels_of(domain, options.shape.fanout)};
  above_.emplace(above_options(options, domain));
}

void Oracles::begin(Effects& effects) {
  stop_leading();
  home_.begin(effects);
}

void Oracles::beat(Effects& effects) {
  home_.beat(effects);
  if (leads_) above_->beat(effects);
}

void Oracles::report(const MapChange& change) {
  if (!is_above(level_of(change.entity))) {
    home_.report(home_place_.numbered(change));
  } else if (leads_) {
    above_->report(above_place_.numbered(change));
  }
}

void Oracles::hurry(std::uint32_t level, Effects& effects) {
  if (!is_above(level)) {
    home_.hurry(effects);
  } else if (leads_) {
    above_->hurry(effects);
  }
}

Oracles::News Oracles::on_answer(RequestId request, ByteView result, Effects& effects) {
  if (request.value < requests_above) {
    const News news = home_.on_answer(request, result, effects);
    if (above_ && news == News::Part) follow_home(effects);
    if (news == News::Left) stop_leading();
    return news;
  }
  const News news = above_->on_answer(request, result, effects);
  if (!leads_) {
    stop_leading();  // It led when it asked, and does not now.
    return News::None;
  }
  if (news != News::Removed) return news;
  above_->forget_part();  // The whole domain was taken for dead.
  // Without its own Oracle it is silent, and would hold up the others again.
  home_.has_lease() ? lead(effects) : stop_leading();
  return News::Part;
}

/// Effect: the Oracle above hears who leads the domain, if this component does.
void Oracles::follow_home(Effects& effects) {
  const HierarchyPart& part = home_.part();
  const PrincipalId self{self_.value - home_place_.first};
  const bool leads = part.size() == above_place_.below && part.back()->members.front().host == self;
  if (!leads) return stop_leading();
  const bool is_new = !std::exchange(leads_, true);
  if (is_new || part.back()->epoch != led_) lead(effects);
}

void Oracles::stop_leading() {
  leads_ = false;
  if (above_) above_->forget_part();
}

void Oracles::lead(Effects& effects) {
  const Entity& root = *home_.part().back();
  led_ = root.epoch;
  above_->enter({.kind = MapChangeKind::Lead,
                 .component = PrincipalId{self_.value / domain_},
                 .life = root.epoch.value,
                 .epoch = root.renewed,
                 .host = self_},
                effects);
}

/// Whether the Oracle above has this component act for its domain.
bool Oracles::acts_above() const {
  if (!leads_ || above_->part().empty()) return false;
  const EntityId domain = component_entity(PrincipalId{self_.value / domain_});
  const std::vector<EntityMember>& members = above_->part().front()->members;
  return std::any_of(members.begin(), members.end(), [&](const EntityMember& one) {
    return one.id == domain && one.host == self_;
  });
}

bool Oracles::on_timer(TimerId timer) {
  if (home_.on_timer(timer)) return true;
  return above_ && above_->on_timer(timer) && acts_above();
}

HierarchyPart Oracles::part() const {
  if (!above_) return home_.part();
  HierarchyPart all = home_place_.placed(home_.part());
  if (!acts_above()) return all;
  const HierarchyPart more = above_place_.placed(above_->part());
  all.insert(all.end(), more.begin(), more.end());
  return all;
}

Misfit Oracles::misfit() const {
  return home_.misfit() == Misfit::None && leads_ ? above_->misfit() : home_.misfit();
}

void Oracles::encode(StateWriter& out) const {
  home_.encode(out);
  if (!above_) return;
  above_->encode(out);
  out.flag(leads_);
  out.varint(led_.value);
}

}  // namespace parley
