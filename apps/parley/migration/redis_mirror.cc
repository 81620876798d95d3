// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/redis_mirror.h"

#include "apps/kv/reply_encoder.h"
#include "apps/parley/migration/source_servers.h"
#include "core/text/text.h"

namespace parley::migration {

std::string quoted_word(std::string_view word) {
  constexpr std::size_t shown_max = 128;
  return '\'' + printable(word.substr(0, shown_max)) + (word.size() > shown_max ? "...'" : "'");
}

RedisMirror::RedisMirror(const Served& served) {
  auto settings = served.object().object.config.values();
  settings.emplace("mirrors_redis", true);
  object_ = served.factory().create(Config{std::move(settings)});
  object_->set_cluster_version(cluster_version_supported);
  dynamic_cast<ManagedObject&>(*object_).set_memory_quota(converted_size_max());
}

Result<std::string> RedisMirror::load(ByteView rdb_file) {
  return dynamic_cast<ConvertibleObject&>(*object_).read_foreign_file(rdb_file, 0);
}

CommandReply RedisMirror::run(const RedisWrite& command) {
  const Bytes method = encode_command({system_time_ms(), command.addressed()});
  const Bytes result = object_->needs_preparing(method)
                           ? object_->preparing()->prepare(method, SIZE_MAX, scripts_).result
                           : object_->apply(method);
  std::optional<CommandReply> reply = decode_command_reply(result);
  return reply ? *std::move(reply) : resp::failure("ERR the object's answer is malformed");
}

Status RedisMirror::apply(const RedisWrite& write) {
  const CommandReply reply = run(write);
  if (!is_error_reply(reply)) return {};
  const std::string error = reply_string(reply);
  return Error{
      ErrorCode::BadSource,
      fmt::format(
          "the command {}{} in database {} cannot be imported: {}", quoted_word(write.words[0]),
          write.words.size() > 1 ? " on " + quoted_word(write.words[1]) : "", write.database,
          error.starts_with("OOM") ? "the data exceeds half of this machine's memory"
                                   : printable(error.substr(0, error.find(", with args"))))};
}

Words RedisMirror::keys_of(const RedisWrite& write) {
  RedisWrite question{0, {"command", "getkeys"}};
  question.words.insert(question.words.end(), write.words.begin(), write.words.end());
  const CommandReply reply = run(question);
  Words keys;
  for (const CommandReply& key : reply_items(reply)) keys.push_back(reply_string(key));
  return keys;
}

bool RedisMirror::is_expiry(const RedisWrite& write) {
  constexpr std::int64_t clock_skew_ms = 1'000;
  const auto has_passed = [](const CommandReply& reply) {
    const std::int64_t deadline_ms = leading_number(reply_string(reply));
    return deadline_ms > 0 &&
           deadline_ms <= static_cast<std::int64_t>(system_time_ms()) + clock_skew_ms;
  };
  const Words& words = write.words;
  if (words.size() == 2 && (words[0] == "del" || words[0] == "unlink")) {
    // A hash is also deleted after its last field.
    const CommandReply deadline = run({write.database, {"pexpiretime", words[1]}});
    return has_passed(deadline) || reply_string(deadline) == "-2";
  }
  if (words.size() < 3 || words[0] != "hdel") return false;
  RedisWrite question{write.database,
                      {"hpexpiretime", words[1], "fields", std::to_string(words.size() - 2)}};
  question.words.insert(question.words.end(), words.begin() + 2, words.end());
  const CommandReply deadlines = run(question);
  return std::ranges::all_of(reply_items(deadlines), has_passed);
}

std::map<std::int64_t, std::uint64_t> RedisMirror::databases() {
  std::map<std::int64_t, std::uint64_t> sizes;
  for (std::int64_t database = 0;; ++database) {
    const CommandReply size = run({database, {"dbsize"}});
    const auto* const count = std::get_if<std::int64_t>(&size.value);
    if (count == nullptr) return sizes;
    if (*count > 0) sizes[database] = static_cast<std::uint64_t>(*count);
  }
}

std::set<std::string> RedisMirror::libraries() {
  MirrorPipeline pipeline{*this, 0};
  pipeline.send({"FUNCTION", "LIST", "WITHCODE"});
  return libraries_in(pipeline.read_reply());
}

std::uint64_t RedisMirror::memory_used() const {
  return dynamic_cast<const ManagedObject&>(*object_).memory_used();
}

CommandReply MirrorPipeline::read_reply() {
  std::string encoded;
  resp::append_reply(encoded, mirror_.run({database_, std::move(sent_.front())}),
                     resp::Protocol::Resp2);
  sent_.pop_front();
  std::string_view bytes = encoded;
  return take_reply(bytes);
}

}  // namespace parley::migration
