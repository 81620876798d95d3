// SPDX-License-Identifier: Apache-2.0
//
// What an application of apps/examples/forwarding does, by hand: whoever is asked to forward a
// message gives it to the component that he is told.
#include <set>

#include "tests/e2e/program_fixture.h"

namespace parley::e2e {
namespace {

using Messages = std::set<int>;

/// Those of all `Cleanup(m)` and `Cleanup_each({a, b..c})`.
Messages cleaned_in(const std::string& watched) {
  static const std::regex call{R"(Cleanup(_each)?\(([^)]*)\))"};
  static const std::regex range{R"((\d+)(\.\.(\d+))?)"};
  Messages all;
  for (std::sregex_iterator said{watched.begin(), watched.end(), call}, end; said != end; ++said) {
    const std::string numbers = (*said)[2];
    for (std::sregex_iterator at{numbers.begin(), numbers.end(), range}; at != end; ++at) {
      const int first = std::stoi((*at)[1]);
      const int last = (*at)[3].matched ? std::stoi((*at)[3]) : first;
      for (int message = first; message <= last; ++message) all.insert(message);
    }
  }
  return all;
}

class ForwardingTest : public ProgramTest {
 protected:
  /// Nine components below four levels of entities.
  ForwardingTest() : ProgramTest("forwarding") {
    std::ifstream in{file()};
    const std::string text{std::istreambuf_iterator<char>{in}, {}};
    std::ofstream{file()} << std::regex_replace(text, std::regex{"fanout = 3"}, "fanout = 2");
  }

  void start_three(int first) {
    std::vector<std::string> words{"run", file()};
    for (int i = first; i < first + 3; ++i) {
      words.insert(words.end(), {"--node", 'c' + std::to_string(i)});
    }
    nodes_.insert_or_assign(words.back(), Process{words, directory_ / (words.back() + ".log")});
  }
  bool are_all_there() {
    return eventually([&] {
      const Finished told = run_parley("oracle status " + file());
      return told.output.find("9 of 9 components") != std::string::npos;
    });
  }
  void watch_all() {
    for (const auto& [node, address] : metrics_) {
      watches_.insert_or_assign(node, Process{{"watch", file(), "--node", node, "--all"},
                                              directory_ / (node + ".watched")});
    }
  }

  /// Effect: does what the node was asked for since the last time.
  void forward(const std::string& node) {
    static const std::regex call{R"(Forward\((\d+), ([^)]*)\))"};
    const std::size_t done = done_[node];
    const std::string watched = watches_.at(node).output().substr(done);
    for (std::sregex_iterator asked{watched.begin(), watched.end(), call}, end; asked != end;
         ++asked) {
      const std::string to = (*asked)[2];
      ASSERT_TRUE(metrics_.contains(to)) << asked->str() << ": no component is called so";
      const Finished given = submit("Receive(" + (*asked)[1].str() + ')', to);
      EXPECT_EQ(given.status, 0) << given.output;
      done_[node] = done + static_cast<std::size_t>(asked->position() + asked->length());
    }
  }

  std::map<std::string, Process> watches_;
  std::map<std::string, std::size_t> done_;  ///< Of what a node was asked for, in bytes.
};

// Goal: in a hierarchy, too, whom a protocol names is somebody whom an application can reach.
TEST_F(ForwardingTest, AllGetWhatOneHasFromThoseWhoAreAskedToForwardIt) {
  for (const int first : {1, 4, 7}) start_three(first);
  ASSERT_TRUE(are_all_there());
  watch_all();
  ASSERT_EQ(submit("Receive(1)", "c1").status, 0);
  ASSERT_EQ(submit("Receive(2)", "c6").status, 0);
  ASSERT_EQ(submit("Receive(3)", "c9").status, 0);
  const auto has_all = [&](const auto& watch) {
    return cleaned_in(watch.second.output()) == Messages{1, 2, 3};
  };
  EXPECT_TRUE(eventually([&] {
    for (const auto& [node, address] : metrics_) forward(node);
    return HasFailure() || std::all_of(watches_.begin(), watches_.end(), has_all);
  }));
}

}  // namespace
}  // namespace parley::e2e
