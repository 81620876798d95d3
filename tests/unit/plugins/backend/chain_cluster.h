// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plugins/backend/chain/chain.h"
#include "tests/unit/plugins/backend/storm.h"

namespace parley::chain {

/// Three members and nobody else, unless the caller changes it. `factory`: of a module,
/// instead of the machine as linked.
inline testing::ClusterOptions cluster_of(Shape shape, std::uint64_t snapshot_after = 4'096,
                                          const BackendFactory* factory = nullptr,
                                          bool early_send = false, std::int64_t members_min = 1) {
  const auto make = [=](const Object& initial) -> std::unique_ptr<Machine> {
    const Config config{{
        {"call_timeout", Duration{200ms}},
        {"heartbeat", Duration{20ms}},
        {"suspect_after", Duration{120ms}},
        {"snapshot_after", static_cast<std::int64_t>(snapshot_after)},
        {"members_min", members_min},
        {"early_send", early_send},
    }};
    const BackendSpec spec{
        .initial = initial, .config = config, .instance = testing::cluster_instance};
    if (factory != nullptr) return factory->create(spec);
    return std::make_unique<Chain>(initial, options_of(spec, shape));
  };
  return {.machine = make, .write_size = [](std::size_t members) { return members; }};
}

}  // namespace parley::chain
