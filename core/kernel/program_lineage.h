// SPDX-License-Identifier: Apache-2.0
//
// The earlier programs that a backend's program SUCCEEDS. Only the program that wrote a log can
// replay it, so a node recovers with that one and then carries the state over.
#pragma once

#include <functional>
#include <map>
#include <optional>

#include "core/api/backend.h"

namespace parley {

struct ProgramLineage {
  struct EarlierRole {
    std::function<std::unique_ptr<Role>(const BackendSpec&)> create{};
    /// The present role's encoded variables, from the earlier role's and its own initial ones.
    std::function<Bytes(ByteView earlier, ByteView initial)> carry_variables{};
    std::map<std::uint16_t, std::uint16_t> indexes{};  ///< The present one for each UNTIL index.
  };
  struct Earlier {
    std::string digest;  ///< As ObjectEntry::program_digest.
    Bytes tag;           ///< Empty for the first program.
    EarlierRole replica{};
    EarlierRole client{};
  };
  Bytes tag;                       ///< Marks what the present program stores.
  std::vector<Earlier> earlier{};  ///< The latest first.
};

/// What the language of a [[program]] knows about the state that the program stores.
class ProgramDefinition {
 public:
  virtual ~ProgramDefinition() = default;

  /// Of all in the source that can affect a run.
  virtual std::string digest() const = 0;
  /// Whether it has a [durable(stall)] property.
  virtual bool stalls() const { return false; }
  /// Why this program cannot take over the state of `earlier`; empty if it can.
  virtual std::string obstacle(const ProgramDefinition& earlier) const = 0;
  /// The names of what `earlier` stores and this program lacks. Precondition: no obstacle.
  virtual std::vector<std::string> dropped(const ProgramDefinition& earlier) const = 0;
  /// For the roles that the node plays. Nullopt if the program reads that state as it is.
  /// Precondition: there is no obstacle. Both definitions outlive the result.
  virtual std::optional<ProgramLineage::EarlierRole> translation(const ProgramDefinition& earlier,
                                                                 const Config& constants,
                                                                 PrincipalId self) const = 0;
};

}  // namespace parley
