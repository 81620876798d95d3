// SPDX-License-Identifier: Apache-2.0
//
// Renewals of the Redis port's certificate, and those that would lock out all new clients.
#include <gmock/gmock.h>

#include <fstream>
#include <nlohmann/json.hpp>

#include "tests/e2e/process_cluster.h"
#include "tests/fixtures/tls_identity.h"

namespace parley::e2e::tls_reload_test {
namespace {

void write_key_of_another_type(const std::string& path) {
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key{
      EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"), EVP_PKEY_free};
  const std::unique_ptr<BIO, decltype(&BIO_free)> file{BIO_new_file(path.c_str(), "w"), BIO_free};
  EXPECT_EQ(PEM_write_bio_PrivateKey(file.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr),
            1);
}

TEST(CertificateReloadTest, AnUnusableCertificateIsRefused) {
  ProcessCluster cluster;
  const auto files = parley::testing::make_tls_files(cluster.folder());
  std::ofstream{cluster.file()} << cluster.store_text(
      {.members = {"r1"},
       .tail = "tls_certificate_file = \"" + files.certificate + "\"\ntls_key_file = \"" +
               files.key + "\"\n"});
  cluster.generate_keys();
  cluster.start("r1");
  ASSERT_TRUE(cluster.is_ready("r1"));
  for (const auto& [years_ahead, reason] :
       {std::pair{-2, "expired on"}, {2, "not valid before"}, {0, "a key of another type"}}) {
    parley::testing::make_tls_files(cluster.folder(), years_ahead);
    if (years_ahead == 0) write_key_of_another_type(files.key);
    for (const char* command : {"reload ", "config check "}) {
      const Finished refused = run_parley(command + cluster.file());
      EXPECT_NE(refused.status, 0);
      EXPECT_THAT(refused.output, ::testing::HasSubstr(reason));
    }
  }
  parley::testing::make_tls_files(cluster.folder());
  EXPECT_EQ(run_parley("reload " + cluster.file()).status, 0);

  std::filesystem::create_directory(cluster.folder() / "spare");
  const std::ifstream spare{
      parley::testing::make_tls_files(cluster.folder() / "spare", -2).certificate};
  std::ofstream{files.certificate, std::ios::app} << spare.rdbuf();
  EXPECT_EQ(run_parley("reload " + cluster.file()).status, 0);
  const Finished checked = run_parley("config check " + cluster.file());
  EXPECT_EQ(checked.status, 0);
  EXPECT_THAT(checked.output, ::testing::HasSubstr("clients that need it cannot connect"));
}

TEST(CertificateReloadTest, ARenewedCertificateNeedsNoReload) {
  namespace fs = std::filesystem;
  ProcessCluster cluster;
  const auto issue = [&](const std::string& version) {
    fs::create_directory(cluster.folder() / version);
    return parley::testing::make_tls_files(cluster.folder() / version);
  };
  const auto first = issue("first");
  fs::create_symlink("first", cluster.folder() / "current");
  std::ofstream{cluster.file()} << cluster.store_text(
      {.members = {"r1"},
       .tail = "tls_certificate_file = \"current/certificate.pem\"\n"
               "tls_key_file = \"current/key.pem\"\n"});
  cluster.generate_keys();
  cluster.start("r1");
  ASSERT_TRUE(cluster.is_ready("r1"));
  const auto status = [&] {
    return nlohmann::json::parse(run_parley("status --json " + cluster.file(), "").output);
  };
  const std::string address = status()["nodes"][0]["addresses"]["redis"];
  const auto serves = [&](const std::string& certificate) {
    return eventually([&] {
      return run_shell("redis-cli --tls --cacert " + certificate + " -u redis://" + address +
                       " PING 2>&1")
                 .output == "PONG\n";
    });
  };
  const auto warns = [&] { return status()["conditions"].dump().contains("certificate_refused"); };
  ASSERT_TRUE(serves(first.certificate));

  const auto second = issue("second");
  fs::create_symlink("second", cluster.folder() / "next");
  fs::rename(cluster.folder() / "next", cluster.folder() / "current");
  EXPECT_TRUE(serves(second.certificate));

  const auto third = issue("third");
  fs::rename(third.key, second.key);
  EXPECT_TRUE(eventually(warns));
  EXPECT_TRUE(serves(second.certificate));
  fs::copy_file(third.certificate, second.certificate, fs::copy_options::overwrite_existing);
  EXPECT_TRUE(serves(third.certificate));
  EXPECT_FALSE(warns());
}

}  // namespace
}  // namespace parley::e2e::tls_reload_test
