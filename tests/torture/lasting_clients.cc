// SPDX-License-Identifier: Apache-2.0
#include "tests/torture/lasting_clients.h"

#include <fmt/format.h>

namespace parley::torture {
namespace {

constexpr std::chrono::seconds lasting_patience{30};
constexpr std::chrono::milliseconds publish_pause{2};

}  // namespace

LastingClients::LastingClients(const std::vector<std::string>& addresses) {
  writer_.connect(addresses.front(), lasting_patience);
  for (RespClient* client : {&unchanged_watcher_, &changed_watcher_, &blocked_, &subscriber_})
    client->connect(addresses.back(), lasting_patience);
  expect(unchanged_watcher_.commands({{"SET", "unchanged", "1"}, {"WATCH", "unchanged"}},
                                     lasting_patience),
         "OK", "WATCH");
  expect(
      changed_watcher_.commands({{"WATCH", "changed"}, {"SET", "changed", "1"}}, lasting_patience),
      "OK", "SET");
  expect(subscriber_.commands({{"SUBSCRIBE", "news"}}, lasting_patience), "1", "SUBSCRIBE");
  blocked_.send({{"BLPOP", "jobs", "0"}}, lasting_patience);
  publisher_ = std::thread{[this] { publish(); }};
}

bool LastingClients::expect(const RespReply& reply, const std::string& wanted,
                            const std::string& who) {
  std::string found = reply.text;
  if (reply.kind == RespReply::Kind::Integer) found = std::to_string(reply.integer);
  if (reply.kind == RespReply::Kind::Nil) found = "nil";
  if (reply.kind == RespReply::Kind::Broken) found = "no reply";
  if (found != wanted)
    findings_.push_back(fmt::format("{}: expected {}, found {}", who, wanted, found));
  return found == wanted;
}

/// The subscriber lags a few messages behind, so that some are in flight at any moment.
void LastingClients::publish() {
  constexpr std::uint64_t lag = 16;
  std::uint64_t published = 0;
  std::uint64_t received = 0;
  for (bool is_last = false; !is_last;) {
    is_last = stopping_;
    writer_.commands({{"PUBLISH", "news", std::to_string(++published)}}, lasting_patience);
    while (received + (is_last ? 0 : lag) < published) {
      if (!expect(subscriber_.next_reply(lasting_patience), std::to_string(++received),
                  "the subscriber"))
        return;
    }
    std::this_thread::sleep_for(publish_pause);
  }
}

void LastingClients::stop_publishing() {
  stopping_ = true;
  if (publisher_.joinable()) publisher_.join();
}

std::vector<std::string> LastingClients::finish(const std::string& backend) {
  stop_publishing();
  const std::vector<RespClient::Words> transaction{{"MULTI"}, {"SET", "guarded", "1"}, {"EXEC"}};
  expect(unchanged_watcher_.commands(transaction, lasting_patience), "OK",
         "the watcher of an unchanged key");
  expect(changed_watcher_.commands(transaction, lasting_patience), "nil",
         "the watcher of a changed key");
  writer_.commands({{"RPUSH", "jobs", "job"}}, lasting_patience);
  expect(blocked_.next_reply(lasting_patience), "job", "the blocked client");
  if (!writer_.commands({{"INFO"}}, lasting_patience).text.contains("backend:" + backend))
    findings_.emplace_back("INFO does not name the new backend");
  return findings_;
}

}  // namespace parley::torture
