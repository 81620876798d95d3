// SPDX-License-Identifier: Apache-2.0
//
// The rules of a topology: whatever is lost, repeated, reordered or forged, a fold has one
// contribution of each contributor, made after it learnt the round and no older than that of
// the fold before; what comes from an older epoch changes nothing; and once the network works,
// everybody learns new rounds and is heard.
#include <limits>
#include <map>
#include <vector>

#include "apps/lab/conformance/conformance.h"
#include "apps/lab/conformance/default_config.h"
#include "core/api/topology.h"
#include "core/base/prng.h"

namespace parley {
namespace {

constexpr std::uint32_t members_max = 9;
constexpr std::uint32_t steps_before = 60;  ///< In the first epoch.
constexpr std::uint32_t steps_per_seed = 500;
constexpr std::uint32_t heal_rounds = 60;

/// Where one run reports to.
struct TopologyReport {
  const Findings& findings;
  Breaches& breaches;
  StepLog steps;
  void check(const char* rule, bool kept, const auto& seen) {
    breaches.check(rule, kept, steps, seen);
  }
};

std::string round_text(Version version) {
  return "round " + std::to_string(version.round) + " of epoch " +
         std::to_string(version.epoch.value);
}

std::string seats_text(Seats seats) {
  std::string list;
  for (int seat = 0; seat < std::numeric_limits<Seats>::digits; ++seat) {
    if ((seats >> seat & 1) != 0) list += (list.empty() ? "" : ", ") + std::to_string(seat);
  }
  return '{' + list + '}';
}

constexpr const char* rule_fold = "a fold has one contribution from each contributor";
constexpr const char* rule_members = "contributors are members and include the leader";
constexpr const char* rule_learnt = "every contributor to a fold has already learnt its round";
constexpr const char* rule_fresh = "no contribution is older than the one in the previous fold";
constexpr const char* rule_rounds =
    "rounds are announced in order, learnt once, and never decrease";
constexpr const char* rule_announced = "members learn what the leader announced";
constexpr const char* rule_tokens = "tokens go to other members only";
constexpr const char* rule_complete = "once the network heals, every member learns and contributes";
constexpr const char* rule_encode = "equal histories encode to equal bytes";
constexpr const char* rule_epochs = "tokens of an older epoch change nothing";
constexpr const char* rule_clone = "a clone is a deep copy";
constexpr const char* rule_creates = "the factory creates an aggregation";

/// What a member said: who, at which of its instants, knowing which round.
struct Said {
  std::uint64_t member = 0;
  std::uint64_t instant = 0;
  std::uint64_t learnt = 0;
  std::uint64_t times = 1;  ///< That it was folded.
};

void write(const std::vector<Said>& all, Bytes& out) {
  Writer writer{out};
  for (const Said& said : all) {
    for (const std::uint64_t number : {said.member, said.instant, said.learnt, said.times}) {
      writer.varint(number);
    }
  }
}

std::vector<Said> read(ByteView bytes) {
  std::vector<Said> all;
  Reader in{bytes};
  while (in.ok() && in.remaining() > 0) {
    const std::uint64_t member = in.varint();
    const std::uint64_t instant = in.varint();
    const std::uint64_t learnt = in.varint();
    all.push_back({member, instant, learnt, in.varint()});
  }
  return in.finished() ? all : std::vector<Said>{};
}

/// What the members of one entity have seen in one epoch.
struct Epochal {
  std::map<std::uint64_t, Bytes> announced{};  ///< By round.
  std::uint64_t finished = 0;                  ///< The round of the latest fold,
  std::map<std::uint64_t, Said> latest{};      ///< and who said what in it.
};

/// A seat that remembers what its topology told it. Its instants are the events of its member.
class WitnessSeat final : public Seat {
 public:
  WitnessSeat(bool repeats, TopologyReport& report) : repeats_(repeats), report_(&report) {}

  void configure(const SeatPlace& place, Epochal* entity) {
    place_ = place;
    entity_ = entity;
    learnt_ = 0;
  }
  /// Something happens to its member; it happens to its twin as well, which reports nothing.
  void begin_event(bool reports) {
    ++instant_;
    reports_ = reports;
  }

  void contribute(Version learnt, Bytes& out) override {
    check(rule_learnt, learnt == version(learnt_),
          [&] { return "contributes to " + round_text(learnt); });
    write({{place_.self, instant_, learnt_}}, out);
  }
  void fold(ByteView left, ByteView right, Bytes& out) const override {
    std::map<std::pair<std::uint64_t, std::uint64_t>, Said> all;
    for (const ByteView operand : {left, right}) {
      for (const Said& said : read(operand)) {
        const auto [found, is_new] = all.try_emplace({said.member, said.instant}, said);
        if (!is_new && !repeats_) found->second.times += said.times;
      }
    }
    std::vector<Said> folded;
    for (const auto& [key, said] : all) folded.push_back(said);
    write(folded, out);
  }
  bool folds_repeatedly() const override { return repeats_; }
  void announce(Version round, Bytes& out) override {
    check(rule_rounds, place_.leads() && round == version(learnt_ + 1),
          [&] { return "announces " + round_text(round); });
    learnt_ = round.round;
    const std::size_t before = out.size();
    Writer{out}.varint(instant_);
    if (reports_) entity_->announced[round.round] = to_bytes(ByteView{out}.subspan(before));
  }
  void learn(Version round, ByteView announcement) override {
    check(rule_rounds, !place_.leads() && round.round > learnt_ && round.epoch == place_.epoch,
          [&] { return "learns " + round_text(round); });
    learnt_ = round.round;
    const auto announced = entity_->announced.find(round.round);
    check(rule_announced,
          announced != entity_->announced.end() && equal(announced->second, announcement), [&] {
            return "learns " + quoted_bytes(announcement) + " for " + round_text(round) +
                   ", in which the leader announced " +
                   (announced == entity_->announced.end() ? "nothing"
                                                          : quoted_bytes(announced->second));
          });
  }
  void finish(Version round, Seats contributors, ByteView aggregate) override {
    if (!reports_) return;
    const auto finishes = [&] {
      return "finishes " + round_text(round) + " with the contributors " + seats_text(contributors);
    };
    check(rule_rounds,
          place_.leads() && round.epoch == place_.epoch && round.round >= entity_->finished &&
              round.round <= learnt_,
          [&] { return finishes() + " after round " + std::to_string(entity_->finished); });
    entity_->finished = round.round;
    check(rule_members, (contributors & 1) != 0 && (contributors & ~place_.everybody()) == 0,
          finishes);
    Seats seen = 0;
    for (const Said& said : read(aggregate)) {
      const auto with = [&](const std::string& what) {
        return finishes() + ", and the contribution of member " + std::to_string(said.member) +
               what;
      };
      check(rule_fold, said.times == 1 && (seen >> said.member & 1) == 0,
            [&] { return with(" is in the fold more than once"); });
      seen |= Seats{1} << said.member;
      check(rule_learnt, said.learnt >= round.round,
            [&] { return with(" is from round " + std::to_string(said.learnt)); });
      Said& before = entity_->latest[said.member];
      check(rule_fresh, said.instant >= before.instant,
            [&] { return with(" is older than in the previous fold"); });
      before = said;
    }
    check(rule_fold, seen == contributors,
          [&] { return finishes() + ", but the fold holds those of " + seats_text(seen); });
    whole_ = contributors == place_.everybody();
  }

  std::uint64_t learnt() const { return learnt_; }
  std::uint64_t instant() const { return instant_; }
  bool was_whole() const { return whole_; }

 private:
  Version version(std::uint64_t round) const { return {place_.epoch, round}; }
  /// `action` returns what the member does.
  void check(const char* rule, bool kept, const auto& action) const {
    if (!reports_) return;
    report_->check(rule, kept, [&] {
      return "member " + std::to_string(place_.self) + ", which is in " +
             round_text(version(learnt_)) + ", " + action();
    });
  }

  bool repeats_;
  TopologyReport* report_;
  SeatPlace place_{};
  Epochal* entity_ = nullptr;
  std::uint64_t learnt_ = 0;
  std::uint64_t instant_ = 0;
  bool reports_ = true;
  bool whole_ = false;  ///< Everybody was in the latest fold.
};

struct Sent {
  std::uint32_t to;
  Bytes bytes;
  friend bool operator==(const Sent&, const Sent&) = default;
};

class SentTokens final : public TokenSink {
 public:
  void send(std::uint32_t member, ByteView token) override {
    all.push_back({member, to_bytes(token)});
  }
  std::vector<Sent> all{};
};

Bytes encoded(const Aggregation& aggregation) {
  Bytes out;
  StateWriter writer{out};
  aggregation.encode(writer);
  return out;
}

/// One entity: its members and the tokens between them.
class Rehearsal {
 public:
  Rehearsal(const TopologyFactory& factory, const Config& config, bool repeats, std::uint64_t seed,
            TopologyReport& report)
      : random_(seed), report_(report), size_(size_of(seed)) {
    const WitnessSeat seat{repeats, report};
    for (std::uint32_t i = 0; i < size_; ++i) {
      members_.push_back({factory.create(config), factory.create(config), seat, seat});
    }
    // Rounds of an earlier epoch, led by the same member or by another, are under way when
    // this one begins.
    configure(Epoch{1}, static_cast<std::uint32_t>(seed / members_max) % size_);
    for (std::uint32_t i = 0; i < steps_before; ++i) one_step();
    configure(Epoch{2}, 0);
  }

  static std::uint32_t size_of(std::uint64_t seed) {
    return static_cast<std::uint32_t>(1 + seed % members_max);
  }

  void run() {
    for (std::uint32_t i = 0; i < steps_per_seed; ++i) one_step();
    std::vector<std::uint64_t> instants;
    std::uint64_t learnt = 0;
    for (const Member& member : members_) {
      instants.push_back(member.seat.instant());
      learnt = std::max(learnt, member.seat.learnt());
    }
    report_.steps.add(std::to_string(heal_rounds) +
                      " times, every member ticks and all tokens arrive");
    is_healed_ = true;
    for (std::uint32_t i = 0; i < heal_rounds; ++i) {
      for (std::uint32_t node = 0; node < size_; ++node) tick(node);
      while (!tokens_.empty()) arrive(0, false);
    }
    // In the second epoch, members are nodes.
    for (std::uint32_t node = 0; node < size_; ++node) {
      const bool is_heard = entity_.latest[node].instant > instants[node];
      report_.check(
          rule_complete, is_heard && members_[node].seat.learnt() > learnt,
          "member " + std::to_string(node) +
              (is_heard ? " has learnt no new round" : " has no new contribution in a fold"));
    }
    report_.check(rule_complete, members_[0].seat.was_whole(), "the last fold lacks a member");
  }

 private:
  struct Member {
    std::unique_ptr<Aggregation> aggregation;
    std::unique_ptr<Aggregation> twin;
    WitnessSeat seat;
    WitnessSeat twin_seat;
  };
  struct Token {
    std::uint32_t from;  ///< Nodes, which are other members in other epochs.
    std::uint32_t to;
    Bytes bytes;
    Epoch sent_in;
  };

  void log_step(std::uint32_t node, const char* action) {
    if (is_healed_) return;
    report_.steps.add([member = member_of(node), action] {
      return "member " + std::to_string(member) + ' ' + action;
    });
  }
  void log_token(const Token& token, const char* fate) {
    if (is_healed_) return;
    report_.steps.add([from = member_of(token.from), to = member_of(token.to), token, fate] {
      return "the token " + quoted_bytes(token.bytes) + " of epoch " +
             std::to_string(token.sent_in.value) + " from member " + std::to_string(from) +
             " to member " + std::to_string(to) + ' ' + fate;
    });
  }
  std::uint32_t member_of(std::uint32_t node) const { return (node + size_ - leader_) % size_; }
  std::uint32_t node_of(std::uint32_t member) const { return (member + leader_) % size_; }

  void configure(Epoch epoch, std::uint32_t leader) {
    epoch_ = epoch;
    leader_ = leader;
    entity_ = {};
    report_.steps.add("epoch " + std::to_string(epoch.value) +
                      " begins, and the members are numbered from its leader");
    for (std::uint32_t node = 0; node < size_; ++node) {
      const SeatPlace place{epoch, size_, member_of(node)};
      members_[node].seat.configure(place, &entity_);
      members_[node].twin_seat.configure(place, &entity_);
      act(node, [&](Aggregation& at, Seat&, TokenSink&) { at.configure(place); });
    }
  }

  void one_step() {
    const std::uint64_t dice = random_.below(100);
    const auto node = static_cast<std::uint32_t>(random_.below(size_));
    if (dice < 10) return tick(node);
    if (dice < 13) {
      log_step(node, "gets on_change");
      return void(act(node, [](Aggregation& at, Seat& seat, TokenSink& tokens) {
        at.on_change(seat, tokens);
      }));
    }
    if (dice < 16) {
      log_step(node, "gets hurry");
      return void(act(
          node, [](Aggregation& at, Seat& seat, TokenSink& tokens) { at.hurry(seat, tokens); }));
    }
    if (dice < 18) {
      log_step(node, "is cloned twice, and each clone ticks and gets all tokens");
      begin_rule(report_.findings, rule_clone);
      check_clone(members_[node]);
      return begin_rule(report_.findings, rule_fold);
    }
    if (dice < 22 && !sent_first_.empty()) {
      return receive(sent_first_[random_.below(sent_first_.size())]);
    }
    if (tokens_.empty()) return tick(0);
    const std::size_t index = random_.below(tokens_.size());
    if (dice < 32) {
      log_token(tokens_[index], "is lost");
      return lose(index);
    }
    if (dice < 40) return forge(tokens_[index]);
    arrive(index, dice < 55);
  }

  void tick(std::uint32_t node) {
    log_step(node, "ticks");
    act(node, [](Aggregation& at, Seat& seat, TokenSink& tokens) { at.tick(seat, tokens); });
  }

  void arrive(std::size_t index, bool again) {
    Token token = tokens_[index];
    if (!again) lose(index);
    receive(std::move(token));
  }

  /// A copy, since what the receiver sends joins the tokens that this is one of.
  void receive(Token token, const char* fate = "arrives") {
    log_token(token, fate);
    const Aggregation& receiver = *members_[token.to].aggregation;
    const Bytes before = encoded(receiver);
    const bool sent = act(token.to, [&](Aggregation& at, Seat& seat, TokenSink& tokens) {
      at.on_token(member_of(token.from), token.bytes, seat, tokens);
    });
    if (token.sent_in == epoch_) return;
    report_.check(rule_epochs, !sent && encoded(receiver) == before,
                  sent ? "the receiver sent a token" : "the receiver's state changed");
  }

  /// A clone goes the way of the original, and neither moves the other.
  void check_clone(const Member& member) {
    const Bytes before = encoded(*member.aggregation);
    const auto first = member.aggregation->clone();
    const auto second = member.aggregation->clone();
    const bool equal = first != nullptr && second != nullptr && encoded(*first) == before;
    if (!equal)
      return report_.check(rule_clone, false,
                           "a clone is null, or encodes to other bytes than its original");
    const auto move = [&](Aggregation& at) {
      WitnessSeat seat = member.seat;
      seat.begin_event(false);
      SentTokens sent;
      at.tick(seat, sent);
      at.on_change(seat, sent);
      for (const Token& token : tokens_)
        at.on_token(member_of(token.from), token.bytes, seat, sent);
      return sent.all;
    };
    const auto sent_first = move(*first);
    const bool apart = encoded(*member.aggregation) == before && encoded(*second) == before;
    const auto sent_second = move(*second);
    const bool alike = encoded(*first) == encoded(*second) && sent_first == sent_second;
    report_.check(rule_clone, apart && alike,
                  apart ? "the two clones behaved differently"
                        : "one clone changed the original or the other clone");
  }

  /// Of malformed tokens only those whose damage shows: cut ones and noise. What a member says
  /// of its own value is believed.
  void forge(Token token) {
    token.sent_in = epoch_;
    if (random_.chance(500'000)) {
      token.bytes.resize(random_.below(3));
      if (!token.bytes.empty()) token.bytes[0] = 0xFF;
    } else {
      token.bytes.assign(random_.below(20), 0xFF);
    }
    receive(std::move(token), "is forged, and arrives");
  }

  void lose(std::size_t index) {
    tokens_.erase(tokens_.begin() + static_cast<std::ptrdiff_t>(index));
  }

  /// Whether the member sent anything.
  template <class Action>
  bool act(std::uint32_t node, Action action) {
    constexpr std::size_t tokens_max = 400;
    Member& member = members_[node];
    SentTokens sent;
    SentTokens of_twin;
    member.seat.begin_event(true);
    member.twin_seat.begin_event(false);
    action(*member.aggregation, member.seat, sent);
    action(*member.twin, member.twin_seat, of_twin);
    report_.check(
        rule_encode,
        encoded(*member.aggregation) == encoded(*member.twin) && sent.all == of_twin.all, [&] {
          if (sent.all != of_twin.all)
            return std::string{"two aggregations with the same calls sent different tokens"};
          return "two aggregations with the same calls encode to " +
                 describe_mismatch(encoded(*member.aggregation), encoded(*member.twin));
        });
    for (Sent& token : sent.all) {
      const bool other = token.to != member_of(node) && token.to < size_;
      report_.check(rule_tokens, other, [&] {
        return "member " + std::to_string(member_of(node)) + " sent a token to member " +
               std::to_string(token.to);
      });
      if (!other || tokens_.size() >= tokens_max) continue;
      const Token one{node, node_of(token.to), std::move(token.bytes), epoch_};
      if (epoch_ == Epoch{1}) sent_first_.push_back(one);
      tokens_.push_back(one);
    }
    return !sent.all.empty();
  }

  Prng random_;
  TopologyReport& report_;
  std::uint32_t size_;
  bool is_healed_ = false;
  std::uint32_t leader_ = 0;  ///< The node that is member 0.
  Epoch epoch_{};
  Epochal entity_{};
  std::vector<Member> members_;
  std::vector<Token> tokens_;      ///< In flight.
  std::vector<Token> sent_first_;  ///< All of the first epoch; they may arrive for ever.
};

}  // namespace

Findings check_topology(const Plugin& plugin, const SuiteObserver* observer) {
  return check_topology_seeds(plugin, topology_seeds_count, observer);
}

Findings check_topology_seeds(const Plugin& plugin, std::uint64_t seeds_count,
                              const SuiteObserver* observer) {
  const auto& factory = *static_cast<const TopologyFactory*>(plugin.factory.get());
  const Config config = default_config(*plugin.descriptor);
  Findings findings{observer};
  begin_rule(findings, rule_creates);
  if (!expect_created(findings, rule_creates, factory.create(config) != nullptr)) {
    return findings;
  }
  const bool once = (plugin.descriptor->guarantees & PARLEY_GUARANTEE_FOLDS_ONCE) != 0;
  expect(findings, "the descriptor and the factory agree on whether contributions are folded once",
         once == !factory.folds_repeatedly(),
         {once ? "PARLEY_GUARANTEE_FOLDS_ONCE is declared, but folds_repeatedly is true"
               : "PARLEY_GUARANTEE_FOLDS_ONCE is not declared, but folds_repeatedly is false",
          "the descriptor is read, and the factory is asked"});

  Breaches breaches;
  const auto rehearse = [&](std::uint64_t seed, bool repeats) {
    TopologyReport report{
        findings, breaches,
        StepLog{"seed " + std::to_string(seed) + ": " + std::to_string(Rehearsal::size_of(seed)) +
                " members start, with a fold that " + (repeats ? "ignores" : "counts") +
                " repetitions"}};
    Rehearsal{factory, config, repeats, seed, report}.run();
  };
  for (std::uint64_t seed = 1; seed <= seeds_count; ++seed) {
    begin_rule(findings, rule_fold);
    rehearse(seed, true);
    if (!factory.folds_repeatedly()) rehearse(seed, false);
  }
  expect_no_breaches(findings,
                     {rule_fold, rule_members, rule_learnt, rule_fresh, rule_rounds, rule_announced,
                      rule_tokens, rule_complete, rule_encode, rule_epochs, rule_clone},
                     breaches);
  return findings;
}

}  // namespace parley
