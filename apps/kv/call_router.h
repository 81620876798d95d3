// SPDX-License-Identifier: Apache-2.0
//
// Takes the calls of all sessions of a node to the ObjectService: through the batcher if they may
// share a batch, and otherwise alone. It adds the limit on a reply's size. Reads that need no call
// go to DirectReads. Pure.
#pragma once

#include "apps/kv/call_batcher.h"
#include "apps/kv/direct_reads.h"
#include "apps/kv/session_host.h"

namespace parley::resp {

class CallRouter final : private CallBatcher::Host {
 public:
  /// The references outlive the router. `observe` gets the duration of each client's call.
  /// `complete_batch` is as CallBatcher::Host::before_flush.
  CallRouter(ObjectService& service, const PortFacts& facts, std::function<void(Duration)> observe,
             std::function<void()> complete_batch)
      : service_(service),
        facts_(facts),
        observe_(std::move(observe)),
        complete_batch_(std::move(complete_batch)) {}

  /// One of the caller's functions follows, from a task of its own, unless the caller has expired.
  void submit(const std::weak_ptr<CallBatcher::Caller>& caller, Ask ask);
  /// Makes a call whose result no client waits for.
  void submit_unanswered(Ask ask) { submit(no_client_, std::move(ask)); }
  void set_sync_time(Duration sync) { batcher_.pacer().set_sync_time(sync); }
  DirectReads& direct_reads() { return direct_reads_; }
  const DirectReads& direct_reads() const { return direct_reads_; }
  std::optional<ReadableReplica> replica_for_rehearsal() { return direct_reads_.find_replica(); }

 private:
  class NoClient final : public CallBatcher::Caller {
   public:
    explicit NoClient(CallRouter& router) : router_(router) {}
    void answer(std::optional<ByteView> /*value*/) override {}
    void refuse(std::string_view /*why*/) override {}
    void resubmit(Ask ask) override { router_.submit_unanswered(std::move(ask)); }

   private:
    CallRouter& router_;
  };

  void call(Bytes value, std::size_t reply_limit, std::function<bool()> is_awaited,
            ObjectService::Done done) override;
  Duration now() const override { return service_.driver().now(); }
  void post(std::function<void()> task) override { service_.driver().post(std::move(task)); }
  void wake_after(Duration delay) override;
  void observe_call(Duration took) override { observe_(took); }
  std::size_t write_batch_bytes_max() const override {
    return service_.batch_bytes_max(facts_.instance);
  }
  void before_flush() override;

  bool takes_reply_limit(const Ask& ask);
  void submit_alone(const std::weak_ptr<CallBatcher::Caller>& caller, Ask ask,
                    bool takes_large_reply);
  void submit_parts(const std::weak_ptr<CallBatcher::Caller>& caller, Ask ask);

  ObjectService& service_;
  const PortFacts& facts_;
  std::function<void(Duration)> observe_;
  std::function<void()> complete_batch_;
  const CommandInfo* with_command_ = facts_.commands.find("parley.with");
  CallBatcher batcher_{*this};
  DirectReads direct_reads_{service_, facts_, observe_};
  std::unique_ptr<ServiceDriver::Timer> batch_timer_;
  std::shared_ptr<NoClient> no_client_ = std::make_shared<NoClient>(*this);
  bool batches_ = false;
  std::uint16_t last_seed_ = 0;
};

}  // namespace parley::resp
