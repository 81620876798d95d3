// SPDX-License-Identifier: Apache-2.0
//
// The HTTP routes of apps/service/member_changer.h:
//
//   GET  /objects/NAME/members                  who they are
//   POST /objects/NAME/members "add r4"         or "remove r4"; answered when it is so
#pragma once

#include <functional>
#include <optional>

#include "apps/host/http/http_message.h"
#include "apps/service/member_changer.h"
#include "apps/service/object_service.h"

namespace parley {

class NodeHealth;

/// Belongs to one node's loop, and outlives its calls.
class ObjectMembers {
 public:
  using Respond = std::function<void(HttpResponse response)>;

  ObjectMembers(ObjectService& service, const NodeHealth& health, MemberChanger::Permit permit);

  /// Precondition: this node hosts the instance.
  void tell(const InstanceRoute& instance, Respond respond) {
    changer_.read(instance, responding(instance, std::move(respond)));
  }
  void change(const InstanceRoute& instance, const MemberChange& change, Respond respond) {
    changer_.change(instance, change, responding(instance, std::move(respond)));
  }

 private:
  MemberChanger::Done responding(const InstanceRoute& instance, Respond respond) const;
  HttpResponse refusal(const InstanceRoute& instance,
                       const std::optional<SharedBytes>& value) const;
  HttpResponse members_response(const InstanceRoute& instance, const Membership& now) const;

  const Tables& tables_;
  const NodeHealth& health_;
  MemberChanger changer_;
};

}  // namespace parley
