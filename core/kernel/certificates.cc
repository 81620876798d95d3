// SPDX-License-Identifier: Apache-2.0
#include "core/kernel/certificates.h"

#include <algorithm>

#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/limits.h"
#include "core/kernel/sealer.h"

namespace parley {
namespace {

constexpr auto any_principal = static_cast<std::uint32_t>(limits::principals_count_max);

/// Decodes a body that has no evidence behind it. The result points into `bytes`.
std::optional<FrameView> decode_body(Bytes& bytes, std::uint32_t principals_count) {
  bytes.push_back(0);
  Result<FrameView> frame = decode_frame(bytes, principals_count);
  if (!frame || !frame->evidence.empty()) return std::nullopt;
  return *frame;
}

/// The signed frame that the endorsement stands for, with its body in `bytes`. Nullopt if that is
/// not this issuer's statement of the certificate's record.
std::optional<FrameView> signed_frame(const Certificate& certificate, const Endorsement& one,
                                      InstanceId instance, std::uint32_t principals_count,
                                      Bytes& bytes) {
  Reader in{one.evidence};
  bytes.clear();
  bytes.reserve(one.evidence.size() + certificate.record.size());
  Writer out{bytes};
  out.raw(in.bytes());
  out.raw(certificate.record);
  out.raw(in.bytes());
  std::optional<FrameView> frame = decode_body(bytes, principals_count);
  if (!in.ok() || in.remaining() > limits::evidence_size_max || !frame || frame->in_pieces ||
      frame->instance != instance || frame->type != certificate.type ||
      frame->issuer != one.issuer || !equal(frame->record, certificate.record)) {
    return std::nullopt;
  }
  frame->evidence = in.rest();
  return frame;
}

}  // namespace

SharedBytes endorsement_of(const FrameView& frame, ByteView seal) {
  const auto head = static_cast<std::size_t>(frame.record.data() - frame.body.data());
  return written([&](Writer& out) {
    out.bytes(frame.body.first(head));
    out.bytes(frame.body.subspan(head + frame.record.size()));
    out.raw(seal);
  });
}

SharedBytes endorsement_of(ByteView body, ByteView seal) {
  Bytes bytes = to_bytes(body);
  const std::optional<FrameView> frame = decode_body(bytes, any_principal);
  return frame ? endorsement_of(*frame, seal) : SharedBytes{};
}

SharedBytes encode_certificates(const Certificates& certificates, ByteView record) {
  return written([&](Writer& out) {
    for (const Certificate& certificate : certificates) {
      const std::size_t offset = text_of(record).find(text_of(certificate.record));
      PARLEY_ASSERT(offset != std::string_view::npos);
      out.u16(certificate.type.value);
      out.varint(offset);
      out.varint(certificate.record.size());
      PrincipalSet signers;
      for (const Endorsement& one : certificate.endorsements) signers.insert(one.issuer);
      out.principals(signers);
      for (const Endorsement& one : certificate.endorsements) out.bytes(one.evidence);
    }
  });
}

std::optional<Certificates> decode_certificates(const FrameView& frame) {
  Certificates certificates;
  Reader in{frame.certificates()};
  std::size_t budget = certificate_overlap_max * frame.record.size();
  Bytes body;
  while (in.ok() && in.remaining() > 0) {
    Certificate& certificate = certificates.emplace_back();
    certificate.type = StatementType{in.u16()};
    const std::uint64_t offset = in.varint();
    const std::uint64_t size = in.varint();
    if (offset > frame.record.size() || size > frame.record.size() - offset || size == 0 ||
        size > budget) {
      return std::nullopt;
    }
    budget -= size;
    certificate.record = SharedBytes{frame.record.subspan(offset, size)};
    for (const PrincipalId signer : in.principals(any_principal).members()) {
      Endorsement one{.issuer = signer, .evidence = SharedBytes{in.bytes()}};
      const auto inner = signed_frame(certificate, one, frame.instance, any_principal, body);
      if (!inner) return std::nullopt;
      one.audience = inner->verifiers | inner->auditors;
      certificate.endorsements.push_back(std::move(one));
    }
    if (certificate.endorsements.empty()) return std::nullopt;
  }
  if (!in.finished()) return std::nullopt;
  return certificates;
}

bool verify_certificates(const FrameView& frame, const Tables& tables, const Sealer& sealer,
                         PrincipalId self, Bytes& scratch) {
  if (!equal(tables.hash(frame.certificates()).bytes, frame.certificates_digest)) return false;
  std::optional<Certificates> certificates = decode_certificates(frame);
  const auto is_valid = [&](const AuthenticationRoute& route, const Sealer::Claim& claim,
                            SharedBytes* /*evidence*/) {
    return sealer.check(route, claim, scratch);
  };
  return certificates && all_endorsements(frame, *certificates, tables, self, is_valid);
}

bool all_endorsements(const FrameView& frame, Certificates& certificates, const Tables& tables,
                      PrincipalId self, const EndorsementTest& accept) {
  const auto principals = static_cast<std::uint32_t>(tables.deployment.principals.size());
  Bytes body;
  for (Certificate& certificate : certificates) {
    for (Endorsement& one : certificate.endorsements) {
      const auto inner = signed_frame(certificate, one, frame.instance, principals, body);
      if (!inner) return false;
      // No rule need cover a node's statements to itself, so the sender's rule stands in.
      const PrincipalId verifier = one.issuer == self ? frame.issuer : self;
      const AuthenticationRoute* route =
          tables.authentication(one.issuer, verifier, frame.instance, true, certificate.type);
      const Sealer::Claim claim{.issuer = one.issuer,
                                .body = inner->body,
                                .evidence = inner->evidence,
                                .hint = inner->mechanism,
                                .relayed = true};
      if (!tables.convinces_auditors(route) || !accept(*route, claim, &one.evidence)) return false;
    }
  }
  return true;
}

void write_certificates(Writer& out, const Certificates& certificates) {
  out.varint(certificates.size());
  for (const Certificate& certificate : certificates) {
    out.u16(certificate.type.value);
    out.bytes(certificate.record);
    out.varint(certificate.endorsements.size());
    for (const Endorsement& one : certificate.endorsements) {
      out.varint(one.issuer.value);
      out.bytes(one.evidence);
      out.principals(one.audience);
    }
  }
}

Certificates read_certificates(Reader& in, std::uint32_t principals_count) {
  Certificates certificates;
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    Certificate& certificate = certificates.emplace_back();
    certificate.type = StatementType{in.u16()};
    certificate.record = SharedBytes{in.bytes()};
    for (std::uint64_t signers = in.varint(); signers > 0 && in.ok(); --signers) {
      Endorsement& one = certificate.endorsements.emplace_back();
      one.issuer = PrincipalId{static_cast<std::uint32_t>(in.varint())};
      one.evidence = SharedBytes{in.bytes()};
      one.audience = in.principals(principals_count);
    }
  }
  return certificates;
}

}  // namespace parley
