// SPDX-License-Identifier: Apache-2.0
#include "apps/host/revision/revision_routes.h"

#include <charconv>
#include <sstream>

#include "apps/host/admin/request_audit.h"
#include "apps/host/revision/change_view.h"

namespace parley::revision {
namespace {

HttpResponse encoded_response(const auto& value) {
  return {.content_type = "application/octet-stream",
          .body = std::string{text_of(encode_fields(value))}};
}

template <class View = ChangeView>
HttpResponse change_response(const std::type_identity_t<Result<View>>& view) {
  if (!view) {
    return {.status = view.error().code == ErrorCode::Unavailable ? 503 : 409,
            .body = view.error().message};
  }
  return encoded_response(*view);
}

ChangeView change_view_of(const Revision& revision) {
  ChangeView view{.number = revision.number,
                  .version = revision.version,
                  .steps_done = revision.steps_done,
                  .failure = revision.failure};
  for (const PlanStep& step : revision.steps) view.steps.push_back(step.text);
  return view;
}

ChangeView watched_view(Reconciler& reconciler, const NodeEnvironment& node, bool wants_details) {
  reconciler.watch();
  const ChangeProgress progress = reconciler.progress();
  const Revision& current = *progress.revision;
  ChangeView result = change_view_of(current);
  result.is_settled = progress.is_settled && progress.problem.empty();
  result.detail = progress.problem.empty()
                      ? progress.detail
                      : "this node cannot run the revision: " + progress.problem;
  result.is_trusted =
      electorate_of(node.tables().deployment, current.voters).trusted.contains(node.self());
  if (!wants_details) return result;
  result.details.emplace();
  if (!current.is_first())
    result.details->differences = differences_of_nodes(current, reconciler.last_survey());
  return result;
}

ApplyRequest apply_request_of(const ChangeRequest& change, const std::string& query) {
  ApplyRequest request{change};
  std::istringstream parts{query};
  for (std::string part; std::getline(parts, part, '&');) {
    const std::string value = part.substr(part.find('=') + 1);
    if (part.starts_with("base="))
      std::from_chars(value.data(), value.data() + value.size(), request.base.emplace(UINT64_MAX));
    if (part.starts_with("user=")) request.user = value;
    if (part.starts_with("rollback="))
      std::from_chars(value.data(), value.data() + value.size(),
                      request.restores.emplace(UINT64_MAX));
  }
  return request;
}

Result<ChangePlanner> planner_of(const HttpRequest& request, RevisionSource& source,
                                 const Deployment& deployment) {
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
  ApplyRequest asked = apply_request_of(*change, request.query);
  asked.is_preview = request.path == "/revision/plan";
  return source.planner_for(std::move(asked));
}

void log_apply(const AuditedRequest& asked, const Result<ChangePlan>& plan) {
  if (plan && plan->is_new)
    asked.log("apply revision " + std::to_string(plan->next.number), ActionOutcome::Accepted);
  if (!plan && plan.error().code == ErrorCode::Unavailable)
    asked.log("apply", ActionOutcome::Unknown);
}

void serve_history(RevisionSource& source, NodeEnvironment& node,
                   const HttpListener::Respond& respond) {
  const auto history = std::make_shared<std::vector<PastRevision>>();
  node.revision_loader()->write_aside(
      [&source, history] {
        *history = source.history();
        // In a list, an optional field cannot be left out.
        for (PastRevision& each : *history) each.plugins = each.plugins.value_or(PluginPins{});
        return Status{};
      },
      [respond, history](const Status&) { respond(encoded_response(*history)); });
}

}  // namespace

void serve_revision(RevisionControl& revisions, RevisionSource& source, NodeEnvironment& node,
                    const HttpRequest& request, const HttpListener::Respond& respond) {
  Reconciler& reconciler = revisions.reconciler();
  const bool wants_details = request.query.starts_with("details");
  if (request.path == "/revision/history") return serve_history(source, node, respond);
  if (request.method != "POST")
    return respond(change_response(watched_view(reconciler, node, wants_details)));
  AuditedRequest asked{node.name(node.self()), request};
  if (request.path == "/revision/cancel") {
    return reconciler.cancel(
        [&reconciler, &node,
         answer = asked.logging("cancel the apply", respond, ActionOutcome::Accepted)](
            const Status& status) {
          answer(status ? change_response(watched_view(reconciler, node, false))
                        : change_response(status.error()));
        });
  }
  const Result<ChangePlanner> planner = planner_of(request, source, node.tables().deployment);
  if (!planner) return respond(change_response(planner.error()));
  // Only root and the node's own user can open the socket, so the name from `sudo` says more.
  if (const std::string user = apply_request_of({}, request.query).user; !user.empty())
    asked.user = user;
  const bool applies = request.path != "/revision/plan";
  revisions.request(*planner, applies,
                    [respond, wants_details, applies, asked](const Result<ChangePlan>& plan) {
                      if (applies) log_apply(asked, plan);
                      if (!plan) return respond(change_response(plan.error()));
                      ChangeView planned = change_view_of(plan->next);
                      planned.is_new = plan->is_new;
                      planned.warnings = plan->warnings;
                      planned.memory_bytes = plan->memory_bytes;
                      if (wants_details) planned.details = {plan->losses, plan->edits};
                      respond(change_response(planned));
                    });
}

void serve_recovery(recover::ClusterRecovery& recovery, const HttpRequest& request,
                    const HttpListener::Respond& respond) {
  const auto answer = [respond, wants_details = request.query.starts_with("details")](
                          Result<recover::RecoveryView> view) {
    if (view && !wants_details) view->details.reset();
    respond(change_response<recover::RecoveryView>(view));
  };
  if (request.path == "/recover/progress") return answer(recovery.progress());
  std::optional<std::uint64_t> confirmed;
  if (request.path == "/recover/begin") {
    const std::string& body = request.body;
    std::from_chars(body.data(), body.data() + body.size(), confirmed.emplace());
  }
  recovery.coordinator().request(confirmed, answer);
}

}  // namespace parley::revision
