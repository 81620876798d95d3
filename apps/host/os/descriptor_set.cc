// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/descriptor_set.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <array>

#include "core/base/assert.h"

namespace parley {

DescriptorSet::DescriptorSet()
    : epoll_(::epoll_create1(EPOLL_CLOEXEC)),
      wake_event_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  // Each write is an edge, so the counter is never read.
  epoll_event event{.events = EPOLLIN | EPOLLET, .data = {.ptr = nullptr}};
  const int added = ::epoll_ctl(epoll_, EPOLL_CTL_ADD, wake_event_, &event);
  PARLEY_ASSERT(added == 0);
}

DescriptorSet::~DescriptorSet() {
  ::close(wake_event_);
  ::close(epoll_);
}

void DescriptorSet::wake() const {
  ::eventfd_write(wake_event_, 1);
}

bool DescriptorSet::set_interest(Member& member, std::uint32_t events) const {
  if (events == member.registered) return true;
  epoll_event event{.events = events, .data = {.ptr = &member}};
  int change = events == 0 ? EPOLL_CTL_DEL : EPOLL_CTL_MOD;
  if (member.registered == 0) change = EPOLL_CTL_ADD;
  if (::epoll_ctl(epoll_, change, member.fd, &event) != 0) return false;
  member.registered = events;
  return true;
}

bool DescriptorSet::await(Member& member, std::uint32_t event) const {
  member.awaited |= event;
  return set_interest(member, member.registered | event);
}

void DescriptorSet::notify(Member& member, std::uint32_t event) {
  if ((member.awaited & event) == 0) return;
  member.awaited &= ~event;
  (event == EPOLLIN ? member.on_readable : member.on_writable)();
}

void DescriptorSet::close(Member& member) const {
  // A child process may still have a copy, which would keep the registration alive.
  set_interest(member, 0);
  member.awaited = 0;
  ::close(std::exchange(member.fd, -1));
}

bool DescriptorSet::poll(std::chrono::milliseconds timeout) {
  constexpr int events_max = 512;
  std::array<epoll_event, events_max> events;
  const int count =
      ::epoll_wait(epoll_, events.data(), events_max, static_cast<int>(timeout.count()));
  for (int i = 0; i < count; ++i) {
    const epoll_event event = events[static_cast<std::size_t>(i)];
    if (event.data.ptr == nullptr) continue;
    Member& member = *static_cast<Member*>(event.data.ptr);
    const bool has_ended = (event.events & (EPOLLERR | EPOLLHUP)) != 0;
    const std::uint32_t ready = has_ended ? member.registered : event.events;
    if ((ready & ~member.awaited) != 0) set_interest(member, member.awaited);
    // A task may destroy the owner of any member.
    ready_.emplace_back(member.shared_from_this(), ready & member.awaited);
  }
  return count > 0;
}

void DescriptorSet::run_ready(const std::atomic<bool>& is_stopped) {
  // The next poll reports again what a stop leaves out.
  for (const auto& [member, ready] : ready_) {
    for (const std::uint32_t event : {EPOLLIN, EPOLLOUT}) {
      if ((ready & event) != 0 && !is_stopped) notify(*member, event);
    }
  }
  ready_.clear();
}

}  // namespace parley
