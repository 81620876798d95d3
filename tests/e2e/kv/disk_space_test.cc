// SPDX-License-Identifier: Apache-2.0
//
// Nodes that run short of disk space or file descriptors, and snapshots that fall due by work.
#include <sys/mount.h>
#include <sys/resource.h>

#include "tests/e2e/kv/kv_cluster.h"

namespace parley::e2e::disk_space_test {

namespace fs = std::filesystem;
using ::testing::IsSubstring;

class DiskSpaceTest : public KvCluster, public ::testing::WithParamInterface<const char*> {
 protected:
  void SetUp() override {
    std::string text = store_text({.tail = "request_timeout = \"20s\"\n"});
    text.replace(text.find("journal"), 7, GetParam());
    std::ofstream{file()} << text;
    fs::create_directories(disk_);
    if (::mount("tmpfs", disk_.c_str(), "tmpfs", 0, "size=32m") != 0)
      GTEST_SKIP() << "only root can mount a tmpfs";
    KvCluster::SetUp();
  }
  void TearDown() override {
    stop_all();
    ::umount2(disk_.c_str(), MNT_DETACH);
  }

  /// Writes `count` values of 64 KiB through r1, and returns the replies.
  std::string write(const std::string& command, int count) const {
    return run_shell("head -c 65536 /dev/zero | redis-cli -p " + port("r1") + " -r " +
                     std::to_string(count) + " -x " + command)
        .output;
  }
  bool shows(const std::string& node, const char* path, const std::string& text) const {
    return eventually([&] { return http(metrics_.at(node), "GET", path).body.contains(text); });
  }
  bool resumes() const {
    return eventually([&] { return cli("r1", "SET k v").output == "OK\n"; });
  }
  void expect_only_reads_and_deletes(const std::string& node) const {
    ASSERT_TRUE(shows(node, "/readyz", "reads and deletes only: the disk is full on r2\n"));
    EXPECT_EQ(http(metrics_.at(node), "GET", "/readyz?writes").status, 503);
    for (const char* command : {"SET k w", "-n 1 INCR n", "EVAL return 0"})
      EXPECT_PRED_FORMAT2(IsSubstring, "NOSPACE the disk of r2", cli(node, command).output);
    const std::string replies =
        throw_bytes(resp_.at(node),
                    "SET k w\r\nDEL none\r\nGET k\r\nMULTI\r\nDEL none\r\nEXEC\r\n"
                    "MULTI\r\nDEL k\r\nSET n 1\r\nEXEC\r\nQUIT\r\n");
    EXPECT_PRED_FORMAT2(IsSubstring,
                        "applied\r\n:0\r\n$1\r\nv\r\n+OK\r\n+QUEUED\r\n*1\r\n:0\r\n"
                        "+OK\r\n+QUEUED\r\n+QUEUED\r\n-NOSPACE",
                        replies);
    EXPECT_EQ(http(metrics_.at(node), "POST", "/objects/kv/invoke?branch=1", "SET k w").status,
              507);
  }

  fs::path disk_ = directory_ / "var" / "r2";
};

TEST_P(DiskSpaceTest, ASmallDiskIsCompactedThenRefusesWritesAndResumes) {
  stop("r3");  // Every write needs r2 now.
  ASSERT_TRUE(shows("r1", "/metrics", "parley_peer_reachable{peer=\"r3\"} 0"));
  ASSERT_TRUE(resumes());
  EXPECT_EQ(write("RPUSH list", 100).find("NOSPACE"), std::string::npos);
  EXPECT_EQ(write("SET k", 500).find("NOSPACE"), std::string::npos);
  ASSERT_TRUE(resumes());

  // The other process also takes the space that the node frees by compacting.
  ASSERT_TRUE(eventually([&] {
    run_shell("cat /dev/zero >> " + (disk_ / "other").string());
    return write("RPUSH list", 5).contains("NOSPACE");
  }));
  EXPECT_EQ(cli("r2", "LTRIM list 0 99").output, "OK\n");
  fs::remove(disk_ / "other");
  ASSERT_TRUE(resumes());

  EXPECT_PRED_FORMAT2(IsSubstring, "NOSPACE", write("RPUSH list", 200));
  kill_hard("r2");
  start("r2");
  ASSERT_TRUE(serves("r2"));
  // A restart may free a little space.
  write("RPUSH list", 50);
  for (const char* node : {"r1", "r2"}) expect_only_reads_and_deletes(node);
  EXPECT_TRUE(shows("r2", "/metrics", "parley_disk_full 1\n"));
  EXPECT_TRUE(shows("r1", "/status", "Out of space"));
  EXPECT_EQ(cli("r1", "FLUSHALL").output, "OK\n");
  EXPECT_TRUE(resumes());
}

INSTANTIATE_TEST_SUITE_P(Stores, DiskSpaceTest, ::testing::Values("journal", "rocksdb"));

using ScarceResourcesTest = KvCluster;

TEST_F(ScarceResourcesTest, ConnectionsToEveryPortLeaveDescriptorsForTheStore) {
  const std::string info = cli("r2", "INFO server").output;
  const rlimit few{128, 128};
  ASSERT_EQ(::prlimit(std::stoi(info.substr(info.find("process_id:") + 11)), RLIMIT_NOFILE, &few,
                      nullptr),
            0);
  stop("r3");  // Every write needs r2 now.
  ASSERT_TRUE(serves("r1"));
  const SilentConnections clients{resp_.at("r2"), 120};
  const SilentConnections monitors{metrics_.at("r2"), 120};
  const SilentConnections peers{links_.at("r2"), 120};
  const std::string write =
      "head -c 500000 /dev/zero | redis-cli -p " + port("r1") + " -r 40 -x SET k | uniq";
  EXPECT_EQ(run_shell(write).output, "OK\n");
  EXPECT_EQ(http(metrics_.at("r2"), "GET", "/healthz").status, 200);
}

TEST_F(ScarceResourcesTest, CostlyCommandsMakeASnapshotDueAlthoughTheLogIsSmall) {
  cli("r1", "SADD set $(seq 20000)");
  EXPECT_TRUE(eventually([&] {
    cli("r1", "-r 10 ZUNIONSTORE all 2 set set");
    const std::string metrics = http(metrics_.at("r2"), "GET", "/metrics").body;
    const std::size_t line = metrics.find("\nparley_multi_paxos_compacted_total");
    return line != std::string::npos && metrics.at(metrics.find(' ', line) + 1) != '0';
  }));
}

}  // namespace parley::e2e::disk_space_test
