// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/compose.h"

#include <algorithm>

#include "apps/control/revision/code_rollout.h"
#include "core/kernel/open_membership.h"
#include "core/kernel/wires.h"

namespace parley::revision {
namespace {

bool has_same_effect(const LinkRule& left, const LinkRule& right) {
  return left.kind == right.kind && left.is_private == right.is_private;
}

bool has_same_effect(const AuthenticationRule& left, const AuthenticationRule& right) {
  return left.mechanisms.front().name == right.mechanisms.front().name &&
         left.scope.types == right.scope.types;
}

/// Appends the earlier rules. Neither file covers the pair of a node that leaves a group and one
/// that enters it, so both versions of a rule are also combined. That omits the `absent` nodes,
/// for which new nodes then need no keys.
template <class Rule>
void append_earlier_rules(std::vector<Rule>& rules, const std::vector<Rule>& earlier,
                          const PrincipalSet& absent) {
  std::vector<Rule> combined;
  for (const Rule& before : earlier) {
    for (Rule rule : rules) {
      RuleScope& scope = rule.scope;
      const bool overlaps =
          !(scope.from & before.scope.from).empty() || !(scope.to & before.scope.to).empty();
      if (!overlaps || !has_same_effect(rule, before)) continue;
      if (scope.from.includes(before.scope.from) && scope.to.includes(before.scope.to)) continue;
      scope.from |= before.scope.from - absent;
      scope.to |= before.scope.to - absent;
      combined.push_back(std::move(rule));
    }
  }
  rules.insert(rules.end(), earlier.begin(), earlier.end());
  rules.insert(rules.end(), combined.begin(), combined.end());
}

void add_earlier_document(const Revision& revision, const Contents& earlier, Deployment& result,
                          Catalogue& catalogue) {
  const Deployment& before = earlier.deployment;
  for (std::size_t i = 0; i < std::min(before.principals.size(), revision.nodes.size()); ++i) {
    if (result.principals[i].removed && revision.nodes[i].stage != NodeStage::Removed) {
      result.principals[i] = before.principals[i];
    }
  }
  append_earlier_rules(result.links, before.links, revision.excused);
  append_earlier_rules(result.authentication, before.authentication, revision.excused);
  append_earlier_rules(result.non_repudiation, before.non_repudiation, revision.excused);
  for (const parley_kind kind :
       {PARLEY_KIND_AUTHENTICATOR, PARLEY_KIND_STORE, PARLEY_KIND_BACKEND, PARLEY_KIND_OBJECT}) {
    for (const Plugin* plugin : earlier.catalogue->of_kind(kind)) catalogue.add(*plugin);
  }
}

ObjectEntry entry_for(const InstanceRecord& record, ObjectEntry entry) {
  const PrincipalSet hosts = entry.hosts() | record.extra_hosts;
  if (record.stage != InstanceStage::Current) entry.name += '#' + std::to_string(record.id.value);
  entry.instance = record.id;
  entry.origin = record.origin;
  entry.predecessor = record.predecessor;
  entry.membership.order = record.founders;
  entry.membership.members.clear();
  for (const PrincipalId founder : record.founders) entry.membership.members.insert(founder);
  entry.membership.learners = record.learners;
  if (!entry.is_byzantine()) entry.standby = hosts - entry.membership.members - record.learners;
  return entry;
}

/// Every host of an object calls the object's configuration master locally.
Status connect_masters(Deployment& deployment) {
  for (const ObjectEntry& object : deployment.objects) {
    for (const Wire& wire : object.wires) {
      const auto master = std::ranges::find(deployment.objects, wire.to, &ObjectEntry::instance);
      const bool lacks_hierarchy =
          wire.from == port_presence &&
          hierarchy_of(object, deployment.programs) == deployment.programs.cend();
      if (master == deployment.objects.end() || lacks_hierarchy) {
        return Error{ErrorCode::Configuration,
                     "object " + object.name + " needs its Oracle, and that Oracle's program on " +
                         "all of its nodes, until the change ends; first remove its " +
                         "`configuration` in a change of its own"};
      }
      master->standby |= object.hosts() - master->hosts() - deployment.removed();
    }
  }
  return {};
}

/// Until its step Resume, a DApp keeps its earlier definition, or does not run.
std::vector<DAppEntry> current_dapps(const Revision& revision, const std::vector<Contents>& files) {
  std::vector<DAppEntry> dapps;
  for (const DAppEntry& latest : files.back().deployment.dapps) {
    const InstanceRecord* const record = revision.current(latest.name);
    if (record == nullptr) continue;
    const std::vector<DAppEntry>& defined = files[record->document].deployment.dapps;
    const auto entry = std::ranges::find(defined, latest.name, &DAppEntry::name);
    dapps.push_back(entry == defined.end() ? latest : *entry);
  }
  return dapps;
}

/// An earlier DApp may still use an object that the change replaces by an empty one.
void connect_dapps(const Revision& revision, Deployment& deployment) {
  for (DAppEntry& dapp : deployment.dapps) {
    for (Wire& wire : dapp.wires) {
      const InstanceId first = wire.to;
      for (const InstanceStage stage : {InstanceStage::Outgoing, InstanceStage::Current}) {
        for (const InstanceRecord& each : revision.instances) {
          if (each.stage == stage && each.first_id() == first) wire.to = each.id;
        }
      }
    }
  }
}

/// The last file decides the members, also at a node that still runs earlier code. New ones wait
/// for the first step, after which every node knows them.
void assign_open_members(const Revision& revision, const std::vector<Contents>& files,
                         Deployment& deployment) {
  const Contents& last = files.back();
  if (!revision.histories && !revision.documents.back().plugins.contains(all_pinned)) return;
  const bool is_at_first_step =
      files.size() > 1 && revision.step() != nullptr && revision.steps_done == 0;
  for (ProgramEntry& program : deployment.programs) {
    const PrincipalSet* const members =
        open_members(*last.deployment.program(program.instance), last.deployment, *last.catalogue);
    if (members == nullptr) continue;
    PrincipalSet waiting;
    if (is_at_first_step) {
      waiting = *members & revision.nodes_in(NodeStage::Joining);
      const ProgramEntry* const was = files[files.size() - 2].deployment.program(program.instance);
      const PrincipalSet* const before =
          was == nullptr ? nullptr : group_constant(*was, components_constant);
      if (before != nullptr) waiting |= *members - *before;
    }
    set_open_members(program, *members, waiting);
  }
}

}  // namespace

Numbering numbering_for(const Document& document) {
  return {.principals = document.principals,
          .instances = {document.instances.begin(), document.instances.end()},
          .members = document.members};
}

Revision first_revision(const Deployment& deployment, std::string content) {
  Revision revision;
  for (const PrincipalEntry& each : deployment.principals) revision.nodes.push_back({each.name});
  for (const ObjectEntry& each : deployment.objects) {
    revision.instances.push_back({.name = each.name,
                                  .id = each.instance,
                                  .founders = each.membership.order,
                                  .learners = each.membership.learners,
                                  .members = each.membership.members});
  }
  for (const ProgramEntry& each : deployment.programs) {
    revision.instances.push_back({each.name, each.instance});
  }
  for (const DAppEntry& each : deployment.dapps) {
    revision.instances.push_back({each.name, each.instance});
  }
  Document document{std::move(content), revision.principal_names()};
  for (const InstanceRecord& each : revision.instances) document.instances[each.name] = each.id;
  revision.documents.push_back(std::move(document));
  return revision;
}

Result<Contents> compose(const Revision& revision, const DocumentReader& read,
                         const PrincipalSet& process) {
  std::vector<Contents> files;
  for (const Document& document : revision.documents) {
    Result<Contents> file = read(document);
    if (!file) return file.error();
    files.push_back(std::move(*file));
  }
  Deployment result = files.back().deployment;
  if (result.principals.size() != revision.nodes.size()) {
    return Error{ErrorCode::BadSource, "the revision and its file list different nodes"};
  }
  const auto catalogue = std::make_shared<Catalogue>(*files.back().catalogue);
  for (auto earlier = files.rbegin() + 1; earlier != files.rend(); ++earlier) {
    add_earlier_document(revision, *earlier, result, *catalogue);
  }
  result.objects.clear();
  for (const InstanceRecord& record : revision.instances) {
    const Contents& file = files[record.document];
    const auto entry = std::ranges::find(file.deployment.objects, record.name, &ObjectEntry::name);
    if (entry == file.deployment.objects.end()) continue;
    result.objects.push_back(entry_for(record, *entry));
    result.objects.back().plugins = file.catalogue;
  }
  Contents composed{{}, catalogue, files.back().plugins};
  if (const std::optional<std::uint64_t> earlier = revision.earlier_code(process))
    composed.catalogue = use_earlier_code(revision, files[*earlier], result, *catalogue);
  assign_open_members(revision, files, result);
  if (Status connected = connect_masters(result); !connected) return connected.error();
  result.dapps = current_dapps(revision, files);
  connect_dapps(revision, result);
  result.revision = revision.number;
  result.deleted = {revision.deleted.begin(), revision.deleted.end()};
  result.isolates_loss = true;
  for (const auto& [instance, id] : revision.histories.value_or(HistoryIds{}))
    result.founded.push_back(instance);
  composed.deployment = std::move(result);
  return composed;
}

void record_document(Document document, Contents& contents) {
  if (contents.deployment.programs.empty()) return;
  const Document numbered = first_revision(contents.deployment, {}).documents.front();
  if (document.is_proposal()) {
    document.principals = numbered.principals;
    document.instances = numbered.instances;
  }
  document.plugins = contents.plugins;
  document.plugins[all_pinned];
  const SharedBytes encoded{encode_document(document)};
  for (ProgramEntry& program : contents.deployment.programs) program.document = encoded;
}

}  // namespace parley::revision
