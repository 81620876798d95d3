// SPDX-License-Identifier: Apache-2.0
//
// The memory of each data type in Parley and in Redis. A fresh system is loaded twice, and only the
// growth during the second load counts, which leaves out buffers of a fixed size.
#include <thread>

#include "tests/bench/kv/application.h"
#include "tests/bench/kv/rounds.h"
#include "tests/bench/kv/setting.h"

namespace parley::bench {
namespace {

struct DataShape {
  const char* name;
  /// Adds one item. Each load extends the key with its own letter.
  std::vector<std::string> command;
  std::uint64_t elements = 1;
};

std::vector<DataShape> data_shapes() {
  DataShape hash{"Hash of 10", {"HSET", "$key"}, 10};
  DataShape set{"Set of 10", {"SADD", "$key"}, 10};
  DataShape sorted{"Sorted set of 10", {"ZADD", "$key"}, 10};
  for (int i = 0; i < 10; ++i) {
    const std::string element = fmt::format("element:{:02}", i);
    hash.command.insert(hash.command.end(), {element, "a value"});
    set.command.push_back(element);
    sorted.command.insert(sorted.command.end(), {std::to_string(1'000'000 + i), element});
  }
  return {{"String of 100 bytes", {"SET", "$key", "$value"}},
          hash,
          set,
          sorted,
          {"List entry", {"RPUSH", "list", "$key"}},
          {"Stream entry", {"XADD", "stream", "*", "job", "$key", "tries", "1"}}};
}

/// Bytes per item: the anonymous resident memory of the leader, and `used_memory`.
nlohmann::json footprint_of(System& system, const DataShape& shape, std::uint64_t items) {
  if (const auto error = system.start()) return {{"not_measured", *error}};
  const std::size_t node = system.leader();
  Target target = system.at(node);
  double resident = 0;
  double reported = 0;
  for (const char* load : {"a", "b"}) {
    std::vector<std::string> command = shape.command;
    command[1] = load + command[1];
    const Application filling{shape.name, {Packet{command}}};
    target.protocol = [&] { return make_application_protocol(filling, {}, false); };
    const Measured written = run_load(target, {.clients = 4,
                                               .pipeline = 128,
                                               .keys = items,
                                               .in_order = true,
                                               .warm_up = Seconds{0},
                                               .duration = Seconds{300}});
    if (written.done != items) return {{"not_measured", "the load ended early: " + written.error}};
    system.await_background_work();
    std::this_thread::sleep_for(Seconds{1.5});  // For a snapshot that the load has started.
    constexpr std::string_view field = "used_memory:";
    const std::string info =
        send_packet(target.addresses.front(), {{"INFO", "memory"}}).value_or("");
    const std::size_t at = info.find(field);
    if (at == std::string::npos) return {{"not_measured", "INFO has no used_memory"}};
    resident = memory_of(system.pid(node)).anonymous - resident;
    reported = std::stod(info.substr(at + field.size())) - reported;
  }
  const auto count = static_cast<double>(items);
  return {{"version", system.version()},
          {"resident", resident / count},
          {"reported", reported / count}};
}

}  // namespace

nlohmann::json measure_footprint(const Setting& setting) {
  fmt::print(
      "\n| Data | Parley (bytes) | Its charge (bytes) | Redis (bytes) | Parley divided by Redis "
      "|\n|---|--:|--:|--:|--:|\n");
  RedisOptions options;
  if (std::filesystem::exists(current_server("redis"))) options.program = current_server("redis");
  nlohmann::json rows = nlohmann::json::array();
  for (const DataShape& shape : data_shapes()) {
    const auto measure = [&](System& system) {
      system.set_environment({"MALLOC_CONF=dirty_decay_ms:0"});  // Free pages must not count.
      nlohmann::json result = footprint_of(system, shape, setting.keys / 2 / shape.elements + 1);
      system.stop();
      if (result.contains("not_measured")) fmt::print("{}: {}\n", system.name(), result.dump());
      return result;
    };
    // A node keeps the log since its last snapshot in memory.
    Parley parley{{.build = setting.build,
                   .store = setting.store,
                   .backend_keys = "snapshot_after = \"1MiB\""},
                  setting.data / "footprint"};
    const nlohmann::json ours = measure(parley);
    const nlohmann::json theirs = measure(*make_redis(setting.data / "footprint", options));
    rows.push_back({{"data", shape.name}, {"parley", ours}, {"redis", theirs}});
    if (!ours.contains("resident") || !theirs.contains("resident")) continue;
    const double own = ours.at("resident");
    const double other = theirs.at("resident");
    fmt::print("| {} | {:.0f} | {:.0f} | {:.0f} | {:.2f} |\n", shape.name, own,
               ours.at("reported").get<double>(), other, own / other);
  }
  return rows;
}

}  // namespace parley::bench
