// SPDX-License-Identifier: Apache-2.0
#include "plugins/frontend/etcd/routes.h"

#include <algorithm>

#include "plugins/frontend/etcd/notes.h"

namespace parley::etcd {
namespace {

using mvcc::Op;

constexpr Route routes[] = {
    {"KV/Range", "kv/range", Handling::Store, Type::RangeRequest, Type::RangeResponse, Op::Range,
     &notes::range},
    {"KV/Txn", "kv/txn", Handling::Store, Type::TxnRequest, Type::TxnResponse, Op::Txn,
     &notes::txn},
    {"KV/Put", "kv/put", Handling::Store, Type::PutRequest, Type::PutResponse, Op::Put,
     &notes::put},
    {"KV/DeleteRange", "kv/deleterange", Handling::Store, Type::DeleteRequest, Type::DeleteResponse,
     Op::Delete, &notes::deletion},
    {"KV/Compact", "kv/compaction", Handling::Store, Type::CompactionRequest, Type::HeaderResponse,
     Op::Compact, &notes::compact},
    {"Watch/Watch", "watch", Handling::Watch, Type::WatchRequest, Type::WatchResponse},
    {"Lease/LeaseGrant", "lease/grant", Handling::Store, Type::GrantRequest, Type::LeaseResponse,
     Op::Grant, &notes::lease_request},
    {"Lease/LeaseRevoke", "lease/revoke", Handling::Store, Type::LeaseRequest, Type::HeaderResponse,
     Op::Revoke, &notes::lease_request},
    {"Lease/LeaseKeepAlive", "lease/keepalive", Handling::KeepAlive, Type::LeaseRequest,
     Type::LeaseResponse, Op::KeepAlive, &notes::lease_request},
    {"Lease/LeaseTimeToLive", "lease/timetolive", Handling::Store, Type::LeaseRequest,
     Type::LeaseResponse, Op::TimeToLive, &notes::lease_request},
    {"Lease/LeaseLeases", "lease/leases", Handling::Store, Type::Empty, Type::LeasesResponse,
     Op::Leases, &notes::lease_request},
    {"Maintenance/Status", "maintenance/status", Handling::Status, Type::Empty,
     Type::StatusResponse},
    {"Maintenance/Alarm", "maintenance/alarm", Handling::Alarm, Type::AlarmRequest},
    {"Maintenance/Defragment", "maintenance/defragment", Handling::Defragment},
    {"Cluster/MemberList", "cluster/member/list", Handling::MemberList, Type::Empty,
     Type::MemberListResponse},
    {"", "/version", Handling::Version},
    {"", "/health", Handling::Health},
    {"", "/readyz", Handling::Health},
    {"", "/livez", Handling::Liveness},
};

struct Advice {
  Text grpc_prefix;
  Text json_prefix;
  Text message;
};

constexpr Advice advices[] = {
    {"/etcdserverpb.Cluster/", "/v3/cluster/",
     "Parley changes its members with `parley grow` and `parley apply`"},
    {"/etcdserverpb.Maintenance/Snapshot", "/v3/maintenance/snapshot",
     "Parley writes no snapshot files of etcd; use `parley objects export OBJECT FILE`"},
    {"/etcdserverpb.Maintenance/Hash", "/v3/maintenance/hash",
     "Parley compares its replicas with `parley objects verify OBJECT`"},
    {"/etcdserverpb.Maintenance/MoveLeader", "/v3/maintenance/transfer-leadership",
     "Parley moves its leader with `parley objects leader OBJECT NODE`"},
    {"/etcdserverpb.Auth/", "/v3/auth/",
     "Parley has no users or roles of etcd; demand client certificates with tls_client_ca_file, "
     "and run `parley apply`"},
    {"/v3lockpb.", "/v3/lock/",
     "Parley has no Lock service; etcdctl and the Go package concurrency work without it"},
    {"/v3electionpb.", "/v3/election/",
     "Parley has no Election service; etcdctl and the Go package concurrency work without it"},
    {"/metrics", "/metrics",
     "Parley serves metrics at the node's address `metrics`; see `parley monitor`"},
    {"/v2/", "/v2/", "Parley serves only version 3 of etcd's API"},
};

bool take_prefix(Text& text, Text prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

}  // namespace

const Route* find_route(const RequestHead& head) {
  Text path = Text{head.path}.substr(0, head.path.find('?'));
  if (path == "/health" && head.path.contains("serializable=true")) path = "/livez";
  if (head.is_grpc) {
    if (!take_prefix(path, "/etcdserverpb.")) return nullptr;
  } else if (take_prefix(path, "/v3/") || take_prefix(path, "/v3beta/")) {
    // Some methods of the Lease service have an older path too.
    if (path.starts_with("kv/lease/")) take_prefix(path, "kv/");
  } else if (!path.starts_with('/')) {
    return nullptr;
  }
  const auto* const found =
      std::ranges::find(routes, path, head.is_grpc ? &Route::grpc_path : &Route::json_path);
  return found == std::end(routes) || path.empty() ? nullptr : found;
}

Text advice_for(const RequestHead& head) {
  for (const Advice& each : advices) {
    if (head.path.starts_with(head.is_grpc ? each.grpc_prefix : each.json_prefix))
      return each.message;
  }
  return "unknown method; Parley serves KV, Watch, Lease, Status and MemberList of etcd's API";
}

}  // namespace parley::etcd
