// SPDX-License-Identifier: Apache-2.0
//
// Changes the code that needs no handover: authenticators, disseminators, topologies, stores,
// programs and components, and objects whose new code may replay their logs. Each node has a step
// of its own, so code that kills one node never reaches the next.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "apps/control/revision/differences.h"
#include "apps/control/revision/messages.h"

namespace parley::revision {

class RolloutPlanner {
 public:
  /// The references outlive it.
  RolloutPlanner(const Revision& current, const Survey& survey, const Contents& running,
                 const Contents& wanted)
      : current_(current), survey_(survey), running_(running), wanted_(wanted) {}

  void add_object(InstanceId instance, std::string text);
  void add_program(const ProgramEntry& was, const ProgramEntry& now);
  /// Adds the plugins that serve a whole node.
  void add_shared_plugins();
  /// A new program would first run with the earlier build of a plugin that is rolled out.
  std::string conflict_of(const ProgramEntry& started) const;

  /// Adds a reason for a handover if other nodes are to change to this node's build.
  void add_unified_builds(const ObjectEntry& object, ObjectDifferences& found) const;

  /// Gives `next` the rollout and its steps. That includes the rest of an abandoned one.
  void add_steps(Revision& next) const;
  const std::vector<std::string>& changes() const { return changes_; }

  std::vector<std::string> warnings() const;
  /// For the next document.
  PluginPins pins() const;
  /// One line for each plugin whose build changes.
  std::vector<std::string> edits() const;

 private:
  void add_plugin(parley_kind kind, const std::string& name);
  bool unifies(const std::string& key) const;

  const Revision& current_;
  const Survey& survey_;
  const Contents& running_;
  const Contents& wanted_;
  CodeRollout rollout_ = current_.rollout.value_or(CodeRollout{});
  std::vector<std::string> changes_;
};

/// Gives the instances and plugins of the revision's rollout the code of an earlier document, and
/// returns the catalogue to run them with.
std::shared_ptr<const Catalogue> use_earlier_code(const Revision& revision, const Contents& earlier,
                                                  Deployment& deployment, const Catalogue& latest);

}  // namespace parley::revision
