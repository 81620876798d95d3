// SPDX-License-Identifier: Apache-2.0
//
// The calls of one node that pop, from their start until their elements have a place: with a
// client, or back in their keys. The store remembers what each call took, so this holds only the
// numbers of the calls. It repeats PARLEY.RETURN until the store answers, which is safe because the
// store undoes a call only once. Pure: the service supplies its timer.
#pragma once

#include <deque>
#include <memory>
#include <set>

#include "apps/kv/session_host.h"

namespace parley::resp {

class JobReturns {
 public:
  /// The words of PARLEY.TAKE before its command.
  static constexpr std::size_t prefix_words_count = 4;
  /// The most that they add to a command of a batch.
  static constexpr std::size_t prefix_size_max = 80;

  /// It must live as long as the service's driver runs tasks, and the references outlive it.
  JobReturns(ObjectService& service, const PortFacts& facts, SessionHost& host)
      : service_(service), facts_(facts), host_(host) {}

  /// Whether the store can remember pops.
  bool is_available();
  /// Returns the number of a new call, which either `confirm` or `give_back` must get.
  std::uint64_t open();
  /// The encoded words that precede each pop of that call.
  Bytes prefix_of(std::uint64_t call) const;
  /// The call took nothing, or its reply is on its way to the client.
  void confirm(std::uint64_t call) { open_.erase(call); }
  /// No client will get what the call has taken, or may still take.
  void give_back(std::uint64_t call);

  bool has_open_calls() const { return !open_.empty(); }
  /// The elements that this node has put back.
  std::uint64_t returned_total() const { return returned_total_; }

 private:
  void send_after(Duration delay);
  void send();
  void on_answer(std::size_t calls_count, std::optional<ByteView> result);

  ObjectService& service_;
  const PortFacts& facts_;
  SessionHost& host_;
  std::uint64_t last_call_ = 0;
  std::set<std::uint64_t> open_;
  std::deque<std::uint64_t> due_;  ///< Unless it is empty, a return is in flight or scheduled.
  std::uint64_t returned_total_ = 0;
  std::unique_ptr<ServiceDriver::Timer> timer_;
};

}  // namespace parley::resp
