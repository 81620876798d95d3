// SPDX-License-Identifier: Apache-2.0
#include "apps/host/redis/connection.h"

#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <utility>

#include "apps/host/os/socket.h"
#include "apps/service/reply_size.h"

namespace parley::resp {
namespace {

constexpr std::size_t read_size = std::size_t{64} << 10;
/// A client that is left may still send so much, for so long. One that said its last is left
/// if it takes no answer for as long.
constexpr std::size_t drained_max = std::size_t{4} << 20;
constexpr auto leaving_time_max = std::chrono::seconds{2};
/// Requests, and replies, that each connection may hold outside the budgets, so that small
/// commands never wait.
constexpr std::size_t uncharged_bytes = idle_buffer_bytes_max;
/// A client with fewer buffered requests is not evicted while it waits for space.
constexpr std::size_t waiting_spared_bytes = 2 * read_size;
/// A client whose backlog is full is refused if it reads nothing for this long.
constexpr auto full_backlog_time_max = std::chrono::seconds{2};
/// A refused client is disconnected if it reads nothing for this long.
constexpr auto overflowed_time_max = std::chrono::seconds{5};
/// A partial request gets at least this much space, and must grow by half of it every second.
constexpr std::size_t request_reservation_min = std::size_t{2} << 20;
/// The prediction for a client that has not had a reply that could have been large. A batch
/// needs none until it has ended early, because the object bounds the replies of each batch.
constexpr std::size_t first_reply_bytes = std::size_t{512} << 10;
/// A call reserves at least this much for a reply that may be large. It exceeds `uncharged_bytes`,
/// so that the call waits while the budget is used up.
constexpr std::size_t reply_reservation_min = std::size_t{32} << 10;
/// A download keeps old data in memory, so it ends if its client reads nothing for this long.
constexpr auto download_stall_max = std::chrono::seconds{60};
/// OpenSSL keeps a buffer as large as the longest text that it was given.
constexpr std::size_t tls_slice_size = std::size_t{16} << 10;

std::size_t charged(std::size_t bytes) {
  return bytes - std::min(bytes, uncharged_bytes);
}

/// Time spent waiting for space counts against the call's timeout, unless the line advances.
void shorten_timeout(Ask& ask, Duration waited) {
  if (ask.port != port_call) return;
  const Duration left = parts_of_call(ask.value).timeout - waited;
  stamp_call(ask.value, std::max(left, call_timeout_min), std::nullopt);
}

bool joins_batch(const Ask& ask, const Session& session) {
  return ask.batchable > 0 && !ask.followed_large && session.shares_batches();
}

}  // namespace

Connection::Connection(EventLoop& loop, int fd, Owner& owner, const PortFacts& facts,
                       SessionHost& host, std::uint64_t id, std::string peer,
                       std::shared_ptr<PortEntrance> port)
    : owner_(owner),
      visit_(std::move(port)),
      traffic_(host.activity.traffic),
      idle_timeout_(facts.idle_timeout),
      login_timeout_(facts.login_timeout),
      session_(facts, host, id, std::move(peer)),
      requests_(owner.buffers().requests(), *this),
      replies_(owner.buffers().replies(), *this),
      transfer_(owner.buffers().transfers(), *this),
      tls_(visit_.begin_tls()),
      socket_(owner.socket_threads().open(fd, {[this] { on_readable(); }, [this] { on_writable(); },
                                               std::as_bytes(std::span{this, 1})})),
      timer_(loop,
             [this] {
               // Who waits for the object is not idle.
               const bool listens = session_.subscribed() && !ended_ && !stranger_;
               // A login that waits must not keep its connection beyond the login's timeout.
               if (!leaving_ && session_.authenticated() && (session_.waiting() || listens))
                 return restart_timer();
               finish();
             }),
      limit_timer_(loop, [this] { on_limit_timer(); }) {}

void Connection::start() {
  restart_timer();
  await_requests(read_size);
}

/// A client may be silent for so long; a stranger must be none by then, whatever it says.
void Connection::restart_timer() {
  // It may as well be gone.
  if (ended_) return timer_.start_after(leaving_time_max);
  if (session_.downloads()) return timer_.start_after(download_stall_max);
  const bool owes_certificate = tls_ && visit_.port().verifies_clients && !tls_->established();
  const bool was_stranger = std::exchange(stranger_, !session_.authenticated() || owes_certificate);
  if (stranger_) {
    if (!was_stranger) timer_.start_after(login_timeout_);
  } else if (idle_timeout_ > Duration{}) {
    timer_.start_after(idle_timeout_);
  } else if (was_stranger) {
    timer_.cancel();
  }
}

void Connection::on_readable() {
  const auto self = shared_from_this();
  if (leaving_) return drain();
  const std::size_t wanted = next_read_size();
  if (wanted == 0) return charge();
  std::array<std::uint8_t, read_size> room;
  const std::ptrdiff_t size = socket_->read(std::span{room}.first(wanted));
  if (size == -1) return await_requests(wanted);
  if (size < 0) return finish();
  packets_ = session_.waiting() ? packets_ + 1 : 1;
  read_at_ = SteadyClock::now();
  uncredited_bytes_ += static_cast<std::size_t>(size);
  if (uncredited_bytes_ >= request_reservation_min / 2 && !held_up()) {
    uncredited_bytes_ = 0;
    requests_.touch();
  }
  // Who says nothing more may still listen: what was said is answered.
  ended_ = size == 0 || !receive(ByteView{room}.first(static_cast<std::size_t>(size)));
  advance();
  if (!leaving_ && is_open()) restart_timer();
}

/// False: nothing more will come.
bool Connection::receive(ByteView bytes) {
  if (discards()) return true;
  std::string decrypted;
  bool goes_on = true;
  if (tls_ != nullptr) {
    goes_on = tls_->receive(bytes, decrypted);
    bytes = view_of(decrypted);
  }
  traffic_.input_bytes += bytes.size();
  if (held_up() || !backlog_.empty()) {
    backlog_.append(text_of(bytes));
  } else {
    session_.receive(bytes);
  }
  return goes_on;
}

void Connection::on_writable() {
  const auto self = shared_from_this();
  // The client takes something, so it is still there.
  if (ended_ || !backlog_.empty() || session_.downloads()) restart_timer();
  if (overflowed_) limit_timer_.start_after(overflowed_time_max);
  if (std::exchange(at_limit_, false)) limit_timer_.cancel();
  advance();
}

void Connection::take_answer(std::optional<ByteView> value) {
  if (!is_open()) return;
  const auto self = shared_from_this();
  if (value && expected_ > uncharged_bytes) likely_reply_bytes_ = value->size();
  if (expected_ > uncharged_bytes && value_if(CallResultKind::Ok, value)) {
    owner_.buffers().replies().note_progress();
    owner_.buffers().transfers().note_progress();
  }
  const std::size_t reserved = replies_.bytes();
  end_call();
  has_popped_ = has_popped_ || session_.awaits_pop();
  session_.answer(value);
  if (stranger_ && session_.authenticated() && !leaving_) restart_timer();
  if (session_.downloads()) {
    restart_timer();
    owner_.on_download(self);
  }
  if (const std::size_t unread = charged(unread_bytes()); unread > reserved) {
    replies_.excuse(unread - reserved);
    replies_.set(unread);
  }
  advance();
}

void Connection::resubmit(Ask ask) {
  if (!is_open()) return;
  const auto self = shared_from_this();
  end_call();
  ask_ = std::move(ask);
  advance();
}

void Connection::read_directly(ReadPermit* permit) {
  if (!is_open()) return;
  const std::size_t room = uncharged_bytes + owner_.buffers().replies().spare();
  end_call();
  session_.read_directly(permit, std::min(room, reply_limit_min));
  advance();
}

void Connection::refuse(std::string_view why) {
  if (!is_open()) return;
  const auto self = shared_from_this();
  end_call();
  session_.refuse(why);
  advance();
}

void Connection::resume() {
  if (!is_open() || leaving_) return;
  const auto self = shared_from_this();
  restart_timer();
  advance();
}

void Connection::resume_soon() {
  if (!is_open() || leaving_) return;
  restart_timer();
  // If the socket is full, the session could not continue anyway.
  socket_->await_writable();
}

bool Connection::peer_has_closed() const {
  pollfd state{.fd = fd(), .events = POLLRDHUP, .revents = 0};
  return ended_ || ::poll(&state, 1, 0) > 0;
}

Duration Connection::silent_time() const {
  tcp_info state{};
  socklen_t size = sizeof(state);
  if (::getsockopt(fd(), IPPROTO_TCP, TCP_INFO, &state, &size) != 0) return idle_time();
  if (state.tcpi_state == TCP_CLOSE) return Duration::max();
  return std::chrono::milliseconds{std::min(state.tcpi_last_data_recv, state.tcpi_last_data_sent)};
}

bool Connection::has_unread_requests() const {
  return !backlog_.empty() || (is_open() && socket_->has_input());
}

ClientInfo Connection::info() const {
  const SteadyClock::time_point now = SteadyClock::now();
  ClientInfo info = session_.info();
  info.descriptor = fd();
  // As in Redis, it is the address that the client has reached, also on a port for all interfaces.
  const SocketAddress reached = is_open() ? local_address(fd()) : SocketAddress{};
  const bool is_tcp = reached.family() == AF_INET || reached.family() == AF_INET6;
  info.local_address = is_tcp ? reached.text() : visit_.port().address;
  info.age = now - opened_at_;
  info.idle = now - read_at_;
  info.requests_bytes = requests_bytes();
  info.replies_bytes = unread_bytes();
  return info;
}

/// Whatever can be done is done: calls, replies, and reading on.
void Connection::advance() {
  if (leaving_) return;
  // Backpressure: produce no more replies until the client has read the pending ones.
  if (!is_open()) return;
  if (!socket_->is_full() || send()) serve();
  if (!is_open()) return;
  charge();
  if (leaving_) return;
  watch_pipeline();
  if (const std::size_t size = next_read_size(); size > 0) await_requests(size);
}

void Connection::serve() {
  if (!ask_) ask_ = session_.advance();
  if (!is_open()) return;
  // A client that may be gone must not take an element.
  if (session_.parked() && (ended_ || overflowed_)) session_.close();
  if (ask_) submit_if_room();
  if (!is_open()) return;
  if (!awaits_rest_of_packet() && !send()) return;
  // It is writable at once, in the loop's next turn.
  if (session_.pauses()) return socket_->await_writable();
  if (session_.closing()) backlog_.clear();
  while (!backlog_.empty() && session_.wants_input()) {
    session_.receive(view_of(backlog_.take()));
    if (!session_.waiting()) return socket_->await_writable();
    if (idle_timeout_ > Duration{} || ended_) restart_timer();
  }
  if (session_.waiting() || !(ended_ || discards())) return;
  session_.output() += std::exchange(last_error_, {});
  if (!send()) return;
  unsent_bytes() > 0 ? socket_->await_writable() : begin_leaving();
}

/// A client that has sent one packet and waits gets its replies in one packet too, which spares
/// both sides a system call. MULTI and the queued commands, for example, are answered at once.
bool Connection::awaits_rest_of_packet() const {
  return packets_ == 1 && !ask_ && !has_popped_ && session_.awaits_brief_call() &&
         session_.output_bytes() <= uncharged_bytes;
}

/// A batch ends after 1 MiB of replies and only a few are in flight, so a call that joins one need
/// not reserve for the largest reply of its commands. The rest of such a batch reserves again.
std::size_t Connection::reply_reservation_for(const Ask& ask) const {
  const std::size_t estimate = session_.reply_bytes_max();
  const std::size_t last = estimate > uncharged_bytes ? likely_reply_bytes_.value_or(0) : 0;
  if (ask.exceeded_reply_limit) {
    // With more than half of the budget, only one reply of unknown size is in flight at a time.
    const std::size_t most = owner_.buffers().replies().bytes_max() / 2 + 2 * uncharged_bytes;
    return std::max({estimate, last, std::min(most, largest_reply_bytes)});
  }
  if (ask.scalar_replies || !joins_batch(ask, session_)) return std::max(estimate, last);
  const std::size_t predicted = likely_reply_bytes_ ? 2 * last : first_reply_bytes;
  return std::max(last, std::min(estimate, std::max(predicted, reply_reservation_min)));
}

void Connection::submit_if_room() {
  if (!ask_) return;
  if (ask_->is_direct_read) {
    owner_.ask_permission(weak_from_this());
    return ask_.reset();
  }
  const std::size_t expected = reply_reservation_for(*ask_);
  const bool may_be_large = session_.reply_bytes_max() > uncharged_bytes;
  const std::size_t likely = may_be_large ? likely_reply_bytes_.value_or(0) : 0;
  const bool is_limited = may_be_large && !ask_->scalar_replies;
  const bool is_large = ask_->exceeded_reply_limit;
  if (expected_ == 0 && replies_.acquire(charged(unread_bytes() + expected))) {
    replies_.cancel();
    expected_ = expected;
  }
  const std::size_t predicted =
      likely_reply_bytes_.value_or(joins_batch(*ask_, session_) ? 0 : first_reply_bytes);
  // The budget may have grown since the reservation. A client that then asked for more would wait
  // behind others while it holds the space that they wait for.
  const std::size_t transferred = is_large ? expected_ : std::min(expected, predicted);
  if (expected_ == 0 || !transfer_.acquire(charged(transferred))) {
    if (!ask_waits_since_) ask_waits_since_ = SteadyClock::now();
    return;
  }
  if (ask_waits_since_) {
    const auto since = std::max(*ask_waits_since_, owner_.buffers().replies().progressed_at());
    shorten_timeout(*ask_, SteadyClock::now() - since);
  }
  Ask ask = std::move(*ask_);
  ask_.reset();
  ask.likely_reply_bytes = likely;
  ask.reply_limit = is_limited && !is_large ? std::max(reply_limit_min, likely + likely / 4) : 0;
  owner_.submit(shared_from_this(), std::move(ask));
}

void Connection::end_call() {
  expected_ = 0;
  ask_waits_since_.reset();
  transfer_.set(0);
  requests_.touch();
  replies_.touch();
  // A reservation is kept for the next call only while the budget has not been exceeded.
  if (owner_.buffers().replies().exceeded()) replies_.set(charged(unread_bytes()));
}

std::size_t Connection::requests_bytes() const {
  return backlog_.size() + session_.requests_bytes();
}

std::size_t Connection::unread_bytes() const {
  return unsent_bytes() + session_.output_bytes();
}

void Connection::charge() {
  replies_.set(charged(unread_bytes() + expected_));
  const std::size_t held = requests_bytes() + socket_->received_bytes();
  if (requests_bytes() < uncharged_bytes || ended_ || discards()) {
    requests_.cancel();
    return requests_.set(charged(held));
  }
  // Space that was acquired for the rest of a request is kept.
  const std::size_t useful = std::max(request_reservation(), charged(held) + read_size);
  requests_.set(std::max(charged(held), std::min(requests_.bytes(), useful)));
}

/// The space for a partial request, as far as its size is known.
std::size_t Connection::request_reservation() const {
  const std::size_t known = charged(requests_bytes()) + session_.missing_bytes() + read_size;
  return (known / request_reservation_min + 1) * request_reservation_min;
}

/// How much may be read now. If 0, whatever changes that calls advance.
std::size_t Connection::next_read_size() {
  if (ended_) return 0;
  if (discards()) return read_size;
  if (held_up()) {
    if (!session_.authenticated() || backlog_.size() >= owner_.buffers().pipeline_max()) return 0;
  } else if (!backlog_.empty() || session_.pauses() || !session_.wants_input()) {
    return 0;
  }
  const bool contended = owner_.buffers().requests().contended();
  const std::size_t held = requests_bytes();
  if (held < uncharged_bytes) return contended ? uncharged_bytes - held : read_size;
  // Under contention a client reads only what it needs, and so soon returns its share.
  const bool sparing = contended && !held_up();
  if (sparing && session_.waiting()) return 0;
  const std::size_t size = sparing ? uncharged_bytes : read_size;
  // A partial request gets space for all of it, or many could fill the budget and none finish.
  const std::size_t least = session_.waiting() || held_up() ? 0 : request_reservation();
  return requests_.acquire(std::max(least, charged(held) + size)) ? size : 0;
}

/// Only a client that holds more than its uncharged bytes has acquired space for its next read.
void Connection::await_requests(std::size_t size) {
  const std::size_t held = discards() ? 0 : requests_bytes();
  socket_->await_readable(
      {size, held < uncharged_bytes ? std::min(size, uncharged_bytes - held) : size});
}

/// A client that reads while it sends is only slowed down at the limit.
void Connection::watch_pipeline() {
  const bool at_limit = held_up() && !ended_ && backlog_.size() >= owner_.buffers().pipeline_max();
  if (at_limit == std::exchange(at_limit_, at_limit)) return;
  if (at_limit) return limit_timer_.start_after(full_backlog_time_max);
  limit_timer_.cancel();
}

void Connection::on_limit_timer() {
  const auto self = shared_from_this();
  if (!overflowed_) return overflow(Overflow::Pipeline);
  if (held_up()) return finish();
  limit_timer_.start_after(overflowed_time_max);
}

/// Drops the backlog. The requests before it are still answered, and an error follows them.
void Connection::overflow(Overflow which) {
  overflowed_ = true;
  at_limit_ = false;
  backlog_.clear();
  last_error_ = "-ERR " + owner_.buffers().report(which, session_.address()) + "\r\n";
  limit_timer_.start_after(overflowed_time_max);
  advance();
}

void Connection::on_granted(BufferKind kind) {
  const auto self = shared_from_this();
  // At once, because charge() returns space for replies that no call has claimed.
  if (kind != BufferKind::Requests) submit_if_room();
  advance();
}

void Connection::on_expired(BufferKind /*kind*/) {
  ask_.reset();
  refuse("no space for the reply");
}

void Connection::on_evicted(BufferKind kind) {
  const auto self = shared_from_this();
  if (kind == BufferKind::Requests) return overflow(Overflow::Requests);
  // No error can follow a reply that is cut short.
  owner_.buffers().report(Overflow::Replies, session_.address());
  finish();
}

bool Connection::evictable(BufferKind kind) const {
  if (session_.waiting() && !ask_) return false;
  if (kind == BufferKind::Transfers) return false;
  if (kind == BufferKind::Replies) return unread_bytes() > uncharged_bytes;
  return !leaving_ && !discards() &&
         (!requests_.waiting() || requests_bytes() > waiting_spared_bytes);
}

/// A client is not waiting for its next reply while earlier ones are still in the socket's queue.
bool Connection::can_wait(BufferKind kind) const {
  int queued = 0;
  return kind != BufferKind::Requests && ::ioctl(fd(), SIOCOUTQNSD, &queued) == 0 && queued > 0;
}

/// Effect: gives the socket what waits for the client. False: nothing does.
bool Connection::fill() {
  std::string* waiting = &session_.output();
  traffic_.output_bytes += waiting->size();
  if (tls_ != nullptr) {
    for (std::size_t at = 0; at < waiting->size(); at += tls_slice_size) {
      tls_->send(std::string_view{*waiting}.substr(at, tls_slice_size));
    }
    clear_and_free(*waiting);
    waiting = &tls_->output();
  }
  // A pop is final once its client was seen to be there, so its reply must not wait for a thread.
  const bool is_urgent = std::exchange(has_popped_, false);
  if (waiting->empty()) return false;
  socket_->send(*waiting, is_urgent);
  return true;
}

/// False: the socket takes no more now, or is gone.
bool Connection::send() {
  for (;;) {
    const ClientSocket::Flow flow = socket_->flush();
    if (flow == ClientSocket::Flow::Failed) return finish(), false;
    if (flow == ClientSocket::Flow::Full) return socket_->await_writable(), false;
    if (!fill()) return true;
  }
}

/// Closing while something unread waits would reset the connection, and the last
/// reply would be lost: so the client is told first, and then listened to shortly.
void Connection::begin_leaving() {
  if (std::exchange(leaving_, true)) return;
  session_.close();
  limit_timer_.cancel();
  requests_.cancel();
  if (tls_ != nullptr) {
    // Everything was sent, so there is room; and if not, the socket's end must do.
    tls_->close();
    socket_->send(tls_->output(), false);
    socket_->flush();
  }
  socket_->end_sending();
  timer_.start_after(overflowed_ ? overflowed_time_max : leaving_time_max);
  await_requests(read_size);
}

void Connection::drain() {
  std::array<std::uint8_t, read_size> room;
  const std::ptrdiff_t size = socket_->read(room);
  // A refused pipeline may be of any length, and its sender reads the error only at its end.
  if (size > 0 && !overflowed_) drained_ += static_cast<std::size_t>(size);
  if (size == 0 || size < -1 || drained_ > drained_max) return finish();
  await_requests(read_size);
}

void Connection::finish() {
  const auto self = shared_from_this();
  timer_.cancel();
  limit_timer_.cancel();
  requests_.cancel();
  replies_.cancel();
  transfer_.cancel();
  if (!is_open()) return;
  session_.close();
  socket_.reset();
  visit_.end(tls_.get());
  owner_.on_gone(*this);
}

}  // namespace parley::resp
