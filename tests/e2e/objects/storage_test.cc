// SPDX-License-Identifier: Apache-2.0
//
// What a disk can do to a running store, seen from outside: the exit status, the one
// message, and that nothing acknowledged is lost.
#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "tests/e2e/objects/shipped_cluster.h"
#include "tests/torture/resp_client.h"

namespace parley::e2e {
namespace {

namespace fs = std::filesystem;

/// A small disk of its own, which only root can have.
class SmallDisk {
 public:
  explicit SmallDisk(fs::path place) : place_(std::move(place)) {
    fs::create_directories(place_);
    mounted_ = ::mount("tmpfs", place_.c_str(), "tmpfs", 0, "size=32m") == 0;
    if (!mounted_) why_not_ = std::strerror(errno);
  }
  ~SmallDisk() {
    if (mounted_) ::umount2(place_.c_str(), MNT_DETACH);
  }
  SmallDisk(const SmallDisk&) = delete;
  SmallDisk& operator=(const SmallDisk&) = delete;

  bool mounted() const { return mounted_; }
  const std::string& why_not() const { return why_not_; }
  void fill() const {
    std::ofstream ballast{place_ / "ballast", std::ios::binary | std::ios::app};
    const std::string page(4'096, 'x');
    while (ballast) ballast << page << std::flush;
  }
  void empty() const { fs::remove(place_ / "ballast"); }
  bool make_read_only() const {
    return ::mount("tmpfs", place_.c_str(), "tmpfs", MS_REMOUNT | MS_RDONLY, nullptr) == 0;
  }

 private:
  fs::path place_;
  bool mounted_ = false;
  std::string why_not_;
};

/// The newest log file of the node's store, whose names grow.
fs::path log_file(const ShippedCluster& cluster, const std::string& node,
                  const std::string& store) {
  fs::path newest;
  for (const auto& entry : fs::directory_iterator{cluster.data_of(node) / store}) {
    const std::string extension = entry.path().extension();
    if (extension == ".log" || extension == ".journal") newest = std::max(newest, entry.path());
  }
  return newest;
}

Edits with_store(const std::string& name) {
  return {{"store = .*", "store = \"" + name + "\""}};
}

std::vector<std::string> messages_in(const std::string& log) {
  std::vector<std::string> messages;
  std::istringstream lines{log};
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with("parley: ")) messages.push_back(line);
  }
  return messages;
}

bool page_shows(const ShippedCluster& cluster, const std::string& node, const char* path,
                const std::string& text) {
  return eventually([&] { return cluster.get(node, path).body.find(text) != std::string::npos; });
}

std::string leader_of_store(const ShippedCluster& cluster) {
  const auto status = nlohmann::json::parse(cluster.get("r1", "/status").body, nullptr, false);
  return status.is_object() ? status["instances"][0].value("leader", "") : "";
}

TEST(StorageTest, AFullLeaderCountsAsFailedAndCatchesUpWhenSpaceReturns) {
  ShippedCluster cluster{"kv.toml", with_store("rocksdb")};
  std::map<std::string, SmallDisk> disks;
  for (const char* node : {"r1", "r2", "r3"}) {
    const SmallDisk& disk = disks.try_emplace(node, cluster.data_of(node)).first->second;
    if (!disk.mounted()) GTEST_SKIP() << "a tmpfs cannot be mounted here: " << disk.why_not();
  }
  cluster.start_all();
  std::string full;
  ASSERT_TRUE(eventually([&] { return !(full = leader_of_store(cluster)).empty(); }));
  const std::string other = full == "r1" ? "r2" : "r1";
  const auto write = [&](const std::string& node) {
    return run_shell("head -c 262144 /dev/zero | redis-cli -u redis://" + cluster.resp(node) +
                     " -x SET ballast")
        .output;
  };
  // The node has a reserve, and frees some space later.
  ASSERT_TRUE(eventually([&] {
    disks.at(full).fill();
    return cluster.log_of(full).find("because this node's disk is full") != std::string::npos;
  }));
  EXPECT_TRUE(eventually([&] { return leader_of_store(cluster) != full; }));
  EXPECT_TRUE(page_shows(cluster, other, "/status", "The disk is full on " + full));
  EXPECT_TRUE(page_shows(cluster, other, "/status", "tolerates no failure"));
  EXPECT_EQ(write(full), "OK\n");

  Load load{cluster.folder(), cluster.addresses()};
  ASSERT_TRUE(eventually([&] {
    disks.at(full).fill();
    EXPECT_EQ(write(other), "OK\n");
    return cluster.get(full, "/readyz").body == "the store is waiting for disk space\n";
  }));
  EXPECT_TRUE(load.goes_on());
  cluster.kill_hard(full);
  disks.at(full).fill();
  cluster.start(full);
  EXPECT_TRUE(page_shows(cluster, full, "/readyz", "the store is waiting for disk space"));
  disks.at(full).empty();
  EXPECT_TRUE(cluster.is_ready(full));
  load.finish_and_judge();
  EXPECT_TRUE(messages_in(cluster.log_of(full)).empty()) << cluster.log_of(full);
  cluster.stop_all();
}

TEST(StorageTest, ANodeWhoseOutputNobodyReadsStartsServesAndStops) {
  ShippedCluster cluster{"kv.toml"};
  const fs::path log = cluster.folder() / "r1.log";
  ASSERT_EQ(::mkfifo(log.c_str(), 0600), 0);
  const int pipe = ::open(log.c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC);
  while (::write(pipe, "x", 1) == 1) {
  }
  cluster.start("r1");
  cluster.start("r2");
  cluster.start("r3");
  const bool is_ready = cluster.is_ready("r1");
  fs::remove(log);  // Nothing else may wait for the pipe.
  ASSERT_TRUE(is_ready);
  cluster.stop("r3");
  EXPECT_TRUE(eventually([&] {
    return run_shell("redis-cli -u redis://" + cluster.resp("r1") + " SET k v").output == "OK\n";
  }));
  cluster.stop_all();
  ::close(pipe);
}

TEST(StorageTest, AReadOnlyDirectoryIsRefused) {
  ShippedCluster cluster{"kv.toml"};
  const SmallDisk disk{cluster.data_of("r3")};
  if (!disk.mounted()) GTEST_SKIP() << "a tmpfs cannot be mounted here: " << disk.why_not();
  cluster.start_all();
  cluster.stop_all();
  ASSERT_TRUE(disk.make_read_only()) << std::strerror(errno);
  const Finished run = run_parley("run " + cluster.file() + " --node r3");
  EXPECT_EQ(run.status, 74) << run.output;
  EXPECT_NE(run.output.find(cluster.data_of("r3").string()), std::string::npos) << run.output;
  EXPECT_NE(run.output.find("Read-only file system"), std::string::npos) << run.output;
}

// Goal: what a crash leaves of the last write is cut, and costs nothing that was acknowledged.
TEST(StorageTest, ATornEndOfTheLogIsCutAndKeptWhileAMemberStaysOff) {
  ShippedCluster cluster{"kv.toml", with_store("rocksdb")};
  cluster.start_all();
  Load load{cluster.folder(), cluster.addresses()};
  ASSERT_TRUE(load.goes_on());
  for (const char* node : {"r1", "r2", "r3"}) cluster.kill_hard(node);
  for (const char* node : {"r1", "r2", "r3"}) {
    std::ofstream{log_file(cluster, node, "rocksdb"), std::ios::app | std::ios::binary}
        << "half a record";
  }
  for (const char* node : {"r1", "r2"}) cluster.start(node);
  EXPECT_TRUE(cluster.is_ready("r1"));
  EXPECT_TRUE(load.goes_on());
  EXPECT_TRUE(fs::is_regular_file(cluster.data_of("r1") / "damaged" / "rocksdb.torn.1"));
  cluster.start("r3");
  EXPECT_TRUE(cluster.is_ready("r3"));
  load.finish_and_judge();
  cluster.stop_all();
}

class StoreTest : public testing::TestWithParam<std::string> {};

TEST_P(StoreTest, DamageInTheMiddleOfTheLogIsNamedAndRepairedUnderLoad) {
  ShippedCluster cluster{"kv.toml", with_store(GetParam())};
  cluster.start_all();
  Load load{cluster.folder(), cluster.addresses()};
  ASSERT_TRUE(load.goes_on());
  cluster.kill_hard("r2");
  const fs::path log = log_file(cluster, "r2", GetParam());
  // A log may be followed by zeros that are kept for what is to come.
  std::ifstream in{log, std::ios::binary};
  const std::string content{std::istreambuf_iterator<char>{in}, {}};
  const auto middle = static_cast<std::streamoff>(content.find_last_not_of('\0') / 2);
  std::fstream{log, std::ios::in | std::ios::out | std::ios::binary}.seekp(middle).put(
      static_cast<char>(~content[static_cast<std::size_t>(middle)]));
  cluster.start("r2");
  EXPECT_TRUE(cluster.is_ready("r2"));
  EXPECT_NE(cluster.log_of("r2").find(log.filename().string()), std::string::npos);
  EXPECT_TRUE(fs::exists(cluster.data_of("r2") / "damaged" / (GetParam() + ".1") / log.filename()));
  cluster.kill_hard("r1");
  EXPECT_TRUE(load.goes_on());
  cluster.start("r1");
  EXPECT_TRUE(cluster.is_ready("r1"));
  load.finish_and_judge();
  cluster.stop_all();
}

// Goal: a member that forgot its promises is not a new node.
TEST_P(StoreTest, AnEmptiedStoreIsRecovered) {
  ShippedCluster cluster{"kv.toml", with_store(GetParam())};
  cluster.start_all();
  cluster.stop_all();
  for (const auto& entry : fs::directory_iterator{cluster.data_of("r2") / GetParam()}) {
    fs::remove(entry.path());
  }
  cluster.start_all();
  EXPECT_NE(cluster.log_of("r2").find("found an empty store"), std::string::npos);
  EXPECT_TRUE(eventually(
      [&] { return cluster.log_of("r2").find("recovered after") != std::string::npos; }));
}

INSTANTIATE_TEST_SUITE_P(Durable, StoreTest, testing::Values("rocksdb", "journal"),
                         [](const auto& shown) { return shown.param; });

TEST(StorageTest, DataOfAnotherClusterIsRefusedAlthoughItsDeploymentIsTheSame) {
  ShippedCluster one{"kv.toml"};
  one.start_all();
  one.stop_all();
  const ShippedCluster other{"kv.toml"};
  fs::copy(one.data_of("r1"), other.data_of("r1"), fs::copy_options::recursive);
  const Finished run = run_parley("run " + other.file() + " --node r1");
  EXPECT_EQ(run.status, 78) << run.output;
  EXPECT_NE(run.output.find("found data of another cluster"), std::string::npos) << run.output;
}

TEST(StorageTest, DataOfAnotherBackendIsRefusedWithTheCommandsThatCarryItOver) {
  ShippedCluster cluster{"kv.toml", with_store("rocksdb")};
  cluster.start_all();
  cluster.stop_all();
  for (const char* copy : {"revision.0", "revision.0.spare"})  // As after release 0.3.0.
    ASSERT_TRUE(fs::remove(cluster.data_of("r1") / copy));
  const std::string other = cluster.variant({{"backend = .*", "backend = \"chain\""}});
  const Finished run = run_parley("run " + other + " --node r1");
  EXPECT_EQ(run.status, 78) << run.output;
  EXPECT_NE(
      run.output.find(
          "expected kv with backend chain and store rocksdb, found kv with backend multi_paxos"),
      std::string::npos)
      << run.output;
  EXPECT_NE(run.output.find("parley objects export OLD.toml kv"), std::string::npos) << run.output;
  EXPECT_NE(run.output.find("parley objects import NEW.toml kv"), std::string::npos) << run.output;
}

}  // namespace
}  // namespace parley::e2e
