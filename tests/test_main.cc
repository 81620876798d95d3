// SPDX-License-Identifier: Apache-2.0
//
// The main function of every test program. A program contains the tests of several folders, and
// `--area=unit/base` runs only those below tests/unit/base. GoogleTest's filter applies as well.
#include <gtest/gtest.h>

#include <iostream>
#include <set>
#include <string>
#include <string_view>

namespace {

/// Excludes the tests of all other areas. Returns false if this one has no test, or if two tests
/// have one name, because the filter could not tell them apart.
bool select_area(std::string_view area) {
  const std::string folder = "tests/" + std::string{area} + '/';
  std::string filter = GTEST_FLAG_GET(filter);
  if (!filter.contains('-')) filter += '-';
  bool found = false;
  const testing::UnitTest& program = *testing::UnitTest::GetInstance();
  for (int i = 0; i < program.total_test_suite_count(); ++i) {
    const testing::TestSuite& suite = *program.GetTestSuite(i);
    std::set<std::string_view> names;
    for (int k = 0; k < suite.total_test_count(); ++k) {
      const testing::TestInfo& test = *suite.GetTestInfo(k);
      if (!names.insert(test.name()).second) {
        std::cerr << "two tests are named " << suite.name() << '.' << test.name() << '\n';
        return false;
      }
      if (std::string_view{test.file()}.contains(folder)) {
        found = true;
      } else {
        filter.append(":").append(suite.name()).append(".").append(test.name());
      }
    }
  }
  GTEST_FLAG_SET(filter, filter);
  return found;
}

/// Restores the user's filter once the tests are selected, because GoogleTest then prints it.
class FilterRestorer : public testing::EmptyTestEventListener {
 public:
  void OnTestProgramStart(const testing::UnitTest& /*program*/) override {
    GTEST_FLAG_SET(filter, filter_);
  }

 private:
  std::string filter_ = GTEST_FLAG_GET(filter);
};

}  // namespace

int main(int count, char** arguments) {
  testing::InitGoogleTest(&count, arguments);
  testing::UnitTest::GetInstance()->listeners().Append(new FilterRestorer);
  constexpr std::string_view option = "--area=";
  for (int i = 1; i < count; ++i) {
    const std::string_view argument = arguments[i];
    if (argument == "--help") continue;
    if (i > 1 || !argument.starts_with(option) || !select_area(argument.substr(option.size()))) {
      std::cerr << "expected one --area=FOLDER with tests in this program, found '" << argument
                << "'\n";
      return 2;
    }
  }
  return RUN_ALL_TESTS();
}
