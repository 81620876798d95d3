// SPDX-License-Identifier: Apache-2.0
#include "core/kernel/frame.h"

#include <string>

#include "core/base/codec.h"
#include "core/base/limits.h"

namespace parley {
namespace {

constexpr std::uint8_t flag_acknowledge = 1;
constexpr std::uint8_t flag_in_pieces = 2;
constexpr std::uint8_t flag_records = 4;
constexpr std::uint8_t flag_certificates = 8;
constexpr std::uint8_t flag_serial = 16;
constexpr std::uint8_t flags_known = 31;

Error malformed(std::string what) {
  return {ErrorCode::BadSource, "frame: " + std::move(what)};
}

}  // namespace

SharedBytes encode_body(const Statement& statement, const FrameHeader& header) {
  GatheredBytes out;
  Writer writer{out};
  writer.u8(frame_version);
  writer.u8(header.mechanism);
  writer.u16(statement.instance.value);
  writer.u16(statement.type.value);
  writer.u8(static_cast<std::uint8_t>((header.acknowledge ? flag_acknowledge : 0) |
                                      (header.in_pieces ? flag_in_pieces : 0) |
                                      (header.records > 0 ? flag_records : 0) |
                                      (header.certificates_digest ? flag_certificates : 0) |
                                      (header.serial > 0 ? flag_serial : 0)));
  writer.varint(statement.issuer.value);
  writer.varint(header.publication);
  writer.principals(statement.verifiers);
  writer.principals(statement.auditors);
  writer.lasting_bytes(statement.record);
  if (header.records > 0) writer.varint(header.records);
  if (header.certificates_digest) writer.raw(header.certificates_digest->bytes);
  if (header.serial > 0) writer.varint(header.serial);
  return out.join();
}

SharedBytes evidence_with(const SharedBytes& seal, ByteView certificates) {
  if (certificates.empty()) return seal;
  return written([&](Writer& out) {
    out.bytes(seal);
    out.raw(certificates);
  });
}

ByteView FrameView::seal() const {
  return certificates_digest.empty() ? evidence : Reader{evidence}.bytes();
}

ByteView FrameView::certificates() const {
  if (certificates_digest.empty()) return {};
  Reader in{evidence};
  in.bytes();
  return in.rest();
}

Result<FrameView> decode_frame(ByteView bytes, std::uint32_t principals_count) {
  if (bytes.size() > limits::frame_size_max) {
    return malformed("expected at most " + std::to_string(limits::frame_size_max) +
                     " bytes, found " + std::to_string(bytes.size()));
  }
  Reader reader{bytes};
  FrameView frame;
  const std::uint8_t version = reader.u8();
  if (reader.ok() && version != frame_version) {
    return malformed("expected version " + std::to_string(frame_version) + ", found " +
                     std::to_string(version));
  }
  frame.mechanism = reader.u8();
  frame.instance = InstanceId{reader.u16()};
  frame.type = StatementType{reader.u16()};
  const std::uint8_t flags = reader.u8();
  const std::uint64_t issuer = reader.varint();
  frame.publication = reader.varint();
  frame.verifiers = reader.principals(principals_count);
  frame.auditors = reader.principals(principals_count);
  frame.record = reader.bytes();
  if ((flags & flag_records) != 0 && flags <= flags_known) {
    frame.records = reader.varint();
    if (frame.records == 0) reader.fail();
  }
  if ((flags & flag_certificates) != 0 && flags <= flags_known) {
    frame.certificates_digest = reader.raw(sizeof(Digest));
  }
  if ((flags & flag_serial) != 0 && flags <= flags_known) {
    frame.serial = reader.varint();
    if (frame.serial == 0) reader.fail();
  }
  const std::size_t body_size = bytes.size() - reader.remaining();
  frame.evidence = reader.bytes();
  if (!reader.finished()) return malformed("truncated, or longer than its fields");
  if (flags > flags_known) return malformed("unknown flags " + std::to_string(flags));
  // What is to convince others stands for itself.
  if ((flags & flag_in_pieces) != 0 && !frame.auditors.empty()) {
    return malformed("a fragmented record that has auditors");
  }
  if ((flags & flag_in_pieces) != 0 && (flags & flag_certificates) != 0) {
    return malformed("a fragmented record that has certificates");
  }
  if (issuer >= principals_count) {
    return malformed("issuer " + std::to_string(issuer) + " is not a principal of this deployment");
  }
  if (frame.seal().size() > limits::evidence_size_max)
    return malformed("the signature or MAC is too long");
  frame.acknowledge = (flags & flag_acknowledge) != 0;
  frame.in_pieces = (flags & flag_in_pieces) != 0;
  frame.issuer = PrincipalId{static_cast<std::uint32_t>(issuer)};
  frame.body = bytes.first(body_size);
  return frame;
}

void append_frame(Bytes& out, const Frame& frame) {
  Writer writer{out};
  writer.raw(frame.body);
  writer.bytes(frame.evidence);
}

std::size_t frame_size(const Frame& frame) {
  std::size_t prefix = 1;
  for (std::size_t size = frame.evidence.size(); size >= 0x80; size >>= 7) ++prefix;
  return frame.body.size() + prefix + frame.evidence.size();
}

SealDomain::SealDomain(std::string_view deployment, std::uint64_t key_epoch) {
  Writer writer{prefix_};
  writer.text("parley/v1");
  writer.text(deployment);
  writer.varint(key_epoch);
}

void SealDomain::message(ByteView body, Bytes& out) const {
  out.clear();
  out.reserve(prefix_.size() + body.size() + 512);  // The signature cache appends the evidence.
  out.insert(out.end(), prefix_.begin(), prefix_.end());
  out.insert(out.end(), body.begin(), body.end());
}

}  // namespace parley
