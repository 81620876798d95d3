// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/code_rollout.h"

#include <algorithm>
#include <set>

#include "apps/assembly/plugin_uses.h"
#include "apps/control/revision/library_pins.h"
#include "apps/service/frontend/frontend_settings.h"

namespace parley::revision {
namespace {

template <class Value>
bool add_once(std::vector<Value>& values, const Value& value) {
  if (std::ranges::contains(values, value)) return false;
  values.push_back(value);
  return true;
}

/// The plugins from which the program's machine and component are made.
std::vector<std::pair<parley_kind, std::string>> plugins_of_program(const ProgramEntry& program,
                                                                    const Deployment& deployment) {
  std::vector<std::pair<parley_kind, std::string>> plugins{
      {PARLEY_KIND_PROGRAM, program.program.name}};
  if (!program.component.name.empty())
    plugins.emplace_back(PARLEY_KIND_COMPONENT, program.component.name);
  for (const TopologyEntry& each : deployment.topologies) {
    if (each.name == program.topology)
      plugins.emplace_back(PARLEY_KIND_TOPOLOGY, each.topology.name);
  }
  return plugins;
}

void use_earlier_program(const ProgramEntry& was, const Deployment& deployment, ProgramEntry& now) {
  const auto has_target = [&](const FeedEntry& feed) {
    return std::ranges::contains(deployment.programs, feed.program, &ProgramEntry::name);
  };
  now.program = was.program;
  now.component = was.component;
  now.definition = was.definition;
  now.document = was.document;
  now.layout = was.layout;
  now.feeds.clear();
  std::ranges::copy_if(was.feeds, std::back_inserter(now.feeds), has_target);
}

/// Gives each port the settings that the earlier build of its plugin has declared.
void use_earlier_frontends(const Deployment& earlier, Deployment& deployment) {
  const auto settings = std::make_shared<FrontendSettings>(frontends_of(deployment));
  for (FrontendEntry& entry : settings->entries) {
    for (const FrontendEntry& was : frontends_of(earlier).entries) {
      if (was.plugin.name != entry.plugin.name) continue;
      std::map values = entry.plugin.config.values();
      for (const auto& [key, value] : was.plugin.config.values()) {
        const auto now = values.find(key);
        if (was.name == entry.name || now == values.end() || now->second.index() != value.index())
          values[key] = value;
      }
      entry.plugin.config = Config{std::move(values)};
    }
  }
  deployment.frontends = settings;
}

}  // namespace

void RolloutPlanner::add_object(InstanceId instance, std::string text) {
  add_once(rollout_.instances, instance);
  changes_.push_back(std::move(text));
}

void RolloutPlanner::add_program(const ProgramEntry& was, const ProgramEntry& now) {
  add_once(rollout_.instances, was.instance);
  for (const auto& [kind, name] : plugins_of_program(was, running_.deployment)) {
    // A node that is behind needs the earlier plugin also if the program has changed to another.
    const Plugin* const next = wanted_.catalogue->find(kind, name);
    if (kind == PARLEY_KIND_PROGRAM || next == nullptr ||
        next->build != build_in(*running_.catalogue, kind, name))
      add_once(rollout_.plugins, plugin_key(kind, name));
  }
  changes_.push_back("program " + now.name);
}

void RolloutPlanner::add_plugin(parley_kind kind, const std::string& name) {
  const Plugin* const was = running_.catalogue->find(kind, name);
  const Plugin& now = *wanted_.catalogue->find(kind, name);
  if (was == nullptr || was->build == now.build) return;
  add_once(rollout_.plugins, plugin_key(kind, name));
  add_once(changes_, plugin_key(kind, name) + ' ' + describe_upgrade(*was, now));
}

void RolloutPlanner::add_shared_plugins() {
  for (const UsedPlugin& each : used_plugins(wanted_.deployment)) {
    if (each.kind == PARLEY_KIND_AUTHENTICATOR || each.kind == PARLEY_KIND_STORE ||
        each.kind == PARLEY_KIND_FRONTEND)
      add_plugin(each.kind, each.use->name);
  }
  for (const DisseminationRule& rule : wanted_.deployment.dissemination) {
    for (const DisseminationStage& stage : rule.stages)
      add_plugin(kind_of(stage), stage.disseminator.name);
  }
}

std::string RolloutPlanner::conflict_of(const ProgramEntry& started) const {
  for (const auto& [kind, name] : plugins_of_program(started, wanted_.deployment)) {
    if (!std::ranges::contains(rollout_.plugins, plugin_key(kind, name))) continue;
    return "program " + started.name + " would start with " + plugin_key(kind, name) +
           ", which is being upgraded; start it in a change of its own";
  }
  return {};
}

/// Founders may run builds of their own. This is true of an object's plugin once each of them that
/// differs from this node has been given a new file. The nodes' checks show whether it is the same.
bool RolloutPlanner::unifies(const std::string& key) const {
  const PluginPins& stored = current_.documents.back().plugins;
  if (!pins_of_earlier_release(wanted_.plugins).contains(key) || !stored.contains(key) ||
      !PluginPin::parse(stored.at(key)).digest.empty() || !running_.plugins.contains(key) ||
      running_.plugins.at(key) != wanted_.plugins.at(key) ||
      survey_.local.size() < survey_.live.size())
    return false;
  for (const UsedPlugin& each : used_plugins(wanted_.deployment)) {
    if (each.object != nullptr && plugin_key(each.kind, each.use->name) == key &&
        !DefinedObject{*each.object, *wanted_.catalogue}.immovable_because().empty())
      return false;
  }
  const PluginPin wanted = PluginPin::parse(wanted_.plugins.at(key));
  bool differs = false;
  for (const auto& [node, facts] : survey_.local) {
    if (!facts.plugins.contains(key) ||
        !wanted.is_rebuild_of(PluginPin::parse(facts.plugins.at(key))))
      continue;
    if (!std::ranges::contains(facts.unapplied_plugins, key)) return false;
    differs = true;
  }
  return differs;
}

void RolloutPlanner::add_unified_builds(const ObjectEntry& object, ObjectDifferences& found) const {
  for (const std::string& key : {plugin_key(PARLEY_KIND_OBJECT, object.object.name),
                                 plugin_key(PARLEY_KIND_BACKEND, object.backend.name)}) {
    if (!unifies(key)) continue;
    found.definition.push_back("one build of " + key + " on all nodes");
    found.changes_code = true;
  }
}

void RolloutPlanner::add_steps(Revision& next) const {
  std::string what;
  for (const std::string& each : changes_) what.append(what.empty() ? " (" : "; ").append(each);
  CodeRollout rollout = rollout_;
  const PrincipalSet leaving = wanted_.deployment.removed();
  std::vector<PrincipalId> nodes = current_.nodes_in(NodeStage::Joined).members();
  // A fixed replica would give the fatal entry to one that still runs the faulty code.
  std::ranges::stable_partition(nodes, [&](PrincipalId node) {
    return !survey_.local.contains(node) || survey_.local.at(node).suspended.empty();
  });
  for (const PrincipalId node : nodes) {
    if (!changes_.empty()) rollout.behind.emplace(node, current_.documents.size() - 1);
    // A node that is down adopts the code by itself when it returns.
    if (next.excused.contains(node)) rollout.behind.erase(node);
    if (!rollout.behind.contains(node) || leaving.contains(node)) continue;
    next.steps.push_back(
        {.kind = StepKind::Upgrade,
         .text = "upgrade " + next.names_of({node}) + what + (what.empty() ? "" : ")"),
         .nodes = {node}});
  }
  if (!rollout.behind.empty()) next.rollout = std::move(rollout);
}

/// Nodes may run different files under a pin that has only a version, or is of another platform.
/// Such a pin stays until the plugin is upgraded, or until all nodes are seen to agree.
PluginPins RolloutPlanner::pins() const {
  const PluginPins& stored = current_.documents.back().plugins;
  PluginPins pins{{all_pinned, ""}};
  for (const auto& entry : wanted_.plugins) {
    const auto has_it = [&](const PluginPins& builds) {
      return builds.contains(entry.first) && builds.at(entry.first) == entry.second;
    };
    const auto runs_it = [&](PrincipalId node) {
      return survey_.local.contains(node) && has_it(survey_.local.at(node).plugins);
    };
    const auto& [key, pin] = entry;
    const bool is_exact =
        !has_it(running_.plugins) || unifies(key) ||
        std::ranges::all_of(current_.nodes_in(NodeStage::Joined).members(), runs_it);
    pins[key] = is_exact               ? pin
                : stored.contains(key) ? stored.at(key)
                                       : PluginPin::parse(pin).version;
  }
  return pins;
}

std::vector<std::string> RolloutPlanner::warnings() const {
  std::vector<std::string> lines;
  for (const auto& [node, facts] : survey_.local) {
    for (const std::string& key : facts.unapplied_plugins) {
      if (!running_.plugins.contains(key) || !wanted_.plugins.contains(key) ||
          running_.plugins.at(key) != wanted_.plugins.at(key) || unifies(key))
        continue;
      lines.push_back(current_.names_of({node}) + " does not run its file of " + key +
                      "; to upgrade to that file, copy it to every host, and apply on that node");
    }
  }
  // Until the first apply, each node runs the files of its own host.
  if (!current_.is_first()) return lines;
  for (const ProgramEntry& program : running_.deployment.programs) {
    std::set<std::uint64_t> codes;
    for (const auto& [node, facts] : survey_.local) {
      if (facts.program_codes.contains(program.instance))
        codes.insert(facts.program_codes.at(program.instance));
    }
    if (codes.size() > 1)
      lines.push_back("the nodes run different code for program " + program.name +
                      "; all of them take this host's source");
  }
  for (const auto& entry : running_.plugins) {
    const auto differs = [&](const auto& node) {
      const PluginPins& builds = node.second.plugins;
      return builds.contains(entry.first) && builds.at(entry.first) != entry.second &&
             !adds_libraries_to(builds.at(entry.first), entry.second);
    };
    if (std::ranges::any_of(survey_.local, differs))
      lines.push_back("the nodes run different builds of " + entry.first);
  }
  return lines;
}

std::vector<std::string> RolloutPlanner::edits() const {
  std::vector<std::string> lines;
  PluginPins all = running_.plugins;
  all.insert(wanted_.plugins.begin(), wanted_.plugins.end());
  for (const auto& entry : all) {
    const auto shown = [&](const PluginPins& pins) {
      const auto found = pins.find(entry.first);
      return found == pins.end() ? "(none)" : PluginPin::parse(found->second).describe();
    };
    if (shown(running_.plugins) != shown(wanted_.plugins))
      lines.push_back("plugin " + entry.first + ": " + shown(running_.plugins) + " -> " +
                      shown(wanted_.plugins));
  }
  return lines;
}

std::shared_ptr<const Catalogue> use_earlier_code(const Revision& revision, const Contents& earlier,
                                                  Deployment& deployment, const Catalogue& latest) {
  const CodeRollout& rollout = *revision.rollout;
  const auto catalogue = std::make_shared<Catalogue>();
  for (const UsedPlugin& each : used_plugins(earlier.deployment)) {
    if (!std::ranges::contains(rollout.plugins, plugin_key(each.kind, each.use->name))) continue;
    catalogue->add(*earlier.catalogue->find(each.kind, each.use->name));
    // Two builds may declare different settings.
    if (each.kind == PARLEY_KIND_DISSEMINATOR || each.kind == PARLEY_KIND_TOPOLOGY)
      deployment.dissemination = earlier.deployment.dissemination;
    if (each.kind == PARLEY_KIND_FRONTEND) use_earlier_frontends(earlier.deployment, deployment);
  }
  add_plugins(*catalogue, latest);
  add_plugins(*catalogue, *earlier.catalogue);
  for (ProgramEntry& program : deployment.programs) {
    const ProgramEntry* const was = earlier.deployment.program(program.instance);
    if (was != nullptr && std::ranges::contains(rollout.instances, program.instance))
      use_earlier_program(*was, deployment, program);
  }
  for (ObjectEntry& object : deployment.objects) {
    if (earlier.deployment.object(object.object_id()) != nullptr &&
        std::ranges::contains(rollout.instances, object.instance))
      object.plugins = earlier.catalogue;
  }
  return catalogue;
}

}  // namespace parley::revision
