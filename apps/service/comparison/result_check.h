// SPDX-License-Identifier: Apache-2.0
//
// One node's part in comparing the results of an object whose hosts run different builds of its
// plugin (apps/control/code/README.md). Every call is logged, even a read, so that each replica
// computes its result. The caller's node holds that result back and asks the members for their
// digests of it. A member sends its vote to the other members too, so each of them learns by itself
// whether it is in the minority. Pure: its driver supplies every input.
//
//   message = epoch:varint members:principals { call:u64 is_vote:flag [digest:u64] }
#pragma once

#include <map>
#include <memory>
#include <set>
#include <vector>

#include "apps/service/comparison/call_results.h"
#include "apps/service/service_driver.h"
#include "core/kernel/tables.h"

namespace parley {

struct ResultListener;
struct StateMarks;

/// Whether the object has a user's plugin, and replicas that each apply one common log. Under a
/// Byzantine backend a vote would prove nothing, and no vote covers an object's events.
bool can_check_results(const Tables& tables, const ObjectEntry& object);

class ResultCheck {
 public:
  class Peers {
   public:
    virtual ~Peers() = default;
    virtual bool have_other_builds(InstanceId object) const = 0;
    /// Whether this node's build has taken over an existing log, as after an upgrade of Parley. Its
    /// version then promises that it behaves like the others.
    virtual bool trusts_version(InstanceId object) const = 0;
    /// The message may be lost.
    virtual void send(PrincipalId to, InstanceId object, ByteView message) = 0;
  };

  /// `driver` and `route` outlive it. It listens to `marks` from now on.
  ResultCheck(ServiceDriver& driver, const InstanceRoute& route, PrincipalId self,
              StateMarks& marks);

  /// `peers` lives as long as the driver runs tasks.
  void attach(Peers& peers) { peers_ = &peers; }
  /// As ServiceDriver::request on port_call. While builds differ, a result that no majority of the
  /// members has confirmed becomes CallResultKind::Unknown.
  void request(ByteView call, Duration timeout, ServiceDriver::Answer answer);
  /// Accepts any bytes.
  void receive(PrincipalId peer, ByteView message);

  /// Whether nothing may leave this node's replica unless a majority has confirmed it.
  bool needs_confirmation() const { return is_active() && !peers_->trusts_version(route_.id); }
  /// Whether a majority of the members has agreed on another result than this node's replica.
  bool is_outvoted() const { return is_outvoted_; }
  /// Whether results have differed without a majority. A later one may rest on a copied state.
  bool was_disputed() const { return was_disputed_; }

 private:
  class Listener;
  struct HeldResult {
    SharedBytes result;
    std::uint64_t digest;
    Duration deadline;
    ServiceDriver::Answer answer;
  };
  struct Poll {
    Duration ends_at{};
    std::map<PrincipalId, std::uint64_t> votes{};
    PrincipalSet askers{};  ///< They wait for this node's vote.
    std::vector<HeldResult> held{};
    bool is_split = false;  ///< The votes so far differ, and have no majority.
  };

  bool is_active() const { return peers_ != nullptr && peers_->have_other_builds(route_.id); }
  void on_result(const SharedBytes& result, const std::optional<ClientCallId>& id,
                 Duration deadline, ServiceDriver::Answer answer);
  void on_question(PrincipalId peer, CallName call);
  void on_vote(PrincipalId peer, CallName call, std::uint64_t digest);
  Poll& open(CallName call);
  void touch(CallName call);
  void request_turn();
  void on_turn();
  void on_retry();
  bool count(CallName call, Poll& poll);
  void release(Poll& poll, std::optional<std::uint64_t> agreed);
  void ask(CallName call, const PrincipalSet& nodes);
  void vote(CallName call, std::uint64_t digest, const PrincipalSet& askers);
  void spread_commit();
  const PrincipalSet& members();

  ServiceDriver& driver_;
  const InstanceRoute& route_;
  PrincipalId self_;
  Peers* peers_ = nullptr;
  std::shared_ptr<ResultListener> listener_;
  CallResults own_;
  std::map<CallName, Poll> polls_;
  std::set<CallName> touched_;  ///< The polls that the next turn counts.
  std::map<PrincipalId, Bytes> outbox_;
  /// The latest that a peer or the kernel has named. A host that is no member hears of no change.
  Membership membership_;
  std::unique_ptr<ServiceDriver::Timer> turn_;
  std::unique_ptr<ServiceDriver::Timer> retry_;
  bool is_turn_due_ = false;
  bool has_new_results_ = false;  ///< Since spread_commit last logged an entry.
  bool is_spreading_ = false;
  bool is_outvoted_ = false;
  bool was_disputed_ = false;
};

}  // namespace parley
