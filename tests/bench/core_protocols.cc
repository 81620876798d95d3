// SPDX-License-Identifier: Apache-2.0
//
// What a protocol over properties computes for one token, without the engine, the topology and
// the link: two components and their entity go through the rounds of CoordinatedPhases. A round
// takes two tokens.
#include <benchmark/benchmark.h>

#include "apps/lang/properties/compile.h"
#include "apps/lang/properties/interpreted_protocols.h"
#include "core/base/assert.h"
#include "core/loader/loader.h"
#include "tests/bench/core_setting.h"
#include "tests/fixtures/properties/coordinated_phases.h"
#include "tests/support/directories.h"

namespace parley::bench {
namespace {

class PhaseCounter final : public Application {
 public:
  void call(std::uint16_t /*method*/, ByteView /*arguments*/) override { ++phases_; }
  void call_each(std::uint16_t /*method*/, const IntegerSet& /*set*/) override {}
  bool ask(std::uint16_t /*method*/, ByteView /*arguments*/) override { return false; }
  std::int64_t phases() const { return phases_; }

 private:
  std::int64_t phases_ = 0;
};

/// As a stack does it (oracle/hierarchy), with the memory that it reuses.
class PhasesOfTwo {
 public:
  explicit PhasesOfTwo(const Protocol& protocol) : protocol_(protocol) {
    for (std::uint32_t seat = 0; seat < 2; ++seat) {
      components_[seat] = protocol.create(EntityKind::Component);
      components_[seat]->configure(
          {.epoch = Epoch{1}, .self = siblings[seat], .seat = seat, .siblings = siblings},
          application_);
      components_[seat]->start(application_);
    }
    root_->configure({.epoch = Epoch{1}, .self = EntityId{entity_with_members_first}},
                     application_);
  }

  void go_round() {
    for (std::size_t seat = 0; seat < 2; ++seat) {
      said_[seat].clear();
      Writer out{said_[seat]};
      components_[seat]->contribute(true, out);
    }
    Reader left{said_[0]};
    Reader right{said_[1]};
    folded_.clear();
    Writer fold{folded_};
    protocol_.fold(left, right, fold);
    Reader aggregate{folded_};
    const Version version{Epoch{1}, ++round_};
    root_->take({.version = version, .members = 2, .contributors = 2}, aggregate, application_);
    announcement_.clear();
    Writer announce{announcement_};
    root_->announce(announce);
    for (const auto& component : components_) {
      Reader in{announcement_};
      component->learn(version, in, application_);
    }
  }
  std::int64_t phases() const { return application_.phases(); }

 private:
  static constexpr EntityId siblings[] = {EntityId{0}, EntityId{1}};

  const Protocol& protocol_;
  PhaseCounter application_;
  std::unique_ptr<Agent> components_[2];
  std::unique_ptr<Agent> root_ = protocol_.create(EntityKind::Root);
  std::uint64_t round_ = 0;
  Bytes said_[2];
  Bytes folded_;
  Bytes announcement_;
};

void measure_phases(benchmark::State& state, const Protocol& protocol) {
  PhasesOfTwo both{protocol};
  for (auto _ : state) both.go_round();
  // Each round is a phase of both.
  if (both.phases() < 2 * static_cast<std::int64_t>(state.iterations()) - 2) {
    state.SkipWithError("the components do not advance through the phases");
  }
  state.SetItemsProcessed(2 * static_cast<std::int64_t>(state.iterations()));
}

/// Never unloaded.
const ProgramFactory& compiled_phases() {
  static const LoadedPlugins* const loaded = new LoadedPlugins(load_plugins(
      scan_plugins(std::vector<std::filesystem::path>{build_root() + "/bench_plugins"})));
  const ProgramFactory* factory = loaded->catalogue.program("compiled_phases");
  PARLEY_ASSERT(factory != nullptr);
  return *factory;
}

Protocols interpreted(std::string_view text) {
  const SourceText source{"coordinated_phases.pf", std::string{text}};
  Diagnostics unsaid;  // It was compiled before.
  properties::CompiledSource compiled = properties::compile(source, unsaid);
  return properties::InterpretedProtocols{source, std::move(compiled.analysis.unit)}.protocols();
}

}  // namespace

void register_protocols(std::vector<Ratio>& ratios) {
  static const Protocols forms[] = {compiled_phases().protocols(),
                                    {std::make_shared<hand_written::CoordinatedPhases>()},
                                    interpreted(compiled_phases().source())};
  static constexpr const char* names[] = {"token/compiled", "token/hand_written",
                                          "token/interpreted"};
  for (std::size_t i = 0; i < std::size(forms); ++i) {
    benchmark::RegisterBenchmark(
        names[i], [i](benchmark::State& state) { measure_phases(state, *forms[i].front()); });
  }
  ratios.push_back({"CoordinatedPhases: compiled / interpreted", names[0], names[2]});
  ratios.push_back({"CoordinatedPhases: compiled / hand-written", names[0], names[1]});
}

}  // namespace parley::bench
