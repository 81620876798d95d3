// SPDX-License-Identifier: Apache-2.0
//
// Nodes of any backend that keeps a log, in virtual time: on a network that delays,
// loses, repeats and cuts, with clocks that drift, beside a configuration master that
// each of them reaches now and then. What holds whatever happens is checked all
// along: one order of decisions, linearizable answers, refused methods never decided,
// and the cache tree of the ADO model replayed from the notes.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "apps/checkers/refinement/refinement.h"
#include "apps/lab/world/disk.h"
#include "core/api/call.h"
#include "core/api/machine.h"
#include "core/api/reconfigure.h"
#include "core/api/recovery.h"
#include "core/api/roster.h"
#include "core/base/prng.h"
#include "oracle/oracle.h"
#include "tests/unit/plugins/backend/journal.h"
#include "tests/unit/plugins/backend/slow_parts.h"

namespace parley::testing {

inline constexpr InstanceId cluster_instance{7};

struct ClusterOptions {
  /// Makes the machine of one node, whose object begins as the one given.
  std::function<std::unique_ptr<Machine>(const Object&)> machine{};
  /// How many of so many members commit in an epoch of the master; null: there is no
  /// master, and majorities of the members that the log names decide.
  std::function<std::size_t(std::size_t)> write_size{};
  std::uint32_t members = 3;
  std::uint32_t hosts = 3;  ///< The rest stands by, or learns.
  PrincipalSet learners{};
  std::size_t ballast = 0;        ///< Of the object's state, in bytes.
  std::size_t method_size = 0;    ///< Of what callers write, at least.
  bool master = true;             ///< Whether it answers at all.
  std::int64_t drift_ppm = 0;     ///< Of any clock, up or down.
  bool judged = true;             ///< False: logs contradict each other from the beginning.
  bool moves_owner = true;        ///< Whether callers may ask an idle leader to make way.
  bool refined = true;            ///< Notes are replayed; else only what follows is judged.
  bool background_writes = true;  ///< For Start.
};

/// Members in their order, and learners, by number.
inline Membership membership_of(std::uint64_t epoch, const std::vector<std::uint32_t>& members,
                                const std::vector<std::uint32_t>& learners = {}) {
  Membership next{.epoch = Epoch{epoch}};
  for (const std::uint32_t id : members) {
    next.members.insert(PrincipalId{id});
    next.order.push_back(PrincipalId{id});
  }
  for (const std::uint32_t id : learners) next.learners.insert(PrincipalId{id});
  return next;
}

class Cluster {
 public:
  using Nodes = std::set<std::uint32_t>;

  Cluster(const ClusterOptions& options, std::uint64_t seed)
      : options_(options), random_(seed), initial_(options.ballast), nodes_(options.hosts) {
    std::vector<std::uint32_t> members;
    for (std::uint32_t i = 0; i < options.members; ++i) members.push_back(i);
    Membership first = membership_of(1, members);
    first.learners = options.learners;
    first_ = std::make_shared<const Membership>(std::move(first));
    RefinementSetting setting{.members = first_->members, .epoch = 1};
    if (options_.write_size) {
      configure(*first_);
      setting.rule = rule_;
    }
    refinement_.emplace(std::move(setting));
    for (std::uint32_t i = 0; i < options.hosts; ++i) {
      const auto range = static_cast<std::uint64_t>(2 * options.drift_ppm + 1);
      nodes_[i].drift_ppm = static_cast<std::int64_t>(random_.below(range)) - options.drift_ppm;
      reaches_master_.insert(i);
      start(i);
    }
  }

  // Faults. A cut node hears of nobody, and nobody of it; the master is apart.
  void crash(std::uint32_t id) {
    Node& node = nodes_[id];
    node.machine.reset();
    ++node.life;
    node.latest = 0;
    node.timers.clear();
    node.reports.clear();
    node.disk.crash(random_, /*torn=*/true);
    for (Caller& caller : callers_) {
      if (caller.node == id && caller.request != 0) end(caller, std::nullopt);
    }
  }
  /// No effect on a node that is up.
  void start(std::uint32_t id) {
    if (up(id)) return;
    nodes_[id].machine = options_.machine(initial_);
    nodes_[id].told = first_;
    const auto recovered = nodes_[id].disk.recover();
    const auto found = recovered.find(cluster_instance);
    const Recovered nothing;
    step(id, Start{PrincipalId{id}, first_, found == recovered.end() ? nothing : found->second,
                   options_.background_writes});
    if (recovers(id)) step(id, Submit{recovery_request, port_recovery, encode(*nodes_[id].loss)});
  }
  /// Crashes the node. Each start reports the loss until the backend has recovered.
  void lose_data(std::uint32_t id, bool last_append_only = false) {
    crash(id);
    Node& node = nodes_[id];
    if (!last_append_only) node.disk = Disk{};
    node.loss = {node.life, last_append_only && (!node.loss || node.loss->last_append_only)};
  }
  bool recovers(std::uint32_t id) const { return nodes_[id].loss.has_value(); }
  /// These links, each from one node to another, deliver nothing.
  void cut_links(std::set<std::pair<std::uint32_t, std::uint32_t>> links) {
    cut_links_ = std::move(links);
  }
  /// Stores the operator's first change of the roster.
  void store_roster(const Roster& roster) {
    master_.apply(
        encode_configuration({ConfigurationCallKind::Propose, Roster::instance_of(cluster_instance),
                              Epoch{1}, roster.wanted.members(), roster.removed.members()}));
  }
  /// Effect: a node that is down has the data of the same node elsewhere.
  void take_disk(std::uint32_t id, const Cluster& other) {
    nodes_[id].disk = other.nodes_[id].disk;
  }
  void cut(Nodes apart) { apart_ = std::move(apart); }
  /// These nodes send, and receive nothing, not even from the master.
  void deafen(Nodes deaf) { deaf_ = std::move(deaf); }
  /// Each link to and from the node delivers in order, at this rate and with this latency.
  void limit_links(std::uint32_t id, std::int64_t bytes_per_second, Duration latency) {
    for (std::uint32_t peer = 0; peer < size(); ++peer) {
      slow_links_[{id, peer}] = slow_links_[{peer, id}] = {bytes_per_second, latency};
    }
  }
  void slow_disk(std::uint32_t id, Duration sync) {
    nodes_[id].host.sync = sync;
    nodes_[id].host.slow_since = now_;
    begin_reports(id);
  }
  /// The node takes no input for that long.
  void long_step(std::uint32_t id, Duration span) {
    nodes_[id].host.step_began = now_;
    nodes_[id].host.step_ends = now_ + span;
    begin_reports(id);
  }
  void lossy(bool loses) { loses_ = loses; }
  /// Each answer of the master takes this much longer.
  void delay_master(Duration span) { master_delay_ = span; }
  void master_reached_by(Nodes nodes) { reaches_master_ = std::move(nodes); }
  void master_reached_by_all() {
    for (std::uint32_t i = 0; i < size(); ++i) reaches_master_.insert(i);
  }
  /// Effect: an operator decides on the next epoch.
  void propose(const std::vector<PrincipalId>& order) {
    const std::uint64_t latest = epochs_.epochs.empty() ? 1 : epochs_.epochs.back().epoch.value;
    const ConfigurationCall call{ConfigurationCallKind::Propose, cluster_instance, Epoch{latest},
                                 order, first_->learners.members()};
    learn(master_.apply(encode_configuration(call)));
  }

  /// Effect: one caller more, who writes and reads until `stop_callers`, and goes to
  /// whoever is said to serve.
  void add_caller(std::uint32_t node) { callers_.push_back({.node = node}); }
  /// The same for one who only reads, and stays where it is served.
  void add_reader(std::uint32_t node) { callers_.push_back({.node = node, .only_reads = true}); }
  void stop_callers() { stopped_ = true; }

  /// Effect: what happens until then happens.
  void run_for(Duration span) {
    const Duration until = now_ + span;
    while (fault_.empty() && happens_before(until)) {
    }
    now_ = std::max(now_, until);
  }

  // One call by hand.
  std::optional<Outcome> call(std::uint32_t node, PortId port, ByteView value,
                              Duration patience = 3s) {
    if (!up(node)) return std::nullopt;
    const std::uint64_t request = ++requests_;
    by_hand_[request] = std::nullopt;
    step(node, Submit{RequestId{request}, port, value});
    const Duration until = now_ + patience;
    while (!by_hand_[request] && fault_.empty() && happens_before(until)) {
    }
    return by_hand_[request];
  }
  /// Pull, invoke, push until it succeeds, at most so often, wherever a refused pull
  /// says. Empty `words` read.
  bool run(std::uint32_t node, std::string_view words, int attempts = 20) {
    for (int i = 0; i < attempts && fault_.empty(); ++i) {
      const auto pulled = call(node, port_pull, encode_call(PullCall{}));
      if (pulled && pulled->kind == OutcomeKind::Ok) {
        call(node, port_invoke, encode_call(InvokeCall{pulled->branch, to_bytes(words), false}));
        const auto pushed = call(node, port_push, encode_call(PushCall{pulled->branch}));
        if (pushed && pushed->kind == OutcomeKind::Ok) return true;
      }
      if (pulled && pulled->owner) node = pulled->owner->value;
      run_for(50ms);
    }
    return false;
  }
  std::optional<Outcome> reconfigure(std::uint32_t node, const Membership& next) {
    return call(node, port_reconfigure, encode_reconfiguration(next));
  }

  // What a test sees.

  /// What must not be and was; empty as long as there is nothing.
  const std::string& fault() const { return fault_; }
  const std::string& check() const { return check_; }  ///< That found the fault.
  std::uint64_t steps() const { return steps_; }       ///< Of all machines.
  Duration now() const { return now_; }
  bool up(std::uint32_t id) const { return nodes_[id].machine != nullptr; }
  std::uint32_t size() const { return static_cast<std::uint32_t>(nodes_.size()); }
  const PrincipalSet& first_members() const { return first_->members; }
  std::uint64_t writes_done() const { return writes_done_; }
  std::uint64_t reads_done() const { return reads_done_; }
  const ConfigurationAnswer& decided_epochs() const { return epochs_; }
  const std::map<std::uint64_t, Bytes>& decided() const { return decided_; }
  /// The latest position that the node decided in this life.
  std::uint64_t decided_by(std::uint32_t id) const { return nodes_[id].latest; }
  /// The members that the node's own log named last.
  const Membership& told(std::uint32_t id) const { return *nodes_[id].told; }
  /// Who was elected last.
  std::uint32_t leader() const { return leader_; }
  std::uint64_t notes(const std::string& name) const {
    const auto found = notes_.find(name);
    return found == notes_.end() ? 0 : found->second;
  }
  std::size_t state_size(std::uint32_t id) const {
    Bytes bytes;
    StateWriter out{bytes};
    nodes_[id].machine->encode(out);
    return bytes.size();
  }
  std::uint64_t bytes_to(std::uint32_t id) const { return nodes_[id].bytes_sent_to; }
  Disk& disk(std::uint32_t id) { return nodes_[id].disk; }
  /// The most bytes that one step made durable.
  std::size_t written_most() const { return written_most_; }

 private:
  static constexpr RequestId recovery_request{UINT32_MAX};
  struct Node {
    std::optional<RecoveryRequest> loss{};
    std::unique_ptr<Machine> machine{};
    Disk disk{};
    std::int64_t drift_ppm = 0;
    std::uint64_t life = 0;
    std::map<TimerId, std::uint64_t> timers{};  ///< Running ones, each with its setting.
    std::uint64_t latest = 0;                   ///< Decided in this life.
    bool skips = false;  ///< An image stands for decisions that it did not see.
    SharedMembership told{};
    SlowHost host{};
    bool measures = false;                ///< Its host measures its delays.
    Duration held_until{};                ///< What it sends does not leave before.
    std::deque<std::uint64_t> reports{};  ///< The batches that timer_durable will report.
    std::uint64_t bytes_sent_to = 0;
  };
  struct Event {
    enum class Kind { Message, Timer, Question, Answer, Wake, Report, Synced } kind{};
    std::uint32_t from = 0;
    std::uint32_t to = 0;
    std::uint64_t life = 0;
    StatementType type{};
    SharedBytes record{};
    TimerId timer{};
    std::uint64_t setting = 0;
    RequestId request{};
  };
  struct Caller {
    std::uint32_t node = 0;
    bool only_reads = false;
    std::uint64_t request = 0;  ///< 0: nothing outstanding.
    PortId port = port_pull;    ///< Of the call that is outstanding or next.
    Branch branch = 0;
    Bytes method{};
    Bytes foreseen{};  ///< What the invoke answered, if it was asked to.
    bool reads = false;
    std::uint64_t seen = 0;  ///< Counted by whoever ended before this call began.
    Duration resumes{};
  };

  void say(const std::string& check, const std::string& detail = {}) {
    if (!options_.judged || !fault_.empty()) return;
    check_ = check;
    fault_ = std::to_string(now_.count() / 1'000'000) + " ms: " + check;
    if (!detail.empty()) fault_ += ": " + detail;
  }
  void post(Duration delay, Event event) {
    events_.emplace(std::pair{now_ + delay, ++posted_}, std::move(event));
  }

  /// Effect: the next thing happens. False if it is later than that.
  bool happens_before(Duration until) {
    call_waiting();
    if (events_.empty() || events_.begin()->first.first > until) return false;
    const auto next = events_.begin();
    now_ = std::max(now_, next->first.first);
    const Event event = std::move(next->second);
    events_.erase(next);
    happen(event);
    return true;
  }

  void happen(const Event& event) {
    Node& node = nodes_[event.to];
    const bool same_life = node.machine && event.life == node.life;
    if (now_ < node.host.step_ends && event.kind != Event::Kind::Report) {
      // After a long step the links are read first.
      const Duration later = event.kind == Event::Kind::Timer ? 1ms : 0ms;
      return post(node.host.step_ends - now_ + later, event);
    }
    const bool hears = node.machine && !deaf_.contains(event.to);
    switch (event.kind) {
      case Event::Kind::Message:
        if (hears && apart_.contains(event.from) == apart_.contains(event.to)) {
          step(event.to, Deliver{PrincipalId{event.from}, event.type, event.record});
        }
        return;
      case Event::Kind::Timer: {
        const auto running = node.timers.find(event.timer);
        if (running == node.timers.end() || running->second != event.setting) return;
        node.timers.erase(running);
        return step(event.to, TimerFired{event.timer});
      }
      case Event::Kind::Question:
        return ask(event);
      case Event::Kind::Answer:
        if (same_life && hears) step(event.to, Answered{event.request, event.record});
        return;
      case Event::Kind::Wake:
        return;
      case Event::Kind::Report:
        post(DelayReport::period, event);
        return report_delay(event.to);
      case Event::Kind::Synced:
        if (same_life) on_synced(event.to, event.setting);
        return;
    }
  }

  void begin_reports(std::uint32_t id) {
    if (std::exchange(nodes_[id].measures, true)) return;
    post(DelayReport::period, {.kind = Event::Kind::Report, .to = id});
  }
  void report_delay(std::uint32_t id) {
    Node& node = nodes_[id];
    const std::optional<DelayReport> report = node.host.report(now_);
    if (!report || !up(id)) return;
    const SharedBytes record = encode(*report);
    for (const PrincipalId to : node.told->order) {
      if (to.value == id) continue;
      post(200us, {.from = id, .to = to.value, .type = type_delay, .record = record});
    }
    if (now_ >= node.host.step_ends) step(id, Submit{RequestId{++requests_}, port_delay, record});
  }

  /// The master takes a question when it arrives, and may then lose the answer.
  void ask(const Event& event) {
    const std::optional<Call> call = decode_call(event.record);
    if (!call) return say("a question that is no Call");
    CallResult result{CallResultKind::Ok, master_.apply(call->method)};
    if (decode_configuration_call(call->method).value().instance == cluster_instance)
      learn(result.value);
    if (random_.chance(100'000)) result = {CallResultKind::Unknown, {}};
    Event answer{.kind = Event::Kind::Answer, .to = event.to, .life = event.life};
    answer.request = event.request;
    answer.record = SharedBytes{encode_result(result)};
    post(delay() + master_delay_, std::move(answer));
  }

  /// What is completed is not told to the rule: a base of a completed epoch shows by
  /// itself that earlier ones need not be asked.
  void learn(ByteView bytes) {
    const std::optional<ConfigurationAnswer> answer = decode_configuration_answer(bytes);
    if (!answer) return say("a question that the master does not understand");
    for (const Membership& epoch : answer->epochs) {
      const bool is_new = epochs_.epochs.empty() || epochs_.epochs.back().epoch < epoch.epoch;
      if (is_new) configure(epoch);
    }
    epochs_ = *answer;
  }
  void configure(const Membership& epoch) {
    rule_->configure(epoch.epoch.value, epoch.members, options_.write_size(epoch.members.size()));
  }

  Duration delay() {
    const std::uint64_t most = loses_ && random_.chance(50'000) ? 200'000 : 2'000;
    return Duration{static_cast<std::int64_t>((100 + random_.below(most)) * 1'000)};
  }

  void step(std::uint32_t id, const Input& input) {
    ++steps_;
    Effects effects;
    nodes_[id].machine->step(input, effects);
    std::vector<StoreChange> changes;
    std::size_t written = 0;
    for (const Effect& effect : effects) {
      const auto* persist = std::get_if<Persist>(&effect);
      if (persist == nullptr) continue;
      changes.push_back({cluster_instance, *persist});
      if (const auto* append = std::get_if<Append>(&persist->change)) {
        written += append->record.size();
      } else if (const auto* snapshot = std::get_if<Snapshot>(&persist->change)) {
        for (const SharedBytes& chunk : snapshot->chunks) written += chunk.size();
      }
    }
    written_most_ = std::max(written_most_, written);
    if (!changes.empty()) write(id, std::move(changes));
    for (const Effect& effect : effects) perform(id, effect);
  }

  /// A blocking write survives every later crash. Others take about as long as a message.
  void write(std::uint32_t id, std::vector<StoreChange> changes) {
    Node& node = nodes_[id];
    const std::uint64_t batch = node.disk.appended() + 1;
    bool blocks = false;
    for (const StoreChange& change : changes) {
      blocks = blocks || change.persist.mode == WriteMode::Blocking;
      if (change.persist.mode == WriteMode::Reported) node.reports.push_back(batch);
    }
    node.host.write(now_);
    node.disk.append(std::move(changes));
    // The driver also holds messages behind a background write whose sync stalls.
    if (blocks || node.host.sync >= 100ms) node.held_until = node.host.synced_at;
    if (blocks) node.disk.sync(batch);
    if (blocks && node.reports.empty()) return;
    const Duration usual = 1us * static_cast<std::int64_t>(random_.below(3'000));
    post(std::max(node.host.synced_at - now_, usual),
         {.kind = Event::Kind::Synced, .to = id, .life = node.life, .setting = batch});
  }
  void on_synced(std::uint32_t id, std::uint64_t batch) {
    Node& node = nodes_[id];
    node.disk.sync(batch);
    while (!node.reports.empty() && node.reports.front() <= batch) {
      node.reports.pop_front();
      step(id, TimerFired{timer_durable});
    }
  }

  void perform(std::uint32_t id, const Effect& effect) {
    if (const auto* note = std::get_if<Note>(&effect)) {
      on_note(id, *note);
    } else if (const auto* send = std::get_if<Send>(&effect)) {
      deliver(id, *send);
    } else if (const auto* timer = std::get_if<SetTimer>(&effect)) {
      set_timer(id, *timer);
    } else if (const auto* cancelled = std::get_if<CancelTimer>(&effect)) {
      nodes_[id].timers.erase(cancelled->timer);
    } else if (const auto* local = std::get_if<Local>(&effect)) {
      if (!options_.master || !reaches_master_.contains(id)) return;
      Event event{.kind = Event::Kind::Question, .to = id, .life = nodes_[id].life};
      event.request = local->request;
      event.record = local->value;
      post(delay(), std::move(event));
    } else if (const auto* change = std::get_if<ChangeMembership>(&effect)) {
      nodes_[id].told = change->membership;
    } else if (const auto* decide = std::get_if<Decide>(&effect)) {
      on_decide(id, *decide);
    } else if (const auto* replied = std::get_if<Reply>(&effect)) {
      if (replied->request == recovery_request) return nodes_[id].loss.reset();
      on_reply(*replied);
    }
  }

  void on_note(std::uint32_t id, const Note& note) {
    const std::string_view name = note.declaration->name;
    ++notes_[std::string{name}];
    if (name.ends_with("image_installed")) nodes_[id].skips = true;
    if (name == "ado_elected") leader_ = id;
    if (!options_.refined) return;
    if (auto violation = refinement_->on_note(PrincipalId{id}, note)) {
      say(violation->invariant, violation->message);
    }
  }

  void set_timer(std::uint32_t id, const SetTimer& timer) {
    Event event{.kind = Event::Kind::Timer, .to = id, .life = nodes_[id].life};
    event.timer = timer.timer;
    event.setting = ++posted_;
    nodes_[id].timers[timer.timer] = event.setting;
    const auto room = static_cast<std::uint64_t>((timer.max - timer.min).count()) + 1;
    const std::int64_t span = timer.min.count() + static_cast<std::int64_t>(random_.below(room));
    post(Duration{span + span / 1'000'000 * nodes_[id].drift_ppm}, std::move(event));
  }

  void deliver(std::uint32_t from, const Send& send) {
    constexpr std::uint32_t ppm = 100'000;  // Lost, and as many repeated.
    if (send.to.value >= nodes_.size()) return say("a message to nobody");
    if (cut_links_.contains({from, send.to.value})) return;
    if (loses_ && random_.chance(ppm)) return;
    Event event{.kind = Event::Kind::Message, .from = from, .to = send.to.value};
    event.type = send.type;
    event.record = send.record;
    nodes_[event.to].bytes_sent_to += send.record.size();
    const Duration leaves = std::max(now_, nodes_[from].held_until);
    if (const auto link = slow_links_.find({from, event.to}); link != slow_links_.end()) {
      return post(link->second.carry(send.record.size(), leaves) - now_, std::move(event));
    }
    if (loses_ && random_.chance(ppm)) post(delay(), event);
    post(leaves - now_ + delay(), std::move(event));
  }

  void on_decide(std::uint32_t id, const Decide& decide) {
    Node& node = nodes_[id];
    // The first may come after a snapshot, one after an image too.
    const bool may_skip = node.latest == 0 || std::exchange(node.skips, false);
    const bool in_order =
        may_skip ? decide.position > node.latest : decide.position == node.latest + 1;
    if (!in_order) say("decisions out of order");
    node.latest = decide.position;
    const Bytes method = to_bytes(decide.value.view());
    const auto [first, is_new] = decided_.emplace(decide.position, method);
    if (!is_new && first->second != method) {
      say("a position was decided differently", std::to_string(decide.position));
    }
    if (is_new) positions_.emplace(method, decide.position);
    if (refused_.contains(method)) say("a refused method was decided");
  }

  // Callers.

  void call_waiting() {
    for (Caller& caller : callers_) {
      if (caller.request != 0 || caller.resumes > now_) continue;
      if (!up(caller.node) || now_ < nodes_[caller.node].host.step_ends) {
        end(caller, std::nullopt);
        continue;
      }
      if (caller.port == port_pull) {
        if (stopped_) continue;
        caller.reads = caller.only_reads || random_.chance(300'000);
        caller.seen = count_seen_;
        caller.method = caller.reads ? Bytes{} : to_bytes("m" + std::to_string(++methods_));
        if (!caller.reads && caller.method.size() < options_.method_size) {
          caller.method.resize(options_.method_size);
        }
      }
      const bool dice = random_.chance(500'000);
      const Bytes value = caller.port == port_pull
                              ? encode_call(PullCall{.moves_owner = dice && options_.moves_owner})
                          : caller.port == port_invoke
                              ? encode_call(InvokeCall{caller.branch, caller.method, dice})
                              : encode_call(PushCall{caller.branch});
      caller.request = ++requests_;
      step(caller.node, Submit{RequestId{caller.request}, caller.port, value});
    }
  }

  void pause(Caller& caller, std::uint64_t most_us) {
    caller.resumes = now_ + Duration{static_cast<std::int64_t>(1 + random_.below(most_us) * 1'000)};
    post(caller.resumes - now_, Event{.kind = Event::Kind::Wake});
  }

  void on_reply(const Reply& replied) {
    const std::optional<Outcome> outcome = decode_outcome(replied.value);
    if (!outcome) return say("a reply that is no Outcome");
    const auto hand = by_hand_.find(replied.request.value);
    if (hand != by_hand_.end()) hand->second = outcome;
    for (Caller& caller : callers_) {
      if (caller.request == replied.request.value) return take(caller, *outcome);
    }
  }
  void take(Caller& caller, const Outcome& outcome) {
    if (outcome.kind != OutcomeKind::Ok || caller.port == port_push) return end(caller, outcome);
    if (caller.port == port_pull) caller.branch = outcome.branch;
    if (caller.port == port_invoke) caller.foreseen = outcome.value;
    caller.port = caller.port == port_pull ? port_invoke : port_push;
    caller.request = 0;
    pause(caller, 300);
  }

  void end(Caller& caller, const std::optional<Outcome>& outcome) {
    const bool pushed = caller.port == port_push && caller.request != 0;
    caller.request = 0;
    caller.port = port_pull;
    pause(caller, 8'000);
    if (outcome && outcome->owner && outcome->owner->value < nodes_.size()) {
      caller.node = outcome->owner->value;
    } else if (!outcome || outcome->kind != OutcomeKind::Ok) {
      caller.node = static_cast<std::uint32_t>(random_.below(nodes_.size()));
    }
    const bool ok = outcome && outcome->kind == OutcomeKind::Ok;
    if (ok && pushed) judge(caller, *outcome);
    const bool definite = !pushed || (outcome && outcome->kind == OutcomeKind::Stale);
    const Bytes refused = std::exchange(caller.method, {});
    if (!definite || refused.empty()) return;
    refused_.insert(refused);
    if (positions_.contains(refused)) say("a decided method was refused");
  }

  /// An answer tells how many methods came before, and which.
  void judge(Caller& caller, const Outcome& outcome) {
    Reader in{outcome.value};
    const std::uint64_t count = in.u64();
    while (answers_.size() <= count) {
      const auto method = decided_.find(answers_.size());
      if (method == decided_.end()) return say("an answer from beyond what is decided");
      answers_.push_back(history_.apply(method->second));
    }
    if (outcome.value != answers_[count]) say("an answer of another history");
    if (count < caller.seen + (caller.reads ? 0 : 1)) {
      say("an answer of the past", std::to_string(count) + " methods, " +
                                       std::to_string(caller.seen) + " were answered before");
    }
    if (!caller.reads && decided_.at(count) != caller.method) say("an answer to another method");
    if (!caller.reads && !caller.foreseen.empty() && outcome.value != caller.foreseen) {
      say("a push on another base than pulled");
    }
    count_seen_ = std::max(count_seen_, count);
    ++(caller.reads ? reads_done_ : writes_done_);
  }

  ClusterOptions options_;
  Prng random_;
  Journal initial_;
  SharedMembership first_;
  std::vector<Node> nodes_;
  std::shared_ptr<TimedRule> rule_ = std::make_shared<TimedRule>();
  std::optional<Refinement> refinement_;
  oracle::Oracle master_;
  ConfigurationAnswer epochs_;
  Nodes apart_;
  Nodes deaf_;
  std::set<std::pair<std::uint32_t, std::uint32_t>> cut_links_;
  std::map<std::pair<std::uint32_t, std::uint32_t>, SlowLink> slow_links_;
  Nodes reaches_master_;
  Duration master_delay_{};
  bool loses_ = false;
  bool stopped_ = false;

  Duration now_{};
  std::uint64_t posted_ = 0;
  std::map<std::pair<Duration, std::uint64_t>, Event> events_;
  std::vector<Caller> callers_;
  std::uint64_t requests_ = 0;
  std::map<std::uint64_t, std::optional<Outcome>> by_hand_;
  std::uint64_t methods_ = 0;
  std::map<std::uint64_t, Bytes> decided_;
  std::map<Bytes, std::uint64_t> positions_;
  std::set<Bytes> refused_;
  Journal history_;
  std::vector<Bytes> answers_{history_.apply({})};  ///< By how many methods came before.
  std::uint64_t count_seen_ = 0;
  std::uint64_t writes_done_ = 0;
  std::uint64_t reads_done_ = 0;
  std::map<std::string, std::uint64_t> notes_;
  std::uint32_t leader_ = 0;
  std::size_t written_most_ = 0;
  std::uint64_t steps_ = 0;
  std::string check_;
  std::string fault_;
};

}  // namespace parley::testing
