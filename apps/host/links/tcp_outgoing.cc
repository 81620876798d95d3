// SPDX-License-Identifier: Apache-2.0
#include "apps/host/links/tcp_outgoing.h"

#include <linux/sockios.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <array>
#include <cstring>

#include "apps/host/links/legacy_link.h"
#include "apps/host/os/entropy.h"
#include "apps/host/os/log.h"
#include "apps/host/os/recent_events.h"
#include "apps/host/os/socket.h"
#include "apps/text/units.h"

namespace parley {
namespace {

/// What waits for a link that is down: it may be stale when the link is up.
constexpr std::size_t unlinked_queue_max = std::size_t{1} << 20;
/// Asking the socket what has arrived takes a system call, so a link does it only this often.
constexpr std::uint64_t unchecked_bytes_max = std::uint64_t{16} << 10;
/// Links in a row that were no sooner there than lost, until that is explained.
constexpr unsigned hang_ups_until_said = 8;

/// What was written to the socket and has not been acknowledged by the peer's TCP.
std::size_t bytes_in_socket(int fd) {
  int bytes = 0;
  return ::ioctl(fd, SIOCOUTQ, &bytes) == 0 ? static_cast<std::size_t>(bytes) : 0;
}

}  // namespace

OutgoingLink::OutgoingLink(LinkContext& context, PrincipalId peer, Prng& jitter)
    : context_(context),
      peer_(peer),
      jitter_(jitter),
      lookup_(context.loop, context.address(peer), context.resolver,
              [this](bool changed) { on_resolved(changed); }),
      parser_(hello_size_max),
      timer_(context.loop, [this] { on_timer(); }) {
  dial();
}

void OutgoingLink::queue(const Frame& frame) {
  LinkCounters& counters = context_.counters(peer_);
  const std::size_t size = link_header_size + frame_size(frame);
  if (size > context_.deployment.limits.frame_bytes) {
    ++counters.dropped_too_long;
    return;
  }
  if (transit_.is_needless(frame)) {
    forget_delivered();
    if (transit_.is_needless(frame)) return;
  }
  const std::size_t queue_max =
      state_ == State::Linked
          ? context_.deployment.limits.link_queue_bytes
          : std::min(unlinked_queue_max, context_.deployment.limits.link_queue_bytes);
  // One frame may be longer than the queue: dropped now, it would be for ever.
  if (pending() > 0 && pending() + size > queue_max) {
    if (worth_saying(++counters.dropped_queue_full)) {
      log_warning(context_.self_name(), "the queue to " + context_.name(peer_) + " is full, " +
                                            std::to_string(counters.dropped_queue_full) +
                                            " frames dropped so far");
    }
    return;
  }
  queue_.push(frame);
  if (linked()) transit_.add(frame, written_ + queue_.size());
  ++counters.sent_frames;
}

/// The overhead of TLS makes a frame seem to arrive a little later, until the socket is empty.
void OutgoingLink::forget_delivered() {
  const std::uint64_t undelivered = stream_.unsent() + bytes_in_socket(socket_.fd());
  transit_.advance(written_ - std::min(written_, undelivered));
  checked_at_ = written_;
}

void OutgoingLink::flush() {
  if (state_ != State::Linked || blocked_) return;
  LinkCounters& counters = context_.counters(peer_);
  while (pending() > 0) {
    LinkQueue::Pieces pieces;
    const std::ptrdiff_t done = stream_.write_pieces(queue_.front(pieces));
    if (done < -1) return retry("writing failed");
    if (done < 0) {
      blocked_ = true;
      socket_.await_writable();
      break;
    }
    queue_.pop(static_cast<std::size_t>(done));
    written_ += static_cast<std::uint64_t>(done);
    counters.sent_bytes += static_cast<std::uint64_t>(done);
  }
  if (written_ - checked_at_ >= unchecked_bytes_max) forget_delivered();
  counters.queue_bytes = pending();
}

void OutgoingLink::relink() {
  if (state_ == State::Linked) retry("it has restarted");
  if (state_ != State::Resting) return;
  timer_.cancel();
  dial();
}

void OutgoingLink::on_tls_changed() {
  const bool connected =
      state_ == State::Securing || state_ == State::Greeting || state_ == State::Linked;
  if (!connected || (stream_.tls() != nullptr) == context_.tls.encrypts_to(peer_)) return;
  retry("the link's kind has changed", true);
}

/// Known addresses are dialled during the lookup, so links do not depend on the name server.
void OutgoingLink::dial() {
  if (addresses_tried_ == 0) lookup_.refresh();
  state_ = State::Resolving;
  if (!lookup_.addresses().empty()) connect();
}

void OutgoingLink::on_resolved(bool changed) {
  if (changed) address_ = addresses_tried_ = 0;
  if (state_ == State::Linked) return;
  if (changed) return connect();
  if (state_ == State::Resolving) retry(lookup_.error());
}

void OutgoingLink::connect() {
  Result<int> fd = connect_tcp(lookup_.addresses()[address_]);
  if (!fd) return retry(fd.error().message);
  state_ = State::Connecting;
  tune_link(*fd);
  parser_ = LinkParser{hello_size_max};
  socket_ = Descriptor{context_.loop, *fd, [this] { on_readable(); }, [this] { on_writable(); }};
  stream_ = LinkStream{*fd};
  socket_.await_writable();
  wait_for(Wait::Answer, context_.patience.silence);
}

void OutgoingLink::on_writable() {
  if (state_ != State::Connecting) {
    blocked_ = false;
    return flush();
  }
  const int error = socket_error(socket_.fd());
  if (error != 0) retry(std::strerror(error));
  context_.counters(peer_).is_stopped = error == ECONNREFUSED;
  if (error != 0) return;
  if (!context_.tls.encrypts_to(peer_)) return greet();
  if (!stream_.start_tls(*context_.tls.identity(), TlsChannel::End::Client)) {
    return retry("the TLS handshake could not be sent");
  }
  state_ = State::Securing;
  wait_for(Wait::Answer, context_.patience.silence);
  socket_.await_readable();
}

void OutgoingLink::continue_tls_handshake() {
  const std::ptrdiff_t size = stream_.read(parser_.room());
  if (size > 0) return retry("it sent unexpected data");
  if (size != -1) return on_closed("it closed the connection during the TLS handshake");
  if (!stream_.tls()->established()) return socket_.await_readable();
  const std::string mismatch = context_.tls.name_mismatch(*stream_.tls(), peer_);
  if (!mismatch.empty()) return refuse_tls({TlsFailure::Kind::Certificate, mismatch});
  greet();
}

void OutgoingLink::greet() {
  nonce_ = random_number();
  Bytes opening;
  if (stream_.tls() == nullptr) {
    opening = legacy_probe(context_.greeter.legacy_hello(HelloKind::Dials, peer_));
    append_legacy_notice(opening);
  }
  Writer{opening}.raw(link_message(context_.greeter.hello(HelloKind::Dials, peer_, nonce_, 0)));
  if (!stream_.write_whole(opening)) {
    // A peer that has refused this node's certificate sent the reason before it closed.
    stream_.read(parser_.room());
    return on_closed("the handshake could not be sent");
  }
  state_ = State::Greeting;
  wait_for(Wait::Answer, context_.patience.silence);
  socket_.await_readable();
}

void OutgoingLink::on_readable() {
  if (state_ == State::Linked) return read_acknowledgements();
  if (state_ == State::Securing) return continue_tls_handshake();
  read_answer();
}

void OutgoingLink::on_closed(const char* why) {
  const TlsChannel* tls = stream_.tls();
  if (tls == nullptr || tls->failure().kind == TlsFailure::Kind::None) return retry(why);
  refuse_tls(tls->failure());
}

void OutgoingLink::refuse_tls(const TlsFailure& failure) {
  context_.refuse_tls(context_.name(peer_) + " at " + context_.address(peer_), failure);
  retry(std::string{failure.message});  // A copy, because retry() destroys the channel.
}

void OutgoingLink::read_answer() {
  const std::ptrdiff_t size = stream_.read(parser_.room());
  if (size == -1) return socket_.await_readable();
  if (size <= 0) return on_closed("it closed the connection");
  parser_.received(static_cast<std::size_t>(size));
  ByteView message;
  const LinkParser::Next next = parser_.next(message);
  if (next == LinkParser::Next::Incomplete) return socket_.await_readable();
  if (next == LinkParser::Next::Message) return take_answer(message);
  if (next != LinkParser::Next::Legacy) return refuse("hello: not a Parley link");
  context_.refuse_legacy(peer_, context_.address(peer_));
  retry("it runs Parley 0.1.0");
}

void OutgoingLink::take_answer(ByteView message) {
  const Result<SealedHello> sealed = context_.greeter.read(message);
  if (!sealed) return refuse(sealed.error().message);
  const Hello& hello = sealed->hello;
  if (hello.principal != peer_) return refuse("hello: another node answers at that address");
  if (!context_.greeter.proves(*sealed, HelloKind::Answers, nonce_)) {
    context_.refuse_evidence(peer_, context_.address(peer_));
    return retry("it failed authentication");
  }
  if (!stream_.write_whole(
          link_message(context_.greeter.hello(HelloKind::Confirms, peer_, nonce_, hello.nonce)))) {
    return retry("the handshake could not be sent");
  }
  if (!context_.met(peer_, hello.incarnation, hello.extensions))
    return retry("the reply came from an earlier incarnation");
  link();
}

void OutgoingLink::read_acknowledgements() {
  std::array<std::uint8_t, LinkStream::room_min> bytes;
  const std::ptrdiff_t size = stream_.read(bytes);
  if (size == -1) return socket_.await_readable();
  if (size <= 0) return on_closed("it closed the link");
  if (std::count(bytes.begin(), bytes.begin() + size, link_acknowledgement) != size) {
    return retry("it sent unexpected data");
  }
  if (transit_.size() >= unchecked_bytes_max) forget_delivered();
  wait_for(Wait::Keepalive, context_.patience.keepalive());
  socket_.await_readable();
}

void OutgoingLink::link() {
  state_ = State::Linked;
  linked_at_ = SteadyClock::now();
  addresses_tried_ = 0;
  parser_ = LinkParser{hello_size_max};  // Frees its buffer.
  wait_for(Wait::Keepalive, context_.patience.keepalive());
  ++context_.counters(peer_).connects;
  context_.receiver.on_connection_changed();
  if (worth_saying(hang_ups_ + 1)) {
    log_info(context_.self_name(), "linked to " + context_.name(peer_));
  } else {
    record_event(context_.self_name(), "info", "linked to " + context_.name(peer_));
  }
  socket_.await_readable();
  flush();
  context_.receiver.settle();
}

void OutgoingLink::wait_for(Wait wait, Duration delay) {
  wait_ = wait;
  due_ = SteadyClock::now() + delay;
  timer_.start_at(due_);
}

void OutgoingLink::on_timer() {
  if (state_ == State::Resting) return dial();
  const LinkPatience& patience = context_.patience;
  if (wait_ == Wait::Keepalive) {
    // Counted from now: the peer is not to blame if this node was late with the keepalive.
    wait_for(Wait::Answer, patience.silence - patience.keepalive());
    if (pending() == 0) queue_.push_keepalive();
    return flush();
  }
  // After a stall of this process the answer may be unread, or the peer may have stalled too.
  if (wait_ == Wait::Answer && SteadyClock::now() - due_ > patience.acknowledgement()) {
    return wait_for(Wait::Grace, patience.acknowledgement());
  }
  ++context_.counters(peer_).redials;
  retry((linked() ? "nothing was acknowledged for " : "no answer for ") +
            duration_text(patience.silence),
        true);
}

void OutgoingLink::refuse(const std::string& why) {
  if (worth_saying(++context_.statistics.refusals.hello)) {
    log_warning(context_.self_name(),
                "refused " + context_.name(peer_) + " at " + context_.address(peer_) + ": " + why);
  }
  retry(why);
}

/// Exponential back-off with full jitter above a floor, so that peers that lost the same node do
/// not redial in step. There is none after a timeout, nor before the peer's next address.
void OutgoingLink::retry(const std::string& why, bool timed_out) {
  const std::size_t addresses_count = lookup_.addresses().size();
  const Duration rest_max = state_ <= State::Connecting ? context_.patience.absent_rest_max()
                                                        : context_.patience.rest_max;
  if (state_ == State::Linked) {
    // The message in the middle of which the link broke is lost, and what was
    // queued behind it is old by the time there is a new one.
    queue_ = {};
    transit_ = {};
    context_.receiver.on_connection_changed();
    // Who answers and hangs up again and again is not dialled any faster for it.
    const bool has_lasted = SteadyClock::now() - linked_at_ > context_.patience.rest_max;
    if (has_lasted) attempts_ = hang_ups_ = 0;
    log_lost(why);
  } else {
    if (worth_saying(attempts_ + 1)) {
      log_debug(context_.self_name(), "cannot link to " + context_.name(peer_) + ": " + why);
    }
    if (++address_ >= addresses_count) address_ = 0;
    if (++addresses_tried_ >= addresses_count) addresses_tried_ = 0;
  }
  ++context_.counters(peer_).connect_failures;
  context_.counters(peer_).is_stopped = false;
  socket_.close();
  stream_ = {};
  blocked_ = false;
  context_.counters(peer_).queue_bytes = pending();
  state_ = State::Resting;
  if (timed_out || addresses_tried_ > 0) return timer_.start_after({});
  const Duration least = context_.patience.rest_min;
  const Duration most =
      std::min(least * (std::int64_t{1} << std::min(attempts_++, 10u)), std::max(least, rest_max));
  timer_.start_after(Duration{jitter_.between(least.count() / 2, most.count())});
}

void OutgoingLink::log_lost(const std::string& why) {
  const std::string& self = context_.self_name();
  const std::string& peer = context_.name(peer_);
  const std::string message = "lost the link to " + peer + ": " + why;
  if (worth_saying(++hang_ups_)) {
    log_info(self, message);
  } else {
    record_event(self, "info", message);
  }
  if (hang_ups_ != hang_ups_until_said) return;
  log_warning(self, peer +
                        " closes the connection after every handshake. It does this if it has seen "
                        "a newer incarnation of " +
                        self + ": if another process is running under this name, stop it, " +
                        "then restart this one");
}

}  // namespace parley
