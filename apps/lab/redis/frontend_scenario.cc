// SPDX-License-Identifier: Apache-2.0
//
// A client of a frontend writes a key and reads it, each time at any node. A read returns the last
// write that was acknowledged, or one whose outcome the client has not learned.
#include <set>

#include "apps/lab/redis/scenarios.h"

namespace parley::resp {
namespace {

constexpr int frontend_rounds_count = 4;

struct FrontendRegister {
  RedisWorkload& workload;
  std::size_t protocol;
  std::string key;
  std::optional<std::string> acknowledged{};
  std::set<std::string> in_doubt{};

  const kit::ExampleClient& client() const { return *workload.protocols()[protocol].client; }

  void write(int round) const {
    const std::string value = workload.unique("value");
    workload.ask_frontend(protocol, client().write_request(key, value),
                          [next = *this, value, round](const auto& reply) mutable {
                            if (reply && reply->succeeded) {
                              next.acknowledged = value;
                            } else {
                              next.in_doubt.insert(value);
                            }
                            next.read(round);
                          });
  }

  void read(int round) const {
    workload.ask_frontend(protocol, client().read_request(key), [*this, round](const auto& reply) {
      if (reply && reply->succeeded) check(reply->value);
      if (round + 1 < frontend_rounds_count) write(round + 1);
    });
  }

  void check(const std::optional<std::string>& found) const {
    const bool holds = found == acknowledged || (found && in_doubt.contains(*found));
    workload.expect(RedisCheck::FrontendRead, holds, [&] {
      return "the frontend " + workload.protocols()[protocol].entry->name + " read " +
             found.value_or("nothing") + " from " + key + " after it had acknowledged " +
             acknowledged.value_or("nothing");
    });
  }
};

}  // namespace

void run_frontend_client(RedisWorkload& workload, std::size_t protocol) {
  FrontendRegister{workload, protocol, workload.unique("frontend")}.write(0);
}

}  // namespace parley::resp
