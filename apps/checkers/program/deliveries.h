// SPDX-License-Identifier: Apache-2.0
//
// The statements that one step of a node gave to its machines. A plain frame is its own statement.
// What the kernel took out of a bundle, put together from pieces or held back, it reports in notes.
#pragma once

#include <algorithm>
#include <span>
#include <vector>

#include "apps/checkers/trace/trace.h"
#include "core/base/limits.h"
#include "core/kernel/kernel_notes.h"
#include "core/kernel/node.h"

namespace parley {

/// In the order of delivery. The views point into `input` and `notes`, which are of the same step.
inline std::vector<FrameView> deliveries_of(const NodeInput& input, PrincipalId self,
                                            std::span<const NamedNote> notes) {
  std::vector<FrameView> frames;
  const auto is_held = [](const NamedNote& note) { return note.name == kernel_notes::held.name; };
  const Arrived* arrived = std::get_if<Arrived>(&input);
  if (arrived != nullptr && std::ranges::none_of(notes, is_held)) {
    const FrameView& frame = arrived->frame;
    if (frame.type.value < type_abridged.value && !frame.in_pieces &&
        frame.verifiers.contains(self)) {
      frames.push_back(frame);
    }
  }
  for (const NamedNote& note : notes) {
    if (note.name != kernel_notes::unpacked.name) continue;
    Result<FrameView> frame = decode_frame(note.detail, limits::principals_count_max);
    if (frame) frames.push_back(std::move(*frame));
  }
  return frames;
}

}  // namespace parley
