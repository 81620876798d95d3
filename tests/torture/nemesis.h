// SPDX-License-Identifier: Apache-2.0
//
// Who hurts the cluster: one fault after the other, drawn from the seed, each
// held for a while, healed, and waited for until a write succeeds again.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/prng.h"
#include "tests/torture/change_driver.h"
#include "tests/torture/cluster.h"
#include "tests/torture/ledger.h"
#include "tests/torture/storage_faults.h"

namespace parley::torture {

/// How long writes were away, over all faults of one name.
struct FaultRecord {
  std::uint64_t count = 0;
  std::vector<Clock::duration> while_held;    ///< Fault to first write; none came: left out.
  std::vector<Clock::duration> after_healed;  ///< Healing to first write.
};

struct PowerFailures {
  std::uint64_t count = 0;
  std::uint64_t torn = 0;  ///< Those after which a node that came back first found a torn append.
};

class Nemesis {
 public:
  Nemesis(const Options& options, Cluster& cluster, Network& network, Ledger& ledger, Prng prng);

  /// Effect: faults until then, or as many as the options say, or until `stopping`;
  /// everything is healed in the end.
  void run(Clock::time_point end, const std::atomic<bool>& stopping);

  const std::map<std::string, FaultRecord>& records() const { return records_; }
  /// Faults that were asked for and cannot be had here, and why.
  const std::vector<std::string>& skipped() const { return skipped_; }
  const PowerFailures& power_failures() const { return power_failures_; }
  const StorageFaults& storage() const { return storage_; }
  const ChangeDriver& changes() const { return changes_; }

 private:
  struct Fault {
    std::string name;
    std::function<void()> apply;
    std::function<void()> heal;
    bool lasts = true;      ///< False: time passes while it is held, and nothing happens.
    bool survived = false;  ///< A write must succeed while it is still held.
  };

  void add_classes();
  void add_class(FaultClass one, const std::string& why_not, std::function<Fault()> make);
  /// Waits for the first write from now on, and notes if none succeeds. `when` completes the note.
  std::optional<Clock::duration> await_write(const std::string& when,
                                             const std::atomic<bool>& stopping);
  void suffer(const Fault& fault, const std::atomic<bool>& stopping);
  void sleep(Clock::duration span, const std::atomic<bool>& stopping);

  std::vector<std::size_t> some_nodes(std::size_t at_most);
  Fault kill(const std::vector<std::size_t>& nodes, const std::string& name);
  Fault crash_all();
  Fault power_failure();
  void lose_unsynced_writes_of(std::size_t node);
  Fault pause();
  Fault partition();
  Fault disk();
  Fault simulated_full_disk(std::size_t node);
  Fault small_disk();
  Fault slow_disk();
  Fault clock();
  Fault damage(FaultClass kind);
  Fault one_way();
  Fault black_hole();
  Fault bandwidth();

  const Options& options_;
  Cluster& cluster_;
  Network& network_;
  Ledger& ledger_;
  Prng prng_;
  StorageFaults storage_;
  ChangeDriver changes_;
  const std::atomic<bool>* stopping_ = nullptr;  ///< Set while `run` runs.
  std::vector<std::function<Fault()>> classes_;
  std::map<std::string, FaultRecord> records_;
  std::vector<std::string> skipped_;
  PowerFailures power_failures_;
};

}  // namespace parley::torture
