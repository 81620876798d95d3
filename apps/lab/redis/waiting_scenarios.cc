// SPDX-License-Identifier: Apache-2.0
//
// The scenarios in which a client waits: for an element, or for messages.
#include <algorithm>

#include "apps/lab/redis/scenarios.h"

namespace parley::resp {
namespace {

/// The commands of a queue in a list or in a sorted set.
struct QueueCommands {
  explicit QueueCommands(RedisWorkload& workload)
      : key(workload.unique("queue")), kind(workload.below(3)) {}

  bool is_list() const { return kind < 2; }
  Words push(const std::string& job) const {
    return is_list() ? Words{"LPUSH", key, job} : Words{"ZADD", key, "1", job};
  }
  Words wait(const char* seconds) const {
    return {std::array{"BRPOP", "BLPOP", "BZPOPMIN"}[kind], key, seconds};
  }
  Words pop() const { return {is_list() ? "RPOP" : "ZPOPMAX", key}; }
  Words read() const { return {is_list() ? "LRANGE" : "ZRANGE", key, "0", "-1"}; }

  std::string key;
  std::size_t kind;
};

/// Workers that pop once, jobs that come meanwhile, and one more job after the last pop has ended.
class WorkerRound : public std::enable_shared_from_this<WorkerRound> {
 public:
  explicit WorkerRound(RedisWorkload& workload) : workload_(workload) {}

  void begin() {
    const auto self = shared_from_this();
    const Duration spread = workload_.draw_delay(1s);
    for (std::size_t i = 0; i < workers_; ++i)
      workload_.after(workload_.draw_delay(spread), [self] { self->pop(); });
    for (std::uint64_t jobs = workload_.below(3); jobs > 0; --jobs) {
      workload_.after(workload_.draw_delay(spread), [self] { self->push(); });
    }
    workload_.audit(queue_.read(), [self](const FlatReply& left) { self->check(left.texts); });
  }

 private:
  void pop() {
    const Words wait = queue_.wait(std::array{"0", "0.1", "1"}[workload_.below(3)]);
    workload_.send({wait}, [self = shared_from_this()](const Exchange& popped) {
      self->pops_.push_back(popped);
      if (self->pops_.size() < self->workers_) return;
      self->workload_.after(1us + self->workload_.draw_delay(1s), [self] { self->push(); });
    });
  }

  void push() {
    const std::string job = workload_.unique("job");
    workload_.send(in_some_form(workload_, queue_.push(job)),
                   [self = shared_from_this(), job](const Exchange& pushed) {
                     self->pushes_.emplace(job, pushed);
                   });
  }

  /// Whether a pop without a result may have taken that job. If its connection broke while it was
  /// going for an earlier job, it is still valid for a short time.
  bool may_have_taken(const Exchange& pop, const Exchange& push) const {
    if (!pop.replies[0].is_unknown()) return false;
    if (push.sent <= pop.ended) return true;
    const bool had_job = std::ranges::any_of(
        pushes_, [&](const auto& each) { return each.second.sent <= pop.ended; });
    const bool is_fresh =
        pop.replies[0].type == 0 &&
        push.sent <= pop.ended + WaitTicket::fresh_time_max(workload_.request_timeout());
    return had_job && (is_fresh || workload_.hosts().has_wrong_majority());
  }

  /// Whether the job was in the queue from the start of that pop to its end.
  bool was_there(const std::string& job, const Exchange& pop, const Words& left) const {
    const Exchange& push = pushes_.at(job);
    const auto takes_it_later = [&](const Exchange& other) {
      return other.sent > pop.ended && std::ranges::contains(other.replies[0].texts, job);
    };
    // A pop without a result may have held the job until its node returned it.
    const auto may_hold_it = [&](const Exchange& other) {
      return other.sent <= pop.ended && may_have_taken(other, push);
    };
    return push.replies.back().succeeded() && push.ended < pop.sent &&
           std::ranges::none_of(pops_, may_hold_it) &&
           (std::ranges::contains(left, job) || std::ranges::any_of(pops_, takes_it_later));
  }

  void check_timeouts(const Words& left) const {
    for (const Exchange& pop : pops_) {
      if (pop.replies[0].type != '_') continue;
      for (const auto& each : pushes_) {
        workload_.expect(RedisCheck::JobKept, !was_there(each.first, pop, left), [&] {
          return "the pop at " + milliseconds_text(pop.sent) + " got nil, although " + queue_.key +
                 " held " + each.first + " all the time";
        });
      }
    }
  }

  void check(const Words& left) const {
    check_timeouts(left);
    auto unexplained = std::ranges::count_if(
        pops_, [](const Exchange& pop) { return pop.replies[0].is_unknown(); });
    for (const auto& each : pushes_) {
      const std::string& job = each.first;
      const Exchange& push = each.second;
      auto copies = std::ranges::count(left, job);
      for (const Exchange& pop : pops_) copies += std::ranges::count(pop.replies[0].texts, job);
      const FlatReply& reply = push.replies.back();
      if (copies == 0 && !reply.succeeded()) continue;
      const bool is_right =
          copies == 0
              ? unexplained-- > 0 &&
                    std::ranges::any_of(
                        pops_, [&](const Exchange& pop) { return may_have_taken(pop, push); })
              : copies == 1 && (reply.succeeded() || reply.is_unknown());
      workload_.expect(RedisCheck::JobKept, is_right, [&] {
        return job + ", pushed to " + queue_.key + " at " + milliseconds_text(push.sent) +
               (copies == 0 ? ", is gone, although no pop without a result was in progress by then"
                            : ", exists more often than it was pushed");
      });
    }
  }

  RedisWorkload& workload_;
  QueueCommands queue_{workload_};
  std::size_t workers_ = 1 + workload_.below(3);
  std::vector<Exchange> pops_;
  std::map<std::string, Exchange> pushes_;
};

/// A parked client loses its precedence after a second, because its node may be down.
constexpr Duration precedence_checked_for = 750ms;

void push_and_remove(RedisWorkload& workload, const QueueCommands& queue,
                     const SimulatedClient& parked) {
  const std::vector<Words> removals{{"DEL", queue.key}, {"PEXPIRE", queue.key, "0"}, queue.pop()};
  const Words& removal = removals[workload.below(removals.size())];
  std::vector<Words> commands = in_some_form(workload, removal);
  commands.insert(commands.begin(), queue.push("go"));
  workload.send(commands, [&workload, &parked, removal](const Exchange& exchange) {
    const FlatReply& removed = exchange.replies.back();
    if (!exchange.replies[0].succeeded() || !removed.succeeded() ||
        exchange.ended - exchange.sent > precedence_checked_for ||
        workload.hosts().has_wrong_majority()) {
      return;
    }
    const bool was_empty = removed.texts.empty() || removed.text() == "0";
    workload.expect(RedisCheck::ParkedFirst, was_empty || !parked.is_waiting(), [&] {
      return removal[0] + " " + removal[1] + " at " + milliseconds_text(exchange.sent) +
             " removed an element that a parked client was waiting for";
    });
  });
}

/// Messages are published one after the other, and a client subscribes in between. Each message is
/// one character, and its transaction also appends it to a key.
class SubscriberRound : public std::enable_shared_from_this<SubscriberRound> {
 public:
  explicit SubscriberRound(RedisWorkload& workload) : workload_(workload) {}

  void publish() {
    const auto self = shared_from_this();
    if (published_.size() == subscribes_after_) subscribe();
    if (published_.size() == messages_count) {
      // Most subscribers leave early, so that nodes also begin and cease to follow events.
      workload_.after(500ms, [self] {
        if (!self->is_owed_a_message()) self->subscriber_->close();
      });
      return workload_.audit({"GET", channel_}, [self](const FlatReply& log) {
        self->await_messages(std::string{log.text()}, self->workload_.now());
      });
    }
    const std::string message(1, static_cast<char>('a' + published_.size()));
    workload_.send(
        {{"MULTI"}, {"APPEND", channel_, message}, {"PUBLISH", channel_, message}, {"EXEC"}},
        [self](const Exchange& exchange) {
          self->published_.push_back(exchange);
          self->workload_.after(1us + self->workload_.draw_delay(50ms),
                                [self] { self->publish(); });
        });
  }

 private:
  static constexpr std::size_t messages_count = 5;
  /// For a node to catch up or to disconnect its subscribers, after all faults have ended.
  static constexpr Duration catch_up_max = 15s;

  void subscribe() {
    subscriber_ = &workload_.connect();
    const Words command{workload_.below(4) == 0 ? "PSUBSCRIBE" : "SUBSCRIBE", channel_};
    subscriber_->send(
        {command}, workload_.draw_timeout(),
        [self = shared_from_this()](const Exchange& exchange) { self->subscription_ = exchange; });
  }

  const Exchange& publication_of(char message) const {
    return published_.at(static_cast<std::size_t>(message - 'a'));
  }

  /// Whether the subscriber is connected, and lacks an acknowledged message that it must get.
  bool is_owed_a_message() const {
    if (!subscriber_->is_open() || subscriber_->is_waiting()) return false;
    if (!subscription_.replies.at(0).succeeded()) return false;
    for (std::size_t i = 0; i < published_.size(); ++i) {
      const std::string message(1, static_cast<char>('a' + i));
      if (published_[i].sent > subscription_.ended && published_[i].replies.back().succeeded() &&
          !std::ranges::contains(subscriber_->messages(), message))
        return true;
    }
    return false;
  }

  /// A lost last message leaves no gap, so only waiting for it shows the loss.
  void await_messages(const std::string& log, Duration began) {
    const bool is_owed = is_owed_a_message();
    if (is_owed && workload_.now() - began < catch_up_max) {
      return workload_.after(
          250ms, [self = shared_from_this(), log, began] { self->await_messages(log, began); });
    }
    check(log);
    subscriber_->close();
    if (!is_owed) return;
    workload_.expect(RedisCheck::MessageOrder, false, [&] {
      return "the subscriber of " + channel_ + " stayed connected, but never got the end of '" +
             log + "'";
    });
  }

  void check(std::string_view log) const {
    std::string received;
    for (const std::string& message : subscriber_->messages()) {
      received += message;
      workload_.expect(RedisCheck::MessageDurable, log.contains(message), [&] {
        return "message " + message + " on " + channel_ +
               " was delivered, but its transaction never took effect";
      });
      const Exchange& publication = publication_of(message.front());
      const bool is_old =
          publication.replies.back().succeeded() && publication.ended < subscription_.sent;
      const std::size_t first = log.find(received);
      const bool has_gap = first == std::string_view::npos ||
                           std::ranges::any_of(log.substr(0, first), [&](char skipped) {
                             return publication_of(skipped).sent > subscription_.ended;
                           });
      workload_.expect(RedisCheck::MessageOrder, !is_old && !has_gap, [&] {
        if (is_old)
          return "message " + message + " on " + channel_ +
                 " was acknowledged before its receiver subscribed";
        return "the subscriber of " + channel_ + " received '" + received + "' of '" +
               std::string{log} + "'";
      });
    }
  }

  RedisWorkload& workload_;
  std::string channel_ = workload_.unique("channel");
  std::size_t subscribes_after_ = workload_.below(3);
  std::vector<Exchange> published_;
  SimulatedClient* subscriber_ = nullptr;
  Exchange subscription_;
};

}  // namespace

void run_workers(RedisWorkload& workload) {
  std::make_shared<WorkerRound>(workload)->begin();
}

void run_signal(RedisWorkload& workload) {
  const QueueCommands queue{workload};
  SimulatedClient& client = workload.connect();
  client.send({queue.wait("0")}, 3s, [&client](const Exchange&) { client.close(); });
  workload.after(30ms + workload.draw_delay(1s), [&workload, &client, queue] {
    if (client.is_parked()) push_and_remove(workload, queue, client);
  });
}

void run_subscriber(RedisWorkload& workload) {
  std::make_shared<SubscriberRound>(workload)->publish();
}

}  // namespace parley::resp
