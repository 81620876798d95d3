// SPDX-License-Identifier: Apache-2.0
//
// The life of one cluster: its founding, a random past, and a last disaster. Each event follows its
// runbook, must work at the first attempt, and ends with a healthy cluster that has every write.
#pragma once

#include "apps/control/revision/running_change.h"
#include "apps/lab/etcd/clients.h"
#include "tests/sim/node/past_checks.h"

namespace parley::past {

/// How often each event, excuse and piece of advice has occurred.
using Tally = std::map<std::string, std::uint64_t>;

class Life {
 public:
  Life(Files& files, std::uint64_t seed, bool has_etcd = false)
      : prng_(seed ^ 0x70617374),
        first_(draw_first_file(has_etcd)),
        cluster_(files.simulator_of(first_), files.sources_of(first_), seed),
        admin_(cluster_, files, first_) {
    const Deployment& deployment = cluster_.nodes.tables().first().deployment;
    if (has_etcd) etcd_.emplace(cluster_.nodes, *etcd_lab::served_object(deployment, {}), 2, seed);
  }

  /// Returns the violation, or nothing.
  std::string run() {
    using Event = bool (Life::*)();
    // Each returns false if the present cluster does not allow it.
    const std::vector<Event> past{&Life::grow,         &Life::grow,         &Life::shrink,
                                  &Life::hand_over,    &Life::add_program,  &Life::move_to_schema_2,
                                  &Life::replace_disk, &Life::replace_disk, &Life::miss_a_change,
                                  &Life::cut_power,    &Life::lose_majority};
    const std::vector<Event> disasters{
        &Life::replace_disk,  &Life::miss_a_change,      &Life::lose_minority, &Life::lose_majority,
        &Life::lose_majority, &Life::recover_behind_cut, &Life::return_empty};
    const auto live_through = [&](const std::vector<Event>& events) {
      if (has_ended()) return;
      while (!(this->*events[prng_.below(events.size())])()) continue;
      if (!has_ended()) settle();
    };
    found();
    if (nodes().size() == 1 && grow() && !has_ended()) settle();
    for (std::uint64_t left = 2 + prng_.below(4); left > 0; --left) live_through(past);
    live_through(disasters);
    check_etcd_clients();
    tally_["advice followed"] = admin_.advice_followed();
    tally_["healthy verdicts checked"] = checks_.healthy_verdicts();
    tally_["acknowledged writes"] = cluster_.acknowledged.size();
    return checks_.violation();
  }

  const Tally& tally() const { return tally_; }
  /// Why the run may have lost acknowledged writes. Its other checks have applied all the same.
  const std::set<std::string>& excuses() const { return excuses_; }
  const std::string& log() const { return cluster_.log; }

 private:
  // The operator's tools.

  const PrincipalSet& nodes() const { return admin_.layout().nodes; }
  bool has_ended() const { return is_over_ || !checks_.violation().empty(); }
  bool chance(std::uint64_t one_in) { return prng_.below(one_in) == 0; }
  void wait(Duration least, Duration most) {
    cluster_.act([] {}, Duration{prng_.between(least.count(), most.count())});
  }
  PrincipalId any_of(const PrincipalSet& some) { return some.members()[prng_.below(some.size())]; }
  PrincipalSet some_of(PrincipalSet all, std::size_t count) {
    while (all.size() > count) all.erase(any_of(all));
    return all;
  }
  void begin(const std::string& event, const PrincipalSet& which = {}) {
    ++tally_[event];
    cluster_.note(fmt::format("== {} {}", event, fmt::join(names_of(which), " ")));
  }
  void kill(const PrincipalSet& some) {
    checks_.on_fault();
    cluster_.kill(some.members());
  }
  void start(const PrincipalSet& some) { cluster_.start(some.members()); }
  void cut_off(const PrincipalSet& some, bool is_cut) {
    checks_.on_fault();
    for (const PrincipalId node : some.members()) cluster_.cut_off(node, is_cut);
  }
  bool serves(Duration most) {
    for (Duration waited{}; waited < most; waited += 1s) {
      if (cluster_.serves(1s)) return true;
      admin_.follow_advice();
    }
    return false;
  }

  /// The host gets an empty disk, and half of the time a bundle of any age.
  void reinstall(PrincipalId node) {
    cluster_.disk(node) = Disk{true};
    cluster_.nodes.machine(node).earlier_logs.clear();
    std::vector<std::size_t> bundles;
    for (std::size_t i = 0; i < admin_.layouts().size(); ++i) {
      if (admin_.layouts()[i].nodes.contains(node)) bundles.push_back(i);
    }
    const std::size_t chosen = chance(2)   ? bundles.back()
                               : chance(2) ? bundles.front()
                                           : bundles[prng_.below(bundles.size())];
    if (chosen != bundles.back()) ++tally_["old bundle"];
    admin_.give_bundle(node, chosen);
    cluster_.note(name_of(node) + " is reinstalled with " + admin_.layout_at(node).name());
  }

  void settle() {
    const Keys required = checks_.owed();
    std::string obstacle;
    for (int round = 0; round < 240 && !has_ended(); ++round) {
      obstacle = checks_.unsettled(required);
      if (obstacle.empty()) break;
      cluster_.act([] {}, 500ms);
      admin_.follow_advice();
    }
    if (const std::size_t colon = obstacle.find(": "); !obstacle.empty()) {
      checks_.violate(obstacle.substr(0, colon), obstacle.substr(colon + 2));
      return;
    }
    // The verdict is checked only if no fault follows it within five seconds.
    chance(3) ? wait(5500ms, 6s) : wait(100ms, 2s);
  }

  /// The other hosts may get the file later, or never.
  bool apply(const PrincipalSet& before, revision::ChangeRequest change = {},
             const PrincipalSet& absent = {}) {
    const PrincipalId at = any_of((before & nodes()) - absent);
    change.content = admin_.layout().name();
    change.without = names_of(absent);
    cluster_.note("apply " + change.content + " at " + name_of(at));
    const bool reaches_all = !chance(4);
    for (const PrincipalId node : (nodes() - absent).members()) {
      if (node == at || reaches_all) admin_.give_current_bundle(node);
    }
    std::string failure = cluster_.apply(at, change);
    // The command does this by itself, because the cluster also decides on its voters.
    if (says(failure, "has changed meanwhile") || failure == revision::is_proposing_message)
      failure = cluster_.apply(at, change);
    for (int left = 5; left > 0 && says(failure, "is still being applied"); --left) {
      ++tally_["apply says to wait for a renewal"];
      wait(2s, 2s);
      failure = cluster_.apply(at, change);
    }
    return failure.empty() || checks_.violate("runbook_works", "parley apply: " + failure);
  }
  void change_to(const Layout& next) {
    const PrincipalSet before = nodes();
    admin_.edit(next);
    apply(before);
  }

  /// Nobody should run `parley apply --found` here, but it must not do harm.
  void try_to_found(PrincipalId at) {
    ++tally_["mistaken --found"];
    if (admin_.found(at)) checks_.violate("one_founding", "parley apply --found has succeeded");
  }

  /// A second founding restarts the revisions at 1, which no client can notice.
  void check_etcd_clients() {
    const auto is_founding = [](const std::string& excuse) { return says(excuse, "founded"); };
    if (!etcd_ || has_ended() || std::ranges::any_of(excuses_, is_founding)) return;
    cluster_.act([&] { etcd_->wind_down(); });
    if (!cluster_.await([&] { return etcd_->unfinished().empty(); }))
      checks_.violate("settles", "etcd's clients wait for" + etcd_->unfinished());
    etcd_->ledger().audit();
    if (const std::optional<Violation>& found = etcd_->ledger().violation())
      checks_.violate(found->invariant, found->message);
    for (const CheckTally& check : etcd_->ledger().tallies())
      tally_[check.name] = check.evaluations;
  }

  // The founding.

  Layout draw_first_file(bool has_etcd) {
    const std::uint64_t author = prng_.below(3);  // A person, `parley start` or `parley init`.
    is_generated_ = author > 0;
    Layout first{.schema = chance(2) ? 1 : 2, .has_tls = author == 2, .has_etcd = has_etcd};
    if (is_generated_ && first.schema == 1) first.founding = "all";
    first.backend = chance(2) ? "raft" : "multi_paxos";
    for (std::uint32_t count = chance(3) ? 3 : 1; next_node_.value < count; ++next_node_.value)
      first.nodes.insert(next_node_);
    return first;
  }

  void found() {
    begin("founding under schema " + std::to_string(first_.schema), nodes());
    start(nodes());
    if (first_.schema == 2) {
      if (cluster_.serves(1500ms)) checks_.violate("one_founding", "a file has founded the store");
      if (const Status founded = admin_.found(any_of(nodes())); !founded)
        checks_.violate("runbook_works", "parley apply --found: " + founded.error().message);
    }
    if (!has_ended()) settle();
  }

  // The past.

  bool grow() {
    if (nodes().size() > 3 || next_node_.value + 2 > machines_count) return false;
    const PrincipalSet before = nodes();
    Layout next = admin_.layout();
    for (int count = before.size() == 2 || (before.size() == 3 && chance(3)) ? 1 : 2; count > 0;
         --count, ++next_node_.value)
      next.nodes.insert(next_node_);
    const PrincipalSet added = next.nodes - before;
    // `parley grow` does these three things, and a person may do any of them.
    const bool marks_keys = is_generated_ || chance(2);
    next.has_tls = next.has_tls || (before.size() == 1 && (is_generated_ || chance(2)));
    if (next.schema == 1 && (is_generated_ || chance(3))) next.founding = "never";
    begin("grow", added);
    admin_.edit(next);
    const bool first_is_down = before.size() == 1 && chance(3);
    if (first_is_down) kill(before);
    for (const PrincipalId node : added.members()) {
      admin_.give_current_bundle(node);
      if (marks_keys) cluster_.nodes.machine(node).earlier_nodes = names_of(before);
      cluster_.act([&] { cluster_.nodes.release(node); });
    }
    if (first_is_down && !outlast_absence(before, !marks_keys && next.founds())) return true;
    wait(10ms, 2s);
    apply(before);
    return true;
  }

  /// The new nodes run without the first one. Returns whether the store is as it was before.
  bool outlast_absence(const PrincipalSet& first, bool may_found) {
    const PrincipalSet added = nodes() - first;
    const Keys before = checks_.owed();
    const bool has_founded = cluster_.serves(3s);
    if (has_founded && !may_found)
      return checks_.violate("one_founding", "new nodes have founded a second store");
    start(first);
    wait(3s, 3s);
    if (!has_founded) return true;
    // "Two histories" in docs/operating/histories.md.
    excuses_.insert("a majority has founded a store under schema 1");
    const std::size_t acknowledged = cluster_.acknowledged.size();
    wait(2s, 2s);
    for (const Cluster::Write& write : std::span{cluster_.acknowledged}.subspan(acknowledged)) {
      if (added.contains(write.node))
        return checks_.violate("one_founding", "a provisional store serves beside the first one");
    }
    kill(added);
    Keys astray;
    for (const Cluster::Write& write : cluster_.acknowledged) {
      if (added.contains(write.node)) add_keys_in(write.key, astray);
    }
    checks_.excuse(astray - before);
    for (const PrincipalId node : added.members()) cluster_.disk(node) = Disk{true};
    start(added);
    return true;
  }

  bool shrink() {
    if (nodes().size() < 3) return false;
    const PrincipalSet removed =
        some_of(nodes(), nodes().size() == 3 && !chance(3) ? 1 : 1 + prng_.below(2));
    begin("shrink", removed);
    Layout next = admin_.layout();
    next.nodes -= removed;
    checks_.on_fault();
    change_to(next);
    checks_.on_fault();
    for (const PrincipalId node : removed.members())
      cluster_.act([&] { cluster_.nodes.hold(node); });
    if (next.nodes.size() > 2 || has_ended()) return true;
    settle();
    if (!has_ended() && !grow()) is_over_ = true;
    return true;
  }

  std::string other_backend() {
    const std::string& backend = admin_.layout().backend;
    if (backend != "chain" && chance(4)) return "chain";
    return backend == "raft" || (backend == "chain" && chance(2)) ? "multi_paxos" : "raft";
  }

  bool hand_over() {
    Layout next = admin_.layout();
    next.backend = other_backend();
    begin("handover to " + next.backend);
    change_to(next);
    return true;
  }

  /// Only `chain` shares its Oracle with a program.
  bool add_program() {
    Layout next = admin_.layout();
    if (next.backend != "chain" || std::exchange(next.has_program, true)) return false;
    begin("new program");
    change_to(next);
    return true;
  }

  bool move_to_schema_2() {
    Layout next = admin_.layout();
    if (std::exchange(next.schema, 2) == 2 || chance(2)) return false;
    next.founding.clear();
    begin("move to schema 2");
    change_to(next);
    return true;
  }

  bool replace_disk() {
    const PrincipalId node = chance(3) ? nodes().members().front() : any_of(nodes());
    begin("replaced disk", {node});
    kill({node});
    reinstall(node);
    wait(10ms, 3s);
    start({node});
    if (!chance(3)) return true;
    wait(1s, 3s);
    try_to_found(node);
    return true;
  }

  /// A node is down during a handover. As many others as possible fail before it returns.
  bool miss_a_change() {
    const PrincipalSet absent{any_of(nodes())};
    begin("missed change", absent);
    kill(absent);
    wait(1s, 3s);
    revision::ChangeRequest change;
    if (Layout next = admin_.layout(); chance(2)) {
      next.backend = other_backend();
      admin_.edit(next);
    } else {
      change.renews = {"kv"};
    }
    if (!apply(nodes(), change, absent)) return true;
    const PrincipalSet failed = some_of(nodes() - absent, (nodes().size() - 1) / 2);
    cluster_.note(fmt::format("{} fail", fmt::join(names_of(failed), " ")));
    kill(failed);
    start(absent);
    wait(500ms, 500ms);
    if (!serves(30s)) checks_.violate("majority_serves", "a majority runs, and takes no write");
    start(failed);
    return true;
  }

  bool cut_power() {
    begin("power failure");
    kill(nodes());
    for (PrincipalSet down = nodes(); !down.empty(); wait(1ms, 1s)) {
      const PrincipalId node = any_of(down);
      down.erase(node);
      start({node});
    }
    return true;
  }

  // The disasters.

  bool lose_minority() {
    const PrincipalSet failed = some_of(nodes(), (nodes().size() - 1) / 2);
    begin("failed minority", failed);
    kill(failed);
    wait(500ms, 500ms);
    if (!serves(30s)) checks_.violate("majority_serves", "a majority runs, and takes no write");
    start(failed);
    return true;
  }

  bool recover_behind_cut() {
    const PrincipalId at = any_of(nodes());
    begin("recover behind a cut", {at});
    cut_off({at}, true);
    wait(500ms, 4s);
    if (admin_.plan_recovery(at))
      checks_.violate("recover_spares_majority", "it plans to discard a majority that runs");
    cut_off({at}, false);
    return true;
  }

  bool lose_majority() {
    const PrincipalSet survivors = some_of(nodes(), 1 + prng_.below((nodes().size() - 1) / 2));
    const PrincipalSet gone = nodes() - survivors;
    begin("lost majority", gone);
    if (chance(2)) {  // The survivors fall behind, so that the backup is ahead of them.
      cut_off(survivors, true);
      wait(100ms, 3s);
    }
    kill(chance(2) ? nodes() : gone);
    cut_off(survivors, false);
    start(survivors);
    wait(1s, 2s);
    PrincipalSet emptied;
    for (const PrincipalId node : gone.members()) {
      if (chance(3)) continue;  // Its old disk returns after the recovery.
      reinstall(node);
      emptied.insert(node);
    }
    start(some_of(emptied, prng_.below(emptied.size() + 1)));
    const Keys lost = recover(survivors, emptied);
    if (has_ended()) return true;
    std::map<PrincipalId, bool> has_more;
    for (const PrincipalId node : (gone - emptied).members())
      has_more[node] = lost - keys_on(cluster_.disk(node)) != lost;
    start(gone);
    settle();
    for (const auto& [node, must_report] : has_more) {
      if (!has_ended() && must_report && !cluster_.reports_writes_set_aside(node))
        checks_.violate("writes_set_aside", name_of(node) + " has lost writes in silence");
    }
    return true;
  }

  /// Returns the acknowledged keys that no survivor has. The `empty` nodes come and go meanwhile.
  Keys recover(const PrincipalSet& survivors, const PrincipalSet& empty) {
    const auto stir = [&] {
      if (empty.empty() || chance(2)) return;
      const PrincipalSet one{any_of(empty)};
      cluster_.runs(one.members().front()) ? kill(one) : start(one);
    };
    if (etcd_) etcd_->ledger().expect_lost_writes();
    wait(1s, 6s);
    const PrincipalId at = any_of(survivors);
    if (chance(3)) try_to_found(at);
    Keys lost = checks_.owed();
    for (const PrincipalId node : survivors.members())
      lost = lost - keys_on(cluster_.disk(node)) - checks_.keys_at(node);
    cluster_.note("recover at " + name_of(at));
    Result<recover::RecoveryView> plan = admin_.plan_recovery(at);
    for (int left = 3; left > 0 && !plan && says(plan.error().message, "Wait for a node"); --left) {
      ++tally_["recover says to wait"];
      wait(2s, 2s);
      admin_.follow_advice();
      plan = admin_.plan_recovery(at);
    }
    const std::uint64_t generation = cluster_.generation(at);
    if (plan && checks_.check_backup_advice(at, *plan, lost)) ++tally_["restore advised"];
    stir();
    if (plan) plan = cluster_.request(at, plan->digest);
    stir();
    if (!plan) {
      checks_.violate("runbook_works", "parley recover: " + plan.error().message);
    } else if (!cluster_.await([&] { return cluster_.generation(at) > generation; }) ||
               !serves(30s)) {
      checks_.violate("runbook_works", "parley recover has not resumed the store");
    }
    if (!lost.empty()) excuses_.insert("no survivor of a lost majority has the write");
    checks_.excuse(lost);
    return lost;
  }

  /// Most or all hosts start without their volumes, and the others are off.
  bool return_empty() {
    const PrincipalSet empty = some_of(nodes(), nodes().size() - prng_.below(2));
    begin("missing volumes", empty);
    kill(nodes());
    std::map<PrincipalId, Disk> volumes;
    bool may_found = false;
    for (const PrincipalId node : empty.members()) {
      volumes.emplace(node, cluster_.disk(node));
      reinstall(node);
      const Layout& file = admin_.layout_at(node);
      may_found =
          may_found || (file.founds() && (file.founding.empty() || empty.includes(file.nodes)));
    }
    start(empty);
    if (cluster_.serves(5s)) {
      if (!may_found) checks_.violate("one_founding", "empty nodes have founded a second store");
      excuses_.insert("schema 1 has founded a store while all data was out of reach");
      is_over_ = true;
      return true;
    }
    if (const PrincipalId at = any_of(empty); !empty.includes(admin_.layout_at(at).nodes))
      try_to_found(at);
    kill(empty);
    for (const auto& [node, volume] : volumes) cluster_.disk(node) = volume;
    start(nodes());
    return true;
  }

  Prng prng_;
  bool is_generated_ = false;  ///< Parley's commands write the files.
  PrincipalId next_node_{0};
  Layout first_;
  Cluster cluster_;
  Operator admin_;
  Checks checks_{cluster_, admin_};
  std::optional<etcd_lab::Clients> etcd_;
  Tally tally_;
  std::set<std::string> excuses_;
  bool is_over_ = false;
};

}  // namespace parley::past
