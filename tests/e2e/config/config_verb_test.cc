// SPDX-License-Identifier: Apache-2.0
//
// `parley config …` and `parley keys …` as a person or a script meets them:
// output and exit status, with the plugins and deployments as shipped.
#include <gtest/gtest.h>
#include <stdlib.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <sstream>
#include <vector>

#include "tests/e2e/process.h"
#include "tests/support/directories.h"

namespace parley {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::json;
using e2e::Finished;
using e2e::run_parley;

const fs::path source_directory = source_root();
const std::string shipped = (source_directory / "configs/register.toml").string();

bool contains(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

/// A shipped deployment in a folder of its own, keys and all.
class DeploymentCopyTest : public testing::Test {
 protected:
  DeploymentCopyTest() {
    std::string made = (fs::temp_directory_path() / "parley_config.XXXXXX").string();
    if (::mkdtemp(made.data()) != nullptr) directory_ = made;
  }
  ~DeploymentCopyTest() override { fs::remove_all(directory_); }

  std::string copy_of(const std::string& name) const {
    std::ifstream in{source_directory / "configs" / name};
    std::ostringstream text;
    text << in.rdbuf();
    std::string content = text.str();
    const std::size_t at = content.find("../var");
    EXPECT_NE(at, std::string::npos);
    content.replace(at, 6, "var");
    const fs::path file = directory_ / name;
    std::ofstream{file} << content;
    return file.string();
  }

  std::string write(const std::string& text) const {
    const fs::path file = directory_ / "written.toml";
    std::ofstream{file} << text;
    return file.string();
  }

  fs::path directory_;
};

TEST(ConfigVerbTest, AcceptsEveryShippedDeployment) {
  std::size_t count = 0;
  for (const auto& entry : fs::directory_iterator{source_directory / "configs"}) {
    if (entry.path().extension() != ".toml") continue;
    ++count;
    const Finished run = run_parley("config check " + entry.path().string());
    EXPECT_EQ(run.status, 0) << run.output;
    const Finished json = run_parley("config check --json " + entry.path().string(), "");
    // Some examples keep their data in memory on purpose.
    for (const Json& warning : Json::parse(json.output)) {
      EXPECT_TRUE(contains(warning["message"], "store 'memory' is not durable")) << warning;
    }
  }
  EXPECT_GE(count, 3u);
}

TEST_F(DeploymentCopyTest, CheckReportsEveryErrorAndExits78) {
  const std::string file = write(
      "schema = 1\n[deployment]\nnmae = \"x\"\ndata_dir = \"v\"\n"
      "[principals]\nr1 = { address = \"nowhere\" }\n");
  const Finished run = run_parley("config check " + file);
  EXPECT_EQ(run.status, 78);
  EXPECT_TRUE(contains(run.output, file + ":3:1\n")) << run.output;
  EXPECT_TRUE(contains(run.output, "did you mean 'name'?"));
  EXPECT_TRUE(contains(run.output, "2 errors"));
  const Finished json = run_parley("config check --json " + file);
  EXPECT_EQ(json.status, 78);
  EXPECT_EQ(Json::parse(json.output).size(), 2u);
}

TEST_F(DeploymentCopyTest, CheckStatesToleranceAndLimitsAndWarnsOfSettings) {
  struct Case {
    std::string backend;
    std::string rest;
    std::string code;  ///< Of the only warning; empty if there is none.
    std::string text;
    std::string store = "journal";
  };
  const std::string paxos = "use = 'multi_paxos'";
  const std::string program =
      "source = '" + (source_directory / "apps/examples/multi_paxos/multi_paxos.mommie").string() +
      "'";
  const std::string signatures = "[[non_repudiation]]\nfrom = '*'\nto = '*'\nmechanism = 'ed25519'";
  const std::vector<Case> cases = {
      {paxos, "", "", "1 failed member\n  acknowledges a write that is on at least 2 disks"},
      {"use = 'chain'", "", "", "tolerates 1 failed member, while object 'oracle' serves"},
      {"use = 'caspaxos'", "", "", "does not support commands on several keys"},
      {program, "", "", "the backend does not state its quorums"},
      {program, "standby = 'd'", "", "the backend does not state its quorums"},
      {"use = 'vertical_paxos', write_quorum = 'majorty'", "", "D0111", "`write_quorum`"},
      {"use = 'vertical_paxos', write_quorum = 'one'", "", "D0112", "at least 1 disk\n"},
      {"use = 'primary_backup', members_min = 1", "", "D0112", "`members_min`"},
      {"use = 'chain'", "[oracle]\nmembers = 'a'", "D0112", "cannot fail over without it"},
      {paxos + ", heartbeat = '1s'", "", "D0112", "`election_timeout`"},
      {paxos, "", "D0112", "in the memory of at least 2 members", "memory"},
      {paxos, "", "D0112", "injects faults", "faulty"},
      {paxos, "[check]\nscrub_rate = '0B'", "D0112", "`scrub_rate`"},
      {paxos, "[check]\ncompare_every = '0s'", "D0112", "`compare_every`"},
      {paxos, "[[link]]\nbetween = '* <-> *'\nclock_drift_max = '0ppm'", "D0112", "stale read"},
      {program, "learners = 'd'", "D0110", "`learners`"},
      {program, signatures, "D0110", "[[non_repudiation]]"},
      {"use = 'chain'", "[oracle]\nmembers = '*'\ndetector.lease = '9s'", "D0110", "`lease`"},
      {"use = 'chain'", "", "D0112", "not durable", "memory"},
      {paxos, "[check]\nprograms = true", "D0110", "`programs`"},
      {paxos, "[[topology]]\nname = 't'\nuse = 'tree'", "D0110", "no [[program]] names it"},
      {paxos, signatures, "D0110", "[[non_repudiation]]"},
      {paxos, "[resp]\nobject = 'kv'\nlogin_timeout = '1s'", "D0110", "`login_timeout`"},
      {paxos, "memory_quota = '8MiB'\n[resp]\nobject = 'kv'\nmemory_quota = '9MiB'", "D0110",
       "has a `memory_quota` of its own"},
  };
  for (const Case& each : cases) {
    SCOPED_TRACE(each.backend + '\n' + each.rest);
    const std::string file = write(
        "schema = 1\n[deployment]\nname = 'x'\ndata_dir = 'v'\n[principals]\n"
        "a.address = '127.0.0.1:7001'\nb.address = '127.0.0.1:7002'\n"
        "c.address = '127.0.0.1:7003'\nd.address = '127.0.0.1:7004'\n"
        "[[authentication]]\nbetween = '* <-> *'\nmechanisms = ['hmac_sha256']\n"
        "[[object]]\nname = 'kv'\ntype = 'kv'\nmembers = ['a', 'b', 'c']\nstore = '" +
        each.store + "'\nbackend = { " + each.backend + " }\n" + each.rest + '\n');
    const Finished run = run_parley("config check " + file);
    EXPECT_EQ(run.status, 0);
    EXPECT_TRUE(contains(run.output, each.text)) << run.output;
    std::string codes;
    for (const Json& warning : Json::parse(run_parley("config check --json " + file, "").output)) {
      codes += warning["code"].get<std::string>();
    }
    EXPECT_EQ(codes, each.code) << run.output;
  }
}

TEST(ConfigVerbTest, EveryGuaranteeOfAShippedPluginHasAName) {
  const Json listed = Json::parse(run_parley("plugins list --json").output);
  ASSERT_FALSE(listed["plugins"].empty());
  for (const Json& plugin : listed["plugins"]) {
    EXPECT_FALSE(contains(plugin["guarantees"].dump(), "bit ")) << plugin;
  }
}

TEST(ConfigVerbTest, WrongUsageExits2) {
  EXPECT_EQ(run_parley("config").status, 2);
  EXPECT_EQ(run_parley("config check").status, 2);
  EXPECT_EQ(run_parley("config explain " + shipped + " r1 nobody").status, 2);
  EXPECT_EQ(run_parley("keys gen " + shipped + " --node nobody").status, 2);
  EXPECT_EQ(run_parley("run " + shipped + " --node nobody").status, 2);
  EXPECT_EQ(run_parley("simulate " + shipped + " --seeds 0").status, 2);
  EXPECT_EQ(run_parley("config check /nonexistent.toml").status, 78);
}

TEST(ConfigVerbTest, TheVersionIsAFlagAsElsewhere) {
  const Finished run = run_parley("--version");
  EXPECT_EQ(run.status, 0);
  EXPECT_TRUE(run.output.starts_with("parley ")) << run.output;
}

// Goal: a script that asks for JSON gets JSON, also when the file is wrong.
TEST_F(DeploymentCopyTest, EveryVerbTellsErrorsAsJsonWhereAskedTo) {
  const std::string file = write("schema = 1\n");
  for (const std::string verb : {"config show", "keys show", "explore", "simulate"}) {
    const Finished run = run_parley(verb + " --json " + file);
    EXPECT_EQ(run.status, 78) << verb;
    const Json errors = Json::parse(run.output, nullptr, false);
    EXPECT_TRUE(errors.is_array() && !errors.empty()) << verb << run.output;
  }
  EXPECT_TRUE(Json::parse(run_parley("config explain --json " + file + " a b").output).is_array());
}

TEST(ConfigVerbTest, ExplainNamesTheMechanismAndItsLine) {
  const Finished run = run_parley("config explain " + shipped + " r1 r2");
  ASSERT_EQ(run.status, 0) << run.output;
  EXPECT_TRUE(contains(run.output, "authentication   hmac_sha256  (" + shipped + ':'));
  const Json json = Json::parse(run_parley("config explain --json " + shipped + " r1 r2").output);
  EXPECT_EQ(json["directions"].size(), 2u);
}

TEST(ConfigVerbTest, ShowTellsDefaultsFromTheFile) {
  const Finished run = run_parley("config show " + shipped);
  ASSERT_EQ(run.status, 0) << run.output;
  EXPECT_TRUE(contains(run.output, "log.level = \"info\"  # default\n"));
  EXPECT_TRUE(contains(run.output, "deployment.name = \"register\"  # " + shipped + ':'));
  EXPECT_TRUE(Json::parse(run_parley("config show --json " + shipped).output).is_array());
}

TEST(ConfigVerbTest, SchemaKnowsThePluginsFound) {
  const Json schema = Json::parse(run_parley("config schema").output);
  const Json& stores = schema["definitions"]["store"]["anyOf"][0]["enum"];
  for (const char* store : {"memory", "rocksdb"}) {
    EXPECT_NE(std::find(stores.begin(), stores.end(), store), stores.end()) << store;
  }
  // Without plugins there is still a schema.
  EXPECT_TRUE(Json::parse(run_parley("config schema --directory /tmp").output).is_object());
}

TEST_F(DeploymentCopyTest, KeysAreMadeOnceAndShownWithoutTheSecret) {
  for (const std::string name : {"register.toml", "register_ed25519.toml"}) {
    const std::string file = copy_of(name);
    const Finished before = run_parley("keys show --json " + file);
    ASSERT_EQ(before.status, 0) << before.output;
    for (const Json& key : Json::parse(before.output)) EXPECT_FALSE(key["present"].get<bool>());

    const Finished made = run_parley("keys gen " + file);
    ASSERT_EQ(made.status, 0) << made.output;
    EXPECT_TRUE(contains(made.output, "generated " + directory_.string()));
    const Finished again = run_parley("keys gen " + file);
    EXPECT_FALSE(contains(again.output, "generated /")) << again.output;

    const Finished shown = run_parley("keys show --json " + file);
    for (const Json& key : Json::parse(shown.output)) {
      EXPECT_TRUE(key["present"].get<bool>()) << key;
      std::ifstream in{key["file"].get<std::string>()};
      std::string content;
      ASSERT_TRUE(in >> content);
      EXPECT_FALSE(contains(shown.output, content.substr(0, 16)));
    }
  }
}

TEST_F(DeploymentCopyTest, AnOpenSecretIsRefusedWithTheCommandThatMendsIt) {
  const std::string file = copy_of("register.toml");
  ASSERT_EQ(run_parley("keys gen " + file).status, 0);
  const Json keys = Json::parse(run_parley("keys show --json " + file).output);
  const std::string secret = keys[0]["file"];
  ASSERT_EQ(::chmod(secret.c_str(), 0644), 0);
  const Finished run = run_parley("keys gen " + file);
  EXPECT_EQ(run.status, 78);
  EXPECT_TRUE(contains(run.output, "chmod 600 " + secret)) << run.output;
}

// Goal: one option for one thing, wherever a deployment is read.
TEST_F(DeploymentCopyTest, EveryVerbTakesPluginsFromTheDirectoriesGiven) {
  const std::string plugins = build_root() + "/fixtures/authenticator_interactive";
  const std::string file = copy_of("register.toml");
  std::ofstream{file, std::ios::app}
      << "[[authentication]]\nbetween = 'r1 <-> r2'\nmechanisms = ['interactive']\n";
  for (const std::string verb : {"config check", "config show", "keys show", "explore",
                                 "simulate --seeds 1", "run --node nobody"}) {
    const Finished missing = run_parley(verb + ' ' + file + " --directory /nonexistent");
    EXPECT_EQ(missing.status, 78) << verb << missing.output;
    EXPECT_TRUE(contains(missing.output, "D0032")) << verb << missing.output;
    const Finished there = run_parley(verb + ' ' + file + " -d /nonexistent -d " + plugins);
    EXPECT_FALSE(contains(there.output, "D0032")) << verb << there.output;
  }
  EXPECT_TRUE(contains(run_parley("config check -d /nonexistent " + shipped).output,
                       "warning: --directory: no directory at /nonexistent"));
}

/// Effect: adds the verb and those below it, as completion knows them.
void add_verbs(const std::string& verb, std::vector<std::string>& verbs) {
  verbs.push_back(verb);
  std::istringstream words{run_parley("__complete " + verb + " ''").output};
  for (std::string word; words >> word;) {
    if (!word.starts_with('-')) add_verbs(verb.empty() ? word : verb + ' ' + word, verbs);
  }
}

TEST(HelpTest, EveryVerbBeginsWithItsOwnExample) {
  std::vector<std::string> verbs;
  add_verbs("", verbs);
  EXPECT_GT(verbs.size(), 15u);
  for (const std::string& verb : verbs) {
    std::istringstream help{run_parley(verb + " --help").output};
    std::string title;
    std::string example;
    std::getline(help, title);
    std::getline(help, example);
    EXPECT_TRUE(title == "Example:" || title == "Examples:") << verb << ": " << title;
    EXPECT_TRUE(example.starts_with("  parley " + verb)) << verb << ": " << example;
  }
}

// Goal: a script that asked for JSON gets it, whatever came out.
TEST(OutputTest, WhereAResultWouldBeJsonSoIsWhatIsWrong) {
  const std::pair<std::string, int> wrong[] = {
      {"simulate /nonexistent", 78},
      {"simulate " + shipped + " --faults nonsense", 2},
      {"explore " + shipped + " --instance nonsense", 2},
      {"check /nonexistent", 74},
      {"trace export /nonexistent", 74},
      {"trace show " + shipped, 65},
      {"replay " + shipped + " /nonexistent", 74},
      {"keys show " + shipped + " --node nobody", 2},
      {"config explain " + shipped + " nobody r1", 2},
      {"explain nonsense", 2},
      {"verify history /nonexistent --model kv", 74},
      {"verify history /nonexistent --model nonsense", 2},
      {"objects members " + shipped + " nonsense", 78},
  };
  for (const auto& [arguments, status] : wrong) {
    const Finished run = run_parley(arguments + " --json", "2>/dev/null");
    EXPECT_EQ(run.status, status) << arguments;
    const Json told = Json::parse(run.output, nullptr, false);
    ASSERT_TRUE(told.is_array() && told.size() == 1) << arguments << ": " << run.output;
    EXPECT_EQ(told[0].value("severity", ""), "error") << arguments;
    EXPECT_FALSE(told[0].value("message", "").empty()) << arguments;
  }
}

// Goal: nobody takes half a result for a whole one, short or larger than a buffer.
TEST(OutputTest, WhatCannotBeWrittenIsAnError) {
  for (const std::string& arguments : {"config check " + shipped, "config show " + shipped,
                                       std::string{"config schema"}, std::string{"--help"}}) {
    const Finished run = run_parley(arguments, "2>&1 >/dev/full");
    EXPECT_EQ(run.status, 74) << arguments;
    EXPECT_EQ(run.output, "parley: cannot write to standard output\n") << arguments;
  }
}

}  // namespace
}  // namespace parley
