// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cstdlib>

#include "tests/unit/loader/plugin_files.h"

namespace parley {
namespace {

using plugin_files::fixture;
using plugin_files::PluginFolder;
using Paths = std::vector<std::filesystem::path>;

std::vector<std::string> names(const PluginScan& scan) {
  std::vector<std::string> list;
  for (const PluginFile& file : scan.files) list.push_back(file.path.filename());
  return list;
}

TEST(PluginScanTest, FindsFilesFlatAndOneLevelDownInOrder) {
  const PluginFolder directory;
  directory.copy("zebra.so", fixture("well_made"));
  directory.copy("component/apple.so", fixture("forgetful"));
  directory.write("README.md", view_of("not a plugin"));
  directory.copy("component/deeper/hidden.so", fixture("unresolved"));
  const PluginScan scan = scan_plugins(Paths{directory.path()});
  EXPECT_EQ(names(scan), (std::vector<std::string>{"apple.so", "zebra.so"}));
  EXPECT_TRUE(scan.directories.empty());
}

TEST(PluginScanTest, OneBadFileHarmsNoOther) {
  const PluginFolder directory;
  directory.write("a_garbage.so", view_of("garbage"));
  directory.write("b_empty.so", {});
  directory.copy("c_stale.so", fixture("stale_digest"));
  directory.copy("d_good.so", fixture("well_made"));
  directory.copy("e_unresolved.so", fixture("unresolved"));
  std::filesystem::create_directory(directory.path() / "f_directory.so");
  const PluginScan scan = scan_plugins(Paths{directory.path()});
  ASSERT_EQ(scan.files.size(), 6u);
  const LoadedPlugins loaded = load_plugins(scan);
  EXPECT_NE(loaded.catalogue.find(PARLEY_KIND_COMPONENT, "well_made"), nullptr);
  ASSERT_EQ(loaded.refusals.size(), 1u);
  EXPECT_EQ(loaded.refusals[0].grounds.reason, RefusalReason::LoadFailed);
}

// A file that is refused for itself does not count as a second one of its name.
TEST(PluginScanTest, ARefusedFileIsNoDuplicate) {
  const PluginFolder directory;
  directory.copy("old/well_made.so", fixture("well_made"));
  directory.copy("new.so", fixture("well_made"));
  std::filesystem::permissions(directory.path() / "new.so", std::filesystem::perms::others_write,
                               std::filesystem::perm_options::add);
  const PluginScan scan = scan_plugins(Paths{directory.path()});
  EXPECT_NE(scan.find(PARLEY_KIND_COMPONENT, "well_made"), nullptr);
}

// A backup beside the plugin, or in another directory, changes nothing.
TEST(PluginScanTest, EqualCopiesAreOnePlugin) {
  const PluginFolder directory;
  directory.copy("component/well_made.so", fixture("well_made"));
  directory.copy("backup/well_made_old.so", fixture("well_made"));
  const PluginScan scan = scan_plugins(Paths{directory.path()});
  EXPECT_EQ(names(scan), (std::vector<std::string>{"well_made_old.so"}));
  EXPECT_TRUE(scan.files[0].usable());
}

TEST(PluginScanTest, DirectoriesMayOverlap) {
  const PluginFolder directory;
  directory.copy("component/well_made.so", fixture("well_made"));
  std::filesystem::create_symlink("component/well_made.so", directory.path() / "link.so");
  const PluginScan scan =
      scan_plugins(Paths{directory.path(), directory.path() / "component", directory.path() / "."});
  EXPECT_EQ(scan.files.size(), 1u);
  EXPECT_TRUE(scan.files[0].usable());
}

TEST(PluginScanTest, NamesDirectoriesThatAreNotThere) {
  const PluginScan scan = scan_plugins(Paths{"/nonexistent/plugins"});
  ASSERT_EQ(scan.directories.size(), 1u);
  EXPECT_EQ(scan.directories[0].message(),
            "/nonexistent/plugins: expected a readable directory, found No such file or directory; "
            "correct plugins.directories, PARLEY_PLUGIN_PATH or --directory");
}

TEST(PluginScanTest, LoadsOnlyWhatIsWanted) {
  const PluginScan scan = scan_plugins(Paths{fixture("x").parent_path()});
  const std::vector<PluginKey> wanted = {{PARLEY_KIND_COMPONENT, "well_made"}};
  const LoadedPlugins loaded = load_plugins(scan, wanted);
  EXPECT_TRUE(loaded.refusals.empty());
  EXPECT_EQ(loaded.catalogue.of_kind(PARLEY_KIND_COMPONENT).size(), 1u);
}

TEST(PluginScanTest, SaysWhyANameCannotBeUsed) {
  const PluginFolder directory;
  const auto garbage = directory.write("broken.so", view_of("garbage"));
  const auto stale = directory.copy("x.so", fixture("stale_digest"));
  const PluginScan scan = scan_plugins(Paths{directory.path()});
  EXPECT_TRUE(scan.why_not(PARLEY_KIND_STORE, "broken").starts_with(garbage.string() + ": "));
  EXPECT_TRUE(
      scan.why_not(PARLEY_KIND_COMPONENT, "stale_digest").starts_with(stale.string() + ": "));
  EXPECT_EQ(scan.why_not(PARLEY_KIND_STORE, "missing"),
            "no store 'missing' in any plugin directory");
}

TEST(PluginScanTest, TheEnvironmentAddsToTheConfiguredDirectories) {
  ::setenv("PARLEY_PLUGIN_PATH", "/one::/two", 1);
  EXPECT_EQ(plugin_directories(Paths{"/configured"}).directories,
            (Paths{"/configured", "/one", "/two"}));
  EXPECT_EQ(plugin_directories({}).directories, (Paths{"/one", "/two"}));
  ::unsetenv("PARLEY_PLUGIN_PATH");
  EXPECT_EQ(plugin_directories(Paths{"/configured"}).directories, Paths{"/configured"});
  EXPECT_FALSE(plugin_directories({}).built_in.empty());
}

class BuiltInPluginsTest : public testing::Test {
 protected:
  PluginScan scan() const { return scan_plugins(PluginSearchPath{{own.path()}, built_in.path()}); }
  static std::filesystem::path used(const PluginScan& scan) {
    const PluginFile* file = scan.find(PARLEY_KIND_COMPONENT, "well_made");
    return file == nullptr ? "" : file->path;
  }
  /// The built-in plugin with one more byte, which makes it a different file.
  std::filesystem::path write_variant(const std::string& name, std::uint8_t extra) const {
    Bytes bytes = plugin_files::contents(original);
    bytes.push_back(extra);
    return own.write(name, bytes);
  }

  PluginFolder own;
  PluginFolder built_in;
  std::filesystem::path original = built_in.copy("component/well_made.so", fixture("well_made"));
};

TEST_F(BuiltInPluginsTest, ADirectoryAddsToThem) {
  own.copy("forgetful.so", fixture("forgetful"));
  EXPECT_EQ(names(scan()), (std::vector<std::string>{"forgetful.so", "well_made.so"}));
  EXPECT_EQ(used(scan()), original);
}

TEST_F(BuiltInPluginsTest, AFileWithTheSameNameTakesPrecedence) {
  const auto mine = write_variant("mine.so", 1);
  const PluginScan found = scan();
  ASSERT_EQ(found.files.size(), 1u);
  EXPECT_EQ(used(found), mine);
  EXPECT_EQ(found.files[0].overrides, original);
}

TEST_F(BuiltInPluginsTest, TheirDirectoryMayBeListed) {
  const auto mine = write_variant("mine.so", 1);
  const PluginSearchPath path{{built_in.path() / ".", own.path()}, built_in.path()};
  EXPECT_EQ(used(scan_plugins(path)), mine);
}

TEST_F(BuiltInPluginsTest, ACopyFromAnotherReleaseIsSkippedWithAWarning) {
  std::string text{text_of(plugin_files::contents(original))};
  text.at(text.find("\napi_digest=") + 12) = 'x';
  const auto copy = own.write("well_made.so", view_of(text));
  const PluginScan found = scan();
  EXPECT_EQ(used(found), original);
  const LoadedPlugins loaded = load_plugins(found);
  ASSERT_EQ(loaded.warnings.size(), 1u);
  EXPECT_TRUE(loaded.warnings[0].starts_with(copy.string() + " was built for another release"));
}

TEST_F(BuiltInPluginsTest, ABrokenOverrideIsAnError) {
  const auto half =
      own.write("well_made.so", ByteView{plugin_files::contents(original)}.first(999));
  EXPECT_EQ(used(scan()), "");
  EXPECT_TRUE(scan().why_not(PARLEY_KIND_COMPONENT, "well_made").starts_with(half.string()));
}

TEST_F(BuiltInPluginsTest, OverwritingALoadedFileDoesNotHarmTheProcess) {
  const auto mine = write_variant("mine.so", 1);
  const LoadedPlugins loaded = load_plugins(scan());
  std::filesystem::resize_file(mine, 0);
  const Plugin* plugin = loaded.catalogue.find(PARLEY_KIND_COMPONENT, "well_made");
  ASSERT_NE(plugin, nullptr);
  EXPECT_STREQ(plugin->descriptor->summary, "A fixture.");
}

TEST_F(BuiltInPluginsTest, TwoOverridesAreAnError) {
  write_variant("first.so", 1);
  write_variant("second.so", 2);
  EXPECT_EQ(used(scan()), "");
}

}  // namespace
}  // namespace parley
