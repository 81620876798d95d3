// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/changed_keys.h"

namespace parley::migration {
namespace {

/// Bounds the memory if keys come and go faster than they can be compared.
constexpr std::size_t changed_keys_max = 4'000'000;
constexpr std::size_t changed_keys_page = 500;
constexpr Duration changed_keys_aging = 400ms;
/// Without this, a difference in a busy key would show only at the cut-over.
constexpr Duration busy_keys_interval = 10s;

}  // namespace

void ChangedKeys::add(std::string name) {
  if (has_all_) return;
  if (size() >= changed_keys_max) return add_all();
  older_.erase(name);
  due_.erase(name);
  recent_.insert(std::move(name));
}

void ChangedKeys::add_all() {
  *this = {};
}

bool ChangedKeys::contains(const std::string& name) const {
  return has_all_ || recent_.contains(name) || older_.contains(name) || due_.contains(name);
}

Words ChangedKeys::take_due() {
  Words names;
  while (!due_.empty() && names.size() < changed_keys_page)
    names.push_back(std::move(due_.extract(due_.begin()).value()));
  return names;
}

void ChangedKeys::age() {
  if (FollowClock::now() < aged_at_ + changed_keys_aging) return;
  aged_at_ = FollowClock::now();
  due_.merge(older_);
  older_.swap(recent_);
  if (aged_at_ < all_due_at_) return;
  all_due_at_ = aged_at_ + busy_keys_interval;
  make_due();
}

void ChangedKeys::make_due() {
  due_.merge(older_);
  due_.merge(recent_);
}

}  // namespace parley::migration
