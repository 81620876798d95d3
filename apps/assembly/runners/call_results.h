// SPDX-License-Identifier: Apache-2.0
//
// The bytes that `execute` returns on a replica of a Byzantine backend, and that the client's role
// outputs as `returned`. The program treats them as opaque. They are never empty.
//
//   results = call:u64 answers                            below cluster version 5
//           | call:u64 0xFE position:varint answers
//           | call:u64 0xFF position:varint manifest      of large answers (held_results.h)
//   answers = { status:u8 value:bytes }                   one entry for each method
//
// `position` counts the methods that the replica has applied, including those of the call.
// `call` is a fingerprint of the call's arguments. It keeps a client that has lost its data
// directory from taking the answer to an earlier call with the same id.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/digest.h"

namespace parley {

enum class MethodStatus : std::uint8_t {
  Applied = 0,   ///< The value is the method's result.
  Deferred = 1,  ///< Not applied, because the earlier results fill the reply.
  Refused = 2,   ///< Not applied, because its stamp is later than the time of the call.
  /// A read whose result does not fit a frame. The value is a slot as a varint: the client fetches
  /// a state that covers the slots below it, and applies the read itself.
  Fetch = 3,
  TooLarge = 4,  ///< A write that was applied, and whose result does not fit a frame.
};

enum class ResultsForm : std::uint8_t { Inline = 0xFE, Held = 0xFF };

/// From cluster version 5 on, larger answers are held, and method_result_size_max does not apply.
inline constexpr std::size_t inline_answers_size_max = std::size_t{64} << 10;
/// Once a reply has so many bytes, the remaining methods are deferred.
inline constexpr std::size_t call_results_size_wanted = std::size_t{1} << 20;
inline constexpr std::size_t method_result_size_max = std::size_t{9} << 20;
/// A replica remembers so many executed ids per client, and refuses ids below those.
inline constexpr std::size_t executed_ids_max = 64;

/// `methods`: the encoded Seq<Bytes>.
inline std::uint64_t fingerprint_of_call(std::uint64_t time, ByteView methods) {
  Fingerprint sum;
  sum.add(time);
  sum.add(methods);
  return sum.value();
}

}  // namespace parley
