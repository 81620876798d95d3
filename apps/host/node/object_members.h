// SPDX-License-Identifier: Apache-2.0
//
// Who takes part in an object, and changing it while it serves: one member more or
// one less. Where the backend keeps its members in its own log they are changed
// there (core/api/reconfigure.h); where a configuration master decides them, by it.
//
//   GET  /objects/NAME/members                  who they are
//   POST /objects/NAME/members "add r4"         or "remove r4"; answered when it is so
#pragma once

#include <functional>
#include <optional>
#include <string_view>

#include "apps/host/http/http_message.h"
#include "apps/host/node/driver.h"
#include "core/api/configuration.h"
#include "core/kernel/tables.h"

namespace parley {

struct MemberChange {
  bool adds = false;
  PrincipalId who{};
};

/// "add NAME" or "remove NAME". The error says what was expected and found.
Result<MemberChange> read_member_change(const Deployment& deployment, std::string_view words);

/// The members after the change, as the next epoch, or as they are if nothing changes.
/// A new one comes last, for it has nothing yet. The error says why it cannot be.
Result<Membership> members_after(const Deployment& deployment, const InstanceRoute& instance,
                                 const Membership& now, const MemberChange& change);

/// Belongs to one node's loop, and outlives its calls.
class ObjectMembers {
 public:
  using Respond = std::function<void(HttpResponse response)>;

  ObjectMembers(const Tables& tables, Driver& driver) : tables_(tables), driver_(driver) {}

  /// Precondition: this node hosts the instance.
  void tell(const InstanceRoute& instance, Respond respond);
  void change(const InstanceRoute& instance, const MemberChange& change, Respond respond);

 private:
  using Decided = std::function<void(std::optional<ConfigurationAnswer> answer)>;

  /// Effect: `then` if this node leads the instance; otherwise the answer says who does.
  void at_leader(const InstanceRoute& instance, Respond respond, std::function<void()> then);
  void change_in_log(const InstanceRoute& instance, const MemberChange& change, Respond respond);
  HttpResponse refusal(const InstanceRoute& instance,
                       const std::optional<SharedBytes>& value) const;
  void propose(const InstanceRoute& instance, const Wire& master, const MemberChange& change,
               const ConfigurationAnswer& latest, Respond respond);
  void ask_master(const Wire& master, const ConfigurationCall& call, Decided decided);
  HttpResponse members_response(const InstanceRoute& instance, const Membership& now) const;

  const Tables& tables_;
  Driver& driver_;
};

}  // namespace parley
