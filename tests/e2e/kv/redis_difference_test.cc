// SPDX-License-Identifier: Apache-2.0
//
// Sends the same random commands to a real redis-server and to Parley, in RESP2 and RESP3, and
// compares the replies. The commands that every cluster version has go to a session with the object
// directly behind it. All types and scripts go to three real nodes, in pipelines.
#include <arpa/inet.h>
#include <gtest/gtest.h>

#include <chrono>
#include <set>

#include "plugins/object/kv/kv.h"
#include "tests/e2e/kv/kv_cluster.h"
#include "tests/e2e/kv/random_commands.h"
#include "tests/e2e/kv/redis_server.h"
#include "tests/support/repetitions.h"
#include "tests/unit/kv/fake_store.h"

namespace parley::e2e {
namespace {

constexpr const char* redis_server_missing =
    "SKIPPED: redis-server is not here; ./dev test --all installs it";

std::string encoded(const Request& request) {
  std::string bytes = "*" + std::to_string(request.size()) + "\r\n";
  for (const std::string& word : request) {
    bytes.append("$").append(std::to_string(word.size())).append("\r\n");
    bytes.append(word).append("\r\n");
  }
  return bytes;
}

/// Sends the requests at once, and returns one reply for each.
std::vector<std::string> send_pipeline(int socket, const std::vector<Request>& requests) {
  std::string bytes;
  for (const Request& request : requests) bytes += encoded(request);
  ::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  bytes.clear();
  std::vector<std::string> replies;
  std::array<char, 1 << 16> room;
  while (replies.size() < requests.size()) {
    if (const std::optional<std::size_t> end = reply_end(bytes, 0)) {
      replies.push_back(bytes.substr(0, *end));
      bytes.erase(0, *end);
    } else if (const ssize_t size = ::recv(socket, room.data(), room.size(), 0); size > 0) {
      bytes.append(room.data(), static_cast<std::size_t>(size));
    } else {
      replies.resize(requests.size(), "-the server did not reply\r\n");
    }
  }
  return replies;
}

/// The commands of one seed, and the first reply in which the servers differ.
class DifferentialRun {
 public:
  /// Sends the requests to Parley, and returns one reply for each.
  using Send = std::function<std::vector<std::string>(const std::vector<Request>&)>;

  DifferentialRun(RedisServer& redis, Send send, Peer peer = Peer::Redis7)
      : redis_(redis), send_(std::move(send)), peer_(peer) {}

  /// Even seeds use RESP2. Returns the difference with the latest commands, or an empty string.
  std::string find_difference(std::uint64_t seed, const templates::Lines* focus,
                              std::size_t count) {
    RandomCommands commands{seed, focus, peer_};
    Prng pipeline_sizes{seed};
    std::vector<Request> requests = {{"RESET"}, {"HELLO", seed % 2 == 0 ? "2" : "3"}, {"FLUSHALL"}};
    if (focus != nullptr) requests.push_back({"SCRIPT", "FLUSH"});
    for (; history_.size() < count; requests.clear()) {
      for (const std::uint64_t size = 1 + pipeline_sizes.below(64); requests.size() < size;) {
        for (Request& request : commands.next()) requests.push_back(std::move(request));
      }
      const std::vector<std::string> replies = send_(requests);
      const std::vector<std::string> expected = send_pipeline(redis_.socket(), requests);
      for (std::size_t i = 0; i < requests.size(); ++i) {
        history_.push_back(requests[i]);
        const std::string& theirs = expected[i];
        if (!theirs.starts_with('-') && theirs != "+QUEUED\r\n") succeeded.insert(requests[i][0]);
        if (!comparison_.agree(requests[i], theirs, replies[i])) return report(theirs, replies[i]);
      }
    }
    return {};
  }

  std::set<std::string> succeeded;  ///< The names of the commands that did not only fail.

 private:
  std::string report(const std::string& theirs, const std::string& ours) const {
    constexpr std::size_t shown_max = 12;
    std::ostringstream text;
    for (const Request& request : std::span{history_}.last(std::min(history_.size(), shown_max))) {
      for (const std::string& word : request) text << ::testing::PrintToString(word) << ' ';
      text << '\n';
    }
    text << "redis-server: " << ::testing::PrintToString(theirs) << '\n'
         << "parley:       " << ::testing::PrintToString(ours);
    return text.str();
  }

  RedisServer& redis_;
  Send send_;
  Peer peer_;
  ReplyComparison comparison_{peer_};
  std::vector<Request> history_;
};

/// A connection to a node's Redis port.
class NodeConnection {
 public:
  explicit NodeConnection(const std::string& port) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(static_cast<std::uint16_t>(std::stoi(port)));
    const timeval patience{.tv_sec = 90, .tv_usec = 0};
    ::setsockopt(socket_, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience));
    EXPECT_EQ(::connect(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof(address)), 0);
  }
  ~NodeConnection() { ::close(socket_); }
  NodeConnection(const NodeConnection&) = delete;

  int socket() const { return socket_; }

 private:
  int socket_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
};

class RedisTypesDifferenceTest : public KvCluster {
 protected:
  explicit RedisTypesDifferenceTest(const std::string& resp = {}) : KvCluster(resp) {}

  void compare_with(const std::string& program, Peer peer,
                    const std::vector<const templates::Lines*>& types, std::size_t rounds) {
    RedisServer redis{directory_, program};
    ASSERT_TRUE(redis.serves());
    std::set<std::string> succeeded;
    // Each type gets both protocols. With --gtest_repeat, each repetition takes the next seeds.
    static std::map<std::string, std::uint64_t> seeds;
    std::uint64_t& seed = seeds[program];
    for (std::size_t i = 0; i < 2 * types.size() * rounds; ++i, ++seed) {
      const NodeConnection node{port(names[seed % names.size()])};
      DifferentialRun run{
          redis, [&](const auto& requests) { return send_pipeline(node.socket(), requests); },
          peer};
      const std::string difference = run.find_difference(seed, types[i / 2 % types.size()], 2'000);
      EXPECT_TRUE(difference.empty()) << "seed " << seed << ":\n" << difference;
      succeeded.merge(run.succeeded);
    }
    if (HasFailure()) return;
    for (const templates::Lines* type : types) {
      for (const std::string_view line : *type) {
        const std::string name{line.substr(0, line.find_first_of(" |"))};
        EXPECT_TRUE(succeeded.contains(name)) << "only errors were compared for " << name;
      }
    }
  }
};

class CurrentServersDifferenceTest : public RedisTypesDifferenceTest {
 protected:
  CurrentServersDifferenceTest() : RedisTypesDifferenceTest("compatibility = \"valkey-9\"\n") {}

  void compare_with_current(const std::string& name,
                            const std::vector<const templates::Lines*>& types,
                            std::size_t rounds = 1) {
    const std::string program =
        build_root() + "/current_servers/" + name + "/bin/" + name + "-server";
    if (!std::filesystem::exists(program))
      GTEST_SKIP() << "SKIPPED: " << program
                   << " is missing; ./dev test --all installs it with micromamba";
    compare_with(program, name == "redis" ? Peer::Redis8 : Peer::Valkey9, types, rounds);
  }
};

TEST_F(RedisTypesDifferenceTest, CommandsOfEveryTypeAndScriptsHaveTheSameReplies) {
  if (!has_program("redis-server")) GTEST_SKIP() << redis_server_missing;
  compare_with("redis-server", Peer::Redis7, RandomCommands::types, repetitions(2));
}

TEST_F(CurrentServersDifferenceTest, Valkey9HasTheSameReplies) {
  std::vector<const templates::Lines*> types = RandomCommands::types;
  types.insert(types.end(), {&templates::newer, &templates::only_in_valkey});
  compare_with_current("valkey", types);
}

TEST_F(CurrentServersDifferenceTest, TheNewerCommandsOfRedis8HaveTheSameReplies) {
  // The streams are here for the lag of groups. Redis 8 refuses more IDs in XSETID than 7.0 does.
  templates::Lines streams = templates::streams;
  std::erase_if(streams, [](std::string_view line) { return line.starts_with("XSETID"); });
  compare_with_current("redis", {&templates::newer, &templates::only_in_redis_8, &streams}, 3);
}

std::uint64_t wall_clock_ms() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
}

class RedisDifferenceTest : public ::testing::Test {
 protected:
  RedisDifferenceTest() {
    std::string made = (std::filesystem::temp_directory_path() / "parley_redis.XXXXXX").string();
    if (::mkdtemp(made.data()) != nullptr) directory_ = made;
  }
  ~RedisDifferenceTest() override {
    std::error_code ignored;
    std::filesystem::remove_all(directory_, ignored);
  }

  std::filesystem::path directory_;
};

TEST_F(RedisDifferenceTest, RandomCommandsHaveTheSameReplies) {
  if (!has_program("redis-server")) GTEST_SKIP() << redis_server_missing;
  RedisServer redis{directory_};
  ASSERT_TRUE(redis.serves());
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    kv::KeyValues object;
    object.set_cluster_version(kv::version_with_waits);
    resp::test::Client client{object};
    const auto send = [&](const std::vector<Request>& requests) {
      // Pipelines share their time, so that commands repeat the deadlines which keys already have.
      client.host.clock_ms = wall_clock_ms() / 100 * 100;
      std::vector<std::string> replies(requests.size());
      std::ranges::transform(requests, replies.begin(),
                             [&](const Request& request) { return client.say(encoded(request)); });
      return replies;
    };
    const std::string difference =
        DifferentialRun{redis, send}.find_difference(seed, nullptr, 2'000);
    ASSERT_TRUE(difference.empty()) << "seed " << seed << ":\n" << difference;
  }
}

Request random_user(Prng& prng) {
  constexpr std::array rules{"+@all",  "+@read",         "+@write",      "-@write",     "-@slow",
                             "+@fast", "-@dangerous",    "-@keyspace",   "+@string",    "-@hash",
                             "+@list", "-@blocking",     "+@stream",     "-@sortedset", "+@set",
                             "-get",   "+xgroup|create", "-object",      "%R~*",        "%W~*",
                             "~*1",    "%R~*[2-9]",      "%W~[a-m]*",    "allkeys",     "resetkeys",
                             "&*",     "(+@read %R~*)",  "(+@write ~*2)"};
  Request request{"ACL", "SETUSER", "u", "reset", "+@all"};
  for (std::uint64_t left = 1 + prng.below(6); left > 0; --left)
    request.emplace_back(rules[prng.below(rules.size())]);
  return request;
}

TEST_F(RedisDifferenceTest, RandomRulesPermitTheSameCommands) {
  if (!has_program("redis-server")) GTEST_SKIP() << redis_server_missing;
  RedisServer redis{directory_};
  ASSERT_TRUE(redis.serves());
  kv::KeyValues object;
  object.set_cluster_version(kv::version_with_users);
  resp::test::Client client{object};
  // docs/clients/redis-users.md lists these differences. Redis refuses a SORT pattern only later.
  const std::set<std::string> stricter{"bitfield", "xreadgroup", "xclaim", "xautoclaim",
                                       "pfmerge",  "sort",       "sort_ro"};
  std::set<std::string> differing;
  std::array<std::size_t, 2> verdicts{};
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    Prng prng{seed};
    RandomCommands commands{seed, RandomCommands::types[seed % RandomCommands::types.size()],
                            Peer::Redis7};
    const Request user = random_user(prng);
    ASSERT_EQ(client.say(encoded(user)), send_pipeline(redis.socket(), {user})[0])
        << ::testing::PrintToString(user);
    for (int i = 0; i < 50; ++i) {
      Request request = commands.next().front();
      const std::string name = resp::lower_case(request[0]);
      request.insert(request.begin(), {"ACL", "DRYRUN", "u"});
      const std::string theirs = send_pipeline(redis.socket(), {request})[0];
      const std::string ours = client.say(encoded(request));
      if (theirs[0] == '-' || (theirs[0] == '+' && stricter.contains(name))) continue;
      ++verdicts[theirs[0] == '+' ? 1 : 0];
      if (ours[0] == theirs[0] || !differing.insert(name).second) continue;
      ADD_FAILURE() << ::testing::PrintToString(user) << ::testing::PrintToString(request)
                    << "\nredis-server: " << theirs << "parley: " << ours;
    }
  }
  EXPECT_GT(std::ranges::min(verdicts), 1'000U);
}

// Bytes that are no requests, or those of a person. Where redis-server says what was
// wrong, the port may say more.
TEST_F(RedisDifferenceTest, StreamsOfBytesHaveTheSameReplies) {
  if (!has_program("redis-server")) GTEST_SKIP() << redis_server_missing;
  RedisServer redis{directory_};
  ASSERT_TRUE(redis.serves());
  for (const std::string_view bytes : {"PING\r\n",
                                       "PING\nPING\r\n",
                                       "  ping   hello  \r\n",
                                       "\r\n\r\nPING\r\n",
                                       "*0\r\nPING\r\n",
                                       "*-1\r\nPING\r\n",
                                       "ECHO \"a\\x41\\n\\t\\q b\"\r\n",
                                       "ECHO 'it\\'s \\n'\r\n",
                                       "ECHO \"a\"b\r\n",
                                       "ECHO \"a\r\n",
                                       "ECHO ''\r\n",
                                       "*1\r\nx",
                                       "*1\r\n:1\r\n",
                                       "*x\r\n",
                                       "*1\r\n$x\r\n",
                                       "*1\r\n$-1\r\n",
                                       "*2\r\n$4\r\nECHO\r\n$0\r\n\r\n",
                                       "PING\r\n*1\r\n$y\r\nPING\r\n",
                                       "*2000000\r\n",
                                       "QUIT\r\nPING\r\n",
                                       "*1\r\n$4\r\nPI",
                                       ""}) {
    std::string theirs = redis.say_alone(bytes);
    kv::KeyValues object;
    const std::string ours = resp::test::Client{object}.say(bytes);
    if (theirs.find("-ERR Protocol error") != std::string::npos) theirs.resize(theirs.size() - 2);
    EXPECT_EQ(ours.substr(0, theirs.size()), theirs) << bytes;
  }
}

}  // namespace
}  // namespace parley::e2e
