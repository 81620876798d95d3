// SPDX-License-Identifier: Apache-2.0
#include "apps/host/links/legacy_link.h"

#include "core/base/codec.h"
#include "core/base/digest.h"

namespace parley {
namespace {

constexpr std::uint8_t legacy_link_version = 2;
/// Stands in the place of the evidence, which 0.1.0 does not check in a first hello.
constexpr std::string_view probe_mark = "probe";

std::uint32_t legacy_checksum(ByteView message) {
  return static_cast<std::uint32_t>(fingerprint(message));
}

void append_legacy_message(Bytes& out, ByteView message) {
  Writer writer{out};
  writer.u32(static_cast<std::uint32_t>(message.size()));
  writer.u32(legacy_checksum(message));
  writer.raw(message);
}

}  // namespace

bool is_legacy_message(ByteView message, std::uint32_t checksum) {
  return text_of(message).starts_with(hello_magic) && legacy_checksum(message) == checksum;
}

void append_legacy_probe(Bytes& out, const Hello& hello) {
  Bytes message;
  Writer writer{message};
  writer.raw(view_of(hello_magic));
  writer.u8(legacy_link_version);
  writer.u8(static_cast<std::uint8_t>(hello.kind));
  writer.u64(hello.deployment);
  // An empty list of objects is a prefix of every list, so it is always accepted.
  for (const NamesInOrder& names : {hello.principals, NamesInOrder{0, Fingerprint{}.value()}}) {
    writer.varint(names.count);
    writer.u64(names.digest);
  }
  writer.varint(hello.principal.value);
  writer.varint(hello.wanted.value);
  for (int i = 0; i < 3; ++i) writer.u64(0);  // Incarnation and both nonces.
  writer.bytes(view_of(probe_mark));
  append_legacy_message(out, message);
}

void append_legacy_notice(Bytes& out) {
  Bytes message = to_bytes(hello_magic);
  message.push_back(link_versions.oldest);
  append_legacy_message(out, message);
}

std::optional<Hello> decode_legacy_hello(ByteView message) {
  Reader reader{message};
  reader.raw(hello_magic.size());
  if (reader.u8() != legacy_link_version) return std::nullopt;
  Hello hello;
  reader.u8();  // The kind.
  hello.deployment = reader.u64();
  for (int list = 0; list < 2; ++list) {
    reader.varint();
    reader.u64();
  }
  const std::uint64_t principal = reader.varint();
  const std::uint64_t wanted = reader.varint();
  for (int i = 0; i < 3; ++i) reader.u64();
  const bool probe = text_of(reader.bytes()) == probe_mark;
  if (!reader.finished() || probe || principal >= limits::principals_count_max ||
      wanted >= limits::principals_count_max) {
    return std::nullopt;
  }
  hello.principal = PrincipalId{static_cast<std::uint32_t>(principal)};
  hello.wanted = PrincipalId{static_cast<std::uint32_t>(wanted)};
  return hello;
}

}  // namespace parley
