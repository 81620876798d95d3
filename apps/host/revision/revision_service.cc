// SPDX-License-Identifier: Apache-2.0
#include "apps/host/revision/revision_service.h"

#include "apps/host/dashboard/resource_use.h"
#include "apps/host/os/log.h"
#include "apps/host/os/metrics.h"
#include "apps/host/revision/registry_frames.h"
#include "apps/host/revision/revision_file.h"
#include "apps/service/object_service.h"

namespace parley::revision {
namespace {

HttpResponse change_response(const Result<ChangeView>& view) {
  if (!view) {
    return {.status = view.error().code == ErrorCode::Unavailable ? 503 : 409,
            .body = view.error().message};
  }
  return {.content_type = "application/octet-stream",
          .body = std::string{text_of(encode_fields(*view))}};
}

ChangeView change_view_of(const Revision& revision) {
  ChangeView view{.number = revision.number,
                  .version = revision.version,
                  .steps_done = revision.steps_done,
                  .failure = revision.failure};
  for (const PlanStep& step : revision.steps) view.steps.push_back(step.text);
  return view;
}

/// It is public, so it omits reasons, which can quote the file. Empty if the change is complete.
std::string change_in_words(const Revision& revision) {
  if (revision.steps_done == revision.steps.size()) return {};
  return (revision.failure.empty() ? "is at step " : "was abandoned at step ") +
         std::to_string(revision.steps_done + 1) + " of " + std::to_string(revision.steps.size()) +
         ": " + revision.steps[revision.steps_done].text;
}

}  // namespace

RevisionService::RevisionService(Parts parts, RegistryState stored)
    : parts_(std::move(parts)),
      reconciler_(parts_.service, *this, parts_.progress, std::move(stored)) {
  if (const SharedRevision& current = reconciler_.revision())
    parts_.links.require_origin(current->origin_digest);
}

bool RevisionService::on_frame(PrincipalId from, ByteView frame) {
  const auto message = open_registry_frame(parts_.links, from, parts_.service.self(), frame);
  if (message) reconciler_.on_message(from, *message);
  return message.has_value();
}

void RevisionService::send(PrincipalId to, ByteView message) {
  send_registry_frame(parts_.links, to, message);
}

void RevisionService::store(const RegistryState& state, Done done) {
  parts_.host_loop.post([this, state, done = std::move(done)] {
    parts_.loop.post(
        [done, status = write_revision_file(parts_.directory, state)] { done(status); });
  });
}

void RevisionService::adopt(SharedRevision revision, bool check_only, Done done) {
  ReloadRequest request;
  request.check_only = check_only;
  request.adoption = [this, next = std::move(revision), check_only] {
    return parts_.source.deployment_for(next, check_only);
  };
  parts_.reload(
      std::move(request), [this, check_only, done = std::move(done)](const ReloadOutcome& outcome) {
        parts_.loop.post([this, check_only, done, outcome] {
          if (!check_only && !outcome.applied &&
              std::exchange(logged_, outcome.message) != outcome.message) {
            log_error_with_data(outcome.nodes, "cannot run the cluster's revision yet",
                                ": " + outcome.message);
          }
          done(outcome.applied ? Status{} : Error{ErrorCode::Configuration, outcome.message});
        });
      });
}

std::uint64_t RevisionService::memory_free_bytes() {
  if (const auto now = SteadyClock::now(); now - memory_read_at_ > 5s) {
    memory_read_at_ = now;
    dashboard::NodeReport use;
    dashboard::read_resource_use({}, use);
    memory_free_bytes_ =
        use.memory_limit_bytes - std::min(use.memory_limit_bytes, use.memory_resident_bytes);
  }
  return memory_free_bytes_;
}

void RevisionService::on_stored(const Revision& revision) {
  parts_.links.require_origin(revision.origin_digest);
  const PrincipalId self = parts_.service.self();
  std::string text = change_in_words(revision);
  if (text.empty()) text = "is applied";
  if (!revision.present().contains(self)) text += ", and has removed this node";
  text = "revision " + std::to_string(revision.number) + ' ' + text;
  if (std::exchange(logged_, text) == text) return;
  if (revision.failure.empty()) return log_info(revision.names_of({self}), text);
  log_error_with_data(revision.names_of({self}), text, ": " + revision.failure);
}

void RevisionService::add_to(dashboard::NodeReport& report) {
  const ChangeProgress progress = reconciler_.progress();
  if (progress.revision == nullptr) return;
  report.revision = progress.revision->number;
  report.change = change_in_words(*progress.revision);
  report.revision_refused = !progress.problem.empty();
}

void RevisionService::add_metrics(MetricsText& out) const {
  const ChangeProgress progress = reconciler_.progress();
  const Revision none;
  const Revision& current = progress.revision == nullptr ? none : *progress.revision;
  out.gauge("parley_apply_revision",
            "The latest revision of the deployment; 0 before the first apply.", {},
            static_cast<double>(current.number));
  out.gauge("parley_apply_steps_remaining", "Steps that the running apply has not finished.", {},
            current.step() == nullptr
                ? 0
                : static_cast<double>(current.steps.size() - current.steps_done));
  out.gauge("parley_apply_refused", "1 while this node cannot run the latest revision.", {},
            progress.problem.empty() ? 0 : 1);
}

ChangeView RevisionService::view() {
  reconciler_.watch();
  const ChangeProgress progress = reconciler_.progress();
  const Revision none;
  const Revision& current = progress.revision == nullptr ? none : *progress.revision;
  ChangeView result = change_view_of(current);
  result.is_settled = progress.is_settled && progress.problem.empty();
  result.detail = progress.problem.empty()
                      ? progress.detail
                      : "this node cannot run the revision: " + progress.problem;
  result.is_trusted = electorate_of(parts_.service.tables().deployment, current.voters)
                          .trusted.contains(parts_.service.self());
  return result;
}

void RevisionService::serve(const HttpRequest& request, const HttpListener::Respond& respond) {
  if (request.method != "POST") return respond(change_response(view()));
  if (request.path == "/revision/cancel") {
    return reconciler_.cancel([this, respond](const Status& status) {
      respond(status ? change_response(view()) : change_response(status.error()));
    });
  }
  const Result<Planning> planning = planning_of(request);
  if (!planning) return respond(change_response(planning.error()));
  plan(*planning, request.path != "/revision/plan", respond);
}

Result<RevisionService::Planning> RevisionService::planning_of(const HttpRequest& request) const {
  if (request.path == "/revision/members") {
    const std::size_t gap = request.body.find(' ');
    const Result<MemberChange> change =
        read_member_change(parts_.service.tables().deployment, request.body.substr(gap + 1));
    if (!change) return change.error();
    return Planning{[object = request.body.substr(0, gap), change](
                        const Revision& current, const Survey& survey, const DocumentReader& read) {
      return plan_member_change(current, object, *change, survey, read);
    }};
  }
  const auto change = decode_fields<ChangeRequest>(view_of(request.body));
  if (!change || (request.path != "/revision/plan" && request.path != "/revision/apply")) {
    return Error{ErrorCode::Configuration, "expected a request of `parley plan` or `parley apply`"};
  }
  return Planning{
      [change](const Revision& current, const Survey& survey, const DocumentReader& read) {
        return plan_change(current, *change, survey, read);
      }};
}

void RevisionService::plan(const Planning& planning, bool applies,
                           const HttpListener::Respond& respond) {
  reconciler_.survey([=, this](const Survey& survey) {
    parts_.host_loop.post([=, this, current = reconciler_.revision()] {
      const auto with_survey = [&](const Revision& from, const DocumentReader& read) {
        return planning(from, survey, read);
      };
      const Result<ChangePlan> made = parts_.source.plan(current, with_survey, applies);
      parts_.loop.post([=, this] {
        made ? on_planned(*made, applies, respond) : respond(change_response(made.error()));
      });
    });
  });
}

void RevisionService::on_planned(const ChangePlan& plan, bool applies,
                                 const HttpListener::Respond& respond) {
  ChangeView planned = change_view_of(plan.next);
  planned.is_new = plan.is_new;
  planned.warnings = plan.warnings;
  planned.memory_bytes = plan.memory_bytes;
  if (!applies || !plan.is_new) return respond(change_response(planned));
  reconciler_.submit(plan.next, [respond, planned](const Status& status) {
    respond(status ? change_response(planned) : change_response(status.error()));
  });
}

}  // namespace parley::revision
