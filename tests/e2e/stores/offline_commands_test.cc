// SPDX-License-Identifier: Apache-2.0
//
// `parley store verify` and `parley objects salvage`, on directories of 0.1.0 and of this build.
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "apps/control/records/record_table.h"
#include "tests/e2e/stores/recorded_cluster.h"

namespace parley::e2e::offline_commands_test {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

Finished verify(const fs::path& directory) {
  return run_parley("store verify " + directory.string());
}

std::map<fs::path, std::string> contents_of(const fs::path& directory) {
  std::map<fs::path, std::string> contents;
  for (const auto& entry : fs::recursive_directory_iterator{directory}) {
    if (entry.is_regular_file()) contents[entry.path()] = text_of_file(entry.path());
  }
  return contents;
}

/// Flips a bit of `text` in every file that holds it. Returns the name of the last such file.
std::string damage(const fs::path& directory, const std::string& text) {
  std::string name;
  for (auto& [path, content] : contents_of(directory)) {
    const std::size_t at = content.find(text);
    if (at == std::string::npos) continue;
    content[at] ^= 1;
    std::ofstream{path, std::ios::binary} << content;
    name = path.filename();
  }
  EXPECT_NE(name, "") << text;
  return name;
}

/// A node that holds `text`. At least a majority does after an acknowledged write.
fs::path node_with(const RecordedCluster& cluster, const std::string& text) {
  for (const char* node : {"r1", "r2", "r3"}) {
    const fs::path directory = cluster.folder() / "data" / node;
    for (const auto& [path, content] : contents_of(directory)) {
      if (content.contains(text)) return directory;
    }
  }
  ADD_FAILURE() << "no node holds " << text;
  return {};
}

Finished salvage(const RecordedCluster& cluster, const fs::path& directory,
                 const std::string& options = "") {
  return run_parley("objects salvage " + cluster.file() + " kv " + directory.string() + ' ' +
                    (cluster.folder() / "salvaged").string() + ' ' + options);
}

/// Imports what was salvaged from `old` into `fresh`, which has no data, and starts it.
void restore(const RecordedCluster& old, RecordedCluster& fresh) {
  const Finished imported =
      run_parley("objects import " + fresh.file() + " kv " + (old.folder() / "salvaged").string());
  ASSERT_EQ(imported.status, 0) << imported.output;
  ASSERT_TRUE(fresh.start());
}

class SalvageTest : public testing::TestWithParam<std::string> {};

TEST_P(SalvageTest, OneIntactDirectoryGivesEveryKey) {
  const RecordedCluster old{GetParam()};
  const fs::path directory = old.folder() / "data/r1";
  const auto before = contents_of(directory);
  const Finished verified = verify(directory);
  EXPECT_EQ(verified.status, 0) << verified.output;
  const Finished salvaged = salvage(old, directory);
  ASSERT_EQ(salvaged.status, 0) << salvaged.output;
  EXPECT_THAT(salvaged.output, HasSubstr("The export may lack"));
  EXPECT_TRUE(contents_of(directory) == before);
  RecordedCluster fresh{"export"};
  ASSERT_NO_FATAL_FAILURE(restore(old, fresh));
  fs::copy(old.folder() / "expected.tsv", fresh.folder(), fs::copy_options::overwrite_existing);
  fresh.expect_keys("r2", /*with_versions=*/false);
}

INSTANTIATE_TEST_SUITE_P(Format1, SalvageTest, testing::ValuesIn(recorded_kv_stores()),
                         [](const auto& shown) { return shown.param; });

class DamagedDirectoryTest : public testing::TestWithParam<std::string> {
 protected:
  /// Writes two more keys with this build, and stops the nodes.
  void SetUp() override {
    ASSERT_TRUE(cluster_.start());
    EXPECT_EQ(cluster_.ask("r1", "SET first early-value"), "OK");
    EXPECT_EQ(cluster_.ask("r1", "SET second late-value"), "OK");
    const fs::path running = cluster_.folder() / "data/r1";
    for (const Finished& refused : {verify(running), salvage(cluster_, running / GetParam())}) {
      EXPECT_EQ(refused.status, 74);
      EXPECT_THAT(refused.output, HasSubstr("the node is running"));
    }
    for (const auto& entry : fs::directory_iterator{running}) {
      const fs::path name = entry.path().filename();
      if (name.extension() == ".new") continue;  // It is being written.
      const auto row = records::match(name.string() + (entry.is_directory() ? "/" : ""));
      EXPECT_TRUE(row && (row->kind != records::Kind::Store || name == GetParam()))
          << name << " needs a row in apps/control/records/record_table.cc";
    }
    cluster_.stop(SIGTERM);
    node_ = node_with(cluster_, "late-value");
  }

  RecordedCluster cluster_{"kv_multi_paxos_" + GetParam() + "_log"};
  fs::path node_;
};

TEST_P(DamagedDirectoryTest, VerifyNamesWhatIsWrong) {
  EXPECT_EQ(verify(node_).status, 0);
  EXPECT_EQ(verify(node_ / GetParam()).status, 0);
  EXPECT_EQ(verify(node_.parent_path()).status, 78);
  EXPECT_EQ(verify(node_ / "nothing").status, 74);
  for (const char* name : {"cluster.toml", "histories", "objects.code.spare", "revision.0"}) {
    const std::string intact = text_of_file(node_ / name);
    std::ofstream{node_ / name} << '?' << intact;
    const Finished refused = verify(node_);
    EXPECT_EQ(refused.status, 1);
    EXPECT_THAT(refused.output, HasSubstr(std::string{name} + ": damaged"));
    std::ofstream{node_ / name} << intact;
  }
  fs::path log;
  for (const auto& [path, content] : contents_of(node_)) {
    if (content.contains("late-value")) log = path;
  }
  std::ofstream{log, std::ios::app | std::ios::binary} << "half a record";
  Finished verified = verify(node_);
  EXPECT_EQ(verified.status, 3);
  EXPECT_THAT(verified.output, HasSubstr("torn tail"));
  const std::string file = damage(node_, "late-value");
  verified = run_parley("store verify --json " + node_.string());
  EXPECT_EQ(verified.status, 1);
  EXPECT_EQ(nlohmann::json::parse(verified.output)[0]["condition"], "damaged");
  EXPECT_THAT(verified.output, HasSubstr(file));
  fs::remove_all(node_ / GetParam());
  verified = verify(node_);
  EXPECT_EQ(verified.status, 1);
  EXPECT_THAT(verified.output, HasSubstr("missing"));
}

TEST_P(DamagedDirectoryTest, VerifyRefusesTheStoreOfAnotherNode) {
  const fs::path store = node_ / GetParam();
  const fs::path other = node_.parent_path() / (node_.filename() == "r1" ? "r2" : "r1");
  const fs::path aside = node_ / "damaged" / (GetParam() + ".1");
  fs::create_directory(aside.parent_path());
  fs::rename(store, aside);
  fs::copy(other / GetParam(), store, fs::copy_options::recursive);
  for (const fs::path& directory : {node_, store, store / "."}) {
    const Finished refused = verify(directory);
    EXPECT_EQ(refused.status, 1) << refused.output;
    EXPECT_THAT(refused.output, HasSubstr("found another store"));
  }
  EXPECT_EQ(verify(aside).status, 0);
}

TEST_P(DamagedDirectoryTest, SalvageIncludesTheLastAcknowledgedWrite) {
  const Finished salvaged = salvage(cluster_, node_);
  ASSERT_EQ(salvaged.status, 0) << salvaged.output;
  RecordedCluster fresh{"export"};
  ASSERT_NO_FATAL_FAILURE(restore(cluster_, fresh));
  EXPECT_EQ(fresh.ask("r1", "GET second"), "late-value");
  // The record of the last entry was written before that entry was committed.
  EXPECT_THAT(salvaged.output, HasSubstr("did not know to be committed"));
  EXPECT_THAT(salvage(cluster_, node_, "--committed-only").output, HasSubstr("It leaves out"));
}

TEST_P(DamagedDirectoryTest, SalvageKeepsWhatPrecedesTheDamage) {
  const std::string file = damage(node_, "late-value");
  const fs::path aside = node_ / "damaged" / (GetParam() + ".1");
  fs::create_directory(aside.parent_path());
  fs::rename(node_ / GetParam(), aside);
  const auto before = contents_of(aside);
  const Finished salvaged = salvage(cluster_, aside);
  ASSERT_EQ(salvaged.status, 0) << salvaged.output;
  EXPECT_THAT(salvaged.output, HasSubstr(file));
  EXPECT_TRUE(contents_of(aside) == before);
  RecordedCluster fresh{"export"};
  ASSERT_NO_FATAL_FAILURE(restore(cluster_, fresh));
  EXPECT_EQ(fresh.ask("r1", "GET counter"), "42");
  EXPECT_EQ(fresh.ask("r1", "GET second"), "(nil)");
}

INSTANTIATE_TEST_SUITE_P(Durable, DamagedDirectoryTest, testing::Values("journal", "rocksdb"),
                         [](const auto& shown) { return shown.param; });

TEST(SalvageRefusalTest, ADirectoryOfAnotherBackendIsRefused) {
  const RecordedCluster paxos{"kv_multi_paxos_journal_log"};
  const RecordedCluster chain{"kv_chain_journal_log"};
  const Finished refused = salvage(paxos, chain.folder() / "data/r1");
  EXPECT_EQ(refused.status, 78);
  EXPECT_THAT(refused.output, HasSubstr("use the deployment file that wrote the directory"));
}

TEST(SalvageRefusalTest, AnEmptyStoreGivesNoExport) {
  const RecordedCluster cluster{"kv_multi_paxos_journal_log"};
  const fs::path store = cluster.folder() / "data/r1/journal";
  fs::remove_all(store);
  fs::create_directory(store);
  EXPECT_EQ(salvage(cluster, store).status, 65);
  EXPECT_FALSE(fs::exists(cluster.folder() / "salvaged"));
}

}  // namespace
}  // namespace parley::e2e::offline_commands_test
