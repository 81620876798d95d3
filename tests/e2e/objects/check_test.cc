// SPDX-License-Identifier: Apache-2.0
//
// The cache tree outside the lab: `[check] refinement` while nodes run, and
// `parley objects tree` afterwards.
#include "tests/e2e/objects/shipped_cluster.h"
#include "tests/support/directories.h"
#include "tests/torture/resp_client.h"

namespace parley::e2e {
namespace {

namespace fs = std::filesystem;

const Edits checked = {{"\\[resp\\]",
                        "[check]\nrefinement = true\n[trace]\nfile = \"run.trace\"\n"
                        "[resp]"}};

/// Effect: writes until the answer is `count` or nobody answers.
bool increments(const std::string& address, int count) {
  torture::RespClient client;
  return eventually([&] {
    if (!client.connected() && !client.connect(address, std::chrono::seconds{1})) return false;
    return client.commands({{"INCR", "n"}}, std::chrono::seconds{10}).integer >= count;
  });
}

TEST(CheckTest, ASoundStoreRunsCheckedOverRestartsAndItsTreeIsDrawn) {
  ShippedCluster cluster{"kv.toml", checked};
  for (const int count : {100, 200}) {
    Process all{{"run", cluster.file()}, cluster.folder() / "all.log"};
    ASSERT_TRUE(increments(cluster.resp("r2"), count)) << all.output();
    all.signal(SIGTERM);
    EXPECT_EQ(all.wait(), 0) << all.output();
  }
  const fs::path page = cluster.folder() / "tree.html";
  const Finished drawn =
      run_parley("objects tree " + cluster.file() + " kv --html " + page.string());
  EXPECT_EQ(drawn.status, 0) << drawn.output;
  EXPECT_NE(drawn.output.find("of 6 traces"), std::string::npos) << drawn.output;
  EXPECT_NE(drawn.output.find("└─ time "), std::string::npos) << drawn.output;
  std::ifstream in{page};
  const std::string html{std::istreambuf_iterator<char>{in}, {}};
  EXPECT_NE(html.find("\"kind\": \"elected\""), std::string::npos) << html.substr(0, 3'000);
}

// Goal: a backend that commits without a quorum is stopped before a client hears of it.
TEST(CheckTest, AViolationEndsTheProcessAndSaysWhatAndWhere) {
  ShippedCluster cluster{"kv.toml", checked};
  const fs::path plugins = cluster.folder() / "plugins";
  fs::create_directory(plugins);
  for (const auto& entry : fs::recursive_directory_iterator{build_root() + "/plugins"}) {
    const fs::path name = entry.path().filename();
    if (entry.path().extension() != ".so" || name == "multi_paxos.so") continue;
    // Plugins of different kinds may have the same name.
    const fs::path folder = plugins / entry.path().parent_path().filename();
    fs::create_directory(folder);
    fs::create_symlink(entry.path(), folder / name);
  }
  fs::create_symlink(build_root() + "/tests/mutations/SmallerQuorum/multi_paxos.so",
                     plugins / "multi_paxos.so");
  const std::string file = cluster.variant({{"directories = .*", "directories = [\"plugins\"]"}});
  Process all{{"run", file}, cluster.folder() / "all.log"};
  torture::RespClient client;
  // Its first leader needs no votes but its own, and so may end it before this.
  ASSERT_TRUE(eventually([&] {
    return client.connect(cluster.resp("r1"), std::chrono::seconds{1}) ||
           all.output().find("parley: refinement") != std::string::npos;
  }));
  if (client.connected()) {
    EXPECT_NE(client.commands({{"INCR", "n"}}, std::chrono::seconds{10}).kind,
              torture::RespReply::Kind::Integer);
  }
  EXPECT_EQ(all.wait(), 1) << all.output();
  EXPECT_NE(all.output().find("parley: refinement: I8_quorum_evidence"), std::string::npos)
      << all.output();
  EXPECT_NE(all.output().find("run.trace"), std::string::npos) << all.output();
}

}  // namespace
}  // namespace parley::e2e
