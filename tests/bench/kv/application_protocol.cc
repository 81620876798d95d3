// SPDX-License-Identifier: Apache-2.0
#include <charconv>
#include <utility>

#include "tests/bench/kv/application.h"
#include "tests/bench/kv/loopback.h"

namespace parley::bench {
namespace {

void append_bulk(std::string_view word, std::string& out) {
  out.append("$").append(std::to_string(word.size())).append("\r\n").append(word).append("\r\n");
}

template <class Expand>
void append_packet(const Packet& packet, const Expand& expand, std::string& out) {
  for (const std::vector<std::string>& words : packet) {
    out.append("*").append(std::to_string(words.size())).append("\r\n");
    for (const std::string& word : words) append_bulk(expand(word), out);
  }
}

/// Splits a stream of RESP2 or RESP3 into replies.
class ReplyReader {
 public:
  /// Its views are valid until the next `append`.
  struct Reply {
    bool is_push = false;
    std::string_view error{};  ///< At any depth.
    std::vector<std::string_view> strings{};
  };

  void append(std::string_view bytes) { input_.erase(0, std::exchange(taken_, 0)).append(bytes); }

  /// Null if the next reply is incomplete.
  const Reply* next() {
    std::string_view rest = std::string_view{input_}.substr(taken_);
    reply_.is_push = rest.starts_with('>');
    reply_.error = {};
    reply_.strings.clear();
    for (std::size_t items = 1; items > 0; --items) {
      const std::string_view line = rest.substr(0, rest.find("\r\n", 1));
      if (line.size() == rest.size()) return nullptr;
      rest.remove_prefix(line.size() + 2);
      if (line[0] == '-') reply_.error = line;
      std::size_t size = 0;
      if (std::from_chars(line.begin() + 1, line.end(), size).ec != std::errc{}) continue;
      if (line[0] == '*' || line[0] == '>' || line[0] == '~') items += size;
      if (line[0] == '%') items += 2 * size;
      if (line[0] != '$') continue;
      if (rest.size() < size + 2) return nullptr;
      reply_.strings.push_back(rest.substr(0, size));
      rest.remove_prefix(size + 2);
    }
    taken_ = input_.size() - rest.size();
    return &reply_;
  }

 private:
  std::string input_;
  std::size_t taken_ = 0;
  Reply reply_;
};

class ApplicationProtocol final : public Protocol {
 public:
  ApplicationProtocol(const Application& application, std::string sha, bool waits)
      : application_(application), sha_(std::move(sha)), waits_(waits && application.is_durable) {}

  void open(std::string& out) override {
    if (application_.subscriptions.empty()) return;
    send({{"HELLO", "3"}}, out);
    append_packet(application_.subscriptions, std::identity{}, out);  // Pushes confirm them.
  }

  void request(Operation /*operation*/, std::string_view key, std::string_view value,
               std::string& out) override {
    key_ = key;
    value_ = value;
    position_ = 0;
    ++operations_;
    send(application_.packets.front(), out);
  }

  void end_pipeline(std::string& out) override {
    static const Packet waits{{"WAIT", "1", "0"}, {"WAITAOF", "1", "1", "0"}};
    if (waits_) send(waits, out);
  }

  bool receive(std::string_view bytes, std::string& out, Outcomes& outcomes) override {
    reader_.append(bytes);
    while (const ReplyReader::Reply* const reply = reader_.next()) {
      if (reply->is_push) continue;
      if (awaited_ == 0) return false;
      if (!reply->error.empty()) error_ = reply->error;
      if (reply->strings.size() > 1) id_ = reply->strings[1];
      if (--awaited_ > 0) continue;
      if (error_.empty() && ++position_ < application_.packets.size()) {
        send(application_.packets[position_], out);
        end_pipeline(out);
      } else {
        if (!error_.empty()) outcomes.failed += operations_;
        outcomes.done += std::exchange(operations_, 0);
      }
    }
    return true;
  }

 private:
  std::string_view expand(std::string_view word) {
    constexpr std::string_view key_mark = "$key";
    if (word == "$value") return value_;
    if (word == "$sha") return sha_;
    if (word == "$id") return id_;
    if (!word.ends_with(key_mark)) return word;
    return expanded_.assign(word.substr(0, word.size() - key_mark.size())).append(key_);
  }

  void send(const Packet& packet, std::string& out) {
    append_packet(
        packet, [this](std::string_view word) { return expand(word); }, out);
    awaited_ += packet.size();
  }

  const Application& application_;
  std::string sha_;
  bool waits_;
  std::string key_;
  std::string value_;
  std::string id_;
  std::string expanded_;
  ReplyReader reader_;
  std::size_t position_ = 0;  ///< Of the packet that awaits its replies.
  std::size_t awaited_ = 0;
  std::uint64_t operations_ = 0;
};

}  // namespace

std::unique_ptr<Protocol> make_application_protocol(const Application& application, std::string sha,
                                                    bool waits) {
  return std::make_unique<ApplicationProtocol>(application, std::move(sha), waits);
}

std::optional<std::string> send_packet(const std::string& address, const Packet& packet) {
  std::string bytes;
  append_packet(packet, std::identity{}, bytes);
  const int fd = open_socket(address, SocketEnd::Connect);
  if (fd < 0) return std::nullopt;
  bool succeeds = send_all(fd, bytes);
  ReplyReader reader;
  std::string last;
  for (std::size_t left = packet.size(); left > 0 && succeeds;) {
    if (const ReplyReader::Reply* const reply = reader.next()) {
      succeeds = reply->error.empty();
      last = reply->strings.empty() ? "" : reply->strings.back();
      --left;
    } else {
      bytes.clear();
      succeeds = receive_some(fd, bytes);
      reader.append(bytes);
    }
  }
  ::close(fd);
  return succeeds ? std::optional{last} : std::nullopt;
}

}  // namespace parley::bench
