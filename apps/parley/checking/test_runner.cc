// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/checking/test_runner.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "apps/host/os/durable_file.h"
#include "apps/host/startup/failure.h"
#include "apps/parley/checking/second_thread.h"
#include "apps/parley/exploration/search_watch.h"
#include "apps/parley/limit_watchdog.h"

namespace parley {
namespace {

/// Checks the tests of one source, and keeps their reports ready for the watchdog.
class TestRunner {
 public:
  explicit TestRunner(const CheckRequest& request) : request_(request) {}

  int run(const std::function<OpenedTests()>& open) {
    watchdog_.emplace(ResourceLimits{request_.time_limit, request_.options.memory_max},
                      [this](std::string_view limit) { return abandon(limit); });
    OpenedTests opened = open();
    if (opened.tests.empty()) return opened.exit_code;
    watchdog_->update([&] {
      tests_ = std::move(opened.tests);
      reports_.clear();
      for (const RunnableTest& test : tests_) reports_.push_back(test.heading);
    });
    for (const RunnableTest& test : tests_) {
      if (finished_ > 0) watchdog_->restart();
      run_test(test);
      if (unwritable_) break;
    }
    watchdog_.reset();
    return conclude();
  }

 private:
  void run_test(const RunnableTest& test) {
    CheckReport& report = reports_[finished_];
    CheckReport described = test.heading;
    test.describe(described);
    watchdog_->update([&] { report = std::move(described); });
    mommie::check::Options options = request_.options;
    // Like the watchdog, the search leaves an eighth for what its estimate does not cover.
    options.memory_max -= options.memory_max / 8;
    options.finds_witnesses = !request_.html.empty();
    std::optional<SecondThread> second;
    if (std::thread::hardware_concurrency() > 1) {
      options.together = [&](const auto& aside, const auto& here) { (*second)(aside, here); };
      second.emplace();
    }
    watchdog_->update([&] { display_.emplace(); });
    SearchWatch& display = display_.value();
    double shown_at = 0;
    mommie::check::Report found = test.search(options, [&](const mommie::check::Report& so_far) {
      watchdog_->update([&] { report.found = so_far; });
      if (display.seconds() > shown_at + 0.1) {
        shown_at = display.seconds();
        display(so_far);
      }
      return watchdog_->limit_reached().empty();
    });
    display.end();
    // The search calls every stop that its caller asks for "time".
    for (std::string& limit : found.limits_hit) {
      if (limit == "time") limit = watchdog_->limit_reached();
    }
    watchdog_->update([&] {
      report.found = std::move(found);
      report.seconds = display.seconds();
      finish_test();
    });
  }

  void finish_test() {
    const CheckReport& report = reports_[finished_];
    if (!request_.json) fmt::print("{}", as_text(report, request_.counts));
    if (!request_.html.empty() && !draw(report)) unwritable_ = request_.html;
    if (report.found.violation && !unwritable_) unwritable_ = write_counterexample(report);
    ++finished_;
  }

  /// Writes the page after each test, because the user may not wait for the next one.
  bool draw(const CheckReport& report) {
    const std::vector<Diagram> more = diagrams_of(report);
    diagrams_.insert(diagrams_.end(), more.begin(), more.end());
    return more.empty() || write_diagrams(request_.html, diagrams_).ok();
  }

  /// Writes the file of --emit-test. Returns its name if it cannot be written.
  std::optional<std::string> write_counterexample(const CheckReport& report) const {
    if (request_.emit_test.empty()) return std::nullopt;
    const auto folder = std::filesystem::absolute(request_.emit_test).parent_path();
    const std::string text = tests_[finished_].recording(
        *report.found.violation, std::filesystem::proximate(request_.file, folder).string());
    if (!write_output_file(request_.emit_test, text)) return request_.emit_test;
    return std::nullopt;
  }

  /// Reports the running test as far as it has come, and the later ones as undecided.
  int abandon(std::string_view limit) {
    if (display_) display_->end();
    if (finished_ < reports_.size()) reports_[finished_].seconds = watchdog_->seconds();
    while (finished_ < reports_.size() && !unwritable_) {
      reports_[finished_].found.limits_hit.emplace_back(limit);
      finish_test();
    }
    return conclude();
  }

  int conclude() const {
    if (unwritable_) {
      return fail(exit_code::io, *unwritable_ + ": cannot be written", request_.json);
    }
    if (request_.json) fmt::print("{}", as_json(reports_));
    if (!request_.html.empty() && diagrams_.empty()) {
      say_nothing_was_drawn(request_.html,
                            "the search found no counterexample and reached no SOMETIMES");
    }
    const auto any = [&](std::string_view verdict) {
      return std::ranges::any_of(
          reports_, [&](const CheckReport& report) { return report.verdict() == verdict; });
    };
    if (any("violated") || any("failed")) return exit_code::check_failed;
    return any("undecided") ? exit_code::undecided : exit_code::ok;
  }

  const CheckRequest& request_;
  std::vector<RunnableTest> tests_;
  /// One for each test. During set-up, a single report stands for all of them.
  std::vector<CheckReport> reports_{{.program = request_.file, .test = request_.test}};
  std::size_t finished_ = 0;
  std::vector<Diagram> diagrams_;
  std::optional<std::string> unwritable_;
  std::optional<SearchWatch> display_;
  std::optional<LimitWatchdog> watchdog_;
};

}  // namespace

int run_tests(const CheckRequest& request, const std::function<OpenedTests()>& open) {
  return TestRunner{request}.run(open);
}

}  // namespace parley
