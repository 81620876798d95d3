// SPDX-License-Identifier: Apache-2.0
#include "tests/torture/nemesis.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <thread>

#include "tests/torture/unsynced_writes.h"

namespace parley::torture {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds poll_interval{5};
constexpr milliseconds held_max{2'500};
constexpr milliseconds rest_max{800};
constexpr std::chrono::seconds recovery_patience{30};

}  // namespace

Nemesis::Nemesis(const Options& options, Cluster& cluster, Network& network, Ledger& ledger,
                 Prng prng)
    : options_(options),
      cluster_(cluster),
      network_(network),
      ledger_(ledger),
      prng_(prng),
      storage_(options, cluster, prng.fork()),
      changes_(options, cluster, prng.fork()) {
  add_classes();
}

void Nemesis::add_class(FaultClass one, const std::string& why_not, std::function<Fault()> make) {
  if (!options_.has(one)) return;
  if (why_not.empty()) {
    classes_.push_back(std::move(make));
  } else {
    skipped_.push_back(name_of(one) + ": " + why_not);
  }
}

void Nemesis::add_classes() {
  const bool faulty = options_.store == "faulty";
  add_class(FaultClass::Kill, "", [this] { return kill(some_nodes(cluster_.size()), "kill"); });
  add_class(FaultClass::CrashAll, "", [this] { return crash_all(); });
  add_class(FaultClass::Pause, "", [this] { return pause(); });
  add_class(FaultClass::Partition, network_.why_not(), [this] { return partition(); });
  if (faulty) {
    add_class(FaultClass::Disk, "", [this] { return disk(); });
  } else {
    add_class(FaultClass::Disk, cluster_.small_disk_why_not(), [this] { return small_disk(); });
  }
  add_class(FaultClass::SlowDisk, faulty ? "" : "only with --store faulty",
            [this] { return slow_disk(); });
  add_class(FaultClass::ClockJump,
            cluster_.has_clocks() ? "" : "no libfaketime; apt-get install faketime",
            [this] { return clock(); });
  for (const FaultClass kind :
       {FaultClass::BitRot, FaultClass::LostFile, FaultClass::Rollback, FaultClass::Wipe}) {
    add_class(kind, options_.store == "memory" ? "the memory store has no files" : "",
              [this, kind] { return damage(kind); });
  }
  add_class(FaultClass::OneWay, network_.why_not(), [this] { return one_way(); });
  add_class(FaultClass::BlackHole, network_.why_not(), [this] { return black_hole(); });
  add_class(FaultClass::Bandwidth,
            options_.has(FaultClass::Bandwidth) ? network_.limit_why_not() : "",
            [this] { return bandwidth(); });
  add_class(FaultClass::PowerFailure,
            options_.store == "memory" ? "the memory store has no files" : "",
            [this] { return power_failure(); });
}

void Nemesis::run(Clock::time_point end, const std::atomic<bool>& stopping) {
  stopping_ = &stopping;
  std::uint64_t rounds = 0;
  const auto goes_on = [&] {
    return options_.rounds > 0 ? rounds++ < options_.rounds : Clock::now() < end;
  };
  while (!stopping && !classes_.empty() && goes_on()) {
    // The fault then strikes within the first second of a new command.
    if (options_.has(FaultClass::Apply)) changes_.advance();
    sleep(milliseconds{prng_.below(static_cast<std::uint64_t>(rest_max.count()))}, stopping);
    suffer(classes_[prng_.below(classes_.size())](), stopping);
  }
  if (options_.rounds == 0) sleep(end - Clock::now(), stopping);
  if (options_.has(FaultClass::Apply)) changes_.finish(stopping);
}

void Nemesis::suffer(const Fault& fault, const std::atomic<bool>& stopping) {
  FaultRecord& record = records_[fault.name];
  ++record.count;
  ledger_.watch();
  fault.apply();
  if (const std::string failure = network_.take_failure(); !failure.empty()) cluster_.note(failure);
  if (fault.lasts) {
    sleep(milliseconds{prng_.below(static_cast<std::uint64_t>(held_max.count()))}, stopping);
  }
  if (fault.survived) {
    if (const auto after = await_write("while '" + fault.name + "' was active", stopping)) {
      record.while_held.push_back(*after);
    }
  } else if (const auto after = ledger_.recovered_after()) {
    record.while_held.push_back(*after);
  }
  fault.heal();
  if (const auto after = await_write("after '" + fault.name + "' was healed", stopping)) {
    record.after_healed.push_back(*after);
  }
}

std::optional<Clock::duration> Nemesis::await_write(const std::string& when,
                                                    const std::atomic<bool>& stopping) {
  ledger_.watch();
  const Clock::time_point patience_end = Clock::now() + recovery_patience;
  while (!ledger_.recovered_after() && !stopping && Clock::now() < patience_end) {
    sleep(poll_interval, stopping);
  }
  const std::optional<Clock::duration> after = ledger_.recovered_after();
  if (!after && !stopping) {
    cluster_.note(
        fmt::format("no write succeeded within {} s {}", recovery_patience.count(), when));
  }
  return after;
}

void Nemesis::sleep(Clock::duration span, const std::atomic<bool>& stopping) {
  const Clock::time_point end = Clock::now() + span;
  while (!stopping && Clock::now() < end) {
    std::this_thread::sleep_for(std::min<Clock::duration>(poll_interval, end - Clock::now()));
    cluster_.look_after();
  }
}

/// One node most often, up to `at_most`.
std::vector<std::size_t> Nemesis::some_nodes(std::size_t at_most) {
  std::vector<std::size_t> nodes(cluster_.size());
  std::iota(nodes.begin(), nodes.end(), std::size_t{0});
  for (std::size_t i = nodes.size(); i > 1; --i) std::swap(nodes[i - 1], nodes[prng_.below(i)]);
  nodes.resize(prng_.below(2) == 0 ? 1 : 1 + prng_.below(at_most));
  return nodes;
}

Nemesis::Fault Nemesis::kill(const std::vector<std::size_t>& nodes, const std::string& name) {
  const bool power_cut = options_.store == "faulty" && prng_.below(2) == 0;
  return {power_cut ? name + " and power cut" : name,
          [this, nodes, power_cut] {
            for (const std::size_t node : nodes) {
              cluster_.kill(node);
              if (power_cut) cluster_.set_store_faults(node, "torn_tail = true\n");
            }
          },
          [this, nodes] {
            for (const std::size_t node : nodes) cluster_.start(node);
          },
          nodes.size() < cluster_.size()};
}

Nemesis::Fault Nemesis::crash_all() {
  std::vector<std::size_t> all(cluster_.size());
  std::iota(all.begin(), all.end(), std::size_t{0});
  return kill(all, "crash_all");
}

Nemesis::Fault Nemesis::power_failure() {
  // With a node out of service, no further one may stay off.
  if (!storage_.possible()) return crash_all();
  const std::vector<std::size_t> off =
      some_nodes(is_byzantine_backend(options_.backend) ? 1 : (cluster_.size() - 1) / 2);
  std::vector<std::size_t> rest;
  for (std::size_t node = 0; node < cluster_.size(); ++node) {
    if (std::ranges::count(off, node) == 0) rest.push_back(node);
  }
  const auto found_torn_append = [this](std::size_t node) {
    return cluster_.log_of_life(node).find("last append") != std::string::npos;
  };
  return {.name = "power failure",
          .apply =
              [this, rest] {
                cluster_.kill_all();
                for (std::size_t node = 0; node < cluster_.size(); ++node)
                  lose_unsynced_writes_of(node);
                for (const std::size_t node : rest) cluster_.start(node);
              },
          .heal =
              [this, off, rest, found_torn_append] {
                ++power_failures_.count;
                if (std::ranges::any_of(rest, found_torn_append)) ++power_failures_.torn;
                for (const std::size_t node : off) cluster_.start(node);
              },
          .lasts = false,
          .survived = true};
}

void Nemesis::lose_unsynced_writes_of(std::size_t node) {
  if (options_.store == "faulty") return cluster_.set_store_faults(node, "torn_tail = true\n");
  // The files decide how many numbers this draws, which must not change the later faults.
  Prng own = prng_.fork();
  const Status lost = lose_unsynced_writes(cluster_.disk_of(node) / options_.store, own);
  if (!lost) cluster_.note(lost.error().message);
}

Nemesis::Fault Nemesis::pause() {
  const std::vector<std::size_t> nodes = some_nodes(cluster_.size());
  return {"pause",
          [this, nodes] {
            for (const std::size_t node : nodes) cluster_.pause(node);
          },
          [this, nodes] {
            for (const std::size_t node : nodes) cluster_.resume(node);
          }};
}

Nemesis::Fault Nemesis::partition() {
  const std::size_t count = cluster_.size();
  const std::vector<std::size_t> apart = some_nodes(count - 1);
  const std::uint64_t form = prng_.below(4);
  const auto heal = [this] { network_.heal(); };
  if (form == 0) return {"unplug", [this, apart] { network_.unplug(apart.front()); }, heal};
  std::vector<Network::Pair> pairs;
  const auto is_apart = [&](std::size_t node) {
    return std::find(apart.begin(), apart.end(), node) != apart.end();
  };
  for (std::size_t from = 0; from < count; ++from) {
    for (std::size_t to = 0; to < count; ++to) {
      const bool parted = is_apart(from) != is_apart(to);
      const bool one_way = parted && is_apart(from);
      // Without the link between two neighbours, some third one reaches both.
      const bool bridge = (from == apart.front() && to == (from + 1) % count) ||
                          (to == apart.front() && from == (to + 1) % count);
      if (form == 1 ? parted : form == 2 ? one_way : bridge) pairs.emplace_back(from, to);
    }
  }
  const char* names[] = {"", "partition", "partition one way", "partition of two"};
  return {names[form], [this, pairs] { network_.cut(pairs); }, heal};
}

Nemesis::Fault Nemesis::disk() {
  const std::size_t node = prng_.below(cluster_.size());
  const std::uint64_t at = 1 + prng_.below(20);
  const std::uint64_t form = prng_.below(3);
  if (form == 0) return simulated_full_disk(node);
  const std::string faults =
      fmt::format("{} = {}\n", form == 1 ? "short_write_at" : "sync_fails_at", at);
  return {form == 1 ? "short write" : "failed sync",
          [this, node, faults] {
            cluster_.set_store_faults(node, faults);
            cluster_.expect_disk_failure(node);
          },
          [this, node] {
            cluster_.set_store_faults(node, "");
            if (!cluster_.running(node)) cluster_.start(node);
          }};
}

Nemesis::Fault Nemesis::simulated_full_disk(std::size_t node) {
  return {.name = "full disk",
          .apply =
              [this, node] {
                cluster_.set_store_faults(node, "disk_size = 1\n");
                cluster_.expect_wait_for_space(node);
              },
          .heal =
              [this, node] {
                // The node watches the real disk, so it would try again only after a minute.
                cluster_.kill(node);
                cluster_.set_store_faults(node, "");
                cluster_.start(node);
              },
          .survived = storage_.possible()};
}

Nemesis::Fault Nemesis::small_disk() {
  return {"full disk", [this] { cluster_.fill_small_disk(); },
          [this] { cluster_.empty_small_disk(); }};
}

Nemesis::Fault Nemesis::slow_disk() {
  const std::vector<std::size_t> nodes = some_nodes(cluster_.size());
  const std::string faults = fmt::format("sync_delay = {}\n", 20 + prng_.below(400));
  return {"slow disk",
          [this, nodes, faults] {
            for (const std::size_t node : nodes) cluster_.set_store_faults(node, faults);
          },
          [this, nodes] {
            for (const std::size_t node : nodes) cluster_.set_store_faults(node, "");
          }};
}

Nemesis::Fault Nemesis::clock() {
  const std::size_t node = prng_.below(cluster_.size());
  // Back to the right time, by seconds, or by up to two days.
  constexpr std::int64_t reaches[] = {0, 10, 3'600, 2 * 86'400};
  const std::int64_t reach = reaches[prng_.below(std::size(reaches))];
  const auto seconds = static_cast<long>(prng_.between(-reach, reach));
  // The clock stays where it is until it jumps again: only the jump is the fault.
  return {"clock jump", [this, node, seconds] { cluster_.set_clock(node, seconds); }, [] {}};
}

Nemesis::Fault Nemesis::damage(FaultClass kind) {
  if (!storage_.possible()) return kill(some_nodes(1), "kill");
  return {name_of(kind), [this, kind] { storage_.inject(kind, *stopping_); },
          [this] { storage_.heal(*stopping_); }};
}

Nemesis::Fault Nemesis::one_way() {
  const std::size_t node = prng_.below(cluster_.size());
  const bool sends = prng_.below(2) == 0;
  std::vector<Network::Pair> pairs;
  for (std::size_t other = 0; other < cluster_.size(); ++other) {
    if (other != node) pairs.emplace_back(sends ? other : node, sends ? node : other);
  }
  return {sends ? "node only sends" : "node only receives",
          [this, pairs] { network_.cut_data(pairs); }, [this] { network_.heal(); }, true,
          storage_.possible()};
}

Nemesis::Fault Nemesis::black_hole() {
  return {"black hole", [this] { network_.black_hole(cluster_.processes()); },
          [this] { network_.heal(); }, false, true};
}

Nemesis::Fault Nemesis::bandwidth() {
  const std::size_t node = prng_.below(cluster_.size());
  const auto rate = static_cast<unsigned>(50 + prng_.below(950));
  return {"limited bandwidth",
          [this, node, rate] {
            if (!network_.limit(node, rate)) cluster_.note("tc failed to limit the bandwidth");
          },
          [this] { network_.heal(); }, true, true};
}

}  // namespace parley::torture
