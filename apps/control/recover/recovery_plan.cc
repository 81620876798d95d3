// SPDX-License-Identifier: Apache-2.0
#include "apps/control/recover/recovery_plan.h"

#include <fmt/format.h>

#include "apps/control/revision/differences.h"
#include "apps/text/quantity.h"
#include "core/base/digest.h"

namespace parley::recover {
namespace {

using revision::Contents;
using revision::InstanceRecord;
using revision::Revision;

/// Absent nodes may know later versions, which the recovered revision must still outrank. A
/// generation begins at a multiple of this, so that a decision during the recovery does not move
/// it.
constexpr std::uint64_t versions_per_generation = std::uint64_t{1} << 32;
constexpr const char* undo_advice = "; see \"Undo a recovery\" in docs/runbooks/backup-restore.md";
constexpr const char* salvage_advice =
    "; see \"Salvage a stopped node\" in docs/runbooks/backup-restore.md";

struct SurvivingCopy {
  PrincipalId node;
  InstanceId instance;
  SurvivingLog log;
};

std::string describe_log(const SurvivingLog& log) {
  if (log.lacks_tail)
    return fmt::format("{} known to be committed", quantity(log.committed, "entry", "entries"));
  return fmt::format("ballot {}, up to entry {}", log.tip.ballot, log.tip.index);
}

class RecoveryPlanner {
 public:
  RecoveryPlanner(const Revision& current, const RecoveryRequestFacts& facts,
                  const Contents& running, const Contents& wanted)
      : current_(current), facts_(facts), running_(running.deployment), wanted_(wanted) {
    plan_.participants = {facts.coordinator};
    for (const auto& [node, survivor] : facts.survivors) {
      answering_.insert(node);
      if (!survivor.logs.empty()) plan_.participants.insert(node);
    }
    view_.details.emplace();
  }

  Result<RecoveryPlan> run(revision::Document document) {
    if (Status needed = check_cluster(); !needed) return needed.error();
    begin_revision();
    document.instances.clear();
    for (const ObjectEntry& object : wanted_.deployment.objects) {
      if (Status planned = plan_object(object); !planned) return planned.error();
    }
    if (plan_.saves.empty()) return refusal(why_no_copy());
    if (const std::string shortage = space_shortage(plan_.demands, facts_.survivors, current_);
        !shortage.empty())
      return refusal(shortage);
    for (const ProgramEntry& program : wanted_.deployment.programs) {
      create(program.name);
      view_.losses.push_back("Program " + program.name + " starts again from its initial state.");
    }
    for (const DAppEntry& dapp : wanted_.deployment.dapps) create(dapp.name);
    for (const InstanceRecord& each : next_.instances)
      document.instances[each.name] = each.first_id();
    next_.recovery->first_instance = next_.instances.front().id;
    document.principals = next_.principal_names();
    next_.documents = {std::move(document)};
    describe_cluster();
    return std::move(plan_);
  }

 private:
  static Error refusal(const std::string& why) {
    return {ErrorCode::Configuration, "nothing was changed, because " + why};
  }

  std::string why_no_copy() const {
    const std::string why = "no node that answers has a usable copy of any object";
    if (!facts_.foreign.empty()) {
      return why + ". " + current_.names_of(facts_.foreign) +
             " has another history; see \"Two histories\" in docs/operating/histories.md";
    }
    return why + (current_.recovery ? undo_advice : salvage_advice);
  }

  Status check_cluster() const {
    if (wanted_.deployment.removed().contains(facts_.coordinator))
      return refusal("this node is leaving the cluster; run the command at another one");
    for (const auto& [node, survivor] : facts_.survivors) {
      if (survivor.version <= current_.version) continue;
      const std::string why = current_.names_of({node}) + " has a later revision";
      if (plan_.participants.contains(node)) return refusal(why + "; run the command there");
      if (!facts_.is_confirmed)
        return refusal(why + ", which this node has yet to take; repeat the command");
    }
    if (current_.step() != nullptr && current_.step()->kind == revision::StepKind::Restore) {
      return refusal("an earlier recovery is waiting for " +
                     current_.names_of(current_.step()->nodes) +
                     ". That node may have lost its copy" + undo_advice);
    }
    const auto is_served = [&](const ObjectEntry& object) {
      return base_name(object.name) != object.name ||
             std::ranges::any_of(facts_.survivors, [&](const auto& each) {
               return std::ranges::contains(each.second.served, object.instance);
             });
    };
    if (facts_.is_confirmed || !std::ranges::all_of(running_.objects, is_served)) return {};
    return refusal(
        "every object has a working quorum. A node that has lost its disk recovers by "
        "itself when you start it");
  }

  void begin_revision() {
    next_ = {.number = current_.number + 1,
             .version = (current_.version / versions_per_generation + 1) * versions_per_generation,
             .origin_digest = current_.origin_digest,
             .nodes = current_.nodes,
             .deleted = current_.deleted,
             .reserved_through = current_.reserved_through,
             .voters = {facts_.coordinator},
             .histories = current_.histories.value_or(revision::HistoryIds{}),
             .applied = current_.applied,
             .recovery = revision::ForcedRecovery{{current_.generation().number + 1, facts_.id}}};
    // The ids of the earlier instances keep the cluster's identity, and with it its backups.
    next_.histories->insert(facts_.histories.begin(), facts_.histories.end());
    for (const InstanceRecord& each : current_.instances) next_.deleted.push_back(each.id);
    for (std::uint32_t i = 0; i < next_.nodes.size(); ++i) {
      next_.nodes[i].stage = wanted_.deployment.removed().contains(PrincipalId{i})
                                 ? revision::NodeStage::Removed
                                 : revision::NodeStage::Joined;
    }
    next_.excused = next_.present() - answering_;
  }

  InstanceRecord& create(const std::string& name) {
    InstanceId id = next_.reserved_through;
    for (const InstanceId each : next_.deleted) id = std::max(id, each);
    for (const InstanceRecord& each : next_.instances) id = std::max(id, each.id);
    ++id.value;
    return next_.instances.emplace_back(InstanceRecord{.name = name, .id = id});
  }

  /// A successor that has taken over has all writes of its source, whatever their ballots.
  std::vector<SurvivingCopy> copies_of(const ObjectEntry& object) const {
    std::vector<SurvivingCopy> copies;
    for (const auto& [node, survivor] : facts_.survivors) {
      for (const auto& [instance, log] : survivor.logs) {
        const ObjectEntry* const held = running_.object(instance);
        if (held != nullptr && held->object_id() == object.instance)
          copies.push_back({node, instance, log});
      }
    }
    std::ranges::stable_sort(copies, std::greater<>{}, [&](const SurvivingCopy& each) {
      return std::tuple{each.instance, facts_.prefers_longest_log ? 0 : each.log.tip.ballot,
                        each.log.tip.index, each.log.committed, each.node == facts_.coordinator};
    });
    return copies;
  }

  Status plan_object(const ObjectEntry& object) {
    const revision::DefinedObject defined{object, *wanted_.catalogue};
    if (object.is_byzantine() || !defined.capabilities().has(Capability::WholeState)) {
      return refusal(fmt::format("object {} is on {}, which cannot continue from one replica{}",
                                 object.name, backend_name_of(object), salvage_advice));
    }
    std::vector<SurvivingCopy> copies;
    if (defined.immovable_because().empty()) {
      copies = copies_of(object);
      add_rows(object, copies);
    }
    const PrincipalSet hosts = object.hosts() & answering_;
    if (copies.empty() ? hosts.empty() : !hosts.contains(copies.front().node)) {
      return refusal(copies.empty()
                         ? "no host of object " + object.name + " answers; start one, even empty"
                         : current_.names_of({copies.front().node}) + " has the latest copy of " +
                               object.name + ", but the file no longer lets it host that object" +
                               salvage_advice);
    }
    add_instance(object, copies.empty() ? founder_among(hosts, object) : copies.front().node);
    if (defined.immovable_because().empty()) note_kept_copy(object, copies);
    if (!copies.empty()) {
      keep_copy(object, copies.front());
    } else if (defined.immovable_because().empty() ||
               revision::is_wired_to(wanted_.deployment.programs, object.instance)) {
      view_.losses.push_back("Object " + object.name + " starts empty, and loses all its data.");
    }
    return {};
  }

  /// Of an object that starts empty. An empty node is the last choice, because it may come and go.
  PrincipalId founder_among(const PrincipalSet& hosts, const ObjectEntry& object) const {
    const PrincipalSet members = hosts & object.membership.members;
    const PrincipalSet eligible = members.empty() ? hosts : members;
    const PrincipalSet preferred = eligible & plan_.participants;
    return (preferred.empty() ? eligible : preferred).members().front();
  }

  /// Records the copy for the comparisons with the backup, and with the logs of absent nodes.
  void note_kept_copy(const ObjectEntry& object, const std::vector<SurvivingCopy>& copies) {
    KeptCopy& kept = view_.details->kept.emplace_back(KeptCopy{object.name});
    if (!copies.empty()) {
      const SurvivingCopy& best = copies.front();
      const Survivor& holder = facts_.survivors.at(best.node);
      const revision::HistoryIds& ids =
          holder.details ? holder.details->histories : *next_.histories;
      kept = {object.name, current_.names_of({best.node}), best.instance,
              ids.contains(best.instance) ? ids.at(best.instance) : 0, best.log};
      kept.has_quorum = std::ranges::any_of(copies, [&](const SurvivingCopy& each) {
        return std::ranges::contains(facts_.survivors.at(each.node).served, best.instance);
      });
    }
    // The kept copy has all writes of an earlier instance, and none of a later one.
    for (const ObjectEntry& each : running_.objects) {
      if (each.object_id() == object.instance && each.instance >= kept.instance)
        plan_.logs[each.instance] = each.instance == kept.instance ? kept.log : SurvivingLog{};
    }
  }

  void add_instance(const ObjectEntry& object, PrincipalId founder) {
    plan_.participants.insert(founder);
    InstanceRecord& record = create(object.name);
    record.origin = record.id;
    record.founders = {founder};
    record.learners = object.membership.learners - PrincipalSet{founder};
    record.members = object.membership.members;
    next_.steps.push_back({revision::StepKind::Restore,
                           "recover " + object.name + " on " + next_.names_of({founder}),
                           record.id,
                           {founder}});
  }

  void keep_copy(const ObjectEntry& object, const SurvivingCopy& copy) {
    InstanceRecord& record = next_.instances.back();
    record.origin = object.instance;
    record.predecessor = copy.instance;
    plan_.saves[copy.node].push_back(copy.instance);
    SpaceDemand& demand = plan_.demands.emplace_back(SpaceDemand{copy.instance, copy.node});
    if (wanted_.catalogue->store(object.store.name)->durable())
      demand.replicas = record.members | record.learners | PrincipalSet{copy.node};
    const std::string node = current_.names_of({copy.node});
    view_.actions.push_back(
        fmt::format("Object {} continues from the copy on {}.", object.name, node));
    view_.losses.push_back(
        copy.log.lacks_tail
            ? fmt::format("Object {} loses every write that {} does not know to be committed.",
                          object.name, node)
            : fmt::format("Object {} loses every write that was acknowledged without {}.",
                          object.name, node));
    if (copy.log.tip.index <= copy.log.committed) return;
    view_.losses.push_back(fmt::format(
        "It keeps {} that {} does not know to be committed, so a write whose client got no reply "
        "may take effect.",
        quantity(copy.log.tip.index - copy.log.committed, "entry", "entries"), node));
  }

  void add_rows(const ObjectEntry& object, const std::vector<SurvivingCopy>& copies) {
    PrincipalSet rest = object.hosts() - wanted_.deployment.removed();
    for (const SurvivingCopy& copy : copies) {
      rest.erase(copy.node);
      const bool is_earlier = copy.instance != copies.front().instance;
      view_.copies.push_back({object.name, current_.names_of({copy.node}),
                              describe_log(copy.log) + (is_earlier ? ", before a handover" : "")});
    }
    for (const PrincipalId node : rest.members()) {
      const auto survivor = facts_.survivors.find(node);
      const auto is_of_object = [&](InstanceId id) {
        return running_.object(id) != nullptr &&
               running_.object(id)->object_id() == object.instance;
      };
      const char* what = facts_.foreign.contains(node) ? "another history" : "no answer";
      if (survivor != facts_.survivors.end()) {
        what = std::ranges::any_of(survivor->second.suspended, is_of_object)
                   ? "suspended, so its copy is not used"
                   : "no usable copy";
      }
      view_.copies.push_back({object.name, current_.names_of({node}), what});
    }
  }

  void describe_cluster() {
    for (const ObjectEntry& object : running_.objects) {
      if (wanted_.deployment.object(object.object_id()) == nullptr &&
          base_name(object.name) == object.name)
        view_.losses.push_back("Object " + object.name + " is not in the file, and is deleted.");
    }
    if (current_.steps_done < current_.steps.size()) {
      view_.actions.push_back(fmt::format("The cluster runs the file from {} revision {}.",
                                          current_.failure.empty() ? "the unfinished" : "before",
                                          current_.number));
    }
    for (const InstanceRecord& each : next_.instances) {
      const PrincipalSet missing =
          each.members -
          PrincipalSet{each.founders.empty() ? PrincipalId{} : each.founders.front()};
      if (!missing.empty()) next_.recovery->returning[each.first_id()] = missing;
    }
    describe_nodes();
    view_.decided_version = next_.version;
    view_.serving_version = next_.version + next_.steps.size();
    view_.digest = digest_of_plan();
  }

  /// Covers what the operator confirms. Positions may still move, and the choice is made again once
  /// they cannot. The version is left out, because empty nodes can still decide on the voters.
  std::uint64_t digest_of_plan() const {
    Fingerprint sum;
    sum.add(current_.generation().id);
    sum.add(current_.number);
    sum.add(current_.failure.size());
    plan_.participants.for_each([&](PrincipalId node) { sum.add(node.value); });
    for (const InstanceRecord& each : next_.instances) sum.add(each.predecessor.value);
    for (const KeptCopy& each : view_.details->kept) sum.add(each.has_quorum ? 1U : 0U);
    return sum.value();
  }

  void describe_nodes() {
    for (const PrincipalId node : answering_.members())
      view_.survivors.push_back(next_.names_of({node}));
    for (const PrincipalId node : facts_.foreign.members())
      view_.details->foreign.push_back(next_.names_of({node}));
    view_.actions.emplace_back(
        "Every node keeps its present files in a folder before-recovery.N of its directory, and "
        "becomes a member again as soon as it runs.");
    if (!facts_.foreign.empty()) {
      view_.actions.push_back("The exception is " + next_.names_of(facts_.foreign) +
                              ", with another history. Start such a node with an empty directory.");
    }
    const PrincipalSet silent = next_.excused - facts_.foreign;
    if (silent.empty()) return;
    view_.losses.emplace_back(
        "A `parley apply` that no survivor knows of is undone, even if it has set a password.");
    view_.losses.push_back(
        "There is no answer from " + next_.names_of(silent) +
        ". If such a node still has its disk, start it instead: it may have later writes. If it "
        "runs behind a network partition, stop it first.");
  }

  const Revision& current_;
  const RecoveryRequestFacts& facts_;
  const Deployment& running_;
  const Contents& wanted_;
  PrincipalSet answering_;
  RecoveryPlan plan_;
  Revision& next_ = plan_.next;
  RecoveryView& view_ = plan_.view;
};

}  // namespace

Result<RecoveryPlan> plan_recovery(const Revision& current, const RecoveryRequestFacts& facts,
                                   const revision::DocumentReader& read) {
  const Result<Contents> running = compose(current, read);
  if (!running) return running.error();
  // An unfinished change is completed, and an abandoned one is undone.
  revision::Document document =
      current.failure.empty() ? current.documents.back() : current.documents.front();
  document.principals = current.principal_names();
  // An earlier recovery may have given an object fewer members than its file does.
  if (current.recovery && !current.recovery->returning.empty()) document.members.clear();
  const Result<Contents> wanted = read(document);
  if (!wanted) return wanted.error();
  Result<RecoveryPlan> plan = RecoveryPlanner{current, facts, *running, *wanted}.run(document);
  if (!plan) return plan;
  if (plan->next.instances.back().id.value > instance_number_max)
    return Error{ErrorCode::Configuration,
                 std::string{"the cluster has used all instance numbers"} + salvage_advice};
  if (const Result<Contents> next = compose(plan->next, read); !next) return next.error();
  return plan;
}

Result<revision::ChangePlan> plan_readmission(const Revision& current,
                                              const revision::Survey& survey,
                                              const revision::DocumentReader& read) {
  revision::ChangePlan plan{.next = current, .is_new = false};
  if (!current.recovery || current.step() != nullptr || !current.failure.empty()) return plan;
  const Result<Contents> running = compose(current, read);
  if (!running) return running.error();
  Revision& next = plan.next;
  next.recovery->returning.clear();
  std::optional<std::pair<const ObjectEntry*, PrincipalId>> due;
  for (const ObjectEntry& object : running->deployment.objects) {
    const auto facts = survey.objects.find(object.instance);
    PrincipalSet missing = current.returning_to(object.instance) & object.hosts();
    if (facts != survey.objects.end()) missing -= facts->second.members;
    if (missing.empty()) continue;
    next.recovery->returning[object.object_id()] = missing;
    if (!due && !(missing & survey.live).empty())
      due.emplace(&object, (missing & survey.live).members().front());
  }
  if (due) {
    const auto [object, node] = *due;
    if (!revision::DefinedObject{*object, *object->plugins}.capabilities().declares(
            PARLEY_GUARANTEE_RECONFIGURES | PARLEY_GUARANTEE_NEEDS_CONFIGURATION))
      return plan_member_change(current, object->name, {true, node}, survey, read);
    next.steps = {{revision::StepKind::AddMember,
                   "add member " + next.names_of({node}) + " to " + object->name + " again",
                   object->instance,
                   {node}}};
    next.steps_done = 0;
    next.excused = next.present() - survey.live;
  }
  plan.is_new = due || next.recovery->returning != current.recovery->returning;
  if (plan.is_new) ++next.version;
  return plan;
}

}  // namespace parley::recover
