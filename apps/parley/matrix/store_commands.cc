// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/matrix/store_commands.h"

#include "apps/lab/matrix/scenario_run.h"
#include "apps/service/transfer/branch_call.h"
#include "apps/service/transfer/export_parts.h"
#include "apps/service/transfer/state_capture.h"

namespace parley::matrix {
namespace {

/// Passes a callback to `ask`, and waits for its argument.
template <class Answer, class Ask>
std::optional<Answer> await_answer(Cluster& cluster, const Ask& ask) {
  const auto answer = std::make_shared<std::optional<Answer>>();
  ask([answer](const Answer& given) { *answer = given; });
  cluster.await(patience, [&] { return answer->has_value(); });
  return *answer;
}

}  // namespace

Status StoreCommands::apply(const revision::ChangePlanner& plan) const {
  const auto planned = await_answer<Result<revision::ChangePlan>>(
      cluster, [&](const auto& done) { revisions.request(plan, true, done); });
  if (!planned) return Error{ErrorCode::Unavailable, "the node did not answer"};
  if (!*planned) return planned->error();
  revision::Reconciler& reconciler = revisions.reconciler();
  cluster.await(2 * patience, [&] {
    reconciler.watch();
    return reconciler.progress().is_settled;
  });
  const revision::ChangeProgress progress = reconciler.progress();
  if (progress.is_settled && progress.revision->failure.empty()) return {};
  return Error{ErrorCode::Unavailable,
               "the change did not complete: " + progress.revision->failure + progress.detail};
}

Status StoreCommands::members(const Words& change, Words& names) const {
  using Kind = MembersAnswer::Kind;
  const Tables& tables = service.tables();
  if (!change.empty() && !has_changing_members(tables, object) &&
      service.has_single_log(object.id)) {
    const MemberChange wanted = *read_member_change(tables.deployment, change[0] + ' ' + change[1]);
    const std::string name = object.name;
    if (Status applied = apply(revision::planner_for(name, wanted)); !applied) return applied;
    for (const PrincipalId member : revisions.reconciler().revision()->current(name)->founders)
      names.push_back(member_name(tables, member));
    return {};
  }
  const auto answer = await_answer<MembersAnswer>(cluster, [&](const MemberChanger::Done& done) {
    if (change.empty()) return changer.read(object, done);
    changer.change(object, *read_member_change(tables.deployment, change[0] + ' ' + change[1]),
                   done);
  });
  if (!answer || answer->kind == Kind::BackendRefused)
    return Error{ErrorCode::Unavailable, "the backend did not take the request"};
  if (answer->kind != Kind::Done) {
    const bool is_refusal = answer->kind == Kind::Unsupported || answer->kind == Kind::Invalid;
    return Error{is_refusal ? ErrorCode::Configuration : ErrorCode::Unavailable, answer->reason};
  }
  for (const PrincipalId member : answer->members.order)
    names.push_back(member_name(tables, member));
  return {};
}

Status StoreCommands::export_state(Bytes& state) const {
  if (std::string why = transfer_refusal(service, object.id); !why.empty())
    return Error{ErrorCode::Configuration, std::move(why)};
  StateCapture capture{service, object.id};
  auto progress = StateCapture::Progress::Waiting;
  cluster.await(patience, [&] {
    progress = capture.poll();
    return progress != StateCapture::Progress::Waiting;
  });
  if (progress != StateCapture::Progress::Captured)
    return Error{ErrorCode::Unavailable, "the node could not capture the state"};
  ExportParts parts{capture.state()};
  while (parts.measure_part()) {
  }
  state.clear();
  for (ByteView part = parts.next(); !part.empty(); part = parts.next()) Writer{state}.raw(part);
  return {};
}

Status StoreCommands::import_state(ByteView state) const {
  Fingerprint sum;
  sum.add(state);
  const StatePiece piece{
      .upload = 1, .fingerprint = sum.value(), .size = state.size(), .bytes = state};
  const auto answer = await_answer<ServiceAnswer>(cluster, [&](const BranchAnswered& done) {
    submit_state_piece(service, object.id, piece, done);
  });
  const std::optional<Outcome> pushed = answer ? successful_outcome(*answer) : std::nullopt;
  const auto taken = pushed ? decode_upload_answer(pushed->value) : std::nullopt;
  if (taken && taken->kind == UploadAnswer::Kind::Done) return {};
  if (taken && taken->kind == UploadAnswer::Kind::More && taken->have == piece.size)
    return import_state(state);
  return Error{ErrorCode::Unavailable, "the object did not take the state"};
}

}  // namespace parley::matrix
