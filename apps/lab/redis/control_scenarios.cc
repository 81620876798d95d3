// SPDX-License-Identifier: Apache-2.0
//
// Scenarios in which a client acts on the connection of another, which may be at another node.
#include "apps/lab/redis/scenarios.h"

namespace parley::resp {
namespace {

constexpr Duration scenario_pause = 100ms;

/// The writer was connected before the pause, so its node has not restarted since.
void pause_writer(RedisWorkload& workload, SimulatedClient& writer) {
  const Words pause{"CLIENT", "PAUSE", std::to_string(scenario_pause / 1ms), "WRITE"};
  workload.send({pause}, [&](const Exchange& paused) {
    if (!paused.replies[0].succeeded()) return writer.close();
    writer.send({{"DEL", "paused"}}, workload.draw_timeout(),
                [&, began = paused.sent](const Exchange& written) {
                  writer.close();
                  if (!written.replies[0].succeeded()) return;
                  const Duration took = written.ended - began;
                  // The node's clock may run fast.
                  workload.expect(RedisCheck::ClientControl, took >= scenario_pause / 2, [&] {
                    return "a write succeeded " + milliseconds_text(took) +
                           " into a CLIENT PAUSE of " + milliseconds_text(scenario_pause);
                  });
                });
  });
}

void unblock_parked(RedisWorkload& workload, SimulatedClient& blocked, const std::string& id) {
  if (!blocked.is_parked()) return blocked.close();
  workload.send({{"MULTI"}, {"CLIENT", "UNBLOCK", id}, {"EXEC"}},
                [&, calls = blocked.calls()](const Exchange& ended) {
                  const std::string_view count = ended.replies.back().text();
                  // A client cannot be unblocked during an attempt, which may take an element.
                  if (count == "1" || (count == "0" && blocked.calls() == calls)) {
                    workload.expect(RedisCheck::ClientControl, !blocked.is_parked(),
                                    [] { return "a client stays parked after CLIENT UNBLOCK"; });
                  }
                  blocked.close();
                });
}

}  // namespace

void run_client_control(RedisWorkload& workload) {
  SimulatedClient& client = workload.connect();
  client.send({{"CLIENT", "ID"}}, workload.draw_timeout(), [&](const Exchange& named) {
    if (!named.replies[0].succeeded()) return client.close();
    if (workload.below(2) == 0) return pause_writer(workload, client);
    client.send({{"BLPOP", workload.unique("empty"), "0"}}, workload.draw_timeout(),
                [](const Exchange&) {});
    workload.after(200ms, [&, id = std::string{named.replies[0].text()}] {
      unblock_parked(workload, client, id);
    });
  });
}

}  // namespace parley::resp
