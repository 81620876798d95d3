// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/matrix/simulated_commands.h"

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

Status SimulatedCommands::members(const Words& change, Words& names) const {
  using Kind = MembersAnswer::Kind;
  const Tables& tables = service.tables();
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

Status SimulatedCommands::export_state(Bytes& state) const {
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

Status SimulatedCommands::import_state(ByteView state) const {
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
