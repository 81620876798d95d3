// SPDX-License-Identifier: Apache-2.0
#include "apps/control/repair/store_checks.h"

#include "apps/service/coverage_mark.h"
#include "apps/service/object_service.h"
#include "core/api/checkpoint.h"

namespace parley {
namespace {

constexpr Duration store_watch_interval = 1s;
constexpr Duration repair_poll_interval = 50ms;
constexpr unsigned scrub_slices_per_second = 4;
/// Each repair leaves a copy of the store behind, so a failing disk must not be repaired at once.
constexpr Duration repair_backoff_max = 600s;

}  // namespace

StoreChecks::StoreChecks(NodeEnvironment& environment)
    : environment_(environment),
      job_(environment.service().background()),
      tick_(environment.driver().make_timer([this] { on_tick(); })),
      repair_timer_(environment.driver().make_timer([this] {
        for (Watched& store : stores_) finish_repair(store);
      })),
      pass_timer_(environment.driver().make_timer([this] { continue_pass(); })) {}

void StoreChecks::start() {
  const std::vector<std::string> names = inspector_.names();
  if (stores_.empty() && !names.empty()) tick_->start_after(store_watch_interval);
  while (stores_.size() < names.size()) stores_.push_back({names[stores_.size()], stores_.size()});
}

void StoreChecks::on_tick() {
  tick_->start_after(store_watch_interval);
  const std::uint64_t rate = environment_.tables().deployment.check.scrub_rate;
  const bool has_new_rate = std::exchange(rate_, rate) != rate;
  for (Watched& store : stores_) {
    watch(store);
    if (has_new_rate) {
      store.schedule = {};
    } else if (!pass_ && rate > 0 && !store.is_damaged &&
               store.schedule.is_due(environment_.now())) {
      pass_ = {&store, environment_.now()};
      continue_pass();
    }
  }
}

void StoreChecks::watch(Watched& store) {
  if (store.is_repairing || std::exchange(store.is_asking, true)) return;
  inspector_.find_missing_file(store.position, [this, &store](const Result<std::string>& missing) {
    store.is_asking = false;
    if (!missing) return environment_.shut_down(missing.error());
    // The repair begins with the next check, in case the whole directory is being removed.
    if (!store.is_damaged) return on_damage(store, *missing);
    if (environment_.now() >= store.repair_at) begin_repair(store);
  });
}

void StoreChecks::on_damage(Watched& store, const std::string& damage) {
  if (damage.empty()) return;
  store.is_damaged = true;
  store.schedule = {};
  if (pass_ && pass_->store == &store) pass_->is_outdated = true;
  environment_.mark(CoverageMark::StoreDamageFound);
  environment_.log(LogLevel::Error, damage + "; the node rewrites the store from its memory");
}

void StoreChecks::begin_repair(Watched& store) {
  PARLEY_ASSERT(store.is_damaged && !store.is_repairing);
  store.repair_at = environment_.now() + store.backoff;
  store.backoff = std::min(2 * store.backoff, repair_backoff_max);
  store.is_asking = true;
  inspector_.begin_repair(store.position,
                          [this, &store](const Result<std::vector<InstanceId>>& awaited) {
                            store.is_asking = false;
                            if (!awaited) return postpone_repair(store, awaited.error());
                            store.is_repairing = true;
                            for (const InstanceId instance : *awaited) request_checkpoint(instance);
                            finish_repair(store);
                          });
}

void StoreChecks::finish_repair(Watched& store) {
  if (!store.is_repairing || std::exchange(store.is_asking, true)) return;
  inspector_.finish_repair(store.position, [this, &store](const Result<std::string>& aside) {
    store.is_asking = false;
    if (!aside) return postpone_repair(store, aside.error());
    if (aside->empty()) return repair_timer_->start_after(repair_poll_interval);
    store.is_repairing = store.is_damaged = false;
    ++store.repairs;
    environment_.mark(CoverageMark::StoreRepaired);
    environment_.log(LogLevel::Info, "the store " + store.name +
                                         " is repaired; its damaged files were moved to " + *aside);
  });
}

void StoreChecks::postpone_repair(Watched& store, const Error& why) {
  store.is_repairing = false;
  environment_.log(LogLevel::Error,
                   "the damaged store " + store.name + " cannot be repaired yet: " + why.message);
}

void StoreChecks::request_checkpoint(InstanceId instance) {
  const InstanceRoute* route = environment_.tables().instance(instance);
  const auto warn = [this, name = route == nullptr ? "instance " + std::to_string(instance.value)
                                                   : route->name] {
    environment_.log(LogLevel::Warning,
                     name + " wrote no snapshot on request; the repair waits for its next one");
  };
  if (route == nullptr || environment_.tables().deployment.object(instance) == nullptr)
    return warn();
  environment_.driver().request(instance, port_checkpoint, view_of("in parts"), repair_backoff_max,
                                [warn](const std::optional<SharedBytes>& reply) {
                                  const auto result =
                                      reply ? decode<CheckpointResult>(*reply) : std::nullopt;
                                  if (!result || !result->written) warn();
                                });
}

/// The operator's limit on the rate applies in addition to the scheduler's.
void StoreChecks::continue_pass() {
  PARLEY_ASSERT(pass_.has_value());
  if (rate_ == 0 || pass_->is_outdated) {
    pass_.reset();
    return inspector_.abandon_scrub();
  }
  const std::uint64_t slice_bytes = rate_ / scrub_slices_per_second + 1;
  if (pass_->unpaid_bytes >= slice_bytes) {
    pass_->unpaid_bytes -= slice_bytes;
    return pass_timer_->start_after(Duration{1s} / scrub_slices_per_second);
  }
  job_.request(Urgency::Low, [this, position = pass_->store->position,
                              bytes = slice_bytes - pass_->unpaid_bytes] {
    inspector_.scrub(position, bytes,
                     [this](const StoreInspector::Slice& slice) { on_slice(slice); });
  });
}

void StoreChecks::on_slice(const StoreInspector::Slice& slice) {
  PARLEY_ASSERT(pass_.has_value());
  Watched& store = *pass_->store;
  store.bytes += slice.bytes;
  pass_->unpaid_bytes += slice.bytes;
  if (!slice.is_last || pass_->is_outdated) return continue_pass();
  store.schedule.on_clean_pass(pass_->began, environment_.now());
  pass_.reset();
  if (!slice.damage.empty()) {
    on_damage(store, slice.damage);
    watch(store);
  } else if (slice.is_supported) {
    ++store.passes;
    environment_.mark(CoverageMark::ScrubFinished);
  }
}

}  // namespace parley
