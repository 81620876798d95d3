// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/conformance/contention.h"

#include <algorithm>
#include <set>

#include "apps/lab/conformance/cell.h"
#include "apps/lab/conformance/effect_text.h"
#include "apps/lab/conformance/hand_caller.h"
#include "apps/lab/conformance/machine_network.h"
#include "apps/lab/object_client.h"
#include "core/base/prng.h"

namespace parley {
namespace {

constexpr std::uint32_t members_count = BackendSubject::members_count;
constexpr std::uint32_t attempts_max = 1'000'000;
constexpr std::uint64_t seeds_count = 120;
constexpr std::uint32_t steps_count = 60;
constexpr std::uint32_t crash_steps_count = 32;
constexpr std::uint32_t calls_of_a_long_life = 300;
constexpr Duration election_wait = 10s;

constexpr const char* rule_agreement =
    "proposers agree whichever member crashes, after whichever step";
constexpr const char* rule_kept = "a write that was answered Ok is visible to the next proposer";
constexpr const char* rule_result = "a push that is Ok returns the decided value";
constexpr const char* rule_order = "a push reflects every push that ended before it began";
constexpr const char* rule_refused = "a call that ended with a definite refusal is never decided";
constexpr const char* rule_position = "no two invocations share a position";
constexpr const char* rule_long = "committed values survive repeated crashes of all members";

/// Which members crash in a run, and after which step.
struct Crash {
  std::uint32_t after_step;
  PrincipalSet members;
};

/// One run: callers at every member, messages in any order, one crash.
class Contention {
 public:
  Contention(const BackendSubject& subject, std::uint64_t seed, Breaches& broken)
      : network_(subject.network("seed " + std::to_string(seed))),
        random_(seed),
        slow_{static_cast<std::uint32_t>(seed % (members_count + 1))},
        // Elections take many steps, and the runs without them test their beginning.
        takes_time_(subject.needs_time() && seed % 5 == 0),
        broken_(broken) {
    if (takes_time_) subject.await_leader(network_);
    for (std::uint32_t i = 0; i < members_count; ++i) {
      // In every other run the last caller reads.
      const bool reads = i + 1 == members_count && (seed / 4) % 2 == 0;
      const Bytes method = reads ? Bytes{} : to_bytes("value-" + std::to_string(i));
      callers_.push_back({ObjectClient{method, attempts_max}, PrincipalId{i}});
    }
  }

  void run(const Crash& crash) {
    for (std::uint32_t step = 0; step < steps_count; ++step) {
      one_step();
      take_replies();
      if (step == crash.after_step) crash_and_restart(crash.members);
    }
    network_.deliver_all();
    take_replies();
    for (std::uint32_t i = 0; i < members_count; ++i) call_alone(PrincipalId{i});
    broken_.add(rule_agreement, network_.breach_of_agreement());
    check_results();
  }

 private:
  struct Caller {
    ObjectClient client;
    PrincipalId member;
    RequestId request{};
    PortId port{};
    bool others_pushed = false;  ///< When the outstanding push began, another had ended.
  };

  void check(const char* rule, bool kept, const auto& seen) {
    broken_.check(rule, kept, network_.steps(), seen);
  }

  void one_step() {
    const std::uint64_t dice = random_.below(100);
    if (network_.in_flight() > 0 && dice < 70) {
      const std::size_t index = random_.below(network_.in_flight());
      const bool held_back = holds_back(network_.message(index).to) && !random_.chance(100'000);
      if (held_back) return;
      return network_.deliver(index, random_.chance(100'000));
    }
    if (dice < 97) return next_call(callers_[random_.below(callers_.size())]);
    network_.fire_timer(PrincipalId{static_cast<std::uint32_t>(random_.below(members_count))});
  }

  /// The slow member hears only of what its own callers wait for.
  bool holds_back(PrincipalId member) const {
    const auto waits = [&](const Caller& caller) {
      return caller.member == member && caller.client.waiting();
    };
    return member == slow_ && std::none_of(callers_.begin(), callers_.end(), waits);
  }

  void crash_and_restart(const PrincipalSet& members) {
    members.for_each([&](PrincipalId member) {
      network_.crash(member);
      for (Caller& caller : callers_) {
        if (caller.member == member) caller.client.on_lost();
      }
    });
    members.for_each([&](PrincipalId member) { network_.restart(member); });
  }

  void next_call(Caller& caller) {
    const auto due = caller.client.next();
    if (!due) return;
    caller.request = network_.new_request();
    caller.port = due->port;
    caller.others_pushed = !results_.empty();
    network_.submit(caller.member, caller.request, due->port, due->value);
  }

  void take_replies() {
    for (Caller& caller : callers_) {
      const auto reply = network_.replies().find(caller.request);
      if (!caller.client.waiting() || reply == network_.replies().end()) continue;
      const auto outcome = decode_outcome(reply->second);
      if (outcome) judge(caller, *outcome);
      if (outcome && outcome->owner && outcome->owner->value < members_count) {
        caller.member = *outcome->owner;
      }
      caller.client.on_reply(reply->second);
    }
    network_.replies().clear();
  }

  void judge(Caller& caller, const Outcome& outcome) {
    const bool ok = outcome.kind == OutcomeKind::Ok;
    if (caller.port == port_invoke && ok && outcome.position != Position{}) {
      const bool is_new = positions_.insert(outcome.position).second;
      check(rule_position, is_new,
            [&] { return "a second invoke was answered " + describe_outcome(outcome); });
    }
    if (caller.port != port_push) return;
    if (!ok) return;
    check(rule_order, !caller.others_pushed || outcome.value == results_.front(), [&] {
      return "a push returned " + quoted_bytes(outcome.value) + " after another had returned " +
             quoted_bytes(results_.front());
    });
    if (!outcome.value.empty()) results_.push_back(outcome.value);
  }

  /// Nobody else calls, everything arrives: what the member finds and leaves.
  void call_alone(PrincipalId member) {
    const bool committed = !results_.empty();
    HandCaller caller = HandCaller{network_, member}.patient(takes_time_);
    const auto pulled = caller.pull();
    if (!is_ok(pulled)) return;
    if (committed) {
      check(rule_kept, pulled->value == results_.front(), [&] {
        return "a pull returned " + quoted_bytes(pulled->value) + " after a push had returned " +
               quoted_bytes(results_.front());
      });
    }
    if (!is_ok(caller.invoke("late"))) return;
    const auto pushed = caller.push();
    if (is_ok(pushed)) results_.push_back(pushed->value);
  }

  void check_results() {
    // A backend with a log may have decided reads before the write.
    Cell cell;
    for (const auto& [position, method] : network_.decided()) cell.apply(method);
    Bytes value;
    cell.snapshot(value);
    for (const Bytes& result : results_) {
      check(rule_result, result == value, [&] {
        return "a push returned " + quoted_bytes(result) + ", but the decided value is " +
               quoted_bytes(value);
      });
    }
    for (const Caller& caller : callers_) {
      const bool mine_decided = std::any_of(
          network_.decided().begin(), network_.decided().end(),
          [&](const auto& decided) { return equal(decided.second, caller.client.method()); });
      const bool reads = caller.client.method().empty();
      check(rule_refused, reads || !mine_decided || caller.client.perhaps_pushed(), [&] {
        return quoted_bytes(caller.client.method()) +
               " was decided, although its caller was refused";
      });
    }
  }

  MachineNetwork network_;
  Prng random_;
  PrincipalId slow_;  ///< Hears late of what the others do. In some runs nobody is.
  bool takes_time_;
  Breaches& broken_;
  std::vector<Caller> callers_;
  std::vector<Bytes> results_;  ///< Of pushes that were answered Ok with a value.
  std::set<Position> positions_;
};

/// A committed value and calls enough that logs are compacted, all members
/// crashing after each call. Nothing but the log remembers it then.
void check_long_life(const BackendSubject& subject, Breaches& broken) {
  MachineNetwork network = subject.network();
  if (!is_ok(subject.caller(network, PrincipalId{0}).run("kept"))) return;
  for (std::uint32_t i = 0; i < calls_of_a_long_life; ++i) {
    const auto pulled = subject.caller(network, PrincipalId{i % members_count}).pull();
    const bool kept =
        pulled && (pulled->kind != OutcomeKind::Ok || pulled->value == to_bytes("kept"));
    broken.check(rule_long, kept, network.steps(), [&] {
      return "after " + std::to_string(i) + " crashes of all members, a pull of the state 'kept' " +
             "was answered " + describe_outcome(pulled);
    });
    network.restart_all();
  }
}

/// A read that was pulled before a write was committed behind its back, and is
/// pushed after: whoever answers it without asking answers the past.
void check_read_behind_a_write(const BackendSubject& subject, Breaches& broken) {
  MachineNetwork network = subject.network();
  const PrincipalId at_reader =
      subject.needs_time() ? subject.await_leader(network) : PrincipalId{2};
  // The others elect a leader by timers only when they no longer hear the reader's member.
  const auto without_reader = [&](MachineNetwork& all) {
    while (all.in_flight() > 0) {
      const MachineNetwork::Message& next = all.message(0);
      const bool is_lost = next.to == at_reader || (subject.needs_time() && next.from == at_reader);
      is_lost ? all.lose(0) : all.deliver(0);
    }
  };
  HandCaller reader = subject.caller(network, at_reader);
  HandCaller writer =
      subject.caller(network, PrincipalId{(at_reader.value + 1) % members_count}, without_reader);
  reader.pull();
  reader.invoke("");
  if (subject.needs_time()) network.wait_until([] { return false; }, election_wait, without_reader);
  // The first pull may be too low, where others have promised more.
  std::optional<Outcome> pushed;
  for (int attempt = 0; attempt < 3 && !is_ok(pushed); ++attempt) pushed = writer.run("new");
  const auto read = reader.push();
  const bool stale = is_ok(pushed) && is_ok(read) && read->value != to_bytes("new");
  broken.check(rule_order, !stale, network.steps(), [&] {
    return "a read that was pushed after the write of 'new' returned " + quoted_bytes(read->value);
  });
}

}  // namespace

void check_contention(const BackendSubject& subject, Findings& findings) {
  Breaches broken;
  begin_rule(findings, rule_agreement);
  PrincipalSet all;
  for (std::uint32_t i = 0; i < members_count; ++i) all.insert(PrincipalId{i});
  for (std::uint64_t seed = 1; seed <= seeds_count; ++seed) {
    for (std::uint32_t step = 0; step < crash_steps_count; ++step) {
      for (std::uint32_t i = 0; i < members_count; ++i) {
        Contention{subject, seed, broken}.run({step, PrincipalSet{PrincipalId{i}}});
      }
      Contention{subject, seed, broken}.run({step, all});
    }
  }
  begin_rule(findings, rule_long);
  check_long_life(subject, broken);
  begin_rule(findings, rule_order);
  check_read_behind_a_write(subject, broken);
  expect_no_breaches(
      findings,
      {rule_agreement, rule_kept, rule_result, rule_order, rule_refused, rule_position, rule_long},
      broken);
}

}  // namespace parley
