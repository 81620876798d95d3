// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/store_scrubber.h"

#include <pthread.h>

#include <utility>

#include "apps/host/storage/repairable_store.h"

namespace parley {

std::vector<std::string> StoreScrubber::names() const {
  std::vector<std::string> all;
  for (const RepairableStore* store : stores_.repairable()) all.push_back(store->name());
  return all;
}

void StoreScrubber::enqueue(Task task) {
  const std::lock_guard lock{mutex_};
  tasks_.push_back(std::move(task));
  wake_.notify_one();
  if (thread_.joinable()) return;
  thread_ = std::jthread{[this](std::stop_token stop) {
    ::pthread_setname_np(::pthread_self(), "scrub");
    stop_ = std::move(stop);
    while (run_next()) {
    }
  }};
}

/// Returns false once the thread has to end.
bool StoreScrubber::run_next() {
  std::unique_lock lock{mutex_};
  wake_.wait(lock, stop_, [this] { return !tasks_.empty(); });
  if (stop_.stop_requested()) return false;
  const Task task = std::move(tasks_.front());
  tasks_.pop_front();
  lock.unlock();
  task();
  return true;
}

void StoreScrubber::find_missing_file(std::size_t store, Done<Result<std::string>> done) {
  enqueue([=, this] { answer(done, store_at(store).find_missing_file()); });
}

void StoreScrubber::scrub(std::size_t store, std::uint64_t bytes, Done<Slice> done) {
  enqueue([=, this] {
    slice_bytes_ = bytes;
    slice_done_ = done;
    if (!is_in_pass_) run_pass(store_at(store).begin_scrub());
  });
}

/// A store reads all its files in one call, so the other requests are served from inside it.
void StoreScrubber::run_pass(const StoreScrub& job) {
  if (!job) return answer(slice_done_, {.is_supported = false});
  is_in_pass_ = true;
  std::uint64_t bytes = 0;
  const std::string damage = job([&](std::uint64_t size) {
    bytes += size;
    if (is_in_pass_ && bytes >= slice_bytes_)
      answer(std::exchange(slice_done_, nullptr), {std::exchange(bytes, 0), false});
    while (is_in_pass_ && !slice_done_ && run_next()) {
    }
    is_in_pass_ = is_in_pass_ && !stop_.stop_requested();
    return is_in_pass_;
  });
  if (std::exchange(is_in_pass_, false)) answer(slice_done_, {bytes, true, damage});
}

void StoreScrubber::abandon_scrub() {
  enqueue([this] { is_in_pass_ = false; });
}

void StoreScrubber::begin_repair(std::size_t store, Done<Result<std::vector<InstanceId>>> done) {
  enqueue([=, this] { answer(done, store_at(store).begin_repair()); });
}

void StoreScrubber::finish_repair(std::size_t store, Done<Result<std::string>> done) {
  enqueue([=, this] {
    const Result<std::optional<std::filesystem::path>> aside = store_at(store).finish_repair();
    if (!aside) return answer(done, aside.error());
    answer(done, aside->value_or("").string());
  });
}

void StoreScrubber::run(std::function<void()> work, std::function<void()> done) {
  enqueue([=, this] {
    work();
    loop_.post(done);
  });
}

}  // namespace parley
