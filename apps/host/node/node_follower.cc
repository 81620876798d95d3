// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/node_follower.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "apps/host/admin/request_audit.h"
#include "apps/host/os/log.h"

namespace parley {
namespace {

constexpr Duration follower_tick = 500ms;

}  // namespace

void NodeFollower::on_file(std::shared_ptr<const revision::FollowedFile> file) {
  if (terminating_since_) return;
  file_ = std::move(file);
  follower_.emplace(control_.environment().self(), file_->digest);
  compared_ = nullptr;
  is_from_file_ = false;
  logged_.clear();
  timer_.start_after(Duration{});
}

void NodeFollower::terminate(Task may_stop) {
  if (!control_.is_running() || control_.revisions() == nullptr) return may_stop();
  terminating_since_ = now();
  may_stop_ = std::move(may_stop);
  follower_.reset();
  file_ = nullptr;
  revisions().set_followed_file(revision::terminating_mark);
  timer_.start_after(Duration{});
}

void NodeFollower::on_tick() {
  timer_.start_after(follower_tick);
  if (is_busy_ || !control_.is_running() || control_.revisions() == nullptr) return;
  revision::Reconciler& reconciler = revisions().reconciler();
  if (terminating_since_) {
    is_busy_ = true;
    return reconciler.survey([this](const revision::Survey& survey) { try_to_leave(survey); });
  }
  revisions().set_followed_file(file_->digest);
  // Once there is a revision, the voters report without being asked.
  if (const revision::SharedRevision& current = reconciler.revision(); !current->is_first()) {
    revision::Survey survey = reconciler.last_survey();
    survey.voters = current->voters;
    return follow(survey);
  }
  // The nodes found their objects first.
  if (!control_.conditions().empty()) return;
  is_busy_ = true;
  reconciler.survey([this](const revision::Survey& survey) {
    is_busy_ = false;
    if (follower_) follow(survey);
  });
}

void NodeFollower::follow(const revision::Survey& survey) {
  using Action = revision::FileFollower::Action;
  const revision::SharedRevision current = revisions().reconciler().revision();
  if (std::exchange(compared_, current) != current)
    is_from_file_ = !current->is_first() && is_made_of(*current, *file_);
  const Action action = follower_->decide(
      now(), {survey, current->number, current->step() != nullptr, is_from_file_});
  if (action != Action::Wait) plan(action == Action::Propose);
}

void NodeFollower::plan(bool proposes) {
  is_busy_ = true;
  const auto kept = std::make_shared<std::vector<std::string>>();
  revisions().request(
      revision::planner_for(file_, source_, kept), proposes,
      [this, kept, proposes, file = file_](const auto& planned) {
        is_busy_ = false;
        if (planned && planned->is_new && proposes) {
          log_info(name(),
                   fmt::format("proposed the followed file as revision {}", planned->next.number));
          log_admin_action(name(),
                           {.user = audit_word("parley run --follow"),
                            .text = fmt::format("apply revision {}", planned->next.number)},
                           {}, ActionOutcome::Accepted);
        }
        if (file != file_) return;
        if (planned) kept_ = *kept;
        on_planned(planned);
      });
}

void NodeFollower::on_planned(const Result<revision::ChangePlan>& plan) {
  follower_->on_planned(now(), plan, !kept_.empty());
  if (plan && follower_->state() != revision::FollowState::Held) return;
  // A reason can quote any line of the file.
  const std::string reason =
      plan ? fmt::format("{}", fmt::join(kept_, ", ")) : plan.error().message;
  if (std::exchange(logged_, reason) == reason) return;
  if (plan) {
    log_warning(name(), "the cluster keeps " + reason + " against the followed file; to permit " +
                            "the loss of data, begin the file with \"# --delete NAME\", as the " +
                            "chart's value apply.delete does");
  } else if (plan.error().code == ErrorCode::Unavailable) {
    log_info(name(), "the followed file waits: " + reason);
  } else {
    log_error_with_data(name(), "the cluster refused the followed file", ": " + reason);
  }
}

bool NodeFollower::is_needed(const revision::Survey& survey) {
  std::vector<revision::VotingGroup> groups{{survey.voters, survey.live}};
  // The registry's voters follow the members only by a decision of the earlier ones.
  groups.push_back({revisions().reconciler().revision()->voters, survey.live});
  for (const NodeHealth::Watched& each : control_.health().instances())
    groups.push_back(
        {each.health.view().membership->members, each.health.verdict(now()).available});
  return std::ranges::any_of(groups, [&](const revision::VotingGroup& group) {
    return is_needed_for_quorum(control_.environment().self(), group, survey,
                                now() - *terminating_since_);
  });
}

void NodeFollower::try_to_leave(const revision::Survey& survey) {
  // It stays busy, so that it asks no more.
  if (!control_.is_running() || !is_needed(survey)) return may_stop_();
  is_busy_ = false;
  const std::string line = "keeps running for now, because the other nodes need it for a quorum";
  if (std::exchange(logged_, line) != line) log_warning(name(), line);
}

void NodeFollower::add_to(dashboard::NodeReport& report) const {
  using revision::FollowState;
  if (!follower_ || !report.change.empty()) return;
  const FollowState state = follower_->state();
  if (state == FollowState::Refused) {
    report.change = "stays in effect, because the cluster refused the followed file; see the log";
  } else if (state == FollowState::Held) {
    report.change = fmt::format("keeps {} until the followed file permits the loss of data",
                                fmt::join(kept_, ", "));
  } else if (state == FollowState::Overridden) {
    report.change = "was applied after the followed file, and differs from it";
  }
}

void NodeFollower::add_metrics(MetricsText& out) const {
  if (!follower_) return;
  out.gauge("parley_followed_file_info", "With --follow: the node's file, and what became of it.",
            {{"sha256", file_->sha256}, {"state", follow_state_name(follower_->state())}}, 1);
}

}  // namespace parley
