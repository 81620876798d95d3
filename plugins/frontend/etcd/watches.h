// SPDX-License-Identifier: Apache-2.0
//
// etcd's Watch service. A watch is a position in the object's history and has no queue, so no
// failover or handover can lose an event: it is sent each change, or is cancelled as compacted.
//
// The *current* watches share one position, and one read of each page. A watch that begins in the
// past, or whose client reads too slowly, is *behind*. It reads pages of its own when its stream
// has room, until it is current again.
#pragma once

#include <deque>
#include <map>

#include "plugins/frontend/etcd/store_client.h"
#include "plugins/frontend/etcd/watch.h"
#include "plugins/frontend/etcd/watch_index.h"

namespace parley::etcd {

class Watches {
 public:
  /// The references outlive it.
  Watches(FrontendHost& host, StoreClient& store) : host_(host), store_(store) {}

  void on_request(const SharedRpc& rpc, Text request);
  /// Any function of an Rpc may cause it, so it takes effect in the next `advance`.
  void on_closed(const Rpc& rpc) { closed_.push_back(rpc.id()); }
  /// Answers the requests that are ready, and asks the store for pages. Returns whether it asked.
  bool advance();
  /// Whether some watches wait for room in their streams.
  bool has_waiting_streams() const { return !busy_.empty(); }
  /// Tells the idle watches that have asked for it how far they have come.
  void notify_progress();

 private:
  /// Numbers the watches of all streams.
  using Serial = std::uint64_t;

  struct Entry {
    Watch watch;
    std::uint64_t stream;
    bool is_current = false;
    bool is_idle = false;  ///< Since the last notify_progress.
  };
  /// The requests of a stream are answered in their order.
  struct Request {
    enum Kind : std::uint8_t { Create, Cancel, Progress } kind;
    Watch watch{};
    std::optional<std::int64_t> revision{};  ///< The store's, for which a creation waits.
  };
  struct Stream {
    SharedRpc rpc;
    std::map<std::int64_t, Serial> watches{};  ///< By id.
    std::deque<std::shared_ptr<Request>> requests{};
    std::deque<Serial> behind{};
    std::size_t pages_in_flight = 0;
    std::int64_t unused_id = 0;
    std::int64_t next_max = 0;  ///< No watch has a later `next`, unless that is at most head_ + 1.
    std::optional<std::int64_t> progress_owed{};  ///< The least revision that may be answered.
    std::size_t charge = 0;
  };
  using Deliveries = std::map<Serial, std::vector<const mvcc::Change*>>;

  void forget_closed();
  void answer_requests(Stream& stream);
  void create(Stream& stream, Watch watch, std::int64_t revision);
  void cancel(Stream& stream, std::int64_t id, std::int64_t compacted);
  void answer_progress(Stream& stream);
  void place(Serial serial, bool has_read_all);
  void fall_behind(Serial serial);

  bool read_shared_page();
  void on_shared_page(const mvcc::Reply& reply);
  std::optional<std::int64_t> match(std::span<const mvcc::Change> changes, std::int64_t through,
                                    Deliveries& deliveries) const;
  bool read_own_pages(Stream& stream);
  void on_own_page(Serial serial, const mvcc::Reply& reply, const mvcc::Progress& progress);

  FrontendHost& host_;
  StoreClient& store_;
  std::map<std::uint64_t, Stream> streams_;  ///< By the id of the Rpc.
  std::map<Serial, Entry> entries_;
  WatchIndex current_;
  std::set<std::uint64_t> busy_;  ///< The streams that have something to do.
  std::vector<std::uint64_t> closed_;
  /// The current watches have been sent all changes up to here. It has no meaning without any.
  std::int64_t head_ = 0;
  Serial last_serial_ = 0;
  std::size_t own_pages_in_flight_ = 0;
  std::uint64_t last_served_ = 0;  ///< The stream that last asked for a page of its own.
  bool reads_shared_page_ = false;
  bool is_signalled_ = false;  ///< The node has heard of a change that the floor may not have.
  Duration retry_at_{};        ///< After a page has failed.
};

}  // namespace parley::etcd
