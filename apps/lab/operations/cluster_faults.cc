// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/operations/cluster_faults.h"

#include "apps/assembly/numbering.h"
#include "apps/control/repair/history_monitor.h"
#include "apps/control/revision/cluster_identity.h"
#include "apps/lab/operations/marker_writes.h"
#include "apps/lab/run/run.h"
#include "core/api/call.h"

namespace parley::operations {
namespace {

/// A change that takes no step for so long may need the absent node.
constexpr Duration stall_max = 8s;

}  // namespace

void ClusterFaults::inject(FaultClass fault, PrincipalId node, Duration length) {
  if (episodes_.contains(fault) || !run_.simulator.suffers(fault)) return;
  switch (fault) {
    case FaultClass::FailingDisk:
      return fail_disk(node, length);
    case FaultClass::DivergedReplica:
      return diverge(node);
    case FaultClass::LongAbsence:
      return stay_away(node, length);
    case FaultClass::WrongFile:
      return misplace_file(node, length);
    case FaultClass::WrongDirectory:
      return misplace_directory(node, length);
    case FaultClass::RebuiltPlugin:
      return rebuild_plugin(node);
    case FaultClass::RestoreDrill:
      if (injected_.contains(fault)) return;
      ++injected_[fault];
      run_.report_fault(node, "a second cluster starts with the same backup directory");
      run_other_cluster(run_, {.seed = prng_.next(), .shares_backups = true});
      return;
    case FaultClass::FailedMinority:
      return;  // It comes after the other faults.
    default:
      return cut_power(fault, length);
  }
}

void ClusterFaults::end_after(FaultClass fault, Duration length, const SimulatedHosts::Task& end) {
  episodes_.insert(fault);
  run_.hosts.schedule(length, [this, fault, end] {
    episodes_.erase(episodes_.find(fault));
    end();
  });
}

/// The nodes return in any order, perhaps one with a storage fault of the plan. With
/// BeyondMinority, some keep their power, and any number of the others return with a damaged disk.
void ClusterFaults::cut_power(FaultClass fault, Duration length) {
  constexpr std::array damages{FaultClass::Wiped, FaultClass::RolledBack,
                               FaultClass::TruncatedFile};
  // A cluster that never gets to commit has nothing to lose.
  if (run_.world.now() < next_power_cut_) return;
  next_power_cut_ = run_.world.now() + draw_up_to(prng_, 600ms);
  ++injected_[fault];
  // In a third of the runs, hosts lose their volumes together, and one script reinstalls them all.
  // They are then back long before the others, which have their data to load.
  const bool loses_volumes = fault == FaultClass::BeyondMinority && run_.seed % 3 == 0;
  const Duration loading = loses_volumes ? draw_up_to(prng_, 3s) : Duration{};
  next_power_cut_ += loading;
  const bool reinstalls = loses_volumes && prng_.below(2) == 0;
  for (const PrincipalId node : run_.nodes.running()) {
    if (fault == FaultClass::BeyondMinority && prng_.below(4) == 0) continue;
    run_.nodes.hold(node, true);
    if (fault == FaultClass::BeyondMinority && prng_.below(3) > 0) {
      const FaultClass damage =
          loses_volumes ? FaultClass::Wiped : damages.at(prng_.below(damages.size()));
      if (run_.storage.damage(damage, node, prng_) && damage == FaultClass::Wiped && reinstalls)
        reinstall(node, length);
    }
    if (const FaultClass damage = damages.at(prng_.below(damages.size())); run_.plan.has(damage))
      run_.storage.inject(damage, node, prng_);
    const bool is_empty = run_.world.disk(node).synced() == 0;
    end_after(fault, draw_up_to(prng_, length) + (is_empty ? Duration{} : loading),
              [this, node] { run_.nodes.release(node); });
  }
}

/// After an apply, an emptied host may get the file and the keys of its first bundle for a while.
void ClusterFaults::reinstall(PrincipalId node, Duration length) {
  SimulatedMachine& machine = run_.nodes.machine(node);
  if (run_.document == 0 || node.value >= run_.tables.deployment.principals.size()) return;
  run_.report_fault(node, "it is installed from its first bundle");
  machine.files.document = 0;
  machine.has_first_keys = true;
  end_after(FaultClass::BeyondMinority, length + 3s, [this, node, &machine] {
    machine.files.document = run_.document;
    machine.has_first_keys = false;
    if (!run_.world.alive(node)) run_.nodes.stop(node, true);
  });
}

void ClusterFaults::fail_disk(PrincipalId node, Duration length) {
  enum Kind : std::uint8_t { Full, Hung, Records, Backup, Memory, Sound };
  constexpr std::array texts{"its disk is full", "its disk hangs", "its records cannot be written",
                             "its backup disk fails", "its memory is short"};
  const auto set = [this, node](Kind kind) {
    SimulatedMachine& machine = run_.nodes.machine(node);
    machine.is_disk_full = kind == Full;
    machine.data.fail_writes(kind == Records);
    machine.backups.fail_writes(kind == Backup);
    run_.hosts.set_short_of_memory(node, kind == Memory);
  };
  const auto kind = static_cast<Kind>(prng_.below(texts.size()));
  run_.report_fault(node, texts.at(kind));
  ++injected_[FaultClass::FailingDisk];
  set(kind);
  if (kind == Hung) run_.world.hang_disk(node, run_.world.now() + length);
  end_after(FaultClass::FailingDisk, length, [set] { set(Sound); });
}

/// As by faulty memory, one bit flips in a key that is written for this purpose and never read.
void ClusterFaults::diverge(PrincipalId node) {
  const std::string canary = "divergence.canary";
  ObjectService& service = run_.hosts.service(node);
  for (const InstanceRoute& object : run_.objects()) {
    if (run_.has_diverged || !can_spare(node) || !run_.votes(node, object.id) ||
        run_.applied(node, object.id) == 0 || service.comparison(object.id) == nullptr ||
        service.serving(object.id) != object.id || object.on_data_loss != OnDataLoss::Recover)
      continue;
    const Object* const replica = service.replica(object.id);
    const std::optional<Bytes> method =
        replica == nullptr ? std::nullopt
                           : MarkerWrites::write_of(MarkerWrites::inner_of(*replica), canary);
    if (!method) continue;
    Bytes state;
    replica->snapshot(state);
    const std::size_t place = text_of(state).find(canary);
    if (place == std::string_view::npos) {
      service.submit({object.id, port_call, encode_call(Call{.timeout = 500ms, .method = *method})},
                     [](const ServiceAnswer&) {});
      continue;
    }
    state[place + canary.size() - 1] ^= 1;
    // NOLINTNEXTLINE(*-const-cast): that is the fault.
    if (!const_cast<Object*>(replica)->restore(state)) continue;
    ++injected_[FaultClass::DivergedReplica];
    run_.has_diverged = true;
    run_.hosts.expect_differences();
    run_.report_fault(node, "its replica of " + object.name + " changes in memory");
  }
}

void ClusterFaults::stay_away(PrincipalId node, Duration length) {
  run_.report_fault(node, "it stays away");
  run_.nodes.hold(node, true);
  ++injected_[FaultClass::LongAbsence];
  run_.absent.insert(node);
  progressed_at_ = run_.world.now();
  end_after(FaultClass::LongAbsence, length, [this, node] { return_after_changes(node); });
}

void ClusterFaults::return_after_changes(PrincipalId node) {
  if (run_.is_applying && run_.world.now() < progressed_at_ + stall_max)
    return end_after(FaultClass::LongAbsence, draw_up_to(prng_, 2s),
                     [this, node] { return_after_changes(node); });
  // The node then meets its peers one by one.
  if (run_.plan.has(FaultClass::PowerFailure) && prng_.below(2) == 0)
    inject(FaultClass::PowerFailure, node, 3 * stall_max);
  run_.absent.erase(node);
  run_.nodes.release(node);
}

/// The host gets an earlier, a later or a broken file, or loses its own, and its node restarts,
/// perhaps with an empty disk. When the file is corrected, the operator restarts only a node that
/// has not booted, or that has complained of errors.
void ClusterFaults::misplace_file(PrincipalId node, Duration length) {
  SimulatedMachine& machine = run_.nodes.machine(node);
  const std::vector<std::string>& documents = run_.nodes.tables().sources().documents;
  const std::size_t own = std::exchange(machine.files.document,
                                        prng_.below(std::max<std::size_t>(documents.size(), 1)));
  ++injected_[FaultClass::WrongFile];
  const bool is_other = machine.files.document != own;
  const bool stays_wrong = is_other && can_live_with_file(node) && prng_.below(2) == 0;
  machine.files.has_error = !stays_wrong && edits_prng_.below(is_other ? 4 : 2) == 0;
  machine.lacks_file = !is_other && !machine.files.has_error;
  const std::string other = is_other ? documents[machine.files.document] : "its own";
  run_.report_fault(node, "its file is " + (machine.lacks_file ? "missing" : other) +
                              (machine.files.has_error ? ", with an erroneous edit" : ""));
  has_lasting_wrong_file_ = has_lasting_wrong_file_ || stays_wrong;
  if (is_other && run_.plan.has(FaultClass::Wiped) && prng_.below(2) == 0 &&
      run_.storage.inject(FaultClass::Wiped, node, prng_)) {
    ++run_.notes["wrong_file_on_empty_disk"];
    // The node may then boot before any peer can tell it better.
    if (run_.plan.has(FaultClass::PowerFailure) && prng_.below(2) == 0)
      inject(FaultClass::PowerFailure, node, length);
  }
  run_.nodes.stop(node, true);
  if (stays_wrong) return;
  end_after(FaultClass::WrongFile, length, [this, node, own, &machine] {
    machine.lacks_file = false;
    machine.files.document = std::max(own, run_.document);
    if (std::exchange(machine.files.has_error, false) || !run_.world.alive(node))
      run_.nodes.stop(node, true);
  });
}

/// Whether the node must manage with its present file until the end: the cluster has been founded,
/// and the file has the addresses of the nodes that will remain.
bool ClusterFaults::can_live_with_file(PrincipalId node) const {
  const auto nodes_of = [&](std::size_t document) {
    const Result<DeploymentVersion> file = run_.nodes.tables().of_file({document});
    return file ? numbering_of(file->tables->deployment).principals : std::vector<std::string>{};
  };
  const auto is_recorded = [&](PrincipalId each) {
    return !revision::read_history_ids(run_.nodes.machine(each).directory()).empty();
  };
  return !has_lasting_wrong_file_ &&
         nodes_of(run_.nodes.machine(node).files.document) == nodes_of(run_.document) &&
         std::ranges::all_of(run_.latest.present().members(), is_recorded);
}

void ClusterFaults::misplace_directory(PrincipalId node, Duration length) {
  const std::uint64_t origin = prng_.below(4);
  if (origin > 1) return mount_other_cluster(node, length, origin == 3 && run_.script != nullptr);
  if (origin == 0) {
    if (run_.storage.inject(FaultClass::RolledBack, node, prng_)) run_.nodes.start(node);
    return;
  }
  const auto other = run_.draw_node(prng_, [&](PrincipalId each) { return each != node; });
  if (!other || !can_spare(node)) return;
  run_.report_fault(node, "it gets the directory of " + run_.name(*other));
  Disk copy = run_.world.disk(*other);
  copy.crash(prng_, false);
  mount(node, std::move(copy), length);
}

bool ClusterFaults::can_spare(PrincipalId node) const {
  // A node without data joins whichever history it meets first.
  const auto is_founded = [&](const InstanceRoute& object) {
    return std::ranges::all_of(object.hosts.members(), [&](PrincipalId host) {
      return run_.history(host, object.id) != nullptr;
    });
  };
  const bool checks_itself = run_.plan.has_operator && run_.script == nullptr;
  return run_.storage.without(node) == Redundancy::Enough && run_.storage.damaged().empty() &&
         (checks_itself || std::ranges::all_of(run_.objects(), is_founded));
}

void ClusterFaults::mount_other_cluster(PrincipalId node, Duration length, bool has_applied) {
  // The only member of another cluster is a quorum there, and may serve until it meets a peer.
  const auto is_only_member = [&](const InstanceRoute& object) {
    return object.membership->members == PrincipalSet{node};
  };
  if (!can_spare(node) || !run_.tables.deployment.programs.empty() ||
      std::ranges::any_of(run_.objects(), is_only_member))
    return;
  // Release 0.2.0 cannot open a directory with history ids.
  if (run_.nodes.machine(node).lacks_history_ids &&
      run_.simulator.options().operator_mutation != OperatorMutation::NoHistoryIds)
    return;
  std::vector<Disk>& disks = other_disks_[has_applied];
  if (disks.empty())
    disks = run_other_cluster(run_, {.seed = prng_.next(), .applies_files = has_applied});
  if (disks[node.value].synced() == 0) return;
  run_.report_fault(node, "it gets its directory from another cluster");
  mount(node, disks[node.value], length);
}

void ClusterFaults::mount(PrincipalId node, Disk disk, Duration length) {
  ++injected_[FaultClass::WrongDirectory];
  run_.storage.mount_foreign(node, std::move(disk));
  run_.nodes.start(node);
  end_after(FaultClass::WrongDirectory, length, [this, node] {
    run_.storage.mount_own();
    run_.narrate(node, "operator: it gets its own directory back");
    run_.nodes.start(node);
  });
}

/// The hosts get the same build, and one node restarts.
void ClusterFaults::rebuild_plugin(PrincipalId node) {
  const auto has_founded = [&](const ObjectEntry& object) {
    return std::ranges::any_of(run_.nodes.running(), [&](PrincipalId each) {
      return history_id_on(*run_.world.kernel(each), object.instance) != 0;
    });
  };
  // During a plan that would be an upgrade, and before the founding an installation.
  if (run_.is_planning || (run_.latest.number == 0 &&
                           !std::ranges::all_of(run_.tables.deployment.objects, has_founded)))
    return;
  for (PrincipalId each{0}; each.value < run_.world.nodes_count(); ++each.value)
    run_.nodes.machine(each).files.build.is_altered = true;
  ++injected_[FaultClass::RebuiltPlugin];
  run_.report_fault(node, "the plugins are rebuilt under the same version");
  run_.nodes.stop(node, true);
}

/// A node may go away at any step of a change.
void ClusterFaults::on_stored(PrincipalId /*node*/, const revision::Revision& /*revision*/) {
  progressed_at_ = run_.world.now();
  if (!run_.plan.has(FaultClass::LongAbsence) || run_.covered.is_healed || prng_.below(4) > 0)
    return;
  const int divisor = 1 << prng_.below(8);
  run_.hosts.schedule(draw_up_to(prng_, 64ms) / divisor, [this] {
    if (const auto node = run_.draw_node(prng_)) inject(FaultClass::LongAbsence, *node, 1s);
  });
}

void ClusterFaults::on_step_durable(PrincipalId node) {
  const auto votes = [&](const InstanceRoute& object) { return run_.votes(node, object.id); };
  if (!run_.storage.is_stray(node) || std::ranges::none_of(run_.objects(), votes)) return;
  run_.violate(Violation{"stray_excluded",
                         "node " + run_.name(node) +
                             ": expected no vote with another cluster's directory, found one"});
}

void ClusterFaults::finish(RunReport& report) {
  for (const FaultClass fault : std::set<FaultClass>{report.faults.begin(), report.faults.end()}) {
    if (!is_cluster_fault(fault) || fault == FaultClass::FailedMinority) continue;
    report.checks.push_back({.name = "under " + std::string{name_of(fault)},
                             .evaluations = injected_[fault],
                             .unit = "fault",
                             .why_not = "no run had a node that could suffer it"});
  }
  if (!run_.plan.has_operator && !run_.plan.has(FaultClass::WrongDirectory)) return;
  run_.add_checks(report, {{.name = "stray_excluded",
                            .evaluations = injected_[FaultClass::WrongDirectory],
                            .unit = "node",
                            .why_not = "no node ran on another cluster's directory"}});
}

}  // namespace parley::operations
