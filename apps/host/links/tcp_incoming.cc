// SPDX-License-Identifier: Apache-2.0
#include "apps/host/links/tcp_incoming.h"

#include <utility>

#include "apps/host/links/cluster_probe.h"
#include "apps/host/links/legacy_link.h"
#include "apps/host/os/entropy.h"
#include "apps/host/os/log.h"
#include "apps/host/os/socket.h"

namespace parley {
namespace {

constexpr int reads_per_wakeup_max = 4;
/// This much of an unfinished message counts as progress. If any byte did, keepalives would sustain
/// a stream that has lost bytes or has a damaged length, and that therefore delivers nothing.
constexpr std::size_t progress_bytes_min = std::size_t{8} << 10;
static_assert(link_read_size / 2 >= LinkStream::room_min);

}  // namespace

IncomingLink::IncomingLink(LinkContext& context, int fd, std::string address,
                           std::function<void(PrincipalId, std::uint64_t)> greeted,
                           std::function<void()> close)
    : context_(context),
      address_(std::move(address)),
      parser_(hello_size_max),
      greeted_(std::move(greeted)),
      close_(std::move(close)),
      socket_(
          context.loop, fd, [this] { on_readable(); }, [] {}),
      stream_(fd),
      timer_(context.loop, [this] { on_timer(); }) {
  socket_.await_readable();
  timer_.start_after(context_.patience.greeting);
}

bool IncomingLink::delivers() const {
  return paused_ || SteadyClock::now() - progressed_at_ < context_.patience.silence;
}

void IncomingLink::resume() {
  if (!paused_) return;
  paused_ = false;
  progressed_at_ = SteadyClock::now();
  // From a task of its own: the caller is in the middle of another link's frames.
  socket_.await_readable();
}

bool IncomingLink::lacks_tls() const {
  return from_ && stream_.tls() == nullptr && context_.tls.required_from(*from_);
}

void IncomingLink::on_readable() {
  if (!started_) {
    std::uint8_t first_byte = 0;
    const std::ptrdiff_t size = peek_byte(socket_.fd(), first_byte);
    if (size == -1) return socket_.await_readable();
    if (size <= 0 || !detect_tls(first_byte)) return finish();
    started_ = true;
  }
  if (from_) parser_.limit(context_.deployment.limits.frame_bytes);  // A reload may change it.
  for (int reads = 0; reads < reads_per_wakeup_max; ++reads) {
    const std::ptrdiff_t size = stream_.read(parser_.room());
    if (size == -1) break;
    if (size <= 0) {
      context_.receiver.settle();
      return on_closed();
    }
    parser_.received(static_cast<std::size_t>(size));
    arrived_ += static_cast<std::size_t>(size);
    if (!take_messages()) {
      context_.receiver.settle();
      return finish();
    }
    if (stream_.drained()) break;
  }
  context_.receiver.settle();
  if (!from_) return socket_.await_readable();
  if (completed_ || arrived_ >= progress_bytes_min) {
    completed_ = false;
    arrived_ = 0;
    progressed_at_ = SteadyClock::now();
    if (!acknowledge(progressed_at_)) return finish();
  }
  if (!context_.receiver.congested(*from_)) return socket_.await_readable();
  paused_ = true;
  timer_.start_at(acknowledged_at_ + context_.patience.acknowledgement());
}

/// A link without TLS begins with the length of a hello, whose first byte is never that of TLS.
bool IncomingLink::detect_tls(std::uint8_t first_byte) {
  if (first_byte != tls_handshake_record) return true;
  if (const TlsIdentity* identity = context_.tls.identity()) {
    return stream_.start_tls(*identity, TlsChannel::End::Server);
  }
  context_.greeter.note_doubtful_call();
  context_.refuse_tls(address_, {TlsFailure::Kind::Protocol,
                                 "it uses TLS, but this node's deployment file has no tls link"});
  return false;
}

bool IncomingLink::check_tls(PrincipalId claimed) {
  TlsFailure failure;
  if (const TlsChannel* tls = stream_.tls()) {
    failure = {TlsFailure::Kind::Certificate, context_.tls.name_mismatch(*tls, claimed)};
  } else if (context_.tls.required_from(claimed)) {
    failure = {TlsFailure::Kind::Protocol, "it connected without TLS, but the link's kind is tls"};
  }
  if (failure.message.empty()) return true;
  context_.refuse_tls(address_ + ", which claims to be " + context_.name(claimed), failure);
  return false;
}

bool IncomingLink::take_messages() {
  ByteView message;
  for (;;) {
    switch (parser_.next(message)) {
      case LinkParser::Next::Incomplete:
        return true;
      case LinkParser::Next::TooLong:
        // The first bytes of a stranger are rarely a length.
        if (!from_) return refuse("hello: not a Parley link");
        return refuse(context_.statistics.refusals.too_long, "a frame over the maximum length");
      case LinkParser::Next::Legacy:
        if (nonce_ == 0) {
          if (!take_legacy(message)) return false;
          break;
        }
        [[fallthrough]];
      case LinkParser::Next::Corrupt:
        return refuse(context_.statistics.refusals.corrupt, "a checksum mismatch");
      case LinkParser::Next::Message:
        if (!take(message)) return false;
        completed_ = true;
    }
  }
}

bool IncomingLink::take(ByteView message) {
  if (!from_) return take_hello(message);
  if (outlived()) {
    return refuse(context_.statistics.refusals.outlived, "frames from before its restart");
  }
  if (message.empty()) return true;  // A keepalive.
  LinkCounters& counters = context_.counters(*from_);
  ++counters.received_frames;
  counters.received_bytes += link_header_size + message.size();
  context_.receiver.on_frame(*from_, message);
  return true;
}

bool IncomingLink::take_legacy(ByteView message) {
  const std::optional<Hello> hello = decode_legacy_hello(message);
  if (!hello) return true;  // Meant for a 0.1.0 node; the real hello follows.
  if (!context_.greeter.knows(*hello)) return refuse("hello: it belongs to another deployment");
  context_.refuse_legacy(hello->principal, address_);
  Bytes notice;
  append_legacy_notice(notice);
  stream_.write_whole(notice);
  return false;
}

bool IncomingLink::take_hello(ByteView message) {
  if (is_cluster_probe(message)) {
    stream_.write_whole(
        answer_cluster_probe(message, context_.deployment, context_.greeter.hint()));
    return false;
  }
  if (founding::is_question(message) && !context_.directory.empty()) {
    stream_.write_whole(answer_founding_question(
        message, {context_.deployment, context_.self, context_.greeter, context_.directory, true}));
    return false;
  }
  const Result<SealedHello> sealed = context_.greeter.read(message);
  if (!sealed) return refuse(sealed.error().message);
  const Hello& hello = sealed->hello;
  if (!check_tls(hello.principal)) return false;
  if (nonce_ == 0) return answer(hello);
  if (!context_.greeter.proves(*sealed, HelloKind::Confirms, nonce_)) {
    context_.refuse_evidence(hello.principal, address_);
    return false;
  }
  if (context_.lives[hello.principal.value].previous == hello.incarnation) {
    return refuse(context_.statistics.refusals.outlived, "a hello from before a restart");
  }
  from_ = hello.principal;
  incarnation_ = hello.incarnation;
  progressed_at_ = acknowledged_at_ = SteadyClock::now();
  timer_.start_after(context_.patience.frame);
  parser_.limit(context_.deployment.limits.frame_bytes);
  greeted_(*from_, incarnation_);
  context_.receiver.on_connection_changed();
  return context_.met(*from_, incarnation_, hello.extensions);
}

/// Until the other end has answered in its turn it is a stranger.
bool IncomingLink::answer(const Hello& hello) {
  if (hello.kind != HelloKind::Dials)
    return refuse("hello: expected the first message of a handshake");
  if (hello.principal == context_.self) return refuse("hello: it claims to be this node");
  if (hello.wanted != context_.self)
    return refuse("hello: it expected another node at this address");
  nonce_ = random_number();
  return stream_.write_whole(link_message(
      context_.greeter.hello(HelloKind::Answers, hello.principal, nonce_, hello.nonce)));
}

/// Whether the peer has restarted since, so that this link is of an earlier life:
/// what still comes may acknowledge what the peer has forgotten.
bool IncomingLink::outlived() const {
  return context_.lives[from_->value].current != incarnation_;
}

bool IncomingLink::refuse(const std::string& why) {
  return refuse(context_.statistics.refusals.hello, why);
}
bool IncomingLink::refuse(std::uint64_t& counter, const std::string& why) {
  if (worth_saying(++counter)) {
    const std::string who = from_ ? context_.name(*from_) : address_;
    log_warning(context_.self_name(), "refused a connection from " + who + ": " + why + " (" +
                                          std::to_string(counter) + " so far)");
  }
  return false;
}

bool IncomingLink::acknowledge(SteadyClock::time_point now) {
  if (now - acknowledged_at_ < context_.patience.acknowledgement()) return true;
  acknowledged_at_ = now;
  return stream_.write(ByteView{&link_acknowledgement, 1}) >= -1;
}

/// The timer is not moved when frames arrive, so that it costs nothing on a busy link.
void IncomingLink::on_timer() {
  LinkRefusals& refusals = context_.statistics.refusals;
  if (!from_) {
    refuse(refusals.silent, "the handshake timed out");
    return finish();
  }
  const SteadyClock::time_point now = SteadyClock::now();
  if (paused_) {
    // The dialler must not take backpressure for a dead link.
    if (!acknowledge(now)) return finish();
    return timer_.start_at(acknowledged_at_ + context_.patience.acknowledgement());
  }
  const SteadyClock::time_point deadline = progressed_at_ + context_.patience.frame;
  if (now < deadline) return timer_.start_at(deadline);
  if (parser_.partial()) refuse(refusals.unfinished, "an incomplete frame");
  finish();
}

void IncomingLink::on_closed() {
  const TlsChannel* tls = stream_.tls();
  if (tls != nullptr && tls->failure().kind != TlsFailure::Kind::None) {
    if (!from_) context_.greeter.note_doubtful_call();
    context_.refuse_tls(from_ ? context_.name(*from_) : address_, tls->failure());
  }
  finish();
}

void IncomingLink::finish() {
  const auto close = std::move(close_);
  close();
}

}  // namespace parley
