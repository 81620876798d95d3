// SPDX-License-Identifier: Apache-2.0
//
// How statements travel along the path of a relaying stage (core/api/disseminator.h).
//
// Every node on the path checks the issuer's seal, so a relay cannot forge. A node forwards a
// statement only if it came from a predecessor on its path, and once for each stage, because the
// seal covers a serial number. A Byzantine relay therefore cannot amplify a statement or make it
// loop. It can withhold one until the issuer escalates.
#include <algorithm>

#include "core/kernel/kernel_notes.h"
#include "core/kernel/node_state.h"

namespace parley {
namespace {

// Beyond these limits, a node forwards statements without waiting for equal ones.
constexpr std::size_t gatherings_max = 1'024;
constexpr std::size_t gathered_bytes_max = std::size_t{16} << 20;

PrincipalSet hops_from(const Disseminator& plugin, const RelayedStatement& statement,
                       PrincipalId node) {
  return plugin.next_hops(statement, node) - PrincipalSet{node, statement.issuer};
}

/// These nodes, and all that get the statement through them.
PrincipalSet reached_through(const Disseminator& plugin, const RelayedStatement& statement,
                             PrincipalSet nodes) {
  for (std::vector<PrincipalId> open = nodes.members(); !open.empty();) {
    const PrincipalSet next = hops_from(plugin, statement, open.back()) - nodes;
    open.pop_back();
    next.for_each([&](PrincipalId node) { open.push_back(node); });
    nodes |= next;
  }
  return nodes;
}

}  // namespace

Node::State::Path Node::State::own_path(const Publication& publication, const StageRoute& stage,
                                        const PrincipalSet& issuers) {
  const Statement& statement = publication.statement;
  const Hosted& owner = *hosted(statement.instance);
  std::optional<PrincipalId> target = stage.target;
  if (!stage.target_name.empty()) {
    target = owner.machine->principal_named(stage.target_name);
    if (target && !owner.route->hosts.contains(*target)) target.reset();
  }
  return {statement.instance,
          statement.type,
          dissemination.route(publication),
          stage,
          dissemination.disseminator(statement.instance, stage),
          {self, statement.verifiers, issuers, target, publication.serial}};
}

PrincipalSet Node::State::relays_of(const Publication& publication) {
  if (publication.serial == 0) return {};
  const DisseminationRoute& rule = dissemination.route(publication);
  const PrincipalSet issuers =
      rule.issuers & tables->instance(publication.statement.instance)->hosts;
  PrincipalSet nodes;
  for (const StageRoute& stage : rule.stages) {
    if (!stage.relays) continue;
    const Path path = own_path(publication, stage, issuers);
    nodes |= reached_through(path.plugin, path.statement, {self});
  }
  return nodes - PrincipalSet{self};
}

bool Node::State::start_relay(Publication& publication) {
  const Statement& statement = publication.statement;
  const DisseminationRoute& rule = dissemination.route(publication);
  const PrincipalSet issuers = rule.issuers & tables->instance(statement.instance)->hosts;
  const Path path = own_path(publication, rule.stages[publication.stage], issuers);
  const PrincipalSet reached =
      reached_through(path.plugin, path.statement, hops_from(path.plugin, path.statement, self));
  PrincipalSet unsealed = reached;
  for (const SealedBody& sealed : publication.sealed) unsealed -= sealed.verifiers;
  if (reached.empty() || !unsealed.empty()) return false;
  for (const PrincipalId verifier : (reached & statement.verifiers).members()) {
    if (!may_exchange(statement.instance, verifier)) return false;
  }
  BundleItem item{.body = publication.sealed.front().body,
                  .certificates = publication.attachment,
                  .stage = publication.stage,
                  .target = path.statement.target};
  const std::size_t offset = text_of(item.body).find(text_of(statement.record));
  if (offset != std::string_view::npos) {
    item.record_offset = offset;
    item.record_size = statement.record.size();
  }
  for (const SealedBody& sealed : publication.sealed) {
    const PrincipalSet checkers = sealed.verifiers & reached;
    if (checkers.empty()) continue;
    if (sealed.evidence) {
      item.seals.push_back({checkers, *sealed.evidence});
      continue;
    }
    for (const PrincipalId checker : checkers.members()) {
      const std::optional<SharedBytes> seal = seal_for(sealed, checker);
      if (!seal) return true;  // evidence_ready starts the stage again.
      item.seals.push_back({{checker}, *seal});
    }
  }
  forward(path, item);
  if (router && (!publication.once || publication.confirms)) {
    const PrincipalSet cut_off = router->cut_off(path.instance, path.plugin, path.statement);
    send_publication(publication, cut_off & publication.targeted);
  }
  return true;
}

void Node::State::send_directly(InstanceId instance, const Send& send, bool bundled) {
  if (hosted(instance)->suspension) return;
  // A frame of its own would overtake the bundle that is being filled.
  for (const auto& [key, batch] : batches) bundled = bundled || key.to == send.to;
  seal_and_send({instance, send.type, self, {send.to}, {}, send.record}, send.to, {},
                &tables->dissemination(self, instance, {send.to}, send.type), bundled);
}

PublicationId Node::State::send_relayed(const Statement& statement, std::size_t stage) {
  // These ids count down from the top, away from those of machines.
  const PublicationKey key{statement.instance, PublicationId{~++serials}};
  const bool is_full = dissemination.size() >= tables->deployment.limits.publications;
  if (is_full || hosted(key.instance)->suspension || dissemination.find(key)) return key.id;
  dissemination.add(key, {.statement = statement, .stage = stage, .ended = true, .once = true});
  begin(key);
  progress(key);
  return key.id;
}

bool Node::State::relay(const BundleItem& item, const FrameView& frame, PrincipalId from) {
  const auto refuse = [&] {
    note(kernel_notes::relay_refused, {from.value, frame.issuer.value});
    return true;
  };
  const InstanceRoute* instance = tables->instance(frame.instance);
  const DisseminationRoute& rule =
      tables->dissemination(frame.issuer, frame.instance, frame.verifiers, frame.type);
  const std::uint64_t position = item.stage.value_or(rule.stages.size());
  if (instance == nullptr || !instance->hosts.contains(frame.issuer) || frame.serial == 0 ||
      !instance->hosts.includes(frame.verifiers) || frame.verifiers.contains(frame.issuer) ||
      position >= rule.stages.size() || !rule.stages[position].relays ||
      !fits_bundle(frame.instance, item.size() / 2)) {
    return refuse();
  }
  const StageRoute& stage = rule.stages[position];
  const PrincipalSet issuers = rule.issuers & instance->hosts;
  // Nodes may disagree on whom a name stands for, so they follow the issuer.
  const std::optional<PrincipalId> target = stage.target_name.empty() ? stage.target : item.target;
  const Path path{frame.instance,
                  frame.type,
                  rule,
                  stage,
                  dissemination.disseminator(frame.instance, stage),
                  {frame.issuer, frame.verifiers, issuers, target, frame.serial}};
  if (!hops_from(path.plugin, path.statement, from).contains(self)) return refuse();
  if (!relayed[{frame.issuer, position}].admit(frame.serial)) {
    note(kernel_notes::relay_duplicate, {from.value, frame.issuer.value});
    return false;
  }
  forward(path, item);
  return true;
}

void Node::State::forward(const Path& path, const BundleItem& item) {
  const PrincipalId issuer = path.statement.issuer;
  const PrincipalSet hops = hops_from(path.plugin, path.statement, self);
  if (issuer != self && !hops.empty()) {
    note(kernel_notes::relayed, {issuer.value, path.statement.serial});
  }
  const std::uint32_t wanted = path.plugin.gather_count(path.statement, self);
  const bool is_last = path.statement.verifiers == PrincipalSet{self};
  const bool gathers = wanted > 1 && !is_last && gatherings.size() < gatherings_max &&
                       gathered_bytes < gathered_bytes_max;
  const auto found =
      gathers ? gatherings.try_emplace({path.instance, path.type, fingerprint(item.record())}).first
              : gatherings.end();
  hops.for_each([&](PrincipalId to) {
    BundleItem copy = item;
    if (copy.seals.size() > 1) {
      const PrincipalSet behind = reached_through(path.plugin, path.statement, {to});
      std::erase_if(copy.seals,
                    [&](const auto& seal) { return (seal.verifiers & behind).empty(); });
    }
    const BatchKey key{path.instance, to, &path.rule, Lane::Forwarded};
    if (!gathers) return post(key, std::move(copy));
    found->second.posts.emplace_back(key, std::move(copy));
  });
  if (!gathers) return;
  Gathering& gathering = found->second;
  gathering.bytes += item.size();
  gathered_bytes += item.size();
  gathering.issuers.insert(issuer);
  if (gathering.issuers.size() >= wanted || gathering.posts.size() >= bundle_items_max) {
    return release(found);
  }
  if (gathering.timer == 0)
    gathering.timer = set_bundle_timer(path.instance, path.stage.gather_wait);
}

void Node::State::release(Gatherings::iterator found) {
  const auto taken = gatherings.extract(found);
  Gathering& gathering = taken.mapped();
  gathered_bytes -= gathering.bytes;
  if (gathering.timer != 0) {
    out->timers.push_back(
        {{std::get<InstanceId>(taken.key()), TimerKey::Owner::Bundle, gathering.timer}});
  }
  for (auto& [key, item] : gathering.posts) post(key, std::move(item));
}

}  // namespace parley
