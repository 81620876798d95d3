// SPDX-License-Identifier: Apache-2.0
#include "plugins/frontend/etcd/http.h"
#include "plugins/frontend/etcd/json.h"
#include "tests/fixtures/etcd_host.h"
#include "tests/fuzz/fuzzer.h"

namespace parley::fuzz {
namespace {

using etcd::Type;

struct EtcdExample {
  const char* grpc_path;
  const char* json_path;
  mvcc::Op op;
  Type type;
  std::string_view json;

  std::string message() const { return etcd::messages_of_json(json, type)->front(); }
};

constexpr EtcdExample etcd_examples[] = {
    {"KV/Range", "kv/range", mvcc::Op::Range, Type::RangeRequest,
     R"({"key":"YQ==","range_end":"AA==","limit":2,"revision":4,"sort_order":2,"sort_target":4})"},
    {"KV/Put", "kv/put", mvcc::Op::Put, Type::PutRequest,
     R"({"key":"YQ==","lease":1,"prev_kv":true,"ignore_value":true})"},
    {"KV/Txn", "kv/txn", mvcc::Op::Txn, Type::TxnRequest,
     R"({"compare":[{"key":"YQ==","range_end":"Yw==","result":1}],"success":[)"
     R"({"request_delete_range":{"key":"YQ==","range_end":"AA==","prev_kv":true}},)"
     R"({"request_txn":{"success":[{"request_put":{"key":"Yg=="}},{"request_range":{"key":"Yg=="}}]}}]})"},
    {"KV/Compact", "kv/compaction", mvcc::Op::Compact, Type::CompactionRequest,
     R"({"revision":5,"physical":true})"},
    {"Lease/LeaseGrant", "lease/grant", mvcc::Op::Grant, Type::GrantRequest, R"({"TTL":3})"},
    {"Lease/LeaseRevoke", "lease/revoke", mvcc::Op::Revoke, Type::LeaseRequest, R"({"ID":1})"},
    {"Lease/LeaseKeepAlive", "lease/keepalive", mvcc::Op::KeepAlive, Type::LeaseRequest,
     R"({"ID":1})"},
    {"Watch/Watch", "watch", mvcc::Op::Changes, Type::WatchRequest,
     R"({"create_request":{"key":"YQ==","range_end":"AA==","start_revision":3,"filters":[1],)"
     R"("prev_kv":true,"watch_id":2},"cancel_request":{"watch_id":2},"progress_request":{}})"},
};

void fill_mvcc(Object& store) {
  store.apply(mvcc::encode_method(
      true, std::array{mvcc::Request{mvcc::Op::Grant, mvcc::numbers_message(1, {2, 1})}}));
  for (const char* words : {"put a 1", "put b 2", "put a 3", "del b", "put c 4", "compact 3"})
    store.apply(store.parse_method(words).value());
}

Bytes mvcc_snapshot(const Object& store) {
  Bytes bytes;
  store.snapshot(bytes);
  return bytes;
}

std::string http2_frame(char type, char flags, char stream, const std::string& body) {
  return std::string{'\0', '\0',  static_cast<char>(body.size()), type, flags, '\0', '\0',
                     '\0', stream} +
         body;
}

std::string literal_field(const std::string& name, const std::string& value) {
  return std::string{'\0', static_cast<char>(name.size())} + name +
         static_cast<char>(value.size()) + value;
}

}  // namespace

/// The bytes are a method, or else a snapshot. Property 1: a read changes nothing. Property 2:
/// every result can be decoded. Property 3: the state afterwards survives a snapshot.
int fuzz_mvcc(ByteView bytes) {
  mvcc::VersionedStore store;
  fill_mvcc(store);
  const bool is_snapshot = store.import_snapshot(bytes);
  const Bytes before = mvcc_snapshot(store);
  const Bytes result = store.apply(bytes);
  if (store.reads_only(bytes) && mvcc_snapshot(store) != before) return 1;
  const std::optional<mvcc::Replies> replies = mvcc::decode_replies(result);
  if (!replies) return 2;
  store.describe(result);
  fill_mvcc(store);
  mvcc::VersionedStore restored;
  if (!restored.restore(mvcc_snapshot(store)) || restored.memory_used() != store.memory_used())
    return 3;
  const auto succeeds = [](const mvcc::Reply& reply) { return reply.code == mvcc::Code::Ok; };
  return is_snapshot || std::ranges::any_of(replies->each, succeeds) ? accepted : refused;
}

std::vector<Bytes> mvcc_seeds() {
  mvcc::VersionedStore store;
  fill_mvcc(store);
  std::vector<Bytes> seeds{mvcc_snapshot(store)};
  for (const EtcdExample& each : etcd_examples) {
    const bool reads = each.op == mvcc::Op::Changes;
    const std::string message =
        reads ? std::string{"\x08\x03\x12\x01\x61\x1A\x01z\x20\x01"} : each.message();
    seeds.push_back(mvcc::encode_method(!reads, std::array{mvcc::Request{each.op, message}}));
  }
  return seeds;
}

/// The bytes are what a client sends. Property 1: another client is served afterwards.
int fuzz_etcd(ByteView bytes) {
  testing::EtcdHost host;
  fill_mvcc(host.store);
  const ConnectionId id = host.connect();
  const std::size_t size = 1 + bytes.size() % 97;
  for (std::size_t at = 0; at < bytes.size(); at += size) {
    host.clients.at(id).input += text_of(bytes).substr(at, size);
    host.settle();
  }
  const bool was_served = !host.notes.empty();
  const etcd::Factory client;
  const ConnectionId other = host.connect();
  host.clients.at(other).input = client.write_request("a", "b");
  host.settle();
  if (!client.parse_reply(host.read(other)).value_or(kit::ExampleClient::Reply{}).succeeded)
    return 1;
  return was_served ? accepted : refused;
}

std::vector<Bytes> etcd_seeds() {
  std::vector<Bytes> seeds;
  for (const EtcdExample& each : etcd_examples) {
    const std::string message = each.message();
    const std::string json{each.json};
    seeds.push_back(to_bytes(std::string{"POST /v3/"}
                                 .append(each.json_path)
                                 .append(" HTTP/1.1\r\nContent-Length: ")
                                 .append(std::to_string(json.size()))
                                 .append("\r\n\r\n")
                                 .append(json)));
    const std::string headers =
        literal_field(":method", "POST")
            .append(literal_field("content-type", "application/grpc"))
            .append(literal_field(":path", std::string{"/etcdserverpb."}.append(each.grpc_path)));
    seeds.push_back(
        to_bytes(std::string{etcd::http2_preface}
                     .append(http2_frame(4, 0, 0, ""))
                     .append(http2_frame(1, 4, 1, headers))
                     .append(http2_frame(0, 1, 1,
                                         std::string(4, '\0')
                                             .append(1, static_cast<char>(message.size()))
                                             .append(message)))));
  }
  return seeds;
}

}  // namespace parley::fuzz
