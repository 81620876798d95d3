// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/reload_rules.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "apps/assembly/plugin_uses.h"
#include "apps/service/backup/backup_settings.h"
#include "apps/service/resp_settings.h"
#include "core/kernel/clock_drift.h"
#include "core/kernel/dapp_factory.h"
#include "core/kernel/wires.h"

namespace parley {
namespace {

bool same_use(const PluginUse& a, const PluginUse& b) {
  return a.name == b.name && a.config == b.config;
}

bool same_scope(const RuleScope& a, const RuleScope& b) {
  return a.from == b.from && a.to == b.to && a.both_ways == b.both_ways && a.types == b.types;
}

bool same_wires(const std::vector<Wire>& a, const std::vector<Wire>& b) {
  return std::ranges::equal(a, b, [](const Wire& x, const Wire& y) {
    return x.from == y.from && x.to == y.to && x.port == y.port;
  });
}

bool same_authentication(const AuthenticationRule& a, const AuthenticationRule& b) {
  return same_scope(a.scope, b.scope) && std::ranges::equal(a.mechanisms, b.mechanisms, same_use);
}

bool same_dissemination(const DisseminationRule& a, const DisseminationRule& b) {
  const auto same_stage = [](const DisseminationStage& x, const DisseminationStage& y) {
    const auto keys = [](const DisseminationStage& s) {
      return std::tie(s.escalate_after, s.target, s.target_name, s.collects, s.gather_wait,
                      s.quorum);
    };
    return same_use(x.disseminator, y.disseminator) && keys(x) == keys(y);
  };
  return same_scope(a.scope, b.scope) && a.nested_below == b.nested_below && a.batch == b.batch &&
         a.compress == b.compress && std::ranges::equal(a.stages, b.stages, same_stage);
}

bool same_mechanism(const Mechanism& a, const Mechanism& b) {
  return a.name == b.name && a.config == b.config;
}

bool route_accepts(const Tables& tables, const AuthenticationRoute& route, const Mechanism& one) {
  return std::ranges::any_of(route.accepts, [&](std::uint8_t index) {
    return same_mechanism(tables.mechanisms[index], one);
  });
}

/// TLS links use the TCP listener, so these two kinds count as one transport.
LinkKind transport_between(const Deployment& deployment, PrincipalId from, PrincipalId to) {
  for (const LinkRule& rule : deployment.links) {
    if (rule.scope.covers(from, to)) return rule.kind == LinkKind::Tls ? LinkKind::Tcp : rule.kind;
  }
  return LinkKind::Tcp;
}

/// The transports on which a node listens. It opens them only when it starts.
std::set<LinkKind> transports_of(const Deployment& deployment, PrincipalId self) {
  std::set<LinkKind> kinds{LinkKind::Tcp};
  for (std::uint32_t i = 0; i < deployment.principals.size(); ++i) {
    kinds.insert(transport_between(deployment, self, PrincipalId{i}));
    kinds.insert(transport_between(deployment, PrincipalId{i}, self));
  }
  return kinds;
}

class ReloadCheck {
 public:
  ReloadCheck(const Tables& running, const Tables& next, PrincipalId self, bool is_revision)
      : running_(running),
        next_(next),
        was_(running.deployment),
        now_(next.deployment),
        self_(self),
        is_revision_(is_revision) {}

  Status run() {
    check_process();
    check_principals();
    check_objects();
    check_programs();
    check_dapps();
    // These compare by number, which is meaningful only if the checks above passed.
    if (reasons_.empty() && !now_.principals[self_.value].removed) {
      check_links();
      check_interactive_mechanisms();
      check_routes();
    }
    if (reasons_.empty()) return {};
    std::string message;
    for (const std::string& reason : reasons_) message += (message.empty() ? "" : "\n") + reason;
    return Error{ErrorCode::Configuration, message};
  }

 private:
  void refuse(std::string reason) {
    if (std::ranges::find(reasons_, reason) == reasons_.end())
      reasons_.push_back(std::move(reason));
  }

  void require(bool unchanged, const std::string& what) {
    if (!unchanged) refuse(what + " has changed, which needs a restart");
  }

  void check_process() {
    require(was_.name == now_.name, "[deployment] name");
    require(was_.data_dir == now_.data_dir, "[deployment] data_dir");
    require(was_.plugin_call_limit == now_.plugin_call_limit, "[plugins] call_limit");
    require(was_.trace.file == now_.trace.file, "[trace] file");
    require(was_.check.refinement == now_.check.refinement, "[check] refinement");
    require(was_.check.programs == now_.check.programs, "[check] programs");
    require(resp_of(was_).object == resp_of(now_).object, "[resp] object");
    require(resp_of(was_).clock_skew_max == resp_of(now_).clock_skew_max, "[resp] clock_skew_max");
  }

  /// The next version of a running instance. Null if it has none.
  template <class Entry>
  const Entry* continued(const Entry& was, const std::vector<Entry>& all,
                         const std::string& table) {
    const Entry* const now = entry_numbered(all, was.instance);
    if (now != nullptr && base_name(now->name) == base_name(was.name)) return now;
    if (!is_revision_) {
      refuse("the list of " + table + " tables has changed: " + was.name +
             " was removed or renumbered, which needs `parley apply` or a restart");
    } else if (next_.instance(was.instance) != nullptr) {
      refuse(table + ' ' + was.name + ": its number was given to another instance");
    }
    return nullptr;
  }

  /// A store's new settings take effect at the next start, for which a revision must carry them.
  bool is_same_store(const PluginUse& was, const PluginUse& now) const {
    return is_revision_ ? was.name == now.name : same_use(was, now);
  }

  bool grows() const { return now_.principals.size() > was_.principals.size(); }

  /// Principals may be appended, and any of them may move.
  void check_principals() {
    for (std::size_t i = 0; i < was_.principals.size(); ++i) {
      const bool listed = i < now_.principals.size();
      if (listed && base_name(was_.principals[i].name) == base_name(now_.principals[i].name))
        continue;
      return refuse("[principals]: expected " + was_.principals[i].name + " as entry " +
                    std::to_string(i + 1) + ", found " +
                    (listed ? now_.principals[i].name : "none") +
                    ". Stored data refers to principals by position, so they cannot be removed, " +
                    "renamed or reordered; restore the list, and add new ones last");
    }
    if (now_.principals[self_.value].removed) return;
    // The check decides at the start whether it sees all hosts of an object.
    require(!grows() || !was_.check.refinement,
            "with [check] refinement, the list of [principals]");
  }

  /// Other nodes may become standbys. The learners of an Oracle that Parley adds by itself follow
  /// the hosts of the objects that it serves; such a node forwards its calls until it is a member.
  void check_hosts(const ObjectEntry& was, const ObjectEntry& now, const std::string& place) {
    // Automatic replacement chooses among the hosts that the node started with.
    require(wire_from(port_presence, was.wires) == nullptr ||
                was.standby - now_.removed() == now.standby - now_.removed(),
            place + "with automatic replacement, standby");
    if (is_revision_) return;
    const PrincipalSet& learners = was.membership.learners;
    require(was.object.name == "oracle" ? now.membership.learners.includes(learners)
                                        : now.membership.learners == learners,
            place + "learners");
    if (!now.standby.includes(was.standby)) {
      refuse(place + "a node was removed from standby, which needs a restart");
    }
    require(was.hosts().contains(self_) || !now.hosts().contains(self_),
            place + "whether " + was_.principals[self_.value].name + " hosts it");
  }

  void check_objects() {
    for (const ObjectEntry& was : was_.objects) {
      const ObjectEntry* const found = continued(was, now_.objects, "[[object]]");
      if (found == nullptr) continue;
      const ObjectEntry& now = *found;
      const std::string place = "[[object]] " + was.name + ": ";
      if (was.object.name != now.object.name && was.object.name.contains('@')) {
        refuse(place + "the code or the constants of its ADO have changed, from " +
               was.object.name + " to " + now.object.name +
               "; restore them, or move the state to a new cluster with "
               "`parley objects export` and `parley objects import`");
      } else {
        const bool has_other_settings = was.object.name == now.object.name;
        require(
            same_use(was.object, now.object),
            place + (has_other_settings
                         ? "type (after `parley objects freeze`, if the setting affects the log)"
                         : "type"));
      }
      require(was.clients == now.clients, place + "clients");
      require(same_use(was.backend, now.backend) && was.program_digest == now.program_digest,
              place + "backend");
      require(is_same_store(was.store, now.store), place + "store");
      require(same_wires(was.wires, now.wires), place + "the master or the Oracle");
      check_hosts(was, now, place);
      if (was.membership.order != now.membership.order) {
        refuse(place + "members lists the initial members and cannot change; restore it, and use " +
               "`parley objects members`");
      }
    }
  }

  void check_same_code(const ProgramEntry& was, const ProgramEntry& now, const std::string& place) {
    require(same_use(was.program, now.program), place + "the program or one of its constants");
    require(running_.catalogue->program(was.program.name)->source() ==
                next_.catalogue->program(now.program.name)->source(),
            place + "the text of its source");
    require(same_use(was.component, now.component), place + "component");
  }

  void check_upgrade(const ProgramEntry& was, const std::string& place) {
    if (running_.instance(was.instance)->code != next_.instance(was.instance)->code &&
        was_.check.programs)
      refuse(place + "its code cannot change while [check] programs is set");
  }

  /// A revision may open and close domains. The first wire leads to the Oracle above them.
  bool has_same_oracles(const ProgramEntry& was, const ProgramEntry& now) const {
    if (is_revision_ && was.wires.size() > 1 && now.wires.size() > 1)
      return was.wires.front().to == now.wires.front().to;
    return same_wires(was.wires, now.wires);
  }

  void check_programs() {
    const auto same_topology = [](const TopologyEntry& a, const TopologyEntry& b) {
      return a.name == b.name && same_use(a.topology, b.topology) && a.fanout == b.fanout &&
             a.period == b.period && a.token_bytes_max == b.token_bytes_max;
    };
    const auto same_feed = [](const FeedEntry& a, const FeedEntry& b) {
      return a.output == b.output && a.program == b.program && a.input == b.input;
    };
    for (const ProgramEntry& was : was_.programs) {
      const ProgramEntry* const found = continued(was, now_.programs, "[[program]]");
      if (found == nullptr) continue;
      const ProgramEntry& now = *found;
      for (const TopologyEntry& used : was_.topologies) {
        const auto is_same = [&](const TopologyEntry& each) { return same_topology(used, each); };
        require(used.name != was.topology || std::ranges::any_of(now_.topologies, is_same),
                "[[topology]]");
      }
      const std::string place = "[[program]] " + was.name + ": ";
      is_revision_ ? check_upgrade(was, place) : check_same_code(was, now, place);
      require(is_same_store(was.store, now.store), place + "store");
      require(was.topology == now.topology && has_same_oracles(was, now), place + "topology");
      require(is_revision_ || std::ranges::equal(was.feeds, now.feeds, same_feed), place + "feeds");
    }
  }

  void check_dapps() {
    for (const DAppEntry& was : was_.dapps) {
      const DAppEntry* const found = continued(was, now_.dapps, "[[dapp]]");
      if (found == nullptr) continue;
      const DAppEntry& now = *found;
      const std::string place = "[[dapp]] " + was.name + ": ";
      require(was.factory->code_digest() == now.factory->code_digest(),
              place + "a procedure or one of its constants");
      require(std::ranges::equal(was.parts, now.parts, {}, &DAppEntry::Part::objects,
                                 &DAppEntry::Part::objects),
              place + "parts");
      require(was.calls_max == now.calls_max, place + "calls_max");
    }
  }

  void check_links() {
    require(clock_drift_max_ppm(was_) == clock_drift_max_ppm(now_), "[[link]] clock_drift_max");
    for (std::uint32_t i = 0; i < was_.principals.size(); ++i) {
      const PrincipalId peer{i};
      if (now_.principals[i].removed) continue;
      require(transport_between(was_, self_, peer) == transport_between(now_, self_, peer) &&
                  transport_between(was_, peer, self_) == transport_between(now_, peer, self_),
              "[[link]] kind (to or from udp or multicast)");
    }
    require(transports_of(was_, self_) == transports_of(now_, self_),
            "[[link]] kind (to or from udp or multicast)");
  }

  /// The Machine part of such a mechanism is known to its log and its peers by its number.
  void check_interactive_mechanisms() {
    for (const auto& [one, other] : {std::pair{&running_, &next_}, std::pair{&next_, &running_}}) {
      for (std::size_t i = 0; i < one->mechanisms.size(); ++i) {
        const Mechanism& mechanism = one->mechanisms[i];
        if (!mechanism.interactive()) continue;
        require(i < other->mechanisms.size() && same_mechanism(mechanism, other->mechanisms[i]) &&
                    (was_.key_epoch == now_.key_epoch ||
                     mechanism.factory->evidence_traits().has_soft_state),
                "the use, position or key epoch of interactive mechanism " + mechanism.name);
        if (build_in(*running_.catalogue, PARLEY_KIND_AUTHENTICATOR, mechanism.name) !=
                build_in(*next_.catalogue, PARLEY_KIND_AUTHENTICATOR, mechanism.name) &&
            !mechanism.factory->evidence_traits().has_soft_state)
          refuse("interactive mechanism " + mechanism.name +
                 " keeps a log, so its new build needs another name");
        require(!grows(),
                "with interactive mechanism " + mechanism.name + ", the list of [principals]");
      }
    }
  }

  void check_routes() {
    std::vector<InstanceId> instances{guard_instance};
    for (const InstanceRoute& route : running_.instances) {
      if (next_.instance(route.id) != nullptr) instances.push_back(route.id);
    }
    for (std::uint32_t i = 0; i < was_.principals.size(); ++i) {
      if (PrincipalId{i} == self_) continue;
      for (const InstanceId instance : instances) {
        for (const bool auditable : {false, true}) {
          for (const StatementType type : types_of(instance)) {
            check_route(self_, PrincipalId{i}, instance, auditable, type);
            check_route(PrincipalId{i}, self_, instance, auditable, type);
          }
        }
      }
    }
  }

  /// The statement types of the instance that rules can tell apart.
  std::vector<StatementType> types_of(InstanceId instance) const {
    std::vector<StatementType> types{type_unnamed};
    const InstanceRoute* route = running_.instance(instance);
    const bool has_names = route != nullptr && route->layout != nullptr;
    for (std::size_t i = 0; has_names && i < route->layout->names.size(); ++i) {
      types.push_back(StatementType{static_cast<std::uint16_t>(i)});
    }
    return types;
  }

  /// Either end may reload first, so each version must accept what the other seals with.
  void check_route(PrincipalId issuer, PrincipalId verifier, InstanceId instance, bool auditable,
                   StatementType type) {
    const AuthenticationRoute* was =
        running_.authentication(issuer, verifier, instance, auditable, type);
    const AuthenticationRoute* now =
        next_.authentication(issuer, verifier, instance, auditable, type);
    if (was == nullptr || now == nullptr) return;
    const Mechanism& old_seal = running_.mechanisms[was->seals];
    const Mechanism& new_seal = next_.mechanisms[now->seals];
    const std::string place = "the rule in line " + std::to_string(now->line.line);
    const auto list = [](const Mechanism& first, const Mechanism& second) {
      return "mechanisms = [\"" + first.name + "\", \"" + second.name + "\"]";
    };
    if (!route_accepts(running_, *was, new_seal)) {
      refuse(place + " switches to " + new_seal.name +
             (new_seal.name == old_seal.name ? " with other settings" : "") +
             ", which the running nodes do not accept yet. Changing a mechanism takes two " +
             "steps: first give all nodes " + list(old_seal, new_seal) + ", then switch");
    } else if (!route_accepts(next_, *now, old_seal)) {
      refuse(place + " drops " + old_seal.name + ", which the running nodes still use. First " +
             "give all nodes " + list(new_seal, old_seal));
    }
  }

  const Tables& running_;
  const Tables& next_;
  const Deployment& was_;
  const Deployment& now_;
  PrincipalId self_;
  bool is_revision_;
  std::vector<std::string> reasons_;
};

}  // namespace

Status check_reload(const Tables& running, const Tables& next, PrincipalId self) {
  return ReloadCheck{running, next, self, false}.run();
}

Status check_adoption(const Tables& running, const Tables& next, PrincipalId self) {
  return ReloadCheck{running, next, self, true}.run();
}

std::vector<std::string> keep_outgoing_mechanisms(const Deployment& running, Deployment& next) {
  std::vector<std::string> kept;
  for (const auto rules : {&Deployment::authentication, &Deployment::non_repudiation}) {
    // With other scopes, the mechanism would be accepted from pairs that never used it.
    const auto scope = &AuthenticationRule::scope;
    if (!std::ranges::equal(running.*rules, next.*rules, same_scope, scope, scope)) continue;
    for (std::size_t i = 0; i < (next.*rules).size(); ++i) {
      const PluginUse& outgoing = (running.*rules)[i].mechanisms.front();
      std::vector<PluginUse>& listed = (next.*rules)[i].mechanisms;
      const auto is_outgoing = [&](const PluginUse& use) { return same_use(use, outgoing); };
      if (std::ranges::any_of(listed, is_outgoing)) continue;
      listed.push_back(outgoing);
      if (std::ranges::find(kept, outgoing.name) == kept.end()) kept.push_back(outgoing.name);
    }
  }
  return kept;
}

std::vector<std::string> changed_tables(const Deployment& running, const Deployment& next) {
  std::vector<std::string> names;
  const auto compare = [&](const char* name, auto&& fields) {
    if (fields(running) != fields(next)) names.emplace_back(name);
  };
  const auto compare_lists = [&](const char* name, auto list, auto&& same) {
    if (!std::ranges::equal(running.*list, next.*list, same)) names.emplace_back(name);
  };
  using D = const Deployment&;
  compare("deployment",
          [](D d) { return std::tie(d.founding, d.allow_founding, d.spread_leaders); });
  compare("plugins", [](D d) { return d.plugin_directories; });
  compare_lists("principals", &Deployment::principals, [](const auto& a, const auto& b) {
    return a.address == b.address && a.listen == b.listen && a.metrics == b.metrics &&
           a.resp == b.resp;
  });
  compare("groups", [](D d) { return d.groups; });
  compare_lists("link", &Deployment::links, [](const LinkRule& a, const LinkRule& b) {
    return same_scope(a.scope, b.scope) && a.kind == b.kind && a.is_private == b.is_private;
  });
  compare_lists("authentication", &Deployment::authentication, same_authentication);
  compare_lists("non_repudiation", &Deployment::non_repudiation, same_authentication);
  compare_lists("dissemination", &Deployment::dissemination, same_dissemination);
  compare_lists("object", &Deployment::objects,
                [](const ObjectEntry& a, const ObjectEntry& b) { return a.hosts() == b.hosts(); });
  if (!std::ranges::contains(names, "object"))
    compare("object", [](D d) { return resp_of(d).object_quotas; });
  compare("program", [](D d) { return d.programs.size(); });
  compare("dapp", [](D d) { return d.dapps.size(); });
  compare("keys", [](D d) { return std::tie(d.key_epoch, d.key_directory); });
  compare("tls", [](D d) {
    return std::tie(d.tls.ca_file, d.tls.certificate_file, d.tls.key_file, d.tls.accept_both);
  });
  compare("limits", [](D d) {
    return std::tie(d.limits.frame_bytes, d.limits.link_queue_bytes, d.limits.publications);
  });
  compare("check", [](D d) { return std::tie(d.check.compare_every, d.check.scrub_rate); });
  compare("backup", [](D d) { return d.backup == nullptr ? BackupSettings{} : *d.backup; });
  compare("log", [](D d) { return std::tie(d.log_level, d.log_format); });
  compare("resp", [](D d) {
    const RespSettings& r = resp_of(d);
    return std::tie(r.request_timeout, r.clients_max, r.bulk_bytes_max, r.idle_timeout,
                    r.login_timeout, r.ordered_pipelines, r.closes_on_outage, r.auth_file,
                    r.tls_certificate_file, r.tls_key_file, r.memory_quota, r.pipeline_bytes_max,
                    r.replies_bytes_max, r.serve, r.like_valkey, r.all_primaries, r.is_standalone,
                    r.io_threads);
  });
  const FrontendSettings& was = frontends_of(running);
  const FrontendSettings& now = frontends_of(next);
  if (!std::ranges::equal(was.entries, now.entries, is_same_frontend) || was.listen != now.listen ||
      was.announce != now.announce)
    names.emplace_back("frontend");
  return names;
}

}  // namespace parley
