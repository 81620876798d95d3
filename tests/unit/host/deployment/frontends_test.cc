// SPDX-License-Identifier: Apache-2.0
//
// [[frontend]], and the addresses that `listen` and `announce` give to client ports.
#include <gtest/gtest.h>

#include "apps/service/resp_settings.h"
#include "tests/unit/host/deployment/deployment_fixture.h"

namespace parley::frontends_test {
namespace {

/// `keys` go into the line of r1, and r2 takes no calls of the store.
DeploymentReading read_ports(const std::string& keys, const std::string& tables,
                             const std::string& keys_of_r2 = "") {
  PluginSchemas schemas = schemas_for_tests();
  const parley_field own[] = {{"value_max", PARLEY_FIELD_SIZE, 0, "1KiB", 0, 0, "A size."}};
  schemas.add(PARLEY_KIND_FRONTEND, "memcached", 0, own);
  const parley_field clashing[] = {{"object", PARLEY_FIELD_INT, 0, "1", 0, 0, "A number."}};
  schemas.add(PARLEY_KIND_FRONTEND, "clashing", 0, clashing);
  const std::string text = R"(schema = 2
deployment = { name = "d", data_dir = "var" }
authentication = [{ from = "*", mechanisms = ["hmac_sha256"] }]
object = [{ name = "kv", type = "kv", members = "r1", backend = "multi_paxos", store = "memory" }]
resp = { object = "kv" }
[principals]
r1 = { address = "db1:7000", )" +
                           keys + " }\nr2 = { address = \"db2:7000\"" + keys_of_r2 + " }\n" +
                           tables;
  return read_deployment(SourceText{"configs/test.toml", text}, schemas, {});
}

const std::string memcached = "[[frontend]]\ntype = 'memcached'\nobject = 'kv'\n";
const std::string further = "[[frontend]]\nname = 'a'\ntype = 'redis'\n";
const std::string sentinel = "[[frontend]]\nname = 'a'\ntype = 'sentinel'\n";

TEST(FrontendsTest, ANodeHasThePortsThatItListensOn) {
  const DeploymentReading reading = read_ports(
      "listen = { link = '0.0.0.0:7000', memcached = '0.0.0.0:11211', a = 'unix:a.sock', "
      "b = '[::]:6380' }, announce = { b = 'outside:1' }",
      memcached + "value_max = '2KiB'\n" + further + "[[frontend]]\nname = 'b'\ntype = 'redis'\n");
  ASSERT_TRUE(reading.ok()) << reading.report();
  const Deployment& deployment = reading.deployment.value();
  const PrincipalId r1{0};
  EXPECT_EQ(deployment.principals[0].listen, "0.0.0.0:7000");
  EXPECT_EQ(ports_of_node(deployment, r1).size(), 3U);
  EXPECT_TRUE(ports_of_node(deployment, PrincipalId{1}).empty());
  EXPECT_EQ(listen_address(deployment, r1, "a"), "unix:configs/a.sock");
  EXPECT_EQ(first_redis_port(deployment, r1), "b");
  EXPECT_EQ(announced_address(deployment, r1, "memcached"), "db1:11211");
  EXPECT_EQ(announced_address(deployment, r1, "b"), "outside:1");
  EXPECT_EQ(announced_address(deployment, r1, "a"), "");
  EXPECT_EQ(find_frontend(deployment, "memcached")->plugin.config.integer("value_max"), 2'048);
}

TEST(FrontendsTest, TheQuotaOfAnObjectPrecedesThatOfResp) {
  const auto quota_of = [](const std::string& object, const std::string& tables) {
    const std::string text =
        "schema = 2\ndeployment = { name = 'd', data_dir = 'var' }\n"
        "principals.r1.address = 'db1:7000'\n[[object]]\nname = 'kv'\ntype = 'kv'\n"
        "members = 'r1'\nbackend = 'multi_paxos'\nstore = 'memory'\n" +
        tables;
    const DeploymentReading reading =
        read_deployment(SourceText{"test.toml", text}, schemas_for_tests(), {});
    return configured_quota(reading.deployment.value(), object);
  };
  const std::string own = "memory_quota = '1KiB'\n";
  const std::string port = "[resp]\nobject = 'kv'\nmemory_quota = '2KiB'\n";
  EXPECT_EQ(quota_of("kv", ""), 0U);
  EXPECT_EQ(quota_of("kv", own), 1'024U);
  EXPECT_EQ(quota_of("kv", port), 2'048U);
  EXPECT_EQ(quota_of("kv#2", own + port), 1'024U);
  EXPECT_EQ(quota_of("other", own + port), 0U);
}

TEST(FrontendsTest, EachMistakeGetsOneErrorThatNamesIt) {
  struct Mistake {
    std::string keys;
    std::string tables;
    std::string message;
    std::string keys_of_r2{};
  };
  const std::string a = "listen = { a = 'db1:1' }";
  const std::string resp = "resp = 'db1:6379'";
  const Mistake mistakes[] = {
      {a, "", "no frontend is named 'a'"},
      {"listen = { a = 'db1' }", further, "listen.a: expected host:port"},
      {"listen = { a = 1 }", further, "listen.a: expected a string"},
      {"listen = { link = 'unix:link.sock' }", "", "listen.link: expected host:port"},
      {"listen = { a = 'unix:" + std::string(81, 'a') + "' }", further, "1 to 80 bytes, found 81"},
      {"listen = { resp = 'db1:1' }", "", "has a key of its own"},
      {"listen = { a = '0.0.0.0:7000' }", further, "already used by r1.address"},
      {resp + ", listen = { a = 'db1:6379' }", further, "already used by r1.resp"},
      {resp + ", announce = 'db1:1'", "", "a table of addresses by port"},
      {resp + ", announce = { resp = '0.0.0.0:1' }", "", "clients cannot connect"},
      {resp + ", announce = { a = 'db1:1' }", further, "does not listen on the port 'a'"},
      {a, further + further, "two frontends are named 'a'"},
      {resp, "[[frontend]]\nname = 'link'\ntype = 'redis'", "is reserved"},
      {resp, "[[frontend]]\nname = 'a'", "missing key 'type'"},
      {resp, "[[frontend]]\ntype = 'memcache'\nvalue_max = 1", "did you mean 'memcached'"},
      {resp, "[[frontend]]\ntype = 'memcached'", "missing key 'object'"},
      {resp, "[[frontend]]\ntype = 'memcached'\nobject = 'k'", "no object is named 'k'"},
      {resp, "[[frontend]]\ntype = 'clashing'\nobject = 'kv'", "declares the key 'object'"},
      {resp, memcached + "auth_file = 'password'", "`auth_file` does not apply"},
      {a, further + "auth_file = 'password'", "`auth_file` does not apply"},
      {a, further + "clients_max = 1", "`clients_max` does not apply"},
      {a, further + "value_max = '1KiB'", "unknown key 'value_max'"},
      {a, further + "tls_certificate_file = 'c.pem'", "missing key: tls_key_file"},
      {a, further + "tls_client_ca_file = 'c.pem'", "client certificates need TLS"},
      {a, sentinel, "no node has a Redis port named 'resp'"},
      {resp + ", " + a, sentinel + "redis_port = 'a'", "no node has a Redis port named 'a'"},
      {resp, further, "no replica of object 'kv'", ", listen = { a = 'db2:1' }"},
      {resp, sentinel, "takes no calls of object 'kv'", ", listen = { a = 'db2:1' }"},
      {resp, memcached, "takes no calls of object 'kv'", ", listen = { memcached = 'db2:1' }"},
  };
  for (const Mistake& mistake : mistakes) {
    const DeploymentReading reading = read_ports(mistake.keys, mistake.tables, mistake.keys_of_r2);
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, mistake.message, reading.report());
    EXPECT_EQ(std::ranges::count(reading.diagnostics, Severity::Error, &Diagnostic::severity), 1)
        << reading.report();
  }
}

}  // namespace
}  // namespace parley::frontends_test
