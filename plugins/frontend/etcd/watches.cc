// SPDX-License-Identifier: Apache-2.0
#include "plugins/frontend/etcd/watches.h"

#include <utility>

#include "plugins/frontend/etcd/notes.h"

namespace parley::etcd {
namespace {

constexpr std::size_t stream_requests_max = 16'384;
constexpr std::size_t stream_pages_max = 8;
constexpr std::size_t own_pages_max = 64;
/// What one shared page may produce for all its watches. It ends with the revision that reaches the
/// first amount. At the second, the watches read that revision one by one.
constexpr std::size_t fan_out_bytes = std::size_t{8} << 20;
constexpr std::size_t fan_out_bytes_max = std::size_t{64} << 20;
constexpr std::size_t event_overhead = 32;
constexpr Duration page_retry_pause = 100ms;

/// etcd's Go client resumes its watches after a timeout, and gives all of them up after other
/// errors.
void interrupt(Rpc& rpc) {
  rpc.fail(mvcc::Code::TimedOut);
}

std::optional<std::vector<mvcc::Change>> changes_of(const mvcc::Reply& reply) {
  return reply.code == mvcc::Code::Ok ? mvcc::decode_changes(reply.body) : std::nullopt;
}

}  // namespace

void Watches::on_request(const SharedRpc& rpc, Text request) {
  const mvcc::Message in{request, "ttt"};
  const std::optional<Watch> watch = Watch::parse(in.text(1));
  const mvcc::Message cancellation{in.text(2), "n"};
  if (!in.is_valid() || !watch || !cancellation.is_valid()) return rpc->fail(mvcc::Code::Malformed);
  Stream& stream = streams_.try_emplace(rpc->id(), Stream{rpc}).first->second;
  if (stream.requests.size() >= stream_requests_max) return interrupt(*rpc);
  busy_.insert(rpc->id());
  const auto add = [&](Request each) {
    return stream.requests.emplace_back(std::make_shared<Request>(std::move(each)));
  };
  if (in.has(2)) add({Request::Cancel, {.id = cancellation.number(1)}, 0});
  if (in.has(3)) add({Request::Progress, {}, 0});
  if (!in.has(1)) return;
  if (!rpc->reserve(request.size())) return interrupt(*rpc);
  const auto done = [rpc, creation = add({Request::Create, *watch}), size = request.size()](
                        const mvcc::Reply& reply, const mvcc::Progress&) {
    rpc->release(size);
    if (reply.code != mvcc::Code::Ok) return interrupt(*rpc);
    creation->revision = reply.revision;
  };
  // A watch from now on must not begin at this node's floor, which may be old.
  store_.read(revision_job(rpc, done), watch->next == 0);
}

void Watches::forget_closed() {
  for (const std::uint64_t id : std::exchange(closed_, {})) {
    const auto stream = streams_.extract(id);
    busy_.erase(id);
    if (stream.empty()) continue;
    for (const auto& [watch_id, serial] : stream.mapped().watches) {
      current_.remove(entries_.at(serial).watch.keys(), serial);
      entries_.erase(serial);
    }
  }
}

bool Watches::advance() {
  forget_closed();
  const bool may_read = host_.now() >= retry_at_;
  bool has_asked = false;
  // The streams take turns, because only so many pages are read at a time.
  std::vector<std::uint64_t> order{busy_.upper_bound(last_served_), busy_.end()};
  order.insert(order.end(), busy_.begin(), busy_.upper_bound(last_served_));
  for (const std::uint64_t id : order) {
    Stream& stream = streams_.at(id);
    answer_requests(stream);
    if (may_read && read_own_pages(stream)) has_asked = true;
    answer_progress(stream);
    if (stream.requests.empty() && stream.behind.empty() && !stream.progress_owed) busy_.erase(id);
  }
  return (may_read && read_shared_page()) || has_asked;
}

void Watches::answer_requests(Stream& stream) {
  for (; !stream.requests.empty() && stream.requests.front()->revision;
       stream.requests.pop_front()) {
    Request& request = *stream.requests.front();
    if (request.kind == Request::Create)
      create(stream, std::move(request.watch), request.revision.value_or(0));
    if (request.kind == Request::Cancel) cancel(stream, request.watch.id, 0);
    if (request.kind == Request::Progress) {
      store_.look_at_replica();
      // A client that repeats its request while the store advances still gets an answer.
      stream.progress_owed = stream.progress_owed.value_or(store_.floor().revision);
      answer_progress(stream);
    }
  }
}

void Watches::create(Stream& stream, Watch watch, std::int64_t revision) {
  Text refusal = watch.refusal();
  if (refusal.empty() && watch.id != 0 && stream.watches.contains(watch.id))
    refusal = "mvcc: duplicate watch ID provided on the WatchStream";
  if (!refusal.empty())
    return WatchNotice{no_watch_id, true, true, 0, refusal}.send(*stream.rpc, revision);
  if (watch.id == 0) {
    while (stream.watches.contains(stream.unused_id)) ++stream.unused_id;
    watch.id = stream.unused_id++;
  }
  if (watch.next == 0) watch.next = revision + 1;
  host_.note(notes::watch_created);
  WatchNotice{.id = watch.id, .is_created = true}.send(*stream.rpc, revision);
  stream.rpc->hold(stream.charge += watch.charge());
  stream.watches[watch.id] = ++last_serial_;
  entries_.emplace(last_serial_, Entry{std::move(watch), stream.rpc->id()});
  place(last_serial_, false);
}

void Watches::cancel(Stream& stream, std::int64_t id, std::int64_t compacted) {
  const auto listed = stream.watches.extract(id);
  if (listed.empty()) return;
  const Watch watch = std::move(entries_.extract(listed.mapped()).mapped().watch);
  current_.remove(watch.keys(), listed.mapped());
  stream.rpc->hold(stream.charge -= watch.charge());
  if (watch.next == stream.next_max && watch.next > store_.floor().revision + 1) {
    stream.next_max = 0;
    for (const auto& [other, serial] : stream.watches)
      stream.next_max = std::max(stream.next_max, entries_.at(serial).watch.next);
  }
  if (compacted != 0) host_.note(notes::watch_compacted);
  WatchNotice{.id = id, .is_cancelled = true, .compacted = compacted}.send(*stream.rpc,
                                                                           store_.floor().revision);
}

/// A client resumes all watches of the stream after the revision in the answer. Each of them must
/// therefore have been sent all changes up to it, and none beyond.
void Watches::answer_progress(Stream& stream) {
  if (!stream.progress_owed || !stream.behind.empty() || stream.pages_in_flight > 0) return;
  const std::int64_t reached = stream.watches.empty() ? store_.floor().revision : head_;
  if (reached < *stream.progress_owed || stream.next_max - 1 > reached) return;
  stream.progress_owed.reset();
  WatchNotice{}.send(*stream.rpc, reached);
}

void Watches::notify_progress() {
  for (auto& [serial, entry] : entries_) {
    Rpc& rpc = *streams_.at(entry.stream).rpc;
    if (std::exchange(entry.is_idle, true) && entry.watch.wants_progress && entry.is_current &&
        entry.watch.next - 1 <= head_ && rpc.backlog() < stream_backlog_max)
      WatchNotice{entry.watch.id}.send(rpc, head_);
  }
}

/// `has_read_all`: its last page has reached the end of the state that it was read from.
void Watches::place(Serial serial, bool has_read_all) {
  Entry& entry = entries_.at(serial);
  Stream& stream = streams_.at(entry.stream);
  const std::int64_t next = entry.watch.next;
  stream.next_max = std::max(stream.next_max, next);
  // A shared position far in the past would delay all watches that are created afterwards.
  entry.is_current =
      current_.empty() ? has_read_all || next > store_.floor().revision : next > head_;
  if (!entry.is_current) return fall_behind(serial);
  if (current_.empty()) head_ = std::min(next - 1, store_.floor().revision);
  current_.add(entry.watch.keys(), serial);
}

void Watches::fall_behind(Serial serial) {
  Entry& entry = entries_.at(serial);
  if (std::exchange(entry.is_current, false)) {
    current_.remove(entry.watch.keys(), serial);
    entry.watch.next = std::max(entry.watch.next, head_ + 1);
  }
  streams_.at(entry.stream).behind.push_back(serial);
  busy_.insert(entry.stream);
}

bool Watches::read_shared_page() {
  if (current_.empty()) return false;
  is_signalled_ = host_.take_event_signal() || is_signalled_;
  if (reads_shared_page_) return false;
  store_.look_at_replica();
  if (!std::exchange(is_signalled_, false) && store_.floor().revision <= head_) return false;
  reads_shared_page_ = true;
  const std::int64_t first = head_ + 1;
  const auto done = [this, first](const mvcc::Reply& reply, const mvcc::Progress&) {
    reads_shared_page_ = false;
    // Otherwise all current watches have left meanwhile, and others have begun elsewhere.
    if (first == head_ + 1) on_shared_page(reply);
  };
  const mvcc::ChangesRequest request{first, {mvcc::zero_key, mvcc::zero_key}, true};
  store_.read({mvcc::Op::Changes, request.encode(), nullptr, done, 0, first}, false);
  return true;
}

/// Returns the revision up to which it has matched the changes. nullopt: there are too many.
std::optional<std::int64_t> Watches::match(std::span<const mvcc::Change> changes,
                                           std::int64_t through, Deliveries& deliveries) const {
  std::size_t bytes = 0;
  std::int64_t revision = 0;
  for (const mvcc::Change& change : changes) {
    if (change.revision != revision && bytes >= fan_out_bytes) return change.revision - 1;
    revision = change.revision;
    current_.visit_candidates(change.key, [&](Serial serial) {
      if (!entries_.at(serial).watch.wants(change)) return;
      deliveries[serial].push_back(&change);
      bytes += event_overhead + change.pair.size() + change.previous.size();
    });
    if (bytes >= fan_out_bytes_max) return std::nullopt;
  }
  return through;
}

void Watches::on_shared_page(const mvcc::Reply& reply) {
  const auto changes = changes_of(reply);
  if (!changes && reply.code != mvcc::Code::Compacted && reply.code != mvcc::Code::ReplyTooLarge) {
    retry_at_ = host_.now() + page_retry_pause;
    return;
  }
  Deliveries deliveries;
  const auto through = changes ? match(*changes, reply.revision, deliveries) : std::nullopt;
  if (!through) {
    // The watches' own pages show which of them are concerned.
    for (const auto& [serial, entry] : entries_) {
      if (entry.is_current) fall_behind(serial);
    }
    return;
  }
  for (const auto& [serial, wanted] : deliveries) {
    Entry& entry = entries_.at(serial);
    Rpc& rpc = *streams_.at(entry.stream).rpc;
    entry.is_idle = false;
    if (rpc.backlog() < stream_backlog_max) {
      entry.watch.send(rpc, wanted, *through);
    } else {
      host_.note(notes::watch_fell_behind);
      fall_behind(serial);
    }
  }
  head_ = std::max(head_, *through);
}

bool Watches::read_own_pages(Stream& stream) {
  bool has_asked = false;
  for (; !stream.behind.empty() && stream.pages_in_flight < stream_pages_max &&
         own_pages_in_flight_ < own_pages_max && stream.rpc->is_open() &&
         stream.rpc->backlog() < stream_backlog_max;
       stream.behind.pop_front()) {
    const Serial serial = stream.behind.front();
    if (!entries_.contains(serial)) continue;
    const Watch& watch = entries_.at(serial).watch;
    ++stream.pages_in_flight;
    ++own_pages_in_flight_;
    last_served_ = stream.rpc->id();
    const auto done = [this, serial, id = last_served_](const mvcc::Reply& reply,
                                                        const mvcc::Progress& progress) {
      --own_pages_in_flight_;
      if (streams_.contains(id)) --streams_.at(id).pages_in_flight;
      if (entries_.contains(serial)) on_own_page(serial, reply, progress);
    };
    const mvcc::ChangesRequest request{watch.next, watch.keys(), watch.wants_previous};
    store_.read({mvcc::Op::Changes, request.encode(), nullptr, done, 0, watch.next}, false);
    has_asked = true;
  }
  return has_asked;
}

void Watches::on_own_page(Serial serial, const mvcc::Reply& reply, const mvcc::Progress& progress) {
  Entry& entry = entries_.at(serial);
  Watch& watch = entry.watch;
  Stream& stream = streams_.at(entry.stream);
  if (reply.code == mvcc::Code::Compacted) return cancel(stream, watch.id, progress.compacted);
  // The client then lists the keys again, which is the only way past that revision.
  if (reply.code == mvcc::Code::ReplyTooLarge) return cancel(stream, watch.id, reply.revision + 2);
  const auto changes = changes_of(reply);
  if (!changes) retry_at_ = host_.now() + page_retry_pause;
  if (!changes || stream.rpc->backlog() >= stream_backlog_max) return fall_behind(serial);
  std::vector<const mvcc::Change*> wanted;
  for (const mvcc::Change& change : *changes) {
    if (watch.wants(change)) wanted.push_back(&change);
  }
  entry.is_idle = entry.is_idle && wanted.empty();
  watch.send(*stream.rpc, wanted, reply.revision);
  watch.next = std::max(watch.next, reply.revision + 1);
  place(serial, reply.revision == progress.revision);
}

}  // namespace parley::etcd
