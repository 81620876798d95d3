// SPDX-License-Identifier: Apache-2.0
//
// `parley plugins …` as a person or a script meets it: output and exit status.
#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <nlohmann/json.hpp>
#include <sstream>

#include "tests/e2e/process.h"
#include "tests/support/directories.h"

namespace parley {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::json;
using e2e::Finished;

const fs::path build_directory = build_root();
const std::string while_loading =
    " while checking the rule \"the plugin loads and agrees with its note\"";

Finished plugins(const std::string& arguments) {
  return e2e::run_parley("plugins " + arguments, "2>/dev/null");
}

std::string fixture(const std::string& name) {
  return (build_directory / "fixtures" / "plugins" / (name + ".so")).string();
}

/// False also for one that is dead and not yet reaped by whoever inherited it.
bool is_running(pid_t process) {
  std::ifstream stat{"/proc/" + std::to_string(process) + "/stat"};
  std::string id;
  std::string name;
  std::string state;
  return stat >> id >> name >> state && state != "Z" && state != "X";
}

/// The one finding that did not pass.
Json only_failure(const Json& report) {
  Json failures = Json::array();
  for (const Json& finding : report.at("files").at(0).at("findings")) {
    if (!finding.at("passed").get<bool>()) failures.push_back(finding);
  }
  EXPECT_EQ(failures.size(), 1u) << failures.dump(2);
  return failures.empty() ? Json{} : failures.at(0);
}

TEST(PluginsVerbTest, ListShowsEveryBuiltPluginAsUsable) {
  const Finished run = plugins("list --json");
  ASSERT_EQ(run.status, 0);
  const Json list = Json::parse(run.output).at("plugins");
  EXPECT_GE(list.size(), 10u);
  for (const Json& plugin : list) {
    EXPECT_EQ(plugin.at("status"), "usable") << plugin.dump(2);
    for (const char* key : {"kind", "name", "version", "maturity", "fault_model", "guarantees"}) {
      EXPECT_TRUE(plugin.contains(key)) << key;
    }
  }
}

TEST(PluginsVerbTest, ListNamesTheReasonOfEveryRefusal) {
  const Finished run =
      plugins("list --json --directory " + fixture("x").substr(0, fixture("x").rfind('/')));
  ASSERT_EQ(run.status, 0);
  std::map<std::string, std::string> reasons;
  const Json list = Json::parse(run.output).at("plugins");
  for (const Json& plugin : list) {
    const std::string name = fs::path(plugin.at("file").get<std::string>()).stem();
    reasons[name] = plugin.value("reason", "");
  }
  EXPECT_EQ(reasons.at("well_made"), "");
  EXPECT_EQ(reasons.at("stale_digest"), "api_digest_differs");
  EXPECT_EQ(reasons.at("other_toolchain"), "toolchain_differs");
  EXPECT_EQ(reasons.at("unknown_kind"), "kind_unknown");
  EXPECT_EQ(reasons.at("newer_abi"), "abi_minor_newer");
  EXPECT_EQ(reasons.at("malformed_note"), "note_malformed");
}

TEST(PluginsVerbTest, ListFailsForADirectoryThatIsNotThere) {
  EXPECT_EQ(plugins("list --directory /nonexistent").status, 78);
}

TEST(PluginsVerbTest, InspectPrintsFactsAlsoOfARefusedFile) {
  const Finished run = plugins("inspect --json " + fixture("stale_digest"));
  EXPECT_EQ(run.status, 78);
  const Json facts = Json::parse(run.output);
  EXPECT_EQ(facts.at("name"), "stale_digest");
  EXPECT_EQ(facts.at("reason"), "api_digest_differs");
  EXPECT_EQ(facts.at("sha256").get<std::string>().size(), 64u);
  EXPECT_EQ(facts.at("fields").at(0).at("name"), "words");
  EXPECT_EQ(facts.at("fields").at(0).at("max"), 64);
}

TEST(PluginsVerbTest, ValidateRunsTheSuiteOfTheKind) {
  const Finished run = plugins("validate " + fixture("well_made"));
  EXPECT_EQ(run.status, 0);
  EXPECT_TRUE(run.output.starts_with("TAP version 13\n")) << run.output;
  EXPECT_NE(run.output.find(" - the same calls return the same results"), std::string::npos);
  EXPECT_EQ(run.output.find("not ok"), std::string::npos) << run.output;
}

TEST(PluginsVerbTest, ValidateNamesTheSignalThatAPluginDiedOf) {
  const Finished run = plugins("validate --json " + fixture("crashing_library"));
  EXPECT_EQ(run.status, 1);
  const Json failure = only_failure(Json::parse(run.output));
  EXPECT_EQ(failure.value("rule", ""), "the plugin's process ends by itself");
  EXPECT_EQ(failure.value("detail", ""), "was killed by SIGABRT" + while_loading);
}

TEST(PluginsVerbTest, ValidateStopsAPluginThatHangs) {
  const Finished run = plugins("validate --json --time-limit 5 " + fixture("hanging_library"));
  EXPECT_EQ(run.status, 1);
  EXPECT_EQ(only_failure(Json::parse(run.output)).value("detail", ""),
            "ran for more than 5 s" + while_loading);
}

TEST(PluginsVerbTest, ValidateFailsAPluginThatLeavesBeforeItsSuite) {
  const Finished run = plugins("validate --json " + fixture("leaving_library"));
  EXPECT_EQ(run.status, 1);
  const Json failure = only_failure(Json::parse(run.output));
  EXPECT_EQ(failure.value("rule", ""), "the plugin's process ends by itself");
  EXPECT_EQ(failure.value("detail", ""), "ended before its suite did" + while_loading);
}

TEST(PluginsVerbTest, ValidateLeavesNoProcessBehind) {
  const fs::path id_file = fs::path(testing::TempDir()) / "parley-forked-id";
  fs::remove(id_file);
  ASSERT_EQ(::setenv("PARLEY_FORKED_ID", id_file.c_str(), 1), 0);
  const Finished run = plugins("validate --json --time-limit 5 " + fixture("forking_library"));
  ::unsetenv("PARLEY_FORKED_ID");
  EXPECT_EQ(run.status, 0) << "the suite has ended, although the process holds its output";
  pid_t forked = 0;
  ASSERT_TRUE(std::ifstream{id_file} >> forked);
  fs::remove(id_file);
  // A signal arrives some time after it is sent.
  EXPECT_TRUE(e2e::eventually([&] { return !is_running(forked); })) << forked;
}

TEST(PluginsVerbTest, ValidateFindsABrokenRule) {
  const Finished run = plugins("validate " + fixture("forgetful"));
  EXPECT_EQ(run.status, 1);
  EXPECT_NE(run.output.find(" - the same calls return the same results"), std::string::npos);
  EXPECT_NE(run.output.find("not ok"), std::string::npos);
}

TEST(PluginsVerbTest, ValidateGoesOnAfterABadFile) {
  const Finished run =
      plugins("validate --json " + fixture("stale_digest") + " " + fixture("well_made"));
  EXPECT_EQ(run.status, 1);
  const Json files = Json::parse(run.output).at("files");
  ASSERT_EQ(files.size(), 2u);
  EXPECT_FALSE(files.at(0).at("valid").get<bool>());
  EXPECT_TRUE(files.at(1).at("valid").get<bool>());
}

TEST(PluginsVerbTest, NewRefusesBadNamesKindsAndFullDirectories) {
  const fs::path directory = fs::path(testing::TempDir()) / "parley-plugins-new";
  fs::remove_all(directory);
  const std::string where = " --directory " + directory.string();
  EXPECT_EQ(plugins("new --kind object Bad-Name" + where).status, 2);
  EXPECT_EQ(plugins("new --kind gadget good_name" + where).status, 2);
  EXPECT_FALSE(fs::exists(directory));
  EXPECT_EQ(plugins("new --kind object good_name" + where).status, 0);
  for (const char* file :
       {"CMakeLists.txt", "README.md", "plugin.cc", "good_name.h", "good_name.cc"}) {
    EXPECT_TRUE(fs::exists(directory / file)) << file;
  }
  EXPECT_EQ(plugins("new --kind object good_name" + where).status, 2);
  fs::remove_all(directory);
}

// Goal: what is written must compile whatever C++ and Parley call by that name; whether it
// does is seen by out_of_tree_plugin.sh.
TEST(PluginsVerbTest, NewKeepsTheNameApartFromWordsOfCpp) {
  const fs::path directory = fs::path(testing::TempDir()) / "parley-plugins-new-reserved";
  fs::remove_all(directory);
  const std::string where = " --directory " + directory.string();
  EXPECT_EQ(plugins("new --kind object plugin" + where).status, 2) << "plugin.cc twice";
  EXPECT_FALSE(fs::exists(directory));
  EXPECT_EQ(plugins("new --kind object class" + where).status, 0);
  std::ostringstream header;
  header << std::ifstream{directory / "class.h"}.rdbuf();
  EXPECT_NE(header.str().find("namespace parley::class_object {"), std::string::npos);
  EXPECT_NE(header.str().find("class ClassObject final : public Object"), std::string::npos);
  fs::remove_all(directory);
}

// Goal: a name that is no UTF-8 and speaks to terminals harms neither output nor the others.
TEST(PluginsVerbTest, ListStandsAnyFileName) {
  const fs::path directory = fs::path(testing::TempDir()) / "parley-plugins-names";
  fs::remove_all(directory);
  fs::create_directories(directory);
  std::ofstream{directory / "bad\xFF\x1B[31m\n.so"} << "no plugin";
  fs::copy_file(fixture("well_made"), directory / "well_made.so");
  const std::string where = " --directory " + directory.string();
  const Finished json = plugins("list --json" + where);
  ASSERT_EQ(json.status, 0);
  EXPECT_EQ(Json::parse(json.output).at("plugins").size(), 2u);
  const Finished text = plugins("list" + where);
  EXPECT_EQ(text.status, 0);
  EXPECT_EQ(text.output.find('\x1B'), std::string::npos) << text.output;
  EXPECT_NE(text.output.find("well_made"), std::string::npos);
  fs::remove_all(directory);
}

TEST(PluginsVerbTest, NewRequiresTheNameOnce) {
  const std::string help = plugins("new --help").output;
  EXPECT_NE(help.find("name TEXT REQUIRED"), std::string::npos) << help;
  EXPECT_EQ(help.find("--name"), std::string::npos) << help;
}

}  // namespace
}  // namespace parley
