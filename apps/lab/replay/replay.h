// SPDX-License-Identifier: Apache-2.0
//
// Replay: a new node takes in what a recorded one took in, with the same answers
// to its draws, and must put out the same. The first step that does not is what
// has changed: the code, the deployment, the keys, or the machine's purity.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/checkers/trace/trace.h"
#include "core/kernel/node.h"
#include "core/kernel/tables.h"

namespace parley {

/// A step that did not come out as recorded.
struct ReplayDifference {
  std::uint64_t step = 0;  ///< From 1.
  Duration at{};
  std::string input;                    ///< In words.
  std::string what;                     ///< What differs.
  std::vector<std::string> recorded{};  ///< Notes of the recorded step.
  std::vector<std::string> replayed{};  ///< What the replayed step put out.
};

struct ReplayReport {
  std::uint64_t steps = 0;  ///< That came out as recorded.
  bool torn = false;        ///< The trace's last event is incomplete.
  std::optional<ReplayDifference> difference{};
};

/// Makes the tables and keys for the settings that a trace recorded
/// (apps/checkers/trace/settings.h).
using ResolveSettings = std::function<Result<Reload>(PrincipalId node, ByteView settings)>;

/// One life of one node, lived again step by step.
class ReplayedLife {
 public:
  /// The error: the trace is not one of this deployment. `tables` and `keys` are those of the
  /// recorded run; these and the trace's bytes outlive it. Without `resolve`, a reload is an error.
  /// With it, the node also starts from the recorded settings in place of those of `tables`.
  static Result<std::unique_ptr<ReplayedLife>> open(const Tables& tables, const Keys& keys,
                                                    TraceReader reader,
                                                    ResolveSettings resolve = {});

  /// Effect: reads the next event. False: there is none. The error: the trace is damaged.
  Result<bool> look();
  /// Effect: the node takes in the event. False: it did not come out as recorded. Precondition:
  /// look() was true.
  bool step();

  /// Of the event that was read last.
  Duration at() const { return event_.at; }
  const NodeInput& input() const { return *input_; }
  const NodeOutput& output() const { return output_; }
  std::uint64_t steps() const { return steps_; }  ///< That came out as recorded.
  bool torn() const { return reader_.torn(); }
  const TraceHeader& header() const { return reader_.header(); }
  const Node& node() const { return node_; }
  const std::optional<ReplayDifference>& difference() const { return difference_; }

 private:
  /// Gives the recorded answers; notices when there are too few or unfit ones.
  class RecordedChooser final : public Chooser {
   public:
    void begin(const std::vector<std::uint64_t>& chosen);
    std::uint64_t choose(InstanceId instance, std::uint64_t bound) override;
    bool followed() const { return !unfit_ && next_ == chosen_->size(); }

   private:
    const std::vector<std::uint64_t>* chosen_ = nullptr;
    std::size_t next_ = 0;
    bool unfit_ = false;
  };

  ReplayedLife(const Tables& tables, const Keys& keys, TraceReader reader, Reload first,
               ResolveSettings resolve)
      : first_(std::move(first)),
        resolve_(std::move(resolve)),
        reader_(std::move(reader)),
        node_(first_.tables ? *first_.tables : tables, reader_.header().principal,
              first_.keys ? *first_.keys : keys, chooser_) {}

  Reload first_;  ///< The settings of the header. Empty: they are not used.
  ResolveSettings resolve_;
  TraceReader reader_;
  RecordedChooser chooser_{};
  Node node_;
  TraceEvent event_{};
  std::optional<NodeInput> input_{};
  NodeOutput output_{};
  std::uint64_t steps_ = 0;
  std::optional<ReplayDifference> difference_{};
};

/// Hears each step that came out as recorded: when it was, what it took in and put out.
using ReplayListener =
    std::function<void(Duration at, const NodeInput& input, const NodeOutput& output)>;

/// Replays a life from its beginning to its end, or to where it differs.
Result<ReplayReport> replay(const Tables& tables, const Keys& keys, TraceReader reader,
                            const ReplayListener& listener = {},
                            const ResolveSettings& resolve = {});

/// An input, output and note in the words of the deployment, for people.
std::string describe_input(const Tables& tables, const NodeInput& input);
std::vector<std::string> describe_output(const Tables& tables, const NodeOutput& output);
std::string describe_note(const NamedNote& note);

}  // namespace parley
