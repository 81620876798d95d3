// SPDX-License-Identifier: Apache-2.0
#include "apps/service/transfer/surviving_state.h"

#include "apps/service/encoded_call.h"
#include "apps/service/handover/handover_object.h"
#include "apps/service/handover/options.h"
#include "apps/service/object_status.h"
#include "core/api/replica_status.h"
#include "core/objects/engine.h"
#include "plugins/kit/object/store_object.h"

namespace parley {
namespace {

constexpr Duration install_call_timeout = 10s;
constexpr Duration install_retry_pause = 100ms;

const HandoverObject* committed_copy(const ServiceDriver& driver, InstanceId instance) {
  const auto* const engine = dynamic_cast<const ObjectEngine*>(driver.machine(instance));
  return engine == nullptr ? nullptr
                           : dynamic_cast<const HandoverObject*>(engine->committed_state());
}

const SalvageableBackend* salvageable(const ServiceDriver& driver, InstanceId instance) {
  return dynamic_cast<const SalvageableBackend*>(backend_in(driver.machine(instance)));
}

}  // namespace

std::optional<SurvivingLog> surviving_log(const ServiceDriver& driver, InstanceId instance) {
  const HandoverObject* const copy = committed_copy(driver, instance);
  const auto* const reporter =
      dynamic_cast<const ReplicaReporter*>(backend_in(driver.machine(instance)));
  if (copy == nullptr || reporter == nullptr) return std::nullopt;
  const SalvageableBackend* const backend = salvageable(driver, instance);
  const std::uint64_t committed = reporter->replica_status().committed;
  const SurvivingLog log{backend == nullptr ? LogTip{0, committed} : backend->log_tip(), committed,
                         backend == nullptr};
  const bool has_taken_over =
      copy->status().was_opened() ||
      (backend != nullptr && handover_stage(*backend->state_at_tip()) < HandoverStage::Receiving);
  return log.tip.index > 0 && has_taken_over ? std::optional{log} : std::nullopt;
}

SurvivingState::SurvivingState(const ServiceDriver& driver, InstanceId instance) {
  const HandoverObject* copy = committed_copy(driver, instance);
  std::unique_ptr<Object> at_tip;
  if (const SalvageableBackend* const backend = salvageable(driver, instance)) {
    at_tip = backend->state_at_tip();
    PARLEY_ASSERT(copy != nullptr);
    HandoverObject::keep_uncommitted(*at_tip, *copy);
    copy = dynamic_cast<const HandoverObject*>(at_tip.get());
  }
  PARLEY_ASSERT(copy != nullptr && copy->status().was_opened());
  state_ = copy->plain_copy();
}

Result<Bytes> SurvivingState::next_part() {
  PARLEY_ASSERT(has_next_);
  Bytes part;
  HandoverObject::write_base_part(*state_, cursor_, HandoverOptions{}.piece_size / 2, part);
  if (part.empty()) {
    return Error{ErrorCode::Configuration,
                 "expected at most 250 MiB in one key, or in an object without parts, found more"};
  }
  cursor_ = to_bytes(Reader{part}.bytes());
  has_next_ = !cursor_.empty();
  return part;
}

StateInstaller::StateInstaller(ServiceDriver& driver, InstanceId instance, ReadPart read_part)
    : driver_(driver),
      instance_(instance),
      read_part_(std::move(read_part)),
      retry_(driver.make_timer([this] { call({HandoverStep::Inspect}); })) {
  retry_->start_after({});
}

void StateInstaller::call(const HandoverMethod& method) {
  const bool opens = method.step == HandoverStep::Open;
  const auto take = [this, opens](const std::optional<SharedBytes>& answer) {
    const auto value = answer ? resp::value_if(CallResultKind::Ok, answer->view()) : std::nullopt;
    const auto result = value ? decode_handover_result(*value) : std::nullopt;
    if (!result || !result->is_accepted) return retry_->start_after(install_retry_pause);
    has_announced_loss_ = has_announced_loss_ || opens;
    on_status(result->status);
  };
  driver_.request(
      instance_, port_engine_unwrapped,
      resp::encode_call_of_parts(true, install_call_timeout, encode_handover_method(method), {}),
      install_call_timeout + 1s, take);
}

void StateInstaller::on_status(const HandoverStatus& status) {
  const HandoverMethod opening{HandoverStep::Open, instance_, open_after_loss};
  const HandoverObject* const copy = committed_copy(driver_, instance_);
  if (status.stage == HandoverStage::Serving && !has_announced_loss_ && copy != nullptr &&
      dynamic_cast<const StoreObject*>(&copy->inner()) != nullptr)
    return call(opening);
  is_open_ = status.was_opened();
  installed_bytes_ = status.state_bytes;
  if (status.stage == HandoverStage::Rejected) problem_ = "the object has rejected the state";
  if (status.stage != HandoverStage::Receiving) return;
  if (status.has_base) return call(opening);
  if (part_number_ != status.part) {
    Result<Bytes> read = read_part_(status.part);
    problem_ = read ? "" : read.error().message;
    if (!read) return retry_->start_after(10 * install_retry_pause);
    part_number_ = status.part;
    part_ = std::move(*read);
    part_fingerprint_ = fingerprint(part_);
  }
  const bool continues =
      status.part_fingerprint == part_fingerprint_ && status.part_offset < part_.size();
  const std::size_t offset = continues ? status.part_offset : 0;
  const std::size_t size = std::min(part_.size() - offset, HandoverOptions{}.piece_size);
  const Bytes piece =
      encode_base_piece({status.part, part_fingerprint_, ByteView{part_}.subspan(offset, size)});
  call({HandoverStep::Install, instance_, offset, part_.size(), piece});
}

}  // namespace parley
