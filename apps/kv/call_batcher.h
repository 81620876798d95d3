// SPDX-License-Identifier: Apache-2.0
//
// Combines the data commands that several connections sent in one wake-up of the event loop into
// one PARLEY.BATCH, so that they cost one call, one log entry and one memoised result. Reads and
// writes go into separate batches. Each connection gets the answer that its own call would have
// had. A connection has one call at a time, so the order of its commands is kept.
//
// Any call but one with only scalar replies may return more than was reserved for it, so only a few
// of them are in flight at a time. Others wait here, and form larger batches. So do all commands
// under overload. A command's timeout restarts whenever a call ahead of it succeeds.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "apps/kv/ask.h"
#include "apps/kv/write_pacer.h"

namespace parley::resp {

struct ReadPermit;

class CallBatcher {
 public:
  static constexpr std::size_t commands_max = 1'024;
  static constexpr std::size_t bytes_max = std::size_t{256} << 10;
  /// Reads, small writes and large writes each.
  static constexpr std::size_t unbounded_calls_max = 16;
  static constexpr std::size_t calls_max = 64;

  /// Exactly one of these follows each `add`, from a task of its own.
  class Caller {
   public:
    virtual ~Caller() = default;
    /// An encoded CallResult; nullopt: none came in time.
    virtual void answer(std::optional<ByteView> value) = 0;
    /// The call was not made.
    virtual void refuse(std::string_view why) = 0;
    /// None of the commands ran. The caller submits them again when it has space for the replies.
    virtual void resubmit(Ask ask) = 0;
    /// Answers an Ask for a direct read. Null: the reads must be submitted as a call.
    virtual void read_directly(ReadPermit* /*permit*/) {}
    /// Whether the client has closed its side, even if that has not been read yet.
    virtual bool peer_has_closed() const { return false; }
  };

  static bool is_connected(const std::weak_ptr<Caller>& caller) {
    const std::shared_ptr<Caller> self = caller.lock();
    return self != nullptr && !self->peer_has_closed();
  }

  class Host {
   public:
    virtual ~Host() = default;
    /// Submits an encoded Call with that Ask::reply_limit. `done` follows from its own task.
    virtual void call(Bytes value, std::size_t reply_limit, std::function<bool()> is_awaited,
                      ObjectService::Done done) = 0;
    virtual Duration now() const = 0;
    virtual void post(std::function<void()> task) = 0;
    /// Calls flush_due after the delay. A later request replaces this one.
    virtual void wake_after(Duration delay) = 0;
    virtual void observe_call(Duration took) = 0;
    /// As ObjectService::batch_bytes_max.
    virtual std::size_t write_batch_bytes_max() const { return bytes_max; }
    /// The last chance to add commands to the batches of this wake-up.
    virtual void before_flush() {}
  };

  /// The batcher must live as long as the host runs tasks.
  explicit CallBatcher(Host& host) : host_(host) {}

  /// Precondition: `ask.batchable` is not 0.
  void add(std::weak_ptr<Caller> caller, Ask ask);
  /// Submits what has been added, so that a call that is made next does not overtake it.
  void flush();
  /// The same, except for the writes that the pacer holds.
  void flush_due();
  WritePacer& pacer() { return pacer_; }

 private:
  struct Member {
    std::weak_ptr<Caller> caller;
    Ask ask;
    Duration since;
    Duration deadline;
  };
  struct Lane {
    std::deque<Member> waiting;
    std::size_t calls = 0;
    std::size_t unbounded_calls = 0;
    Duration succeeded_at{};
  };
  struct Batch {
    Lane* lane;
    std::vector<Member> members{};
    Duration deadline = Duration::max();
    Duration sent_at{};
    std::size_t reply_limit = 0;
    bool unbounded = false;
  };

  void flush_soon();
  bool holds_writes(Duration now);
  bool keeps_waiting(const Lane& lane, Member& member, Duration now);
  void flush(Lane& lane, Duration now);
  void send(const std::shared_ptr<Batch>& batch, Duration now);
  void on_answer(const std::shared_ptr<Batch>& batch, std::optional<ByteView> result);
  void distribute(Batch& batch, Reader replies, std::size_t count, Duration now);
  void answer(const Member& member, std::optional<ByteView> result, Duration now);

  Host& host_;
  Lane reads_;
  Lane writes_;
  Lane large_writes_;
  WritePacer pacer_;  ///< Of `writes_`.
  bool flushing_soon_ = false;
};

}  // namespace parley::resp
