// SPDX-License-Identifier: Apache-2.0
//
// Answers the messages of etcd's clients, whichever way they have arrived. It passes most of them
// to the object or to the Watches, and itself describes the node and the cluster.
#pragma once

#include "plugins/frontend/etcd/watches.h"

namespace parley::etcd {

/// A member's or a cluster's id, which follows from its name and so survives every restart.
std::int64_t id_of_name(Text name);

class Service {
 public:
  /// The port outlives it.
  explicit Service(const Port& port) : port_(port) {}

  void on_opened(Rpc& rpc) const;
  void on_message(const SharedRpc& rpc, Text message);
  void on_closed(const Rpc& rpc);

  /// Does the work of one turn. Returns whether more could be done at once.
  bool advance();
  /// Whether work waits for clients to read.
  bool awaits_clients() const { return store_.has_held_jobs() || watches_.has_waiting_streams(); }
  StoreClient& store() { return store_; }
  Watches& watches() { return watches_; }

 private:
  /// A compaction whose client waits until the memory is free.
  struct Compaction {
    SharedRpc rpc;
    std::int64_t compacted;
    std::int64_t revision;
  };

  void call_store(const SharedRpc& rpc, Text message);
  /// Answers the call after a read that only learns the store's progress.
  void after_read(const SharedRpc& rpc, bool is_linearizable, Job::Done answer);
  void answer_status(Rpc& rpc, const mvcc::Progress& progress) const;
  void answer_members(Rpc& rpc) const;
  void answer_health(const SharedRpc& rpc);

  const Port& port_;
  FrontendHost& host_ = port_.host;
  StoreClient store_{host_};
  Watches watches_{host_, store_};
  std::vector<Compaction> compactions_;
};

}  // namespace parley::etcd
