// SPDX-License-Identifier: Apache-2.0
//
// The one call that a connection waits for, with what its command must remember until the answer.
// Commands take effect in the client's order because no further command runs during that time.
//
// Each kind of step belongs to one class, which begins it and takes its answer. The steps share a
// variant, so a connection has room only for the largest. Pure.
#pragma once

#include <utility>
#include <variant>

#include "apps/kv/consultation.h"
#include "apps/kv/pending_subscription.h"
#include "apps/kv/program_read.h"
#include "apps/kv/transaction.h"

namespace parley::resp {

class AwaitedCall {
 public:
  struct Idle {};
  /// The commands of the DataQueue.
  struct Data {};

  // Of Admission.
  struct AwaitingVersion {};
  struct ReadingUser {};
  struct Paused {
    bool awaits_lease;        ///< Otherwise it waits for the end of the pause,
    bool asks_store = false;  ///< or learns whether the command may write.
  };

  // Of TransactionCommands.
  struct Versions {
    Words keys;
  };
  struct Executing {
    Transaction transaction;
    std::size_t reply_bytes;
  };
  /// A transaction has run, and the other nodes are running its CLIENT KILL, UNBLOCK or PAUSE.
  struct Confirming {
    Transaction transaction;
    CommandReply::Array replies{};
    std::size_t item = 0;            ///< The one that they were asked for.
    std::size_t passed_replies = 0;  ///< Those of the items up to that one.
    std::map<const Transaction::Item*, CommandReply> answers{};  ///< As Consultation::peers.
  };

  // Of BlockingCalls.
  /// The ids that `$` stands for in an XREAD.
  struct Resolving {
    BlockingCommand command;
  };
  /// One attempt of a blocking command.
  struct Attempting {
    Words words;
    bool is_retry = false;
    bool outlasts_type = false;  ///< It stays blocked if its key has got another type.
    bool lost_key = false;       ///< As in Waiters::Wake.
    bool reads = false;
    bool checks_types = false;  ///< No replica has shown which keys have the command's type.
    /// The error of the attempt. While it is set, the call reads the types of the attempt's keys.
    std::optional<CommandReply> error{};
  };
  struct Parked {};

  // Of ClientSubscriptions, with PendingSubscription.
  struct Unsubscribing {
    std::string confirmation;
  };

  // Of NamedCalls, with ProgramRead.
  struct Calling {
    std::shared_ptr<const Served> served{};
    std::optional<ClientCallId> id{};
    CallTarget::Method method{};
    std::size_t reply_bytes = 0;
  };
  struct Submitting {
    std::string program;
    std::size_t input_bytes = 0;
  };

  // Of BranchCommands.
  struct Pulling {
    bool with_state;
  };
  struct Invoking {};
  struct Pushing {};

  // Of RdbDownload.
  struct Syncing {
    std::uint64_t began_ms;
    std::optional<std::int64_t> revision{};  ///< That the replica has to reach.
  };
  struct Downloading {};

  /// A Consultation is the step of NodeCommands.
  using Step = std::variant<Idle, Data, AwaitingVersion, ReadingUser, Paused, Versions, Executing,
                            Confirming, Resolving, Attempting, Parked, PendingSubscription,
                            Unsubscribing, Calling, Submitting, ProgramRead, Pulling, Invoking,
                            Pushing, Syncing, Downloading, Consultation>;

  /// Begins a step, and keeps its call for `take_ask`.
  template <class Kind>
  void begin(Kind&& step, Ask&& ask) {
    step_ = std::forward<Kind>(step);
    ask_ = std::move(ask);
  }
  /// Begins a step that has no call, or whose call goes to the port without being kept here.
  template <class Kind>
  void begin(Kind&& step) {
    step_ = std::forward<Kind>(step);
  }
  bool has_ask() const { return ask_.has_value(); }
  std::optional<Ask> take_ask() { return std::exchange(ask_, std::nullopt); }
  /// Ends the step and returns it, so that its answer can begin the next one.
  Step take_step() { return std::exchange(step_, Idle{}); }
  void end() { step_ = Idle{}; }

  template <class... Kinds>
  bool is() const {
    return (std::holds_alternative<Kinds>(step_) || ...);
  }
  bool is_idle() const { return is<Idle>(); }
  /// Null unless that is the present step.
  PendingSubscription* subscription() { return std::get_if<PendingSubscription>(&step_); }
  /// A blocking command has found nothing, and waits.
  bool is_parked() const;
  /// The answer is an Outcome, and not a CallResult.
  bool is_on_branch() const { return is<Pulling, Invoking, Pushing>(); }
  /// Whether the reply can show the value of a key.
  bool reflects_keys() const {
    return is<Data, Executing, Attempting, Versions, Calling>() || is_on_branch();
  }
  /// Whether a command has begun whose reply follows from the answer. The DataQueue ends its
  /// commands itself, and the steps of Admission precede their command.
  bool runs_command() const { return !is<Data, AwaitingVersion, ReadingUser, Paused>(); }
  /// Whether the command is answered even without the result of its call.
  bool tolerates_failure() const;

  /// The memory that the step holds of requests, and of output that is not due yet.
  std::size_t requests_bytes() const;
  std::size_t output_bytes() const;
  /// What to reserve for the reply. Precondition: the step is not Data.
  std::size_t reply_bytes_max() const;

 private:
  Step step_;
  std::optional<Ask> ask_;  ///< To be made next.
};

}  // namespace parley::resp
