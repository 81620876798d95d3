// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/store_scrubber.h"

#include <pthread.h>

#include <algorithm>
#include <utility>

#include "apps/host/os/log.h"
#include "apps/host/storage/repairable_store.h"
#include "core/api/checkpoint.h"

namespace parley {
namespace {

constexpr Duration store_watch_interval = 1s;
constexpr Duration repair_poll_interval = 50ms;
constexpr std::uint64_t scrub_pauses_per_second = 4;
/// Each repair leaves a copy of the store behind, so a failing disk must not be repaired at once.
constexpr Duration repair_backoff_max = 600s;

}  // namespace

StoreScrubber::StoreScrubber(EventLoop& loop, const Tables& tables, Driver& driver,
                             const Stores& stores, std::function<void(const Error&)> failed)
    : loop_(loop),
      tables_(tables),
      driver_(driver),
      node_(tables.deployment.principals[driver.node().self().value].name),
      failed_(std::move(failed)),
      record_(std::filesystem::path{tables.deployment.data_dir} / node_),
      tick_(loop, [this] { on_tick(); }) {
  for (RepairableStore* store : stores.repairable()) stores_.emplace_back().store = store;
}

void StoreScrubber::start() {
  if (stores_.empty()) return;
  on_tick();
  thread_ = std::jthread{[this](std::stop_token stop) {
    ::pthread_setname_np(::pthread_self(), "scrub");
    stop_ = std::move(stop);
    run();
  }};
}

void StoreScrubber::follow(const Stores& stores) {
  const std::vector<RepairableStore*> all = stores.repairable();
  if (all.size() == stores_.size()) return;
  thread_ = {};
  has_ended_ = false;
  for (RepairableStore* store : std::span{all}.subspan(stores_.size()))
    stores_.emplace_back().store = store;
  start();
}

void StoreScrubber::on_tick() {
  rate_ = tables_.deployment.check.scrub_rate;
  record_.check();
  tick_.start_after(store_watch_interval);
}

void StoreScrubber::request_checkpoint(InstanceId instance) {
  const InstanceRoute* route = tables_.instance(instance);
  const auto warn = [this, name = route == nullptr ? "instance " + std::to_string(instance.value)
                                                   : route->name] {
    log_warning(node_, name + " wrote no snapshot on request; the repair waits for its next one");
  };
  if (route == nullptr || tables_.deployment.object(instance) == nullptr) return warn();
  driver_.request(instance, port_checkpoint, view_of("in parts"), repair_backoff_max,
                  [warn](const std::optional<SharedBytes>& reply) {
                    const auto result = reply ? decode<CheckpointResult>(*reply) : std::nullopt;
                    if (!result || !result->written) warn();
                  });
}

void StoreScrubber::run() {
  for (std::uint64_t scheduled_rate = 0; pause(ScrubSchedule::rest_min);) {
    const std::uint64_t rate = rate_;
    const bool has_new_rate = std::exchange(scheduled_rate, rate) != rate;
    for (Watched& watched : stores_) {
      if (has_new_rate) watched.schedule = {};
      const bool is_due = watched.schedule.is_due(SteadyClock::now().time_since_epoch());
      if (rate > 0 && !watched.damaged && is_due) scrub(watched);
    }
  }
}

/// Watches the stores for that long. Returns false once the thread has to end.
bool StoreScrubber::pause(Duration time) {
  std::mutex mutex;
  std::unique_lock lock{mutex};
  std::condition_variable_any stopped;
  const SteadyClock::time_point end = SteadyClock::now() + time;
  while (!has_ended_ && SteadyClock::now() < end) {
    if (SteadyClock::now() >= watch_at_) {
      has_ended_ = !std::ranges::all_of(stores_, [this](Watched& each) { return watch(each); });
      const bool repairs = std::ranges::any_of(stores_, &Watched::repairing);
      watch_at_ = SteadyClock::now() + (repairs ? repair_poll_interval : store_watch_interval);
    }
    stopped.wait_for(lock, stop_, std::min(end, watch_at_) - SteadyClock::now(),
                     [] { return false; });
    has_ended_ = has_ended_ || stop_.stop_requested();
  }
  return !has_ended_;
}

/// Returns false if the node has to stop.
bool StoreScrubber::watch(Watched& watched) {
  const Result<std::string> missing = watched.store->find_missing_file();
  if (!missing) {
    loop_.post([this, error = missing.error()] { failed_(error); });
    return false;
  }
  if (watched.damaged) {
    if (const Status advanced = advance_repair(watched); !advanced) {
      watched.repairing = false;
      log_error(node_, "the damaged store " + watched.store->name() +
                           " cannot be repaired yet: " + advanced.error().message);
    }
  } else {
    // The repair begins with the next check, in case the whole directory is being removed.
    on_damage(watched, *missing);
  }
  return true;
}

void StoreScrubber::scrub(Watched& watched) {
  const StoreScrub job = watched.store->begin_scrub();
  if (!job) return;
  const std::uint64_t repairs = watched.repairs;
  // After a repair, the names of the job's files belong to another store.
  const auto goes_on = [&] {
    return !has_ended_ && !watched.damaged && watched.repairs == repairs;
  };
  const Duration began = SteadyClock::now().time_since_epoch();
  std::uint64_t unpaid = 0;
  bool interrupted = false;
  const std::string damage = job([&](std::uint64_t size) {
    watched.bytes += size;
    unpaid += size;
    std::uint64_t rate = rate_;
    for (; rate > 0 && unpaid > rate / scrub_pauses_per_second && goes_on(); rate = rate_) {
      unpaid -= rate / scrub_pauses_per_second + 1;
      pause(Duration{1s} / Duration::rep{scrub_pauses_per_second});
    }
    interrupted = interrupted || rate == 0 || !goes_on();
    return !interrupted;
  });
  if (interrupted) return;
  if (damage.empty()) {
    ++watched.passes;
    watched.schedule.on_clean_pass(began, SteadyClock::now().time_since_epoch());
  }
  on_damage(watched, damage);
  watch_at_ = {};
}

void StoreScrubber::on_damage(Watched& watched, const std::string& damage) const {
  if (damage.empty()) return;
  watched.damaged = true;
  watched.schedule = {};
  log_error(node_, damage + "; the node rewrites the store from its memory");
}

Status StoreScrubber::advance_repair(Watched& watched) {
  if (!watched.repairing) {
    if (SteadyClock::now() < watched.repair_at) return {};
    watched.repair_at = SteadyClock::now() + watched.backoff;
    watched.backoff = std::min(2 * watched.backoff, repair_backoff_max);
    const Result<std::vector<InstanceId>> awaited = watched.store->begin_repair();
    if (!awaited) return awaited.error();
    watched.repairing = true;
    for (const InstanceId instance : *awaited)
      loop_.post([this, instance] { request_checkpoint(instance); });
  }
  const Result<std::optional<std::filesystem::path>> aside = watched.store->finish_repair();
  if (!aside) return aside.error();
  if (!*aside) return {};
  log_info(node_, "the store " + watched.store->name() +
                      " is repaired; its damaged files were moved to " + (*aside)->string());
  watched.repairing = false;
  watched.damaged = false;
  ++watched.repairs;
  return {};
}

bool StoreScrubber::has_damage() const {
  return std::ranges::any_of(stores_, [](const Watched& each) { return each.damaged.load(); });
}

void StoreScrubber::add_metrics(MetricsText& out) const {
  for (const Watched& each : stores_) {
    out.gauge("parley_store_damaged",
              "1 from when a running node finds damage until it is repaired.",
              {{"store", each.store->name()}}, each.damaged ? 1 : 0);
  }
  const auto count = [&](const char* name, const char* help, auto counter) {
    for (const Watched& each : stores_) {
      out.counter(name, help, {{"store", each.store->name()}},
                  static_cast<double>((each.*counter).load()));
    }
  };
  count("parley_store_repairs_total", "Times that the running node rewrote a damaged store.",
        &Watched::repairs);
  count("parley_store_scrubbed_bytes_total", "Bytes that the scrub has read.", &Watched::bytes);
  count("parley_store_scrubs_total", "Scrubs that read a whole store and found no damage.",
        &Watched::passes);
}

}  // namespace parley
