// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/member_requests.h"

#include <algorithm>
#include <utility>

#include "apps/kv/branch_route.h"
#include "apps/kv/command_words.h"
#include "apps/kv/remote_file.h"
#include "apps/kv/replica_queries.h"
#include "apps/service/resp_settings.h"
#include "apps/service/transfer/branch_call.h"

namespace parley::resp {
namespace {

/// A standby waits for 60 s if its client reads nothing.
constexpr Duration served_file_idle_max = 70s;
constexpr Duration served_file_check_interval = 5s;
constexpr std::size_t served_branches_max = 4'096;
/// What a frame holds besides the result of a step.
constexpr std::size_t step_frame_overhead_max = std::size_t{64} << 10;

std::string port_address_of(const PrincipalEntry& node, const ClusterView& view) {
  const auto announced = std::ranges::find(view.nodes, node.name, &ClusterView::Node::name);
  if (announced == view.nodes.end()) return node.resp.empty() ? "its Redis port" : node.resp;
  return announced->host + ':' + std::to_string(announced->port);
}

/// A standby learns the cluster version only of an object whose hosts agree on the time. For any
/// other object it goes by the version of the store, if there is one.
bool may_have_earlier_members(ObjectService& service, InstanceId object) {
  const ReplicaSupervisor* const supervisor = service.supervisor_of(object);
  if (supervisor == nullptr || supervisor->clock() == nullptr) {
    const Tables& tables = service.tables();
    const InstanceRoute* const store = tables.instance(resp_of(tables.deployment).object);
    if (store == nullptr) return false;
    object = service.serving(store->id);
  }
  return service.is_version_known_below(object, cluster_version_member_requests);
}

}  // namespace

Delegates delegates_for(ObjectService& service, InstanceId object, const ClusterView& view) {
  object = service.serving(object);
  const ObjectStatus status = service.status(object);
  const std::string& leader = view.leader ? view.nodes.at(*view.leader).name : status.owner;
  const auto rank = [&](const PrincipalEntry* node) {
    const auto seen = std::ranges::find(view.nodes, node->name, &ClusterView::Node::name);
    return std::pair{node->name != leader, seen == view.nodes.end() || !seen->available};
  };
  const std::vector<PrincipalEntry>& principals = service.tables().deployment.principals;
  std::vector<const PrincipalEntry*> members;
  for (PrincipalId id{0}; id.value < principals.size(); ++id.value) {
    const PrincipalEntry& node = principals[id.value];
    const bool is_member = node.name == leader || std::ranges::contains(status.members, node.name);
    if (is_member && id != service.self() && has_redis_port(service.tables().deployment, id))
      members.push_back(&node);
  }
  std::ranges::stable_sort(members, {}, rank);
  if (members.empty()) {
    return {.obstacle =
                "this node has no replica, and no member has a Redis port through which it could "
                "use theirs; give a member a `resp` address"};
  }
  if (may_have_earlier_members(service, object)) {
    return {.obstacle =
                "this node has no replica, and can use that of a member only from cluster "
                "version 7; connect to the member " +
                members.front()->name + " at " + port_address_of(*members.front(), view)};
  }
  Delegates delegates;
  for (const PrincipalEntry* const node : members) delegates.nodes.push_back(node->name);
  return delegates;
}

MemberRequests::MemberRequests(ObjectService& service, const PortFacts& facts, SessionHost& host)
    : service_(service),
      facts_(facts),
      host_(host),
      idle_timer_(service.driver().make_timer([this] { close_idle_files(); })) {}

/// From a task of its own, because a step calls the driver.
void MemberRequests::serve(PrincipalId from, Words request, Answer answer) {
  service_.driver().post([this, from, words = std::move(request), done = std::move(answer)] {
    if (words.size() == 5 && words[0] == step_request) return run_step(from, words, done);
    if (words.size() != 4 || words[0] != file_request) return;
    const CommandReply reply = read_file({from, words[1]}, integer_of(words[2]).value_or(INT64_MAX),
                                         integer_of(words[3]).value_or(-1));
    done(encode_result({CallResultKind::Ok, encode_command_reply(reply)}));
  });
}

CommandReply MemberRequests::read_file(const FileId& id, std::int64_t revision,
                                       std::int64_t index) {
  if (index < 0) return files_.erase(id), ok_reply();
  if (index == 0 && !files_.contains(id)) {
    if (std::optional<CommandReply> refusal = open_file(id, revision)) return *std::move(refusal);
  }
  const auto found = files_.find(id);
  if (found == files_.end()) return failure("ERR " + facts_.node + " has ended the download");
  File& file = found->second;
  file.asked_at = host_.steady_time();
  if (index == file.parts_count && file.writer != nullptr) {
    file.latest = next_file_part(file.writer);
    ++file.parts_count;
  }
  if (file.writer == nullptr) {
    file.token.reset();
    file.job.unpin();
  }
  return index == file.parts_count - 1 ? file.latest : failure("ERR the part is out of order");
}

/// Returns why it cannot.
std::optional<CommandReply> MemberRequests::open_file(const FileId& id, std::int64_t revision) {
  const Object* const replica = host_.replica();
  if (!writes_rdb_files(replica))
    return failure("ERR " + facts_.node + " has no replica of the whole store");
  if (revision_of(*replica) < revision)
    return failure("CLUSTERDOWN the replica of " + facts_.node + " lags behind, not applied");
  if (host_.download_token.use_count() > downloads_max)
    return too_many_downloads("the member " + facts_.node);
  if (files_.empty()) idle_timer_->start_after(served_file_check_interval);
  File& file = files_.try_emplace(id, service_.background()).first->second;
  file.writer = rdb_writer_of(*replica, facts_.like_valkey);
  file.token = host_.download_token;
  file.job.pin(service_.serving(facts_.instance), [this, id] { files_.erase(id); });
  return std::nullopt;
}

void MemberRequests::close_idle_files() {
  std::erase_if(files_, [now = host_.steady_time()](const auto& each) {
    return now - each.second.asked_at >= served_file_idle_max;
  });
  if (!files_.empty()) idle_timer_->start_after(served_file_check_interval);
}

void MemberRequests::run_step(PrincipalId from, const Words& request, const Answer& answer) {
  const std::string& name = request[1];
  const auto served = facts_.served.find(name);
  if (served == facts_.served.end() || !served->second->elsewhere.empty() ||
      served->second->target.replicated() == nullptr) {
    return answer(
        refused_step("NOTSERVED the member " + facts_.node + " takes no calls of this object"));
  }
  const PortId port{static_cast<decltype(port_pull.value)>(integer_of(request[2]).value_or(0))};
  const ByteView value = view_of(request[4]);
  if (port == port_invoke) {
    const std::optional<InvokeCall> call = decode_invoke(value);
    const auto open = call ? branches_.find({from, name, call->branch}) : branches_.end();
    if (open == branches_.end()) return answer(encode_outcome({.kind = OutcomeKind::Stale}));
    // A repeated request must not add its method twice.
    if (integer_of(request[3]) != open->second.next_step) return;
    open->second = {open->second.next_step + 1, host_.steady_time()};
  } else if (port == port_push) {
    // The engine recognizes a repeated push.
    if (const auto call = decode_push(value)) branches_.erase({from, name, call->branch});
  } else if (port != port_pull) {
    return;
  }
  service_.submit({.instance = served->second->instance,
                   .port = port,
                   .value = to_bytes(value),
                   .timeout = timeout_for(facts_.request_timeout, value.size())},
                  [this, from, name, port, answer](const ServiceAnswer& result) {
                    const std::optional<Outcome> outcome = successful_outcome(result);
                    if (outcome && port == port_pull) remember({from, name, outcome->branch});
                    answer(outcome_for(port, result));
                  });
}

Bytes MemberRequests::outcome_for(PortId port, const ServiceAnswer& result) const {
  if (!result.refusal.empty())
    return refused_step("CLUSTERDOWN " + std::string{result.refusal} + ", not applied");
  if (!result.value) return encode_outcome({.kind = OutcomeKind::Unknown});
  // A push may have committed, and its result is that of an invoke, which did fit.
  const std::size_t size = result.value->size();
  const std::size_t frame_size = service_.tables().deployment.limits.frame_bytes;
  if (port == port_push || size + step_frame_overhead_max <= frame_size)
    return to_bytes(result.value->view());
  return refused_step("ERR a node without a replica cannot pass on a result of " +
                      std::to_string(size) +
                      " bytes, so the branch is over; connect to the member " + facts_.node +
                      " at " + facts_.address);
}

/// A client may leave without a push, so the branch that was used longest ago makes room.
void MemberRequests::remember(const BranchId& id) {
  if (branches_.size() >= served_branches_max) {
    branches_.erase(std::ranges::min_element(
        branches_, {}, [](const auto& each) { return each.second.asked_at; }));
  }
  branches_.try_emplace(id, OpenBranch{.asked_at = host_.steady_time()});
}

}  // namespace parley::resp
