// SPDX-License-Identifier: Apache-2.0
//
// `parley tune` as an operator uses it. Searches take fixed costs, so no result depends on the
// speed of this machine.
#include <gmock/gmock.h>

#include <cstdlib>
#include <fstream>
#include <nlohmann/json.hpp>

#include "tests/e2e/process.h"
#include "tests/support/directories.h"

namespace parley::e2e::tune_test {
namespace {

using nlohmann::json;
using ::testing::HasSubstr;
using ::testing::Not;

class TuneTest : public ::testing::Test {
 protected:
  TuneTest() {
    std::string made = (std::filesystem::temp_directory_path() / "parley_tune.XXXXXX").string();
    if (::mkdtemp(made.data()) != nullptr) directory_ = made;
  }
  ~TuneTest() override { std::filesystem::remove_all(directory_); }

  std::string write(const std::string& name, const std::string& text) const {
    std::ofstream{directory_ / name} << text;
    return (directory_ / name).string();
  }
  static std::string content_of(const std::string& file) {
    std::ifstream in{file};
    return {std::istreambuf_iterator<char>{in}, {}};
  }

  json tuned(const std::string& arguments) const {
    const Finished run = run_parley("tune " + arguments + " --json --costs " + costs_);
    EXPECT_EQ(run.status, 0) << run.output;
    return json::parse(run.output, nullptr, false);
  }

  static std::string refusal(const std::string& arguments, int status = 78) {
    const Finished run = run_parley("tune " + arguments);
    EXPECT_EQ(run.status, status) << arguments << '\n' << run.output;
    return run.output;
  }

  std::filesystem::path directory_;
  const std::string configs_ = source_root() + "/configs/";
  const std::string kv_ = configs_ + "kv.toml";
  const std::string pbft_ = configs_ + "kv_pbft.toml";
  const std::string costs_ = source_root() + "/tests/fixtures/tune_costs.toml";
};

TEST_F(TuneTest, AGatewayWithAThinUplinkSendsEachRequestOnceAndPastedRulesDoAsPredicted) {
  const std::string setting =
      " --network " + configs_ +
      "networks/thin_uplink.toml --clients 8 --value-size 1000 --operations 48";
  const json report = tuned(pbft_ + setting + " --vary dissemination --top 1");
  const json& best = report.at("best").at(0);
  EXPECT_EQ(report.at("as_written").at("busiest"), "the uplink of g1");
  EXPECT_NE(best.at("options").at("dissemination from clients"), "direct");
  EXPECT_GT(best.at("throughput"), 1.5 * report.at("as_written").at("throughput").get<double>());

  std::string text = content_of(pbft_);
  std::size_t offset = 0;
  for (int line = 1; line < report.at("paste_above_line"); ++line)
    offset = text.find('\n', offset) + 1;
  const std::string pasted =
      write("pasted.toml", text.insert(offset, best.at("toml").get<std::string>()));
  const Finished checked = run_parley("config check " + pasted);
  EXPECT_EQ(checked.status, 0) << checked.output;
  EXPECT_EQ(tuned(pasted + setting + " --predict").at("as_written").at("throughput"),
            best.at("throughput"));
  EXPECT_GT(best.at("overloaded").at("throughput"), 0.7 * best.at("throughput").get<double>());

  // Every choice of this search replaces the pasted stage by direct sending.
  const json again = tuned(pasted + setting + " --vary compress");
  for (const json& each : again.at("best"))
    EXPECT_GE(each.at("throughput"), again.at("as_written").at("throughput"));
}

TEST_F(TuneTest, ThroughputOnAThinLinkStaysNearItsPeak) {
  const std::string gateway = "[[machine]]\nnodes = 'g1'\nuplink = '2Mbit'\n";
  const std::string all = "bandwidth = '2Mbit'\n";
  for (const auto& [file, network] : {std::pair{pbft_, gateway}, {pbft_, all}, {kv_, all}}) {
    const std::string setting = file + " --predict --value-size 1000 --operations 600 --network " +
                                write("thin.toml", "delay = '1ms'\n" + network) + " --clients ";
    double peak = 0;
    for (const int clients : {1, 8, 256}) {
      const double rate =
          tuned(setting + std::to_string(clients)).at("as_written").at("throughput");
      EXPECT_GT(rate, 0.7 * peak) << file << ' ' << network << clients;
      peak = std::max(peak, rate);
    }
  }
}

TEST_F(TuneTest, LatencyIsTheRoundTripsOfTheProtocol) {
  const std::string network = write("far.toml",
                                    "\xEF\xBB\xBF"
                                    "delay = '10ms'\r\nsync = '0ms'\r\n");
  // Request, PrePrepare, Prepare, Commit and Reply.
  const json report = tuned(pbft_ + " --predict --goal latency --network " + network);
  EXPECT_NEAR(report.at("as_written").at("latency_ms").get<double>(), 51, 1);
}

TEST_F(TuneTest, TheSearchAgreesWithExhaustiveSearchAndIsRepeatable) {
  const std::string arguments = kv_ + " --goal bytes --clients 8 --operations 64";
  const json found = tuned(arguments);
  const json all = tuned(arguments + " --exhaustive");
  EXPECT_EQ(found, tuned(arguments + " -j 1"));
  EXPECT_EQ(all.at("simulated"), all.at("choices"));
  EXPECT_LT(found.at("simulated"), all.at("simulated"));
  const double best = all.at("best").at(0).at("bytes");
  EXPECT_GT(best, 2 * 64) << "each value reaches two followers";
  EXPECT_LE(found.at("best").at(0).at("bytes"), 1.1 * best);
}

TEST_F(TuneTest, ATrustAssumptionNeedsPermissionAndMustBeLegal) {
  const std::string arguments = " --goal bytes --clients 1 --operations 8 --vary authentication";
  const std::string with_vpn =
      write("vpn.toml", content_of(kv_) + "[[link]]\nbetween = '* <-> *'\nprivate = true\n");
  EXPECT_THAT(tuned(with_vpn + arguments + " --top 9").dump(), Not(HasSubstr("plain")));
  EXPECT_EQ(tuned(with_vpn + arguments + " --allow plain")
                .at("best")
                .at(0)
                .at("options")
                .at("authentication"),
            "plain");
  const json open_links = tuned(kv_ + arguments + " --allow plain");
  EXPECT_THAT(open_links.at("left_out").dump(), HasSubstr("plain (D0041"));
  EXPECT_THAT(open_links.at("best").dump(), Not(HasSubstr("plain")));

  const std::string signatures = pbft_ + " --goal latency --operations 8 --vary non_repudiation";
  EXPECT_EQ(tuned(signatures).at("choices"), 4);
  const json allowed = tuned(signatures + " --allow ttp=g1,matrix=replicas");
  EXPECT_EQ(allowed.at("simulated"), 6);
  EXPECT_EQ(allowed.at("stalled"), 0);
}

TEST_F(TuneTest, MeasuredCostsRepeatTheReportOfAProgram) {
  const std::string tune = "tune " + configs_ +
                           "primary_backup.toml --input 'call(\"{value}\")' --until done "
                           "--goal latency --operations 8 --vary batch ";
  const std::string costs = (directory_ / "costs.toml").string();
  const Finished first = run_parley(tune + "--save-costs " + costs);
  ASSERT_EQ(first.status, 0) << first.output;
  EXPECT_THAT(first.output, HasSubstr("# Choice 1"));
  EXPECT_EQ(run_parley(tune + "--costs " + costs).output, first.output);
  const json measured = json::parse(run_parley("tune --mechanisms --json --costs " + costs).output);
  EXPECT_EQ(measured.at("rsa_pss").at("bytes"), 256);
  EXPECT_GT(measured.at("ttp").at("serve_ns"), 0);
}

TEST_F(TuneTest, BadInputIsNamed) {
  const std::string network =
      refusal(kv_ + " --network " +
              write("bad.toml",
                    "delay = 5\nbandwith = '1Gbit'\ncores = 0\n[[link]]\nbetween = 'r1 <-> r9'\n"));
  for (const char* problem :
       {"bad.toml:1: delay: expected a duration", "bad.toml:2: expected 'delay'",
        "bad.toml:3: cores: expected 1 to 1024", "bad.toml:5: between"}) {
    EXPECT_THAT(network, HasSubstr(problem));
  }
  EXPECT_THAT(refusal(kv_ + " --network /nonexistent"), HasSubstr("cannot be read"));
  EXPECT_THAT(refusal(kv_ + " --costs " + write("c.toml", "[host]\nwake_ns = -1\n")),
              HasSubstr("c.toml:2: wake_ns: expected an integer"));
  EXPECT_THAT(refusal(kv_ + " --method 'fly away'"), HasSubstr("found 'fly away'"));
  EXPECT_THAT(refusal(kv_ + " --instance other"), HasSubstr("expected 'kv'"));
  EXPECT_THAT(refusal(pbft_ + " --at r1"), HasSubstr("expected 'g1'"));
  EXPECT_THAT(refusal(pbft_ + " --allow ttp"), HasSubstr("ttp=NAME"));
  EXPECT_THAT(refusal(pbft_ + " --allow ttp=nobody"), HasSubstr("found 'nobody'"));
  const std::string program = configs_ + "primary_backup.toml --costs " + costs_;
  EXPECT_THAT(refusal(program), HasSubstr("--until"));
  EXPECT_THAT(refusal(program + " --input 'cal()' --until done"), HasSubstr("expected 'call'"));
  EXPECT_THAT(refusal("", 2), HasSubstr("expected a deployment"));
  // This program broadcasts only once.
  EXPECT_THAT(refusal(configs_ +
                          "reliable_broadcast.toml --input 'broadcast(\"x\")' --at n1 "
                          "--until deliver --costs " +
                          costs_,
                      3),
              HasSubstr("stalled after 1 operation"));
}

}  // namespace
}  // namespace parley::e2e::tune_test
