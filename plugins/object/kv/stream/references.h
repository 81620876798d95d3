// SPDX-License-Identifier: Apache-2.0
//
// The options KEEPREF, DELREF and ACKED, which say how a deletion treats the consumer groups that
// refer to an entry. A group refers to the entries that it has not read or not acknowledged.
#pragma once

#include "plugins/object/kv/stream/commands.h"

namespace parley::kv::streams {

enum class References : std::uint8_t {
  Keep,     ///< KEEPREF: the ID stays pending.
  Delete,   ///< DELREF: the ID is acknowledged in every group.
  Respect,  ///< ACKED: the entry stays while a group refers to it.
};

std::optional<References> parse_references(std::string_view word);

/// Deletes at most `count` of the first `candidates` entries, and returns their number. It stops
/// when the meter is exceeded, and the caller must then discard the stream.
std::size_t trim_referenced(Meter& meter, Stream& stream, References references,
                            std::size_t candidates, std::size_t count);

}  // namespace parley::kv::streams
