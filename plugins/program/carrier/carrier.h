// SPDX-License-Identifier: Apache-2.0
//
// One member of a multicast group. It stores and transmits the application's messages, while a
// hierarchy on the same node decides about their numbers: whom they are relayed to, which need
// repair, when they are released and, if it is ordered, in which order they are delivered.
// docs/protocols/multicast.md states the guarantees. Members may crash, but are not Byzantine.
#pragma once

#include <deque>
#include <string>

#include "core/api/machine.h"
#include "core/api/program.h"
#include "plugins/program/carrier/outbox.h"
#include "plugins/program/carrier/ports.h"
#include "plugins/program/carrier/relay.h"
#include "plugins/program/carrier/state_transfer.h"

namespace parley::carrier {

inline constexpr Duration tick_period = 50ms;

struct Options {
  PrincipalId self{};
  PrincipalSet members{};
  std::size_t window = 0;  ///< The cost of a sender's messages that are not cleaned up.
  TransferOptions transfer{};
};

class Carrier final : public Machine {
 public:
  explicit Carrier(Options options);

  void step(const Input& input, Effects& effects) override;
  void encode(StateWriter& out) const override;
  std::unique_ptr<Machine> clone() const override { return std::make_unique<Carrier>(*this); }

  /// The cost of all messages in memory.
  std::size_t held_bytes() const;

 private:
  enum class Standing : std::uint8_t { Joining, Member, Excluded };
  struct WaitingSend {
    RequestId request;
    SharedBytes content;
  };

  void on_start(const Start& start);
  void set_members(const Membership& membership);
  void on_timer(TimerId timer, Effects& effects);
  void flush(Effects& effects);
  void tick(Effects& effects);
  void set_timers(bool flushes, Effects& effects);

  // The application.
  void on_submit(const Submit& submit, Effects& effects);
  void on_send(RequestId request, ByteView content, Effects& effects);
  void start_sends(Effects& effects);
  void deliver_unordered(Effects& effects);

  // The hierarchy.
  bool on_hierarchy(In input, Reader& in, Effects& effects);
  bool on_ordering(In input, Reader& in, Effects& effects);
  void on_begin(bool is_ordered, Effects& effects);
  void on_member(bool counts, const IntegerSet& known, Effects& effects);
  void on_neighbours(const IntegerSet& addresses);
  void on_cleanup(const IntegerSet& numbers);
  void on_generation(std::uint64_t generation, Effects& effects);
  void record_generation(Effects& effects);
  void report_done(Effects& effects);

  // Other carriers.
  bool on_deliver(const Deliver& deliver, Effects& effects);
  void on_payloads(PrincipalId from, Payloads payloads);
  void on_batches(PrincipalId from, const Batches& batches);
  void on_state_part(PrincipalId from, const StatePart& part, Effects& effects);
  void accept(PrincipalId sender);
  void catch_up(Effects& effects);
  bool has_known_senders(const IntegerSet& numbers) const;

  Options options_;
  /// Also former members, whose messages outlast them, and those that are about to join.
  PrincipalSet senders_ = options_.members;
  Streams streams_{};
  Outbox outbox_{};
  Relay relay_{};
  BatchLog log_{};
  Donor donor_;
  Fetcher fetcher_;

  Standing standing_ = Standing::Joining;
  bool has_begun_ = false;  ///< The hierarchy has said whether it is ordered.
  bool is_ordered_ = false;
  /// The last own message that the store had at the start, until the numbering is known to be safe.
  std::optional<std::uint64_t> recovered_{};
  std::uint64_t known_own_ = 0;  ///< The last own message that the group knew when this one joined.
  std::deque<WaitingSend> waiting_{};
  std::size_t waiting_bytes_ = 0;
  IntegerSet unreported_{};  ///< Accepted since the last flush.
  IntegerSet done_{};        ///< As last reported.
  bool flush_is_set_ = false;
  bool tick_is_set_ = false;
};

}  // namespace parley::carrier
