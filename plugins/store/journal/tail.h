// SPDX-License-Identifier: Apache-2.0
//
// Judges what follows the last intact frame of a journal file. A node takes a torn tail for an
// append that was never synced, so bytes that no interrupted write explains must count as damage.
// Whether the sync mark or a later frame covers the tail is for the caller to check.
#pragma once

#include "plugins/store/journal/file_reader.h"

namespace parley::journal {

enum class Tail : std::uint8_t {
  Clean,        ///< Only the end marker and zeros follow.
  Interrupted,  ///< The next frame lacks a sector or its end.
  Damaged,      ///< The next frame has reached the disk, so it may have been synced.
};

/// `end`: the offset after the intact frames. `next_frame`: the number that belongs there.
Tail judge_tail(FileReader& file, std::uint64_t end, std::uint64_t next_frame);

}  // namespace parley::journal
