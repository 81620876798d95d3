// SPDX-License-Identifier: Apache-2.0
#include "apps/service/partitions/partition_pages.h"

#include "apps/service/transfer/branch_call.h"

namespace parley {

void read_partition_pages(ServiceDriver& driver, InstanceId object, const PageTaker& take,
                          std::string_view cursor) {
  constexpr Duration page_timeout = 10s;
  driver.request(object, port_read_partitions, view_of(cursor), page_timeout,
                 [&driver, object, take](const std::optional<SharedBytes>& answer) {
                   const std::optional<Outcome> outcome = successful_outcome({answer});
                   const auto page = outcome ? decode<PartitionPage>(outcome->value) : std::nullopt;
                   if (take(page) && page && !page->next.empty())
                     read_partition_pages(driver, object, take, page->next);
                 });
}

}  // namespace parley
