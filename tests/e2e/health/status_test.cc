// SPDX-License-Identifier: Apache-2.0
//
// `parley status` and the routes of the dashboard, against real processes.
#include <gmock/gmock.h>

#include <sstream>

#include "tests/e2e/health/watched_cluster.h"

namespace parley::e2e::status_test {
namespace {

using nlohmann::json;
using testing::HasSubstr;

/// Waits for the command to exit with this status, and returns its latest JSON.
json status_with(const std::string& file, int exit_status) {
  Finished finished;
  EXPECT_TRUE(eventually([&] {
    finished = run_parley("status --json " + file, "2>/dev/null");
    return finished.status == exit_status;
  })) << finished.status;
  return json::parse(finished.output, nullptr, false);
}

void rewrite(const std::string& file, const std::string& pattern, const std::string& text) {
  std::ifstream in{file};
  const std::string before{std::istreambuf_iterator<char>{in}, {}};
  std::ofstream{file} << std::regex_replace(before, std::regex{pattern}, text);
}

std::string answer_to(const std::string& address, const std::string& request) {
  return throw_bytes(address, request + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
}

TEST(StatusTest, TheExitStatusFollowsTheHealthOfTheCluster) {
  WatchedCluster cluster{"kv.toml"};
  EXPECT_EQ(status_with(cluster.file(), 69)["summary"], "No node answers.");
  cluster.start_all();
  EXPECT_EQ(status_with(cluster.file(), 0)["health"], "healthy");

  cluster.kill_hard("r1");
  ASSERT_TRUE(cluster.writes("r2"));
  const json degraded = status_with(cluster.file(), 1);
  EXPECT_THAT(degraded["nodes"][0]["state"], testing::AnyOf("stale", "unreachable"));
  EXPECT_NE(degraded["instances"][0]["leader"], "r1");
  const std::string text = run_parley("status " + cluster.file()).output;
  EXPECT_THAT(text, HasSubstr("No answer from r1"));
  EXPECT_THAT(text, HasSubstr("hmac_sha256"));
  EXPECT_THAT(text, HasSubstr(cluster.resp("r1")));

  cluster.signal("r2", SIGSTOP);
  EXPECT_EQ(status_with(cluster.file(), 69)["instances"][0]["leader"], "");
}

TEST(StatusTest, OneReachableNodeIsEnoughAndNoPasswordIsNeeded) {
  WatchedCluster cluster{"kv.toml"};
  const std::filesystem::path password = cluster.folder() / "password";
  std::ofstream{password} << "open sesame\n";
  std::filesystem::permissions(password, std::filesystem::perms::owner_read);
  rewrite(cluster.file(), "\\[resp\\]", "[resp]\nauth_file = \"password\"");
  rewrite(cluster.file(), "(r[12] = [^\n]*) metrics = \"[^\"]*\",", "$1");
  for (const std::string& node : replicas) cluster.start(node);

  // As on another machine: no socket, no password file, and a wildcard for the only HTTP listener.
  const std::string elsewhere = cluster.variant({{"data_dir.*", "data_dir = \"elsewhere\""}});
  rewrite(elsewhere, "metrics = \"127.0.0.1", "metrics = \"0.0.0.0");
  rewrite(elsewhere, "auth_file = .*", "auth_file = \"missing\"");
  const json status = status_with(elsewhere, 0);
  EXPECT_EQ(status["observer"], "r3");
  EXPECT_THAT(status.dump(), testing::Not(HasSubstr("sesame")));
}

TEST(StatusTest, AnAddressIsEnoughAndObservingNeedsNoPlugin) {
  WatchedCluster cluster{"kv.toml"};
  EXPECT_EQ(run_parley("status " + cluster.metrics("r1")).status, 69);
  cluster.start_all();
  EXPECT_EQ(status_with(cluster.metrics("r2"), 0)["observer"], "r2");
  EXPECT_EQ(status_with("http://" + cluster.metrics("r3") + "/dashboard", 0)["nodes"].size(), 3U);
  EXPECT_THAT(run_parley("status " + cluster.resp("r1")).output, HasSubstr("not its Redis port"));

  for (const char* backend :
       {"{ use = \"of_the_user\", option = 1 }", "{ source = \"absent.mommie\" }"}) {
    const std::string bare = cluster.variant(
        {{"backend = .*", std::string{"backend = "} + backend},
         {"directories = .*", "directories = [\"absent\"]\n[backup]\ndirectory = \".\""}});
    for (const std::string& command : {"status " + bare, "objects members " + bare + " kv",
                                       "objects verify " + bare + " kv", "backup list " + bare}) {
      const Finished observed = run_parley(command);
      EXPECT_EQ(observed.status, 0) << command << ": " << observed.output;
    }
    EXPECT_EQ(run_parley("config check " + bare).status, 78);
  }
}

TEST(StatusTest, APauseIsShownEvenAfterEveryNodeHasRestarted) {
  WatchedCluster cluster{"kv.toml"};
  cluster.start_all();
  const auto notes = [&] { return status_with(cluster.file(), 0)["notes"].dump(); };
  ASSERT_TRUE(eventually([&] { return cluster.redis("r1", "PARLEY.PAUSED").starts_with('*'); }));
  ASSERT_EQ(cluster.redis("r1", "CLIENT PAUSE 600000 WRITE"), "+OK\r\n+OK\r\n");
  for (const std::string& node : replicas) cluster.kill_hard(node);
  cluster.start_all();
  EXPECT_THAT(notes(), HasSubstr("CLIENT PAUSE holds the writes"));
  ASSERT_EQ(cluster.redis("r2", "CLIENT UNPAUSE"), "+OK\r\n+OK\r\n");
  EXPECT_TRUE(eventually([&] { return notes() == "[]"; }));
}

TEST(StatusTest, AReloadChangesTheRoutesAndARefusalQuotesNoLineOfTheFile) {
  WatchedCluster cluster{"kv.toml"};
  cluster.start_all();
  const auto shows = [&](const std::string& text) {
    return eventually([&] { return cluster.get("r1", "/status").body.contains(text); });
  };
  rewrite(cluster.file(), "\\[resp\\]",
          "[[dissemination]]\nfrom = \"replicas\"\n"
          "stages = [{ use = \"optimistic_quorum\", escalate_after = \"7ms\" "
          "}]\n[resp]");
  cluster.signal("r1", SIGHUP);
  EXPECT_TRUE(shows(R"({"disseminator":"optimistic_quorum","escalate_after":"7ms"})"));
  EXPECT_TRUE(shows("The nodes run different deployment files."));
  EXPECT_TRUE(shows("reloaded "));

  rewrite(cluster.file(), "\\[resp\\]", "[resp]\npassword = \"open sesame\"");
  cluster.signal("r1", SIGHUP);
  EXPECT_TRUE(shows("refused to reload "));
  EXPECT_THAT(cluster.get("r1", "/status").body, testing::Not(HasSubstr("sesame")));
}

TEST(StatusTest, WatchPrintsOneLineOfJsonPerStatus) {
  WatchedCluster cluster{"kv.toml"};
  const Process watch{{"status", cluster.file(), "--watch", "--json"}, cluster.folder() / "watch"};
  EXPECT_TRUE(eventually([&] { return watch.output().contains("No node"); }));
  cluster.start_all();
  EXPECT_TRUE(eventually([&] { return watch.output().contains("\"healthy\""); }));
  EXPECT_TRUE(json::accept(watch.output().substr(0, watch.output().find('\n'))));
}

TEST(StatusTest, ALargeDeploymentIsShownInPart) {
  WatchedCluster cluster{"kv.toml"};
  std::string more;
  for (int i = 0; i < 40; ++i) {
    more += "\nidle" + std::to_string(i) + " = { address = \"" + free_address() + "\" }";
  }
  rewrite(cluster.file(), "\\[principals\\]", "[principals]" + more);
  cluster.start("r1");
  ASSERT_TRUE(eventually([&] { return cluster.get("r1", "/status").status == 200; }));
  const json status = json::parse(cluster.get("r1", "/status").body);
  EXPECT_EQ(status["nodes_total"], 43);
  ASSERT_EQ(status["nodes"].size(), 32u);
  EXPECT_EQ(status["nodes"].back()["name"], "r3");
}

/// What `parley ARGUMENTS` shows on a terminal of 80 columns.
std::string on_terminal(const std::string& arguments, const std::string& no_color = "1") {
  const std::string program = parley_for(arguments.substr(0, arguments.find(' ')));
  return run_shell("TERM=xterm NO_COLOR=" + no_color + " script -qec \"stty cols 80 -onlcr; " +
                   program + ' ' + arguments + "\" /dev/null </dev/null")
      .output;
}

/// Fails for a line that is too wide, unless it is a sentence, which the terminal wraps.
void expect_tables_fit(const std::string& text) {
  std::istringstream lines{text};
  for (std::string line; std::getline(lines, line);)
    EXPECT_TRUE(line.size() <= 80 || !line.contains("  ")) << line;
}

TEST(StatusTest, ATerminalGetsOneScreenAndAPipeGetsEverything) {
  if (!has_program("script")) GTEST_SKIP() << "script(1) is not installed";
  const std::vector<std::string> idle{"idle0", "idle1", "idle2", "idle3", "idle4",
                                      "idle5", "idle6", "idle7", "idle8"};
  const Edits learners{{"between = .*", "between = '* <-> *'"},
                       {"members = .*", "members = 'replicas'\nlearners = " + json(idle).dump()}};
  WatchedCluster cluster{"kv.toml", learners, idle};
  cluster.start_all();
  cluster.kill_hard("idle8");
  const std::string status = "status " + cluster.file();
  std::string brief;
  ASSERT_TRUE(eventually([&] {
    brief = on_terminal(status);
    return brief.contains("11 of 12 nodes are ready");
  })) << brief;
  EXPECT_THAT(brief, testing::ContainsRegex("\nidle8 +no answer\n"));
  EXPECT_THAT(brief, HasSubstr(" leader "));
  EXPECT_THAT(brief, HasSubstr("\n3 more nodes are ready.\n"));
  EXPECT_THAT(brief, HasSubstr("multi_paxos"));
  EXPECT_THAT(brief, HasSubstr("/docs/runbooks/replace-node.md"));
  EXPECT_THAT(brief, testing::Not(testing::AnyOf(HasSubstr("ROUTE"), HasSubstr("\x1b"))));
  EXPECT_LE(occurrences(brief, "\n"), 24U);
  EXPECT_THAT(on_terminal(status, ""), HasSubstr("kv: \x1b[33mdegraded\x1b[0m. "));

  const std::string verbose = on_terminal(status + " --verbose");
  const std::string piped = run_parley(status).output;
  for (const char* part : {"SYNC P99", "BACKUP", "ROUND TRIPS", "ROUTE", "EVENT", "\nidle7 "}) {
    EXPECT_THAT(verbose, HasSubstr(part));
    EXPECT_THAT(piped, HasSubstr(part));
  }
  EXPECT_THAT(piped, testing::ContainsRegex("\nidle8 +(stale|unreachable)\n"));
  EXPECT_THAT(piped, HasSubstr(" follow docs/runbooks/replace-node.md"));
  for (const std::string& text :
       {brief, verbose, on_terminal("plugins list"), on_terminal("keys show " + cluster.file())}) {
    EXPECT_GT(occurrences(text, "\n"), 10U) << text;
    expect_tables_fit(text);
  }

  // A node that answers and is not ready has a fault too, so it is listed.
  cluster.kill_hard("r2");
  cluster.kill_hard("r3");
  ASSERT_TRUE(eventually([&] {
    brief = on_terminal(status);
    return brief.contains(" 0 of 12 nodes are ready");
  })) << brief;
  EXPECT_THAT(brief, testing::Not(HasSubstr("more node")));
}

TEST(StatusTest, ThePageHasAPolicyAndServesOnlyItsOwnFiles) {
  WatchedCluster cluster{"kv.toml"};
  cluster.start("r1");
  ASSERT_TRUE(eventually([&] { return cluster.get("r1", "/").status == 302; }));
  const std::string& address = cluster.metrics("r1");
  EXPECT_THAT(answer_to(address, "GET /"), HasSubstr("Location: dashboard\r\n"));
  EXPECT_THAT(answer_to(address, "GET /dashboard"),
              HasSubstr("Content-Security-Policy: default-src 'none'; script-src 'self';"));
  EXPECT_THAT(answer_to(address, "POST /status"), HasSubstr("405 Method Not Allowed"));
  for (const char* path : {"/dashboard/../deployment.toml", "/dashboard/none.js", "/dashboards"}) {
    EXPECT_EQ(cluster.get("r1", path).status, 404) << path;
  }
}

TEST(StatusTest, TheFailuresToleratedFollowTheBackendAndItsMaster) {
  struct Case {
    const char* file;
    const char* backend;
    int failures;
    const char* limited_by = "";
  };
  for (const Case& each :
       {Case{"kv.toml", R"(use = "caspaxos")", 1},
        Case{"kv_chain.toml", R"(use = "chain", members_min = 3)", 0},
        Case{"kv_chain.toml", R"(use = "chain", members_min = 1)", 1, "object oracle"}}) {
    SCOPED_TRACE(each.backend);
    const char* const line =
        std::string_view{each.file} == "kv.toml" ? "backend = .*" : "backend = .*chain.*";
    WatchedCluster cluster{each.file, {{line, std::string{"backend = { "} + each.backend + " }"}}};
    cluster.start_all();
    const json expected{{"failures", each.failures},
                        {"assumes_majorities", false},
                        {"limited_by", each.limited_by}};
    EXPECT_TRUE(eventually(
        [&] { return status_with(cluster.file(), 0)["instances"][0]["tolerance"] == expected; }));
    cluster.kill_hard("r1");
    if (each.failures == 0) {
      EXPECT_TRUE(cluster.is_unready("r2", "no quorum"));
      continue;
    }
    EXPECT_TRUE(cluster.writes("r2"));
    EXPECT_EQ(status_with(cluster.file(), 1)["instances"][0]["tolerance"]["failures"], 0);
  }
}

}  // namespace
}  // namespace parley::e2e::status_test
