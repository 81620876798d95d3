// SPDX-License-Identifier: Apache-2.0
//
// The scenarios in which clients use a store that has no faults.
#include "apps/lab/matrix/scenario_run.h"
#include "core/base/prng.h"

namespace parley::matrix {
namespace {

/// Random letters, so that pieces in the wrong order are noticed.
std::string random_value(std::size_t size) {
  Prng prng{size};
  std::string value(size, ' ');
  for (char& letter : value) letter = static_cast<char>('a' + prng.below(26));
  return value;
}

NodeIndex port_after(const Layout& layout, NodeIndex node) {
  const Nodes ports = layout.ports();
  return node == ports.back() ? ports.front() : node + 1;
}

void strings(ScenarioRun& run) {
  run.begin();
  run.expect({"SET", "number", "41"}, "OK");
  run.expect({"INCR", "number"}, "42");
  run.expect({"APPEND", "number", "nd"}, "4");
  run.expect({"SET", "number", "0", "NX"}, "nil");
  run.expect({"GET", "number"}, "42nd");
  run.expect({"DEL", "number"}, "1");
  run.expect({"SET", "lease", "held", "PX", "200"}, "OK");
  run.sleep(400ms);
  run.expect({"GET", "lease"}, "nil");
}

void several_keys(ScenarioRun& run) {
  run.begin();
  run.write(1);
  if (!run.is_capable())
    return run.expect_refusals(
        {{"MGET", "key0", "other"}, {"KEYS", "*"}, {"MSET", "key0", "1", "other", "2"}});
  run.expect({"MSET", "left", "1", "right", "2"}, "OK");
  run.expect({"MGET", "right", "left"}, "2 1");
  run.expect({"KEYS", "l*"}, "left");
}

void collections(ScenarioRun& run) {
  run.begin();
  run.expect({"HSET", "hash", "field", "value"}, "1");
  run.expect({"HGET", "hash", "field"}, "value");
  run.expect({"RPUSH", "list", "first", "second"}, "2");
  run.expect({"LPOP", "list"}, "first");
  run.expect({"SADD", "set", "element"}, "1");
  run.expect({"SMEMBERS", "set"}, "element");
  run.expect({"ZADD", "ranking", "7", "player"}, "1");
  run.expect({"ZSCORE", "ranking", "player"}, "7");
  run.expect({"XADD", "stream", "5-0", "field", "value"}, "5-0");
  run.expect({"XLEN", "stream"}, "1");
}

void scripts(ScenarioRun& run) {
  run.begin();
  run.write(1);
  if (!run.is_capable())
    return run.expect_refusals({{"EVAL", "return redis.call('DEL', KEYS[1])", "1", "key0"}});
  for (const char* length : {"2", "4", "6"}) {
    run.expect({"EVAL", "return redis.call('APPEND', KEYS[1], ARGV[1])", "1", "text", "ab"},
               length);
  }
  const NodeIndex port = run.next_port();
  const FlatReply sha = run.call(port, {"SCRIPT", "LOAD", "return redis.call('GET', KEYS[1])"});
  if (!run.accept("SCRIPT LOAD", sha)) return;
  run.expect_reply("EVALSHA", run.call(port, {"EVALSHA", reply_text(sha), "1", "text"}), "ababab");
}

void blocking_pop(ScenarioRun& run) {
  run.begin();
  if (!run.is_capable()) return run.expect_refusals({{"BLPOP", "jobs", "1"}});
  for (const NodeIndex node : run.layout().ports()) {
    if (run.is_decided()) return;
    Client worker{run.cluster(), node};
    // Without a timeout, only a wake-up can end the wait.
    worker.send({{"BLPOP", "jobs", "0"}});
    run.sleep(200ms);
    const FlatReply pushed = run.call(port_after(run.layout(), node), {"RPUSH", "jobs", "job"});
    run.expect_reply("RPUSH", pushed, "1");
    run.expect_reply("BLPOP at " + node_name(node), worker.receive(run.cluster().now() + 3s),
                     "jobs job");
  }
}

void publish(ScenarioRun& run) {
  run.begin();
  if (!run.is_capable())
    return run.expect_refusals({{"PSUBSCRIBE", "*"}, {"SUBSCRIBE", "channel"}});
  for (const NodeIndex node : run.layout().ports()) {
    if (run.is_decided()) return;
    const std::string channel = node_name(node);
    Client subscriber{run.cluster(), node};
    subscriber.send({{"SUBSCRIBE", channel}});
    run.accept("SUBSCRIBE", subscriber.receive(run.cluster().now() + patience));
    if (!run.accept("PUBLISH",
                    run.call(port_after(run.layout(), node), {"PUBLISH", channel, "text"})))
      return;
    const FlatReply message = subscriber.receive(run.cluster().now() + 4s);
    if (message.type == 0)
      run.decide(Verdict::Wrong,
                 "PUBLISH succeeded, but no message reached the subscriber at " + channel);
    run.expect_reply("the subscriber at " + channel, message, "message " + channel + " text");
  }
}

void value_4mb(ScenarioRun& run) {
  run.begin();
  const std::string value = random_value(4'000'000);
  run.write(1);
  if (!run.is_capable()) return run.expect_refusals({{"SET", "key0", value}});
  run.expect({"SET", "large", value}, "OK");
  if (!run.is_decided()) run.remember("large", value);
}

void large_writers(ScenarioRun& run) {
  constexpr std::size_t writers_count = 64;
  run.begin();
  if (run.is_decided()) return;
  const std::string value = random_value(400'000);
  std::map<std::string, Client> writers;
  while (writers.size() < writers_count) {
    const std::string key = "large" + std::to_string(writers.size());
    writers.try_emplace(key, run.cluster(), run.next_port())
        .first->second.send({{"SET", key, value}});
  }
  const Duration deadline = run.cluster().now() + patience;
  Words acknowledged;
  for (auto& [key, writer] : writers) {
    if (writer.receive(deadline).succeeded()) acknowledged.push_back(key);
  }
  run.expect_service();
  const std::string share = std::to_string(acknowledged.size()) + " of " +
                            std::to_string(writers_count) + " writes succeeded";
  if (acknowledged.size() < writers_count / 2) return run.decide(Verdict::Fails, "only " + share);
  for (const std::string& key : acknowledged) {
    run.expect_reply("STRLEN " + key, run.insist(run.next_port(), {"STRLEN", key}),
                     std::to_string(value.size()));
  }
  run.remember(acknowledged.back(), value);
  run.remark(share);
}

void memory_quota(ScenarioRun& run) {
  run.begin();
  const NodeIndex node = run.next_port();
  const std::string value = random_value(100'000);
  Words keys;
  for (;;) {
    const std::string key = "filler" + std::to_string(keys.size());
    const FlatReply reply = run.call(node, {"SET", key, value});
    if (reply.is_error("OOM") || !run.accept("SET below the quota", reply)) break;
    keys.push_back(key);
    // A backend without a common log enforces the quota only approximately.
    if (keys.size() * value.size() > 3 * (Layout::small_quota_mib << 20))
      run.decide(Verdict::Wrong, "the store has accepted three times its quota");
  }
  for (const std::string& key : keys)
    run.expect_reply("DEL in a full store", run.call(node, {"DEL", key}), "1");
  run.accept("SET after the deletions", run.call(node, {"SET", "refill", value}));
  std::vector<Words> misses(300);
  for (std::size_t i = 0; i < misses.size(); ++i)
    misses[i] = {"GET", std::to_string(i) + value.substr(0, 8'000)};
  for (const FlatReply& reply : run.pipeline(node, misses))
    run.expect_reply("GET of an absent key", reply, "nil");
  run.accept("SET after reads of absent keys", run.call(node, {"SET", "final", value}));
}

}  // namespace

std::vector<Scenario> client_scenarios() {
  return {{"strings", strings},
          {"several_keys", several_keys, Capability::WholeState},
          {"collections", collections},
          {"scripts", scripts, Capability::Scripts},
          {"blocking_pop", blocking_pop, Capability::Events},
          {"publish", publish, Capability::Events},
          {"value_4mb", value_4mb, Capability::LargeValues},
          {"large_writers", large_writers},
          {"memory_quota", memory_quota, Capability::Log, Extra::SmallQuota}};
}

}  // namespace parley::matrix
