// SPDX-License-Identifier: Apache-2.0
//
// The fault failed_minority, and the check majority_serves. Other faults end by themselves, so a
// store that waited for every node would pass them. This one lasts until the store has served. It
// begins when all other work is done and every node votes, so that nothing can excuse an outage.
#include "apps/lab/operations/marker_writes.h"
#include "apps/lab/run/workloads.h"

namespace parley {
namespace {

/// By then, the others have noticed the trouble. Only a later write shows that they go on.
constexpr Duration trouble_notice_time = 2s;
constexpr Duration minority_outage_max = 15s;

class FailedMinority final : public Workload {
 public:
  FailedMinority(RunContext& run, std::function<bool()> are_others_done)
      : run_(run), are_others_done_(std::move(are_others_done)) {}

  void on_calm() override { poll(); }

  void on_logged(PrincipalId node, const std::string& /*message*/) override {
    if (blocked_log_ == node && run_.world.alive(node) &&
        run_.simulator.options().operator_mutation == OperatorMutation::LogBlocksNode)
      run_.world.pause(node, deadline_ + 1s);
  }

  std::string unfinished() const override {
    if (stage_ == Stage::Checking) return " a replica with the writes around the failed minority";
    return stage_ == Stage::Done ? "" : " the failed minority";
  }

  void finish(RunReport& report) override {
    run_.add_checks(report,
                    {{.name = "majority_serves",
                      .evaluations = has_served_ ? 1U : 0U,
                      .unit = "outage",
                      .why_not = "no run had a crash-tolerant object with `set` and `get`"}});
  }

 private:
  enum class Stage : std::uint8_t { Waiting, Failing, Checking, Done };
  enum Trouble : std::uint8_t { Off, FullDisk, ReadOnlyDisk, HungDisk, LostDisk };

  void poll() {
    if (stage_ == Stage::Waiting && are_others_done_()) begin_trouble();
    if (stage_ == Stage::Failing) watch_outage();
    if (stage_ == Stage::Checking &&
        std::ranges::all_of(written_objects(),
                            [&](const auto* object) { return has_all_writes(*object); }))
      stage_ = Stage::Done;
    if (stage_ != Stage::Done) run_.hosts.schedule(100ms, [this] { poll(); });
  }

  std::vector<const ObjectEntry*> written_objects() const {
    std::vector<const ObjectEntry*> objects;
    for (const ObjectEntry& object : run_.current->deployment.objects) {
      const Object& initial = *run_.current->initial_state(object.instance);
      if (operations::MarkerWrites::write_of(operations::MarkerWrites::inner_of(initial), "key"))
        objects.push_back(&object);
    }
    return objects;
  }

  /// As many nodes as every object can spare, by the view of each of its members.
  PrincipalSet draw_minority() {
    PrincipalSet minority;
    const auto keeps_majority = [&](const InstanceRoute& object) {
      return std::ranges::all_of(run_.nodes.running(), [&](PrincipalId node) {
        if (!run_.votes(node, object.id)) return true;
        const PrincipalSet members = run_.world.kernel(node)->membership(object.id)->members;
        return !members.contains(node) || (members - minority).size() >= majority(members.size());
      });
    };
    for (std::vector<PrincipalId> left = run_.nodes.running(); !left.empty(); left.pop_back()) {
      std::swap(left.back(), left[prng_.below(left.size())]);
      minority.insert(left.back());
      if (!std::ranges::all_of(run_.objects(), keeps_majority)) minority.erase(left.back());
    }
    return minority;
  }

  void begin_trouble() {
    if (written_objects().empty() ||
        std::ranges::any_of(run_.current->deployment.objects, &ObjectEntry::is_byzantine)) {
      stage_ = Stage::Done;
      return;
    }
    stage_ = Stage::Failing;
    counts_from_ = run_.hosts.true_time() + minority_outage_max;
    deadline_ = run_.world.now() + minority_outage_max + trouble_notice_time;
    // The power fails in the middle of these writes.
    for (int writes = 0; writes < 4; ++writes) markers_.write(prng_);
    run_.hosts.schedule(draw_up_to(prng_, 10ms), [this] {
      const PrincipalSet minority = draw_minority();
      const std::vector<PrincipalId> all = run_.nodes.running();
      const bool cuts_power = !run_.simulator.damageable().empty() && prng_.below(3) > 0;
      for (const PrincipalId node : minority.members()) give_trouble(node);
      for (const PrincipalId node : cuts_power ? all : std::vector<PrincipalId>{}) cut_power(node);
      blocked_log_ = all[prng_.below(all.size())];
      run_.report_fault(*blocked_log_, "nobody reads its log");
      counts_from_ = run_.hosts.true_time() + trouble_notice_time;
    });
  }

  void give_trouble(PrincipalId node) {
    constexpr std::array texts{"it stays off", "its disk stays full",
                               "its records cannot be written", "its disk hangs",
                               "it has lost its disk"};
    auto trouble = static_cast<Trouble>(prng_.below(texts.size()));
    const auto recovers = [](const InstanceRoute& object) {
      return object.on_data_loss == OnDataLoss::Recover;
    };
    if (trouble == LostDisk && (!std::ranges::all_of(run_.objects(), recovers) ||
                                run_.storage.without(node) != Redundancy::Enough ||
                                !run_.storage.inject(FaultClass::Wiped, node, prng_)))
      trouble = Off;
    run_.report_fault(node, texts.at(trouble));
    troubles_[node] = trouble;
    run_.nodes.machine(node).is_disk_full = trouble == FullDisk;
    run_.nodes.machine(node).data.fail_writes(trouble == ReadOnlyDisk);
    if (trouble == HungDisk) run_.world.hang_disk(node, deadline_ + 1s);
    if (trouble == Off) run_.nodes.hold(node, true);
    if (trouble == LostDisk) run_.nodes.start(node);
  }

  /// Any node may have been in the middle of an append. Some crash again while they restart.
  void cut_power(PrincipalId node) {
    run_.nodes.hold(node, true);
    if (prng_.below(2) == 0 && run_.world.disk(node).synced() > 0)
      run_.world.disk(node).report(DataLoss::LastAppend);
    run_.hosts.schedule(draw_up_to(prng_, 500ms), [this, node] {
      run_.nodes.release(node);
      if (prng_.below(4) > 0) return;
      run_.hosts.schedule(draw_up_to(prng_, 1s), [this, node] {
        run_.nodes.kill(node, true);
        run_.nodes.start(node);
      });
    });
  }

  void watch_outage() {
    markers_.write(prng_);
    for (const ObjectEntry* const object : written_objects()) {
      const auto is_late = [&](const auto& marker) { return marker.sent_at >= counts_from_; };
      if (std::ranges::any_of(markers_.acknowledged(*object), is_late)) continue;
      if (run_.world.now() < deadline_) return;
      PrincipalSet failed;
      for (const auto& [node, trouble] : troubles_) failed.insert(node);
      std::string names;
      failed.for_each([&](PrincipalId node) { names += ' ' + run_.name(node); });
      return run_.violate(
          Violation{"majority_serves", object->name + ": expected a write to succeed within " +
                                           std::to_string(minority_outage_max / 1s) +
                                           " s, because only a minority has failed:" + names});
    }
    has_served_ = true;
    stage_ = Stage::Checking;
    blocked_log_.reset();
    for (const auto& [node, trouble] : troubles_) {
      run_.report_fault(node, "its trouble ends");
      run_.nodes.machine(node).is_disk_full = false;
      run_.nodes.machine(node).data.fail_writes(false);
      if (trouble == HungDisk) {
        run_.world.hang_disk(node, run_.world.now());
        run_.nodes.kill(node, true);  // A sync that hangs ends only with a reboot.
      }
      trouble == Off ? run_.nodes.release(node) : run_.nodes.start(node);
    }
  }

  /// A backend that shows no replica has nothing to check.
  bool has_all_writes(const ObjectEntry& object) {
    bool shows_replica = false;
    for (const PrincipalId node : run_.nodes.running()) {
      const Object* const replica = run_.votes(node, object.instance)
                                        ? run_.hosts.service(node).replica(object.instance)
                                        : nullptr;
      if (replica == nullptr) continue;
      if (!std::ranges::contains(markers_.find_in(object, *replica), false)) return true;
      shows_replica = true;
    }
    return !shows_replica && run_.storage.not_voting(run_.faulty).empty();
  }

  RunContext& run_;
  std::function<bool()> are_others_done_;
  Prng prng_{run_.seed ^ 0x6D696E6F};
  operations::MarkerWrites markers_{run_, "minority"};
  Stage stage_ = Stage::Waiting;
  std::map<PrincipalId, Trouble> troubles_;
  std::optional<PrincipalId> blocked_log_;
  Duration counts_from_{};  ///< A time of day, like those of the markers.
  Duration deadline_{};
  bool has_served_ = false;
};

}  // namespace

std::unique_ptr<Workload> make_failed_minority(RunContext& run,
                                               std::function<bool()> are_others_done) {
  return std::make_unique<FailedMinority>(run, std::move(are_others_done));
}

}  // namespace parley
