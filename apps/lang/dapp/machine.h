// SPDX-License-Identifier: Apache-2.0
//
// Runs the procedures of one DApp on one node. It takes a Call on port_call and replies with a
// CallResult. Procedures are neither atomic nor durable: the machine stores nothing, and a
// procedure that it stops is a crashed client of the checker's model.
//
// machine.cc starts, resumes and ends calls. machine_branches.cc has pull, invoke and push.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "apps/lang/dapp/part_access.h"
#include "apps/lang/dapp/procedure_run.h"
#include "core/api/call.h"

namespace parley::dapp {

class DAppMachine final : public Machine {
 public:
  /// Callers whose replacement names the machine remembers one by one.
  static constexpr std::size_t renamed_max = 4'096;

  /// `code` outlives the machine.
  DAppMachine(const Code& code, const Deployment& deployment, const DAppEntry& entry,
              PrincipalId self);

  void step(const Input& input, Effects& effects) override;
  void encode(StateWriter& out) const override;
  std::unique_ptr<Machine> clone() const override { return std::make_unique<DAppMachine>(*this); }

  const Code& code() const { return *code_; }
  std::size_t running_count() const { return calls_.size(); }

 private:
  using CallNumber = std::uint32_t;
  enum class Stage : std::uint8_t {
    Waiting,  ///< Before the step.
    Calling,
    Pulling,
    Invoking,
    Guarding,  ///< Before the push of a branch without a write.
    Pushing,
    Skipping,  ///< An invoke or a push on a dead branch.
  };

  struct OpenBranch {
    PrincipalId node{};
    Branch id = 0;
    std::uint64_t requests = 0;
    bool writes = false;
    Bytes last_result{};
  };

  struct RunningCall {
    CallNumber number = 0;
    RequestId request{};
    Call call{};
    std::string caller{};  ///< As the client gave it.
    ProcedureRun run;
    Yield at{};  ///< The remote step that is in progress.
    std::uint32_t steps = 0;
    Stage stage = Stage::Waiting;
    Ticket ticket = 0;    ///< The awaited answer, or 0.
    PrincipalId asked{};  ///< The node that gives it.
    std::uint32_t redirects = 0;
    std::map<InstanceId, OpenBranch> branches{};
    bool failed = false;  ///< A step has failed since the last wait.
    bool looped = false;  ///< An iteration has begun since the last wait.
    std::uint32_t waits = 0;
    std::uint32_t step_in_doubt = 0;  ///< It may have been applied before its object moved.
    std::uint64_t last_result = 0;    ///< Its fingerprint, or 0 if the latest step had no result.
    /// The fingerprint of the latest method and of the result before it, by step and object.
    std::map<std::pair<std::uint32_t, InstanceId>, std::uint64_t> sent{};

    const ado::Step& step() const { return run.procedure().steps[at.step]; }
    std::uint64_t sequence() const { return call.id ? call.id->sequence : 0; }
  };

  /// Where to look for the leader of an object if this node does not know it.
  struct LeaderSearch {
    std::vector<PrincipalId> hosts{};  ///< All but this node, members first.
    std::size_t next = 0;
    std::optional<PrincipalId> silent{};  ///< The node that failed to answer the last pull.
  };

  static TimerId deadline_timer(const RunningCall& call) { return TimerId{2 * call.number}; }
  static TimerId step_timer(const RunningCall& call) { return TimerId{2 * call.number + 1}; }

  void on_part_route(const Submit& submit, Effects& effects);
  void on_submit(const Submit& submit, Effects& effects);
  void on_timer(TimerId timer, Effects& effects);
  void on_answer(const std::optional<PartAnswer>& answer, Effects& effects);
  void take_over(RunningCall& call, RequestId request, Duration timeout, Effects& effects);
  void start_call(RequestId request, Call call, ado::DecodedCall decoded, Effects& effects);
  std::string current_name(const std::string& caller) const;
  void rename_caller(const std::string& caller);

  // Each of these may end the call, which invalidates the reference.
  void proceed(RunningCall& call, Yield yield, Effects& effects);
  void wait(RunningCall& call, Effects& effects);
  void perform(RunningCall& call, Effects& effects);
  void on_call_result(RunningCall& call, ByteView value, Effects& effects);
  void resume(RunningCall& call, ado::AnswerStatus status, Effects& effects);
  void resume_with(RunningCall& call, ByteView result, Effects& effects);
  void fail(RunningCall& call, const Note& error, Effects& effects);
  void stop(RunningCall& call, const std::string& reason, Effects& effects);
  void end(RunningCall& call, const CallResult& result, Effects& effects);
  void ask(RunningCall& call, Stage stage, PrincipalId node, PartRequest request, Effects& effects);
  void stop_awaiting(RunningCall& call, Effects& effects);

  void pull(RunningCall& call, PrincipalId node, Effects& effects);
  void invoke(RunningCall& call, Stage stage, ByteView method, Effects& effects);
  void push(RunningCall& call, Effects& effects);
  void skip(RunningCall& call, Effects& effects);
  void on_outcome(RunningCall& call, const Outcome& outcome, Effects& effects);
  void on_pulled(RunningCall& call, const Outcome& outcome, Effects& effects);
  void on_invoked(RunningCall& call, const Outcome& outcome, Effects& effects);
  void on_pushed(RunningCall& call, const Outcome& outcome, Effects& effects);
  void on_silence(RunningCall& call, Effects& effects);
  void on_late_pull(const PartAnswer& answer, InstanceId object, Effects& effects);
  void close_branch(RunningCall& call, InstanceId object, Effects& effects);
  std::optional<PrincipalId> next_node_to_pull(const RunningCall& call,
                                               const Outcome& outcome) const;

  const Code* code_;
  PrincipalId self_;
  bool takes_calls_;
  std::size_t calls_max_;
  PartAccess parts_;
  std::map<InstanceId, LeaderSearch> searches_;
  CallNumber last_call_ = 0;
  std::uint64_t requests_ = 0;
  std::map<CallNumber, RunningCall> calls_;
  std::map<Ticket, CallNumber> awaited_;
  std::map<std::string, CallNumber> callers_;
  /// A caller's name ends with its number here, or else with `generation_`, unless that is 0.
  std::map<std::string, std::uint64_t> renamed_;
  std::uint64_t renames_ = 0;
  std::uint64_t generation_ = 0;
};

}  // namespace parley::dapp
