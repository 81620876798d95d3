// SPDX-License-Identifier: Apache-2.0
#include "apps/service/transfer/state_capture.h"

#include "apps/service/comparison/state_comparison.h"
#include "apps/service/encoded_call.h"
#include "apps/service/partitions/partition_pages.h"
#include "apps/service/partitions/partition_upkeep.h"
#include "apps/service/transfer/branch_call.h"
#include "core/objects/engine.h"

namespace parley {
namespace {

constexpr Duration capture_retry_pause = 100ms;
/// From the start of a capture: until when a mark is tried again, and until the replica must have
/// applied it.
constexpr Duration capture_retry_time = 2s;
constexpr Duration capture_time_max = 8s;

}  // namespace

StateCapture::StateCapture(ObjectService& objects, InstanceId object)
    : objects_(objects),
      object_(object),
      supervisor_(*objects.supervisor_of(object)),
      marks_(supervisor_.engine().marks()),
      marks_owner_(supervisor_.engine().marks_owner()),
      began_(objects.driver().now()) {
  if (marks_ == nullptr) {
    merge_partitions();
  } else if (objects.needs_confirmation(object)) {
    await_confirmation();
  }
}

StateCapture::~StateCapture() {
  // The marks are gone if the instance has stopped.
  if (turn_ == nullptr || objects_.supervisor_of(object_) != &supervisor_) return;
  marks_->awaited = 0;
  marks_->exported.reset();
}

const SessionObject& StateCapture::state() const {
  return dynamic_cast<const SessionObject&>(supplied_ != nullptr ? *supplied_->state
                                                                 : *marks_->exported);
}

StateCapture::Progress StateCapture::poll() {
  if (supplied_ != nullptr) return supplied_->progress;
  const bool fetches = supervisor_.is_byzantine();
  if (fetches ? !supervisor_.engine().takes_calls() : !objects_.follows_log(object_))
    return Progress::NoReplica;
  const Duration now = objects_.driver().now();
  if (turn_ == nullptr) {
    turn_ = supervisor_.take_capture_turn();
    if (turn_ == nullptr) return Progress::Waiting;
    began_ = now;
  }
  if (*mark_ == Mark::Committed) {
    // Until the replica has decided the mark, the copy may be of a speculative state.
    if (marks_->exported != nullptr && (fetches || marks_->awaited == 0)) return Progress::Captured;
    if (now - began_ >= capture_time_max) return Progress::Lagging;
  }
  if (*mark_ == Mark::Failed && now >= retry_at_) {
    if (now - began_ >= capture_retry_time) return Progress::NoQuorum;
    retry_at_ = now + capture_retry_pause;
    log_mark();
  }
  return Progress::Waiting;
}

void StateCapture::merge_partitions() {
  const PartitionUpkeep& partitions = *supervisor_.partitions();
  const std::shared_ptr<SessionObject> state = partitions.initial().reporting_to({});
  supplied_ = std::make_shared<Supplied>(Supplied{state});
  if (!objects_.driver().membership(object_)->members.contains(objects_.self())) {
    supplied_->progress = Progress::NoReplica;
    return;
  }
  const auto take = [&partitions, state, weak = std::weak_ptr{supplied_}](const auto& page) {
    const std::shared_ptr<Supplied> merged = weak.lock();
    if (merged == nullptr) return false;
    if (!page || !partitions.rules().merge(page->states, *state)) {
      merged->progress = page ? Progress::NoReplica : Progress::NoQuorum;
    } else if (page->next.empty()) {
      merged->progress = Progress::Captured;
    }
    return merged->progress == Progress::Waiting;
  };
  read_partition_pages(objects_.driver(), object_, take);
}

void StateCapture::await_confirmation() {
  supplied_ = std::make_shared<Supplied>();
  StateComparison* const comparison = supervisor_.comparison();
  if (comparison == nullptr || !comparison->can_verify()) {
    supplied_->progress = Progress::NoReplica;
    return;
  }
  comparison->copy_confirmed([supplied = supplied_](std::shared_ptr<const Object> state) {
    supplied->progress = state != nullptr ? Progress::Captured : Progress::Unconfirmed;
    supplied->state = std::move(state);
  });
}

void StateCapture::log_mark() {
  const std::uint64_t id = objects_.driver().draw_number() | export_mark_bit;
  marks_->awaited = id;
  marks_->exported.reset();
  *mark_ = Mark::InFlight;
  if (supervisor_.is_byzantine()) {
    // Fetching a large state takes longer than the engine waits for a mark.
    return call_on_branch(objects_, object_, mark_method(id),
                          [mark = mark_](const ServiceAnswer& answer) {
                            *mark = successful_outcome(answer) ? Mark::Committed : Mark::Failed;
                          });
  }
  objects_.driver().request(
      object_, port_engine_mark, written([&](Writer& out) { out.u64(id); }), capture_time_max,
      [mark = mark_](const std::optional<SharedBytes>& answer) {
        const bool is_ok = answer && resp::value_if(CallResultKind::Ok, answer->view());
        *mark = is_ok ? Mark::Committed : Mark::Failed;
      });
}

}  // namespace parley
