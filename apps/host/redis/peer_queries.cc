// SPDX-License-Identifier: Apache-2.0
#include "apps/host/redis/peer_queries.h"

#include "apps/control/health/heartbeat.h"
#include "apps/host/links/links.h"
#include "apps/host/os/entropy.h"
#include "apps/host/os/log.h"
#include "apps/kv/client_control.h"
#include "apps/kv/command_words.h"
#include "core/api/valkey_compatibility.h"

namespace parley::resp {
namespace {

constexpr std::uint8_t peer_question = 16;
constexpr std::uint8_t peer_answer = 17;
constexpr Duration peer_deadline_interval = 50ms;
/// Nodes that share no object, such as two gateways, are linked only on demand.
constexpr Duration peer_link_wait_max = 500ms;

}  // namespace

PeerQueries::PeerQueries(const ClientPortParts& parts, const PortFacts& facts,
                         MemberRequests& requests, Answerer answerer)
    : parts_(parts),
      facts_(facts),
      requests_(requests),
      answerer_(std::move(answerer)),
      last_round_(random_number()),
      timer_(parts.loop, [this] { on_timer(); }) {}

PrincipalSet PeerQueries::peers() const {
  PrincipalSet found;
  const std::vector<PrincipalEntry>& principals = parts_.tables.deployment.principals;
  for (std::uint32_t i = 0; i < principals.size(); ++i) {
    if (i != parts_.self.value && has_redis_port(parts_.tables.deployment, PrincipalId{i}))
      found.insert(PrincipalId{i});
  }
  return found;
}

bool PeerQueries::is_known_below(std::uint32_t version) const {
  return !facts_.has_object() || parts_.objects.is_version_known_below(facts_.instance, version);
}

PrincipalSet PeerQueries::reachable() const {
  const PrincipalSet all = peers();
  PrincipalSet linked;
  all.for_each([&](PrincipalId peer) {
    if (parts_.links.linked(peer)) linked.insert(peer);
  });
  parts_.links.dial(all - linked);
  return linked;
}

PrincipalSet PeerQueries::skip_stopped(const Words& command) {
  PrincipalSet stopped;
  peers().for_each([&](PrincipalId peer) {
    if (!parts_.links.hears(peer) && parts_.links.statistics().peers[peer.value].is_stopped)
      stopped.insert(peer);
  });
  if (!facts_.has_object() ||
      !can_skip_stopped(parts_.objects, facts_.instance, command, peers(), stopped))
    return {};
  if (rounds_.empty() && stopped_.empty()) timer_.start_after(peer_deadline_interval);
  // Every node that is asked does this, because the caller's may fail before the peer returns.
  if (equal_words(command[1], "KILL") && !facts_.like_valkey)
    stopped_.note_skipped(stopped, SteadyClock::now().time_since_epoch());
  return stopped;
}

void PeerQueries::fence_returned() {
  const SteadyClock::time_point now = SteadyClock::now();
  stopped_.keep_only(peers());
  PrincipalSet idle = reachable();
  for (const auto& [number, round] : rounds_) {
    if (round.fenced_at) idle -= round.awaited;
  }
  idle.for_each([&](PrincipalId peer) {
    const std::optional<Words> fence = stopped_.fence_for(peer, now.time_since_epoch());
    if (!fence) return;
    begin({.question = *fence,
           .links_deadline = now,
           .deadline = now + facts_.request_timeout,
           .done = [](const auto& /*answers*/) {},
           .controls = true,
           .unasked = PrincipalSet{peer},
           .unconfirmed = {},
           .stopped = {},
           .fenced_at = now.time_since_epoch()});
  });
}

void PeerQueries::ask(const Words& question, Duration timeout, Ask::Done done) {
  const bool controls = controls_clients(question);
  if (rounds_.empty() && stopped_.empty()) timer_.start_after(peer_deadline_interval);
  const SteadyClock::time_point now = SteadyClock::now();
  begin({.question = question,
         .links_deadline = controls ? now + peer_link_wait_max : now,
         .deadline = now + timeout,
         .done = std::move(done),
         .controls = controls,
         .unasked = peers(),
         .unconfirmed = controls ? peers() : PrincipalSet{},
         .stopped = peers()});
}

void PeerQueries::ask_member(const std::string& node, const Words& request, Duration timeout,
                             Ask::Done done) {
  PrincipalSet member;
  peers().for_each([&](PrincipalId peer) {
    if (parts_.tables.deployment.principals[peer.value].name == node) member.insert(peer);
  });
  if (rounds_.empty() && stopped_.empty()) timer_.start_after(peer_deadline_interval);
  const SteadyClock::time_point now = SteadyClock::now();
  begin({.question = request,
         .links_deadline = now + peer_link_wait_max,
         .deadline = now + timeout,
         .done = std::move(done),
         .controls = false,
         .unasked = member,
         .unconfirmed = {},
         .stopped = {},
         .is_request = true});
}

void PeerQueries::serve(PrincipalId from, std::uint64_t round, Words request) {
  requests_.serve(from, std::move(request), [this, from, round](ByteView answer) {
    if (reachable().contains(from)) send(from, round, peer_answer, answer, true);
    parts_.links.flush();
  });
}

void PeerQueries::begin(Round round) {
  const std::uint64_t number = ++last_round_;
  ask_linked(number, round);
  if (rounds_.emplace(number, std::move(round)).first->second.is_over(SteadyClock::now()))
    finish(number);
}

void PeerQueries::ask_linked(std::uint64_t number, Round& round) const {
  const PrincipalSet linked = round.unasked & reachable();
  linked.for_each([&](PrincipalId peer) {
    send(peer, number, peer_question, encode_words(unstamped, round.question),
         round.controls || round.is_request);
  });
  round.unasked = round.unasked - linked;
  round.awaited |= linked;
  parts_.links.flush();
}

void PeerQueries::send(PrincipalId to, std::uint64_t round, std::uint8_t kind, ByteView content,
                       bool seals) const {
  SharedBytes body = written([&](Writer& out) {
    out.u8(heartbeat_mark);
    out.varint(to.value);
    out.u64(round);
    out.u8(kind);
    out.bytes(content);
  });
  SharedBytes evidence =
      seals ? parts_.links.greeter().seal(to, body).value_or(SharedBytes{}) : SharedBytes{};
  parts_.links.send(to, {.body = std::move(body), .evidence = std::move(evidence)});
}

void PeerQueries::run_controls() {
  for (const auto& [from, round, words] : std::exchange(controls_, {})) {
    CommandReply::Array answer{answerer_(words)};
    if (is_fence(words) && number_in(answer[0]) > 0)
      log_warning(facts_.node, "closed the client connections from before a missed CLIENT KILL");
    skip_stopped(words).for_each(
        [&](PrincipalId peer) { answer.push_back(number_reply(peer.value)); });
    if (reachable().contains(from))
      send(from, round, peer_answer, encode_command_reply({std::move(answer)}), true);
  }
  parts_.links.flush();
}

bool PeerQueries::on_frame(PrincipalId from, ByteView frame) {
  Reader in{frame};
  in.u8();
  const std::uint64_t to = in.varint();
  const std::uint64_t number = in.u64();
  const std::uint8_t kind = in.u8();
  if (kind != peer_question && kind != peer_answer) return false;
  const ByteView content = in.bytes();
  if (!in.ok() || to != parts_.self.value || !peers().contains(from)) return true;
  const ByteView body = frame.first(frame.size() - in.remaining());
  const auto is_authentic = [&] { return parts_.links.greeter().verifies(from, body, in.bytes()); };
  if (kind == peer_question) {
    std::optional<Command> question = decode_command(content);
    if (question && is_member_request(question->words)) {
      if (is_authentic()) serve(from, number, std::move(question->words));
    } else if (question && (controls_clients(question->words) || is_fence(question->words))) {
      if (is_authentic()) controls_.push_back({from, number, question->words});
      control_timer_.start_after({});
    } else if (question && reachable().contains(from)) {
      // The driver flushes the links.
      send(from, number, peer_answer, encode_command_reply(answerer_(question->words)), false);
    }
    return true;
  }
  const auto found = rounds_.find(number);
  if (found == rounds_.end() || !found->second.awaited.contains(from)) return true;
  if (found->second.is_request) {
    if (is_authentic()) rounds_.extract(found).mapped().done(content);
    return true;
  }
  Round& round = found->second;
  round.awaited.erase(from);
  // Release 0.3.0 takes every question for CLIENT LIST, so it confirms nothing and cannot be
  // fenced.
  if (round.fenced_at) stopped_.note_fenced(from, *round.fenced_at);
  std::optional<CommandReply> answer = decode_command_reply(content);
  std::span<const CommandReply> items;
  if (answer) items = items_in(*answer);
  if (answer && !round.controls) {
    round.answers.push_back(*std::move(answer));
  } else if (!items.empty() && std::holds_alternative<std::int64_t>(items[0].value) &&
             is_authentic()) {
    round.answers.push_back(items[0]);
    round.unconfirmed.erase(from);
    for (const PrincipalId peer : round.stopped.members()) {
      if (!std::ranges::contains(items.subspan(1), number_reply(peer.value)))
        round.stopped.erase(peer);
    }
  }
  if (round.is_over(SteadyClock::now())) finish(number);
  return true;
}

void PeerQueries::finish(std::uint64_t round) {
  Round ended = std::move(rounds_.extract(round).mapped());
  if (ended.is_request) return ended.done(std::nullopt);
  if (!ended.unconfirmed.empty() && !facts_.like_valkey) {
    // Until no node runs release 0.3.0, the commands promise only what they did there.
    const bool is_upgrading = is_known_below(valkey::cluster_version);
    ended.unconfirmed -= is_upgrading ? peers() : ended.stopped & skip_stopped(ended.question);
  }
  ended.unconfirmed.for_each([&](PrincipalId peer) {
    ended.answers.push_back(unconfirmed_by(parts_.tables.deployment.principals[peer.value].name));
  });
  ended.done(encode_result({CallResultKind::Ok, encode_command_reply({std::move(ended.answers)})}));
}

void PeerQueries::on_timer() {
  const SteadyClock::time_point now = SteadyClock::now();
  for (auto next = rounds_.begin(); next != rounds_.end();) {
    auto& [number, round] = *next++;
    if (now < round.links_deadline) ask_linked(number, round);
    if (round.is_over(now)) finish(number);
  }
  if (!stopped_.empty()) fence_returned();
  if (!rounds_.empty() || !stopped_.empty()) timer_.start_after(peer_deadline_interval);
}

}  // namespace parley::resp
