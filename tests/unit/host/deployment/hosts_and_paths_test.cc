// SPDX-License-Identifier: Apache-2.0
//
// Addresses and paths as they are written for several machines.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>

#include "apps/host/deployment/address.h"
#include "apps/host/deployment/codes.h"
#include "apps/host/deployment/expand_variables.h"
#include "tests/unit/host/deployment/deployment_fixture.h"

namespace parley::hosts_and_paths_test {
namespace {

std::string file_with(const std::string& data_dir, const std::string& principals) {
  return "schema = 1\n[deployment]\nname = 'demo'\ndata_dir = '" + data_dir + "'\n[principals]\n" +
         principals;
}

bool conflicts(const std::string& first, const std::string& second) {
  const DeploymentReading reading =
      read_text(file_with("var", "r1 = { " + first + " }\nr2 = { " + second + " }\n"));
  for (const Diagnostic& each : reading.diagnostics) EXPECT_EQ(each.code, codes::address_taken);
  return !reading.ok();
}

TEST(ListenersTest, DifferentMachinesMayUseTheSamePorts) {
  for (const std::string host : {"0.0.0.0", "[::]", "127.0.0.1", "localhost"}) {
    std::string rest = ", listen = '" + host + ":7000'";
    rest += ", metrics = '" + host + ":9400'";
    EXPECT_FALSE(conflicts("address = 'db_1:7000'" + rest, "address = 'db_2:7000'" + rest));
    EXPECT_FALSE(conflicts("address = 'nat:7001'" + rest, "address = 'nat:7002'" + rest));
  }
  EXPECT_FALSE(conflicts("address = '127.0.0.1:7000'", "address = '127.0.0.2:7000'"));
  EXPECT_FALSE(conflicts("address = '[::1]:1'", "address = '[::1]:2', metrics = '0.0.0.0:1'"));
}

TEST(ListenersTest, OneMachineCannotBindAPortTwice) {
  EXPECT_TRUE(conflicts("address = 'a:1', metrics = '0.0.0.0:9'",
                        "address = 'A:2', metrics = '127.0.0.1:9'"));
  EXPECT_TRUE(conflicts("address = 'a:1', metrics = '[::]:1'", "address = 'b:1'"));
  EXPECT_TRUE(conflicts("address = 'localhost:1'", "address = '127.0.0.1:1'"));
  EXPECT_TRUE(
      conflicts("address = 'a:1', listen = '0.0.0.0:2', metrics = '0.0.0.0:2'", "address = 'b:1'"));
}

TEST(ListenersTest, TwoNodesCannotAdvertiseOneAddress) {
  EXPECT_TRUE(
      conflicts("address = 'a:1', listen = '0.0.0.0:2'", "address = 'a:1', listen = '0.0.0.0:3'"));
}

TEST(ListenersTest, AWildcardIsReachedAtTheAdvertisedHost) {
  const PrincipalEntry principal{.name = "r1", .address = "[fd00::1]:7000"};
  EXPECT_EQ(reachable_address(principal, "0.0.0.0:9400"), "[fd00::1]:9400");
  EXPECT_EQ(reachable_address(principal, "10.0.0.1:9400"), "10.0.0.1:9400");
  EXPECT_EQ(reachable_address(principal, ""), "");
}

std::string expanded(std::string_view text) {
  const Result<std::string> path = expand_path(text);
  return path ? *path : "error: " + path.error().message;
}

TEST(ExpansionTest, ReplacesVariablesOnce) {
  ::setenv("PARLEY_TEST_A", "${PARLEY_TEST_A}$", 1);
  ::setenv("PARLEY_TEST_EMPTY", "", 1);
  EXPECT_EQ(expanded("x/${PARLEY_TEST_A}${PARLEY_TEST_EMPTY:-y:1}"), "x/${PARLEY_TEST_A}$y:1");
  EXPECT_EQ(expanded("$${PARLEY_TEST_A}/$HOME/a~"), "${PARLEY_TEST_A}/$HOME/a~");
  EXPECT_EQ(expanded("${PARLEY_TEST_EMPTY}/data"),
            "error: the environment variable PARLEY_TEST_EMPTY is unset or empty");
}

TEST(ExpansionTest, ReplacesHomeDirectories) {
  ::setenv("HOME", "/home/operator", 1);
  EXPECT_EQ(expanded("~"), "/home/operator");
  EXPECT_EQ(expanded("~/parley"), "/home/operator/parley");
  EXPECT_EQ(expanded("~root/parley"), "/root/parley");
  EXPECT_EQ(expanded("~no-such-user/parley"), "~no-such-user/parley");
}

TEST(ExpansionTest, AppliesToPathsAndAddresses) {
  ::setenv("PARLEY_TEST_HOST", "db1", 1);
  const DeploymentReading reading = read_text(
      file_with("/srv/${PARLEY_TEST_HOST}", "r1 = { address = '${PARLEY_TEST_HOST}:7000' }"));
  ASSERT_TRUE(reading.ok()) << reading.report();
  EXPECT_EQ(reading.deployment->data_dir, "/srv/db1");
  EXPECT_EQ(reading.deployment->principals[0].address, "db1:7000");
  EXPECT_EQ(reading.values[1].value, "\"/srv/db1\"");
}

// Goal: a node keeps the data that release 0.1.0 stored under the unexpanded name.
TEST(ExpansionTest, AnExistingLiteralDirectoryIsKeptWithAWarning) {
  std::string folder = testing::TempDir() + "parley_literal.XXXXXX";
  ASSERT_NE(::mkdtemp(folder.data()), nullptr);
  for (const std::string name : {"~/parley", "${PARLEY_TEST_UNSET}"}) {
    const std::filesystem::path literal = std::filesystem::path{folder} / name;
    std::filesystem::create_directories(literal);
    const DeploymentReading reading = read_deployment(
        SourceText{folder + "/demo.toml", file_with(name, "r1 = { address = 'a:1' }")},
        schemas_for_tests());
    ASSERT_TRUE(reading.ok()) << reading.report();
    EXPECT_EQ(reading.deployment->data_dir, literal.string());
    ASSERT_EQ(reading.diagnostics.size(), 1U);
    EXPECT_EQ(reading.diagnostics[0].code, codes::literal_path);
  }
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace parley::hosts_and_paths_test
