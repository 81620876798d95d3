// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/sentinel_frontend.h"

#include <array>

#include "apps/kv/command_words.h"

namespace parley::resp {
namespace {

constexpr Duration sentinel_poll_interval = 100ms;
/// Anybody may connect, so each client gets little memory and time.
constexpr RequestLimits sentinel_limits{.bulk_max = 1'024, .request_max = 8'192, .words_max = 64};
constexpr std::size_t sentinel_subscriptions_max = 64;
constexpr std::size_t sentinel_offer_max = 512;
constexpr const char* sentinel_redis_version = "7.0.0";

constexpr Subcommand sentinel_port_commands[] = {
    {"auth", -2}, {"client", -2},   {"command", -1},    {"echo", 2},          {"hello", -1},
    {"info", -1}, {"ping", -1},     {"psubscribe", -2}, {"punsubscribe", -1}, {"quit", -1},
    {"role", 1},  {"sentinel", -2}, {"subscribe", -2},  {"unsubscribe", -1}};
constexpr Subcommand sentinel_client_commands[] = {
    {"getname", 2}, {"id", 2}, {"setinfo", 4}, {"setname", 3}};

class SentinelFrontend final : public Frontend {
 public:
  SentinelFrontend(FrontendHost& host, SentinelSource source)
      : host_(host), source_(std::move(source)) {}

  void on_open(ConnectionId connection) override {
    clients_.emplace(connection, Client{connection, source_.password.empty()});
  }
  void on_closed(ConnectionId connection) override { clients_.erase(connection); }

  /// Taking little at a time lets the host stop a client that does not read its replies.
  std::size_t on_bytes(ConnectionId connection, ByteView bytes) override {
    Client& client = clients_.at(connection);
    const std::size_t taken = std::min(bytes.size(), sentinel_offer_max);
    client.parser.receive(bytes.first(taken));
    for (WordViews words; !client.has_quit && !(words = client.parser.next()).empty();)
      run(client, Words(words.begin(), words.end()));
    if (!client.parser.fault().empty()) reply(client, failure("ERR " + client.parser.fault()));
    if (client.has_quit || !client.parser.fault().empty()) host_.close(connection);
    return taken;
  }

  void on_turn() override {
    if (!is_watching_ || host_.now() < next_poll_) return;
    is_watching_ =
        std::ranges::any_of(clients_, [](const auto& each) { return each.second.count() > 0; });
    if (!is_watching_) return;
    const ClusterView view = redis_view();
    const auto audience = [this] { return subscriptions_; };
    for (const MasterWatch::Switch& change : masters_.follow(view, host_.now(), audience)) {
      for (const auto& [channel, message] : switch_announcements(view, change))
        publish(channel, message, change.audience);
    }
    poll_later();
  }

 private:
  enum Kind : std::uint8_t { channels, patterns };
  struct Client {
    ConnectionId id;
    bool is_authenticated;
    bool has_quit = false;
    Protocol protocol = Protocol::Resp2;
    RequestParser parser{sentinel_limits};
    std::string name{};
    /// By Kind, each with its number among all subscriptions.
    std::array<std::map<std::string, std::uint64_t>, 2> topics{};

    std::size_t count() const { return topics[channels].size() + topics[patterns].size(); }
    bool only_listens() const { return protocol == Protocol::Resp2 && count() > 0; }
  };

  ClusterView redis_view() const { return source_.view(SentinelSource::Ports::Redis); }
  ClusterView own_view() const { return source_.view(SentinelSource::Ports::Sentinel); }

  void reply(const Client& client, const CommandReply& value) {
    std::string out;
    append_reply(out, value, client.protocol);
    host_.send(client.id, view_of(out));
  }

  void push(const Client& client, const CommandReply::Array& items) {
    std::string out;
    append_push_header(out, items.size(), client.protocol);
    for (const CommandReply& item : items) append_reply(out, item, client.protocol);
    host_.send(client.id, view_of(out));
  }

  static std::optional<CommandReply> refusal_of(const Client& client, const std::string& name,
                                                const Words& words) {
    const auto* const known = std::ranges::find(sentinel_port_commands, name, &Subcommand::name);
    if (known == std::end(sentinel_port_commands)) {
      return failure("ERR unknown command " + quoted_word(words[0]) +
                     ": this is a Sentinel port, which serves no data");
    }
    const auto count = std::ssize(words);
    if (known->arity >= 0 ? count != known->arity : count < -known->arity)
      return failure("ERR wrong number of arguments for '" + name + "' command");
    if (!client.is_authenticated && name != "auth" && name != "hello" && name != "quit")
      return failure("NOAUTH Authentication required.");
    if (!client.only_listens() || name.ends_with("subscribe") || name == "ping" || name == "quit")
      return std::nullopt;
    return failure("ERR Can't execute '" + name +
                   "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in "
                   "this context");
  }

  void run(Client& client, const Words& words) {
    const std::string name = lower_case(words[0]);
    if (const auto refusal = refusal_of(client, name, words)) return reply(client, *refusal);
    const Kind kind = name.starts_with('p') ? patterns : channels;
    if (name.ends_with("unsubscribe")) return unsubscribe(client, kind, name, words);
    if (name.ends_with("subscribe")) return subscribe(client, kind, name, words);
    reply(client, answer(client, name, words));
  }

  CommandReply answer(Client& client, const std::string& name, const Words& words) {
    if (name == "sentinel") return answer_sentinel(redis_view(), own_view(), words);
    if (name == "auth") return authenticate(client, words);
    if (name == "hello") return hello(client, words);
    if (name == "client") return answer_client(client, words);
    if (name == "info") return {"txt:" + info(words), CommandReply::Shape::Verbatim};
    if (name == "echo") return bulk_reply(words[1]);
    if (name == "command") return answer_command_list(words);
    if (name == "ping") {
      const std::string text = words.size() > 1 ? words[1] : "";
      if (client.only_listens()) return {CommandReply::Array{bulk_reply("pong"), bulk_reply(text)}};
      return words.size() > 1 ? bulk_reply(text) : CommandReply{CommandReply::Status{"PONG"}};
    }
    if (name == "role") {
      CommandReply::Array masters;
      for (std::string& each : redis_view().master_names()) masters.push_back({std::move(each)});
      return {CommandReply::Array{bulk_reply("sentinel"), {std::move(masters)}}};
    }
    PARLEY_ASSERT(name == "quit");
    client.has_quit = true;
    return ok_reply();
  }

  static CommandReply answer_command_list(const Words& words) {
    if (words.size() > 1 && equal_words(words[1], "DOCS")) return {CommandReply::Map{}};
    if (words.size() > 1 && equal_words(words[1], "COUNT"))
      return number_reply(std::size(sentinel_port_commands));
    const CommandReply none{CommandReply::Array{}};
    const CommandReply zero = number_reply(0);
    CommandReply::Array entries;
    for (const Subcommand& each : sentinel_port_commands) {
      entries.push_back({CommandReply::Array{bulk_reply(std::string{each.name}),
                                             {each.arity},
                                             none,
                                             zero,
                                             zero,
                                             zero,
                                             none,
                                             none,
                                             none,
                                             none}});
    }
    return {std::move(entries)};
  }

  /// The port has only the default user.
  CommandReply log_in(Client& client, std::string_view user, std::string_view password) const {
    if (user != "default" || !(source_.password.empty() || source_.password.matches(password)))
      return failure("WRONGPASS invalid username-password pair or user is disabled.");
    client.is_authenticated = true;
    return ok_reply();
  }

  CommandReply authenticate(Client& client, const Words& words) const {
    if (words.size() > 3) return failure("ERR syntax error");
    if (words.size() == 2 && source_.password.empty()) {
      return failure(
          "ERR AUTH <password> called without any password configured for the default user. Are "
          "you sure your configuration is correct?");
    }
    return log_in(client, words.size() == 3 ? std::string_view{words[1]} : "default", words.back());
  }

  CommandReply hello(Client& client, const Words& words) const {
    if (words.size() > 1 && words[1] != "2" && words[1] != "3")
      return failure("NOPROTO unsupported protocol version");
    for (std::size_t i = 2; i < words.size(); i += equal_words(words[i], "AUTH") ? 3U : 2U) {
      const std::size_t left = words.size() - i - 1;
      if (equal_words(words[i], "AUTH") && left >= 2) {
        if (CommandReply result = log_in(client, words[i + 1], words[i + 2]); result != ok_reply())
          return result;
      } else if (equal_words(words[i], "SETNAME") && left >= 1) {
        client.name = words[i + 1];
      } else {
        return failure("ERR Syntax error in HELLO option");
      }
    }
    if (!client.is_authenticated)
      return failure("NOAUTH HELLO must be called with the client already authenticated");
    if (words.size() > 1) client.protocol = words[1] == "3" ? Protocol::Resp3 : Protocol::Resp2;
    return {CommandReply::Map{
        {bulk_reply("server"), bulk_reply("redis")},
        {bulk_reply("version"), bulk_reply(sentinel_redis_version)},
        {bulk_reply("proto"), number_reply(static_cast<std::uint64_t>(client.protocol))},
        {bulk_reply("id"), number_reply(client.id)},
        {bulk_reply("mode"), bulk_reply("sentinel")},
        {bulk_reply("modules"), {CommandReply::Array{}}}}};
  }

  static CommandReply answer_client(Client& client, const Words& words) {
    if (auto refusal = check_subcommand(words, sentinel_client_commands))
      return *std::move(refusal);
    if (equal_words(words[1], "ID")) return number_reply(client.id);
    if (equal_words(words[1], "GETNAME"))
      return client.name.empty() ? CommandReply{} : bulk_reply(client.name);
    if (equal_words(words[1], "SETNAME")) client.name = words[2];
    return ok_reply();
  }

  std::string info(const Words& words) const {
    const ClusterView redis = redis_view();
    const ClusterView own = own_view();
    const ClusterView::Node& self = own.nodes[own.self];
    std::string text;
    const auto add = [&](const std::string& section, const std::vector<std::string>& lines) {
      const auto names_it = [&](const std::string& word) {
        return equal_words(word, section) || equal_words(word, "ALL") ||
               equal_words(word, "DEFAULT") || equal_words(word, "EVERYTHING");
      };
      if (words.size() > 1 && std::none_of(words.begin() + 1, words.end(), names_it)) return;
      text += (text.empty() ? "# " : "\r\n# ") + section + "\r\n";
      for (const std::string& line : lines) text += line + "\r\n";
    };
    add("Server", {std::string{"redis_version:"} + sentinel_redis_version, "redis_mode:sentinel",
                   "parley_version:" + source_.version, "run_id:" + own.id_of(self),
                   "tcp_port:" + std::to_string(self.port)});
    add("Clients", {"connected_clients:" + std::to_string(clients_.size())});
    const std::vector<std::string> names = redis.master_names();
    std::vector<std::string> lines{"sentinel_masters:" + std::to_string(names.size()),
                                   "sentinel_tilt:0"};
    const ClusterView::Node& master = redis.master_or_stand_in();
    for (std::size_t i = 0; i < names.size(); ++i) {
      lines.push_back("master" + std::to_string(i) + ":name=" + names[i] +
                      ",status=" + (redis.master() == nullptr ? "odown" : "ok") +
                      ",address=" + master.host + ':' + std::to_string(master.port) +
                      ",slaves=" + std::to_string(redis.replicas_count()) +
                      ",sentinels=" + std::to_string(own.nodes.size()));
    }
    add("Sentinel", lines);
    return text;
  }

  void subscribe(Client& client, Kind kind, const std::string& verb, const Words& words) {
    if (client.count() + words.size() - 1 > sentinel_subscriptions_max) {
      return reply(client, failure("ERR a client of a Sentinel port may have " +
                                   std::to_string(sentinel_subscriptions_max) + " subscriptions"));
    }
    for (const std::string& name : std::span{words}.subspan(1)) {
      client.topics[kind].try_emplace(name, ++subscriptions_);
      push(client, {bulk_reply(verb), bulk_reply(name), number_reply(client.count())});
    }
    if (std::exchange(is_watching_, true)) return;
    masters_.begin(redis_view());
    poll_later();
  }

  void unsubscribe(Client& client, Kind kind, const std::string& verb, const Words& words) {
    Words names(words.begin() + 1, words.end());
    if (names.empty()) {
      for (const auto& entry : client.topics[kind]) names.push_back(entry.first);
    }
    if (names.empty()) push(client, {bulk_reply(verb), {}, number_reply(client.count())});
    for (const std::string& name : names) {
      client.topics[kind].erase(name);
      push(client, {bulk_reply(verb), bulk_reply(name), number_reply(client.count())});
    }
  }

  /// Only to the subscriptions whose numbers are at most `audience`.
  void publish(const std::string& channel, const std::string& message, std::uint64_t audience) {
    for (const auto& [id, client] : clients_) {
      const auto exact = client.topics[channels].find(channel);
      if (exact != client.topics[channels].end() && exact->second <= audience)
        push(client, {bulk_reply("message"), bulk_reply(channel), bulk_reply(message)});
      for (const auto& [pattern, number] : client.topics[patterns]) {
        if (number > audience || !matches(pattern, channel)) continue;
        push(client, {bulk_reply("pmessage"), bulk_reply(pattern), bulk_reply(channel),
                      bulk_reply(message)});
      }
    }
  }

  void poll_later() {
    next_poll_ = host_.now() + sentinel_poll_interval;
    host_.wake_after(sentinel_poll_interval);
  }

  FrontendHost& host_;
  SentinelSource source_;
  std::map<ConnectionId, Client> clients_;
  MasterWatch masters_;
  std::uint64_t subscriptions_ = 0;  ///< Those that were ever made.
  bool is_watching_ = false;
  Duration next_poll_{};
};

}  // namespace

std::unique_ptr<Frontend> make_sentinel(FrontendHost& host, SentinelSource source) {
  return std::make_unique<SentinelFrontend>(host, std::move(source));
}

}  // namespace parley::resp
