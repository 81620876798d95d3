// SPDX-License-Identifier: Apache-2.0
#include "tests/torture/judge.h"

#include <fmt/format.h>

#include <chrono>
#include <fstream>
#include <thread>

#include "apps/lab/history/history.h"
#include "apps/lab/history/model.h"
#include "tests/torture/collections.h"
#include "tests/torture/workload.h"

namespace parley::torture {
namespace {

constexpr std::chrono::seconds read_patience{30};
constexpr std::size_t piece_size = std::size_t{1} << 20;

/// Tries until it is answered; false when that takes unreasonably long.
bool read_key(const std::string& key, const std::vector<std::string>& addresses,
              std::int64_t process, std::size_t& turn, RespClient& client, HistoryFile& file,
              Ledger& ledger, RespReply& reply) {
  const Clock::time_point end = Clock::now() + read_patience;
  while (Clock::now() < end) {
    if (client.connected() ||
        client.connect(addresses[turn % addresses.size()], std::chrono::milliseconds{500})) {
      if (perform(
              {.f = is_queue(key) ? "dequeue" : "get", .key = key, .argument = {}, .expected = {}},
              process, client, file, ledger, reply) == Outcome::Ok) {
        return true;
      }
    }
    client.close();
    ++turn;
    std::this_thread::sleep_for(std::chrono::milliseconds{10});
  }
  return false;
}

/// Other clients may pass an element between its pop and its return. After a pop with an unknown
/// outcome, each element that arrives is thus checked in a queue of its own: it must have been
/// pushed, and must arrive only once. The missing elements stay, and each needs such a pop.
void isolate_returnable_elements(history::History& history) {
  const auto text_in = [](const std::optional<history::Value>& value) {
    const auto* const text = value ? std::get_if<std::string>(value->scalar()) : nullptr;
    return text == nullptr ? std::string{} : *text;
  };
  const auto element_of = [&](const history::Operation& operation) {
    const bool has_popped = operation.invoke.f == "dequeue" && operation.answer;
    return text_in(has_popped ? operation.answer->value : operation.invoke.value);
  };
  std::map<std::string, std::size_t> unknown_from;
  for (const history::Operation& operation : history.operations) {
    const std::string key = text_in(operation.invoke.key);
    if (operation.invoke.f == "dequeue" && !operation.answer && has_returning_pops(key))
      unknown_from.emplace(key, operation.begin);
  }
  std::set<std::string> isolated;
  for (const history::Operation& operation : history.operations) {
    const auto from = unknown_from.find(text_in(operation.invoke.key));
    if (operation.invoke.f == "dequeue" && !element_of(operation).empty() &&
        from != unknown_from.end() && operation.end > from->second)
      isolated.insert(from->first + '/' + element_of(operation));
  }
  for (history::Operation& operation : history.operations) {
    const std::string own_key = text_in(operation.invoke.key) + '/' + element_of(operation);
    if (isolated.contains(own_key)) operation.invoke.key = history::Scalar{own_key};
  }
}

std::string describe(const history::History& history, const history::Counterexample& found) {
  std::string text;
  for (const std::size_t position : found.minimal) {
    const history::Operation& operation = history.operations[position];
    text += fmt::format("    {} {} {} {} -> {}\n", operation.invoke.process, operation.invoke.f,
                        operation.invoke.key ? history::as_json(*operation.invoke.key) : "",
                        operation.invoke.value ? history::as_json(*operation.invoke.value) : "",
                        !operation.answer         ? "unknown"
                        : operation.answer->value ? history::as_json(*operation.answer->value)
                                                  : "ok");
    if (text.size() > 4'000) return text + "    and so on\n";
  }
  return text;
}

}  // namespace

FinalReads read_everything(const std::vector<std::string>& addresses, std::int64_t process,
                           HistoryFile& file, Ledger& ledger) {
  FinalReads reads;
  RespClient client;
  std::size_t turn = 0;
  for (const std::string& key : ledger.keys()) {
    if (is_queue(key)) continue;
    RespReply reply;
    // One failed read fails the run, and each further one would wait for its timeout too.
    if (!reads.unread.empty() ||
        !read_key(key, addresses, process, turn, client, file, ledger, reply)) {
      reads.unread.push_back(key);
      continue;
    }
    if (key.front() != 'l' && key.front() != 'L') continue;
    for (std::string& fault : ledger.faults_of(key, reply.text)) {
      reads.lost.push_back(std::move(fault));
    }
  }
  return reads;
}

std::vector<std::string> drain_queues(const std::vector<std::string>& addresses,
                                      std::int64_t process, HistoryFile& file, Ledger& ledger) {
  std::vector<std::string> unread;
  RespClient client;
  std::size_t turn = 0;
  for (const std::string& key : ledger.keys()) {
    if (!is_queue(key)) continue;
    const Clock::time_point end = Clock::now() + 4 * read_patience;
    RespReply reply;
    while (reply.kind != RespReply::Kind::Nil) {
      if (unread.empty() && Clock::now() < end &&
          read_key(key, addresses, process, turn, client, file, ledger, reply))
        continue;
      unread.push_back(key);
      break;
    }
  }
  return unread;
}

Result<Judged> judge(const std::string& file, std::uint64_t seconds_max, history::Model model) {
  const Clock::time_point begin = Clock::now();
  Diagnostics faults;
  history::Reader reader{faults};
  std::ifstream in{file, std::ios::binary};
  std::string piece(piece_size, '\0');
  while (in) {
    in.read(piece.data(), static_cast<std::streamsize>(piece.size()));
    reader.feed(std::string_view{piece}.substr(0, static_cast<std::size_t>(in.gcount())));
  }
  if (!in.eof()) return Error{ErrorCode::Io, file + ": cannot be read"};
  history::History history = reader.finish();
  if (model == history::Model::Queue) isolate_returnable_elements(history);
  history::Problem problem = history::understand(history, model, faults);
  if (faults.has_errors()) {
    return Error{ErrorCode::BadSource, file + ": " + faults.sorted().front().message};
  }
  const auto end = begin + std::chrono::seconds{seconds_max};
  Judged judged;
  judged.operations = history.operations.size();
  history::Budget budget;
  budget.go_on = [end] { return Clock::now() < end; };
  judged.judgement = history::check(problem, budget);
  judged.seconds = std::chrono::duration<double>(Clock::now() - begin).count();
  if (judged.judgement.counterexample) {
    judged.violation = describe(history, *judged.judgement.counterexample);
  }
  return judged;
}

}  // namespace parley::torture
