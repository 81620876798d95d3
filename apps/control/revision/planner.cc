// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/planner.h"

#include <algorithm>

#include "apps/control/revision/code_rollout.h"
#include "apps/control/revision/differences.h"
#include "apps/control/revision/domains.h"
#include "apps/control/revision/hierarchy_capacity.h"
#include "apps/control/revision/renewal.h"
#include "apps/control/revision/review_steps.h"
#include "apps/control/revision/running_change.h"
#include "apps/control/revision/tolerance_plan.h"
#include "apps/control/start/node_start.h"
#include "apps/service/resp_settings.h"
#include "core/kernel/dapp_factory.h"

namespace parley::revision {
namespace {

bool is_listed(const std::vector<std::string>& names, const std::string& name) {
  return std::ranges::find(names, name) != names.end();
}

std::string joined_by(const char* separator, const std::vector<std::string>& phrases) {
  std::string text;
  for (const std::string& each : phrases) text.append(text.empty() ? "" : separator).append(each);
  return text;
}

struct Inputs {
  const ChangeRequest& request;
  const Survey& survey;
  const DocumentReader& read;
};

bool can_record_safeguards(const Revision& next, const Survey& survey) {
  return next.histories || std::ranges::all_of(next.readers().members(), [&](PrincipalId node) {
           return survey.local.contains(node);
         });
}

class Planner {
 public:
  Planner(const Revision& current, const ChangeRequest& request, const Survey& survey,
          const Contents& running, const Contents& wanted)
      : current_(current), request_(request), survey_(survey), running_(running), wanted_(wanted) {}

  Result<ChangePlan> run(Document document) {
    next_ = {.number = current_.number + 1,
             .version = current_.version + 1,
             .origin_digest = current_.origin_digest,
             .documents = current_.documents,
             .nodes = current_.nodes,
             .instances = current_.instances,
             .deleted = current_.deleted,
             .reserved_through = current_.reserved_through,
             .voters = current_.is_first() ? survey_.voters : current_.voters,
             .histories = current_.histories,
             .safeguards = current_.safeguards.value_or(Safeguards{}),
             .applied = current_.applied,
             .recovery = current_.recovery};
    warnings_ = small_oracle_warnings(running_.deployment, wanted_.deployment);
    plan_nodes();
    pins_builds_ = can_record_safeguards(next_, survey_);
    discard_kept_copies();
    // What happens to an object depends on what happens to its configuration master.
    for (const bool oracles : {true, false}) {
      for (const ObjectEntry& object : wanted_.deployment.objects) {
        if ((object.object.name == "oracle") == oracles)
          plan_object(object, document.is_proposal());
      }
    }
    rollout_.add_shared_plugins();
    plan_programs_and_dapps();
    plan_rollout();
    for (const InstanceRecord& each : current_.instances) {
      if (!is_kept(each.id)) plan_deletion(each);
    }
    for (const std::string& each : lost_protections(running_, wanted_)) add_loss(each);
    check_flags();
    check_memory();
    if (!refusals_.empty()) return Error{ErrorCode::Configuration, joined_by("\n", refusals_)};
    const Document& before = current_.documents.back();
    if (document.is_proposal())
      document.plugins = pins_builds_ ? rollout_.pins() : pins_of_earlier_release(wanted_.plugins);
    if (next_.steps.empty() && !current_.is_first() && current_.failure.empty() &&
        !request_.changes_settings && before.content == document.content &&
        (running_.plugins == wanted_.plugins || before.plugins == document.plugins)) {
      return ChangePlan{.next = current_, .is_new = false, .warnings = std::move(warnings_)};
    }
    order_steps();
    document.principals = next_.principal_names();
    document.instances = numbers_;
    next_.documents.push_back(std::move(document));
    return ChangePlan{std::move(next_),     true,
                      std::move(warnings_), std::move(memory_bytes_),
                      std::move(losses_),   rollout_.edits()};
  }

 private:
  void add_step(StepKind kind, std::string text, InstanceId id = {}, PrincipalSet nodes = {}) {
    next_.steps.push_back({kind, std::move(text), id, std::move(nodes)});
  }

  /// A source is deleted right after its handover, so that only one object at a time exists twice.
  void order_steps() {
    std::ranges::stable_partition(
        next_.steps, [](const PlanStep& step) { return step.kind == StepKind::Upgrade; });
    next_.steps.insert(next_.steps.begin(), {.text = "store the revision on every node"});
    std::ranges::stable_sort(next_.steps, {}, [this](const PlanStep& step) {
      const InstanceRecord* const record = next_.instance(step.instance);
      const bool is_of_successor = record != nullptr && record->stage == InstanceStage::Incoming;
      if (step.kind == StepKind::Upgrade) return StepKind::AddMember;
      return is_of_successor || step.kind == StepKind::Retire ? StepKind::Handover : step.kind;
    });
  }

  void plan_nodes() {
    const Deployment& wanted = wanted_.deployment;
    for (std::size_t i = next_.nodes.size(); i < wanted.principals.size(); ++i) {
      const bool is_skipped = wanted.principals[i].removed;
      const std::string name{base_name(wanted.principals[i].name)};
      next_.nodes.push_back({name, is_skipped ? NodeStage::Removed : NodeStage::Joining});
      if (!is_skipped) add_step(StepKind::Adopt, "add node " + name);
    }
    if (Status known = excuse(next_, request_.without); !known)
      refusals_.push_back(known.error().message);
    const PrincipalSet leaving = wanted.removed() & current_.present();
    if (leaving.includes(current_.nodes_in(NodeStage::Joined))) {
      refusals_.emplace_back(
          "the file keeps none of the cluster's nodes; replace them in two steps");
    }
    next_.excused |= leaving - survey_.live;
    const PrincipalSet silent = current_.nodes_in(NodeStage::Joined) - survey_.live - next_.excused;
    if (!silent.empty()) {
      warnings_.push_back("no answer from " + next_.names_of(silent) +
                          "; a change needs every node that --without does not name");
    }
    if (leaving.empty()) return;
    if (const PrincipalSet running = leaving & survey_.live; !running.empty())
      losses_.push_back("it removes running nodes: " + next_.names_of(running));
    add_step(StepKind::RemoveNodes, "remove node " + next_.names_of(leaving), {}, leaving);
  }

  InstanceId id_of(const std::string& name) const {
    const InstanceRecord* record = current_.current(name);
    return record == nullptr ? InstanceId{} : record->id;
  }
  bool is_kept(InstanceId id) const { return std::ranges::find(kept_, id) != kept_.end(); }

  InstanceRecord& keep(InstanceId id) {
    InstanceRecord& record = *next_.instance(id);
    kept_.push_back(id);
    numbers_[record.name] = record.first_id();
    return record;
  }

  InstanceRecord& create(const std::string& name, const Membership& membership = {}) {
    InstanceId id = next_.reserved_through;
    for (const InstanceRecord& each : next_.instances) id = std::max(id, each.id);
    for (const InstanceId each : next_.deleted) id = std::max(id, each);
    if (++id.value == instance_number_max + 1) {
      refusals_.push_back("the cluster has used all " + std::to_string(instance_number_max) +
                          " instance numbers; export its objects, and import them into a new one");
    }
    numbers_.emplace(name, id);
    return next_.instances.emplace_back(InstanceRecord{.name = name,
                                                       .id = id,
                                                       .document = current_.documents.size(),
                                                       .founders = membership.order,
                                                       .learners = membership.learners,
                                                       .members = membership.members});
  }

  /// Whether the wires lead to the same objects, and none of these starts empty.
  bool has_same_wires(const std::vector<Wire>& was, const std::vector<Wire>& now) const {
    return std::ranges::equal(was, now, [&](const Wire& before, const Wire& after) {
      return before.from == after.from && is_kept(before.to) &&
             id_of(wanted_.deployment.object(after.to)->name) == before.to;
    });
  }

  /// Such an Oracle holds nothing but the members of instances that are deleted with it.
  bool is_only_a_master(InstanceId id) const {
    // A cancelled change may have deleted those instances, and not yet the Oracle.
    const ObjectEntry* const object = running_.deployment.object(id);
    const bool is_left_over = object != nullptr && object->object.name == "oracle" &&
                              std::ranges::any_of(current_.steps, [&](const PlanStep& step) {
                                return step.kind == StepKind::Delete && step.instance == id;
                              });
    return (is_left_over || is_wired_to(running_.deployment.objects, id)) &&
           !is_wired_to(running_.deployment.programs, id);
  }

  ObjectFacts facts_of(const ObjectEntry& object) const {
    const auto found = survey_.objects.find(object.instance);
    if (found != survey_.objects.end()) return found->second;
    return {.members = current_.instance(object.instance)->members};
  }

  void start_object(const ObjectEntry& object) {
    InstanceRecord& record = create(object.name, object.membership);
    record.origin = record.id;  // Its files then differ from those of any earlier namesake.
    add_step(StepKind::Adopt,
             "start object " + object.name + " with backend " + backend_name_of(object) + " on " +
                 next_.names_of(object.membership.members),
             record.id);
  }

  void plan_object(const ObjectEntry& object, bool is_proposal) {
    const ObjectEntry* const before = running_.deployment.object(id_of(object.name));
    if (before == nullptr) return start_object(object);
    if (is_proposal && next_.recovery && next_.recovery->returning.contains(before->object_id()))
      next_.recovery->returning.at(before->object_id()) &= object.membership.members;
    const DefinedObject was{*before, *before->plugins};
    const DefinedObject now{object, *wanted_.catalogue};
    const std::string obstacle =
        was.immovable_because().empty() ? now.immovable_because() : was.immovable_because();
    ObjectDifferences found = differences(was, now, pins_builds_);
    if (pins_builds_ && is_proposal) rollout_.add_unified_builds(object, found);
    if (!found.versions.empty()) plan_new_builds(was, now, obstacle.empty(), found);
    if (before->store.name == object.store.name && before->store.config != object.store.config) {
      warnings_.push_back(object.name +
                          ": the store's settings take effect at each node's restart, so restart "
                          "the nodes one at a time after the apply");
    }
    add_other_reasons(was, object, found.definition);
    if (!found.definition.empty() || !found.versions.empty())
      std::ranges::move(lost_capabilities(was, now), std::back_inserter(warnings_));
    if (found.definition.empty()) return reconfigure(*before, object);
    const bool may_start_empty = is_listed(request_.deletes, object.name) &&
                                 (!obstacle.empty() || before->object.name != object.object.name) &&
                                 !is_served_store(running_.deployment, object.name);
    if (may_start_empty || is_only_a_master(before->instance)) return start_object(object);
    if (obstacle.empty()) return hand_over(was, now, found);
    keep(before->instance);
    refusals_.push_back("object " + object.name + " cannot change (" +
                        joined_by("; ", found.definition) + "): " + obstacle +
                        ". Move its state to a new object or cluster with `parley objects export` "
                        "and `parley objects import`");
  }

  /// A handover is safe whatever the new code does, but it needs a source that runs.
  void plan_new_builds(const DefinedObject& was, const DefinedObject& now, bool is_movable,
                       ObjectDifferences& found) {
    const std::string& name = now.entry.name;
    const std::string builds = joined_by("; ", found.versions);
    const bool is_suspended = std::ranges::any_of(survey_.local, [&](const auto& node) {
      return std::ranges::contains(node.second.suspended, was.entry.instance);
    });
    if (!is_movable && !pins_builds_)
      return warnings_.push_back(name + ": " + builds +
                                 " takes effect at each node's restart, so restart the nodes one "
                                 "at a time after the apply");
    if (!found.definition.empty() || is_listed(request_.renews, name) ||
        (is_movable && !(is_suspended && pins_builds_)))
      return found.definition.push_back(builds);
    const std::string obstacle = replay_obstacle(was, now);
    if (obstacle.empty()) {
      warnings_.push_back("the nodes restart one at a time, because " + name +
                          (is_movable ? " is suspended" : " cannot be handed over"));
      return rollout_.add_object(was.entry.instance, builds);
    }
    found.definition.push_back(builds + ", and " + obstacle);
    if (is_movable) refusals_.push_back("object " + name + " is suspended, so " + obstacle);
  }

  void plan_rollout() {
    for (std::string& each : rollout_.warnings()) warnings_.push_back(std::move(each));
    if (pins_builds_) return rollout_.add_steps(next_);
    if (running_.plugins == wanted_.plugins) return;
    warnings_.emplace_back(
        "until all nodes run this release, only objects and backends with a new version are "
        "upgraded; other plugins with a new version take effect at each node's restart");
  }

  void add_other_reasons(const DefinedObject& was, const ObjectEntry& now,
                         std::vector<std::string>& reasons) const {
    const ObjectEntry& before = was.entry;
    if (is_listed(request_.renews, now.name)) reasons.emplace_back("renewed");
    if (reasons.empty() && !has_same_wires(before.wires, now.wires))
      reasons.emplace_back("configuration master");
    const PrincipalSet learners =
        before.membership.learners - now.membership.members - wanted_.deployment.removed();
    if (now.object.name != "oracle" && learners != now.membership.learners) {
      reasons.emplace_back("learners");
    }
    const PrincipalSet members = facts_of(before).members;
    const bool reconfigures = was.capabilities().declares(PARLEY_GUARANTEE_RECONFIGURES |
                                                          PARLEY_GUARANTEE_NEEDS_CONFIGURATION);
    if (members != now.membership.members && (!reasons.empty() || !reconfigures)) {
      reasons.push_back("members " + next_.names_of(members) + " -> " +
                        next_.names_of(now.membership.members));
    }
  }

  void reconfigure(const ObjectEntry& was, const ObjectEntry& now) {
    InstanceRecord& record = keep(was.instance);
    record.document = current_.documents.size();
    const PrincipalSet members = facts_of(was).members;
    const PrincipalSet& wanted = now.membership.members;
    record.extra_hosts = (was.hosts() | members) & current_.present();
    // `parley objects members` or a failure has changed them, which an unrelated edit must not
    // undo.
    if (wanted == record.members && now.hosts().includes(members)) {
      if (members == wanted) return;
      warnings_.push_back(now.name + " keeps its current members, " + next_.names_of(members) +
                          ", because `members` was not edited");
      return;
    }
    const PrincipalSet present = (members | next_.excused) & record.members;
    for (const PrincipalId node : now.membership.order) {
      if (present.contains(node)) continue;
      add_step(StepKind::AddMember, "add member " + next_.names_of({node}) + " to " + now.name,
               was.instance, {node});
    }
    // Failed members leave first, so that the others keep their quorum.
    const PrincipalSet surplus = (members | record.members) - wanted;
    for (const PrincipalSet& group : {surplus - survey_.live, surplus & survey_.live}) {
      group.for_each([&](PrincipalId node) {
        add_step(StepKind::RemoveMember,
                 "remove member " + next_.names_of({node}) + " from " + now.name, was.instance,
                 {node});
      });
    }
  }

  void hand_over(const DefinedObject& was, const DefinedObject& now,
                 const ObjectDifferences& found) {
    const std::string& name = now.entry.name;
    if (was.entry.is_byzantine() && now.entry.is_byzantine() &&
        ((was.entry.clients & now.entry.clients) - next_.excused).empty()) {
      refusals_.push_back("object " + name + ": expected a running node that stays in `clients`; " +
                          "add the new clients first, and remove the old ones afterwards");
    }
    next_.instance(was.entry.instance)->extra_hosts |= now.entry.callers();
    const InstanceId origin = keep(was.entry.instance).first_id();
    InstanceRecord& successor = create(name, now.entry.membership);
    successor.stage = InstanceStage::Incoming;
    successor.origin = origin;
    successor.predecessor = was.entry.instance;
    successor.extra_hosts = (was.entry.callers() & current_.present()) - next_.excused;
    add_step(StepKind::Handover,
             "hand over " + name + " (" + joined_by("; ", found.definition) + ')', successor.id);
    next_.safeguards->withheld.push_back(successor.id);
    plan_retirement(was, now);
    release_extra_hosts(successor, now);
    warn_of_losses(was, now);
    if (found.changes_code) {
      warnings_.push_back("calls to " + name + " wait during the copy, because its code changes");
    }
    const std::uint64_t bytes = facts_of(was.entry).memory_bytes;
    if (bytes == 0) return;
    (now.entry.membership.members | now.entry.membership.learners).for_each([&](PrincipalId node) {
      std::uint64_t& needed = memory_bytes_[next_.nodes[node.value].name];
      needed = std::max(needed, bytes);
    });
  }

  /// The source's hosts are standbys of the successor during the change, so a configuration master
  /// may put them in place of members that start late. They must not leave while they are members.
  void release_extra_hosts(const InstanceRecord& successor, const DefinedObject& now) {
    const PrincipalSet leaving = successor.extra_hosts - now.entry.hosts();
    if (leaving.empty() || !now.capabilities().declares(PARLEY_GUARANTEE_NEEDS_CONFIGURATION))
      return;
    for (const PrincipalId node : successor.founders) {
      add_step(StepKind::AddMember,
               "confirm member " + next_.names_of({node}) + " of " + successor.name, successor.id,
               {node});
    }
    for (const PrincipalId node : leaving.members()) {
      add_step(StepKind::RemoveMember,
               "remove " + next_.names_of({node}) + " from " + successor.name, successor.id,
               {node});
    }
  }

  void warn_of_losses(const DefinedObject& was, const DefinedObject& now) {
    const std::string& name = now.entry.name;
    const PrincipalSet callers =
        was.entry.callers() - now.entry.callers() - wanted_.deployment.removed();
    if (!callers.empty()) {
      warnings_.push_back("clients can no longer call " + name + " at " + next_.names_of(callers));
    }
    if (was.entry.is_byzantine() && !now.entry.is_byzantine()) {
      add_loss(name + " no longer tolerates Byzantine faults");
    }
  }

  void plan_retirement(const DefinedObject& was, const DefinedObject& now) {
    const std::string& name = now.entry.name;
    const InstanceId source = was.entry.instance;
    if (was.is_on_disk() && !now.is_on_disk()) {
      add_loss(name + " is no longer stored on disk");
      if (is_listed(request_.deletes, name)) {
        deleted_names_.push_back(name);
      } else if (can_record_safeguards(next_, survey_)) {
        next_.safeguards->kept[source] = name;
        const bool is_readable = was.capabilities().declares(PARLEY_GUARANTEE_STREAMS_RECOVERY);
        warnings_.push_back("the last durable copy of " + name + " stays on disk until an apply " +
                            "has --delete " + name + "; `parley objects salvage` " +
                            (is_readable ? "reads it" : "cannot read its log, so export it first"));
        return add_step(StepKind::Retire, "stop the previous copy of " + name, source);
      } else {
        add_loss("the last durable copy of " + name + " is deleted, because not every node is " +
                 "known to run this release; export it first");
      }
    }
    add_step(StepKind::Retire, "delete the previous copy of " + name, source);
  }

  void discard_kept_copies() {
    for (const std::string& name : request_.deletes) {
      const auto is_named = [&](const auto& each) { return each.second == name; };
      if (std::erase_if(next_.safeguards->kept, is_named) == 0) continue;
      deleted_names_.push_back(name);
      add_step(StepKind::Adopt, "delete the copy of " + name + " that was kept for salvage");
    }
  }

  bool continues_program(const ProgramEntry& now) {
    const ProgramEntry* const was = running_.deployment.program(id_of(now.name));
    if (was == nullptr) return false;
    const auto [before, after] = lasting_wires(*was, running_.deployment, now, wanted_.deployment);
    if (!has_same_wires(before, after)) return false;
    ProgramDifferences found = differences(*was, running_, now, wanted_);
    const PrincipalSet stopped = nodes_listing(survey_, &LocalFacts::suspended, was->instance);
    if (found.changes_members && !pins_builds_)
      found = {true, "its nodes can change only if all are known to run this release"};
    if (found.changes_members && is_listed(request_.deletes, now.name)) return false;
    if (found.changes_members) add_step(StepKind::Adopt, "change the nodes of program " + now.name);
    if (!found.changes_code) return stopped.empty() || !is_listed(request_.deletes, now.name);
    if (!found.obstacle.empty()) program_obstacles_[now.name] = " (" + found.obstacle + ')';
    if (!found.obstacle.empty() || !pins_builds_ || is_listed(request_.deletes, now.name))
      return false;
    rollout_.add_program(*was, now);
    const std::string loss = state_dropped_by(*was, now);
    if (!loss.empty()) add_loss(loss);
    // An absent node might skip this source, and give the old values to one that reuses the names.
    if (!loss.empty() && !wanted_.deployment.removed().includes(next_.excused))
      refusals_.push_back(loss + "; such a change needs all nodes");
    return true;
  }

  void plan_programs_and_dapps() {
    const auto keep_or_start = [&](bool is_same, const std::string& kind, const std::string& name) {
      (is_same ? keep(id_of(name)) : create(name)).document = current_.documents.size();
      if (!is_same) add_step(StepKind::Adopt, "start " + kind + ' ' + name, numbers_.at(name));
    };
    std::vector<const ProgramEntry*> started;
    for (const ProgramEntry& now : wanted_.deployment.programs) {
      const bool continues = continues_program(now);
      keep_or_start(continues, "program", now.name);
      if (!continues) started.push_back(&now);
    }
    for (const ProgramEntry* program : started) {
      if (std::string why = rollout_.conflict_of(*program); pins_builds_ && !why.empty())
        refusals_.push_back(std::move(why));
    }
    for (const DAppEntry& now : wanted_.deployment.dapps) {
      const DAppEntry* was = dapp_of(running_.deployment, id_of(now.name));
      keep_or_start(
          was != nullptr && is_same_dapp(*was, now) && has_same_wires(was->wires, now.wires),
          "DApp", now.name);
    }
  }

  /// Objects are deleted late, so that a cancelled change keeps them.
  void plan_deletion(const InstanceRecord& record) {
    const bool is_object = running_.deployment.object(record.id) != nullptr;
    const bool is_program = running_.deployment.program(record.id) != nullptr;
    const bool is_replaced = numbers_.contains(record.name);
    const char* const other_kind = is_program ? "program " : "DApp ";
    const std::string what = (is_object ? "object " : other_kind) + record.name;
    const bool has_no_data =
        is_only_a_master(record.id) || (is_replaced && !is_object && !is_program) ||
        is_of_closing_domain(record.id, running_.deployment, wanted_.deployment);
    deleted_names_.push_back(record.name);
    if (!has_no_data && !is_listed(request_.deletes, record.name)) {
      refusals_.push_back(
          what + (is_replaced ? " has changed, and would start empty" : " is not in the file") +
          program_obstacles_[record.name] + "; to delete its data, add --delete " + record.name);
    }
    const std::string text = (is_replaced ? "delete the previous " : "delete ") + what;
    add_step(is_object ? StepKind::Delete : StepKind::Adopt, text, record.id);
    if (!is_object) return next_.erase(record.id);
    if (is_replaced) next_.instance(record.id)->stage = InstanceStage::Outgoing;
    if (!is_wired_to(running_.deployment.objects, record.id)) {
      // An object goes before its configuration master.
      std::rotate(next_.steps.begin(), next_.steps.end() - 1, next_.steps.end());
    }
  }

  void add_loss(const std::string& text) {
    warnings_.push_back(text);
    losses_.push_back(text);
  }

  void check_flags() {
    for (const std::string& name : request_.deletes) {
      if (is_listed(deleted_names_, name)) continue;
      warnings_.push_back("--delete " + name + " has no effect: the change does not delete it");
    }
    for (const std::string& name : request_.renews) {
      if (running_.deployment.object(id_of(name)) != nullptr && numbers_.contains(name)) continue;
      refusals_.push_back("--renew: expected the name of a running object, found '" + name + "'");
    }
  }

  void check_memory() {
    for (const auto& [name, needed] : memory_bytes_) {
      const PrincipalId node = *next_.node(name);
      const auto free = survey_.memory_free_bytes.find(node);
      if (free == survey_.memory_free_bytes.end() || next_.excused.contains(node)) continue;
      if (free->second == 0 || free->second >= needed) continue;
      refusals_.push_back(name + " needs " + std::to_string(needed >> 20) +
                          " MiB of memory for a second copy, and has " +
                          std::to_string(free->second >> 20) + " MiB free");
    }
  }

  const Revision& current_;
  const ChangeRequest& request_;
  const Survey& survey_;
  const Contents& running_;
  const Contents& wanted_;
  Revision next_;
  RolloutPlanner rollout_{current_, survey_, running_, wanted_};
  bool pins_builds_ = false;  ///< No node runs release 0.3.0, which compares only versions.
  std::map<std::string, std::string> program_obstacles_;
  std::vector<InstanceId> kept_;  ///< They stay, or are handed over.
  std::map<std::string, InstanceId> numbers_;
  std::vector<std::string> deleted_names_;
  std::vector<std::string> refusals_;
  std::vector<std::string> warnings_;
  std::vector<std::string> losses_;
  std::map<std::string, std::uint64_t> memory_bytes_;
};

/// `document` has the nodes of `current`, and `wanted` is its content.
Result<ChangePlan> plan_steps(const Revision& current, Document document, const Contents& wanted,
                              const Inputs& inputs) {
  const Result<Contents> running = compose(current, inputs.read);
  if (!running) return running.error();
  // The change must neither found the store nor take away the nodes' permission to found it.
  if (current.is_first() && inputs.survey.awaits_founding &&
      !founding_forbidden_because(wanted.deployment).empty()) {
    return Error{ErrorCode::Unavailable,
                 "the file is for a cluster that exists, but the nodes have not founded theirs "
                 "yet; see `parley status` for what they wait for, and then repeat the command"};
  }
  Result<ChangePlan> plan =
      Planner{current, inputs.request, inputs.survey, *running, wanted}.run(std::move(document));
  if (!plan || !plan->is_new) return plan;
  warn_of_lower_tolerance(current, *running, wanted, inputs.survey, *plan);
  const Status added = add_review_steps(current, *running, inputs.read, plan->next);
  if (!added) return added.error();
  // Later versions are slightly longer.
  if (encode_revision(plan->next).size() > revision_size_max / 4 * 3) {
    return Error{ErrorCode::Configuration,
                 "expected at most 3 MiB of old and new deployment files and sources, found more"};
  }
  const Result<Contents> next = compose(plan->next, inputs.read);
  if (!next) return next.error();
  return check_hierarchy_capacity(*plan, running->deployment, next->deployment, inputs.survey);
}

}  // namespace

Result<ChangePlan> plan_document(const Revision& current, Document document,
                                 const ChangeRequest& request, const Survey& survey,
                                 const DocumentReader& read) {
  document.principals = current.principal_names();
  Result<Contents> wanted = read(document);
  if (wanted && skip_closed_domain(document.principals, wanted->deployment))
    wanted = read(document);
  if (wanted && place_implied_oracle(current, wanted->deployment, document))
    wanted = read(document);
  if (!wanted) return wanted.error();
  const auto plan_from = [&](const Revision& from) {
    return plan_steps(from, document, *wanted, {request, survey, read});
  };
  if (current.step() == nullptr) return plan_from(current);
  const Result<Contents> applied = read(current.documents.back());
  if (applied && applied->plugins == wanted->plugins && repeats_change(current, request, document))
    return resume_change(current, request);
  return supersede_change(current, survey.is_stuck, plan_from);
}

Result<ChangePlan> plan_change(const Revision& current, const ChangeRequest& request,
                               const Survey& survey, const DocumentReader& read) {
  return plan_document(current, {.content = request.content, .plugins = request.plugins}, request,
                       survey, read);
}

}  // namespace parley::revision
