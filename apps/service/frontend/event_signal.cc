// SPDX-License-Identifier: Apache-2.0
#include "apps/service/frontend/event_signal.h"

#include <utility>

#include "apps/service/object_status.h"
#include "apps/service/resp_settings.h"

namespace parley {
namespace {

constexpr Duration signal_linger = 5s;
constexpr Duration signal_order_timeout = 1s;

}  // namespace

EventSignal::EventSignal(ObjectService& service)
    : service_(service), timer_(service.driver().make_timer([this] { on_timer(); })) {}

bool EventSignal::take(InstanceId object) {
  const ServiceDriver& driver = service_.driver();
  if (service_.follows_log(object) || driver.suspension(object) != nullptr) return false;
  asked_at_ = driver.now();
  const Tables& tables = service_.tables();
  const EventSource* source = feeding_backend_in(driver.machine(object));
  // The Redis port orders the feed of its own store, and a gateway follows the feed by itself.
  if (source != nullptr && followed_ != object &&
      resp_of(tables.deployment).object != base_name(tables.instance(object)->name)) {
    leave_feed();
    followed_ = object;
    timer_->start_after({});
  }
  if (source == nullptr)
    source = dynamic_cast<const EventSource*>(backend_in(driver.machine(object)));
  return source != nullptr && std::exchange(seen_, source->events_end()) != source->events_end();
}

void EventSignal::leave_feed() {
  if (followed_) send({});
  followed_.reset();
  timer_->cancel();
}

void EventSignal::on_timer() {
  const InstanceId object = followed_.value();
  if (service_.tables().instance(object) == nullptr || service_.follows_log(object) ||
      service_.driver().now() > asked_at_ + signal_linger)
    return leave_feed();
  send({.mode = FeedOrder::Mode::Events, .sources = feed_sources(service_, object)});
  timer_->start_after(FeedOrder::interval);
}

void EventSignal::send(const FeedOrder& order) {
  ServiceDriver& driver = service_.driver();
  const InstanceId object = followed_.value();
  const InstanceRoute* const route = service_.tables().instance(object);
  if (route == nullptr || !route->hosts.contains(service_.self()) ||
      driver.suspension(object) != nullptr)
    return;
  driver.request(object, port_feed_order, order.encode(), signal_order_timeout,
                 [](const std::optional<SharedBytes>&) {});
}

}  // namespace parley
