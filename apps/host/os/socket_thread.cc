// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/socket_thread.h"

#include <pthread.h>

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/assert.h"
#include "core/base/bytes.h"

namespace parley {
namespace {

constexpr std::size_t thread_read_size_max = std::size_t{64} << 10;
constexpr std::size_t unassured_bytes_per_thread_max = std::size_t{4} << 20;

}  // namespace

SocketThread::SocketThread(EventLoop& node_loop, std::function<std::size_t()> spare)
    : node_loop_(node_loop), spare_(std::move(spare)), thread_([this] {
        ::pthread_setname_np(::pthread_self(), "io_thd");  // As in Redis.
        loop_.run();
      }) {
  review_spare();
}

SocketThread::~SocketThread() {
  post_orders();
  loop_.post([this] { loop_.stop(); });
  thread_.join();
}

SocketThread::Channel& SocketThread::open(int fd, Listener& listener) {
  Channel& channel = channels_.emplace_front(fd);
  channel.listener_ = &listener;
  channel.place_ = channels_.begin();
  order({&channel, Kind::Open});
  return channel;
}

void SocketThread::read(Channel& channel, std::size_t wanted) {
  order({&channel, Kind::Read, static_cast<std::ptrdiff_t>(wanted)});
}

/// Small replies are copied, so that the connection keeps its buffer and no thread frees memory
/// that the other has allocated for one request.
void SocketThread::send(Channel& channel, std::string& bytes) {
  if (bytes.size() > idle_buffer_bytes_max) {
    orders_.large_sends.push_back(std::exchange(bytes, {}));
    return order({&channel, Kind::Send, -1});
  }
  orders_.bytes += bytes;
  order({&channel, Kind::Send, std::ssize(bytes)});
  clear_and_free(bytes);
}

void SocketThread::close(Channel& channel) {
  channel.listener_ = nullptr;
  order({&channel, Kind::Close});
}

void SocketThread::wake_next_turn(Channel& channel) {
  if (due_.empty()) due_timer_.start_after({});
  due_.push_back(&channel);
}

void SocketThread::wake_due() {
  const std::shared_ptr<SocketThread> self = shared_from_this();
  for (Channel* const channel : std::exchange(due_, {})) {
    if (channel->listener_ != nullptr) channel->listener_->on_next_turn();
  }
}

/// A posted task runs in this turn. One that ran between two turns could follow a sync of the log.
void SocketThread::order(Message message) {
  if (orders_.messages.empty()) {
    node_loop_.post([weak = weak_from_this()] {
      if (const std::shared_ptr<SocketThread> self = weak.lock()) self->post_orders();
    });
  }
  orders_.messages.push_back(message);
}

void SocketThread::post_orders() {
  if (orders_.messages.empty()) return;
  Batch next;
  next.messages.reserve(orders_.messages.size());
  loop_.post([this, batch = std::exchange(orders_, std::move(next))]() mutable { perform(batch); });
}

void SocketThread::review_spare() {
  unassured_bytes_max_ = std::min(spare_(), unassured_bytes_per_thread_max);
}

/// Each step loads what the next one reads. No message follows the closing of its channel.
void SocketThread::prefetch_for(std::span<const Message> later) {
  if (later.size() > 2) __builtin_prefetch(static_cast<void*>(&later[2].channel->listener_));
  if (later.size() > 1) __builtin_prefetch(later[1].channel->listener_);
  if (!later.empty() && later[0].channel->listener_ != nullptr)
    later[0].channel->listener_->prefetch();
}

void SocketThread::take_events(const Batch& batch) {
  std::string_view bytes = batch.bytes;
  std::span<const Message> later = batch.messages;
  for (const auto& [channel, kind, size] : batch.messages) {
    prefetch_for(later = later.subspan(1));
    Listener* const listener = channel->listener_;
    if (kind == Kind::Read) {
      const std::string_view own = bytes.substr(0, static_cast<std::size_t>(std::max(size, {})));
      bytes.remove_prefix(own.size());
      channel->has_taken_input.store(false, std::memory_order_relaxed);
      if (listener != nullptr) listener->on_received(size, own);
    } else if (kind == Kind::Close) {
      std::erase(due_, channel);
      channels_.erase(channel->place_);
    } else if (listener != nullptr) {
      kind == Kind::Progress ? listener->on_progress() : listener->on_write_failed();
    }
  }
  // The connections have accounted for these bytes now.
  unassured_bytes_ -= batch.unassured_bytes;
  review_spare();
}

void SocketThread::perform(Batch& batch) {
  std::string_view bytes = batch.bytes;
  auto large = batch.large_sends.begin();
  for (const Message& message : batch.messages) {
    Channel& channel = *message.channel;
    const auto size = static_cast<std::size_t>(message.size);
    switch (message.kind) {
      case Kind::Open:
        channel.socket_.emplace(loop_, channel.fd,
                                ClientSocket::Tasks{[this, &channel] { on_readable(channel); },
                                                    [this, &channel] { write(channel); }});
        break;
      case Kind::Read:
        channel.wanted_read_ = std::min(size, thread_read_size_max);
        channel.socket_->await_readable({});
        break;
      case Kind::Send:
        if (message.size < 0) {
          sending_ = std::move(*large++);
        } else {
          sending_ = bytes.substr(0, size);
          bytes.remove_prefix(size);
        }
        channel.taken_ += sending_.size();
        if (!channel.has_failed_) channel.socket_->send(sending_, false);
        clear_and_free(sending_);
        write(channel);
        break;
      case Kind::Progress:
        channel.reports_progress_ = channel.socket_->is_full();
        if (!channel.reports_progress_) report(message);
        break;
      case Kind::EndSending:
        channel.socket_->end_sending();
        break;
      case Kind::Close:
        channel.socket_.reset();
        report(message);
        break;
      case Kind::WriteFailed:
        PARLEY_ASSERT(false && "only the socket thread sends this message");
    }
  }
}

void SocketThread::on_readable(Channel& channel) {
  const std::size_t assured = channel.assured_read.load(std::memory_order_relaxed);
  const std::size_t in_transit = unassured_bytes_;
  const std::size_t spare = std::max<std::size_t>(unassured_bytes_max_, in_transit) - in_transit;
  std::array<std::uint8_t, thread_read_size_max> room;
  const std::size_t wanted = std::min(channel.wanted_read_, assured + spare);
  // Before the read, so that the node's thread finds the bytes either here or in the kernel.
  channel.has_taken_input = true;
  const std::ptrdiff_t result = channel.socket_->read(std::span{room}.first(wanted));
  if (result <= 0) channel.has_taken_input = false;
  if (result == -1) return channel.socket_->await_readable({});
  const auto size = static_cast<std::size_t>(std::max(result, {}));
  events_.bytes += text_of(ByteView{room}.first(size));
  if (size > assured) {
    events_.unassured_bytes += size - assured;
    unassured_bytes_ += size - assured;
  }
  report({&channel, Kind::Read, result});
}

void SocketThread::write(Channel& channel) {
  if (channel.has_failed_) return;
  const ClientSocket::Flow flow = channel.socket_->flush();
  channel.released.store(channel.taken_ - channel.socket_->unsent_bytes(),
                         std::memory_order_release);
  if (flow == ClientSocket::Flow::Full) channel.socket_->await_writable();
  channel.has_failed_ = flow == ClientSocket::Flow::Failed;
  if (channel.has_failed_) return report({&channel, Kind::WriteFailed});
  if (std::exchange(channel.reports_progress_, false)) report({&channel, Kind::Progress});
}

void SocketThread::report(Message message) {
  if (events_.messages.empty()) {
    loop_.post([this] {
      node_loop_.post([weak = weak_from_this(), batch = std::exchange(events_, {})] {
        if (const std::shared_ptr<SocketThread> self = weak.lock()) self->take_events(batch);
      });
    });
  }
  events_.messages.push_back(message);
}

}  // namespace parley
