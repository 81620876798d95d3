// SPDX-License-Identifier: Apache-2.0
#include "apps/control/start/hello.h"

#include "core/base/codec.h"
#include "core/base/digest.h"
#include "core/base/limits.h"

namespace parley {
namespace {

std::string versions_text(const LinkVersions& versions) {
  std::string oldest = std::to_string(versions.oldest);
  if (versions.newest == versions.oldest) return oldest;
  return oldest + " to " + std::to_string(versions.newest);
}

NamesInOrder read_names(Reader& reader, std::size_t count_max) {
  const std::uint64_t count = reader.varint();
  if (count > count_max) reader.fail();
  return {static_cast<std::uint32_t>(count), reader.u64()};
}

}  // namespace

std::uint64_t deployment_number(std::string_view name) {
  return fingerprint(view_of(name));
}

Bytes encode_greeting(const Hello& hello) {
  Bytes out;
  Writer writer{out};
  writer.raw(view_of(hello_magic));
  writer.u8(hello.versions.oldest);
  writer.u8(hello.versions.newest);
  writer.u8(static_cast<std::uint8_t>(hello.kind));
  writer.u64(hello.deployment);
  for (const NamesInOrder& names : {hello.principals, hello.objects}) {
    writer.varint(names.count);
    writer.u64(names.digest);
  }
  writer.varint(hello.principal.value);
  writer.varint(hello.wanted.value);
  writer.u64(hello.incarnation);
  writer.u64(hello.nonce);
  writer.u64(hello.answered);
  writer.bytes(hello.extensions);
  return out;
}

Result<SealedHello> decode_hello(ByteView message) {
  Reader reader{message};
  if (text_of(reader.raw(hello_magic.size())) != hello_magic) {
    return Error{ErrorCode::BadSource, "hello: expected a Parley link, found other bytes"};
  }
  SealedHello sealed;
  Hello& hello = sealed.hello;
  hello.versions = {reader.u8(), reader.u8()};
  if (reader.ok() && (hello.versions.oldest > link_versions.newest ||
                      hello.versions.newest < link_versions.oldest)) {
    return Error{ErrorCode::BadSource,
                 "hello: expected link version " + versions_text(link_versions) + ", found " +
                     versions_text(hello.versions) + "; see docs/upgrading.md"};
  }
  const std::uint8_t kind = reader.u8();
  hello.kind = static_cast<HelloKind>(kind);
  hello.deployment = reader.u64();
  hello.principals = read_names(reader, limits::principals_count_max);
  hello.objects = read_names(reader, limits::instances_count_max + 1);
  const std::uint64_t principal = reader.varint();
  const std::uint64_t wanted = reader.varint();
  hello.incarnation = reader.u64();
  hello.nonce = reader.u64();
  hello.answered = reader.u64();
  hello.extensions = reader.bytes();
  sealed.greeting = message.first(message.size() - reader.remaining());
  sealed.evidence = reader.bytes();
  const bool possible = hello.versions.oldest <= hello.versions.newest &&
                        kind <= static_cast<std::uint8_t>(HelloKind::Carries) &&
                        principal < hello.principals.count && wanted < hello.principals.count &&
                        sealed.evidence.size() <= limits::evidence_size_max;
  if (!reader.finished() || !possible) return Error{ErrorCode::BadSource, "hello: malformed"};
  hello.principal = PrincipalId{static_cast<std::uint32_t>(principal)};
  hello.wanted = PrincipalId{static_cast<std::uint32_t>(wanted)};
  return sealed;
}

}  // namespace parley
