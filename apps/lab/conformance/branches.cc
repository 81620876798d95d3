// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/conformance/branches.h"

#include <algorithm>
#include <set>

#include "apps/lab/conformance/effect_text.h"
#include "apps/lab/conformance/hand_caller.h"
#include "apps/lab/conformance/machine_network.h"
#include "apps/lab/object_client.h"
#include "core/base/prng.h"

namespace parley {
namespace {

constexpr std::uint64_t seeds_count = 300;
constexpr std::uint32_t steps_count = 120;
constexpr std::uint32_t callers_count = 3;
constexpr std::uint32_t invokes_tried_max = 64;

constexpr const char* rule_own = "callers on one node never receive each other's results";
constexpr const char* rule_base = "invoke extends only the caller's own branch";
constexpr const char* rule_refused = "a push that is Stale is never committed";
constexpr const char* rule_new = "every pull opens a new branch, even after a crash";
constexpr const char* rule_life = "a branch from before a restart is Stale";
constexpr const char* rule_unopened = "a branch that no pull opened is Stale";
constexpr const char* rule_limit =
    "a branch accepts exactly as many methods as the factory declares";
constexpr const char* rule_malformed = "a call that cannot be decoded is answered with a refusal";

/// What callers of one member were told about their methods, no two of them
/// alike, and whether it was true.
class Ledger {
 public:
  Ledger(const MachineNetwork& network, Breaches& broken) : network_(network), broken_(broken) {}

  struct Attempt {
    Bytes method;
    bool on_empty = false;  ///< The state pulled was the empty cell.
    bool invoked = false;
  };

  void pulled(Attempt& attempt, const Outcome& outcome, PrincipalId member) {
    if (outcome.kind != OutcomeKind::Ok) return;
    attempt.on_empty = outcome.value.empty();
    const bool is_new = outcome.branch != 0 && branches_.emplace(member, outcome.branch).second;
    check(rule_new, is_new, [&] {
      return "a pull at " + member_text(member) + " opened branch " +
             std::to_string(outcome.branch) +
             (outcome.branch == 0 ? ", which means none" : " again");
    });
  }

  void invoked(Attempt& attempt, const Outcome& outcome) {
    if (outcome.kind != OutcomeKind::Ok) return;
    attempt.invoked = true;
    check(rule_base, !attempt.on_empty || outcome.value == attempt.method, [&] {
      return "an invoke of " + quoted_bytes(attempt.method) + " on the empty cell returned " +
             quoted_bytes(outcome.value);
    });
  }

  /// The answer to the push; nullopt: it will never be answered.
  void pushed(const Attempt& attempt, const std::optional<Outcome>& outcome) {
    if (is_ok(outcome)) {
      // On another state than the empty cell the method may change nothing.
      if (attempt.on_empty || !attempt.invoked) ok_.push_back(attempt);
    } else if (is_stale(outcome)) {
      refused_.push_back(attempt.method);
    }
  }

  /// What was refused before it could be pushed.
  void refused(const Attempt& attempt) { refused_.push_back(attempt.method); }

  void check_outcomes() {
    std::set<Bytes> decided;
    for (const auto& [position, method] : network_.decided()) {
      decided.insert(to_bytes(method.view()));
    }
    for (const Attempt& attempt : ok_) {
      check(rule_own, attempt.invoked && decided.contains(attempt.method), [&] {
        return "the push of " + quoted_bytes(attempt.method) + " was Ok, but " +
               (attempt.invoked ? "no member decided it" : "its invoke was refused");
      });
    }
    for (const Bytes& method : refused_) {
      check(rule_refused, !decided.contains(method),
            [&] { return quoted_bytes(method) + " was decided, although its caller was refused"; });
    }
  }

  void check(const char* rule, bool kept, const auto& seen) {
    broken_.check(rule, kept, network_.steps(), seen);
  }
  void check_answer(const char* rule, bool kept, const std::string& call,
                    const std::optional<Outcome>& outcome) {
    check(rule, kept, [&] { return call + " was answered " + describe_outcome(outcome); });
  }

 private:
  const MachineNetwork& network_;
  Breaches& broken_;
  std::set<std::pair<PrincipalId, Branch>> branches_;
  std::vector<Attempt> ok_;
  std::vector<Bytes> refused_;
};

/// Two callers whose calls come in the order given, each answered before the
/// next comes; the member crashes and restarts before call number `crash_at`.
void run_order(const BackendSubject& subject, const std::vector<std::size_t>& order,
               std::size_t crash_at, Breaches& broken) {
  std::string run = "two callers call in the order";
  for (const std::size_t who : order) run += " " + std::to_string(who + 1);
  MachineNetwork network = subject.network(run);
  network.deliver_all();
  const PrincipalId shared = subject.await_leader(network);
  Ledger ledger{network, broken};
  HandCaller callers[] = {subject.caller(network, shared), subject.caller(network, shared)};
  Ledger::Attempt attempts[] = {{to_bytes("first")}, {to_bytes("second")}};
  int calls[] = {0, 0};
  bool earlier[] = {false, false};  ///< Whose branch was opened before the crash.
  for (std::size_t i = 0; i < order.size(); ++i) {
    if (i == crash_at) {
      network.crash(shared);
      network.restart(shared);
      network.deliver_all();
      for (std::size_t who = 0; who < 2; ++who) earlier[who] = calls[who] > 0;
    }
    const std::size_t who = order[i];
    const int call = calls[who]++;
    const auto answered = call == 0   ? callers[who].pull()
                          : call == 1 ? callers[who].invoke(attempts[who].method)
                                      : callers[who].push();
    if (earlier[who])
      ledger.check_answer(rule_life, is_stale(answered), "a call on that branch", answered);
    const Outcome outcome = answered.value_or(Outcome{.kind = OutcomeKind::Unknown});
    if (call == 0) ledger.pulled(attempts[who], outcome, callers[who].member());
    if (call == 1) ledger.invoked(attempts[who], outcome);
    if (call == 2) ledger.pushed(attempts[who], outcome);
  }
  network.deliver_all();
  ledger.check_outcomes();
}

void check_orders(const BackendSubject& subject, Breaches& broken) {
  std::vector<std::size_t> order{0, 0, 0, 1, 1, 1};
  do {
    for (std::size_t crash_at = 0; crash_at <= order.size(); ++crash_at) {
      run_order(subject, order, crash_at, broken);
    }
  } while (std::next_permutation(order.begin(), order.end()));
}

/// One run of callers of one member, each attempt with a method of its own, over
/// a network that is late, and a member that may crash and forget whom it serves.
class SharedMember {
 public:
  SharedMember(const BackendSubject& subject, std::uint64_t seed, Breaches& broken)
      : network_(subject.network("seed " + std::to_string(seed))),
        shared_(subject.await_leader(network_)),
        random_(seed),
        ledger_(network_, broken) {
    callers_.resize(callers_count);
    for (Caller& caller : callers_) begin_attempt(caller);
  }

  void run() {
    for (std::uint32_t step = 0; step < steps_count; ++step) {
      one_step();
      take_replies();
    }
    network_.deliver_all();
    take_replies();
    ledger_.check_outcomes();
  }

 private:
  struct Caller {
    std::optional<ObjectClient> client;
    Ledger::Attempt attempt;
    RequestId request{};
    PortId port{};
  };

  void begin_attempt(Caller& caller) {
    caller.attempt = {to_bytes("value-" + std::to_string(++attempts_count_))};
    caller.client.emplace(caller.attempt.method, 1, PullCall{.with_state = true});
  }

  void one_step() {
    const std::uint64_t dice = random_.below(100);
    if (dice < 50 && network_.in_flight() > 0) {
      const bool duplicates = random_.chance(50'000);
      return network_.deliver(random_.below(network_.in_flight()), duplicates);
    }
    if (dice < 95) return next_call(callers_[random_.below(callers_.size())]);
    if (dice < 98) return static_cast<void>(network_.fire_timer(shared_));
    crash_and_restart();
  }

  void next_call(Caller& caller) {
    const auto due = caller.client->next();
    if (!due) return;
    caller.request = network_.new_request();
    caller.port = due->port;
    network_.submit(shared_, caller.request, due->port, due->value);
  }

  /// A caller that waits for nothing goes on with the branch of the earlier life.
  void crash_and_restart() {
    network_.crash(shared_);
    network_.restart(shared_);
    for (Caller& caller : callers_) {
      if (!caller.client->waiting()) continue;
      caller.client->on_lost();
      end_attempt(caller);
    }
  }

  void take_replies() {
    for (Caller& caller : callers_) {
      const auto reply = network_.replies().find(caller.request);
      if (!caller.client->waiting() || reply == network_.replies().end()) continue;
      const auto outcome = decode_outcome(reply->second);
      if (outcome && caller.port == port_pull) ledger_.pulled(caller.attempt, *outcome, shared_);
      if (outcome && caller.port == port_invoke) ledger_.invoked(caller.attempt, *outcome);
      if (caller.port == port_push) ledger_.pushed(caller.attempt, outcome);
      caller.client->on_reply(reply->second);
      if (caller.client->done()) end_attempt(caller);
    }
    network_.replies().clear();
  }

  void end_attempt(Caller& caller) {
    if (!caller.client->perhaps_pushed()) ledger_.refused(caller.attempt);
    begin_attempt(caller);
  }

  MachineNetwork network_;
  PrincipalId shared_;  ///< The member that all callers call.
  Prng random_;
  Ledger ledger_;
  std::vector<Caller> callers_;
  std::uint64_t attempts_count_ = 0;
};

void check_unopened(const BackendSubject& subject, Breaches& broken) {
  MachineNetwork network = subject.network();
  network.deliver_all();
  Ledger ledger{network, broken};
  HandCaller caller = subject.caller(network, PrincipalId{0});
  const auto is_refused = [&](Branch branch) {
    const std::string name = "branch " + std::to_string(branch);
    const auto invoked = caller.call(port_invoke, encode_call(InvokeCall{branch, to_bytes("x")}));
    ledger.check_answer(rule_unopened, is_stale(invoked), "an invoke on " + name, invoked);
    const auto pushed = caller.call(port_push, encode_call(PushCall{branch}));
    ledger.check_answer(rule_unopened, is_stale(pushed), "a push of " + name, pushed);
  };
  is_refused(0);
  is_refused(1);
  caller.pull();
  const Branch open = caller.branch();
  for (const Branch other : {Branch{0}, open - 1, open + 1, ~open}) is_refused(other);
  caller.invoke("x");
  for (const Branch other : {Branch{0}, open - 1, open + 1, ~open}) is_refused(other);
  const auto pushed = caller.push();
  ledger.check_answer(rule_unopened, is_ok(pushed), "afterwards, the push of the open branch",
                      pushed);
  is_refused(open + 1);
}

void check_limit(const BackendSubject& subject, std::uint32_t invokes_max, Breaches& broken) {
  MachineNetwork network = subject.network();
  network.deliver_all();
  Ledger ledger{network, broken};
  HandCaller caller = subject.caller(network, PrincipalId{0});
  caller.pull();
  const std::uint32_t tried =
      invokes_max == 0 ? invokes_tried_max : std::min(invokes_max, invokes_tried_max);
  for (std::uint32_t i = 1; i <= tried; ++i) {
    const auto invoked = caller.invoke("value-" + std::to_string(i));
    ledger.check_answer(rule_limit, is_ok(invoked),
                        "with invokes_per_pull_max " + std::to_string(invokes_max) + ", invoke " +
                            std::to_string(i),
                        invoked);
  }
  if (tried == invokes_max) {
    const auto invoked = caller.invoke("one-more");
    ledger.check_answer(rule_limit, is_stale(invoked), "an invoke beyond the limit", invoked);
  }
  const auto pushed = caller.push();
  ledger.check_answer(rule_limit, is_ok(pushed), "the push of the full branch", pushed);
  for (const auto& [position, method] : network.decided()) {
    ledger.check(rule_limit, !equal(method, view_of("one-more")), "the refused method was decided");
  }
}

void check_malformed(const BackendSubject& subject, Breaches& broken) {
  MachineNetwork network = subject.network();
  network.deliver_all();
  Ledger ledger{network, broken};
  HandCaller caller = subject.caller(network, PrincipalId{0});
  caller.pull();
  caller.invoke("x");
  Bytes pull = encode_call(PullCall{});
  Bytes invoke = encode_call(InvokeCall{caller.branch(), to_bytes("y")});
  Bytes push = encode_call(PushCall{caller.branch()});
  for (const auto& [port, whole] :
       {std::pair{port_pull, pull}, {port_invoke, invoke}, {port_push, push}}) {
    Bytes longer = whole;
    longer.push_back(0);
    for (const Bytes& bad : {Bytes{}, longer, Bytes(11, 0xFF)}) {
      const auto outcome = caller.call(port, bad);
      ledger.check_answer(rule_malformed, outcome && outcome->kind != OutcomeKind::Ok,
                          quoted_bytes(bad) + " on port " + std::to_string(port.value), outcome);
    }
  }
}

}  // namespace

void check_branches(const BackendSubject& subject, std::uint32_t invokes_max, Findings& findings) {
  Breaches broken;
  begin_rule(findings, rule_own);
  check_orders(subject, broken);
  for (std::uint64_t seed = 1; seed <= seeds_count; ++seed)
    SharedMember{subject, seed, broken}.run();
  begin_rule(findings, rule_unopened);
  check_unopened(subject, broken);
  begin_rule(findings, rule_limit);
  check_limit(subject, invokes_max, broken);
  begin_rule(findings, rule_malformed);
  check_malformed(subject, broken);
  expect_no_breaches(findings,
                     {rule_own, rule_base, rule_refused, rule_new, rule_life, rule_unopened,
                      rule_limit, rule_malformed},
                     broken);
}

}  // namespace parley
