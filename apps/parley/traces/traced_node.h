// SPDX-License-Identifier: Apache-2.0
//
// All that the traces of one node tell, event by event, each program's part held against it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/checkers/trace/trace.h"
#include "apps/parley/traces/object_notes.h"
#include "apps/parley/traces/traced_role.h"
#include "core/base/result.h"

namespace parley {

/// One life of a node, as its trace has it.
struct TracedLife {
  std::string file{};
  TraceReader reader;  ///< Of bytes that outlive it.
};

/// Where a node did otherwise than its program.
struct TraceFinding {
  std::string file{};
  std::uint64_t event = 0;  ///< From 1.
  Duration at{};
  std::string node{};
  std::string program{};  ///< As the deployment calls it.
  std::string input{};    ///< What the node took in.
  ProgramFinding finding{};
};

/// What traces are read with.
struct TraceOptions {
  bool trusts_logs = false;  ///< Whose beginning is in no trace.
  /// Sources to take in place of those in the traces, by the deployment's name of the program.
  std::map<std::string, SourceText, std::less<>> sources{};
  RoleEngine engine = &run_role;  ///< Runs the sources.
};

class TracedNode {
 public:
  /// `lives`: of one node, in their order. The error: a program cannot be had from its source.
  static Result<std::unique_ptr<TracedNode>> open(std::vector<TracedLife> lives,
                                                  const TraceOptions& options);

  /// Effect: reads the next event, if that has not been done. False: there is none, or something
  /// was found. The error names the file and what is wrong with it.
  Result<bool> look();
  /// Effect: takes in the event. Precondition: look() was true.
  void step();
  /// The latest that was read.
  const NodeInput& input() const { return *input_; }
  /// Its time by the node's clock, in nanoseconds.
  std::uint64_t time() const {
    return header().life + static_cast<std::uint64_t>(read_.at.count());
  }
  const std::optional<TraceFinding>& finding() const { return finding_; }

  /// A statement that the node heard.
  struct Heard {
    std::size_t role = 0;  ///< By which of its programs.
    PrincipalId issuer{};
    PublicationId publication{};
    std::uint64_t digest = 0;
    std::uint32_t life = 0;
    std::uint64_t event = 0;
  };
  const std::vector<Heard>& heard() const { return heard_; }
  /// Those that the next event brings.
  std::vector<Heard> hears() const;
  /// What to say if the statement is none of its issuer's.
  TraceFinding unsaid(const Heard& heard, TracedRole::Said said) const;

  /// What to say of the latest step.
  TraceFinding after(std::size_t role, ProgramFinding finding) const;
  /// Whether a crash undoes what the program has written by now.
  bool is_undone(std::size_t role);
  bool is_over() const { return is_taken_ && life_ == lives_.size(); }

  PrincipalId self() const { return lives_.front().reader.header().principal; }
  const std::string& name() const;
  const ObjectNotes& objects() const { return objects_; }
  const std::vector<std::unique_ptr<TracedRole>>& roles() const { return roles_; }
  /// What the deployment calls the program of that role.
  const std::string& program(std::size_t role) const { return programs_[role]; }
  /// Programs that are protocols over properties, which nothing here is held against.
  const std::vector<std::string>& protocols() const { return protocols_; }
  /// The program's part; null: the node has none.
  const TracedRole* role(std::string_view program) const;
  std::uint64_t events() const { return events_; }
  /// Files whose last event is torn.
  const std::vector<std::string>& torn() const { return torn_; }

 private:
  TracedNode(std::vector<TracedLife> lives, const TraceOptions& options)
      : lives_(std::move(lives)), options_(options), objects_(lives_.front().reader.header()) {}

  Status begin_programs();
  void begin_life();
  const TraceHeader& header() const { return lives_[life_].reader.header(); }
  std::string place() const { return lives_[life_].file + ": event " + std::to_string(event_); }

  std::vector<TracedLife> lives_;
  const TraceOptions& options_;
  std::vector<std::unique_ptr<TracedRole>> roles_;
  std::vector<std::string> programs_;  ///< What the deployment calls them.
  std::vector<std::string> protocols_;
  ObjectNotes objects_;
  std::vector<Heard> heard_;
  std::uint32_t life_ = 0;
  std::uint64_t event_ = 0;  ///< Of this life, the latest that was read.
  TraceEvent read_{};
  std::optional<NodeInput> input_{};  ///< Of `read_`.
  bool is_taken_ = true;              ///< There is nothing that was read and not taken in.
  /// What the next life begins with, by instance; none: nobody has asked.
  std::optional<std::map<InstanceId, LogIndex>> kept_{};
  std::uint64_t events_ = 0;
  std::vector<std::string> torn_;
  std::optional<TraceFinding> finding_;
};

}  // namespace parley
