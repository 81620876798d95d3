// SPDX-License-Identifier: Apache-2.0
//
// Recognises peers that run Parley 0.1.0, which speaks link version 2 and uses another checksum.
// No link is ever made with them; this file only lets both ends log the cause.
//
// A 0.1.0 node ignores hellos that it cannot read. A node therefore sends a probe ahead of its own
// hello: a version 2 hello that 0.1.0 answers and that later versions skip. Over TCP a notice
// follows the probe, for which 0.1.0 logs "expected link version 2, found 3".
#pragma once

#include <optional>

#include "apps/host/links/link_frame.h"

namespace parley {

/// Whether `message` is a hello, and `checksum` is the one that link version 2 gives it.
bool is_legacy_message(ByteView message, std::uint32_t checksum);

/// Appends a probe with the kind, deployment and principals of `hello`.
void append_legacy_probe(Bytes& out, const Hello& hello);
inline Bytes legacy_probe(const Hello& hello) {
  Bytes out;
  append_legacy_probe(out, hello);
  return out;
}
void append_legacy_notice(Bytes& out);

/// The sender and addressee that a 0.1.0 node claims; nullopt for probes, notices and other bytes.
std::optional<Hello> decode_legacy_hello(ByteView message);

}  // namespace parley
