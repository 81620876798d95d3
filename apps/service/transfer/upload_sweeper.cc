// SPDX-License-Identifier: Apache-2.0
#include "apps/service/transfer/upload_sweeper.h"

#include <utility>

#include "apps/service/encoded_call.h"
#include "core/objects/engine.h"

namespace parley {
namespace {

constexpr Duration sweep_retry_pause = 1s;
/// A node that leads this soon after its start takes it that the whole cluster has restarted.
constexpr Duration cluster_restart_time = 10s;

}  // namespace

bool UploadSweeper::Deadline::expires(std::uint64_t have_now, const View& view) {
  if (std::exchange(have, have_now) != have_now) at = view.now + idle_max;
  // A follower that lags behind would see no progress either.
  if (have == 0 || view.now < at || view.follows) return false;
  at = view.now + sweep_retry_pause;
  return true;
}

void UploadSweeper::on_piece(const UploadProgress& progress) {
  served_ = progress;
  recovered_import_ = 0;
}

bool UploadSweeper::is_import_abandoned(const View& view) {
  if (!started_at_) {
    started_at_ = view.now;
    recovered_import_ = view.import.upload;
  }
  if (std::exchange(import_, view.import.upload) != view.import.upload) import_deadline_ = {};
  const bool is_left_over = view.leads && view.import.have > 0 && import_ == recovered_import_ &&
                            view.now - *started_at_ < cluster_restart_time;
  return import_deadline_.expires(view.import.have, view) || is_left_over;
}

std::vector<Bytes> UploadSweeper::review(const View& view) {
  std::vector<Bytes> cancellations;
  if (is_import_abandoned(view))
    cancellations.push_back(replace_state_method(cancelling_piece(view.import)));
  if (view.large == nullptr) return cancellations;
  const auto& uploads = view.large->uploads();
  std::erase_if(methods_, [&](const auto& each) { return !uploads.contains(each.first); });
  for (const auto& [call, upload] : uploads) {
    // The next call drops the pieces of a prepared method, which have no session.
    if (call.session != 0 && methods_[call].expires(upload.have, view)) {
      cancellations.push_back(piece_method({.call = call}));
    }
  }
  return cancellations;
}

void UploadSweeper::poll(ServiceDriver& driver, InstanceId object, PrincipalId self) {
  const auto& engine = dynamic_cast<const ObjectEngine&>(*driver.machine(object));
  const SessionObject* const state = engine.committed_state();
  if (!engine.settings() || !engine.takes_calls() || (state != nullptr && state->is_frozen()))
    return;
  // The client of a Byzantine backend knows only the imports that it serves.
  View view{.now = driver.now(), .import = served_};
  if (!engine.is_byzantine()) {
    const std::optional<PrincipalId> leader = engine.principal_named("leader");
    view.leads = leader == self;
    view.follows = leader ? !view.leads : !driver.membership(object)->members.contains(self);
    view.import = engine.marks()->upload;
    view.large = state == nullptr ? nullptr : &state->large_values();
  }
  for (const Bytes& method : review(view)) {
    // This port logs any method as it is.
    driver.request(object, port_engine_freeze, method, idle_max,
                   [this, upload = served_.upload](const std::optional<SharedBytes>& answer) {
                     const auto result =
                         answer ? resp::value_if(CallResultKind::Ok, answer->view()) : std::nullopt;
                     const auto taken = result ? decode_upload_answer(*result) : std::nullopt;
                     if (taken && served_.upload == upload) served_.have = taken->have;
                   });
  }
}

}  // namespace parley
