// SPDX-License-Identifier: Apache-2.0
//
// Every built plugin keeps the rules of its kind, whatever its name.
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "apps/lab/conformance/conformance.h"
#include "core/api/toolchain.h"
#include "core/loader/loader.h"
#include "tests/fixtures/flawed_frontend.h"
#include "tests/support/directories.h"

namespace parley {
namespace {

std::filesystem::path built(const char* folder) {
  return std::filesystem::path(build_root()) / folder;
}

/// conformance_every_plugin runs the same suites, except in the builds with sanitizers.
std::vector<PluginFile> sanitized_plugins() {
#if defined(__SANITIZE_ADDRESS__) || defined(PARLEY_ADDRESS_SANITIZER)
  return scan_plugins(std::vector{built("plugins")}).files;
#else
  return {};
#endif
}

std::string failures(const Findings& findings) {
  std::string text;
  for (const Finding& finding : findings) {
    if (!finding.passed) text += finding.rule + ": " + finding.detail + "\n" + finding.steps + "\n";
  }
  return text;
}

class PluginConformanceTest : public ::testing::TestWithParam<PluginFile> {};

TEST_P(PluginConformanceTest, KeepsTheRulesOfItsKind) {
  const PluginFile& file = GetParam();
  ASSERT_TRUE(file.usable()) << (PluginRefusal{file.path, *file.refusal}.message());
  const auto loaded = load_plugin(file);
  if (const auto* refusal = std::get_if<PluginRefusal>(&loaded)) FAIL() << refusal->message();
  const Findings findings = run_conformance(std::get<Plugin>(loaded));
  EXPECT_FALSE(findings.empty());
  EXPECT_EQ(failures(findings), "");
}

std::string test_name(const ::testing::TestParamInfo<PluginFile>& info) {
  return info.param.path.parent_path().filename().string() + "_" + info.param.path.stem().string();
}

GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(PluginConformanceTest);
INSTANTIATE_TEST_SUITE_P(Built, PluginConformanceTest, ::testing::ValuesIn(sanitized_plugins()),
                         test_name);

// The suites themselves must be able to fail.
TEST(ConformanceTest, ASuiteFindsWhatIsBroken) {
  const auto directory = built("fixtures/plugins");
  const auto loaded = load_plugin(scan_plugin(directory / "forgetful.so"));
  ASSERT_TRUE(std::holds_alternative<Plugin>(loaded));
  const std::string found = failures(run_conformance(std::get<Plugin>(loaded)));
  EXPECT_NE(found.find("the same calls return the same results"), std::string::npos) << found;
}

TEST(ConformanceTest, TheSuiteOfFrontendsPassesTheTemplateAndFindsEachFlaw) {
  const auto loaded = load_plugin(scan_plugin(built("fixtures/frontend_memcached/memcached.so")));
  const Plugin& memcached = std::get<Plugin>(loaded);
  EXPECT_EQ(failures(run_conformance(memcached)), "");
  const auto failures_with = [&](FrontendFlaw flaw) {
    return failures(run_conformance(flawed_frontend(memcached.descriptor, flaw)));
  };
  using enum FrontendFlaw;
  EXPECT_EQ(failures_with(None), "");
  const std::pair<FrontendFlaw, const char*> flaws[] = {
      {MarksWritesAsReads, "a write makes a call that is not marked as a read"},
      {AcknowledgesAtOnce, "a write is not acknowledged before its call has ended"},
      {IgnoresFailures, "a call that fails is not reported as a success"},
      {DropsFailures, "a client whose call has ended gets a reply"},
      {NeedsWholeRequests, "the calls do not depend on how a request is split"},
      {ThrowsOnEmptyLines, "no input or result makes it throw"},
      {SharesACounter, "the same events have the same effects"}};
  for (const auto& [flaw, rule] : flaws)
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, rule, failures_with(flaw));
}

/// Gives another backend the habits of Raft. It refuses pulls until a timer has fired, and a member
/// that answers no call emits its decisions only at the next heartbeat.
class TimerDriven final : public Machine {
 public:
  TimerDriven(std::unique_ptr<Machine> inner, Duration period)
      : inner_(std::move(inner)), period_(period) {}

  void step(const Input& input, Effects& effects) override {
    const auto* const fired = std::get_if<TimerFired>(&input);
    const auto* const call = std::get_if<Submit>(&input);
    const bool beats = fired != nullptr && fired->timer == heartbeat;
    if (beats || std::holds_alternative<Start>(input))
      effects.push_back(SetTimer{heartbeat, period_, period_});
    if (beats) {
      is_elected_ = true;
      return emit_decisions(effects);
    }
    if (call != nullptr && call->port == port_pull && !is_elected_) {
      const Bytes refusal = encode_outcome({.kind = OutcomeKind::NoQuorum});
      return effects.push_back(Reply{call->request, SharedBytes{refusal}});
    }
    Effects of_inner;
    inner_->step(input, of_inner);
    for (const Effect& effect : of_inner) {
      if (const auto* const decision = std::get_if<Decide>(&effect)) {
        decisions_.push_back(*decision);
      } else {
        effects.push_back(effect);
      }
    }
    const auto is_reply = [](const Effect& each) { return std::holds_alternative<Reply>(each); };
    if (std::ranges::any_of(of_inner, is_reply)) emit_decisions(effects);
  }
  void encode(StateWriter& out) const override {
    out.flag(is_elected_);
    out.varint(decisions_.size());
    for (const Decide& decision : decisions_) out.bytes(decision.value);
    inner_->encode(out);
  }
  std::unique_ptr<Machine> clone() const override {
    auto copy = std::make_unique<TimerDriven>(inner_->clone(), period_);
    copy->is_elected_ = is_elected_;
    copy->decisions_ = decisions_;
    return copy;
  }

 private:
  static constexpr TimerId heartbeat{999};

  void emit_decisions(Effects& effects) {
    for (const Decide& decision : std::exchange(decisions_, {})) effects.push_back(decision);
  }

  std::unique_ptr<Machine> inner_;
  Duration period_;
  bool is_elected_ = false;
  std::vector<Decide> decisions_;
};

struct TimerDrivenFactory final : BackendFactory {
  std::uint32_t invokes_per_pull_max() const override { return inner->invokes_per_pull_max(); }
  std::unique_ptr<Machine> create(const BackendSpec& spec) const override {
    return std::make_unique<TimerDriven>(inner->create(spec), period);
  }

  const BackendFactory* inner = nullptr;
  Duration period{};
};

TEST(ConformanceTest, ABackendMayWaitForItsTimersButNotForEver) {
  const auto loaded = load_plugin(scan_plugin(built("plugins") / "backend/single_paxos.so"));
  const auto& plugin = std::get<Plugin>(loaded);
  const auto factory = std::make_shared<TimerDrivenFactory>();
  factory->inner = static_cast<const BackendFactory*>(plugin.factory.get());
  factory->period = 2s;
  EXPECT_EQ(failures(check_backend({plugin.descriptor, factory})), "");

  factory->period = std::chrono::hours{1};
  const std::string found = failures(check_backend({plugin.descriptor, factory}));
  for (const char* text :
       {"is Ok and returns the state: a pull of the empty state was answered NoQuorum",
        "ms pass, with their timers", "once the network heals, calls succeed"})
    EXPECT_NE(found.find(text), std::string::npos) << text << '\n' << found;
}

}  // namespace
}  // namespace parley
