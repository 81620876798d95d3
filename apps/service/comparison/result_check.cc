// SPDX-License-Identifier: Apache-2.0
#include "apps/service/comparison/result_check.h"

#include <algorithm>
#include <utility>

#include "apps/service/encoded_call.h"
#include "core/api/event_source.h"
#include "core/base/limits.h"
#include "core/objects/engine.h"

namespace parley {
namespace {

constexpr Duration vote_retry_interval = 100ms;
/// A result that comes at the end of its call's time still waits this long for the votes.
constexpr Duration vote_wait_min = 500ms;
/// How long a replica keeps a question or a vote about a call that it has not applied yet.
constexpr Duration poll_lifetime = 5s;
/// It fits into a frame. What is left out is asked again.
constexpr std::size_t vote_message_size_max = std::size_t{256} << 10;

SharedBytes unconfirmed_result() {
  return SharedBytes{encode_result(
      {CallResultKind::Unknown,
       to_bytes("the replicas run different builds, and no majority confirmed the result")})};
}

}  // namespace

bool can_check_results(const Tables& tables, const ObjectEntry& object) {
  const std::uint64_t guarantees = tables.backend_guarantees(object);
  const Plugin* const type = tables.plugins_of(object).find(PARLEY_KIND_OBJECT, object.object.name);
  const auto* const initial =
      dynamic_cast<const SessionObject*>(tables.initial_state(object.instance));
  const bool has_events =
      initial != nullptr && dynamic_cast<const EventSource*>(&initial->inner()) != nullptr;
  return type != nullptr && !type->build.empty() && (guarantees & PARLEY_GUARANTEE_LOG) != 0 &&
         (guarantees & PARLEY_GUARANTEE_PARTITIONS) == 0 && !object.is_byzantine() && !has_events;
}

/// It is told in the middle of a step, so it leaves all else to the next turn.
class ResultCheck::Listener final : public ResultListener {
 public:
  explicit Listener(ResultCheck& check) : check_(check) {}

  void on_apply(ByteView method, ByteView result) override { check_.own_.on_apply(method, result); }
  void on_commit(ByteView method) override {
    const std::optional<CallName> call = check_.own_.on_commit(method);
    if (call && check_.polls_.contains(*call)) check_.touch(*call);
  }

 private:
  ResultCheck& check_;
};

ResultCheck::ResultCheck(ServiceDriver& driver, const InstanceRoute& route, PrincipalId self,
                         StateMarks& marks)
    : driver_(driver),
      route_(route),
      self_(self),
      listener_(std::make_shared<Listener>(*this)),
      turn_(driver.make_timer([this] { on_turn(); })),
      retry_(driver.make_timer([this] { on_retry(); })) {
  // It always listens, because a peer may know of another build before this node does.
  marks.results = listener_;
}

void ResultCheck::request(ByteView call, Duration timeout, ServiceDriver::Answer answer) {
  if (!is_active()) {
    auto pass = [this, done = std::move(answer)](std::optional<SharedBytes> result) {
      // The node has met the other build meanwhile, and may have the result from it.
      if (result && is_active() && resp::value_if(CallResultKind::Ok, result->view()))
        result = unconfirmed_result();
      done(std::move(result));
    };
    return driver_.request(route_.id, port_call, call, timeout, std::move(pass));
  }
  const resp::CallParts parts = resp::parts_of_call(call);
  std::optional<ClientCallId> id;
  if (parts.has_id) id = decode_call(call).value_or(Call{}).id;
  driver_.request(route_.id, id ? port_call : port_engine_named, call, timeout,
                  [this, id, deadline = driver_.now() + parts.timeout,
                   done = std::move(answer)](const std::optional<SharedBytes>& result) {
                    if (!result) return done(result);
                    on_result(*result, id, deadline, done);
                  });
}

void ResultCheck::on_result(const SharedBytes& result, const std::optional<ClientCallId>& id,
                            Duration deadline, ServiceDriver::Answer answer) {
  Reader in{result};
  if (in.u8() != static_cast<std::uint8_t>(CallResultKind::Ok) || !in.ok()) return answer(result);
  const SessionCall named = id ? SessionCall{} : SessionCall{in.varint(), in.varint()};
  const ByteView value = in.bytes();
  PARLEY_ASSERT(in.finished() && "the engine answers with a CallResult");
  const CallName call = id ? name_of_call(*id, value) : name_of_call(named);
  const auto write_kind = [](Writer& out) {
    out.u8(static_cast<std::uint8_t>(CallResultKind::Ok));
  };
  Poll& poll = open(call);
  poll.held.push_back({written_before(value, write_kind), fingerprint(value),
                       std::max(deadline, driver_.now() + vote_wait_min), std::move(answer)});
  poll.ends_at = std::max(poll.ends_at, poll.held.back().deadline);
  poll.askers.insert(self_);
  has_new_results_ = true;
  ask(call, members());
  touch(call);
}

void ResultCheck::receive(PrincipalId peer, ByteView message) {
  Reader in{message};
  const Epoch epoch{in.varint()};
  const PrincipalSet theirs = in.principals(limits::principals_count_max);
  if (!in.ok() || !route_.hosts.contains(peer)) return;
  if (epoch > membership_.epoch && !theirs.empty()) membership_ = {epoch, theirs};
  while (in.remaining() > 0) {
    const CallName call = in.u64();
    const bool is_vote = in.flag();
    const std::uint64_t digest = is_vote ? in.u64() : 0;
    if (!in.ok()) break;
    if (is_vote) {
      on_vote(peer, call, digest);
    } else {
      on_question(peer, call);
    }
  }
  request_turn();
}

void ResultCheck::on_question(PrincipalId peer, CallName call) {
  if (const std::optional<std::uint64_t> digest = own_.digest_of(call))
    return vote(call, *digest, {peer});
  if (polls_.size() < CallResults::calls_max || polls_.contains(call))
    open(call).askers.insert(peer);
}

void ResultCheck::on_vote(PrincipalId peer, CallName call, std::uint64_t digest) {
  // A vote for this replica's own result cannot put it in the minority.
  const bool may_matter = own_.digest_of(call) != digest && members().contains(self_) &&
                          polls_.size() < CallResults::calls_max;
  if (!may_matter && !polls_.contains(call)) return;
  open(call).votes[peer] = digest;
  touch(call);
}

ResultCheck::Poll& ResultCheck::open(CallName call) {
  if (polls_.empty()) retry_->start_after(vote_retry_interval);
  return polls_.try_emplace(call, Poll{driver_.now() + poll_lifetime}).first->second;
}

void ResultCheck::touch(CallName call) {
  touched_.insert(call);
  request_turn();
}

void ResultCheck::request_turn() {
  if (!std::exchange(is_turn_due_, true)) turn_->start_after({});
}

/// One turn serves all that has arrived together, so that a peer gets one message for it.
void ResultCheck::on_turn() {
  is_turn_due_ = false;
  for (const CallName call : std::exchange(touched_, {})) {
    const auto found = polls_.find(call);
    if (found != polls_.end() && count(call, found->second)) polls_.erase(found);
  }
  spread_commit();
  for (const auto& [peer, entries] : std::exchange(outbox_, {})) {
    Bytes message;
    Writer out{message};
    out.varint(membership_.epoch.value);
    out.principals(membership_.members);
    out.raw(entries);
    if (peers_ != nullptr) peers_->send(peer, route_.id, message);
  }
}

void ResultCheck::on_retry() {
  const Duration now = driver_.now();
  for (auto each = polls_.begin(); each != polls_.end();) {
    Poll& poll = each->second;
    const auto is_late = [now](const HeldResult& held) { return held.deadline <= now; };
    if (std::ranges::all_of(poll.held, is_late)) release(poll, std::nullopt);
    // All hosts are asked, because this node may not know who the members are now.
    if (!poll.held.empty()) {
      ask(each->first, route_.hosts);
      touch(each->first);
    }
    const bool has_ended = poll.ends_at <= now;
    was_disputed_ = was_disputed_ || (has_ended && poll.is_split);
    each = has_ended ? polls_.erase(each) : std::next(each);
  }
  if (!polls_.empty()) retry_->start_after(vote_retry_interval);
}

/// Returns whether the poll has ended.
bool ResultCheck::count(CallName call, Poll& poll) {
  const PrincipalSet voters = members();
  const std::optional<std::uint64_t> own = own_.digest_of(call);
  if (own) {
    poll.votes[self_] = *own;
    if (!poll.askers.empty()) vote(call, *own, std::exchange(poll.askers, {}));
  }
  std::map<std::uint64_t, std::size_t> tally;
  for (const auto& [node, digest] : poll.votes) {
    if (voters.contains(node)) ++tally[digest];
  }
  const auto agreed = std::ranges::find_if(
      tally, [&](const auto& each) { return each.second >= majority(voters.size()); });
  poll.is_split = agreed == tally.end() && tally.size() > 1;
  if (agreed == tally.end()) return own && poll.held.empty() && !poll.is_split;
  is_outvoted_ = is_outvoted_ || (own && *own != agreed->first);
  release(poll, agreed->first);
  return own || !voters.contains(self_);
}

/// The callers are answered from tasks of their own, because they may make further calls.
void ResultCheck::release(Poll& poll, std::optional<std::uint64_t> agreed) {
  for (HeldResult& held : std::exchange(poll.held, {})) {
    driver_.post(
        [answer = std::move(held.answer),
         result = agreed == held.digest ? held.result : unconfirmed_result()] { answer(result); });
  }
}

void ResultCheck::ask(CallName call, const PrincipalSet& nodes) {
  (nodes - PrincipalSet{self_}).for_each([&](PrincipalId peer) {
    if (outbox_[peer].size() > vote_message_size_max) return;
    Writer out{outbox_[peer]};
    out.u64(call);
    out.flag(false);
  });
}

void ResultCheck::vote(CallName call, std::uint64_t digest, const PrincipalSet& askers) {
  ((members() | askers) - PrincipalSet{self_}).for_each([&](PrincipalId peer) {
    if (outbox_[peer].size() > vote_message_size_max) return;
    Writer out{outbox_[peer]};
    out.u64(call);
    out.flag(true);
    out.u64(digest);
  });
}

/// Followers learn of a commit with the next entry, or else only with the next heartbeat. So this
/// logs a mark that no node awaits, and that changes nothing.
void ResultCheck::spread_commit() {
  if (is_spreading_ || !std::exchange(has_new_results_, false)) return;
  if (driver_.machine(route_.id) == nullptr) return;
  is_spreading_ = true;
  driver_.request(route_.id, port_engine_mark,
                  written([](Writer& out) { out.u64(export_mark_bit); }), vote_wait_min,
                  [this](const std::optional<SharedBytes>&) {
                    is_spreading_ = false;
                    request_turn();
                  });
}

const PrincipalSet& ResultCheck::members() {
  const SharedMembership known = driver_.membership(route_.id);
  if (known != nullptr && known->epoch >= membership_.epoch)
    membership_ = {known->epoch, known->members};
  return membership_.members;
}

}  // namespace parley
