// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/node_events.h"

#include <utility>

#include "apps/kv/data_queue.h"
#include "apps/kv/replica_queries.h"
#include "apps/service/handovers.h"

namespace parley::resp {
namespace {

constexpr Duration feed_version_poll_interval = 50ms;
/// A new cluster begins at the baseline version, and leaves it within this time.
constexpr Duration feed_founding_wait = 3s;
/// Workers block again and again, so the events keep coming for a while after the last has left.
constexpr Duration feed_linger = 5s;
constexpr Duration feed_order_timeout = 1s;

/// No source can be read from here.
EventCursor lost_cursor() {
  return {.sequence = UINT64_MAX};
}

}  // namespace

NodeEvents::NodeEvents(ObjectService& service, const PortFacts& facts, Port port)
    : service_(service),
      facts_(facts),
      port_(std::move(port)),
      timer_(service.driver().make_timer([this] { update(); })) {}

/// Null also if the object does not number its messages, so that repeated ones would not show.
const FeedingBackend* NodeEvents::feed_of(InstanceId instance) const {
  const ServiceDriver& driver = service_.driver();
  if (!facts_.has_object() || !facts_.commands.has_wait() || driver.suspension(instance) != nullptr)
    return nullptr;
  return feeding_backend_in(driver.machine(instance));
}

/// A standby learns the version of a handover's successor only after a while.
bool NodeEvents::is_feed_served() const {
  return has_used_feed_ || service_.cluster_version(facts_.instance) >= cluster_version_event_feed;
}

const Object* NodeEvents::replica() const {
  const bool is_current =
      facts_.has_object() && origin_ != Origin::Feed && service_.follows_log(facts_.instance);
  return is_current ? service_.replica(facts_.instance) : nullptr;
}

const EventSource* NodeEvents::source() const {
  if (const Object* const object = replica()) return dynamic_cast<const EventSource*>(object);
  if (!facts_.has_object() || service_.driver().suspension(facts_.instance) != nullptr)
    return nullptr;
  const FeedingBackend* const feed = feed_of(facts_.instance);
  // The backend of a gateway follows the feed by itself.
  if (feed == nullptr)
    return dynamic_cast<const EventSource*>(backend_in(service_.driver().machine(facts_.instance)));
  if (origin_ == Origin::Feed) return feed->followed_position() ? feed : nullptr;
  // The node has just been removed, and the feed is about to continue where its replica ends.
  const bool is_leaving = origin_ == Origin::Own && had_replica_ && is_feed_served();
  return is_leaving ? dynamic_cast<const EventSource*>(service_.replica(facts_.instance)) : nullptr;
}

bool NodeEvents::has_unread() const {
  const EventSource* const events = source();
  return events != nullptr && events->events_end() != cursor_;
}

bool NodeEvents::read(const std::function<void(const ObjectEvent&)>& visit) {
  const EventSource* const events = source();
  if (events == nullptr) return true;
  const bool is_complete = events->read_events(cursor_, [&](const ObjectEvent& event) {
    latest_message_ = latest_message(event, latest_message_);
    if (!is_repeated_message(event, repeated_through_)) visit(event);
  });
  cursor_ = events->events_end();
  if (!is_complete) latest_message_ = repeated_through_ = 0;
  return is_complete;
}

void NodeEvents::skip_unread() {
  if (const EventSource* const events = source()) cursor_ = events->events_end();
  latest_message_ = repeated_through_ = 0;
}

void NodeEvents::begin_listening() {
  if (origin_ == Origin::Feed) {
    const Duration now = service_.driver().now();
    // The follower's position is older than this moment, so the listener misses nothing.
    if (std::exchange(wants_events_until_, now + feed_linger) == Duration{}) order_feed();
  }
  skip_unread();
}

void NodeEvents::on_settled() {
  if (updates_soon_ || !facts_.has_object() || facts_.is_client || origin_ == Origin::Feed) return;
  const bool has_replica = service_.follows_log(facts_.instance);
  if (origin_ == Origin::Own && has_replica) {
    had_replica_ = true;
    return;
  }
  const bool has_changed = origin_ == Origin::Own || has_replica || is_feed_served();
  updates_soon_ = has_changed && feed_of(facts_.instance) != nullptr;
  if (updates_soon_) timer_->start_after({});
}

void NodeEvents::update() {
  updates_soon_ = false;
  const FeedingBackend* const feed = feed_of(facts_.instance);
  const bool has_replica = service_.follows_log(facts_.instance);
  if (feed == nullptr || (has_replica && origin_ != Origin::Feed)) {
    if (std::exchange(origin_, Origin::Own) == Origin::Undecided) send(facts_.instance, {});
    had_replica_ = has_replica;
    return;
  }
  if (!port_.has_listeners()) skip_unread();
  if (origin_ != Origin::Feed) {
    if (!is_feed_served()) return await_version();
    const bool continues = origin_ == Origin::Own && had_replica_;
    return enter_feed(continues ? feed->position_before(cursor_) : std::nullopt);
  }
  if (has_replica && leave_feed(*feed)) return;
  earlier_position_ = feed->followed_position().value_or(0);
  if (feed->is_behind() || (has_replica && !feed->applied_position())) log_something();
  order_feed();
}

/// A follower without sources is behind, so the node is not ready until it knows what it can serve.
/// Beside members of an earlier release, it is ready and refuses what needs events.
void NodeEvents::await_version() {
  had_replica_ = false;
  if (origin_ == Origin::Nowhere) return;
  if (std::exchange(origin_, Origin::Undecided) == Origin::Own)
    send(facts_.instance, {.mode = FeedOrder::Mode::Position});
  const Duration now = service_.driver().now();
  if (is_feed_known_absent(service_, facts_.instance))
    low_version_since_ = low_version_since_.value_or(now);
  const bool may_be_new = service_.cluster_version(facts_.instance) <= cluster_version_baseline;
  if (!low_version_since_ || (may_be_new && now - *low_version_since_ < feed_founding_wait))
    return timer_->start_after(feed_version_poll_interval);
  origin_ = Origin::Nowhere;
  send(facts_.instance, {});
}

void NodeEvents::enter_feed(std::optional<std::uint64_t> start) {
  has_used_feed_ = true;
  cursor_ = start ? EventCursor{.sequence = *start} : lost_cursor();
  earlier_position_ = start.value_or(0);
  may_log_at_ = service_.driver().now() + FeedOrder::interval;
  order_feed(start);
  switch_to(Origin::Feed);
}

/// Returns false if the replica has not caught up with the feed yet.
bool NodeEvents::leave_feed(const FeedingBackend& feed) {
  const std::optional<std::uint64_t> followed = feed.followed_position();
  std::optional<EventCursor> start;
  if (followed && !has_unread() && feed.applied_position() >= earlier_position_)
    start = feed.cursor_before(*followed);
  if (!start && !feed.is_behind()) return false;
  cursor_ = start.value_or(lost_cursor());
  send(facts_.instance, {});
  switch_to(Origin::Own);
  return true;
}

void NodeEvents::switch_to(Origin origin) {
  origin_ = origin;
  had_replica_ = origin == Origin::Own;
  repeated_through_ = latest_message_;
  port_.on_switched();
}

void NodeEvents::order_feed(std::optional<std::uint64_t> start) {
  const Duration now = service_.driver().now();
  if (port_.has_listeners()) wants_events_until_ = now + feed_linger;
  if (wants_events_until_ <= now) wants_events_until_ = {};
  const bool wants_events = wants_events_until_ != Duration{};
  send(facts_.instance, {.mode = wants_events ? FeedOrder::Mode::Events : FeedOrder::Mode::Position,
                         .sources = feed_sources(service_, facts_.instance),
                         .start = start,
                         .skips_events = facts_.mutation == ServiceMutation::FeedSkipsEvents});
  timer_->start_after(FeedOrder::interval);
}

void NodeEvents::send(InstanceId instance, const FeedOrder& order) {
  if (feed_of(instance) == nullptr) return;
  service_.driver().request(instance, port_feed_order, order.encode(), feed_order_timeout,
                            [](const std::optional<SharedBytes>&) {});
}

/// A replica that has just read a snapshot learns its position only from the next method.
void NodeEvents::log_something() {
  if (service_.driver().now() < may_log_at_) return;
  may_log_at_ = Duration::max();
  service_.submit({.instance = facts_.instance,
                   .value = encode_call(call_of(facts_, encode_tick(revision_method()), false)),
                   .timeout = facts_.request_timeout},
                  [this](const ServiceAnswer&) {
                    may_log_at_ = service_.driver().now() + 2 * FeedOrder::interval;
                  });
}

std::optional<EventCursor> NodeEvents::start_at(InstanceId successor) const {
  const FeedingBackend* const feed = origin_ == Origin::Feed ? feed_of(facts_.instance) : nullptr;
  if (feed != nullptr && feed->followed_position() != feed_end_position) return std::nullopt;
  return service_.handovers().next_events(facts_.instance, successor, feed != nullptr);
}

void NodeEvents::continue_after(InstanceId predecessor, const EventCursor& start) {
  has_used_feed_ = is_feed_served();
  if (std::exchange(origin_, Origin::Own) != Origin::Own) send(predecessor, {});
  had_replica_ = service_.follows_log(facts_.instance);
  latest_message_ = 0;
  repeated_through_ = 0;
  if (!had_replica_ && has_used_feed_ && feed_of(facts_.instance) != nullptr) enter_feed(0);
  cursor_ = start;
  updates_soon_ = false;
  on_settled();
}

}  // namespace parley::resp
