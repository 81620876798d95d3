// SPDX-License-Identifier: Apache-2.0
//
// What simulated people ask of programs: each input of each member that no other program feeds,
// with values that its types allow. Whether anything follows is the program's business.
#pragma once

#include <memory>
#include <vector>

#include "apps/lang/mommie/ir.h"
#include "core/api/agent_ports.h"
#include "core/base/prng.h"
#include "core/kernel/tables.h"

namespace parley {

struct ProgramInput {
  PrincipalId node{};
  InstanceId instance{};
  PortId port{};
  SharedBytes arguments{};
};

/// Whether simulated components do with these protocols what their applications would
/// (apps/lab/hierarchy/practice.h): that knows each by its name, and has to find its methods.
bool are_practised(const Protocols& protocols);

class InventedInputs {
 public:
  /// Only programs whose source is known, and protocols over properties that nobody practised, have
  /// inputs that anybody could make up.
  explicit InventedInputs(const Tables& tables);

  /// Each input comes so many times.
  std::vector<ProgramInput> draw(Prng& prng, std::uint32_t times) const;
  /// Those of protocols over properties alone.
  std::vector<ProgramInput> draw_callbacks(Prng& prng, std::uint32_t times) const;

 private:
  struct Played {
    const InstanceRoute* route;
    std::unique_ptr<const mommie::Program> program;
    std::vector<Feed> feeds;  ///< Into it.
  };
  /// Protocols over properties.
  struct Spoken {
    const InstanceRoute* route;
    MethodPorts inputs;
    std::vector<Feed> feeds;  ///< Into it.
  };
  std::vector<Played> played_;
  std::vector<Spoken> spoken_;
};

}  // namespace parley
