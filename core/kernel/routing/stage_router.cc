// SPDX-License-Identifier: Apache-2.0
#include "core/kernel/routing/stage_router.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "core/api/broadcast.h"
#include "core/kernel/routing/quorum_stream.h"
#include "core/kernel/routing/relay_stream.h"

namespace parley::routing {
namespace {

/// Forwarded calls, host reports and delay reports have types from here on.
constexpr std::uint16_t reserved_type_min = 0xFE00;

class StageRouter final : public Router {
 public:
  StageRouter(const Tables& tables, PrincipalId self, RouterOutlet& outlet,
              ReporterLookup reporter_of)
      : tables_(tables), self_(self), outlet_(outlet), reporter_of_(reporter_of) {
    for (const ObjectEntry& object : tables.deployment.objects) {
      if (object.layout == nullptr && object.hosts().contains(self)) {
        add_backend(object.instance, object);
      }
    }
    align_sends(true);
  }

  bool take(InstanceId id, const Send& send) override {
    const auto& rules = instance(id).rule_of_peer;
    const auto rule = rules.find(send.to);
    if (rule == rules.end() || send.type.value >= reserved_type_min) return false;
    const StreamKey key{rule->second, send.type};
    if (Broadcast* same = broadcast_for(key, send)) {
      same->to.insert(send.to);
    } else {
      step_.emplace_back(key, Broadcast{send.record, {send.to}});
    }
    return true;
  }

  void end_step(InstanceId id, const Machine& machine, const Membership& members) override {
    for (auto& [key, message] : step_) {
      std::unique_ptr<Stream>& stream = instance(id).streams[key];
      if (stream == nullptr) stream = make_stream(id, key, machine);
      stream->send(std::move(message), members.members);
    }
    step_.clear();
  }

  PrincipalSet cut_off(InstanceId id, const Disseminator& plugin,
                       const RelayedStatement& statement) override {
    return instance(id).health.cut_off(plugin, statement);
  }

  void on_escalated(InstanceId id, const PrincipalSet& owed) override {
    instance(id).health.on_stalled();
    instance(id).health.on_missed(owed);
  }

  void on_heard(InstanceId id, PrincipalId peer) override {
    Instance& heard = instance(id);
    heard.health.on_heard(peer);
    for (const auto& [key, stream] : heard.streams) stream->on_heard(peer);
  }

  void on_acknowledged(InstanceId id, PrincipalId peer, PublicationId publication) override {
    Instance& issuer = instance(id);
    issuer.health.on_acknowledged(peer);
    for (const auto& [key, stream] : issuer.streams) stream->on_acknowledged(peer, publication);
  }

  void on_timer(std::uint64_t timer) override {
    for (auto& [id, each] : instances_) {
      each.health.on_timer(timer);
      for (const auto& [key, stream] : each.streams) stream->on_timer(timer);
    }
  }

  void stop() override {
    for (const auto& [id, each] : instances_) {
      for (const auto& [key, stream] : each.streams) stream->flush();
    }
    align_sends(false);
  }

 private:
  /// The positions of a rule, and of its first stage that applies to a backend.
  struct RuleUse {
    std::size_t rule;
    std::size_t stage;
    friend auto operator<=>(const RuleUse&, const RuleUse&) = default;
  };
  using StreamKey = std::pair<RuleUse, StatementType>;

  struct Instance {
    Instance(RouterOutlet& outlet, InstanceId id) : health(outlet, id) {}

    PathHealth health;
    std::map<PrincipalId, RuleUse> rule_of_peer;  ///< Sends to other peers are left to the kernel.
    std::map<StreamKey, std::unique_ptr<Stream>> streams;
    bool aligns_sends = false;
  };

  Instance& instance(InstanceId id) {
    return instances_.try_emplace(id, outlet_, id).first->second;
  }

  bool declares(parley_kind kind, const PluginUse& use, std::uint64_t guarantee) const {
    return (tables_.catalogue->find(kind, use.name)->descriptor->guarantees & guarantee) != 0;
  }

  /// apps/host/deployment/idle_dissemination.cc warns about the stages that this passes over.
  std::optional<std::size_t> first_stage(const DisseminationRule& rule,
                                         const PluginUse& backend) const {
    if (declares(PARLEY_KIND_BACKEND, backend, guarantee_no_broadcasts)) return std::nullopt;
    for (std::size_t i = 0; i < rule.stages.size(); ++i) {
      if (rule.stages[i].collects) continue;
      const PluginUse& plugin = rule.stages[i].disseminator;
      if (declares(PARLEY_KIND_DISSEMINATOR, plugin, guarantee_targets_all)) break;
      if (declares(PARLEY_KIND_DISSEMINATOR, plugin, PARLEY_GUARANTEE_RELAYS) ||
          !declares(PARLEY_KIND_BACKEND, backend, guarantee_waits_for_all)) {
        return i;
      }
    }
    return std::nullopt;
  }

  void add_backend(InstanceId id, const ObjectEntry& object) {
    Instance& added = instance(id);
    for (std::size_t rule = 0; rule < tables_.dissemination_rules.size(); ++rule) {
      const auto stage = first_stage(tables_.deployment.dissemination[rule], object.backend);
      if (!stage) continue;
      (object.hosts() - PrincipalSet{self_}).for_each([&](PrincipalId peer) {
        if (&tables_.dissemination(self_, id, {peer}) == &tables_.dissemination_rules[rule].route) {
          added.rule_of_peer.emplace(peer, RuleUse{rule, *stage});
        }
      });
    }
    added.aligns_sends = !added.rule_of_peer.empty() &&
                         declares(PARLEY_KIND_BACKEND, object.backend, guarantee_aligns_sends);
  }

  void align_sends(bool wanted) {
    for (const auto& [id, each] : instances_) {
      if (!each.aligns_sends) continue;
      outlet_.submit(id, port_align_sends, written([&](Writer& out) { out.flag(wanted); }));
    }
  }

  /// The broadcast of this step that the message can join without overtaking another one, or null.
  Broadcast* broadcast_for(const StreamKey& key, const Send& send) {
    if (send.record.size() < staged_size_min) return nullptr;
    for (auto earlier = step_.rbegin(); earlier != step_.rend(); ++earlier) {
      Broadcast& message = earlier->second;
      if (earlier->first != key || message.record.size() < staged_size_min) continue;
      if (message.to.contains(send.to)) break;
      if (message.record == send.record) return &message;
    }
    return nullptr;
  }

  std::unique_ptr<Stream> make_stream(InstanceId id, const StreamKey& key, const Machine& machine) {
    const auto& [use, type] = key;
    const StreamSetting setting{.outlet = outlet_,
                                .tables = tables_,
                                .rule = tables_.dissemination_rules[use.rule].route,
                                .machine = machine,
                                .self = self_,
                                .instance = id,
                                .type = type,
                                .reporter = reporter_of_(machine)};
    if (setting.rule.stages[use.stage].relays) {
      return std::make_unique<RelayStream>(setting, instance(id).health);
    }
    return std::make_unique<QuorumStream>(setting, use.stage);
  }

  const Tables& tables_;
  PrincipalId self_;
  RouterOutlet& outlet_;
  ReporterLookup reporter_of_;
  std::map<InstanceId, Instance> instances_;
  std::vector<std::pair<StreamKey, Broadcast>> step_;
};

}  // namespace

std::unique_ptr<Router> make_stage_router(const Tables& tables, PrincipalId self,
                                          RouterOutlet& outlet, ReporterLookup reporter_of) {
  const auto has_stages = [&](const Tables::CoveredDissemination& rule) {
    return !rule.route.stages.empty() && rule.route.issuers.contains(self);
  };
  if (std::ranges::none_of(tables.dissemination_rules, has_stages)) return nullptr;
  return std::make_unique<StageRouter>(tables, self, outlet, reporter_of);
}

}  // namespace parley::routing
