// SPDX-License-Identifier: Apache-2.0
//
// A protocol whose agents are timed: where the time of a token goes. For one thread.
#pragma once

#include <algorithm>
#include <chrono>

#include "core/api/agent.h"

namespace parley::bench {

/// Encoding and decoding included.
struct ProtocolTimes {
  double aggregation = 0;  ///< Seconds: what members contribute, its fold, and what is made of it.
  double dissemination = 0;  ///< What is announced and learnt.
  double inputs = 0;         ///< What the components are told: no part of a token.
  double contributions = 0;  ///< One for each token and protocol.
};

/// Adds the time that it lives.
class Timing {
 public:
  explicit Timing(double& seconds) : seconds_(seconds), begun_(Clock::now()) {}
  ~Timing() { seconds_ += std::chrono::duration<double>(Clock::now() - begun_).count() - own(); }
  Timing(const Timing&) = delete;

 private:
  using Clock = std::chrono::steady_clock;
  /// What it measures where nothing happens.
  static double own() {
    static const double least = [] {
      Clock::duration shortest = Clock::duration::max();
      for (int i = 0; i < 1'000; ++i) {
        const auto now = Clock::now();
        shortest = std::min(shortest, Clock::now() - now);
      }
      return std::chrono::duration<double>(shortest).count();
    }();
    return least;
  }

  double& seconds_;
  Clock::time_point begun_;
};

class TimedAgent final : public Agent {
 public:
  TimedAgent(std::unique_ptr<Agent> agent, ProtocolTimes& times)
      : agent_(std::move(agent)), times_(times) {}

  void contribute(bool full, Writer& out) override {
    ++times_.contributions;
    const Timing timing{times_.aggregation};
    agent_->contribute(full, out);
  }
  bool take(const Round& round, Reader& aggregate, Application& application) override {
    const Timing timing{times_.aggregation};
    return agent_->take(round, aggregate, application);
  }
  void announce(Writer& out) override {
    const Timing timing{times_.dissemination};
    agent_->announce(out);
  }
  void learn(Version version, Reader& announcement, Application& application) override {
    const Timing timing{times_.dissemination};
    agent_->learn(version, announcement, application);
  }
  bool input(std::uint16_t method, ByteView arguments, Application& application) override {
    const Timing timing{times_.inputs};
    return agent_->input(method, arguments, application);
  }
  void input_each(std::uint16_t method, const IntegerSet& set, Application& application) override {
    const Timing timing{times_.inputs};
    agent_->input_each(method, set, application);
  }

  void configure(const Surroundings& surroundings, Application& application) override {
    agent_->configure(surroundings, application);
  }
  void start(Application& application) override { agent_->start(application); }
  void tick(Application& application) override { agent_->tick(application); }
  bool caught_up() const override { return agent_->caught_up(); }
  void restore(Reader& announcement) override { agent_->restore(announcement); }
  void cut_sets(std::uint32_t ranges_max) override { agent_->cut_sets(ranges_max); }
  bool changed() const override { return agent_->changed(); }
  void keep(Writer& out) const override { agent_->keep(out); }
  void recover(Reader& kept) override { agent_->recover(kept); }
  void encode(StateWriter& out) const override { agent_->encode(out); }
  std::unique_ptr<Agent> clone() const override {
    return std::make_unique<TimedAgent>(agent_->clone(), times_);
  }

 private:
  std::unique_ptr<Agent> agent_;
  ProtocolTimes& times_;
};

class TimedProtocol final : public Protocol {
 public:
  /// `times` outlives it.
  TimedProtocol(std::shared_ptr<const Protocol> protocol, ProtocolTimes& times)
      : protocol_(std::move(protocol)), times_(times) {}

  void fold(Reader& left, Reader& right, Writer& out) const override {
    const Timing timing{times_.aggregation};
    protocol_->fold(left, right, out);
  }
  std::unique_ptr<Agent> create(EntityKind kind) const override {
    return std::make_unique<TimedAgent>(protocol_->create(kind), times_);
  }
  const char* name() const override { return protocol_->name(); }
  std::span<const ProtocolMethod> callbacks() const override { return protocol_->callbacks(); }
  std::span<const ProtocolMethod> upcalls() const override { return protocol_->upcalls(); }
  bool folds_repeatedly() const override { return protocol_->folds_repeatedly(); }
  std::uint64_t fingerprint() const override { return protocol_->fingerprint(); }

 private:
  std::shared_ptr<const Protocol> protocol_;
  ProtocolTimes& times_;
};

}  // namespace parley::bench
