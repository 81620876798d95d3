// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/exploration/program_inputs.h"

#include "apps/lab/world/invented_inputs.h"
#include "apps/text/quantity.h"

namespace parley {
namespace {

constexpr std::size_t invented_max = 2;

Error wrong(std::string message) {
  return {ErrorCode::Configuration, std::move(message)};
}

void invent(const Tables& tables, ExploreOptions& options) {
  Prng prng{1};
  for (const ProgramInput& input : InventedInputs{tables}.draw(prng, 1)) {
    if (input.instance != options.object || options.inputs.size() == invented_max) continue;
    options.inputs.try_emplace(input.node, std::vector<ObjectClient::Call>{
                                               {input.port, to_bytes(input.arguments.view())}});
  }
}

}  // namespace

Status choose_inputs(const Tables& tables, const System& system,
                     const std::vector<PrincipalId>& clients, const std::vector<std::string>& words,
                     ExploreOptions& options) {
  if (system.program == nullptr) {
    return wrong("expected a program with a .mommie source, found '" +
                 system.name_of(options.object) + '\'');
  }
  if (clients.size() != words.size()) {
    return wrong("--methods: expected an input for each of " + quantity(clients.size(), "client") +
                 ", found " + std::to_string(words.size()));
  }
  if (clients.empty()) invent(tables, options);
  for (std::size_t i = 0; i < clients.size(); ++i) {
    if (!system.instance(options.object)->hosts.contains(clients[i])) {
      return wrong("--clients: expected members of " + system.name_of(options.object) + ", found " +
                   system.name_of(clients[i]));
    }
    Diagnostics faults;
    const auto input = system.program->read_input(clients[i], words[i], faults);
    if (!input) return wrong("--methods: " + faults.sorted().front().message);
    options.inputs[clients[i]].push_back(*input);
  }
  return {};
}

}  // namespace parley
