// SPDX-License-Identifier: Apache-2.0
//
// The steps of `parley keys rotate`. Before a step that could cut a node off, it reads the metrics
// of all nodes, also on other hosts, to check that each has completed the step before.
#pragma once

#include <cstdint>
#include <filesystem>
#include <vector>

namespace parley {

enum class RotationStep : std::uint8_t {
  All,       ///< The three below. All nodes must share this machine's directories.
  Generate,  ///< Generates the keys of the next epoch for all nodes.
  Switch,    ///< Raises `[keys] epoch` in the file, and reloads the nodes on this machine.
  Retire,    ///< Makes the nodes on this machine refuse the keys of earlier epochs.
};

struct RotationRequest {
  std::filesystem::path file;
  std::vector<std::filesystem::path> directories{};
  RotationStep step = RotationStep::All;
  bool force = false;           ///< Continue although a node on another host cannot be asked.
  bool discard_proofs = false;  ///< Retire keys although stored proofs need them.
};

/// Prints what it does. Returns the exit code.
int rotate_keys(const RotationRequest& request);

}  // namespace parley
