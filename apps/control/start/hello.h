// SPDX-License-Identifier: Apache-2.0
//
// The first message between two nodes. apps/host/links/link_frame.h describes its layout.
#pragma once

#include <string_view>

#include "core/base/bytes.h"
#include "core/base/ids.h"
#include "core/base/result.h"

namespace parley {

struct LinkVersions {
  std::uint8_t oldest = 0;
  std::uint8_t newest = 0;
};

/// The versions that this build speaks. Parley 0.1.0 speaks version 2 (legacy_link.h).
inline constexpr LinkVersions link_versions{3, 3};
inline constexpr std::string_view hello_magic = "PRLYLINK";

/// A stream begins with the first three, in this order and from alternating ends;
/// datagrams begin with one of the others.
enum class HelloKind : std::uint8_t { Dials, Answers, Confirms, Beats, Carries };

/// The names of a list in a deployment file, of which frames have only the positions.
struct NamesInOrder {
  std::uint32_t count = 0;
  std::uint64_t digest = 0;
};

/// Who speaks, in which deployment, and since which start of its process.
struct Hello {
  HelloKind kind = HelloKind::Dials;
  std::uint64_t deployment = 0;
  NamesInOrder principals{};
  NamesInOrder objects{};
  PrincipalId principal{};
  PrincipalId wanted{};  ///< Who the speaker believes to be at the other end.
  std::uint64_t incarnation = 0;
  std::uint64_t nonce = 0;     ///< To be answered by the other end.
  std::uint64_t answered = 0;  ///< The other end's nonce; 0: not heard yet.
  LinkVersions versions = link_versions;
  ByteView extensions{};  ///< See apps/control/code/peer_codes.h.
};

/// A hello as it came: what was said, the bytes that say it, and what vouches for them.
struct SealedHello {
  Hello hello;
  ByteView greeting;
  ByteView evidence;
};

/// The number that stands for a deployment's name in hellos and datagrams.
std::uint64_t deployment_number(std::string_view name);

Bytes encode_greeting(const Hello& hello);
/// Total. Principals are as the speaker counts them.
Result<SealedHello> decode_hello(ByteView message);

}  // namespace parley
