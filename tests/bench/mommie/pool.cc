// SPDX-License-Identifier: Apache-2.0
//
// The engine of programs alone, with a role that does next to nothing.
#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "core/pool/role_machine.h"
#include "tests/bench/median.h"
#include "tests/bench/mommie/setting.h"
#include "tests/unit/pool/toy_role.h"

namespace parley::bench {
namespace {

using nlohmann::json;
using testing::record_of;
using testing::ToyProgram;
using testing::ToyRole;
using testing::ToyState;

/// Statements at a time: then they are forgotten, as a program would.
constexpr std::uint64_t batch = 4096;
constexpr std::uint64_t batches = 50;
constexpr StatementType measured_type{0};
constexpr std::uint16_t one_says = 0;  ///< Patterns of ToyProgram.

/// What each of so many operations takes, by what they are.
struct Timings {
  double match = 0;   ///< A statement is new, and matches a pattern.
  double merge = 0;   ///< Somebody else says it, too, and a quorum has it.
  double forget = 0;  ///< A FORGET drops both.
  double fire = 0;    ///< A statement comes, its transition fires, and a record is written.
};

template <class Run>
double seconds_of(Run&& run) {
  const auto began = Clock::now();
  run();
  return Seconds{Clock::now() - began}.count();
}

void time_pool(const std::vector<SharedBytes>& records, Timings& timings) {
  const ToyProgram program{{}};
  const ToyRole role{program};
  Known known{std::make_shared<const RoleTables>(program.shape)};
  Known::Changes changes;
  const auto hear = [&](PrincipalId issuer) {
    for (const SharedBytes& record : records) {
      known.learn(role, issuer, measured_type, record, changes);
      changes.patterns.clear();
      changes.matches.clear();
    }
  };
  timings.match += seconds_of([&] { hear(PrincipalId{1}); });
  timings.merge += seconds_of([&] { hear(PrincipalId{2}); });
  timings.forget += seconds_of([&] {
    for (const auto issuer : {std::uint8_t{1}, std::uint8_t{2}}) {
      known.forget(role, measured_type, ByteView{&issuer, 1}, records.size());
    }
  });
  PARLEY_ASSERT(known.facts().empty());
}

void time_firing(const std::vector<SharedBytes>& records, Timings& timings) {
  const ToyProgram program{{{.shape = {.patterns = {one_says}},
                             .body = [](ToyState& state, Binding, Actions&) { ++state.lasting; }}}};
  RoleMachine machine{{.role = std::make_unique<ToyRole>(program)}};
  Effects effects;
  machine.step(Start{PrincipalId{0}, std::make_shared<const Membership>(), Recovered{}}, effects);
  timings.fire += seconds_of([&] {
    for (const SharedBytes& record : records) {
      effects.clear();
      machine.step(Deliver{PrincipalId{1}, measured_type, record}, effects);
    }
  });
}

}  // namespace

json measure_pool(const MommieSetting& setting) {
  std::vector<SharedBytes> records;
  for (std::uint64_t i = 0; i < batch; ++i) records.push_back(record_of(i));
  std::map<std::string, std::vector<double>> rates;
  for (int round = 0; round < setting.rounds; ++round) {
    Timings timings;
    for (std::uint64_t i = 0; i < batches; ++i) {
      time_pool(records, timings);
      time_firing(records, timings);
    }
    constexpr auto operations = static_cast<double>(batch * batches);
    rates["match"].push_back(operations / timings.match);
    rates["merge"].push_back(operations / timings.merge);
    rates["forget"].push_back(2 * operations / timings.forget);
    rates["fire"].push_back(operations / timings.fire);
  }
  fmt::print("\npool operations per second\n");
  for (const auto& [name, rate] : rates) fmt::print("  {:<12} {:>12.0f}\n", name, median(rate));
  return rates;
}

}  // namespace parley::bench
