// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/dapp/code.h"

#include <utility>

#include "apps/lang/dapp/machine.h"
#include "apps/lang/dapp/notes.h"

namespace parley::dapp {
namespace {

std::vector<ado::Signature> signatures_of(const ado::DApp& dapp) {
  std::vector<ado::Signature> signatures;
  signatures.reserve(dapp.procedures.size());
  for (const ado::Procedure& procedure : dapp.procedures) signatures.push_back(procedure.signature);
  return signatures;
}

}  // namespace

const ado::Step* first_pull(const ado::DApp& dapp, std::uint32_t part) {
  for (const ado::Procedure& procedure : dapp.procedures) {
    for (const ado::Step& step : procedure.steps) {
      if (step.kind == ado::StepKind::Pull && step.part == part) return &step;
    }
  }
  return nullptr;
}

Code::Code(Binding binding)
    : binding_(std::move(binding)), codec_(binding_.module, signatures_of(dapp())) {
  for (const ado::Part& part : dapp().parts) {
    part_codecs_.emplace_back(binding_.module, module().objects[part.object].methods);
  }
  for (const ado::Procedure& procedure : dapp().procedures) {
    why_no_id_.push_back(find_why_no_id(procedure));
  }
}

std::unique_ptr<Machine> Code::create(const Deployment& deployment, const DAppEntry& entry,
                                      PrincipalId self) const {
  return std::make_unique<DAppMachine>(*this, deployment, entry, self);
}

std::vector<Wire> Code::wires() const {
  std::vector<Wire> wires;
  for (std::uint32_t part = 0; part < binding_.objects.size(); ++part) {
    for (const InstanceId object : binding_.objects[part]) {
      wires.push_back({wired_port(object, port_call), object, port_call});
      if (first_pull(dapp(), part) == nullptr) continue;
      for (const PortId port : {port_pull, port_invoke, port_push, port_abandon}) {
        wires.push_back({wired_port(object, port), object, port});
      }
    }
  }
  return wires;
}

std::string Code::find_why_no_id(const ado::Procedure& procedure) const {
  for (const ado::Step& step : procedure.steps) {
    if (step.part == ado::nowhere || step.kind == ado::StepKind::ExactlyOnce) continue;
    return "procedure '" + procedure.signature.name + "' takes no id, because its step " +
           step.text + " is not exactly-once";
  }
  return {};
}

std::string Code::describe_error(const Note& note) const {
  const std::string place = binding_.file.substr(binding_.file.rfind('/') + 1) + ':' +
                            std::to_string(note.values[1]) + ':' + std::to_string(note.values[2]);
  if (note.declaration == &notes::step_limit) {
    return "the loop at " + place + " ran too long without a remote step";
  }
  return note.values[3] == 0
             ? "the expression at " + place + " is undefined"
             : "the method that is called at " + place + " evaluated an undefined expression";
}

const Code* code_of(const Deployment& deployment, InstanceId instance) {
  const DAppEntry* entry = dapp_of(deployment, instance);
  return entry == nullptr ? nullptr : dynamic_cast<const Code*>(entry->factory.get());
}

}  // namespace parley::dapp
