// SPDX-License-Identifier: Apache-2.0
#include "apps/host/guards/refinement_guard.h"

#include <algorithm>

#include "apps/host/os/log.h"
#include "core/api/configuration.h"
#include "core/kernel/dapp_factory.h"
#include "core/kernel/wires.h"

namespace parley {

RefinementGuard::RefinementGuard(const Tables& tables, const std::vector<PrincipalId>& nodes)
    : tables_(tables), watch_(tables) {
  PrincipalSet here;
  for (const PrincipalId node : nodes) here.insert(node);
  for (const InstanceRoute& instance : tables.instances) {
    // What a configuration master decided before the nodes started is not known here.
    const bool has_master = wire_from(port_configuration, instance.wires) != nullptr;
    const bool checked = watch_.of(instance.id) != nullptr && !has_master;
    if (here.includes(instance.hosts) && checked) whole_.insert(instance.id);
    if (whole_.contains(instance.id) || dapp_of(tables.deployment, instance.id) != nullptr)
      continue;
    log_warning("check",
                "object " + instance.name +
                    " is not checked at run time: the check needs all of its nodes in one process, "
                    "and a backend that reports refinement events and manages its own membership");
  }
}

void RefinementGuard::on_boot(const Node& node) {
  const std::lock_guard lock{mutex_};
  for (const InstanceRoute& instance : tables_.instances) {
    const SharedMembership now = node.membership(instance.id);
    if (now != nullptr) watch_.joins_late(instance.id, *now);
  }
}

Status RefinementGuard::on_durable(PrincipalId node, const NodeOutput& output) {
  if (output.notes.empty()) return {};
  std::vector<NodeOutput::Noted> notes;
  for (const NodeOutput::Noted& noted : output.notes) {
    if (whole_.contains(noted.instance)) notes.push_back(noted);
  }
  if (notes.empty()) return {};
  const std::lock_guard lock{mutex_};
  if (found_violation_) return failure_;
  const std::optional<Violation> violation = watch_.on_notes(node, notes);
  if (!violation) return {};
  found_violation_ = true;
  const std::string& trace = tables_.deployment.trace.file;
  failure_ = Error{ErrorCode::Io,
                   "refinement: " + violation->invariant + ": " + violation->message + "; " +
                       (trace.empty() ? "no trace was recorded; set [trace] file to record one"
                                      : "the nodes' traces are next to " + trace)};
  return failure_;
}

}  // namespace parley
