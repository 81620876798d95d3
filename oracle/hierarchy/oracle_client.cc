// SPDX-License-Identifier: Apache-2.0
#include "oracle/hierarchy/oracle_client.h"

#include <algorithm>
#include <utility>

#include "core/api/call.h"
#include "oracle/hierarchy/shape_flags.h"

namespace parley {
namespace {

constexpr int questions_per_lease = 3;

bool is_suspicion(const MapChange& change) {
  return change.kind == MapChangeKind::Suspect;
}

}  // namespace

OracleClient::OracleClient(const OracleOptions& options)
    : options_(options),
      beats_between_(static_cast<std::uint32_t>(std::clamp<std::int64_t>(
          options.lease / questions_per_lease / std::max(options.heartbeat, Duration{1}), 1,
          UINT32_MAX))) {}

void OracleClient::begin(Effects& effects) {
  life_ = 0;
  part_.clear();
  reports_.clear();
  closes_ = false;
  hurry(effects);
}

void OracleClient::allow_growth() {
  options_.shape.capabilities |= oracle::capability_grows;
}

void OracleClient::join(std::uint64_t previous_life, Effects& effects) {
  MapChange own{.kind = MapChangeKind::Join, .component = options_.self, .life = previous_life + 1};
  if (oracle::stalls(options_.shape) && stored_life_ >= previous_life) {
    own.epoch = oracle::store_is_intact;
    stored_life_ = own.life;
  }
  enter(own, effects);
}

void OracleClient::enter(const MapChange& own, Effects& effects) {
  life_ = own.life;
  reports_.assign(1, own);
  hurry(effects);
}

void OracleClient::leave(Effects& effects) {
  leaves_ = true;
  reports_.assign(1, {.kind = MapChangeKind::Leave, .component = options_.self, .life = life_});
  closes_ = true;
  ask(effects);
}

void OracleClient::beat(Effects& effects) {
  const bool is_due = ++beats_ >= beats_between_;
  // Nobody waits for a promotion, but whoever leads next should know of it.
  closes_ = closes_ || (is_due && !reports_.empty());
  // An answer that did not come by now is lost.
  if (is_due || (hurries_ && !is_asking_)) ask(effects);
}

void OracleClient::report(const MapChange& change) {
  if (std::find(reports_.begin(), reports_.end(), change) != reports_.end()) return;
  if (reports_.size() == detail::map_changes_max) return;  // It is suspected again.
  reports_.push_back(change);
  // The others go on at once; promotions can wait for the next map.
  if (!is_suspicion(change)) return;
  closes_ = true;
  hurries_ = true;
}

void OracleClient::hurry(Effects& effects) {
  hurries_ = true;
  if (!is_asking_) ask(effects);
}

void OracleClient::ask(Effects& effects) {
  is_asking_ = true;
  hurries_ = false;
  beats_ = 0;
  may_extend_ = true;
  effects.push_back(SetTimer{options_.timers[1u - held_], options_.lease, options_.lease});
  const OracleCall call{.instance = options_.instance,
                        .shape = options_.shape,
                        .self = options_.self,
                        .changes = reports_,
                        .closes = closes_ ? map_ : 0};
  const Duration patience =
      std::clamp(options_.lease / questions_per_lease, call_timeout_min, call_timeout_max);
  // Every call may come any number of times.
  effects.push_back(Local{
      options_.port, RequestId{options_.requests_from + ++questions_},
      SharedBytes{encode_call(
          {.mode = CallMode::AtLeastOnce, .timeout = patience, .method = encode_oracle(call)})}});
}

OracleClient::News OracleClient::on_answer(RequestId request, ByteView bytes, Effects& effects) {
  const bool is_latest = request.value == options_.requests_from + questions_;
  if (!is_latest || !is_asking_) return News::None;
  is_asking_ = false;
  const auto result = decode_result(bytes);
  const bool is_told = result && result->kind == CallResultKind::Ok;
  const auto answer = is_told ? decode_oracle_answer(result->value) : std::nullopt;
  hurries_ = hurries_ || !answer;
  if (!answer) return News::None;
  if (answer->map < map_) return News::Forgot;
  map_ = answer->map;
  misfit_ = answer->misfit;
  if (leaves_) {
    // The Oracle may retain the component although it has applied the change.
    const bool is_there =
        (!answer->part.empty() && !oracle::stalls(options_.shape)) || answer->changes_wait;
    if (!is_there || misfit_ != Misfit::None) return News::Left;
    // Others closed the map that it wanted to close.
    ask(effects);
    return News::None;
  }
  if (life_ == 0) {
    join(answer->life, effects);
    return News::None;
  }
  if (misfit_ != Misfit::None) {
    // Others came together while it was taken for dead.
    if (!part_.empty()) return News::Removed;
    // Its own life before may be the last that keeps the hierarchy as it is.
    closes_ = answer->changes_wait;
    hurries_ = closes_;
    return News::NotAdmitted;
  }
  extend_lease(effects);
  return take(*answer);
}

OracleClient::News OracleClient::take(const OracleAnswer& answer) {
  if (answer.part.empty() && !part_.empty()) return News::Removed;
  if (answer.life < life_ || (answer.part.empty() && answer.changes_wait)) {
    // Its own join may wait for a map. Whoever comes with it had the time since the question.
    closes_ = true;
    hurries_ = true;
    if (part_.empty()) return News::None;
    part_ = answer.part;  // Until then it is what it was, with whoever is there now.
    return News::Part;
  }
  if (answer.part.empty()) return News::Removed;
  part_ = answer.part;
  std::erase_if(reports_, [&](const MapChange& change) { return is_settled(change); });
  if (oracle::stalls(options_.shape)) {
    stored_life_ = life_;
    // A suspicion that had no effect was of the retained member, and must not exclude it later.
    if (!hurries_ && !answer.changes_wait) std::erase_if(reports_, is_suspicion);
  }
  closes_ = std::any_of(reports_.begin(), reports_.end(), is_suspicion);
  hurries_ = hurries_ || closes_;
  return News::Part;
}

/// Effect: the lease is that of the question which was answered, unless it is too old.
void OracleClient::extend_lease(Effects& effects) {
  if (!std::exchange(may_extend_, false)) return;
  if (has_lease_) effects.push_back(CancelTimer{options_.timers[held_]});
  held_ = static_cast<std::uint8_t>(1 - held_);
  has_lease_ = true;
}

bool OracleClient::on_timer(TimerId timer) {
  if (timer == options_.timers[held_]) {
    // Whom it suspected may only have been the first to miss the Oracle.
    std::erase_if(reports_, is_suspicion);
    return std::exchange(has_lease_, false);
  }
  if (timer == options_.timers[1u - held_]) may_extend_ = false;
  return false;
}

/// Whether the part shows the change, or makes it one of an earlier epoch.
bool OracleClient::is_settled(const MapChange& change) const {
  if (change.kind == MapChangeKind::Join || change.kind == MapChangeKind::Lead) return true;
  const auto entity = std::find_if(part_.begin(), part_.end(), [&](const SharedEntity& one) {
    return one->id == change.entity;
  });
  if (entity == part_.end() || (*entity)->epoch != change.epoch) return true;
  const std::vector<EntityMember>& members = (*entity)->members;
  return change.kind == MapChangeKind::Promote &&
         std::any_of(members.begin(), members.end(), [&](const EntityMember& member) {
           return member.id == change.member && member.full;
         });
}

void OracleClient::encode(StateWriter& out) const {
  out.varint(life_);
  out.varint(map_);
  if (oracle::stalls(options_.shape)) out.varint(stored_life_);
  out.varint(part_.size());
  for (const SharedEntity& entity : part_) detail::write_entity(out, *entity);
  out.varint(reports_.size());
  for (const MapChange& change : reports_) detail::write_change(out, change);
  for (const std::uint64_t number : {questions_, std::uint64_t{beats_}, std::uint64_t{held_},
                                     static_cast<std::uint64_t>(misfit_)}) {
    out.varint(number);
  }
  for (const bool flag : {closes_, leaves_, is_asking_, hurries_, has_lease_, may_extend_}) {
    out.flag(flag);
  }
}

}  // namespace parley
