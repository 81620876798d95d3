// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/conformance/log_guarantees.h"

#include <array>

#include "apps/assembly/runners/log_consensus.h"
#include "apps/assembly/runners/object_role.h"
#include "apps/assembly/runners/runner_notes.h"
#include "apps/lab/conformance/effect_text.h"
#include "core/base/digest.h"
#include "core/base/prng.h"

namespace parley {
namespace {

constexpr const char* rule_one_leader = "at most one member leads in a term";
constexpr const char* rule_logs_match =
    "two logs that have the same term at an index are equal up to that index";
constexpr const char* rule_commits_last =
    "a committed entry is never replaced, and every leader of a later term has it";
constexpr const char* rule_preconditions = "the calls on the log keep their preconditions";

/// One random run of three members, which ends at the first broken rule.
class LogRun {
 public:
  LogRun(const LogBackendFactory& factory, const Config& config, std::uint64_t seed)
      : factory_(factory),
        config_(config),
        random_(seed),
        steps_("three members start with empty logs (seed " + std::to_string(seed) +
               "). A log is shown as the terms of its entries, and only steps that change "
               "something are listed") {}

  void run(Breaches& breaches) {
    constexpr int steps_count = 800;
    for (std::uint32_t member = 0; member < members_.size(); ++member) start(member);
    for (int i = 0; i < steps_count && broken_ == nullptr; ++i) take_random_step();
    if (broken_ != nullptr) breaches.check(broken_, false, steps_, seen_);
  }

 private:
  struct Member {
    std::unique_ptr<LogConsensus> node{};
    Recovered records{};
    std::size_t synced = 0;
    std::string shown{};  ///< Its state in the latest listed step.
  };
  struct Message {
    std::uint32_t from;
    Send send;
  };
  struct Commit {
    Bytes value;
    std::uint64_t latest_term;  ///< It was committed in no later term than this.
  };

  static std::string name(std::uint32_t member) { return member_text(PrincipalId{member}); }

  void take_random_step() {
    const auto member = static_cast<std::uint32_t>(random_.below(members_.size()));
    Member& own = members_.at(member);
    const std::uint64_t choice = random_.below(100);
    if (choice < 4) {
      step(member, Submit{{}, ObjectRole::input_lead, {}}, "campaigns");
    } else if (choice < 14) {
      const std::string value = "value " + std::to_string(++proposals_);
      step(member, Submit{{}, ObjectRole::input_propose, view_of(value)}, "proposes");
    } else if (choice < 18) {
      step(member, TimerFired{LogConsensus::timer_tick}, "gets a tick");
    } else if (choice < 20) {
      own.records.records.resize(own.synced + random_.below(unsynced(own) + 1));
      start(member);
    } else if (choice < 23) {
      // A cut lasts for a while, because independent losses would rarely isolate a leader.
      cut_off_ = static_cast<std::uint32_t>(random_.below(members_.size() + 1));
    } else if (!messages_.empty()) {
      deliver_one();
    }
    for (std::uint32_t each = 0; each < members_.size(); ++each) {
      if (unsynced(members_.at(each)) == 0 || random_.below(4) == 0) continue;
      ++members_.at(each).synced;
      step(each, TimerFired{timer_durable}, "has synced a write");
    }
  }

  static std::size_t unsynced(const Member& member) {
    return member.records.records.size() - member.synced;
  }

  void deliver_one() {
    const std::size_t index = random_.below(2) == 0 ? 0 : random_.below(messages_.size());
    const Message message = messages_[index];
    const std::uint32_t to = message.send.to.value;
    const std::uint64_t fate = random_.below(16);
    if (fate > 0) messages_.erase(messages_.begin() + static_cast<std::ptrdiff_t>(index));
    if (fate == 1 || message.from == cut_off_ || to == cut_off_) return;
    step(to, Deliver{PrincipalId{message.from}, message.send.type, message.send.record},
         "hears from " + name(message.from));
  }

  void start(std::uint32_t member) {
    Member& own = members_.at(member);
    const bool restarts = own.node != nullptr;
    own.node = std::make_unique<LogConsensus>(factory_.create_protocol(config_), UINT32_MAX);
    own.synced = own.records.records.size();
    own.shown.clear();
    const PrincipalSet all{PrincipalId{0}, PrincipalId{1}, PrincipalId{2}};
    const auto members =
        std::make_shared<Membership>(Membership{.members = all, .order = all.members()});
    const Recovered stored = own.records;
    step(member, Start{PrincipalId{member}, members, stored, true}, restarts ? "restarts" : "");
  }

  void step(std::uint32_t member, const Input& input, const std::string& what) {
    if (broken_ != nullptr) return;
    Member& own = members_.at(member);
    const Bytes saved = to_bytes(own.node->log().saved());
    const std::size_t in_flight = messages_.size();
    Effects effects;
    own.node->step(input, effects);
    std::string done;
    if (!std::holds_alternative<Start>(input) && !equal(saved, own.node->log().saved()))
      done += ", saves";
    for (Effect& effect : effects) done += perform(member, effect);
    check_matching(member);
    const std::string state = state_of(*own.node);
    const bool has_changed = std::exchange(own.shown, state) != state;
    const bool has_begun = std::holds_alternative<Submit>(input) && messages_.size() > in_flight;
    if (!what.empty() && (has_changed || has_begun || !done.empty() || broken_ != nullptr))
      steps_.add(name(member) + ' ' + what + done + ": " + state);
  }

  static std::string state_of(const LogConsensus& node) {
    const ReplicatedLog& entries = node.log().entries();
    std::string terms;
    for (EntryIndex index = 1; index <= entries.last(); ++index)
      terms += (index == 1 ? "" : " ") + std::to_string(entries.time_at(index));
    return "log [" + terms + "], committed " + std::to_string(node.log().committed());
  }

  /// Returns what the list of steps says about the effect.
  std::string perform(std::uint32_t member, Effect& effect) {
    std::vector<Recovered::Record>& records = members_.at(member).records.records;
    if (auto* const send = std::get_if<Send>(&effect)) {
      messages_.push_back({member, std::move(*send)});
    } else if (const auto* const write = std::get_if<Persist>(&effect)) {
      records.push_back(
          {LogIndex{records.size() + 1}, to_bytes(std::get<Append>(write->change).record.view())});
    } else if (const auto* const note = std::get_if<Note>(&effect)) {
      if (std::ranges::count(runner_notes::broken_log_rules, note->declaration) > 0)
        report(rule_preconditions, name(member) + ": " + note->declaration->help);
    } else if (const auto* const output = std::get_if<Output>(&effect)) {
      Reader in{output->value};
      const std::uint64_t number = in.varint();
      if (output->port == ObjectRole::output_decided) check_commit(member, number, in.rest());
      if (output->port != ObjectRole::output_leads) return {};
      check_leader(member, number);
      // Such a leader keeps entries that nobody else has.
      if (random_.below(3) == 0) cut_off_ = member;
      return ", leads in term " + std::to_string(number);
    }
    return {};
  }

  void check_commit(std::uint32_t member, std::uint64_t slot, ByteView value) {
    const std::uint64_t latest_term = leaders_.empty() ? 0 : leaders_.rbegin()->first;
    if (slot == commits_.size()) commits_.push_back({to_bytes(value), latest_term});
    if (equal(commits_.at(slot).value, value)) return;
    report(rule_commits_last, name(member) + " has committed another entry at index " +
                                  std::to_string(slot + 1) + " than was committed before");
  }

  void check_leader(std::uint32_t member, std::uint64_t term) {
    const std::string leads = name(member) + " leads in term " + std::to_string(term);
    if (const std::uint32_t first = leaders_.try_emplace(term, member).first->second;
        first != member)
      report(rule_one_leader, leads + ", as " + name(first) + " did");
    const LogConsensus& node = *members_.at(member).node;
    const ReplicatedLog& entries = node.log().entries();
    for (EntryIndex index = 1; index <= commits_.size() && node.leads(); ++index) {
      const Commit& commit = commits_[index - 1];
      if (commit.latest_term < term &&
          (index > entries.last() || !equal(entries.entry(index).bytes, commit.value)))
        report(rule_commits_last, leads + " without the committed entry " + std::to_string(index));
    }
  }

  void check_matching(std::uint32_t member) {
    const ReplicatedLog& entries = members_.at(member).node->log().entries();
    Fingerprint prefix;
    for (EntryIndex index = 1; index <= entries.last(); ++index) {
      const LogEntry& entry = entries.entry(index);
      prefix.add(entry.time);
      prefix.add(entry.bytes.view());
      if (prefixes_.try_emplace({index, entry.time}, prefix.value()).first->second ==
          prefix.value())
        continue;
      report(rule_logs_match, name(member) + " has term " + std::to_string(entry.time) +
                                  " at index " + std::to_string(index) +
                                  ", but other entries up to there than an earlier such log");
    }
  }

  void report(const char* rule, std::string seen) {
    if (broken_ != nullptr) return;
    broken_ = rule;
    seen_ = std::move(seen);
  }

  const LogBackendFactory& factory_;
  const Config& config_;
  Prng random_;
  StepLog steps_;
  std::array<Member, 3> members_{};
  std::vector<Message> messages_{};
  std::uint32_t cut_off_ = UINT32_MAX;
  std::uint64_t proposals_ = 0;
  std::map<std::uint64_t, std::uint32_t> leaders_{};
  std::map<std::pair<EntryIndex, std::uint64_t>, std::uint64_t> prefixes_{};
  std::vector<Commit> commits_{};
  const char* broken_ = nullptr;
  std::string seen_{};
};

}  // namespace

void check_log_guarantees(const LogBackendFactory& factory, const Config& config,
                          Findings& findings) {
  constexpr std::uint64_t runs_count = 2'000;
  begin_rule(findings, rule_one_leader);
  Breaches breaches;
  for (std::uint64_t seed = 1; seed <= runs_count; ++seed)
    LogRun{factory, config, seed}.run(breaches);
  expect_no_breaches(findings,
                     {rule_one_leader, rule_logs_match, rule_commits_last, rule_preconditions},
                     breaches);
}

}  // namespace parley
