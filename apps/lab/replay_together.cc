// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/replay_together.h"

#include <algorithm>

#include "apps/lab/hierarchy/program_trials.h"
#include "core/api/program.h"

namespace parley {
namespace {

/// A running node has an event at least at every heartbeat, which is 200 ms by default.
constexpr Duration quiet_max = 250ms;

class Together {
 public:
  Together(const Tables& tables, const std::function<const Keys&(PrincipalId)>& keys,
           bool is_simulated)
      : tables_(tables),
        keys_(keys),
        is_simulated_(is_simulated),
        down_at_(tables.deployment.principals.size(), UINT64_MAX),
        up_(tables.deployment.principals.size()),
        trials_(tables,
                {.machine = [this](PrincipalId node, InstanceId instance) -> const Machine* {
                  const ReplayedLife* life = up_[node.value];
                  const bool is_down = life == nullptr || now_ > down_at_[node.value];
                  return is_down ? nullptr : life->node().machine(instance);
                }},
                0) {
    for (const ProgramEntry& entry : tables.deployment.programs) {
      if (trials_.judges(tables.instance(entry.name)->id)) report_.calls[entry.name] = 0;
    }
  }

  Result<TogetherReport> run(const std::vector<TraceReader>& traces,
                             const ResolveSettings& resolve) {
    for (const TraceReader& trace : traces) {
      Result<std::unique_ptr<ReplayedLife>> life =
          ReplayedLife::open(tables_, keys_(trace.header().principal), trace, resolve);
      if (!life) return life.error();
      lives_.push_back(std::move(*life));
      if (Status read = look(*lives_.back()); !read) return read.error();
    }
    report_.lives = lives_.size();
    leave_out_what_is_incomplete();
    while (!next_.empty() && !report_.difference && !report_.violation) {
      std::pop_heap(next_.begin(), next_.end(), later);
      ReplayedLife& life = *next_.back().life;
      now_ = next_.back().at;
      next_.pop_back();
      step(life);
      if (Status read = look(life); !read) return read.error();
    }
    report_.checks = trials_.tallies();
    for (CheckTally& check : report_.checks) {
      if (check.kind == CheckKind::LeadsTo) check.why_not = "a trace may end at any time";
    }
    // A program is not reported as judged if none of its invariants could be followed to the end.
    std::erase_if(report_.calls, [&](const auto& judged) {
      return std::ranges::none_of(report_.checks, [&](const CheckTally& check) {
        return check.instance == judged.first && check.kind == CheckKind::Invariant &&
               check.runs_undecided == 0;
      });
    });
    return std::move(report_);
  }

 private:
  struct Next {
    std::uint64_t at = 0;  ///< By the machine's clock.
    ReplayedLife* life = nullptr;
  };
  static bool later(const Next& a, const Next& b) { return b.at < a.at; }

  /// What one component was told is the reason for what another one does.
  void leave_out_what_is_incomplete() {
    PrincipalSet recorded;
    for (const auto& life : lives_) recorded.insert(life->header().principal);
    for (const ProgramEntry& entry : tables_.deployment.programs) {
      const InstanceRoute& program = *tables_.instance(entry.name);
      const PrincipalSet missing = program.hosts - recorded;
      if (missing.empty() || report_.calls.erase(entry.name) == 0) continue;
      trials_.leave_out(program.id);
      const PrincipalId first = missing.members().front();
      report_.unjudged[entry.name] = tables_.deployment.principals[first.value].name;
    }
  }

  /// Effect: the life's next event waits for its turn, or the node is down.
  Status look(ReplayedLife& life) {
    const Result<bool> more = life.look();
    if (!more) return more.error();
    if (*more) {
      next_.push_back({life.header().life + static_cast<std::uint64_t>(life.at().count()), &life});
      std::push_heap(next_.begin(), next_.end(), later);
    } else if (const ReplayedLife*& up = up_[life.header().principal.value]; up == &life) {
      if (is_simulated_ && is_last(life)) {
        down_at_[life.header().principal.value] =
            now_ + static_cast<std::uint64_t>(quiet_max.count());
      } else {
        up = nullptr;
      }
    }
    return {};
  }

  bool is_last(const ReplayedLife& life) const {
    return std::ranges::none_of(lives_, [&](const auto& other) {
      return other->header().principal == life.header().principal &&
             other->header().life > life.header().life;
    });
  }

  void step(ReplayedLife& life) {
    const PrincipalId node = life.header().principal;
    if (!life.step()) {
      report_.node = tables_.deployment.principals[node.value].name;
      report_.difference = life.difference();
      return;
    }
    ++report_.steps;
    if (std::holds_alternative<Boot>(life.input())) {
      up_[node.value] = &life;
      trials_.on_booted(node);
    }
    trials_.on_notes(node, life.output().notes);
    if (const Request* request = std::get_if<Request>(&life.input())) {
      if (is_taken(*request, life.output())) {
        trials_.on_input(node, request->instance, request->port, request->value);
      }
    }
    for (const NodeOutput::Told& told : life.output().outputs) {
      const auto judged = report_.calls.find(tables_.instance(told.instance)->name);
      if (judged != report_.calls.end()) ++judged->second;
    }
    trials_.on_outputs(node, life.output());
    report_.violation = trials_.violation();
  }

  static bool is_taken(const Request& request, const NodeOutput& output) {
    constexpr auto taken = static_cast<std::uint8_t>(InputAnswer::Taken);
    return std::any_of(output.replies.begin(), output.replies.end(), [&](const auto& reply) {
      return reply.request == request.request && !reply.value.empty() &&
             ByteView{reply.value}.front() == taken;
    });
  }

  const Tables& tables_;
  const std::function<const Keys&(PrincipalId)>& keys_;
  bool is_simulated_;
  std::uint64_t now_ = 0;
  std::vector<std::uint64_t> down_at_;  ///< By node.
  std::vector<std::unique_ptr<ReplayedLife>> lives_{};
  std::vector<const ReplayedLife*> up_;  ///< By node; null: it is down.
  ProgramTrials trials_;
  std::vector<Next> next_{};  ///< A heap: the earliest is in front.
  TogetherReport report_{};
};

}  // namespace

Result<TogetherReport> replay_together(const Tables& tables,
                                       const std::function<const Keys&(PrincipalId)>& keys,
                                       const std::vector<TraceReader>& traces, bool is_simulated,
                                       const ResolveSettings& resolve) {
  return Together{tables, keys, is_simulated}.run(traces, resolve);
}

}  // namespace parley
