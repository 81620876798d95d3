// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/numbering.h"

#include <gtest/gtest.h>

#include "tests/unit/host/deployment/deployment_fixture.h"

namespace parley::numbering_test {
namespace {

std::string file_with(const std::string& keys_of_a, const std::string& keys_of_b) {
  const std::string rest = "type = 'kv'\nmembers = '*'\nbackend = 'chain'\nstore = 'rocksdb'\n";
  return "schema = 1\n[deployment]\nname = 'n'\ndata_dir = 'var'\n[principals]\n"
         "r2 = { address = '127.0.0.1:2' }\nr3 = { address = '127.0.0.1:3' }\n"
         "[[authentication]]\nbetween = '* <-> *'\nmechanisms = ['hmac_sha256']\n"
         "[[object]]\nname = 'a'\n" +
         rest + keys_of_a + "\n[[object]]\nname = 'b'\n" + rest + keys_of_b;
}

std::vector<int> numbers_in(const DeploymentReading& reading) {
  EXPECT_TRUE(reading.ok()) << reading.report();
  std::vector<int> numbers;
  for_each_instance(reading.deployment.value(),
                    [&](const auto& entry) { numbers.push_back(entry.instance.value); });
  return numbers;
}

TEST(NumberingTest, EntriesWithoutAKeyTakeTheLowestFreeNumbers) {
  EXPECT_EQ(numbers_in(read_text(file_with("", ""))), (std::vector{1, 2, 3}));
  EXPECT_EQ(numbers_in(read_text(file_with("", "instance = 3"))), (std::vector{1, 3, 2}));
  for (const char* wrong : {"instance = 3", "instance = 4097", "instance = '1'"})
    EXPECT_FALSE(read_text(file_with(wrong, "instance = 3")).ok()) << wrong;
}

TEST(NumberingTest, NamesKeepTheirNumbersAndNoNumberIsReused) {
  const Numbering known{{"r1", "r2#1", "r3"}, {{"b", InstanceId{1}}, {"oracle", InstanceId{2}}}, 8};
  const DeploymentReading reading = read_text(file_with("", ""), {.numbering = &known});
  EXPECT_EQ(numbers_in(reading), (std::vector{9, 1, 2}));
  const Deployment& read = reading.deployment.value();
  EXPECT_EQ(numbering_of(read).principals, (std::vector<std::string>{"r1#0", "r2#1", "r3", "r2"}));
  EXPECT_EQ(read.objects.front().hosts(), (PrincipalSet{PrincipalId{2}, PrincipalId{3}}));
  EXPECT_EQ(read.objects.front().wires.at(0).to, InstanceId{2});
}

}  // namespace
}  // namespace parley::numbering_test
