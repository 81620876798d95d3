// SPDX-License-Identifier: Apache-2.0
//
// Times every command of the store on data of one and of ten times a size, and lists those whose
// time grows faster than Redis documents. Each command runs on a copy that shares all data, as it
// does during a snapshot, in a transaction or in a script. The time to free data is not included.
// It also varies the bystanders of an operation, such as blocked clients and patterns.
#include <cstdio>
#include <ctime>

#include "tests/unit/budget/bystanders.h"
#include "tests/unit/budget/command_examples.h"

// By default jemalloc unmaps blocks of 8 MiB at once, so only the larger size would pay page
// faults.
[[gnu::visibility("default")]] const char* malloc_conf = "oversize_threshold:0,dirty_decay_ms:-1";

namespace parley::kv::examples {
namespace {

// Both leave room for a logarithm and for cache misses, and are well below the next class.
constexpr double constant_ratio_max = 4;
constexpr double linear_ratio_max = 40;

double processor_microseconds() {
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return static_cast<double>(time.tv_sec) * 1e6 + static_cast<double>(time.tv_nsec) / 1e3;
}

/// Without this, a pass over the smaller data would be served from the processor's caches.
void evict_caches() {
  static Bytes ballast(std::size_t{256} << 20);
  volatile std::uint8_t* const bytes = ballast.data();
  for (std::size_t at = 0, size = ballast.size(); at < size; at += 64) bytes[at] = 1;
}

/// The least of several runs, because noise only adds time.
double microseconds_of(Store& store, std::string_view example, bool is_linear) {
  const Line words = store.words_of(example);
  const CommandView command = Store::view(words);
  double least = HUGE_VAL;
  for (int run = 0; run < (is_linear ? 3 : 50); ++run) {
    if (is_linear) evict_caches();
    State copy = store.state;
    Meter meter = meter_for(copy);
    const double start = processor_microseconds();
    const CommandReply reply = store.run(copy, command, meter);
    least = std::min(least, processor_microseconds() - start);
    if (is_failure(reply)) return NAN;
  }
  return least;
}

double microseconds_beside(const BystanderCase& example, std::size_t count) {
  BystanderStore store{example, count};
  double least = HUGE_VAL;
  for (int run = 0; run < 50; ++run) {
    const double start = processor_microseconds();
    const CommandReply reply = store.operate().last_reply;
    least = std::min(least, processor_microseconds() - start);
    if (print_reply(reply) != example.last_reply) return NAN;
  }
  return least;
}

void report(std::size_t size) {
  Store small{size};
  Store large{10 * size};
  Line listed;
  const auto add_row = [&](const std::string& example, bool is_linear, double once,
                           double tenfold) {
    std::printf("%-9s %10.2f %10.2f %6.1f  %s\n", is_linear ? "linear" : "constant", once, tenfold,
                tenfold / once, example.c_str());
    const bool is_within = tenfold / once <= (is_linear ? linear_ratio_max : constant_ratio_max);
    if (!is_within) listed.push_back(example);
  };
  const auto compare = [&](const std::string& example, bool is_linear) {
    const double once = microseconds_of(small, example, is_linear);
    add_row(example, is_linear, once, microseconds_of(large, example, is_linear));
  };
  std::printf("%-9s %10s %10s %6s  %s\n", "in Redis", "1x (us)", "10x (us)", "ratio", "command");
  for (const std::string_view example : constant) compare(std::string{example}, false);
  for (const std::string_view example : linear) compare(std::string{example}, true);
  for (const BystanderCase& example : bystander_cases) {
    const double once = microseconds_beside(example, size / 10);
    add_row(std::string{"bystanders: "} + example.name, false, once,
            microseconds_beside(example, size));
  }
  std::printf("\n%zu of %zu failed or grew faster than in Redis\n", listed.size(),
              std::size(constant) + std::size(linear) + std::size(bystander_cases));
  for (const std::string& example : listed) std::printf("  %s\n", example.c_str());
}

}  // namespace
}  // namespace parley::kv::examples

int main(int count, char** arguments) try {
  const std::int64_t size =
      count == 1 ? 12'500 : parley::kv::parse_integer(arguments[1]).value_or(0);
  if (count > 2 || size < 1'000 || size > 25'000) {
    static_cast<void>(
        std::fputs("usage: bench_growth [ELEMENTS], with 1000..25000 elements\n", stderr));
    return 2;
  }
  parley::kv::examples::report(static_cast<std::size_t>(size));
  return 0;
} catch (const std::exception& error) {
  static_cast<void>(std::fputs(error.what(), stderr));
  return 1;
}
