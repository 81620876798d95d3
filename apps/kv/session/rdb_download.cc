// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/session/rdb_download.h"

#include <utility>

#include "apps/kv/command_words.h"
#include "apps/kv/remote_file.h"
#include "apps/kv/replica_queries.h"
#include "core/base/prng.h"

namespace parley::resp {
namespace {

constexpr std::size_t download_part_size = std::size_t{64} << 10;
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

void RdbDownload::replconf(const Words& words) {
  ReplyQueue& replies = context_.replies;
  if (words.size() % 2 == 0) return replies.refuse(ErrorKind::Command, "ERR syntax error");
  for (std::size_t at = 1; at < words.size(); at += 2) {
    if (equal_words(words[at], "CAPA")) {
      takes_end_mark_ = takes_end_mark_ || equal_words(words[at + 1], "EOF");
    } else if (equal_words(words[at], "RDB-ONLY")) {
      wants_only_file_ = words[at + 1] == "1";
    } else {
      return replies.refuse(ErrorKind::NotSupported, not_a_replication_source);
    }
  }
  replies.add(ok_reply());
}

void RdbDownload::sync(bool is_subscriber) {
  ReplyQueue& replies = context_.replies;
  if (!wants_only_file_ || !takes_end_mark_)
    return replies.refuse(ErrorKind::NotSupported, not_a_replication_source);
  if (is_subscriber)
    return replies.refuse(ErrorKind::Command, "ERR a subscriber cannot download an RDB file");
  ask_revision({.began_ms = context_.host.wall_clock_ms()});
}

void RdbDownload::ask_revision(AwaitedCall::Syncing syncing) {
  context_.awaited.begin(syncing, context_.call_store(revision_method(), true));
}

void RdbDownload::on_answer(AwaitedCall::Syncing asked, std::optional<ByteView> value) {
  const PortFacts& facts = context_.facts;
  SessionHost& host = context_.host;
  ReplyQueue& replies = context_.replies;
  const CommandReply answer = context_.reply_in(value, true);
  const auto* const revision = std::get_if<std::int64_t>(&answer.value);
  if (revision == nullptr) return replies.add(answer);
  const Object* const replica = host.replica();
  const bool is_remote = !host.stores_data() && facts.capabilities.has(Capability::WholeState);
  if (!writes_rdb_files(is_remote ? &facts.object : replica)) {
    return replies.refuse(ErrorKind::NotSupported,
                          "ERR this node has no replica of the whole store, because backend " +
                              facts.backend + " keeps none; use `parley objects export`");
  }
  // Further reads only pass the time, or a replica could chase a busy leader for ever.
  asked.revision = asked.revision.value_or(*revision);
  if (!is_remote && revision_of(*replica) < *asked.revision) {
    const auto timeout =
        std::chrono::duration_cast<std::chrono::milliseconds>(facts.request_timeout);
    if (host.wall_clock_ms() - asked.began_ms < static_cast<std::uint64_t>(timeout.count())) {
      return ask_revision(asked);
    }
    return replies.refuse(ErrorKind::NotApplied,
                          "CLUSTERDOWN this node's replica lags behind, not applied");
  }
  if (host.download_token.use_count() > downloads_max)
    return replies.refuse(ErrorKind::Command,
                          std::string{error_in(too_many_downloads("this node"))});
  transfer_ = std::make_unique<Transfer>();
  transfer_->end_mark = make_end_mark(facts.life ^ context_.client.id());
  transfer_->token = host.download_token;
  if (!is_remote) {
    transfer_->writer = rdb_writer_of(*replica, facts.like_valkey);
    return;
  }
  transfer_->remote = host.remote_file(*asked.revision);
  context_.awaited.begin(AwaitedCall::Downloading{}, ask_remote_part());
}

Ask RdbDownload::ask_remote_part() const {
  return Ask::of_node([weak = std::weak_ptr{transfer_->remote}](const Ask::Done& done) {
    if (const std::shared_ptr<RemoteFile> file = weak.lock()) file->read_part(done);
  });
}

std::optional<Ask> RdbDownload::continue_file() {
  if (transfer_->remote != nullptr) {
    context_.awaited.begin(AwaitedCall::Downloading{});
    return ask_remote_part();
  }
  Bytes part;
  const bool has_more = transfer_->writer->write_part(download_part_size, part);
  send_part(text_of(part), has_more);
  return std::nullopt;
}

void RdbDownload::on_answer(AwaitedCall::Downloading /*asked*/, std::optional<ByteView> value) {
  if (!is_active()) return;  // The session was closed meanwhile.
  const CommandReply answer = context_.reply_in(value, true);
  if (const std::span<const CommandReply> items = items_in(answer); items.size() == 2)
    return send_part(text_in(items[0]), items[1] == CommandReply{true});
  // No error can follow a part. The client misses the end mark, and reports a failure.
  if (transfer_->has_begun) context_.replies.close_after_output();
  end();
  if (!context_.replies.is_closing()) context_.replies.add(answer);
}

void RdbDownload::send_part(std::string_view part, bool has_more) {
  std::string& out = context_.replies.output();
  if (!std::exchange(transfer_->has_begun, true)) out += "$EOF:" + transfer_->end_mark + "\r\n";
  out += part;
  if (has_more) return;
  out += transfer_->end_mark;
  end();
  context_.replies.close_after_output();
}

void RdbDownload::end() {
  if (is_active() && transfer_->remote != nullptr) transfer_->remote->close();
  transfer_.reset();
}

}  // namespace parley::resp
