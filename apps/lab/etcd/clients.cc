// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/etcd/clients.h"

namespace parley::etcd_lab {
namespace {

constexpr std::string_view all_prefix = "etcd/";
constexpr std::array<std::string_view, 5> all_keys{"etcd/brief/a", "etcd/brief/b", "etcd/kept/a",
                                                   "etcd/kept/b", "etcd/kept/last"};
constexpr Duration request_pause_max = 400ms;
constexpr Duration sample_interval = 50ms;
/// Timestamps from the start of an outage may be logged after it.
constexpr Duration outage_counted_max = 1500ms;

Proto range_of(std::string_view prefix) {
  std::string end{prefix};
  ++end.back();
  return Proto{}.add(1, prefix).add(2, end);
}

Proto put_of(const std::string& key, const std::string& value) {
  return Proto{}.add(1, key).add(2, value).add(4, 1);
}

std::optional<Change> pair_in(const Fields& response, std::uint32_t tag) {
  if (response.text(tag).empty()) return std::nullopt;
  return Change::of_pair(response.part(tag));
}

}  // namespace

Clients::Clients(SimulatedCluster& nodes, const ObjectEntry& object, std::uint32_t count,
                 std::uint64_t seed)
    : endpoints_(nodes, object, ledger_, seed), lease_holders_(count) {
  for (std::uint32_t i = 0; i < count; ++i) {
    Watcher& watcher = watchers_.emplace_back(
        Watcher{&ledger_.add_watch(std::string{i % 2 == 0 ? all_prefix : kept_prefix})});
    endpoints_.after_up_to(1s, [this] { request(); });
    endpoints_.after_up_to(1s, [this] { grant_lease(); });
    endpoints_.after_up_to(3s, [this, &watcher] {
      watch(watcher);
      poke(watcher);
    });
  }
  endpoints_.hosts().schedule({}, [this] { measure_service(); });
}

void Clients::wind_down() {
  winds_down_ = true;
  const std::string key{all_keys.back()};
  const std::string value = "value" + std::to_string(++values_count_);
  endpoints_.call(endpoints_.draw_node(), "KV/Put", put_of(key, value),
                  [=, this](const auto& reply) {
                    if (!reply)
                      return endpoints_.after_up_to(request_pause_max, [this] { wind_down(); });
                    record_put(reply->revision(), key, value, *reply);
                    last_revision_ = reply->revision();
                  });
}

std::string Clients::unfinished() const {
  if (last_revision_ == 0) return " a write through etcd's API";
  const auto is_late = [&](const Watcher& each) { return each.record->through < last_revision_; };
  return std::string{std::ranges::any_of(watchers_, is_late) ? " a watch" : ""} +
         (lease_holders_ > 0 ? " the end of a lease" : "");
}

std::string Clients::draw_key() {
  return std::string{all_keys.at(endpoints_.below(all_keys.size() - 1))};
}

void Clients::request() {
  if (winds_down_) return;
  const auto then = [this] { endpoints_.after_up_to(request_pause_max, [this] { request(); }); };
  const std::uint64_t choice = endpoints_.below(20);
  if (choice < 8) return put(draw_key(), then);
  if (choice < 11) return transact(then);
  if (choice < 13) return erase(then);
  if (choice < 19) return read(endpoints_.draw_node(), choice < 15, then);
  const std::int64_t revision =
      endpoints_.known_revision() - static_cast<std::int64_t>(endpoints_.below(40));
  compaction_max_ = std::max(compaction_max_, revision);
  endpoints_.call(endpoints_.draw_node(), "KV/Compact", Proto{}.add(1, revision),
                  [then](const auto&) { then(); });
}

void Clients::record_put(std::int64_t revision, const std::string& key, const std::string& value,
                         const Fields& response) {
  ledger_.learn({revision, key, value});
  ledger_.record_read(revision - 1, key, pair_in(response, 2));
}

/// A serializable read at the same node follows at once, because a follower applies a write later.
void Clients::put(const std::string& key, const std::function<void()>& then) {
  const std::string value = "value" + std::to_string(++values_count_);
  const std::optional<PrincipalId> node = endpoints_.draw_node();
  endpoints_.call(node, "KV/Put", put_of(key, value), [=, this](const auto& reply) {
    if (!reply) return then();
    record_put(reply->revision(), key, value, *reply);
    read(node, true, then);
  });
}

/// Like Kubernetes, it writes only if the key has not changed. It writes two keys in one revision.
void Clients::transact(const std::function<void()>& then) {
  const std::array keys{std::string{all_keys[0]}, std::string{all_keys[2]}};
  const std::array values{"value" + std::to_string(++values_count_),
                          "value" + std::to_string(++values_count_)};
  const std::int64_t seen = endpoints_.known_revision();
  Proto txn;
  txn.add(1, Proto{}.add(1, 2).add(2, 2).add(3, keys[0]).add(6, seen + 1));
  for (std::size_t i = 0; i < 2; ++i) txn.add(2, Proto{}.add(2, put_of(keys.at(i), values.at(i))));
  txn.add(3, Proto{}.add(1, Proto{}.add(1, keys[0])));
  endpoints_.call(endpoints_.draw_node(), "KV/Txn", txn, [=, this](const auto& reply) {
    if (!reply) return then();
    const bool succeeded = reply->number(2) == 1;
    const std::vector<Fields> steps = reply->parts(3);
    const std::optional<Change> compared = pair_in(steps.at(0).part(succeeded ? 2 : 1), 2);
    ledger_.expect(Check::Read, succeeded == (!compared || compared->revision <= seen), [&] {
      return "a comparison with revision " + std::to_string(seen) + " has the wrong result";
    });
    if (!succeeded) ledger_.record_read(reply->revision(), keys[0], compared);
    for (std::size_t i = 0; succeeded && i < 2; ++i)
      record_put(reply->revision(), keys.at(i), values.at(i), steps.at(i).part(2));
    then();
  });
}

void Clients::erase(const std::function<void()>& then) {
  endpoints_.call(endpoints_.draw_node(), "KV/DeleteRange", range_of("etcd/brief/").add(3, 1),
                  [=, this](const auto& reply) {
                    for (const Fields& pair : reply ? reply->parts(3) : std::vector<Fields>{}) {
                      ledger_.learn({reply->revision(), pair.text(1)});
                      ledger_.record_read(reply->revision() - 1, pair.text(1),
                                          Change::of_pair(pair));
                    }
                    then();
                  });
}

void Clients::read(std::optional<PrincipalId> node, bool is_serializable,
                   const std::function<void()>& then) {
  const std::int64_t past =
      !is_serializable && endpoints_.below(3) == 0
          ? endpoints_.known_revision() - static_cast<std::int64_t>(endpoints_.below(20))
          : 0;
  const auto done = [=, this](const std::optional<Fields>& reply) {
    if (!reply) return then();
    std::map<std::string, std::optional<Change>> found;
    for (const std::string_view key : all_keys) found[std::string{key}];
    for (const Fields& pair : reply->parts(2)) found[pair.text(1)] = Change::of_pair(pair);
    for (const auto& [key, pair] : found)
      ledger_.record_read(past > 0 ? past : reply->revision(), key, pair);
    then();
  };
  endpoints_.call(node, "KV/Range",
                  range_of(all_prefix).add(4, past).add(7, is_serializable ? 1 : 0), done,
                  is_serializable ? Endpoints::Sees::OwnNodesReplies : Endpoints::Sees::AllReplies);
}

/// A new watch begins now, and a broken one resumes where it was, at any node.
void Clients::watch(Watcher& watcher) {
  const WatchRecord& record = *watcher.record;
  const auto receive = [this, &watcher, known = endpoints_.known_revision()](const auto& response) {
    if (response) return on_watch_response(watcher, *response, known);
    watcher.call.reset();
    // Some clients open a new watch, so that watches without a revision meet all faults too.
    if (endpoints_.below(3) == 0) watcher.record = &ledger_.add_watch(watcher.record->prefix);
    endpoints_.after_up_to(1s, [this, &watcher] { watch(watcher); });
  };
  const std::uint32_t window = endpoints_.below(3) == 0 ? 400 : 1 << 20;
  watcher.call = endpoints_.open(endpoints_.draw_node(), "Watch/Watch", window, receive);
  const std::int64_t first = record.first == 0 ? 0 : record.through + 1;
  if (watcher.call != nullptr)
    watcher.call->send(Proto{}.add(1, range_of(record.prefix).add(3, first).add(4, 1).add(6, 1)),
                       false);
}

void Clients::on_watch_response(Watcher& watcher, const Fields& response,
                                std::int64_t known_before) {
  WatchRecord& record = *watcher.record;
  if (response.number(3) == 1) {
    if (record.first != 0) return;
    record.through = response.revision();
    record.first = record.through + 1;
    return ledger_.expect(Check::Revision, record.through >= known_before, [&] {
      return "a new watch began after revision " + std::to_string(record.through) +
             ", although a client had been told of " + std::to_string(known_before) + " before";
    });
  }
  if (response.number(4) == 1) {
    const std::int64_t compacted = response.number(5);
    const bool is_asked = compacted <= compaction_max_ || compacted - record.through > jump_min;
    ledger_.expect(Check::Watch, compacted > record.through + 1 && is_asked, [&] {
      return "a watch at revision " + std::to_string(record.through) +
             " was cancelled as compacted at " + std::to_string(compacted);
    });
    watcher.record = &ledger_.add_watch(record.prefix);
    if (watcher.call != nullptr) watcher.call->close();
    return;
  }
  const std::vector<Fields> events = response.parts(11);
  events.empty() ? ledger_.record_progress(record, response.revision())
                 : ledger_.record_events(record, events);
}

/// In the end the client does nothing but read, so that only the frontend can move its watch.
void Clients::poke(Watcher& watcher) {
  if (const std::shared_ptr<GrpcCall> call = watcher.call) {
    call->grant_window();
    const std::uint64_t choice = winds_down_ ? UINT64_MAX : endpoints_.below(20);
    if (choice < 6) call->send(Proto{}.add(3, Proto{}), false);
    if (choice == 6) call->close();
  }
  endpoints_.after_up_to(500ms, [this, &watcher] { poke(watcher); });
}

void Clients::measure_service() {
  outage_ = endpoints_.has_leader() ? Duration{} : outage_ + sample_interval;
  if (outage_ <= outage_counted_max) served_ += sample_interval;
  endpoints_.hosts().schedule(sample_interval, [this] { measure_service(); });
}

void Clients::grant_lease() {
  if (winds_down_) {
    --lease_holders_;
    return;
  }
  const auto seconds = static_cast<std::int64_t>(2 + endpoints_.below(3));
  endpoints_.call(
      endpoints_.draw_node(), "Lease/LeaseGrant", Proto{}.add(1, seconds),
      [this, seconds, sent_at = served_](const auto& reply) {
        if (!reply) return endpoints_.after_up_to(1s, [this] { grant_lease(); });
        const HeldLease lease{reply->number(2), reply->revision(), seconds * 1s, sent_at};
        const std::string name = "value" + std::to_string(++values_count_);
        endpoints_.call(endpoints_.draw_node(), "KV/Put",
                        put_of("etcd/leased/" + name, name).add(3, lease.id), [](const auto&) {});
        keep_lease(lease, endpoints_.below(12));
      });
}

void Clients::keep_lease(HeldLease lease, std::uint64_t renewals) {
  if (renewals == 0 || winds_down_) return await_expiry(lease);
  endpoints_.call(endpoints_.draw_node(), "Lease/LeaseKeepAlive", Proto{}.add(1, lease.id),
                  [this, lease, renewals, sent_at = served_](const auto& reply) {
                    if (reply && reply->number(3) == 0) return on_lease_ended(lease);
                    HeldLease held = lease;
                    if (reply) held.renewed_at = sent_at;
                    endpoints_.after_up_to(lease.ttl / 2,
                                           [=, this] { keep_lease(held, renewals - 1); });
                  });
}

void Clients::await_expiry(HeldLease lease) {
  endpoints_.call(endpoints_.draw_node(), "Lease/LeaseTimeToLive", Proto{}.add(1, lease.id),
                  [this, lease](const auto& reply) {
                    if (reply && reply->number(3) == -1) return on_lease_ended(lease);
                    endpoints_.hosts().schedule(200ms, [this, lease] { await_expiry(lease); });
                  });
}

void Clients::on_lease_ended(const HeldLease& lease) {
  const Duration lived = served_ + sample_interval - lease.renewed_at;
  // A recovery may have lost the grant itself.
  const bool is_excused = endpoints_.hosts().has_wrong_majority() ||
                          endpoints_.known_revision() - lease.revision > jump_min;
  ledger_.expect(Check::Lease, lived >= lease.ttl || is_excused, [&] {
    return "a lease of " + std::to_string(lease.ttl / 1ms) +
           " ms ended after the store had served for " + std::to_string(lived / 1ms) + " ms";
  });
  grant_lease();
}

}  // namespace parley::etcd_lab
