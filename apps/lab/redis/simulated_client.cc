// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/redis/simulated_client.h"

#include <utility>

#include "apps/kv/command_words.h"
#include "apps/lab/redis/redis_workload.h"

namespace parley::resp {
namespace {

/// Takes one reply from the front of `bytes`. A session writes only whole replies.
FlatReply take_flat_reply(std::string_view& bytes) {
  FlatReply reply;
  for (std::int64_t missing = 1; missing > 0; --missing) {
    const std::size_t end = bytes.find("\r\n");
    PARLEY_ASSERT(end != std::string_view::npos && end > 0);
    const char type = bytes.front();
    const std::string_view line = bytes.substr(1, end - 1);
    bytes.remove_prefix(end + 2);
    const std::int64_t size = type == '*' || type == '$' ? integer_of(line).value_or(0) : 0;
    if (reply.type == 0) reply.type = size < 0 ? '_' : type;
    if (size < 0) continue;
    if (type == '*') {
      missing += size;
    } else if (type == '$') {
      reply.texts.emplace_back(bytes.substr(0, static_cast<std::size_t>(size)));
      bytes = bytes.substr(reply.texts.back().size() + 2);
    } else {
      reply.texts.emplace_back(line);
    }
  }
  return reply;
}

}  // namespace

void SimulatedClient::connect(SimulatedPort& port) {
  is_open_ = true;
  link_ = port.accept([this](std::string bytes) {
    workload_.after({}, [this, kept = std::move(bytes)] { receive(kept); });
  });
}

void SimulatedClient::send(const std::vector<Words>& commands, Duration timeout, Done done) {
  exchange_ = {.sent = workload_.now(), .replies = std::vector<FlatReply>(commands.size())};
  answered_ = 0;
  done_ = std::move(done);
  workload_.on_exchange_begun();
  std::string bytes;
  for (const Words& words : commands) {
    append_array_header(bytes, words.size());
    for (const std::string& word : words) append_reply(bytes, {word}, Protocol::Resp2);
  }
  const std::shared_ptr<SimulatedLink> link = link_.lock();
  if (link != nullptr) link->write(bytes);
  workload_.hosts().schedule(link == nullptr ? Duration{} : timeout, [this, number = ++exchanges_] {
    if (number == exchanges_ && is_waiting()) close();
  });
}

void SimulatedClient::receive(const std::string& bytes) {
  if (!is_open_) return;
  if (bytes.empty()) return close();
  for (std::string_view rest = bytes; !rest.empty();) {
    FlatReply reply = take_flat_reply(rest);
    if (reply.type == '*' && (reply.text() == "message" || reply.text() == "pmessage")) {
      messages_.push_back(reply.texts.back());
      continue;
    }
    PARLEY_ASSERT(answered_ < exchange_.replies.size() && "a command has one reply");
    exchange_.replies[answered_++] = std::move(reply);
  }
  if (answered_ == exchange_.replies.size()) finish();
}

void SimulatedClient::close() {
  is_open_ = false;
  if (const auto link = std::exchange(link_, {}).lock()) link->close_from_client();
  finish();
}

void SimulatedClient::finish() {
  if (!is_waiting()) return;
  exchange_.ended = workload_.now();
  std::exchange(done_, nullptr)(std::exchange(exchange_, {}));
  workload_.on_exchange_ended();
}

bool SimulatedClient::is_parked() const {
  const std::shared_ptr<SimulatedLink> link = link_.lock();
  return link != nullptr && link->session().parked();
}

}  // namespace parley::resp
