// SPDX-License-Identifier: Apache-2.0
#include "tests/bench/components/rounds.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <numeric>

namespace parley::bench {
namespace {

/// Who was not there when a message came lacks it, and is told again.
constexpr double repeat_after = 3;
/// For a round that nothing comes of.
constexpr double patience = 60;

}  // namespace

double seconds_now() {
  return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count();
}

std::string Exchange::title() const {
  std::string title = program;
  if (form == ProgramForm::Source) title += ", interpreted";
  if (form == ProgramForm::ByHand) title += ", hand-written";
  if (groups > 0) title += fmt::format(", {} group{}", groups, groups == 1 ? "" : "s");
  return title;
}

void Rounds::run(double seconds) {
  latencies_.clear();
  // Phases that are over count for nothing; nobody said anything of these messages before.
  if (exchange_.input.empty()) seen_ = cluster_.events(observer(), 0).next;
  const double begin = seconds_now();
  while (seconds_now() < begin + seconds) {
    exchange_.input.empty() ? wait_for_phases() : pass_batch(begin + seconds + patience);
  }
  elapsed_ = seconds_now() - begin;
  std::sort(latencies_.begin(), latencies_.end());
}

double Rounds::per_second() const {
  const auto each = exchange_.input.empty() ? 1.0 : static_cast<double>(batch_);
  return static_cast<double>(latencies_.size()) * each / elapsed_;
}

double Rounds::mean() const {
  const double sum = std::accumulate(latencies_.begin(), latencies_.end(), 0.0);
  return latencies_.empty() ? 0 : sum / static_cast<double>(latencies_.size());
}

double Rounds::latency(std::size_t hundredths) const {
  if (latencies_.empty()) return 0;
  return latencies_[std::min(latencies_.size() * hundredths / 100, latencies_.size() - 1)];
}

void Rounds::wait_for_phases() {
  const double begin = seconds_now();
  std::size_t phases = 0;
  while (phases == 0 && seconds_now() < begin + patience) phases = hear("");
  const double each =
      (seconds_now() - begin) / static_cast<double>(std::max<std::size_t>(phases, 1));
  latencies_.insert(latencies_.end(), phases, each);
}

void Rounds::pass_batch(double deadline) {
  const std::uint64_t first = said_ + 1;
  said_ += batch_;
  tell(first, said_);
  const double told = seconds_now();
  for (double latest = told; hear(fmt::format("{}}}", said_)) == 0;) {
    if (seconds_now() > deadline) return;
    if (seconds_now() < latest + repeat_after) continue;
    tell(first, said_);
    latest = seconds_now();
  }
  latencies_.push_back(seconds_now() - told);
}

/// Effect: all components hear of these messages, as far as they are there.
void Rounds::tell(std::uint64_t first, std::uint64_t last) const {
  for (std::uint32_t component = 0; component < cluster_.components(); ++component) {
    if (exchange_.groups <= 1) {
      cluster_.submit(component, fmt::format("{}({{{}..{}}})", exchange_.input, first, last));
      continue;
    }
    std::string own;
    std::string others;
    for (std::uint64_t message = first; message <= last; ++message) {
      const bool is_own = (message % exchange_.groups + component) % 10 == 0;
      std::string& list = is_own ? own : others;
      list += fmt::format("{}{}", list.empty() ? "" : ",", message);
    }
    cluster_.submit(component, fmt::format("{}({{{}}})", exchange_.input, own));
    cluster_.submit(component, fmt::format("Skip_each({{{}}})", others));
  }
}

/// How many answers that have the word came until now, or come next. 0: none, for a while.
std::size_t Rounds::hear(const std::string& word) {
  const ComponentCluster::Events heard = cluster_.events(observer(), seen_);
  seen_ = heard.next;
  std::size_t answers = 0;
  for (std::size_t at = heard.json.find(exchange_.output); at != std::string::npos;
       at = heard.json.find(exchange_.output, at + 1)) {
    const std::string_view answer =
        std::string_view{heard.json}.substr(at, heard.json.find('"', at) - at);
    if (answer.find(word) != std::string_view::npos) ++answers;
  }
  return answers;
}

}  // namespace parley::bench
