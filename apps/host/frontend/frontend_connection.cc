// SPDX-License-Identifier: Apache-2.0
#include "apps/host/frontend/frontend_connection.h"

#include <array>

namespace parley {
namespace {

constexpr std::size_t frontend_read_size = std::size_t{64} << 10;
constexpr Duration handshake_time_max = 10s;
/// For each of the last two stages.
constexpr Duration closing_time_max = 2s;

/// Small requests and replies need no accounting, so they never wait.
std::size_t beyond_idle_buffer(std::size_t bytes) {
  return bytes - std::min(bytes, idle_buffer_bytes_max);
}

}  // namespace

FrontendConnection::FrontendConnection(Parts parts, int fd, std::string peer,
                                       std::shared_ptr<PortEntrance> port)
    : parts_(std::move(parts)),
      peer_(std::move(peer)),
      visit_(std::move(port)),
      tls_(visit_.begin_tls()),
      requests_(parts_.resources.buffers().requests(), *this),
      replies_(parts_.resources.buffers().replies(), *this),
      socket_(parts_.resources.socket_threads().open(
          fd, {[this] { on_readable(); }, [this] { on_writable(); }})),
      timer_(parts_.loop, [this] { finish(); }) {}

void FrontendConnection::start() {
  if (tls_ == nullptr) return open();
  timer_.start_after(handshake_time_max);
  resume();
}

/// The frontend hears of a client only after its certificate has been verified.
void FrontendConnection::open() {
  timer_.cancel();
  stage_ = Stage::Open;
  id_ = parts_.runner.open(*this);
}

void FrontendConnection::send(ByteView bytes) {
  output_ += text_of(bytes);
}

std::size_t FrontendConnection::unsent() const {
  return output_.size() + (socket_ == nullptr ? 0 : socket_->unsent_bytes());
}

void FrontendConnection::close() {
  stage_ = Stage::Flushing;
  requests_.cancel();
  requests_.set(0);
  timer_.start_after(closing_time_max);
  socket_->await_writable();
}

void FrontendConnection::on_readable() {
  std::array<std::uint8_t, frontend_read_size> room;
  const std::ptrdiff_t size = socket_->read(std::span{room}.first(read_size_));
  if (size < -1 || (size == 0 && (stage_ == Stage::Handshake || stage_ == Stage::Draining)))
    return finish();
  if (size == 0 && stage_ == Stage::Open) return parts_.runner.on_input_ended(id_);
  if (size > 0 && stage_ <= Stage::Open)
    receive(ByteView{room}.first(static_cast<std::size_t>(size)));
  resume();
}

void FrontendConnection::on_writable() {
  replies_.touch();
  // A client that still reads its last replies gets the time for them.
  if (stage_ == Stage::Flushing) timer_.start_after(closing_time_max);
  resume();
}

void FrontendConnection::receive(ByteView bytes) {
  requests_.touch();
  if (tls_ == nullptr) return parts_.runner.receive(id_, bytes);
  std::string decrypted;
  const bool goes_on = tls_->receive(bytes, decrypted);
  if (stage_ == Stage::Handshake && tls_->established()) open();
  if (stage_ == Stage::Open) {
    parts_.runner.receive(id_, view_of(decrypted));
    if (!goes_on) parts_.runner.on_input_ended(id_);
  } else if (stage_ == Stage::Handshake && !goes_on) {
    close();  // The alert tells the client why.
  }
}

/// False: the connection has failed.
bool FrontendConnection::flush() {
  std::string* waiting = &output_;
  if (tls_ != nullptr) {
    // OpenSSL keeps a buffer as large as the longest text that it was given.
    for (std::size_t at = 0; at < output_.size(); at += tls_record_size_max)
      tls_->send(std::string_view{output_}.substr(at, tls_record_size_max));
    clear_and_free(output_);
    if (stage_ == Stage::Flushing && tls_->established()) tls_->close();
    waiting = &tls_->output();
  }
  if (!waiting->empty()) socket_->send(*waiting, false);
  return socket_->flush() != ClientSocket::Flow::Failed;
}

void FrontendConnection::resume() {
  if (stage_ == Stage::Closed) return;
  awaits_drain_ = awaits_drain_ || parts_.runner.awaits_drain(id_);
  if (stage_ != Stage::Draining && !flush()) return finish();
  replies_.set(beyond_idle_buffer(unsent() + parts_.runner.buffered_bytes(id_)));
  awaits_drain_ = awaits_drain_ || socket_->is_full();
  if (unsent() > 0 && (awaits_drain_ || stage_ == Stage::Flushing)) {
    socket_->await_writable();
  } else if (stage_ == Stage::Flushing) {
    stage_ = Stage::Draining;
    socket_->end_sending();
    timer_.start_after(closing_time_max);
  } else if (stage_ == Stage::Open && std::exchange(awaits_drain_, false)) {
    parts_.runner.on_drained(id_);
  }
  await_requests();
}

void FrontendConnection::await_requests() {
  std::size_t assured = idle_buffer_bytes_max;
  if (stage_ == Stage::Flushing) return;
  if (stage_ == Stage::Open) {
    resp::ClientBuffers& buffers = parts_.resources.buffers();
    const std::size_t input = parts_.runner.input_bytes(id_);
    if (input > buffers.pipeline_max()) return overflow(resp::Overflow::Pipeline);
    const std::size_t held = beyond_idle_buffer(input + socket_->received_bytes());
    const bool wants_input = parts_.runner.wants_input(id_);
    // Space that was granted for the next read is kept.
    const bool reserves = wants_input && (held > 0 || buffers.requests().exceeded());
    const std::size_t needed = held + (reserves ? frontend_read_size : 0);
    requests_.set(std::clamp(requests_.bytes(), held, needed));
    if (!reserves) requests_.cancel();
    if (!wants_input || !requests_.acquire(needed)) return;
    if (reserves) assured = frontend_read_size;
  }
  read_size_ = parts_.resources.buffers().requests().contended() ? assured : frontend_read_size;
  socket_->await_readable({read_size_, assured});
}

void FrontendConnection::on_evicted(resp::BufferKind kind) {
  overflow(kind == resp::BufferKind::Requests ? resp::Overflow::Requests : resp::Overflow::Replies);
}

void FrontendConnection::overflow(resp::Overflow which) {
  parts_.resources.buffers().report(which, peer_);
  finish();
}

void FrontendConnection::finish() {
  const Stage stage = std::exchange(stage_, Stage::Closed);
  if (stage == Stage::Closed) return;
  if (stage == Stage::Open) parts_.runner.on_lost(id_);
  timer_.cancel();
  requests_.cancel();
  requests_.set(0);
  replies_.set(0);
  socket_.reset();
  visit_.end(tls_.get());
  parts_.on_gone(*this);
}

}  // namespace parley
