// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/conformance/machine_network.h"

#include <algorithm>
#include <utility>

#include "apps/lab/conformance/effect_text.h"
#include "core/base/overloaded.h"

namespace parley {
namespace {

constexpr InstanceId instance{1};

SharedMembership first_members(std::uint32_t count) {
  auto membership = std::make_shared<Membership>();
  membership->epoch = Epoch{1};
  for (std::uint32_t i = 0; i < count; ++i) {
    membership->members.insert(PrincipalId{i});
    membership->order.push_back(PrincipalId{i});
  }
  return membership;
}

constexpr auto of_no_time = [](const auto& timer) { return timer.second.is_of_no_time; };

std::string describe_arrival(const MachineNetwork::Message& message) {
  return describe_input(message.to, Deliver{message.from, message.type, message.record});
}

}  // namespace

MachineNetwork::MachineNetwork(MakeMember make, std::uint32_t members_count, const std::string& run)
    : make_(std::move(make)),
      membership_(first_members(members_count)),
      members_(members_count),
      steps_((run.empty() ? "" : run + ": ") + std::to_string(members_count) +
             " members start with the default settings and empty disks") {
  is_within_step_ = true;
  for (std::uint32_t i = 0; i < members_count; ++i) restart(PrincipalId{i});
  is_within_step_ = false;
}

void MachineNetwork::submit(PrincipalId member, RequestId request, PortId port, ByteView value) {
  log_step([member, request, port, bytes = SharedBytes{value}] {
    return describe_input(member, Submit{request, port, bytes});
  });
  step(member, Submit{request, port, value});
}

void MachineNetwork::inject(PrincipalId from, PrincipalId to, StatementType type, ByteView record) {
  if (!up(to)) return;
  log_step([message = Message{from, to, type, SharedBytes{record}}] {
    return describe_arrival(message);
  });
  step(to, Deliver{from, type, record});
}

MachineNetwork::Message MachineNetwork::take(std::size_t index) {
  Message message = std::move(messages_[index]);
  messages_.erase(messages_.begin() + static_cast<std::ptrdiff_t>(index));
  return message;
}

void MachineNetwork::lose(std::size_t index) {
  log_step([message = take(index)] {
    return "a message of type " + std::to_string(message.type.value) + " from " +
           member_text(message.from) + " to " + member_text(message.to) + " is lost";
  });
}

void MachineNetwork::deliver(std::size_t index, bool keep) {
  const Message message = keep ? messages_[index] : take(index);
  if (!up(message.to)) return;
  log_step([message] { return describe_arrival(message); });
  step(message.to, message.evidence.deliver(message.from, message.type, message.record));
  if (message.acknowledges.value != 0) {
    acknowledged(message.from, message.acknowledges, message.to);
  }
}

void MachineNetwork::deliver_all(std::size_t limit) {
  fire_timers_of_no_time();
  if (messages_.empty()) return;
  log_step([] { return "messages arrive in order until none is in flight"; });
  const bool was_within_step = std::exchange(is_within_step_, true);
  for (; !messages_.empty() && limit > 0; --limit) {
    deliver(0);
    fire_timers_of_no_time();
  }
  is_within_step_ = was_within_step;
}

void MachineNetwork::fire_timers_of_no_time() {
  for (std::uint32_t i = 0; i < size(); ++i) {
    const auto& timers = members_[i].timers;
    if (std::any_of(timers.begin(), timers.end(), of_no_time)) fire_timer(PrincipalId{i});
  }
}

void MachineNetwork::repeat_publications(PrincipalId member) {
  if (member_at(member).publications.empty()) return;
  log_step([member] { return "the publications of " + member_text(member) + " are sent again"; });
  for (const auto& [id, publication] : member_at(member).publications) {
    send_publication(member, publication);
  }
}

void MachineNetwork::crash(PrincipalId id) {
  log_step([id] { return member_text(id) + " crashes"; });
  Member& member = member_at(id);
  member.machine = nullptr;
  member.timers.clear();
  member.decided.clear();
  std::erase_if(member.publications, [](const auto& entry) { return !entry.second.durable; });
}

void MachineNetwork::restart(PrincipalId id) {
  log_step([id] { return member_text(id) + " restarts from its disk"; });
  Member& member = member_at(id);
  member.machine = make_(id);
  const std::map<InstanceId, Recovered> recovered = member.disk.recover();
  const auto found = recovered.find(instance);
  const Recovered nothing;
  step(id, Start{id, membership_, found == recovered.end() ? nothing : found->second});
}

void MachineNetwork::restart_all() {
  for (std::uint32_t i = 0; i < size(); ++i) crash(PrincipalId{i});
  for (std::uint32_t i = 0; i < size(); ++i) restart(PrincipalId{i});
}

void MachineNetwork::fire(PrincipalId id, TimerId timer) {
  if (member_at(id).timers.erase(timer) == 0) return;
  log_step([id, timer] { return describe_input(id, TimerFired{timer}); });
  step(id, TimerFired{timer});
}

bool MachineNetwork::fire_timer(PrincipalId id) {
  const Member& member = member_at(id);
  if (member.timers.empty()) return false;
  // One of no time is always the first.
  const auto due = std::find_if(member.timers.begin(), member.timers.end(), of_no_time);
  fire(id, (due == member.timers.end() ? member.timers.begin() : due)->first);
  return true;
}

void MachineNetwork::fire_all_timers(PrincipalId id) {
  const std::map<TimerId, Timer> running = member_at(id).timers;
  for (const auto& each : running) fire(id, each.first);
}

bool MachineNetwork::has_timers() const {
  return std::ranges::any_of(members_, [](const Member& each) { return !each.timers.empty(); });
}

bool MachineNetwork::wait_until(const std::function<bool()>& done, Duration limit,
                                const Delivery& delivery) {
  constexpr Duration repeat_interval = 100ms;
  constexpr std::uint32_t timers_max = 100'000;  // Timers of no time would never reach the limit.
  if (done()) return true;
  log_step([limit] {
    return "up to " + std::to_string(limit / 1ms) + " ms pass, with their timers and messages";
  });
  const bool was_within_step = std::exchange(is_within_step_, true);
  const Duration until = now_ + limit;
  Duration repeat_at = now_;
  for (std::uint32_t fired = 0; fired < timers_max; ++fired) {
    if (now_ >= repeat_at) {
      for (PrincipalId id{0}; id.value < size(); ++id.value) {
        if (up(id)) repeat_publications(id);
      }
      repeat_at = now_ + repeat_interval;
    }
    delivery(*this);
    if (done() || !fire_next_timer(until)) break;
  }
  is_within_step_ = was_within_step;
  return done();
}

/// Moves the clock to `until` and returns false if no timer is due by then.
bool MachineNetwork::fire_next_timer(Duration until) {
  std::optional<std::pair<PrincipalId, TimerId>> next;
  Duration due = until;
  for (PrincipalId id{0}; id.value < size(); ++id.value) {
    for (const auto& [timer, running] : member_at(id).timers) {
      if (running.due >= due) continue;
      next = {id, timer};
      due = running.due;
    }
  }
  now_ = due;
  if (next) fire(next->first, next->second);
  return next.has_value();
}

void MachineNetwork::set_timer(Member& member, const SetTimer& timer) {
  // Another rule rejects an inverted range. The upper limit prevents an overflow.
  const Duration least = std::clamp<Duration>(timer.min, 0s, std::chrono::hours{24});
  const Duration most = std::clamp<Duration>(timer.max, least, std::chrono::hours{24});
  const Duration delay{delays_.between(least.count(), most.count())};
  member.timers.insert_or_assign(timer.timer, Timer{timer.max == Duration{0}, now_ + delay});
}

void MachineNetwork::step(PrincipalId id, const Input& input) {
  effects_.clear();
  member_at(id).machine->step(input, effects_);
  // The choices differ; which they are does not matter here.
  const auto is_draw = [](const Effect& effect) { return std::holds_alternative<Draw>(effect); };
  for (auto draw = std::find_if(effects_.begin(), effects_.end(), is_draw); draw != effects_.end();
       draw = std::find_if(effects_.begin(), effects_.end(), is_draw)) {
    const std::uint64_t bound = std::get<Draw>(*draw).bound;
    effects_.erase(draw);
    member_at(id).machine->step(Drawn{++draws_ % bound}, effects_);
  }
  persist(member_at(id), effects_);
  perform(id, effects_);
}

void MachineNetwork::persist(Member& member, const Effects& effects) {
  std::vector<StoreChange> changes;
  for (const Effect& effect : effects) {
    if (const auto* change = std::get_if<Persist>(&effect)) changes.push_back({instance, *change});
  }
  if (changes.empty()) return;
  member.disk.append(changes);
  member.disk.sync(member.disk.appended());
}

void MachineNetwork::perform(PrincipalId id, const Effects& effects) {
  Member& member = member_at(id);
  for (const Effect& effect : effects) {
    std::visit(overloaded{
                   [&](const Publish& publication) { publish(id, publication); },
                   [&](const Progress& progress) { member.publications.erase(progress.id); },
                   [&](const Send& send) {
                     messages_.push_back({id, send.to, send.type, send.record, {}});
                   },
                   [&](const SetTimer& timer) { set_timer(member, timer); },
                   [&](const CancelTimer& timer) { member.timers.erase(timer.timer); },
                   [&](const Decide& decision) { decide(id, decision); },
                   [&](const Reply& reply) {
                     steps_.add([id, reply] {
                       return member_text(id) + " answers call " +
                              std::to_string(reply.request.value) + ": " +
                              describe_outcome(decode_outcome(reply.value));
                     });
                     replies_.insert_or_assign(reply.request, reply.value);
                   },
                   [](const auto&) {},
               },
               effect);
  }
}

void MachineNetwork::publish(PrincipalId id, const Publish& publication) {
  PrincipalSet verifiers = publication.verifiers;
  verifiers.erase(id);
  if (verifiers.empty()) return;
  member_at(id).owed.insert_or_assign(publication.id, verifiers);
  member_at(id).publications.insert_or_assign(publication.id, publication);
  send_publication(id, publication);
}

void MachineNetwork::send_publication(PrincipalId id, const Publish& publication) {
  const PublicationId acknowledges = publication.until_progress ? PublicationId{} : publication.id;
  member_at(id).owed[publication.id].for_each([&](PrincipalId to) {
    messages_.push_back(
        {id, to, publication.type, publication.record, acknowledges, AssumedEvidence{publication}});
  });
}

void MachineNetwork::acknowledged(PrincipalId publisher, PublicationId publication,
                                  PrincipalId verifier) {
  Member& member = member_at(publisher);
  PrincipalSet& owed = member.owed[publication];
  owed.erase(verifier);
  if (owed.empty()) member.publications.erase(publication);
}

void MachineNetwork::decide(PrincipalId id, const Decide& decision) {
  steps_.add([id, position = decision.position, value = decision.value] {
    return member_text(id) + " decides " + quoted_bytes(value) + " at position " +
           std::to_string(position);
  });
  const auto object = [&](const std::string& problem) {
    if (disagreement_) return;
    disagreement_ = breach(member_text(id) + ", position " + std::to_string(decision.position) +
                           ": " + problem);
  };
  auto& own = member_at(id).decided;
  if (decision.position == 0) object("positions count from 1");
  if (!own.emplace(decision.position, decision.value).second)
    object("decided twice in one incarnation");
  const auto [first, news] = decided_.emplace(decision.position, decision.value);
  if (!news && first->second != decision.value)
    object("another value was decided before, " + quoted_bytes(first->second));
}

}  // namespace parley
