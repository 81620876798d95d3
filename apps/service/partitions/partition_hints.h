// SPDX-License-Identifier: Apache-2.0
//
// Tells a partitioned backend which partitions the next calls will use, so that it can prepare
// them.
#pragma once

#include "apps/service/capabilities.h"
#include "apps/service/object_service.h"
#include "plugins/kit/backend/partitions.h"

namespace parley {

/// `partitions` has the format of port_expect_partitions. Other backends get no hint.
inline void expect_partitions(ServiceDriver& driver, InstanceId object,
                              const Capabilities& capabilities, ByteView partitions,
                              Duration timeout) {
  if (partitions.empty() || !capabilities.declares(guarantee_manages_partitions)) return;
  driver.request(object, port_expect_partitions, partitions, timeout,
                 [](const std::optional<SharedBytes>&) {});
}

}  // namespace parley
