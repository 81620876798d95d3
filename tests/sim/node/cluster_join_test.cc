// SPDX-License-Identifier: Apache-2.0
//
// What r3 of tests/sim/apply/multi_paxos.toml does before it boots, for given answers of its peers.
#include "apps/control/start/cluster_join.h"

#include <gtest/gtest.h>

#include "apps/control/revision/compose.h"
#include "apps/control/start/first_document.h"
#include "apps/control/start/node_start.h"
#include "apps/lab/cluster/memory_files.h"
#include "apps/lab/cluster/simulated_file.h"
#include "tests/sim/node/changing_cluster.h"

namespace parley::cluster_join_test {
namespace {

constexpr PrincipalId r1{0};
constexpr PrincipalId r2{1};
constexpr PrincipalId r3{2};
constexpr InstanceId kv{1};

class ClusterJoinTest : public ::testing::Test, public JoinEnvironment {
 protected:
  /// A history of 0 stands for an empty peer.
  void answer(PrincipalId peer, std::uint64_t revision, std::uint64_t history) {
    revision::ClusterIdentity identity;
    if (history != 0) identity.known[kv] = history;
    hints_[peer] = {
        revision, instances_digest(tables_), {"r1", "r2", "r3"}, revision::encode_fields(identity)};
  }
  /// As a start from the file leaves it. `contact` is the recorded content of that file.
  void use_directory(std::string_view contact) {
    ASSERT_TRUE(write_cluster_record(directory_, cluster_record(tables_, r3, {})).ok());
    if (contact.empty()) return;
    ASSERT_TRUE((directory_ / "contact").replace(view_of(contact)).ok());
  }
  bool boots(const JoinRule& rule = {}) {
    return ClusterJoin{*this, tables_.deployment, r3, {r3}, directory_, rule}.attempt()->empty();
  }
  bool has_revision() const { return !latest_revision({directory_})->is_first(); }

  std::map<PrincipalId, ClusterHint> probe(const PrincipalSet&, Duration) override {
    return hints_;
  }
  /// The revision after a handover of the store, or the peers' document.
  Result<revision::SharedRevision> fetch(const ClusterHint& hint, PrincipalId) override {
    revision::Revision next = revision::first_revision(tables_.deployment, "theirs");
    if (hint.revision != first_document_revision) {
      next.number = next.version = 1;
      next.voters = {r1, r2, r3};
      next.instances.front().id = InstanceId{2};
      next.deleted = {kv};
    }
    return std::make_shared<const revision::Revision>(next);
  }
  std::shared_ptr<const Tables> own_tables() override { return {lab_.simulator, &tables_}; }
  void log(LogLevel, const std::string&) override {}
  void log_with_data(const std::string&, const std::string&) override {}

  SimulatedDeployment lab_ = changing_cluster({"apply/multi_paxos"});
  const Tables& tables_ = lab_.simulator->tables();
  StoredFiles stored_;
  MemoryFiles files_{stored_, [] { return Duration{}; }};
  FilePath directory_ = files_.at("data/r3");
  std::map<PrincipalId, ClusterHint> hints_;
};

TEST_F(ClusterJoinTest, OnlyAnEarlierReleasesDirectoryDoubtsARevisionThatDeletesItsLog) {
  answer(r1, 1, 7);
  for (const std::string_view contact : {"", "made\n", "none\n"}) {
    stored_.clear();
    use_directory(contact);
    EXPECT_TRUE(boots());
    EXPECT_EQ(has_revision(), !contact.empty()) << contact;
    EXPECT_EQ(files_.at("data/r3.unused.1/cluster.toml").is_file(), contact == "none\n");
  }
}

TEST_F(ClusterJoinTest, ANodeThatHasLostItsRevisionWaitsForOneThatIsNoOlder) {
  using records::Kind;
  for (const std::uint64_t version : {1U, 2U}) {
    stored_.clear();
    hints_.clear();
    use_directory("made\n");
    revision::Revision own = **fetch({}, r3);
    own.version = version;
    ASSERT_TRUE(revision::write_revision_file(directory_, {encode_revision(own)}));
    records::Record{directory_, Kind::Revision}.discard();
    EXPECT_FALSE(boots());
    answer(r1, 0, 7);
    answer(r2, 0, 7);
    EXPECT_FALSE(boots());
    answer(r1, 1, 7);
    EXPECT_EQ(boots(), version == 1);
    EXPECT_EQ(records::Record(directory_, Kind::LostRevision).exists(), version == 1);
  }
}

TEST_F(ClusterJoinTest, ADamagedFileWithoutOtherEvidenceNeedsTheWordOfAllPeers) {
  use_directory("made\n");
  ASSERT_TRUE((directory_ / "revision").replace(view_of("damaged")));
  answer(r1, 0, 7);
  EXPECT_FALSE(boots());
  answer(r2, 0, 7);
  EXPECT_TRUE(boots());
  EXPECT_FALSE(has_revision());
}

TEST_F(ClusterJoinTest, AnEmptyNodeWaitsWhileItsPeersBelongToDifferentClusters) {
  answer(r1, 0, 7);
  answer(r2, 1, 8);
  EXPECT_FALSE(boots());
  hints_.erase(r2);
  EXPECT_TRUE(boots());
  EXPECT_FALSE(has_revision());
}

TEST_F(ClusterJoinTest, ALaterNodeNeedsAPeerWithDataOrAMajorityOfTheEarlierNodes) {
  const JoinRule later{.earlier_nodes = {"r1", "r2"}};
  EXPECT_FALSE(boots(later));
  answer(r1, 0, 0);
  EXPECT_FALSE(boots(later));
  answer(r2, 0, 0);
  EXPECT_TRUE(boots(later));
  hints_.clear();
  answer(r1, 0, 7);
  EXPECT_TRUE(boots(later));
}

TEST_F(ClusterJoinTest, AnEmptyNodeTakesTheDocumentOfPeersThatHaveDataAndWouldRefuseItsFile) {
  const auto document = [&](std::uint64_t history, bool differs) {
    answer(r1, 0, history);
    hints_[r1].instances_digest += differs ? 1 : 0;
    EXPECT_TRUE(boots());
    const auto stored = open_for_start({directory_}, simulated_summary, *this);
    const FileProposal file{.document = simulated_summary("own")};
    return choose_start(*stored, file, {"r3"}).options.front().revision->documents.back().content;
  };
  EXPECT_EQ(document(0, true), "own");
  EXPECT_EQ(document(7, false), "own");
  EXPECT_EQ(document(7, true), "theirs");
}

}  // namespace
}  // namespace parley::cluster_join_test
