// SPDX-License-Identifier: Apache-2.0
//
// The tables of apps/control/start/README.md, row by row.
#include "apps/control/start/start_choice.h"

#include <gtest/gtest.h>

namespace parley::start_choice_test {
namespace {

using revision::NodeSettings;
using revision::SettingValues;
using Lines = std::vector<std::string>;

SettingValues with_level(const std::string& level, const std::string& keys = "keys") {
  return {{"log.level", level}, {"keys.directory", keys}};
}

/// The documents of these tests are named after their definitions.
DocumentSummary document(const std::string& name, const SettingValues& settings) {
  return {name, name, settings};
}

FileProposal file(const std::string& name, const SettingValues& settings) {
  return {"f", document(name, settings)};
}

template <class Value, class Field>
Value with(Value value, Field Value::*field, std::type_identity_t<Field> content) {
  value.*field = std::move(content);
  return value;
}

FileProposal broken(const FileProposal& proposal) {
  return with(proposal, &FileProposal::has_errors, true);
}

FileProposal followed(const FileProposal& proposal) {
  return with(proposal, &FileProposal::is_followed, true);
}

/// The node has run the document "kept" at the level "info".
StoredStart before_first_apply() {
  return {.settings = NodeSettings::of_file(with_level("info")),
          .kept = document("kept", with_level("info")),
          .knows_cluster = true};
}

/// Revision 1 had the level "old", and revision 2 has changed it to "new". The node has followed
/// the revision `number`, and has last read a file with this level.
StoredStart after_apply(std::uint64_t number, const std::string& level) {
  const revision::Revision stored{.number = 2,
                                  .version = 5,
                                  .documents = {{"applied"}},
                                  .applied = revision::AppliedSettings{{{"log.level", 2}}}};
  return {.revision = std::make_shared<const revision::Revision>(stored),
          .applied = document("applied", with_level("new")),
          .settings = NodeSettings{with_level(number == 2 ? "new" : level), with_level(level),
                                   with_level("old"), number},
          .earlier_settings = {with_level("old")},
          .knows_cluster = true};
}

/// For each option: its document, its level, its key directory, and what the node reports.
Lines options_of(const StartChoice& choice) {
  Lines lines;
  if (choice.old_copy) lines.emplace_back("old copy");
  for (const StartOption& option : choice.options) {
    std::string line = option.is_own_file ? "file " : "";
    line += option.revision->documents.back().content;
    for (const char* key : {"log.level", "keys.directory"})
      line.append(" ").append(option.settings.values.at(key));
    if (option.reason)
      line.append(" ").append(
          coverage_mark_names.at(static_cast<std::size_t>(option.reason->mark)));
    lines.push_back(line + (option.refuses_edits ? " refused" : ""));
  }
  return lines;
}

struct Row {
  const char* name;
  StoredStart stored;
  FileProposal file;
  Lines options;
};

void expect_rows(const std::vector<Row>& rows) {
  for (const Row& row : rows)
    EXPECT_EQ(options_of(choose_start(row.stored, row.file, {"r1"})), row.options) << row.name;
}

TEST(StartChoiceTest, AFileReplacesRevisionZeroOnlyIfItFitsTheData) {
  const StoredStart used = before_first_apply();
  const StoredStart fetched{.kept = used.kept, .fetched = document("theirs", with_level("warn"))};
  const FileProposal own = file("own", with_level("info"));
  const FileProposal edited = file("own", with_level("debug", "moved"));
  expect_rows({
      {"empty", {}, own, {"file own info keys"}},
      {"empty, with errors", {}, broken(own), {"file own info keys"}},
      {"no history", with(used, &StoredStart::knows_cluster, false), own, {"file own info keys"}},
      {"nothing kept", with(used, &StoredStart::kept, {}), edited, {"file own debug moved"}},
      {"fetched", fetched, own, {"theirs info keys kept_file_used", "file own info keys"}},
      {"kept",
       used,
       own,
       {"file own info keys", "kept info keys kept_file_used", "file own info keys"}},
      {"edited",
       used,
       edited,
       {"file own debug moved", "kept debug moved kept_file_used",
        "kept info moved edits_refused refused", "file own debug moved"}},
      {"errors",
       used,
       broken(own),
       {"kept info keys kept_file_used refused", "file own info keys"}},
      {"followed",
       used,
       followed(edited),
       {"kept info moved kept_file_used", "file own debug moved"}},
      {"followed, the same",
       used,
       followed(file("kept", with_level("info"))),
       {"kept info keys", "file kept info keys"}},
  });
}

TEST(StartChoiceTest, AFileChangesOnlyTheSettingsOfALaterRevision) {
  const StoredStart current = after_apply(2, "new");
  const FileProposal stale = file("earlier", with_level("old"));
  const FileProposal edited = file("applied", with_level("debug", "moved"));
  expect_rows({
      {"current", current, file("applied", with_level("new")), {"applied new keys"}},
      {"untouched", after_apply(2, "old"), stale, {"applied new keys file_overruled"}},
      {"was down", after_apply(1, "old"), stale, {"applied new keys file_overruled"}},
      {"old copy", current, stale, {"old copy", "applied new keys file_overruled"}},
      {"no record",
       with(current, &StoredStart::settings, {}),
       stale,
       {"applied new keys file_overruled"}},
      {"edited",
       current,
       edited,
       {"applied debug moved", "applied new moved edits_refused refused"}},
      {"missing path",
       current,
       with(edited, &FileProposal::missing_paths, {"keys.directory"}),
       {"applied debug moved", "applied new keys edits_refused refused"}},
      {"errors",
       current,
       broken(file("applied", with_level("new"))),
       {"applied new keys file_overruled refused"}},
      {"followed", current, followed(edited), {"applied new moved"}},
      {"followed, with errors",
       current,
       followed(broken(edited)),
       {"applied new moved file_overruled"}},
  });
}

TEST(StartChoiceTest, TheReasonNamesTheFileAndACommand) {
  const FileProposal edited = file("own", with_level("debug"));
  const StartChoice first = choose_start(before_first_apply(), broken(edited), {});
  EXPECT_EQ(first.options.at(1).reason.value().text,
            "starting with the nodes and instances of the last start, because f has errors, and "
            "without its edits; see `parley config check`");
  const StartChoice later = choose_start(after_apply(2, "new"), edited, {});
  EXPECT_EQ(later.options.at(0).reason.value().text,
            "starting from revision 2, whose nodes or instances differ from f; see `parley plan`, "
            "or `parley config get`");
}

TEST(StartChoiceTest, OnlyANodeWithoutARecordAndWithoutTheKeyTakesTheEarlierCallLimit) {
  const auto limit = [](StoredStart stored, const SettingValues& settings) {
    stored.has_earlier_call_limit = true;
    const StartChoice choice = choose_start(stored, file("own", settings), {"r1"});
    return revision::setting_in(choice.options.at(0).settings.values, "plugins.call_limit");
  };
  EXPECT_EQ(limit({}, {}), "\"20s\"");
  EXPECT_EQ(limit({}, {{"plugins.call_limit", "own"}}), "own");
  EXPECT_EQ(limit(before_first_apply(), {}), "");
}

TEST(StartChoiceTest, ANodeWithoutARecordKeepsTheValuesWithWhichItReachedItsPeers) {
  StoredStart stored = with(after_apply(2, "new"), &StoredStart::settings, {});
  revision::Revision changed = *stored.revision;
  SettingValues own;
  for (const char* key : {"keys.epoch", "principals.r1.listen", "principals.r2.listen"}) {
    changed.applied.value().changed_in[key] = 2;
    stored.applied.settings[key] = "theirs";
    own[key] = "own";
  }
  stored.revision = std::make_shared<const revision::Revision>(changed);
  EXPECT_EQ(choose_start(stored, file("applied", own), {"r1"}).options.at(0).settings.values,
            (SettingValues{{"keys.epoch", "own"},
                           {"log.level", "new"},
                           {"principals.r1.listen", "own"},
                           {"principals.r2.listen", "theirs"}}));
}

}  // namespace
}  // namespace parley::start_choice_test
