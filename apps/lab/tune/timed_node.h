// SPDX-License-Identifier: Apache-2.0
//
// A kernel node on modelled hardware. It follows the production driver (apps/host/node/driver.h):
// one event loop takes all inputs that have arrived, workers check signatures, writes share a sync,
// and a node's frames for one peer share a packet. Nothing is lost and no node fails.
#pragma once

#include <deque>

#include "apps/control/links/frames_in_transit.h"
#include "apps/control/links/retransmit_timers.h"
#include "apps/lab/tune/costs.h"
#include "apps/lab/tune/hardware.h"
#include "core/base/prng.h"
#include "core/base/recent_digests.h"
#include "core/kernel/node.h"
#include "core/kernel/signature_cache.h"

namespace parley::tune {

class TimedNode;

/// What the nodes of one run share.
struct Surroundings {
  const Tables& tables;
  Hardware& hardware;
  const HostCosts& host;
  const ProtocolCosts& protocol;
  Duration& cryptography;  ///< What the metered mechanisms have charged since it was last reset.
  std::vector<std::unique_ptr<TimedNode>> nodes{};
  /// Takes the replies and outputs of a node once they are durable.
  std::function<void(PrincipalId node, const NodeOutput& output)> released{};
  /// If set, each step is timed with it and recorded in `samples`.
  std::function<Duration()> clock{};
  std::vector<StepSample> samples{};
  std::uint64_t steps = 0;
};

class TimedNode final : Chooser {
 public:
  /// `around` and `keys` outlive it.
  TimedNode(Surroundings& around, PrincipalId self, const Keys& keys);

  void boot();
  void request(InstanceId instance, RequestId request, PortId port, SharedBytes value);
  /// Charges the reading of a request from a socket, and the writing of its reply.
  void serve_client();
  Component* component(InstanceId instance) const { return node_.component(instance); }

 private:
  /// Adds the signature cache that a host has.
  class CachingKeys final : public Keys {
   public:
    explicit CachingKeys(const Keys& keys) : keys_(keys) {}
    const KeyRing& ring(std::uint8_t mechanism) const override { return keys_.ring(mechanism); }
    SignatureCache* signature_cache() const override { return &cache_; }

   private:
    struct Cache final : SignatureCache {
      bool contains(const Digest& signature) const override { return known.contains(signature); }
      void insert(const Digest& signature) override { known.insert(signature); }
      RecentDigests known{4'096};
    };
    const Keys& keys_;
    mutable Cache cache_;
  };
  struct Received {
    Bytes bytes;
    std::optional<CheckJob> job{};  ///< None if the frame was refused.
    bool checked = false;
    Duration check_took{};  ///< By Surroundings::clock.
  };
  struct Timer {
    TimerKey key;
    std::uint64_t setting;
    Duration length;
  };
  struct Link {
    FramesInTransit transit{};
    std::uint64_t frames = 0;  ///< How many it has taken, which is the position of the last one.
  };
  using Packet = std::vector<std::shared_ptr<Received>>;

  std::uint64_t choose(InstanceId /*instance*/, std::uint64_t bound) override {
    return prng_.below(bound);
  }

  void post(Hardware::Action input);
  void wake();
  Duration run_loop();
  void finish_loop();

  void on_packet(PrincipalId from, const Packet& packet);
  Duration check(Received& frame);
  void hand_on(PrincipalId from);
  void step(const NodeInput& input, Duration took_before = {});
  WorkAmounts work_of(const NodeInput& input) const;
  void change_timers();
  bool is_running(const Timer& timer) const;
  void fire_after(Duration delay, const Timer& timer);
  void commit(std::size_t bytes);
  void release(NodeOutput& output);
  void transmit(PrincipalId to, Packet packet, std::size_t size);
  Duration read_clock() const { return around_.clock ? around_.clock() : Duration{}; }

  Surroundings& around_;
  PrincipalId self_;
  CachingKeys keys_;
  bool compresses_;
  bool syncs_;
  Prng prng_;
  Node node_;

  std::vector<Hardware::Action> inbox_;
  bool awake_ = false;
  Duration spent_{};  ///< In the current turn of the loop.
  std::map<PrincipalId, std::deque<std::shared_ptr<Received>>> checking_;
  std::map<TimerKey, std::uint64_t> timers_;  ///< The number of the setting that is in force.
  std::uint64_t timer_settings_ = 0;
  std::vector<Timer> started_;      ///< In this turn. They count from its end.
  std::vector<TimerKey> settling_;  ///< Timers of no time.
  RetransmitTimers retransmit_timers_;
  std::map<PrincipalId, Link> links_;

  NodeOutput output_;
  NodeOutput ready_;    ///< Leaves at the end of this turn.
  NodeOutput syncing_;  ///< Waits for the sync in progress.
  NodeOutput next_;     ///< Waits for the sync after it.
  bool is_syncing_ = false;
  bool sync_blocks_ = false;
  bool next_writes_ = false;
  bool next_blocks_ = false;
  std::vector<InstanceId> next_reports_;  ///< One for each write that is WriteMode::Reported.
  std::size_t next_bytes_ = 0;
  Bytes scratch_;
};

}  // namespace parley::tune
