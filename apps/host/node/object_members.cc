// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/object_members.h"

#include <utility>

#include "apps/control/health/node_health.h"
#include "apps/host/node/object_call.h"
#include "apps/text/json_writer.h"
#include "core/api/reconfigure.h"

namespace parley {
namespace {

/// No leader talks to a standby, so its backend reports no quorum. Its pings know better.
std::optional<SharedBytes> naming_leader(const InstanceHealth* health, Duration now,
                                         const std::optional<SharedBytes>& refusal) {
  const std::optional<Outcome> outcome = refusal ? decode_outcome(*refusal) : std::nullopt;
  if (health == nullptr || !outcome || outcome->kind != OutcomeKind::NoQuorum) return refusal;
  const InstanceHealth::Verdict verdict = health->verdict(now);
  if (!verdict.leader || verdict.is_leader) return refusal;
  return SharedBytes{
      encode_outcome({.kind = OutcomeKind::Preempted, .owner = verdict.leader->node})};
}

}  // namespace

ObjectMembers::ObjectMembers(ObjectService& service, const NodeHealth& health,
                             MemberChanger::Permit permit)
    : tables_(service.tables()),
      health_(health),
      changer_(service.driver(), tables_, health.progress(), std::move(permit)) {}

MemberChanger::Done ObjectMembers::responding(const InstanceRoute& instance,
                                              Respond respond) const {
  return [this, &instance, send = std::move(respond)](const MembersAnswer& answer) {
    using Kind = MembersAnswer::Kind;
    switch (answer.kind) {
      case Kind::Done:
        return send(members_response(instance, answer.members));
      case Kind::Invalid:
        return send(json_failure(400, answer.reason));
      case Kind::Busy:
        return send(json_failure(409, answer.reason));
      case Kind::Unsupported:
        return send(json_failure(501, answer.reason));
      case Kind::Unavailable:
        return send(json_failure(503, answer.reason));
      case Kind::Unknown:
        return send(json_failure(504, answer.reason));
      case Kind::BackendRefused:
        return send(refusal(
            instance, naming_leader(health_.find(instance.id), health_.now(), answer.outcome)));
    }
  };
}

HttpResponse ObjectMembers::refusal(const InstanceRoute& instance,
                                    const std::optional<SharedBytes>& value) const {
  if (tables_.instance(instance.id) == nullptr)
    return json_failure(504, "the object has moved or was removed");
  return outcome_response(*tables_.initial_state(instance.id), port_reconfigure, false, value,
                          [this](PrincipalId who) { return member_name(tables_, who); });
}

HttpResponse ObjectMembers::members_response(const InstanceRoute& instance,
                                             const Membership& now) const {
  const auto names = [this](const std::vector<PrincipalId>& ids) {
    std::string text;
    for (const PrincipalId id : ids) {
      text += (text.empty() ? "" : ",") + json_quoted(member_name(tables_, id));
    }
    return '[' + text + ']';
  };
  if (tables_.instance(instance.id) == nullptr) return refusal(instance, std::nullopt);
  const PrincipalSet& clients = tables_.deployment.object(instance.id)->clients;
  const PrincipalSet others = instance.hosts - now.members - now.learners - clients;
  const std::string of_clients = clients.empty() ? "" : ",\"clients\":" + names(clients.members());
  return {.content_type = "application/json",
          .body = "{\"epoch\":" + std::to_string(now.epoch.value) + ",\"members\":" +
                  names(now.order) + ",\"learners\":" + names(now.learners.members()) +
                  ",\"standby\":" + names(others.members()) + of_clients + "}\n"};
}

}  // namespace parley
