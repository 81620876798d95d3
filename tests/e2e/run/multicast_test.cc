// SPDX-License-Identifier: Apache-2.0
//
// Multicast on real processes: through `parley submit` and `parley watch`, and in an application
// that embeds its node.
#include <parley/node.h>

#include <algorithm>
#include <array>
#include <mutex>

#include "tests/e2e/program_fixture.h"

namespace parley::e2e {
namespace {

class MulticastProcessTest : public ProgramTest {
 protected:
  explicit MulticastProcessTest(const std::string& name = "multicast") : ProgramTest(name) {
    program_ = "multicast";
  }

  Finished give(const std::string& node, const std::string& arguments) const {
    return run_parley("submit " + file() + " -p multicast --node " + node + ' ' + arguments);
  }
  std::string watch(const std::string& node, int count) const {
    return run_parley("watch " + file() + " -p multicast --all --node " + node + " --count " +
                      std::to_string(count))
        .output;
  }
  std::string file_with(const std::string& content) const {
    const std::string path = (directory_ / "content").string();
    std::ofstream{path, std::ios::binary} << content;
    return path;
  }
  void start_three() {
    for (const char* node : {"c1", "c2", "c3"}) start(node);
    for (const char* node : {"c1", "c2", "c3"}) ASSERT_TRUE(hears("joined()", node)) << node;
  }
  void embed(const std::string& name) {
    node_.emplace(node::Options{
        .file = file(), .node = name, .on_output = [this](const node::Output& output) {
          if (output.program != "multicast") return;
          const std::scoped_lock lock{mutex_};
          seen_.push_back({output.name});
          seen_.back().insert(seen_.back().end(), output.arguments.begin(), output.arguments.end());
        }});
    ASSERT_TRUE(node_->status()) << node_->status().error;
  }
  bool embedded_sees(const std::vector<std::string>& output) {
    return eventually([&] {
      const std::scoped_lock lock{mutex_};
      return std::ranges::count(seen_, output) == 1;
    });
  }

  std::mutex mutex_;
  std::vector<std::vector<std::string>> seen_;
  std::optional<node::Node> node_;
};

TEST_F(MulticastProcessTest, BytesReachEveryMemberAndNumbersSurviveAKill) {
  const std::string binary{"\xEF\xBB\xBF\0\r\n\"", 7};
  start_three();
  ASSERT_EQ(give("c2", "send --file " + file_with(binary)).status, 0);
  EXPECT_EQ(watch("c3", 2),
            "c3 output joined()\nc3 output deliver(c2, 1, HEX(\"efbbbf000d0a22\"))\n");
  const Finished large = give("c2", "send --file " + file_with(std::string(65'537, 'x')));
  EXPECT_EQ(large.status, 2);
  EXPECT_NE(large.output.find("at most 65536 bytes"), std::string::npos) << large.output;

  kill_hard("c2");
  embed("c2");
  EXPECT_TRUE(node_->submit("multicast", "send", {""}, {.timeout = std::chrono::seconds{60}}));
  EXPECT_TRUE(hears("deliver(c2, 2, \\\"\\\")", "c1")) << events("c1");
  ASSERT_EQ(give("c1", "'send(HEX(\"efbbbf000d0a22\"))'").status, 0);
  EXPECT_TRUE(embedded_sees({"deliver", "c1", "1", binary}));
  EXPECT_TRUE(embedded_sees({"deliver", "c2", "2", ""}));
}

TEST_F(MulticastProcessTest, AWatcherThatFallsBehindIsToldHowMuchItLost) {
  start("c1");
  start("c3");
  embed("c2");
  const std::string message(65'536, 'x');
  for (int sent = 0; sent < 260; ++sent) {  // The node keeps 16 MiB of outputs.
    ASSERT_TRUE(eventually([&] { return node_->submit("multicast", "send", {message}).ok(); }));
  }
  ASSERT_TRUE(embedded_sees({"deliver", "c2", "260", message}));
  EXPECT_NE(events("c2").find("\"dropped\":6,"), std::string::npos);
}

class OrderedMulticastProcessTest : public MulticastProcessTest {
 protected:
  OrderedMulticastProcessTest() : MulticastProcessTest("ordered_multicast") {
    std::ifstream in{file()};
    const std::string text{std::istreambuf_iterator<char>{in}, {}};
    std::ofstream{file()} << std::regex_replace(text, std::regex{"transfer_state = false"},
                                                "transfer_state = true");
  }
};

TEST_F(OrderedMulticastProcessTest, AJoinerContinuesAfterTheStateThatAnApplicationSupplied) {
  start_three();
  ASSERT_EQ(give("c3", "'send(\"first\")'").status, 0);
  ASSERT_TRUE(eventually([&] {
    const std::string group = http(metrics_["c1"], "GET", "/programs/group/events?after=0").body;
    return group.contains("Cleanup_each");
  }));
  embed("c4");
  // The joiner asks one member at a time, and the others refuse the state.
  const std::string state = "'state(1)' --file " + file_with({"\0state", 6});
  ASSERT_TRUE(eventually([&] {
    return std::ranges::any_of(std::array{"c1", "c2", "c3"}, [&](const char* node) {
      return events(node).contains("state_wanted(1)") && give(node, state).status == 0;
    });
  }));
  ASSERT_TRUE(embedded_sees({"joined"}));
  ASSERT_EQ(give("c3", "'send(\"second\")'").status, 0);
  ASSERT_TRUE(embedded_sees({"deliver", "c3", "2", "second"}));
  const std::scoped_lock lock{mutex_};
  EXPECT_EQ(seen_, (std::vector<std::vector<std::string>>{
                       {"restore", {"\0state", 6}}, {"joined"}, {"deliver", "c3", "2", "second"}}));
}

}  // namespace
}  // namespace parley::e2e
