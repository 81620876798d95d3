// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>

#include <fstream>
#include <sstream>

#include "plugins/object/kv/arguments.h"
#include "plugins/object/kv/rdb/output.h"
#include "tests/support/directories.h"
#include "tests/unit/plugins/object/kv_fixture.h"
#include "tests/unit/plugins/object/kv_script_fixture.h"

namespace parley::kv::rdb_test {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

/// Keeps the zero bytes of a literal.
template <std::size_t size>
std::string binary(const char (&literal)[size]) {
  return {literal, size - 1};
}

std::string fixture(const std::string& name) {
  std::ostringstream content;
  content << std::ifstream{source_root() + "/tests/fixtures/rdb/" + name, std::ios::binary}.rdbuf();
  return content.str();
}

std::string with_checksum(const std::string& content) {
  Bytes bytes = to_bytes(content);
  rdb::Output{bytes}.little_endian(rdb::crc64(0, bytes), 8);
  return std::string{text_of(bytes)};
}

std::string file_with(const std::string& records) {
  return with_checksum("REDIS0012" + records + "\xFF");
}

std::string payload_with(const std::string& value) {
  return with_checksum(value + binary("\x0A\x00"));
}

class KvRdbTest : public KvTest {
 protected:
  KvRdbTest() { object.set_cluster_version(version_with_collections); }

  /// The summary or the error.
  std::string read(const std::string& file) {
    const Bytes before = snapshot_of(object);
    const Result<std::string> summary = object.read_foreign_file(view_of(file), now_ms);
    if (summary) return *summary;
    EXPECT_EQ(snapshot_of(object), before);
    return summary.error().message;
  }
  std::string written(std::size_t part_size) const {
    Bytes file;
    for (const auto writer = object.foreign_file_writer(); writer->write_part(part_size, file);) {
    }
    return std::string{text_of(file)};
  }
  void run_fixture_commands() {
    std::istringstream lines{fixture("commands.txt")};
    std::string database = "parley.db 0 ";
    for (std::string line; std::getline(lines, line);) {
      if (line.starts_with("SELECT")) database = "parley.db 15 ";
      if (!line.starts_with("SELECT")) {
        EXPECT_THAT(say(database + line), ::testing::Not(StartsWith("(error)"))) << line;
      }
    }
  }
  /// All data of those commands, without times of delivery.
  std::string content() {
    std::string all;
    for (const char* line :
         {"dbsize", "mget text number compressed expiring", "pexpiretime expiring", "ttl text",
          "lrange list 0 -1", "smembers integers", "smembers set", "zrange ranking 0 -1 withscores",
          "zrange long_ranking 0 -1 withscores", "hgetall hash", "hgetall long_hash",
          "xrange stream - +", "parley.lastid stream", "xpending stream workers",
          "parley.db 15 get last"}) {
      all.append(say(line)).append("\n");
    }
    return all;
  }
};

TEST(RdbChecksumTest, HasTheCheckValueOfItsCatalogue) {
  EXPECT_EQ(rdb::crc64(0, view_of("123456789")), 0xE9C6D914C4B8D9CAU);
  EXPECT_EQ(rdb::crc64(rdb::crc64(0, view_of("123")), view_of("456789")), 0xE9C6D914C4B8D9CAU);
}

TEST_F(KvRdbTest, ReadsTheFilesOfEveryRelease) {
  run_fixture_commands();
  const std::string expected = content();
  ASSERT_THAT(expected, ::testing::Not(HasSubstr("(error)")));
  const std::string groups = say("xinfo groups stream");
  for (const std::string version :
       {"redis_6_2", "redis_7_0", "redis_7_2", "redis_7_4", "redis_8_8", "valkey_9_1"}) {
    say("flushall");
    EXPECT_EQ(read(fixture(version + ".rdb")), "13 keys");
    EXPECT_EQ(content(), expected) << version;
    // Redis 6 does not count what a group has read.
    if (version != "redis_6_2") {
      EXPECT_EQ(say("xinfo groups stream"), groups) << version;
    }
  }
}

TEST_F(KvRdbTest, KeepsTheDeadlinesOfFields) {
  object.set_cluster_version(version_with_field_expiry);
  const auto expect_fields = [&](const std::string& key) {
    EXPECT_EQ(say("hpexpiretime " + key + " fields 3 a b c"),
              "1) (integer) 9999999999999\n2) (integer) -1\n3) (integer) 8888888888888");
    EXPECT_EQ(say("hget " + key + " a"), text("1"));
  };
  for (const char* name : {"valkey_9_1_newer.rdb", "redis_8_8_newer.rdb"}) {
    ASSERT_THAT(read(fixture(name)), StartsWith("3 keys"));
    ASSERT_EQ(read(written(1)), "3 keys");
    call({"restore", "copy", "0", std::get<std::string>(call({"dump", "small"}).value)});
    for (const char* key : {"small", "large", "copy"}) expect_fields(key);
  }
  EXPECT_THAT(read(fixture("redis_8_8_newer.rdb")), HasSubstr("left out of 1 key, such as 'jobs'"));
  EXPECT_EQ(say("xclaim jobs g other 0 1-1 justid"), "1) \"1-1\"") << "XNACK had released it";
}

TEST_F(KvRdbTest, RestoreTakesFurtherPayloadsOnlyFromClusterVersion5On) {
  for (const std::string& payload :
       {payload_with(binary("\x09\x09\x01\x01k\x01\x02v..\xFF")),
        with_checksum(binary("\x04\x01\x01k\x01v\x0E\x00")),
        with_checksum("\x16\x01\x01k\x01v" + std::string(8, '\xFF') + binary("\x50\x00"))}) {
    say("del h");
    object.set_cluster_version(version_with_collections);
    EXPECT_NE(call({"restore", "h", "0", payload}), ok_reply());
    object.set_cluster_version(version_with_field_expiry);
    EXPECT_EQ(call({"restore", "h", "0", payload}), ok_reply());
    EXPECT_EQ(say("hget h k"), text("v"));
  }
}

TEST_F(KvRdbTest, TheRecordOfAModuleIsSkippedWithAWarning) {
  EXPECT_EQ(read(file_with(
                binary("\xF7\x44\x00\x02\x01\x03....\x04........\x05\x01s\x00\x00\x01k\x01v"))),
            "1 key; warning: the record of the module type 'AAAAAAAAB' was left out");
}

TEST_F(KvRdbTest, AMirrorCountsFieldsThatArePastTheirDeadline) {
  object = KeyValues{State{.cluster_version = version_with_field_expiry, .mirrors_redis = true}};
  say("hsetex h pxat 1 fields 1 f v");
  EXPECT_EQ(say("hlen h"), integer(1));
}

using KvListpackTest = KvScriptTest;

TEST_F(KvListpackTest, BothFormsOfABackLengthGiveTheSameValueOnEveryReplica) {
  for (KeyValues* replica : {&leader, &follower}) replica->set_cluster_version(5);
  const std::pair<std::size_t, std::string> back_lengths[] = {
      {16'377, "\x7F\xFE"},
      {16'378, "\x7F\xFF"},
      {16'378, binary("\x00\xFF\xFF")},
      {16'379, "\x01\x80\x80"},
      {2'097'146, "\x7F\xFF\xFF"},
      {2'097'146, binary("\x00\xFF\xFF\xFF")}};
  for (const auto& [size, back_length] : back_lengths) {
    Bytes list{1, rdb::node_is_packed};
    rdb::Output out{list};
    const std::size_t listpack_size = size + back_length.size() + 15;
    out.length(listpack_size);
    out.little_endian(listpack_size, 4);
    out.raw(binary("\x02\x00\xF0"));
    out.little_endian(size, 4);
    out.raw(std::string(size, 'x') + back_length + "\x81y\x02\xFF");
    const std::string value{text_of(list)};
    const std::string payload = with_checksum('\x12' + value + binary("\x0E\x00"));
    for (const Line& line :
         {Line{"restore", "k", "0", payload},
          Line{"parley.exec", "0", "6", "parley.db", "0", "restore", "k", "0", payload},
          Line{"eval", "redis.call('restore', 'k', 0, ARGV[1])", "0", payload}}) {
      call(line);
      EXPECT_EQ(say("rpop k"), text("y")) << size << ' ' << line[0];
      say("del k");
    }
    call({"mset", "restore", "k", "0", payload});
    EXPECT_EQ(say("strlen 0"), integer(std::ssize(payload)));
    for (KeyValues* replica : {&leader, &follower})
      ASSERT_TRUE(replica->read_foreign_file(view_of(file_with("\x12\x01l" + value)), 0).ok());
    EXPECT_EQ(say("rpop l"), text("y")) << size;
    say("del l");
  }
}

TEST_F(KvRdbTest, AFileIsConvertedFromPartsOfAnySize) {
  const std::string source = "#!lua name=l\nredis.register_function('f', function() end)";
  const std::string strings = file_with(binary("\x00\x01k\x01v\x00\x01j\x01w"));
  for (const std::string& file :
       {fixture("redis_6_2.rdb"), fixture("redis_7_4.rdb") + std::string(40, 'a'), strings,
        file_with(""), file_with('\xF5' + (static_cast<char>(source.size()) + source))}) {
    const std::string summary = read(file);
    Bytes expected;
    object.export_snapshot(expected);
    for (std::size_t size = 1; size < 200; size += 3) {
      KeyValues target;
      target.set_cluster_version(file == strings && size % 2 == 0 ? 2 : version_with_collections);
      std::size_t at = 0;
      const NextPart next = [&] {
        const std::string_view part = std::string_view{file}.substr(at, size);
        at += part.size();
        return view_of(part);
      };
      std::map<std::string, Bytes> parts;
      const Result<std::string> converted = *target.convert_foreign_file(
          next, now_ms,
          [&](std::string order, Bytes part) { parts.emplace(std::move(order), std::move(part)); });
      ASSERT_EQ(converted ? *converted : converted.error().message, summary) << size;
      Bytes state;
      for (const auto& [order, part] : parts) Writer{state}.raw(part);
      ASSERT_TRUE(target.import_snapshot(state)) << summary << size;
      state.clear();
      target.export_snapshot(state);
      ASSERT_EQ(state, expected) << summary << size;
    }
  }
}

TEST_F(KvRdbTest, ReadsWhatItWritesInPartsOfAnySize) {
  run_fixture_commands();
  const std::string expected = content() + say("xinfo stream stream full");
  const std::string file = written(SIZE_MAX);
  EXPECT_EQ(written(1), file);
  EXPECT_EQ(read(file), "13 keys");
  EXPECT_EQ(content() + say("xinfo stream stream full"), expected);
}

TEST_F(KvRdbTest, AWriterHasBoundedPartsAndIgnoresLaterChanges) {
  say("xgroup create stream g 0 mkstream");
  for (int i = 0; i < 3000; ++i) {
    const std::string element = "element" + std::to_string(i);
    call({"rpush", "list", element});
    call({"hset", "hash", element, "v"});
    call({"xadd", "stream", "*", "f", element});
  }
  say("xreadgroup group g c streams stream >");
  const std::string expected = written(SIZE_MAX);
  const auto writer = object.foreign_file_writer();
  Bytes file;
  for (bool more = true; more;) {
    const std::size_t before = file.size();
    more = writer->write_part(1000, file);
    ASSERT_LT(file.size() - before, 6000U);
    say("lpop list");
    say("xtrim stream maxlen 5");
    say("del hash");
  }
  EXPECT_TRUE(text_of(file) == expected);
}

TEST_F(KvRdbTest, EveryTruncationAndEveryChangedByteIsRefused) {
  say("set kept value");
  object.set_cluster_version(version_with_field_expiry);
  for (const char* name :
       {"redis_6_2.rdb", "redis_7_4.rdb", "redis_8_8_newer.rdb", "valkey_9_1_newer.rdb"}) {
    const std::string file = fixture(name);
    for (std::size_t at = 9; at < file.size(); ++at) {
      ASSERT_THAT(read(file.substr(0, at)), StartsWith("the file is truncated")) << at;
      std::string changed = file;
      changed[at] ^= 0x04;
      ASSERT_THAT(read(changed), HasSubstr("damaged: ")) << at;
    }
  }
}

TEST_F(KvRdbTest, NamesWhatItCannotHold) {
  EXPECT_THAT(read(file_with("\xF5\x01x")), HasSubstr("library of functions 'x' does not load"));
  EXPECT_THAT(read(file_with("\xF7\x01\x06")), HasSubstr("the record of a module"));
  EXPECT_THAT(read(file_with("\x07\x03k\n\x80\x01")), HasSubstr("'k?\?': its type belongs to a"));
  EXPECT_THAT(read(file_with("\x19\x01k\x01")), HasSubstr("a hash whose fields expire"));
  EXPECT_THAT(read(file_with("\x63\x01k\x01")), HasSubstr("its type 99 is unknown"));
  EXPECT_THAT(read(file_with(binary("\xFE\x10\x00\x01k\x01v"))), HasSubstr("in database 16"));
  EXPECT_THAT(
      read(file_with(binary("\x00\x80\x00\x01\x00\x01") + std::string(65'537, 'k') + "\x01v")),
      HasSubstr("a key has 65537 bytes, and the limit is 65536"));
  EXPECT_THAT(read(with_checksum("REDIS0015\xFF")), HasSubstr("found version 15"));
  EXPECT_THAT(read(with_checksum("VALKEY081\xFF")), HasSubstr("found version 81"));
  EXPECT_THAT(read(file_with("\x1C\x01k\x01")), HasSubstr("'k': it is an array"));
  EXPECT_THAT(read(file_with("") + "*1\r\n"), HasSubstr("append-only file"));
  EXPECT_THAT(read(file_with(binary("\x00\x01k\x01v\x00\x01k\x01w"))), HasSubstr("occurs twice"));
  object.set_memory_quota(1000);
  EXPECT_THAT(read(fixture("redis_7_0.rdb")), HasSubstr("more than the 1000 bytes"));
}

TEST_F(KvRdbTest, WarnsThatTheBaseOfAnAppendOnlyDirectoryLacksLaterWrites) {
  const std::string marker = binary("\xFA\x08") + "aof-base\xC0";
  EXPECT_THAT(read(file_with(marker + '\1')), HasSubstr("later writes are missing"));
  EXPECT_EQ(read(file_with(marker + '\0')), "0 keys");
}

TEST_F(KvRdbTest, KeepsLibrariesOfFunctions) {
  const std::string source = "#!lua name=l\nredis.register_function('f', function() end)";
  const std::string library = '\xF5' + (static_cast<char>(source.size()) + source);
  EXPECT_EQ(read(file_with(library)), "0 keys and 1 library of functions");
  EXPECT_EQ(written(1), with_checksum("REDIS0010" + library + "\xFF"));
}

TEST_F(KvRdbTest, AcceptsWhatRedisTolerates) {
  EXPECT_EQ(read(binary("REDIS0009\x00\x01k\x01v\xFF") + std::string(8, '\0')), "1 key");
  EXPECT_EQ(read(file_with(binary("\x00\x01k\x01v")) + std::string(40, 'a')), "1 key");
  EXPECT_EQ(read(file_with(binary("\xF4\x01\x01\x00\x02\x01s\x00\xF8\x05\x00\x01k\x01v"))),
            "1 key");
  EXPECT_EQ(read(file_with(binary("\xFD\x01\x00\x00\x00\x00\x01k\x01v\x00\x01j\x01v"))),
            "1 key, without 1 key that had expired");
  EXPECT_EQ(say("ttl j"), integer(-1));
}

TEST_F(KvRdbTest, StatedSizesAllocateNothing) {
  const std::string huge = "\x81\x7F\xFF\xFF\xFF\xFF\xFF\xFF\xFF";
  for (const std::string& value :
       {'\0' + huge, binary("\x00\xC3\x01\x80\x03\x00\x00\x00x"),
        binary("\x00\xC3") + huge + '\x01', '\x01' + huge, '\x02' + huge, '\x04' + huge,
        '\x05' + huge, '\x0E' + huge, '\x12' + huge, '\x13' + huge,
        binary("\x0B\x08\x08\x00\x00\x00\xFF\xFF\xFF\xFF"),
        binary("\x13\x00\x00\x00\x00\x00\x00\x00\x00\x00") + huge}) {
    EXPECT_THAT(print_reply(call({"restore", "k", "0", payload_with(value)})),
                StartsWith("(error) ERR Bad data format: "));
  }
  EXPECT_EQ(object.memory_used(), 0U);
}

TEST_F(KvRdbTest, AnImportOfCollectionsNeedsClusterVersion4) {
  ASSERT_EQ(read(fixture("redis_7_0.rdb")), "13 keys");
  Bytes exported;
  object.export_snapshot(exported);
  KeyValues other;
  other.set_cluster_version(3);
  EXPECT_FALSE(other.import_snapshot(exported));
  other.set_cluster_version(version_with_collections);
  EXPECT_TRUE(other.import_snapshot(exported));
}

TEST_F(KvRdbTest, RestoreRecreatesWhatDumpReturned) {
  run_fixture_commands();
  const std::string expected = content();
  const CommandReply keys = call({"keys", "*"});
  for (const CommandReply& each : std::get<CommandReply::Array>(keys.value)) {
    const auto& key = std::get<std::string>(each.value);
    const std::string payload = std::get<std::string>(call({"dump", key}).value);
    const std::string deadline = key == "expiring" ? "99999999999999" : "0";
    EXPECT_THAT(print_reply(call({"restore", key, "0", payload})), StartsWith("(error) BUSYKEY"));
    call({"set", key, "other"});
    EXPECT_EQ(call({"restore", key, deadline, payload, "replace", "absttl"}), ok_reply());
  }
  EXPECT_EQ(content(), expected);
}

TEST_F(KvRdbTest, RestoreSetsTheDeadline) {
  const std::string payload = payload_with(binary("\x00\x01v"));
  EXPECT_EQ(call({"restore", "k", "500", payload}), ok_reply());
  EXPECT_EQ(say("pttl k"), integer(500));
  EXPECT_EQ(call({"restore", "k", "500", payload, "absttl", "replace"}), ok_reply());
  EXPECT_EQ(say("exists k"), integer(0));
  EXPECT_EQ(print_reply(call({"restore", "k", "9223372036854775807", payload})),
            "(error) ERR invalid expire time in 'restore' command");
}

TEST_F(KvRdbTest, ARefusedRestoreKeepsTheOldValue) {
  say("set k old");
  const auto refusal = [&](const std::string& payload) {
    const std::string reply = print_reply(call({"restore", "k", "0", payload, "replace"}));
    EXPECT_EQ(say("get k"), text("old"));
    return reply;
  };
  EXPECT_THAT(refusal("short"), HasSubstr("version or checksum are wrong"));
  EXPECT_THAT(refusal(with_checksum(binary("\x00\x01v\x0D\x00"))),
              HasSubstr("version or checksum"));
  EXPECT_THAT(refusal(payload_with("\x02\x02\x01x\x01x")), HasSubstr("occurs twice"));
  EXPECT_THAT(refusal(payload_with(binary("\x01\x00"))), HasSubstr("no elements"));
  EXPECT_THAT(refusal(payload_with("\x03\x01\x01x\xFD")), HasSubstr("not a number"));
  object.set_memory_quota(1000);
  EXPECT_THAT(refusal(payload_with("\x01\x3F" + std::string(63, '\0'))), StartsWith("(error) OOM"));
  EXPECT_THAT(refusal(payload_with(binary("\x00\x44\x00") + std::string(1024, 'v'))),
              StartsWith("(error) OOM"));
}

// Goal: redis-cli --rdb would otherwise accept a replica that lacks an acknowledged write.
TEST_F(KvRdbTest, EveryChangeRaisesTheRevision) {
  std::int64_t revision = 0;
  for (const char* line :
       {"set a 1", "del a", "set a 1", "append a 2", "expire a 9", "persist a", "move a 1",
        "swapdb 0 1", "rename a b", "flushdb", "xadd s 1 f v", "xgroup create s g 0",
        "xreadgroup group g c streams s >", "xack s g 1", "sadd t m", "srem t m", "flushall"}) {
    say(line);
    const auto now = std::get<std::int64_t>(call({"parley.revision"}).value);
    EXPECT_GT(now, std::exchange(revision, now)) << line;
  }
}

}  // namespace
}  // namespace parley::kv::rdb_test
