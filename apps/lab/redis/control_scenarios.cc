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

constexpr Duration long_pause = 55s;
constexpr Duration long_pause_probed_max = 8s;
constexpr int long_pause_probes = 24;
/// It must exceed the plan's faults, and end before a pause that nobody has ended.
constexpr Duration long_pause_patience = 25s;

/// A write after CLIENT UNPAUSE may fail in an outage, but it must not be held.
void probe_unpaused(RedisWorkload& workload) {
  SimulatedClient& writer = workload.connect();
  writer.send({{"DEL", "paused"}}, long_pause_patience, [&](const Exchange& written) {
    writer.close();
    workload.expect(RedisCheck::ClientControl, written.ended - written.sent < long_pause_patience,
                    [] { return "a write is still held long after CLIENT UNPAUSE"; });
  });
}

/// Repeats CLIENT UNPAUSE until it is acknowledged, and then sends that many writes.
void end_long_pause(RedisWorkload& workload, int probes) {
  workload.send({{"CLIENT", "UNPAUSE"}}, [&, probes](const Exchange& ended) {
    if (!ended.replies[0].succeeded())
      return workload.after(200ms, [&, probes] { end_long_pause(workload, probes); });
    for (int left = probes; left > 0; --left) probe_unpaused(workload);
  });
}

void probe_paused(RedisWorkload& workload, Duration unpauses_at) {
  workload.send(in_some_form(workload, {"DEL", "paused"}), [&, unpauses_at](const Exchange& sent) {
    const bool is_early = sent.replies.back().succeeded() && sent.ended < unpauses_at;
    workload.expect(RedisCheck::ClientControl, !is_early,
                    [] { return "a write succeeded during an acknowledged CLIENT PAUSE"; });
  });
}

}  // namespace

void run_long_pause(RedisWorkload& workload) {
  SimulatedClient& client = workload.connect();
  const Words pause{"CLIENT", "PAUSE", std::to_string(long_pause / 1ms), "WRITE"};
  client.send({pause}, long_pause_patience, [&](const Exchange& paused) {
    client.close();
    // A pause with an unknown outcome may still begin after the CLIENT UNPAUSE.
    if (!paused.replies[0].succeeded()) return end_long_pause(workload, 0);
    const Duration unpauses_at = workload.now() + long_pause_probed_max;
    for (int left = long_pause_probes; left > 0; --left) {
      workload.after(workload.draw_delay(long_pause_probed_max),
                     [&, unpauses_at] { probe_paused(workload, unpauses_at); });
    }
    workload.after(long_pause_probed_max, [&] { end_long_pause(workload, long_pause_probes / 4); });
  });
}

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
