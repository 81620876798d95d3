// SPDX-License-Identifier: Apache-2.0
#include "apps/service/cancelled_handovers.h"

#include "apps/service/encoded_call.h"
#include "apps/service/object_service.h"
#include "core/objects/engine.h"

namespace parley {

void CancelledHandovers::tell_sources(const std::map<InstanceId, InstanceId>& cancelled) {
  for (const auto& [source, successor] : cancelled) {
    const ObjectEntry* const entry = service_.tables().deployment.object(source);
    if (entry == nullptr || !entry->callers().contains(service_.self())) continue;
    const Source& known = sources_[source];
    // Reading first keeps every later start of the node from adding an entry to the log.
    if (!known.is_calling && known.knows_through < successor)
      call(source, successor, HandoverStep::Inspect);
  }
}

void CancelledHandovers::call(InstanceId source, InstanceId successor, HandoverStep step) {
  constexpr Duration timeout = 2s;
  ServiceDriver& driver = service_.driver();
  if (service_.supervisor_of(source) == nullptr || driver.suspension(source) != nullptr) return;
  const Bytes method = encode_handover_method(
      {step, successor, static_cast<std::uint64_t>(CancelReason::Requested)});
  const auto take = [this, source, successor, step](const std::optional<SharedBytes>& answer) {
    const auto value = answer ? resp::value_if(CallResultKind::Ok, answer->view()) : std::nullopt;
    const std::optional<HandoverResult> result =
        value ? decode_handover_result(*value) : std::nullopt;
    sources_[source].is_calling = false;
    if (!result) return;
    // A source that has not even begun must be told too, because a delayed mover could still begin.
    const HandoverStatus& status = result->status;
    if (status.successor > successor ||
        (status.successor == successor && status.stage == HandoverStage::Serving)) {
      sources_[source].knows_through = successor;
    } else if (step == HandoverStep::Inspect) {
      call(source, successor, HandoverStep::Cancel);
    }
  };
  sources_[source].is_calling = true;
  driver.request(source, port_engine_unwrapped,
                 resp::encode_call_of_parts(true, timeout, method, {}), 2 * timeout, take);
}

}  // namespace parley
