// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/cluster_copy.h"

#include "apps/host/os/entropy.h"
#include "apps/parley/progress_line.h"

namespace parley::migration {
namespace {

constexpr int batch_refusals_max = 3;

/// A server that is itself a replica cannot add a SELECT to the stream, so the header names the
/// database, as an integer of one byte.
std::int64_t stream_database_of(std::string_view rdb_file) {
  constexpr std::string_view field = "\xFA\x0Erepl-stream-db\xC0";
  const std::string_view header = rdb_file.substr(0, 256);
  const std::size_t at = header.find(field);
  return at == std::string_view::npos ? 0 : Reader{view_of(header.substr(at + field.size()))}.u8();
}

}  // namespace

ClusterCopy::ClusterCopy(Served& served, const client::Options& cluster, bool may_replace)
    : served_(served),
      client_(cluster),
      id_{fmt::format("import-{:x}", random_number())},
      may_replace_(may_replace),
      mirror_(served) {}

int ClusterCopy::load_snapshot(ReplicationEvent snapshot) {
  const bool had_keys = !mirror_.databases().empty();
  mirror_.run({0, {"flushall"}});
  const Result<std::string> summary =
      with_progress("reading the snapshot", [&] { return mirror_.load(view_of(snapshot.bytes)); });
  if (!summary)
    return fail({summary.error().code, "the source's snapshot: " + summary.error().message});
  if (had_keys && mirror_.databases().empty()) {
    return fail(exit_code::unavailable,
                "the source has come back without any key; the cluster keeps the data that it has");
  }
  stream_.emplace(stream_database_of(snapshot.bytes));
  snapshot_offset_ = snapshot.offset;
  std::string{}.swap(snapshot.bytes);
  ++changes_;
  return import_mirror("snapshot of the source: " + *summary);
}

int ClusterCopy::import_mirror(const std::string& description) {
  return import_state(served_, {mirror_.exported(), description},
                      std::exchange(may_replace_, true));
}

int ClusterCopy::apply_writes(std::string_view bytes) {
  stream_->receive(view_of(bytes));
  for (std::vector<RedisWrite> writes = stream_->next(); !writes.empty();
       writes = stream_->next()) {
    for (RedisWrite& write : writes) {
      if (!mirror_.is_expiry(write)) ++changes_;
      if (const Status added = batch_.add(std::move(write)); !added) return fail(added.error());
    }
    if (const int exit = batch_.is_full() ? send_batch() : exit_code::ok; exit != exit_code::ok)
      return exit;
  }
  if (stream_->fault().empty()) return send_batch();
  return fail(exit_code::bad_source,
              "a write of the source cannot be read: " + quoted_word(stream_->fault()));
}

/// An import is not subject to the limits of a command, which one large write may exceed.
int ClusterCopy::send_batch() {
  bool has_sent = false;
  const Status sent = batch_.send([&](std::span<const RedisWrite> commands) {
    has_sent = true;
    return commit(commands);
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
    if (reply.status != CallStatus::Unknown ||
        reply.error.find("no longer remembers") != std::string::npos)
      return resp::failure(reply.error);
    fmt::print(stderr, "waiting for the cluster: {}\n", reply.error);
  }
}

}  // namespace parley::migration
