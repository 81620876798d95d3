// SPDX-License-Identifier: Apache-2.0
//
// Session: INFO, and the timing of commands for it and for SLOWLOG.
#include <algorithm>
#include <utility>

#include "apps/kv/node_status.h"
#include "apps/kv/session.h"

namespace parley::resp {
namespace {

/// INFO must also answer during a failover, and then counts the keys of the local replica.
constexpr Duration keyspace_wait_max = 250ms;

Bytes keyspace_method() {
  return encode_words(unstamped, {"PARLEY.KEYSPACE"});
}

}  // namespace

/// A follower's replica may lack the keys that this client has just written, so it asks the log.
void Session::ask_info(Words words) {
  const CommandInfo* const command = facts_.commands.find("parley.keyspace");
  bool asks = command != nullptr && command->since <= host_.cluster_version() &&
              asks_for_section(words, "Keyspace");
  if (asks) {
    const ClusterView view = host_.cluster_view();
    asks = view.is_ready() && (view.leader != view.self || host_.replica() == nullptr);
  }
  if (!asks) return reply(info_reply(words, std::nullopt));
  Call call = call_of(facts_, keyspace_method(), true);
  call.timeout = std::min(call.timeout, keyspace_wait_max);
  asked_ = CountingKeys{std::move(words)};
  ask_ = Ask{port_call, encode_call(call)};
}

void Session::on_answer(CountingKeys& asked, const std::optional<ByteView>& value) {
  const std::optional<ByteView> counts = value_if(CallResultKind::Ok, value);
  reply(info_reply(asked.words, counts ? decode_command_reply(*counts) : std::nullopt));
}

CommandReply Session::info_reply(const Words& words, std::optional<CommandReply> keyspace) {
  const bool is_known = keyspace && std::holds_alternative<CommandReply::Array>(keyspace->value);
  const Object* const replica = host_.replica();
  if (!is_known && replica != nullptr && facts_.commands.find("parley.keyspace") != nullptr) {
    // The copy also answers while the cluster is at a version that lacks the command.
    const std::unique_ptr<Object> copy = replica->clone();
    copy->set_cluster_version(cluster_version_supported);
    keyspace = decode_command_reply(copy->apply(keyspace_method()));
  }
  return {"txt:" + info_text(facts_, host_, keyspace.value_or(CommandReply{}), words),
          CommandReply::Shape::Verbatim};
}

void Session::begin_timing(const Judged& command) {
  timed_.reset();
  if (!authenticated_ || command.refusal || (command.own == nullptr && command.info == nullptr)) {
    return;
  }
  const bool own = command.own != nullptr;
  const bool is_queued = transaction_.is_open() && (!own || command.own->id != OwnCommandId::Exec);
  timed_ = {
      own,
      own ? static_cast<std::size_t>(command.own - own_commands().data()) : command.info->index,
      is_queued ? Words{} : SlowLog::excerpt_of(command.words)};
  began_at_ = host_.steady_time();
}

void Session::end_timing() {
  if (!timed_) return;
  const Duration took = host_.steady_time() - began_at_;
  host_.statistics.add(timed_->own, timed_->index, took);
  if (!timed_->words.empty() && host_.slow_log.is_slow(took)) {
    log_slow(std::move(timed_->words), took);
  }
  timed_.reset();
}

void Session::log_slow(Words excerpt, Duration took) {
  host_.slow_log.add({.unix_seconds = (host_.wall_clock_ms() & ~stamp_provisional_bit) / 1'000,
                      .took = took,
                      .address = peer_,
                      .name = name_,
                      .words = std::move(excerpt)});
}

}  // namespace parley::resp
