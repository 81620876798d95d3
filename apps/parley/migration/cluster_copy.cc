// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/cluster_copy.h"

#include "apps/host/os/entropy.h"
#include "apps/parley/migration/key_content.h"
#include "apps/parley/migration/key_pieces.h"

namespace parley::migration {
namespace {

constexpr int batch_refusals_max = 3;
/// The source buffers the payloads of so many keys.
constexpr std::size_t dumped_keys_max = 100;
/// A larger key is read in pages, because DUMP blocks the source and RESTORE has a limit.
constexpr std::int64_t dumped_key_size_max = std::int64_t{16} << 20;

/// Removes the large keys and returns them. A server may refuse to tell the sizes.
std::vector<DatabaseKey> take_large_keys(SourceServers& source, std::vector<DatabaseKey>& keys) {
  for (const auto& [database, key] : keys)
    source[source.shard_of(key)].send({"MEMORY", "USAGE", key});
  std::vector<DatabaseKey> large;
  for (DatabaseKey& key : std::exchange(keys, {})) {
    const CommandReply size = source[source.shard_of(key.second)].read_reply();
    (leading_number(reply_string(size)) > dumped_key_size_max ? large : keys)
        .push_back(std::move(key));
  }
  return large;
}

/// Returns the writes that give the keys their values at the source, and adds those with too large
/// a payload to `large` instead. Precondition: their database is selected.
std::vector<RedisWrite> dump_keys(SourceServers& source, std::span<const DatabaseKey> keys,
                                  std::vector<DatabaseKey>& large) {
  const bool is_exact = source.has_exact_deadlines();
  for (const auto& [database, key] : keys) {
    for (const char* command : {"DUMP", KeyDeadline::command(is_exact)})
      source[source.shard_of(key)].send({command, key});
  }
  std::vector<RedisWrite> writes;
  for (const auto& [database, key] : keys) {
    RedisConnection& server = source[source.shard_of(key)];
    const std::array replies{server.read_reply(), server.read_reply()};
    for (const CommandReply& reply : replies) {
      if (is_error_reply(reply))
        server.fail_with_reply("reading the key " + quoted_word(key), reply_string(reply));
    }
    std::string payload = reply_string(replies[0]);
    if (std::ssize(payload) > dumped_key_size_max) {
      large.emplace_back(database, key);
      continue;
    }
    const std::int64_t deadline_ms = KeyDeadline::of(replies[1], is_exact).ms;
    const bool is_gone = payload.empty() || deadline_ms < -1;
    writes.push_back({database, is_gone
                                    ? Words{"del", key}
                                    : Words{"restore", key,
                                            std::to_string(std::max<std::int64_t>(deadline_ms, 0)),
                                            std::move(payload), "absttl", "replace"}});
  }
  source.verify();
  return writes;
}

}  // namespace

ClusterCopy::ClusterCopy(Served& served, const client::Options& cluster, bool may_replace)
    : served_(served),
      cluster_(cluster),
      client_(cluster),
      id_{fmt::format("import-{:x}", random_number())},
      may_replace_(may_replace),
      mirror_(served) {}

int ClusterCopy::import_mirror(const std::string& description) {
  const bool replaces = std::exchange(has_imported_, true) || may_replace_;
  return import_state(served_, {mirror_.exported(), description}, replaces);
}

Status ClusterCopy::add_copy(const RedisWrite& write) {
  return has_imported_ ? batch_.add_as_copy(write) : mirror_.apply(write);
}

/// The whole key is read first, because the copy must keep what it has if the source fails.
Status ClusterCopy::copy_large_key(SourceServers& source, const DatabaseKey& key) {
  std::vector<RedisWrite> writes;
  Status copied = write_key_in_pieces(source[source.shard_of(key.second)], key.second,
                                      source.has_exact_deadlines(), [&](Words words) {
                                        writes.push_back({key.first, std::move(words)});
                                        return Status{};
                                      });
  source.verify();
  if (!source.status()) return {};
  if (copied) copied = add_copy({key.first, {"del", key.second}});
  for (RedisWrite& write : writes) {
    if (copied) copied = mirror_.apply(std::exchange(write, {}));
  }
  return copied;
}

int ClusterCopy::copy_keys(SourceServers& source, std::span<const DatabaseKey> keys) {
  while (!keys.empty()) {
    std::size_t count = 1;
    while (count < std::min(keys.size(), dumped_keys_max) && keys[count].first == keys[0].first)
      ++count;
    source.select(keys.front().first);
    std::vector<DatabaseKey> page(keys.begin(), keys.begin() + static_cast<std::ptrdiff_t>(count));
    std::vector<DatabaseKey> large = take_large_keys(source, page);
    const std::vector<RedisWrite> writes = dump_keys(source, page, large);
    if (!source.status()) break;
    for (const RedisWrite& write : writes) {
      if (const Status copied = add_copy(write); !copied) return fail(copied.error());
    }
    for (const DatabaseKey& key : large) {
      if (const Status copied = copy_large_key(source, key); !copied) return fail(copied.error());
    }
    if (const int exit = send_batch(); exit != exit_code::ok) return exit;
    keys = keys.subspan(count);
  }
  return exit_code::ok;
}

int ClusterCopy::copy_libraries(SourceServers& source) {
  std::vector<RedisWrite> writes{{0, {"function", "flush"}}};
  for (const std::string& code : source.libraries())
    writes.push_back({0, {"function", "load", code}});
  source.verify();
  if (!source.status()) return exit_code::ok;
  for (const RedisWrite& write : writes) {
    const Status copied = has_imported_ ? batch_.add(write) : mirror_.apply(write);
    if (!copied) return fail(copied.error());
  }
  return send_batch();
}

/// An import is not subject to the limits of a command, which one large write may exceed.
int ClusterCopy::send_batch() {
  bool has_sent = false;
  const Status sent = batch_.send([&](std::span<const RedisWrite> commands) {
    has_sent = true;
    return large_keys_.commit(commands,
                              [&](std::span<const RedisWrite> all) { return commit(all); });
  });
  if (sent && has_sent) refusals_ = 0;
  if (sent) return exit_code::ok;
  if (++refusals_ == batch_refusals_max) return fail(sent.error());
  fmt::print(stderr, "{}; copying all data again\n", sent.error().message);
  return import_mirror("data of the source");
}

CommandReply ClusterCopy::commit(std::span<const RedisWrite> commands) {
  id_.sequence = std::max(id_.sequence + 1, system_time_ms() * 1'000);
  client::Request request{
      .target = served_.object().name, .method = "PARLEY.EXEC", .arguments = {"0"}, .id = id_};
  for (const RedisWrite& command : commands) {
    Words words = command.addressed();
    request.arguments.push_back(std::to_string(words.size()));
    std::ranges::move(words, std::back_inserter(request.arguments));
  }
  for (;; std::this_thread::sleep_for(1s)) {
    const CallReply reply = client_.call(request);
    if (std::string_view bytes = reply.resp; reply.ok()) return take_reply(bytes);
    if (reply.status != CallStatus::Unknown || reply.error.contains("no longer remembers"))
      return resp::failure(reply.error);
    fmt::print(stderr, "waiting for the cluster: {}\n", reply.error);
  }
}

}  // namespace parley::migration
