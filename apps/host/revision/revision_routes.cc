// SPDX-License-Identifier: Apache-2.0
#include "apps/host/revision/revision_routes.h"

#include "apps/host/revision/change_view.h"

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

ChangeView watched_view(Reconciler& reconciler, const NodeEnvironment& node) {
  reconciler.watch();
  const ChangeProgress progress = reconciler.progress();
  const Revision none;
  const Revision& current = progress.revision == nullptr ? none : *progress.revision;
  ChangeView result = change_view_of(current);
  result.is_settled = progress.is_settled && progress.problem.empty();
  result.detail = progress.problem.empty()
                      ? progress.detail
                      : "this node cannot run the revision: " + progress.problem;
  result.is_trusted =
      electorate_of(node.tables().deployment, current.voters).trusted.contains(node.self());
  return result;
}

Result<ChangePlanner> planner_of(const HttpRequest& request, const Deployment& deployment) {
  if (request.path == "/revision/members") {
    const std::size_t gap = request.body.find(' ');
    const Result<MemberChange> change =
        read_member_change(deployment, request.body.substr(gap + 1));
    if (!change) return change.error();
    return planner_for(request.body.substr(0, gap), *change);
  }
  const auto change = decode_fields<ChangeRequest>(view_of(request.body));
  if (!change || (request.path != "/revision/plan" && request.path != "/revision/apply")) {
    return Error{ErrorCode::Configuration, "expected a request of `parley plan` or `parley apply`"};
  }
  return ChangePlanner{
      [plan = planner_for(*change), query = request.query](
          const Revision& current, const Survey& survey, const DocumentReader& read) {
        if (query.find("number=") == std::string::npos ||
            query.ends_with("number=" + std::to_string(current.number + 1)))
          return plan(current, survey, read);
        return Result<ChangePlan>{
            Error{ErrorCode::Configuration,
                  "nothing was changed, because revision " + std::to_string(current.number) +
                      " was applied after the plan was made; repeat the command"}};
      }};
}

}  // namespace

void serve_revision(RevisionControl& revisions, const NodeEnvironment& node,
                    const HttpRequest& request, const HttpListener::Respond& respond) {
  Reconciler& reconciler = revisions.reconciler();
  if (request.method != "POST") return respond(change_response(watched_view(reconciler, node)));
  if (request.path == "/revision/cancel") {
    return reconciler.cancel([&reconciler, &node, respond](const Status& status) {
      respond(status ? change_response(watched_view(reconciler, node))
                     : change_response(status.error()));
    });
  }
  const Result<ChangePlanner> planner = planner_of(request, node.tables().deployment);
  if (!planner) return respond(change_response(planner.error()));
  revisions.request(*planner, request.path != "/revision/plan",
                    [respond, wants_details = request.query.starts_with("details")](
                        const Result<ChangePlan>& plan) {
                      if (!plan) return respond(change_response(plan.error()));
                      ChangeView planned = change_view_of(plan->next);
                      planned.is_new = plan->is_new;
                      planned.warnings = plan->warnings;
                      planned.memory_bytes = plan->memory_bytes;
                      if (wants_details) planned.details = {plan->losses, plan->edits};
                      respond(change_response(planned));
                    });
}

}  // namespace parley::revision
