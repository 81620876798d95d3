// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/tune/timed_node.h"

#include <algorithm>
#include <utility>

#include "core/kernel/kernel_notes.h"

namespace parley::tune {
namespace {

constexpr std::size_t link_framing_size = 8;
/// A receiver begins to work before a long burst has arrived.
constexpr std::size_t packet_size_max = 16'384;

void move_outputs(NodeOutput& from, NodeOutput& to) {
  std::ranges::move(from.sends, std::back_inserter(to.sends));
  std::ranges::move(from.replies, std::back_inserter(to.replies));
  std::ranges::move(from.outputs, std::back_inserter(to.outputs));
  from.clear();
}

std::size_t appended_bytes(const NodeOutput& output) {
  std::size_t bytes = 0;
  for (const StoreChange& change : output.persists) {
    const auto* append = std::get_if<Append>(&change.persist.change);
    if (append != nullptr) bytes += append->record.size();
  }
  return bytes;
}

bool has_durable_store(const Tables& tables) {
  return std::ranges::any_of(tables.instances, [&](const InstanceRoute& route) {
    const StoreFactory* store = tables.catalogue->store(route.store.name);
    return store != nullptr && store->durable();
  });
}

/// The size before compression, if the frame is a compressed bundle (core/kernel/bundle.h).
std::optional<std::size_t> compressed_size(const FrameView& frame) {
  if (frame.type != type_bundle) return std::nullopt;
  Reader in{frame.record};
  if ((in.u8() & 1) == 0) return std::nullopt;
  return in.varint();
}

}  // namespace

TimedNode::TimedNode(Surroundings& around, PrincipalId self, const Keys& keys)
    : around_(around),
      self_(self),
      keys_(keys),
      compresses_(std::ranges::any_of(around.tables.deployment.dissemination,
                                      &DisseminationRule::compress)),
      syncs_(has_durable_store(around.tables)),
      prng_(self.value + 1),
      node_(around.tables, self, keys_, *this) {}

void TimedNode::boot() {
  post([this] { step(Boot{.background_writes = syncs_}); });
}

void TimedNode::request(InstanceId instance, RequestId request, PortId port, SharedBytes value) {
  post([=, this, value = std::move(value)] { step(Request{instance, request, port, value}); });
}

void TimedNode::serve_client() {
  post([this] { spent_ += 2 * Duration{around_.host.wake}; });
}

void TimedNode::post(Hardware::Action input) {
  inbox_.push_back(std::move(input));
  wake();
}

void TimedNode::wake() {
  if (std::exchange(awake_, true)) return;
  around_.hardware.compute(
      self_, true, [this] { return run_loop(); }, [this] { finish_loop(); });
}

Duration TimedNode::run_loop() {
  spent_ = {};
  for (const Hardware::Action& input : std::exchange(inbox_, {})) input();
  for (std::size_t left = settling_.size(); left > 0 && !settling_.empty(); --left) {
    const TimerKey key = settling_.front();
    settling_.erase(settling_.begin());
    step(NodeTimerFired{key});
  }
  PrincipalSet peers;
  for (const NodeOutput::Outgoing& send : ready_.sends) {
    const std::int64_t write = peers.insert(send.to) ? around_.host.wake : 0;
    spent_ += Duration{write + for_bytes(around_.host.socket_kib, frame_size(send.frame))};
  }
  if (next_writes_ && !is_syncing_) spent_ += Duration{around_.host.wake};
  return spent_;
}

bool TimedNode::is_running(const Timer& timer) const {
  const auto found = timers_.find(timer.key);
  return found != timers_.end() && found->second == timer.setting;
}

void TimedNode::fire_after(Duration delay, const Timer& timer) {
  around_.hardware.after(delay, [this, timer] {
    if (!is_running(timer)) return;
    post([this, timer] {
      if (!is_running(timer)) return;
      const Duration more = retransmit_timers_.postpone(timer.key, around_.hardware.now());
      if (more > Duration{}) return fire_after(more, timer);
      timers_.erase(timer.key);
      step(NodeTimerFired{timer.key});
    });
  });
}

void TimedNode::finish_loop() {
  for (const Timer& timer : std::exchange(started_, {})) {
    if (is_running(timer)) fire_after(timer.length, timer);
  }
  if (next_writes_ && !is_syncing_) {
    is_syncing_ = true;
    next_writes_ = false;
    sync_blocks_ = std::exchange(next_blocks_, false);
    move_outputs(next_, syncing_);
    commit(std::exchange(next_bytes_, 0));
  }
  release(ready_);
  awake_ = false;
  if (!inbox_.empty() || !settling_.empty()) wake();
}

void TimedNode::commit(std::size_t bytes) {
  const auto synced = [this, reports = std::exchange(next_reports_, {})] {
    post([this, reports] {
      spent_ += Duration{around_.host.wake};
      is_syncing_ = sync_blocks_ = false;
      move_outputs(syncing_, ready_);
      for (const InstanceId instance : reports) {
        step(NodeTimerFired{{instance, TimerKey::Owner::Machine, timer_durable.value}});
      }
    });
  };
  const Duration write{around_.host.write + for_bytes(around_.host.write_kib, bytes)};
  around_.hardware.compute(
      self_, false, [write] { return write; },
      [this, synced] { around_.hardware.sync(self_, synced); });
}

void TimedNode::release(NodeOutput& output) {
  std::map<PrincipalId, std::pair<Packet, std::size_t>> packets;
  for (const NodeOutput::Outgoing& send : output.sends) {
    Link& link = links_[send.to];
    if (link.transit.is_needless(send.frame)) continue;
    link.transit.add(send.frame, ++link.frames);
    auto& [packet, size] = packets[send.to];
    append_frame(packet.emplace_back(std::make_shared<Received>())->bytes, send.frame);
    size += link_framing_size + frame_size(send.frame);
    if (size >= packet_size_max)
      transmit(send.to, std::exchange(packet, {}), std::exchange(size, 0));
  }
  for (auto& [to, rest] : packets) {
    if (rest.second > 0) transmit(to, std::move(rest.first), rest.second);
  }
  around_.released(self_, output);
  output.clear();
}

void TimedNode::transmit(PrincipalId to, Packet packet, std::size_t size) {
  TimedNode* peer = around_.nodes[to.value].get();
  Link* const link = &links_[to];
  const auto arrive = [peer, link, end = link->frames, from = self_, packet = std::move(packet)] {
    link->transit.advance(end);
    peer->post([peer, from, packet] { peer->on_packet(from, packet); });
  };
  around_.hardware.transmit(self_, to, size, arrive);
}

void TimedNode::on_packet(PrincipalId from, const Packet& packet) {
  spent_ += Duration{around_.host.wake};
  for (const std::shared_ptr<Received>& frame : packet) {
    spent_ += Duration{for_bytes(around_.host.socket_kib, frame->bytes.size())};
    const auto inspected = node_.inspect(from, frame->bytes);
    if (const auto* job = std::get_if<CheckJob>(&inspected)) frame->job = *job;
    checking_[from].push_back(frame);
    if (!frame->job || !frame->job->costly) {
      spent_ += check(*frame);
      frame->checked = true;
      continue;
    }
    around_.hardware.compute(
        self_, false, [this, frame] { return Duration{around_.host.wake} + check(*frame); },
        [this, frame, from] {
          frame->checked = true;
          post([this, from] {
            spent_ += Duration{around_.host.wake};
            hand_on(from);
          });
        });
  }
  hand_on(from);
}

Duration TimedNode::check(Received& frame) {
  if (!frame.job) return {};
  const Duration began = read_clock();
  if (!frame.job->run(scratch_)) frame.job.reset();
  frame.check_took = read_clock() - began;
  return around_.host.in_node(std::exchange(around_.cryptography, {}));
}

void TimedNode::hand_on(PrincipalId from) {
  auto& waiting = checking_[from];
  for (; !waiting.empty() && waiting.front()->checked; waiting.pop_front()) {
    const Received& frame = *waiting.front();
    if (!frame.job) continue;
    if (const auto size = compressed_size(frame.job->frame)) {
      // Once to check the frame, and once to deliver it.
      spent_ += 2 * Duration{around_.host.expand + for_bytes(around_.host.expand_kib, *size)};
    }
    step(Arrived{from, frame.job->frame}, frame.check_took);
  }
}

void TimedNode::step(const NodeInput& input, Duration took_before) {
  ++around_.steps;
  const Duration began = read_clock();
  node_.step(input, output_);
  const Duration took = read_clock() - began + took_before;
  const WorkAmounts work = work_of(input);
  if (around_.clock) around_.samples.push_back({work, took});
  spent_ +=
      around_.host.in_node(around_.protocol.of(work) + std::exchange(around_.cryptography, {}));
  for (std::size_t i = 0; compresses_ && i < output_.sends.size(); ++i) {
    scratch_.clear();
    append_frame(scratch_, output_.sends[i].frame);
    const Result<FrameView> frame = decode_frame(scratch_, limits::principals_count_max);
    if (!frame || frame->type != type_bundle) continue;
    const std::size_t size = compressed_size(*frame).value_or(frame->record.size());
    spent_ += Duration{around_.host.compress + for_bytes(around_.host.compress_kib, size)};
  }
  change_timers();
  if (syncs_) next_bytes_ += appended_bytes(output_);
  next_writes_ = next_writes_ || (syncs_ && !output_.persists.empty());
  next_blocks_ = next_blocks_ || (syncs_ && output_.blocks());
  for (const StoreChange& change : output_.persists) {
    if (change.persist.mode == WriteMode::Reported) next_reports_.push_back(change.instance);
  }
  move_outputs(output_, next_blocks_ ? next_ : sync_blocks_ ? syncing_ : ready_);
}

WorkAmounts TimedNode::work_of(const NodeInput& input) const {
  std::size_t frames = output_.sends.size();
  std::size_t statements = 0;
  std::size_t firings = 0;
  std::size_t calls = output_.replies.size() + output_.decides.size();
  std::size_t bytes = 0;
  if (const auto* arrived = std::get_if<Arrived>(&input)) {
    ++frames;
    if (arrived->frame.type.value < type_abridged.value) ++statements;
    bytes += arrived->frame.body.size() + arrived->frame.evidence.size();
  } else if (const auto* request = std::get_if<Request>(&input)) {
    ++calls;
    bytes += request->value.size();
  }
  std::size_t unpacked_bytes = 0;
  for (const NodeOutput::Noted& noted : output_.notes) {
    if (noted.note.declaration == &kernel_notes::unpacked) {
      ++statements;
      unpacked_bytes += noted.note.detail.size();
    } else if (noted.instance != InstanceId{} && !is_mechanism_instance(noted.instance)) {
      ++firings;
    }
  }
  bytes = std::max(bytes, unpacked_bytes);
  bytes += appended_bytes(output_);
  const auto amount = [](std::size_t count) { return static_cast<double>(count); };
  return {
      1, amount(frames), amount(statements), amount(firings), amount(calls), amount(bytes) / 1'024};
}

void TimedNode::change_timers() {
  retransmit_timers_.on_step(output_, around_.hardware.now());
  for (const NodeOutput::TimerChange& change : output_.timers) {
    std::erase(settling_, change.key);
    timers_.erase(change.key);
    if (!change.set) continue;
    if (change.max == Duration{}) {
      settling_.push_back(change.key);
    } else {
      timers_[change.key] = ++timer_settings_;
      started_.push_back({change.key, timer_settings_,
                          Duration{prng_.between(change.min.count(), change.max.count())}});
    }
  }
}

}  // namespace parley::tune
