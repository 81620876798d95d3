// SPDX-License-Identifier: Apache-2.0
//
// How a node's settings follow revisions and the edits of its file.
#include <gtest/gtest.h>

#include "apps/host/revision/base_comment.h"
#include "apps/host/revision/document.h"
#include "apps/host/revision/founding_key.h"
#include "apps/host/revision/settings.h"
#include "core/base/prng.h"

namespace parley::revision::settings_test {
namespace {

/// One key on one host. Values are never used twice, so each names the event that set it.
struct Host {
  SettingValues file{{"key", "0"}};
  NodeSettings record = NodeSettings::of_file(file);
  std::string expected = "0";
};

// Goal: a host may miss revisions, and may get a copy of the file that it runs at any time.
TEST(NodeSettingsTest, TheLaterOfAnApplyAndAnEditWins) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    Prng prng{seed};
    Host host;
    Revision cluster{.applied = AppliedSettings{}};
    SettingValues applied = host.file;
    std::uint64_t changed_in = 0;
    for (int event = 1; event <= 40; ++event) {
      const std::uint64_t kind = prng.below(6);
      if (kind <= 1) ++cluster.number;
      if (kind == 1) {
        applied["key"] = std::to_string(event);
        cluster.applied->changed_in["key"] = changed_in = cluster.number;
      } else if (kind == 2) {
        host.expected = host.file["key"] = std::to_string(event);
        host.record.take_edits(host.file);
      } else if (kind == 3) {
        host.record.take_edits(host.file);
      } else if (kind == 4 && host.record.revision < cluster.number) {
        if (changed_in > host.record.revision) host.expected = applied["key"];
        host.record.follow(cluster.number, applied,
                           settings_changed_since(host.record.revision, cluster), host.file);
      } else if (kind == 5) {
        host.file = host.record.values;
      }
      ASSERT_EQ(host.record.values.at("key"), host.expected) << seed << ", event " << event;
    }
  }
}

TEST(NodeSettingsTest, AnApplyLeavesAnUnfinishedEditForTheNextReload) {
  NodeSettings record = NodeSettings::of_file({{"a", "1"}, {"b", "1"}});
  const SettingValues file{{"a", "edited"}, {"b", "2"}};
  record.follow(1, {{"a", "1"}, {"b", "2"}}, {}, file);
  EXPECT_EQ(record.values, (SettingValues{{"a", "1"}, {"b", "2"}}));
  record.take_edits(file);
  EXPECT_EQ(record.values, file);
}

TEST(SettingsTest, ReplaceAllButTheDefinitions) {
  const TomlValue tree = tree_of_file(
      "principals = { r1 = { address = 'a:1', resp = 'a:2' }, r2 = { address = 'b:1' } }\n"
      "backup.directory = 'b'\nobject = [{ name = 'kv' }]\n");
  const SettingValues values = settings_of(tree_of_file(
      "principals = { r1 = { address = 'c:1' }, r3 = { address = 'd:1' } }\n"
      "log.level = \"a\\\"\\n\"\nlink = [{ kind = 'tls' }]\nobject = [{ name = 'other' }]\n"));
  EXPECT_EQ(differences_between(tree, with_settings(tree, values)),
            (std::vector<std::string>{"backup.directory: \"b\" -> (not set)",
                                      "link.1.kind: (not set) -> \"tls\"",
                                      "log.level: (not set) -> \"a\\u0022\\u000a\"",
                                      "principals.r1.address: \"a:1\" -> \"c:1\"",
                                      "principals.r1.resp: \"a:2\" -> (not set)"}));
}

TEST(SettingsTest, TheQuotaOfAnObjectIsASettingAndNoDefinition) {
  const std::string before = "object = [{ name = 'a', memory_quota = '1MiB' }, { name = 'b' }]";
  const std::string after = "object = [{ name = 'a' }, { name = 'b', memory_quota = '2MiB' }]";
  EXPECT_TRUE(defines_same_cluster(before, after));
  SettingValues values = settings_of(tree_of_file(after));
  EXPECT_EQ(values, (SettingValues{{"object.b.memory_quota", "\"2MiB\""}}));
  values["object.absent.memory_quota"] = "\"3MiB\"";
  EXPECT_EQ(exact_text_of(with_settings(tree_of_file(before), values)),
            exact_text_of(tree_of_file(after)));
}

TEST(SettingsTest, TheShortAndTheLongFormOfAPluginDifferOnlyInTheOptions) {
  using Lines = std::vector<std::string>;
  const auto between = [](const std::string& before, const std::string& after) {
    return differences_between(tree_of_file("store = " + before), tree_of_file("store = " + after));
  };
  EXPECT_EQ(between("'a'", "{ use = 'a', size = 1 }"), Lines{"store.size: (not set) -> 1"});
  EXPECT_EQ(between("{ use = 'a', size = 1 }", "'a'"), Lines{"store.size: 1 -> (not set)"});
  EXPECT_EQ(between("'a'", "{ use = 'b' }"), Lines{"store.use: \"a\" -> \"b\""});
  EXPECT_EQ(between("'a'", "'b'"), Lines{"store: \"a\" -> \"b\""});
}

TEST(SettingsTest, AChangedSourceShowsItsLines) {
  EXPECT_EQ(differences_between(DocumentFiles{"", {{"a.ado", "x\ny\nz\n"}}},
                                DocumentFiles{"", {{"a.ado", "x\nv\nw\nz\n"}}}),
            (std::vector<std::string>{"a.ado: the source changes from line 2", "  - y", "  + v",
                                      "  + w"}));
}

TEST(BaseCommentTest, IsReadAndReplacedAsFilesAreSaved) {
  for (const std::string text : {"a = 1\n", "a = 1\r\nb = 2\r\n",
                                 "\xEF\xBB\xBF"
                                 "a = 1",
                                 ""}) {
    EXPECT_EQ(*base_of(text), std::nullopt);
    const std::string based = with_base(with_base(text, 9), 10);
    EXPECT_EQ(*base_of(based), 10U);
    EXPECT_EQ(without_base(based), text);
  }
  EXPECT_EQ(*base_of("a = 1\n# parley: base revision  7 "), 7U);
  for (const char* rest : {"", " x", " 7 or 8", " -1", " 99999999999999999999"})
    EXPECT_FALSE(base_of(std::string{"# parley: base revision"} + rest).ok()) << rest;
}

TEST(FoundingKeyTest, ACopyNeverFoundsAndDiffersInNothingElse) {
  for (const std::string text : {
           "[deployment]\nname = 'a'\n[resp]\nobject = 'b'\n",
           "[deployment]\r\nname = 'a'\r\n",
           "[deployment]\r\nname = 'a'",
           "[deployment]\nfounding = 'all' # mine\nname = 'a'\n",
           "[deployment]\nfounding = \"majority\"\nallow_founding = false\n",
           "[deployment]\nallow_founding = true\n",
           "deployment.name = 'a'\nschema = 1\n",
           "\uFEFFdeployment = { name = 'a' }\n",
           "deployment = { founding = 'all', name = 'a' }",
       }) {
    SCOPED_TRACE(text);
    const std::string copy = *never_founding_copy(text);
    EXPECT_EQ(founding_in(copy), Deployment::FoundingRule::Never);
    EXPECT_EQ(original_of_copy(copy), text);
    EXPECT_EQ(*never_founding_copy(copy), copy);
    EXPECT_EQ(without_founding(copy), without_founding(text));
    const std::string grown = *never_founding(copy);
    EXPECT_EQ(founding_in(original_of_copy(grown)), Deployment::FoundingRule::Never);
    EXPECT_EQ(without_founding(grown), without_founding(text));
    EXPECT_EQ(settings_of(tree_of_file(grown)), settings_of(tree_of_file(text)));
  }
}

TEST(FoundingKeyTest, WhatTheOperatorHasWrittenStays) {
  for (const std::string text :
       {"[deployment]\nfounding = 'never'\n", "[deployment]\nallow_founding = false\n"}) {
    EXPECT_EQ(*never_founding_copy(text), text);
    EXPECT_EQ(original_of_copy(text), text);
  }
  std::string edited = *never_founding_copy("[deployment]\nfounding = 'majority'\n");
  edited.replace(edited.rfind("never"), 5, "all");
  EXPECT_EQ(original_of_copy(edited), "[deployment]\nfounding = \"all\"\n");
}

}  // namespace
}  // namespace parley::revision::settings_test
