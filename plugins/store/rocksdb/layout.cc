// SPDX-License-Identifier: Apache-2.0
#include "plugins/store/rocksdb/layout.h"

#include <array>
#include <bit>

#include "core/base/codec.h"
#include "core/base/digest.h"
#include "plugins/store/disk/checksum.h"

namespace parley::rocksdb {
namespace {

constexpr std::size_t checksum_size = 8;

std::uint64_t checksum(std::string_view key, ByteView content) {
  return disk::checksum(content, disk::checksum(view_of(key), 0));
}

std::uint64_t format_1_checksum(std::string_view key, ByteView content) {
  Fingerprint sum;
  sum.add(view_of(key));
  sum.add(content);
  return sum.value();
}

void put_big_endian(std::string& out, std::uint64_t number, int bytes) {
  for (int shift = 8 * (bytes - 1); shift >= 0; shift -= 8) {
    out.push_back(static_cast<char>(number >> shift));
  }
}

}  // namespace

std::string key_of(InstanceId instance, Part part, std::uint64_t number) {
  std::string key;
  put_big_endian(key, instance.value, 2);
  put_big_endian(key, static_cast<std::uint8_t>(part), 1);
  put_big_endian(key, number, 8);
  return key;
}

std::uint64_t number_of(std::string_view key) {
  std::uint64_t number = 0;
  for (const char byte : key.substr(3)) number = (number << 8) | static_cast<std::uint8_t>(byte);
  return number;
}

InstanceId instance_of(std::string_view key) {
  const ByteView bytes = view_of(key);
  return InstanceId{static_cast<std::uint16_t>(bytes[0] << 8 | bytes[1])};
}

std::string seal_value(std::string_view key, ByteView content) {
  Bytes value;
  value.reserve(checksum_size + content.size());
  Writer writer{value};
  writer.u64(checksum(key, content));
  writer.raw(content);
  return std::string{text_of(value)};
}

std::optional<ByteView> open_value(std::string_view key, ByteView value) {
  Reader reader{value};
  const std::uint64_t expected = reader.u64();
  const ByteView content = reader.rest();
  const bool intact = reader.ok() && (checksum(key, content) == expected ||
                                      format_1_checksum(key, content) == expected);
  return intact ? std::optional{content} : std::nullopt;
}

Bytes encode_head(const Head& head) {
  Bytes out;
  Writer writer{out};
  writer.varint(head.trimmed);
  writer.varint(head.snapshot_index);
  writer.varint(head.chunks_count);
  return out;
}

std::optional<Head> decode_head(ByteView content) {
  Reader reader{content};
  Head head;
  head.trimmed = reader.varint();
  head.snapshot_index = reader.varint();
  head.chunks_count = reader.varint();
  if (!reader.finished()) return std::nullopt;
  return head;
}

std::uint64_t digest_of(InstanceId instance, const Log& log) {
  const std::array numbers{log.head.trimmed, log.head.snapshot_index, log.head.chunks_count,
                           log.last};
  if (numbers == decltype(numbers){}) return 0;
  return disk::checksum(std::bit_cast<std::array<std::uint8_t, sizeof(numbers)>>(numbers),
                        instance.value);
}

Bytes encode_summary(const Summary& summary) {
  Bytes out;
  Writer writer{out};
  writer.u64(summary.sequence);
  writer.u64(summary.digest);
  return out;
}

std::optional<Summary> decode_summary(ByteView content) {
  Reader reader{content};
  const Summary summary{reader.u64(), reader.u64()};
  return reader.finished(summary);
}

}  // namespace parley::rocksdb
