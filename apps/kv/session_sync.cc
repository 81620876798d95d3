// SPDX-License-Identifier: Apache-2.0
//
// Session: the download of an RDB file by `redis-cli --rdb`, which asks for it as a replica does.
// No changes follow the file, so a client gets it only if it has said that it expects none.
//
// A linearizable read returns the store's revision. Once this node's replica has reached that
// revision, the file is written from a copy of it, one part in each turn of the event loop.
#include <utility>

#include "apps/kv/replica_queries.h"
#include "apps/kv/session.h"
#include "core/base/prng.h"

namespace parley::resp {
namespace {

constexpr std::size_t download_part_size = std::size_t{64} << 10;
/// Each download may keep as much overwritten data in memory as the store holds.
constexpr long downloads_max = 2;
constexpr std::size_t end_mark_size = 40;

constexpr const char* not_a_replication_source =
    "ERR Parley is not a source of Redis replication; download a snapshot with redis-cli --rdb "
    "FILE, version 6.2 or later";

std::string make_end_mark(std::uint64_t seed) {
  Prng prng{seed};
  std::string mark;
  while (mark.size() < end_mark_size) mark += "0123456789abcdef"[prng.below(16)];
  return mark;
}

}  // namespace

void Session::replconf(const Words& words) {
  if (words.size() % 2 == 0) return refuse_command(ErrorKind::Command, "ERR syntax error");
  for (std::size_t at = 1; at < words.size(); at += 2) {
    if (equal_words(words[at], "CAPA")) {
      takes_end_mark_ = takes_end_mark_ || equal_words(words[at + 1], "EOF");
    } else if (equal_words(words[at], "RDB-ONLY")) {
      wants_only_file_ = words[at + 1] == "1";
    } else {
      return refuse_command(ErrorKind::NotSupported, not_a_replication_source);
    }
  }
  reply(ok_reply());
}

void Session::sync() {
  if (!wants_only_file_ || !takes_end_mark_) {
    return refuse_command(ErrorKind::NotSupported, not_a_replication_source);
  }
  if (subscribed_) {
    return refuse_command(ErrorKind::Command, "ERR a subscriber cannot download an RDB file");
  }
  ask_revision({.began_ms = host_.wall_clock_ms()});
}

void Session::ask_revision(Syncing syncing) {
  asked_ = syncing;
  ask_ = Ask{port_call, encode_call(call_of(facts_, revision_method(), true))};
}

void Session::on_answer(Syncing& asked, const std::optional<ByteView>& value) {
  const CommandReply answer =
      reply_of(facts_, value ? decode_result(*value) : std::nullopt, true, host_);
  const auto* const revision = std::get_if<std::int64_t>(&answer.value);
  if (revision == nullptr) return reply(answer);
  const Object* const replica = host_.replica();
  const auto* const convertible = dynamic_cast<const ConvertibleObject*>(replica);
  if (convertible == nullptr || convertible->foreign_format() != "rdb") {
    return refuse_command(ErrorKind::NotSupported,
                          "ERR this node has no replica of the whole store; connect to a member");
  }
  // Further reads only pass the time, or a replica could chase a busy leader for ever.
  asked.revision = asked.revision.value_or(*revision);
  if (revision_of(*replica) < *asked.revision) {
    const auto timeout =
        std::chrono::duration_cast<std::chrono::milliseconds>(facts_.request_timeout);
    if (host_.wall_clock_ms() - asked.began_ms < static_cast<std::uint64_t>(timeout.count())) {
      return ask_revision(asked);
    }
    return refuse_command(ErrorKind::NotApplied,
                          "CLUSTERDOWN this node's replica lags behind, not applied");
  }
  if (host_.download_token.use_count() > downloads_max) {
    return refuse_command(ErrorKind::Command, "ERR this node is already sending " +
                                                  std::to_string(downloads_max) + " RDB files");
  }
  const valkey::Replica* const newer = facts_.like_valkey ? host_.valkey_replica() : nullptr;
  download_ =
      Download{newer != nullptr ? newer->valkey_file_writer() : convertible->foreign_file_writer(),
               make_end_mark(facts_.life ^ id_), host_.download_token};
  output_ += "$EOF:" + download_->end_mark + "\r\n";
}

void Session::continue_download(Download& download) {
  Bytes part;
  pauses_ = download.writer->write_part(download_part_size, part);
  output_ += text_of(part);
  if (pauses_) return;
  output_ += download.end_mark;
  download_.reset();
  closing_ = true;
}

}  // namespace parley::resp
