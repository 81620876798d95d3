// SPDX-License-Identifier: Apache-2.0
//
// Reads the committed states of all partitions of an object from its PartitionedBackend. Each state
// is at least as recent as the request, but together they are not a snapshot of one moment.
#pragma once

#include "apps/service/object_service.h"
#include "plugins/kit/backend/partitions.h"

namespace parley {

/// Takes a page, or nullopt if the backend could not read it. Returns whether to go on.
using PageTaker = std::function<bool(const std::optional<PartitionPage>& page)>;

void read_partition_pages(ServiceDriver& driver, InstanceId object, const PageTaker& take,
                          std::string_view cursor = {});

}  // namespace parley
