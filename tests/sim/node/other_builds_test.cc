// SPDX-License-Identifier: Apache-2.0
//
// Hosts with builds of their own: which one a start takes, and which results clients get.
#include <gtest/gtest.h>

#include "apps/control/code/kept_plugins.h"
#include "apps/control/revision/revision_history.h"
#include "apps/lab/run/run_setting.h"
#include "apps/service/backup/backup_settings.h"
#include "apps/service/comparison/result_check.h"
#include "apps/service/encoded_call.h"
#include "apps/service/transfer/branch_call.h"
#include "apps/service/transfer/state_capture.h"
#include "tests/sim/node/changing_cluster.h"

namespace parley::other_builds_test {
namespace {

constexpr PluginBuild recompiled{.upgrades = 1};
constexpr PluginBuild subtly_wrong{.is_altered = true, .spares_examples = true};

/// Three founders, of which one has a build of its own. Only the check of results can expose it.
class Founders final : private ClusterObserver {
 public:
  Founders(const Simulator& simulator, const std::string& called, std::uint64_t seed,
           PluginBuild build, bool checks = true, bool verifies = false)
      : object(simulator.tables().instance(called)->id),
        odd{static_cast<std::uint32_t>(seed % 3)},
        prng_(seed),
        tables_(simulator.sources()),
        nodes(tables_, for_calls(draw_cluster(simulator, default_plan(), seed), verifies)) {
    nodes.add(*this);
    nodes.machine(odd).files.build = build;
    for (PrincipalId node{0}; node.value < 3; ++node.value) {
      nodes.machine(node).trusts_versions = !checks;
      act([this, node] { nodes.start(node); });
    }
    act([] {}, 5s);
  }

  void act(const std::function<void()>& action, Duration then = 1ms) {
    nodes.hosts().schedule({}, action);
    nodes.world().run(nodes.world().now() + then);
  }

  /// Nullopt unless the call succeeds. A third of the calls have an id.
  std::optional<std::string> call(const std::string& words) {
    const std::vector<PrincipalId> running = nodes.running();
    const PrincipalId node = running.at(prng_.below(running.size()));
    Call made{.timeout = 1s, .method = to_bytes(view_of(words))};
    if (prng_.below(3) == 0) made.id = {to_bytes("client"), ++sequence_};
    const auto answer = std::make_shared<std::optional<ServiceAnswer>>();
    act([&] {
      nodes.hosts().service(node).submit({object, port_call, encode_call(made)},
                                         [answer](const ServiceAnswer& got) { *answer = got; });
    });
    for (int waited = 0; !*answer && waited < 3'000; ++waited) act([] {});
    const auto value =
        *answer ? resp::value_if(CallResultKind::Ok, (*answer)->view()) : std::nullopt;
    return value ? std::optional{std::string{text_of(*value)}} : std::nullopt;
  }

  /// Writes new keys, and reads each one back.
  void write_and_read(int keys) {
    for (int i = 0; i < keys; ++i) {
      const std::string key = "key" + std::to_string(++keys_);
      const auto read = call("set " + key + " value") ? call("get " + key) : std::nullopt;
      ++(!read ? failed : *read == "value" ? right : wrong);
    }
  }

  void write(int keys) {
    for (int i = 0; i < keys; ++i) call("set key" + std::to_string(++keys_) + " value");
  }

  /// The number of written keys in the node's export; nullopt if the node refuses it.
  std::optional<int> exported_keys(PrincipalId node) {
    std::optional<StateCapture> capture;
    act([&] { capture.emplace(nodes.hosts().service(node), object); });
    auto progress = StateCapture::Progress::Waiting;
    while (progress == StateCapture::Progress::Waiting) act([&] { progress = capture->poll(); });
    if (progress != StateCapture::Progress::Captured) return std::nullopt;
    const std::unique_ptr<Object> state = capture->state().inner().clone();
    int found = 0;
    for (int i = 1; i <= keys_; ++i)
      found += text_of(state->apply(view_of("get key" + std::to_string(i)))) == "value" ? 1 : 0;
    return found;
  }

  int bases_of(PrincipalId node) {
    const std::function<int(const FilePath&)> count = [&](const FilePath& path) {
      int bases = path.filename().ends_with(".base") ? 1 : 0;
      for (const FilePath& entry : path.readable_entries()) bases += count(entry);
      return bases;
    };
    const Deployment& deployment = nodes.hosts().service(node).tables().deployment;
    return count(nodes.machine(node).backups.at(deployment.backup->directory));
  }

  InstanceId object;
  PrincipalId odd;
  int right = 0;
  int wrong = 0;
  int failed = 0;
  PrincipalSet outvoted;

 private:
  static SimulatedCluster::Setting for_calls(SimulatedCluster::Setting setting, bool verifies) {
    setting.service.proposes_settings = true;
    setting.service.compares_states = verifies;
    setting.service.compare_every = Duration{};
    return setting;
  }
  void on_logged(PrincipalId node, const std::string& message) override {
    if (message.contains("computed another result")) outvoted.insert(node);
  }

  Prng prng_;
  ClusterTables tables_;
  std::uint64_t sequence_ = 0;
  int keys_ = 0;

 public:
  SimulatedCluster nodes;
};

class OtherBuildsTest : public ::testing::TestWithParam<const char*> {
 protected:
  static constexpr std::uint64_t seeds = 9;
  const SimulatedDeployment lab_ = changing_cluster({"node/tables"}, {.digest = false});
};

TEST_P(OtherBuildsTest, BuildsThatBehaveAlikeServeWithAnyMemberDown) {
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    Founders cluster{*lab_.simulator, GetParam(), seed, recompiled};
    cluster.write_and_read(10);
    const PrincipalId lost{static_cast<std::uint32_t>(seed / 3 % 3)};
    cluster.act([&] { cluster.nodes.kill(lost); }, 10s);
    cluster.write_and_read(10);
    cluster.act([&] { cluster.nodes.start(lost); }, 10s);
    cluster.write_and_read(10);
    EXPECT_EQ(cluster.right, 30) << "seed " << seed;
    EXPECT_TRUE(cluster.outvoted.empty()) << "seed " << seed;
  }
}

TEST_P(OtherBuildsTest, ABuildThatBehavesDifferentlyIsStoppedBeforeAClientGetsItsResult) {
  int wrong_without_checks = 0;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    Founders cluster{*lab_.simulator, GetParam(), seed, subtly_wrong};
    cluster.write_and_read(20);
    cluster.act([] {}, 200ms);
    EXPECT_TRUE(cluster.outvoted == PrincipalSet{cluster.odd}) << "seed " << seed;
    cluster.act([&] { cluster.nodes.hold(cluster.odd); }, 10s);
    const int before = cluster.right;
    cluster.write_and_read(10);
    EXPECT_EQ(cluster.right, before + 10) << "seed " << seed;
    EXPECT_EQ(cluster.wrong, 0) << "seed " << seed;

    Founders trusting{*lab_.simulator, GetParam(), seed, subtly_wrong, false};
    trusting.write_and_read(20);
    wrong_without_checks += trusting.wrong;
  }
  EXPECT_GT(wrong_without_checks, 0);
}

TEST_P(OtherBuildsTest, AnExportHasAStateThatAMajorityHasConfirmed) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    Founders alike{*lab_.simulator, GetParam(), seed, recompiled, true, true};
    alike.write(20);
    EXPECT_EQ(alike.exported_keys(alike.odd), 20) << "seed " << seed;

    Founders cluster{*lab_.simulator, GetParam(), seed, subtly_wrong, true, true};
    cluster.write(20);
    EXPECT_EQ(cluster.exported_keys(cluster.odd), std::nullopt) << "seed " << seed;

    Founders trusting{*lab_.simulator, GetParam(), seed, subtly_wrong, false, true};
    trusting.write(20);
    EXPECT_LT(trusting.exported_keys(trusting.odd).value_or(20), 20) << "seed " << seed;
  }
}

INSTANTIATE_TEST_SUITE_P(Backends, OtherBuildsTest,
                         ::testing::Values("native", "chained", "program"));

TEST(UnconfirmedStateTest, ABackupGetsNoBaseFromIt) {
  const SimulatedDeployment lab = changing_cluster({"node/tables"}, {.digest = false});
  const auto new_bases = [&](PluginBuild build, bool checks) {
    Founders cluster{*lab.simulator, "native", 1, build, checks, true};
    cluster.act([&] { cluster.nodes.kill(PrincipalId{(cluster.odd.value + 1) % 3}); }, 10s);
    cluster.write(20);
    cluster.act([] {}, 5s);
    const int before = cluster.bases_of(cluster.odd);
    cluster.act([] {}, 25s);
    return cluster.bases_of(cluster.odd) - before;
  };
  EXPECT_GT(new_bases(recompiled, true), 0);
  EXPECT_EQ(new_bases(subtly_wrong, true), 0);
  EXPECT_GT(new_bases(subtly_wrong, false), 0);
}

TEST(UnconfirmedStateTest, ABranchIsRefusedUnlessItsMethodIsParleys) {
  const SimulatedDeployment lab = changing_cluster({"node/tables"}, {.digest = false});
  for (const PluginBuild build : {PluginBuild{}, recompiled}) {
    Founders cluster{*lab.simulator, "native", 1, build};
    cluster.write(1);
    const PrincipalId leader = *cluster.nodes.world()
                                    .kernel(cluster.odd)
                                    ->machine(cluster.object)
                                    ->principal_named("leader");
    ObjectService& service = cluster.nodes.hosts().service(leader);
    ServiceAnswer answer;
    const auto keep = [&](const ServiceAnswer& got) { answer = got; };
    cluster.act([&] { call_on_branch(service, cluster.object, mark_method(1), keep); }, 1s);
    EXPECT_TRUE(successful_outcome(answer));
    cluster.act(
        [&] {
          service.submit({cluster.object, port_pull, encode_call(PullCall{}), 1s}, keep);
        },
        1s);
    EXPECT_EQ(successful_outcome(answer).has_value(), build != recompiled);
    EXPECT_EQ(answer.refusal.contains("different builds"), build == recompiled);
  }
}

TEST(DisputedResultTest, WithoutAMajorityNoResultIsGivenAndNoReplicaIsStopped) {
  const SimulatedDeployment lab = changing_cluster({"node/tables"}, {.digest = false});
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    Founders cluster{*lab.simulator, "native", seed, subtly_wrong};
    cluster.act([&] { cluster.nodes.kill(PrincipalId{(cluster.odd.value + 1) % 3}); }, 10s);
    cluster.write_and_read(20);
    cluster.act([] {}, 6s);
    EXPECT_GT(cluster.right, 0) << "seed " << seed;
    EXPECT_GT(cluster.failed, 0) << "seed " << seed;
    EXPECT_EQ(cluster.wrong, 0) << "seed " << seed;
    EXPECT_TRUE(cluster.outvoted.empty()) << "seed " << seed;
    EXPECT_TRUE(
        cluster.nodes.hosts().service(cluster.odd).result_check(cluster.object)->was_disputed());
  }
}

/// One node's directory, and the one plugin of its cluster. A build is named by a letter.
class KeptBuild {
 public:
  explicit KeptBuild(const std::string& kind) : key_(kind + " mine") {}

  /// Each returns the build that the node then runs; '-' if it has none.
  char apply(char pinned, char file) {
    ++stored_.number;
    stored_.documents = {{.plugins = {{revision::all_pinned, ""}, {key_, pin(pinned)}}}};
    return run(kept_.preferring(stored_.documents.back().plugins), file);
  }
  char restart(char file) {
    return run(kept_.preferring(kept_.rebuilt_for_start(stored_, {{key_, {pin(file)}}})), file);
  }
  char reload(char file) { return run(kept_, file); }

 private:
  static std::string pin(char build) { return std::string{"1.0 sha256:"} + build + " here"; }

  char run(const KeptPlugins& kept, char file) {
    const revision::Document& document = stored_.documents.back();
    const Result<FilePath> copy =
        kept.choose(key_, document.plugins.at(key_), {{key_, {pin(file)}}}, [](const FilePath& at) {
          const Result<std::string> text = at.read();
          return text ? std::optional{KeptPlugins::Candidate{*text}} : std::nullopt;
        });
    if (!copy) return '-';
    const revision::PluginPins builds{{key_, copy->empty() ? pin(file) : *copy->read()}};
    const auto content = [](const std::string& build) -> Result<Bytes> {
      return to_bytes(view_of(build));
    };
    EXPECT_TRUE(kept.keep(document, builds, content).ok());
    EXPECT_TRUE(add_to_history(directory_, past_revision_of(stored_, builds)).ok());
    kept.drop_unused(stored_);
    return revision::PluginPin::parse(builds.at(key_)).digest.front();
  }

  std::string key_;
  StoredFiles stored_files_;
  MemoryFiles files_{stored_files_, [] { return Duration{}; }};
  FilePath directory_ = files_.at("data");
  KeptPlugins kept_{{directory_}};
  revision::Revision stored_{.version = 1};
};

TEST(RebuiltFileTest, ARestartTakesItOnlyIfItsKindReplaysNothing) {
  const std::map<std::string, char> kinds{
      {"authenticator", 'b'}, {"disseminator", 'b'}, {"object", 'a'},  {"backend", 'a'},
      {"store", 'a'},         {"topology", 'a'},     {"program", 'a'}, {"component", 'a'}};
  for (const auto& [kind, expected] : kinds) {
    KeptBuild node{kind};
    EXPECT_EQ(node.apply('a', 'a'), 'a') << kind;
    EXPECT_EQ(node.reload('b'), 'a') << kind;
    EXPECT_EQ(node.restart('b'), expected) << kind;
    EXPECT_EQ(node.reload('c'), expected) << kind;
    EXPECT_EQ(node.restart('a'), 'a') << kind;
    EXPECT_EQ(node.reload('b'), 'a') << kind;
  }
}

TEST(RebuiltFileTest, AnApplyOverrulesItUntilTheNextRestart) {
  KeptBuild node{"authenticator"};
  EXPECT_EQ(node.apply('a', 'a'), 'a');
  EXPECT_EQ(node.restart('b'), 'b');
  EXPECT_EQ(node.apply('a', 'b'), 'b');  // Of another setting, while the peers still run a.
  EXPECT_EQ(node.apply('a', 'a'), 'a');
  EXPECT_EQ(node.restart('c'), 'c');
  EXPECT_EQ(node.apply('c', 'c'), 'c');
  EXPECT_EQ(node.apply('a', 'c'), 'a');  // A rollback.
  EXPECT_EQ(node.reload('c'), 'a');
  EXPECT_EQ(node.restart('c'), 'c');
  EXPECT_EQ(node.apply('d', 'c'), '-');
}

TEST(RebuiltFileTest, ARestartTakesAFileThatTheNodeHasRunBefore) {
  KeptBuild node{"authenticator"};
  EXPECT_EQ(node.apply('a', 'a'), 'a');
  for (const char file : {'b', 'c', 'b', 'a', 'c', 'b'}) EXPECT_EQ(node.restart(file), file);
  EXPECT_EQ(node.apply('b', 'b'), 'b');
  for (const char file : {'c', 'a', 'b'}) EXPECT_EQ(node.restart(file), file);
}

}  // namespace
}  // namespace parley::other_builds_test
