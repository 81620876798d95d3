// SPDX-License-Identifier: Apache-2.0
#include "core/kernel/upcall.h"

#include <algorithm>

#include "core/kernel/evidence.h"
#include "core/kernel/loss_ports.h"

namespace parley {
namespace {

class Inputs final : public ProgramInputs {
 public:
  Inputs(const RoleMembers& role, const GiveInput& give) : role_(role), give_(give) {}

  void submit(std::string_view input, ByteView arguments) override {
    const auto found = std::find(role_.inputs.begin(), role_.inputs.end(), input);
    // An unknown one is for the program to refuse, and to note.
    give_(PortId{static_cast<std::uint16_t>(found - role_.inputs.begin())}, arguments);
  }

 private:
  const RoleMembers& role_;
  const GiveInput& give_;
};

}  // namespace

void upcall(Component& component, const RoleMembers& role, const NodeOutput::Told& told,
            const GiveInput& give) {
  if (told.port == port_evidence) return;  // For whoever runs the node.
  Inputs inputs{role, give};
  if (const char* name = loss_upcall_name(told.port)) {
    return component.upcall(name, told.value, inputs);
  }
  const std::size_t port = told.port.value;
  component.upcall(port < role.outputs.size() ? role.outputs[port] : "", told.value, inputs);
}

}  // namespace parley
