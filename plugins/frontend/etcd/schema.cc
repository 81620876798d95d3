// SPDX-License-Identifier: Apache-2.0
#include "plugins/frontend/etcd/schema.h"

#include <array>

namespace parley::etcd {
namespace schema {
namespace {

using enum Type;

constexpr bool repeated = true;
constexpr FieldSpec header{1, "header", ResponseHeader};

constexpr FieldSpec response_header[] = {{1, "cluster_id", Unsigned},
                                         {2, "member_id", Unsigned},
                                         {3, "revision", Int},
                                         {4, "raft_term", Unsigned}};
constexpr FieldSpec key_value[] = {{1, "key", Bytes},        {2, "create_revision", Int},
                                   {3, "mod_revision", Int}, {4, "version", Int},
                                   {5, "value", Bytes},      {6, "lease", Int}};
constexpr FieldSpec event[] = {
    {1, "type", Enum, false, "PUT DELETE "}, {2, "kv", KeyValue}, {3, "prev_kv", KeyValue}};
constexpr FieldSpec range_request[] = {
    {1, "key", Bytes},
    {2, "range_end", Bytes},
    {3, "limit", Int},
    {4, "revision", Int},
    {5, "sort_order", Enum, false, "NONE ASCEND DESCEND "},
    {6, "sort_target", Enum, false, "KEY VERSION CREATE MOD VALUE "},
    {7, "serializable", Bool},
    {8, "keys_only", Bool},
    {9, "count_only", Bool},
    {10, "min_mod_revision", Int},
    {11, "max_mod_revision", Int},
    {12, "min_create_revision", Int},
    {13, "max_create_revision", Int}};
constexpr FieldSpec range_response[] = {
    header, {2, "kvs", KeyValue, repeated}, {3, "more", Bool}, {4, "count", Int}};
constexpr FieldSpec put_request[] = {{1, "key", Bytes},         {2, "value", Bytes},
                                     {3, "lease", Int},         {4, "prev_kv", Bool},
                                     {5, "ignore_value", Bool}, {6, "ignore_lease", Bool}};
constexpr FieldSpec put_response[] = {header, {2, "prev_kv", KeyValue}};
constexpr FieldSpec delete_request[] = {
    {1, "key", Bytes}, {2, "range_end", Bytes}, {3, "prev_kv", Bool}};
constexpr FieldSpec delete_response[] = {
    header, {2, "deleted", Int}, {3, "prev_kvs", KeyValue, repeated}};
constexpr FieldSpec compare[] = {{1, "result", Enum, false, "EQUAL GREATER LESS NOT_EQUAL "},
                                 {2, "target", Enum, false, "VERSION CREATE MOD VALUE LEASE "},
                                 {3, "key", Bytes},
                                 {4, "version", Int},
                                 {5, "create_revision", Int},
                                 {6, "mod_revision", Int},
                                 {7, "value", Bytes},
                                 {8, "lease", Int},
                                 {64, "range_end", Bytes}};
constexpr FieldSpec request_op[] = {{1, "request_range", RangeRequest},
                                    {2, "request_put", PutRequest},
                                    {3, "request_delete_range", DeleteRequest},
                                    {4, "request_txn", TxnRequest}};
constexpr FieldSpec response_op[] = {{1, "response_range", RangeResponse},
                                     {2, "response_put", PutResponse},
                                     {3, "response_delete_range", DeleteResponse},
                                     {4, "response_txn", TxnResponse}};
constexpr FieldSpec txn_request[] = {{1, "compare", Compare, repeated},
                                     {2, "success", RequestOp, repeated},
                                     {3, "failure", RequestOp, repeated}};
constexpr FieldSpec txn_response[] = {
    header, {2, "succeeded", Bool}, {3, "responses", ResponseOp, repeated}};
constexpr FieldSpec compaction_request[] = {{1, "revision", Int}, {2, "physical", Bool}};
constexpr FieldSpec header_response[] = {header};
constexpr FieldSpec watch_request[] = {{1, "create_request", WatchCreate},
                                       {2, "cancel_request", WatchCancel},
                                       {3, "progress_request", Empty}};
constexpr FieldSpec watch_create[] = {{1, "key", Bytes},
                                      {2, "range_end", Bytes},
                                      {3, "start_revision", Int},
                                      {4, "progress_notify", Bool},
                                      {5, "filters", Enum, repeated, "NOPUT NODELETE "},
                                      {6, "prev_kv", Bool},
                                      {7, "watch_id", Int},
                                      {8, "fragment", Bool}};
constexpr FieldSpec watch_cancel[] = {{1, "watch_id", Int}};
constexpr FieldSpec watch_response[] = {header,
                                        {2, "watch_id", Int},
                                        {3, "created", Bool},
                                        {4, "canceled", Bool},
                                        {5, "compact_revision", Int},
                                        {6, "cancel_reason", String},
                                        {7, "fragment", Bool},
                                        {11, "events", Event, repeated}};
constexpr FieldSpec grant_request[] = {{1, "TTL", Int}, {2, "ID", Int}};
constexpr FieldSpec lease_request[] = {{1, "ID", Int}, {2, "keys", Bool}};
constexpr FieldSpec lease_response[] = {
    header, {2, "ID", Int}, {3, "TTL", Int}, {4, "grantedTTL", Int}, {5, "keys", Bytes, repeated}};
constexpr FieldSpec leases_response[] = {header, {2, "leases", LeaseRequest, repeated}};
constexpr FieldSpec member[] = {
    {1, "ID", Unsigned}, {2, "name", String}, {4, "clientURLs", String, repeated}};
constexpr FieldSpec member_list_response[] = {header, {2, "members", Member, repeated}};
constexpr FieldSpec alarm_request[] = {{1, "action", Enum, false, "GET ACTIVATE DEACTIVATE "}};
constexpr FieldSpec status_response[] = {header,
                                         {2, "version", String},
                                         {3, "dbSize", Int},
                                         {4, "leader", Unsigned},
                                         {5, "raftIndex", Unsigned},
                                         {6, "raftTerm", Unsigned},
                                         {7, "raftAppliedIndex", Unsigned},
                                         {8, "errors", String, repeated},
                                         {9, "dbSizeInUse", Int},
                                         {12, "dbSizeQuota", Int}};

/// In the order of Type, after Empty.
constexpr auto messages = std::to_array<std::span<const FieldSpec>>(
    {response_header,      key_value,     event,          range_request,   range_response,
     put_request,          put_response,  delete_request, delete_response, compare,
     request_op,           response_op,   txn_request,    txn_response,    compaction_request,
     header_response,      watch_request, watch_create,   watch_cancel,    watch_response,
     grant_request,        lease_request, lease_response, leases_response, member,
     member_list_response, alarm_request, status_response});
static_assert(messages.size() ==
              static_cast<std::size_t>(StatusResponse) - static_cast<std::size_t>(Empty));

}  // namespace
}  // namespace schema

std::span<const FieldSpec> fields_of(Type message) {
  if (message <= Type::Empty) return {};
  return schema::messages.at(static_cast<std::size_t>(message) -
                             static_cast<std::size_t>(Type::Empty) - 1);
}

}  // namespace parley::etcd
