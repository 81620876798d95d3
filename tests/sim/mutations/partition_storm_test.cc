// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/mutations/partition_storm.h"

#include "core/api/reconfigure.h"
#include "plugins/kit/backend/partitions.h"
#include "tests/fixtures/simulated_deployment.h"

namespace parley::testing {
namespace {

constexpr std::uint64_t storm_keys = 6;
constexpr std::uint64_t storm_clock_speed = 20;

SharedMembership storm_members(const PrincipalSet& members, std::uint64_t epoch) {
  return std::make_shared<const Membership>(
      Membership{Epoch{epoch}, members, {}, members.members()});
}

Recovered recovered_from(const std::vector<Persist>& disk) {
  Recovered log;
  LogIndex last;
  for (const Persist& write : disk) {
    if (const auto* append = std::get_if<Append>(&write.change)) {
      log.records.push_back({LogIndex{++last.value}, to_bytes(append->record.view())});
    } else if (const auto* snapshot = std::get_if<Snapshot>(&write.change)) {
      log = {snapshot->index};
      for (const SharedBytes& chunk : snapshot->chunks)
        log.snapshot_chunks.push_back(to_bytes(chunk.view()));
    }
  }
  return log;
}

}  // namespace

PartitionStorm::PartitionStorm(const Tables& tables, std::uint64_t seed)
    : route_(tables.instances.front()),
      random_(seed),
      has_fixed_members_(seed % 4 == 0),
      first_(has_fixed_members_ ? storm_members(route_.hosts - PrincipalSet{PrincipalId{5}}, 1)
                                : route_.membership),
      latest_(first_),
      refinement_({.members = first_->members}),
      hosts_(route_.hosts.size()) {}

std::optional<Violation> PartitionStorm::run() {
  route_.hosts.for_each([&](PrincipalId node) { start(node); });
  if (!has_fixed_members_ && random_.below(3) == 0) replace_all_members();
  tick();
  // Among five members, a catch-up after the first gossip can preempt the batch.
  if (has_fixed_members_) run_for(50ms);
  check_batch();
  is_calm_ = false;
  for (int round = 0; round < 150; ++round) {
    if (random_.below(12) == 0) inject_fault();
    if (random_.below(10) == 0 && !has_fixed_members_) change_members();
    const PrincipalId node = draw_from(random_.below(4) == 0 ? route_.hosts : latest_->members);
    // The first keys are busy, and the last ones outlast several faults.
    const std::string key = std::to_string(random_.below(1 + random_.below(storm_keys)));
    random_.below(5) < 2 ? push(node, key) : pop(node, key);
    run_for(draw_up_to(80ms));
  }
  is_calm_ = true;
  run_for(4s);
  check_end();
  return violation_;
}

Duration PartitionStorm::draw_up_to(Duration most) {
  return Duration{random_.below(static_cast<std::uint64_t>(most.count()) + 1)};
}

PrincipalId PartitionStorm::draw_from(const PrincipalSet& nodes) {
  return nodes.members()[random_.below(nodes.size())];
}

void PartitionStorm::run_for(Duration time) {
  const Duration end = now_ + time;
  while (!violation_ && !tasks_.empty() && tasks_.begin()->first <= end) {
    const auto task = tasks_.extract(tasks_.begin());
    now_ = task.key();
    task.mapped()();
  }
  now_ = end;
}

void PartitionStorm::expect(bool holds, const char* check, const std::string& message) {
  if (!holds) report(Violation{check, message});
}

void PartitionStorm::report(std::optional<Violation> found) {
  if (!violation_) violation_ = std::move(found);
}

void PartitionStorm::start(PrincipalId node) {
  Host& host = hosts_[node.value];
  host.engine = route_.create(node, nullptr);
  invariants_.on_restart(node);
  step(node, Start{node, first_, recovered_from(host.disk)});
  if (host.loss) {
    submit(node, port_recovery, encode(*host.loss), [&host](ByteView) {
      host.loss.reset();
      host.appends.push_back(host.disk.size());  // The guard records the end of the recovery.
    });
    submit(node, port_recovery_peers,
           written([&](Writer& out) { out.principals(latest_->members); }));
  }
  submit(node, port_engine_settings,
         encode_engine_settings({}, cluster_version_supported, cluster_version_supported));
}

void PartitionStorm::step(PrincipalId node, const Input& input) {
  Host& host = hosts_[node.value];
  if (host.engine == nullptr) return;
  ++steps_;
  Effects effects;
  host.engine->step(input, effects);
  if (const auto* draw = effects.empty() ? nullptr : std::get_if<Draw>(&effects.back()))
    host.engine->step(Drawn{random_.below(draw->bound)}, effects);
  for (const Effect& effect : effects) perform(node, effect);
  if (host.disk.size() > host.appends.back()) host.appends.push_back(host.disk.size());
}

void PartitionStorm::perform(PrincipalId node, const Effect& effect) {
  Host& host = hosts_[node.value];
  std::visit(overloaded{[&](const Send& statement) { send(node, statement); },
                        [&](const Publish& publish) {
                          repeat(node, publish, host.publications[publish.id] = ++serial_);
                        },
                        [&](const Progress& progress) { host.publications.erase(progress.id); },
                        [&](const Persist& write) { host.disk.push_back(write); },
                        [&](const SetTimer& set) {
                          const std::uint64_t serial = host.timers[set.timer] = ++serial_;
                          after(set.min + draw_up_to(set.max - set.min),
                                [this, node, timer = set.timer, serial] {
                                  if (hosts_[node.value].timers[timer] == serial)
                                    step(node, TimerFired{timer});
                                });
                        },
                        [&](const CancelTimer& cancel) { host.timers.erase(cancel.timer); },
                        [&](const ChangeMembership& change) {
                          if (change.membership->epoch > latest_->epoch)
                            latest_ = change.membership;
                        },
                        [&](const Decide& made) {
                          report(invariants_.on_decide(
                              node, {route_.id, made.position, made.value, made.partition}));
                        },
                        [&](const Note& note) {
                          notes_.insert(note.declaration->name);
                          report(refinement_.on_note(node, note));
                        },
                        [&](const Reply& reply) {
                          if (const auto answer = answers_.extract(reply.request))
                            answer.mapped()(reply.value);
                        },
                        [](const auto&) {}},
             effect);
}

void PartitionStorm::send(PrincipalId from, const Send& statement) {
  if (std::max(hosts_[from.value].cut_until, hosts_[statement.to.value].cut_until) > now_) return;
  const auto deliver = [this, from, statement] {
    step(statement.to, Deliver{from, statement.type, statement.record});
  };
  if (is_calm_ || random_.below(12) > 0) after(draw_up_to(4ms), deliver);
  if (!is_calm_ && random_.below(12) == 0) after(draw_up_to(800ms), deliver);
}

void PartitionStorm::repeat(PrincipalId node, const Publish& publish, std::uint64_t serial) {
  if (hosts_[node.value].publications[publish.id] != serial) return;
  publish.verifiers.for_each([&](PrincipalId to) {
    send(node, {to, publish.type, publish.record});
  });
  after(100ms, [this, node, publish, serial] { repeat(node, publish, serial); });
}

void PartitionStorm::submit(PrincipalId node, PortId port, ByteView value, Answer answer) {
  const RequestId request{++serial_};
  if (answer) answers_.emplace(request, std::move(answer));
  step(node, Submit{request, port, value});
}

std::uint64_t PartitionStorm::upkeep_time_ms() const {
  return 1 + static_cast<std::uint64_t>(now_ / 1ms) * storm_clock_speed;
}

void PartitionStorm::tick() {
  const std::uint64_t time = upkeep_time_ms();
  const SharedBytes upkeep = encode(Upkeep{time, time, true, route_.hosts});
  route_.hosts.for_each([&](PrincipalId node) { submit(node, port_upkeep, upkeep); });
  after(is_calm_ ? 150ms : 50ms, [this] { tick(); });
}

void PartitionStorm::inject_fault() {
  const PrincipalId node = draw_from(random_.below(4) == 0 ? route_.hosts : latest_->members);
  Host& host = hosts_[node.value];
  const std::uint64_t kind = random_.below(4);
  if (kind == 0) host.cut_until = now_ + draw_up_to(1s);
  if (kind == 0 || host.engine == nullptr) return;
  // The crash may hit the call that follows.
  after(draw_up_to(12ms), [this, node, kind, &host] {
    if (std::exchange(host.engine, nullptr) == nullptr) return;
    host.timers.clear();
    host.publications.clear();
    if (kind > 1) lose_data(node);
    after(draw_up_to(random_.below(2) == 0 ? 5ms : 400ms), [this, node] { start(node); });
  });
}

/// Tears the last append, empties the disk, or rolls it back.
void PartitionStorm::lose_data(PrincipalId node) {
  Host& host = hosts_[node.value];
  const auto damaged =
      std::ranges::count_if(hosts_, [](const Host& each) { return each.loss.has_value(); });
  if (host.loss || damaged >= (has_fixed_members_ ? 2 : 1) || host.appends.size() == 1) return;
  const std::uint64_t kind = random_.below(3);
  host.appends.resize(kind == 0   ? host.appends.size() - 1
                      : kind == 1 ? 1
                                  : 1 + random_.below(host.appends.size()));
  host.disk.resize(host.appends.back());
  host.loss = RecoveryRequest{1 + random_.below(UINT64_MAX), kind == 0};
}

void PartitionStorm::change_members() {
  const PrincipalSet& now = latest_->members;
  const bool adds = now.size() == 3 || (now.size() == 4 && random_.below(3) == 0);
  const PrincipalSet next =
      adds ? now | PrincipalSet{draw_from(route_.hosts - now)} : now - PrincipalSet{draw_from(now)};
  propose_members(next);
}

void PartitionStorm::propose_members(const PrincipalSet& next) {
  submit(draw_from(latest_->members), port_reconfigure,
         encode_reconfiguration(*storm_members(next, latest_->epoch.value + 1)));
}

/// Without upkeep no member catches up, so only the changes themselves carry the element along.
void PartitionStorm::replace_all_members() {
  push(first_->order.front(), "0");
  run_for(100ms);
  for (const PrincipalId old : first_->order) {
    propose_members(latest_->members |
                    PrincipalSet{draw_from(route_.hosts - first_->members - latest_->members)});
    run_for(2s);
    propose_members(latest_->members - PrincipalSet{old});
    run_for(2s);
  }
  expect(latest_->members == route_.hosts - first_->members, "members_change", "a change failed");
}

/// `done` gets nil if nothing was applied, and is not called if that is unknown.
void PartitionStorm::call(PrincipalId node, const std::vector<std::string>& words, CallMode mode,
                          const std::function<void(const CommandReply&)>& done) {
  if (hosts_[node.value].engine == nullptr) return done({});
  const Call asked{.mode = mode, .timeout = 2s, .method = encode_command({1, words})};
  submit(node, port_call, encode_call(asked), [done](ByteView value) {
    const CallResult result = decode_result(value).value();
    if (result.kind == CallResultKind::Ok) done(decode_command_reply(result.value).value());
    if (result.kind == CallResultKind::NotApplied) done({});
  });
}

void PartitionStorm::push(PrincipalId node, const std::string& key) {
  const std::string element = std::to_string(++serial_);
  call(node, {"RPUSH", key, element}, CallMode::ExactlyOnce,
       [this, key, element](const CommandReply& reply) {
         if (reply != CommandReply{}) pushed_.emplace(element, key);
       });
}

void PartitionStorm::pop(PrincipalId node, const std::string& key) {
  ++unanswered_pops_[key];
  call(node, {"LPOP", key}, CallMode::ExactlyOnce, [this, key](const CommandReply& reply) {
    --unanswered_pops_[key];
    if (const auto* element = std::get_if<std::string>(&reply.value))
      expect(popped_.insert(*element).second, "exactly_once", *element + " was popped twice");
  });
}

/// Without faults, each call of a batch succeeds at its first attempt. These keys expire later.
void PartitionStorm::check_batch() {
  const std::string lifetime = std::to_string(upkeep_time_ms() + 60'000);
  int missing = 0;
  for (const char* key : {"a", "b", "c", "d"}) {
    ++missing;
    call(latest_->order.front(), {"SET", key, "1", "PX", lifetime}, CallMode::AtMostOnce,
         [&](const CommandReply& reply) { missing -= reply != CommandReply{} ? 1 : 0; });
  }
  run_for(50ms);
  expect(missing == 0, "batch_answered", std::to_string(missing) + " calls got no answer");
}

void PartitionStorm::check_end() {
  for (const Host& host : hosts_) expect(!host.loss, "recovery_ends", "a node still recovers");
  const auto backend_of = [&](PrincipalId node) -> const Machine& {
    return dynamic_cast<const ObjectEngine&>(*hosts_[node.value].engine).backend();
  };
  const PrincipalId first = latest_->order.front();
  const auto expect_everywhere = [&](const std::string& key, const char* check, bool is_removed) {
    if (violation_) return;
    const auto state_at = [&](PrincipalId node) {
      return dynamic_cast<const PartitionedBackend&>(backend_of(node)).local_state('\1' + key);
    };
    for (const PrincipalId member : latest_->order)
      expect(state_at(member) == (is_removed ? std::nullopt : state_at(first)), check,
             "key " + key);
  };
  for (std::uint64_t i = 0; i < storm_keys; ++i)
    expect_everywhere(std::to_string(i), "members_catch_up", false);
  for (std::uint64_t i = 0; i < storm_keys; ++i) unanswered_pops_.emplace(std::to_string(i), 0);
  for (std::size_t before = SIZE_MAX; std::exchange(before, popped_.size()) != popped_.size();) {
    const std::map<std::string, int> unanswered = unanswered_pops_;
    for (const auto& [key, count] : unanswered) pop(first, key);
    for (int waits = 0; waits < 20 && unanswered_pops_ != unanswered; ++waits) run_for(100ms);
    expect(unanswered_pops_ == unanswered, "progress_after_heal", "a pop got no answer");
  }
  for (const auto& [element, key] : pushed_)
    expect(popped_.contains(element) || --unanswered_pops_[key] >= 0, "writes_kept",
           element + " is lost");
  run_for(2s);
  for (const char* key : {"a", "0", "1", "5"}) expect_everywhere(key, "tombstones_removed", true);
}

// Seed 10 delivers a forwarded pop again after a restart and the removal of its key.
// `--gtest_repeat` goes on with further seeds.
TEST(PartitionStormTest, CasPaxosKeepsEveryWriteAndRemovesEveryTombstone) {
  static std::uint64_t seed = 0;
  const SimulatedDeployment lab{"operator/caspaxos_3.toml"};
  std::set<std::string_view> notes;
  for (int run = 0; run < 60; ++run) {
    PartitionStorm storm{lab.simulator->tables(), ++seed};
    const std::optional<Violation> violation = storm.run();
    EXPECT_FALSE(violation) << "seed " << seed << ": " << violation->invariant << ": "
                            << violation->message;
    EXPECT_FALSE(storm.notes().contains("caspaxos_malformed")) << "seed " << seed;
    notes.insert(storm.notes().begin(), storm.notes().end());
  }
  for (const char* note :
       {"ado_era", "ado_removed", "caspaxos_batched", "caspaxos_caught_up", "caspaxos_expired",
        "caspaxos_promise_dropped", "caspaxos_recovery_finished", "caspaxos_rewritten"}) {
    EXPECT_TRUE(notes.contains(note)) << note;
  }
}

}  // namespace parley::testing
