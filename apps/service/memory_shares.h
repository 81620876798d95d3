// SPDX-License-Identifier: Apache-2.0
//
// How the objects of one node share its memory: each may use what the others do not hold. Adding an
// object therefore changes no quota until that object stores data, and that data lowers no quota
// below what its object holds. The result depends only on the present sizes, so a restart does not
// change it. This class computes the node's offers, from which QuotaOffers chooses the quota.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "core/base/ids.h"

namespace parley {

struct InstanceRoute;
struct Tables;

struct MemoryUse {
  /// The most data that the object could hold if it were alone on the node. It stands for all of
  /// the node's memory, and is lower for an object whose state is copied.
  std::uint64_t capacity = 0;
  std::uint64_t configured = 0;  ///< 0: the deployment sets no quota.
  std::uint64_t used = 0;
  /// The part of `capacity` that the node can hold twice, which is the default quota. 0: all of it.
  std::uint64_t capacity_for_two = 0;
};

class MemoryShares {
 public:
  /// The two instances of a handover have the same `object`, and count once.
  void set(std::string_view object, InstanceId instance, const MemoryUse& use);
  void erase(InstanceId instance) { instances_.erase(instance); }

  /// The configured quota, or else what the other objects leave, which is at least 1 MiB.
  /// Precondition: the instance was set.
  std::uint64_t quota_of(InstanceId instance) const;
  /// The most data of the object that the node can hold twice, beside its other objects. 0: any
  /// amount up to the quota, or the instance was not set.
  std::uint64_t room_for_two(InstanceId instance) const;
  /// Empty unless a configured quota exceeds what the other objects leave.
  std::string warning(std::string_view node) const;

 private:
  struct Instance {
    std::string object{};
    MemoryUse use{};
  };

  std::uint64_t available_to(const Instance& own) const;

  std::map<InstanceId, Instance> instances_;
};

/// Whether neither the object nor its backend ever copies the whole state.
bool never_copies_state(const Tables& tables, const InstanceRoute& route);

/// A derived quota moves with each MiB that another object stores, which is too often for a log.
bool is_quota_worth_logging(std::uint64_t logged, std::uint64_t quota, bool is_configured);

}  // namespace parley
