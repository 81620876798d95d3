// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/ado/linearizability.h"

#include <algorithm>
#include <deque>
#include <map>
#include <queue>
#include <tuple>

#include "apps/lang/dapp/transition.h"
#include "apps/lang/mommie/walk.h"

namespace parley {
namespace {

class AdoOrderSearch {
 public:
  AdoOrderSearch(const AdoTarget& target, const std::vector<AdoOperation>& operations)
      : target_(target),
        specification_(*target.specification),
        evaluator_(target.module->program, *target.constants) {
    const std::vector<ado::Signature>& methods = specification_.methods;
    for (const AdoOperation& operation : operations) {
      const std::string& name = target.codec->signatures()[operation.call.index].name;
      const auto method = std::ranges::find(methods, name, &ado::Signature::name);
      if (method == methods.end()) continue;  // PING, which the runtime adds to some objects.
      if (method->reads_only && operation.end == history::never) continue;
      steps_.push_back({&operation, static_cast<std::uint32_t>(method - methods.begin())});
    }
    // The call that returned first is the best guess, and one without an answer is the worst.
    std::ranges::sort(steps_, {}, [](const Step& step) {
      return std::pair{step.operation->end, step.operation->begin};
    });
    while (answered_ < steps_.size() && steps_[answered_].operation->end != history::never) {
      ++answered_;
    }
    for (std::size_t i = answered_; i < steps_.size(); ++i) {
      for (std::size_t earlier = answered_; earlier < i; ++earlier) {
        if (are_alike(steps_[earlier], steps_[i])) steps_[i].twin = earlier;
      }
    }
  }

  AdoVerdict run(std::size_t configurations_max) {
    visit({std::vector<bool>(steps_.size()),
           dapp::initial_variables(evaluator_, specification_.role)});
    const Configuration* furthest = &kept_.front();
    while (!open_.empty()) {
      if (kept_.size() > configurations_max) return {.verdict = history::Verdict::Undecided};
      const Configuration& next = kept_[std::get<2>(open_.top())];
      open_.pop();
      const std::size_t first = first_missing(next);
      if (first >= answered_) return {};
      if (first > first_missing(*furthest)) furthest = &next;
      expand(next, first);
    }
    return {history::Verdict::Violated, explain(*furthest)};
  }

 private:
  static constexpr std::size_t calls_shown_max = 12;

  struct Step {
    const AdoOperation* operation;
    std::uint32_t method;
    /// An equal call without an answer that began earlier. It can always take effect first.
    std::size_t twin = history::never;
  };
  /// The steps that have taken effect, and the state after them.
  using Configuration = std::pair<std::vector<bool>, std::vector<mommie::Value>>;

  static std::size_t first_missing(const Configuration& at) {
    return static_cast<std::size_t>(std::find(at.first.begin(), at.first.end(), false) -
                                    at.first.begin());
  }

  void visit(Configuration configuration) {
    const std::vector<bool>& taken = configuration.first;
    const auto end_of_answered = taken.begin() + static_cast<std::ptrdiff_t>(answered_);
    auto& similar = seen_[{{taken.begin(), end_of_answered}, configuration.second}];
    // Nothing is gained by reaching the same point with more of the unanswered calls used up.
    const auto used_no_more = [&](const Configuration* other) {
      for (std::size_t i = answered_; i < taken.size(); ++i) {
        if (other->first[i] && !taken[i]) return false;
      }
      return true;
    };
    if (std::ranges::any_of(similar, used_no_more)) return;
    open_.emplace(first_missing(configuration), std::count(end_of_answered, taken.end(), false),
                  kept_.size());
    similar.push_back(&kept_.emplace_back(std::move(configuration)));
  }

  bool are_alike(const Step& left, const Step& right) const {
    const mommie::Value::List& values = left.operation->call.values;
    const mommie::Value::List& others = right.operation->call.values;
    if (left.method != right.method ||
        !std::equal(values.begin() + 1, values.end(), others.begin() + 1)) {
      return false;
    }
    const mommie::Transition& method =
        evaluator_.program().roles[specification_.role].transitions[left.method];
    bool uses_caller = false;
    mommie::for_each_statement(method.body, [&](const mommie::Statement& statement) {
      mommie::for_each_expression(statement, [&](const mommie::Expr& part) {
        if (part.op == mommie::Op::Local && part.index == method.parameters[0]) uses_caller = true;
      });
    });
    return !uses_caller;
  }

  std::optional<mommie::Value> apply(const Step& step, std::vector<mommie::Value>& state) {
    const dapp::Emitted emitted = dapp::fire(evaluator_, specification_.role, step.method,
                                             step.operation->call.values, state);
    if (emitted.values.empty()) return std::nullopt;
    return emitted.values.front();
  }

  /// Only a call that began before the first missing one returned can come next.
  void expand(const Configuration& at, std::size_t first) {
    std::vector<Configuration> successors;
    for (std::size_t i = first; i < steps_.size(); ++i) {
      const AdoOperation& operation = *steps_[i].operation;
      if (at.first[i] || operation.begin > steps_[first].operation->end) continue;
      if (steps_[i].twin != history::never && !at.first[steps_[i].twin]) continue;
      Configuration next = at;
      next.first[i] = true;
      const std::optional<mommie::Value> result = apply(steps_[i], next.second);
      const bool is_answered = operation.end != history::never;
      if (is_answered ? result != operation.result : next.second == at.second) continue;
      // A read that fits now fits in every order that goes on from here.
      if (specification_.methods[steps_[i].method].reads_only) return visit(std::move(next));
      successors.push_back(std::move(next));
    }
    for (auto next = successors.rbegin(); next != successors.rend(); ++next) {
      visit(std::move(*next));
    }
  }

  std::string result_text(const Step& step, const std::optional<mommie::Value>& result) const {
    const std::optional<mommie::Type>& type = specification_.methods[step.method].result;
    return type && result ? target_.codec->describe_value(*type, *result) : "OK";
  }

  std::string describe(const Step& step) const {
    const AdoOperation& operation = *step.operation;
    const std::string call = std::string{text_of(operation.call.values.front().bytes())} + ' ' +
                             target_.codec->describe_call(operation.call) + " from " +
                             std::to_string(operation.begin);
    if (operation.end == history::never) return call + " onwards, with an unknown outcome";
    return call + " to " + std::to_string(operation.end) + ": " +
           result_text(step, operation.result);
  }

  std::string explain(const Configuration& furthest) {
    const Step& blocked = steps_[first_missing(furthest)];
    std::vector<mommie::Value> state = furthest.second;
    std::string text = "no order of the calls explains " + describe(blocked) + ", for which " +
                       specification_.name + " returns " +
                       result_text(blocked, apply(blocked, state)) + " in the longest order";
    std::vector<const Step*> writes;
    for (const Step& step : steps_) {
      const bool is_write = !specification_.methods[step.method].reads_only;
      if (is_write && &step != &blocked && step.operation->begin < blocked.operation->end) {
        writes.push_back(&step);
      }
    }
    std::ranges::sort(writes, {}, [](const Step* step) { return step->operation->begin; });
    const std::size_t skipped = writes.size() - std::min(writes.size(), calls_shown_max);
    for (std::size_t i = skipped; i < writes.size(); ++i) {
      text.append(i == skipped ? "; the latest writes: " : "; ").append(describe(*writes[i]));
    }
    return text;
  }

  const AdoTarget& target_;
  const ado::ObjectType& specification_;
  mommie::Evaluator evaluator_;
  std::vector<Step> steps_;   ///< By their end.
  std::size_t answered_ = 0;  ///< How many of them have one.
  std::deque<Configuration> kept_;
  /// By the answered steps that have taken effect, and the state.
  std::map<Configuration, std::vector<const Configuration*>> seen_;
  /// The search goes on with the order that has come furthest, and has the most unanswered calls
  /// left. The last number is its position in `kept_`.
  std::priority_queue<std::tuple<std::size_t, std::ptrdiff_t, std::size_t>> open_;
};

}  // namespace

AdoVerdict check_linearizable(const AdoTarget& target, const std::vector<AdoOperation>& operations,
                              std::size_t configurations_max) {
  return AdoOrderSearch{target, operations}.run(configurations_max);
}

}  // namespace parley
