// SPDX-License-Identifier: Apache-2.0
#include "apps/control/code/kept_plugins.h"
#include "apps/control/repair/divergence_guard.h"
#include "apps/control/revision/cluster_identity.h"
#include "apps/control/start/first_contact.h"
#include "apps/control/start/greeter.h"
#include "apps/lab/run/workloads.h"
#include "core/kernel/log_entry.h"

namespace parley {
namespace {

/// It knows a message by its words, as a person does, so a change of the advice changes the runs.
class AdviceFollower final : public Workload {
 public:
  explicit AdviceFollower(RunContext& run) : run_(run) {}

  void on_exited(PrincipalId node, const Error& reason) override {
    run_.hosts.schedule(draw_up_to(prng_, 1s) / (run_.script == nullptr ? 8 : 1),
                        [this, node, text = reason.message] {
                          const std::optional<Error>& exit = run_.nodes.machine(node).exit;
                          if (exit && exit->message == text) answer_exit(node, text);
                        });
  }

  void on_logged(PrincipalId node, const std::string& message) override {
    if (says(message, "restart it while its peers run")) {
      // An unused node has to restart by itself.
      if (is_unused(run_.nodes.machine(node).directory())) return;
      later(node, [this, node] {
        count(node, "restarted");
        run_.nodes.stop(node, true);
      });
    } else if (says(message, "give all nodes the same file")) {
      later(node, [this, node] { restart_founder(node); });
    } else if (says(message, "copy the current file")) {
      run_.hosts.schedule(1s + draw_up_to(prng_, 2s), [this, node] { restart_waiting(node); });
    } else if (says(message, "copy the folder") ||
               (says(message, "with the wrong build") && run_.storage.losses().contains(node))) {
      later(node, [this, node, message] {
        copy_kept_plugins(node, message);
        run_.nodes.stop(node, true);
      });
    } else if (says(message, "run `parley objects rebuild")) {
      later(node, [this, node] {
        DivergenceGuard& guard = run_.nodes.control(node).divergence();
        for (const DivergenceGuard::Replica& replica : guard.replicas()) {
          if (guard.rebuild(replica.id)) count(node, "rebuilt");
        }
      });
    }
  }

 private:
  static bool says(const std::string& message, std::string_view words) {
    return message.contains(words);
  }

  void later(PrincipalId node, SimulatedHosts::Task task) {
    if (run_.world.alive(node))
      run_.hosts.schedule_on(node, 100ms + draw_up_to(prng_, 1s), std::move(task));
  }

  void count(PrincipalId node, const std::string& what) {
    ++run_.notes["advice_" + what];
    run_.narrate(node, "operator: follows the advice (" + what + ')');
  }

  void answer_exit(PrincipalId node, const std::string& message) {
    if (says(message, "--renew") && run_.is_applying) {
      // The next change goes on without the node, and the object is renewed afterwards.
      if (run_.latest.number == 0) return on_exited(node, {ErrorCode::Io, message});
    } else if (says(message, "copy the folder")) {
      copy_kept_plugins(node, message);
    } else if (says(message, "put it back")) {
      if (run_.storage.put_back(node)) count(node, "directory_put_back");
    } else if (says(message, "never been ready")) {
      if (run_.storage.is_stray(node)) return run_.nodes.start(node);
      if (has_voted_.contains(node)) {
        count(node, "file_put_back");
        run_.nodes.machine(node).files.document = run_.document;
      } else {
        move_data_away(node, message);
      }
    } else if (says(message, "move the old data away") && !run_.storage.is_stray(node)) {
      move_data_away(node, message);
    }
    run_.nodes.start(node);
  }

  /// A founding needs all founders, and one that still runs a wrong file keeps the others waiting.
  void restart_founder(PrincipalId node) {
    const auto knows_history = [&](PrincipalId each) {
      return !revision::read_history_ids(run_.nodes.machine(each).directory()).empty();
    };
    const auto runs_first_file = [&](const Tables& tables) {
      return instances_digest(tables) == instances_digest(run_.tables) &&
             tables.deployment.principals.size() == run_.tables.deployment.principals.size();
    };
    if (node.value >= run_.tables.deployment.principals.size() ||
        runs_first_file(run_.world.kernel(node)->tables()) ||
        std::ranges::any_of(run_.nodes.running(), knows_history))
      return;
    count(node, "restarted");
    run_.nodes.stop(node, true);
  }

  /// The hosts get the current file when a change has finished.
  void restart_waiting(PrincipalId node) {
    if (run_.world.alive(node)) return;
    if (run_.is_applying) return run_.hosts.schedule(1s, [this, node] { restart_waiting(node); });
    count(node, "restarted");
    run_.nodes.stop(node, true);
  }

  void copy_kept_plugins(PrincipalId node, const std::string& advice) {
    const auto source = run_.draw_node(prng_, [&](PrincipalId each) {
      if (says(advice, " into ")) return says(advice, "directory of " + run_.name(each) + " into ");
      return each != node && !run_.storage.is_stray(each) && !run_.storage.losses().contains(each);
    });
    if (!source) return;
    count(node, "plugins_copied");
    const FilePath folder = run_.nodes.machine(node).directory() / KeptPlugins::folder;
    for (const FilePath& file :
         (run_.nodes.machine(*source).directory() / KeptPlugins::folder).readable_entries())
      static_cast<void>((folder / file.filename()).replace(view_of(*file.read())).ok());
  }

  void move_data_away(PrincipalId node, const std::string& message) {
    count(node, "data_moved_away");
    std::map<InstanceId, Recovered> logs = run_.world.disk(node).recover();
    const auto is_stored = [&](const InstanceRoute& object) {
      return last_of(logs[object.id]).value > 0;
    };
    if (!has_voted_.contains(node) || std::ranges::none_of(run_.objects(), is_stored) ||
        run_.storage.losses().contains(node)) {
      // Its peers may have met it, and then take it for a member that has lost its disk.
      if (!run_.storage.losses().contains(node)) run_.storage.on_loss(node, DataLoss::Unbounded);
      run_.world.disk(node) = Disk{true};
    } else if (!run_.storage.wipe(node)) {
      run_.violate(Violation{
          "advice_keeps_data",
          "node " + run_.name(node) +
              ": expected no advice to discard an intact copy that the cluster may need, found: " +
              message.substr(0, message.find('\n'))});
    }
  }

  void on_durable(PrincipalId node, const NodeOutput& output) override {
    if (!output.decides.empty()) has_voted_.insert(node);
  }

  RunContext& run_;
  Prng prng_{run_.seed ^ 0x61647669};
  PrincipalSet has_voted_;
};

}  // namespace

std::unique_ptr<Workload> make_advice_follower(RunContext& run) {
  return std::make_unique<AdviceFollower>(run);
}

}  // namespace parley
