// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plugins/backend/vertical_paxos/vertical_paxos.h"
#include "tests/unit/plugins/backend/storm.h"

namespace parley::vertical_paxos {

struct Setting {
  WriteQuorum write_quorum = WriteQuorum::Majority;
  std::uint64_t snapshot_after = 4'096;
  std::uint32_t members_min = 1;
  const BackendFactory* factory = nullptr;  ///< Null: the machine as linked.
  bool early_send = false;
};

/// Three members and nobody else, unless the caller changes it.
inline testing::ClusterOptions cluster_of(const Setting& setting = {}) {
  const auto make = [setting](const Object& initial) -> std::unique_ptr<Machine> {
    constexpr const char* words[] = {"all", "majority", "one"};
    const Config config{{
        {"write_quorum", std::string{words[static_cast<std::size_t>(setting.write_quorum)]}},
        {"call_timeout", Duration{200ms}},
        {"heartbeat", Duration{20ms}},
        {"suspect_after", Duration{120ms}},
        {"snapshot_after", static_cast<std::int64_t>(setting.snapshot_after)},
        {"members_min", std::int64_t{setting.members_min}},
        {"early_send", setting.early_send},
    }};
    const BackendSpec spec{
        .initial = initial, .config = config, .instance = testing::cluster_instance};
    if (setting.factory != nullptr) return setting.factory->create(spec);
    return std::make_unique<VerticalPaxos>(initial, options_of(spec));
  };
  return {.machine = make, .write_size = [quorum = setting.write_quorum](std::size_t members) {
            return write_size(quorum, members);
          }};
}

}  // namespace parley::vertical_paxos
