// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/conformance/effect_text.h"

#include <array>

#include "apps/lab/conformance/breach.h"
#include "core/base/digest.h"
#include "core/base/overloaded.h"
#include "core/pool/notes.h"

namespace parley {
namespace {

std::string text(std::uint64_t number) {
  return " " + std::to_string(number);
}

std::string text(Duration duration) {
  return " " + std::to_string(duration.count());
}

std::string text(const SharedBytes& bytes) {
  return " " + to_hex(bytes.view());
}

std::string text(const PrincipalSet& set) {
  std::string list;
  set.for_each([&](PrincipalId member) {
    list += (list.empty() ? "" : ",") + std::to_string(member.value);
  });
  return " {" + list + "}";
}

std::string describe_members(const Membership& membership) {
  std::string line =
      text(membership.epoch.value) + text(membership.members) + text(membership.learners);
  for (const PrincipalId member : membership.order) line += text(member.value);
  return line;
}

std::string describe_change(const Persist& persist) {
  return std::visit(
      overloaded{
          [](const Append& append) { return "append" + text(append.record); },
          [](const TruncateSuffix& cut) { return "truncate_suffix" + text(cut.index.value); },
          [](const TrimPrefix& trim) { return "trim_prefix" + text(trim.index.value); },
          [](const Snapshot& snapshot) {
            std::string line = "snapshot" + text(snapshot.index.value);
            for (const SharedBytes& chunk : snapshot.chunks) line += text(chunk);
            return line;
          },
      },
      persist.change);
}

std::string describe_note(const Note& note) {
  std::string line = std::string("note ") + note.declaration->name;
  for (const std::uint64_t value : note.values) line += text(value);
  // Only an interpreted role knows the position of an undefined expression.
  return note.declaration == &program_notes::undefined ? line : line + text(note.detail);
}

std::string describe_publish(const Publish& publish) {
  return "publish" + text(publish.id.value) + text(publish.verifiers) + text(publish.auditors) +
         text(publish.type.value) + text(publish.record) +
         (publish.until_progress ? " until_progress" : "") + (publish.durable ? " durable" : "");
}

std::string describe_call(const Submit& call) {
  if (call.port == port_pull && decode_pull(call.value)) return "a pull";
  if (const auto invoke = decode_invoke(call.value); call.port == port_invoke && invoke)
    return "an invoke of " + quoted_bytes(invoke->method) + " on branch" + text(invoke->branch);
  if (const auto push = decode_push(call.value); call.port == port_push && push)
    return "a push of branch" + text(push->branch);
  return quoted_bytes(call.value) + " on port" + text(call.port.value);
}

}  // namespace

std::string describe(const Effect& effect) {
  return std::visit(
      overloaded{
          [](const Publish& publish) { return describe_publish(publish); },
          [](const Progress& progress) { return "progress" + text(progress.id.value); },
          [](const Send& send) {
            return "send" + text(send.to.value) + text(send.type.value) + text(send.record);
          },
          [](const Local& local) {
            return "local" + text(local.port.value) + text(local.request.value) + text(local.value);
          },
          [](const Persist& persist) { return describe_change(persist); },
          [](const SetTimer& timer) {
            return "set_timer" + text(timer.timer.value) + text(timer.min) + text(timer.max) +
                   text(static_cast<std::uint64_t>(timer.lease.side)) + text(timer.lease.lease);
          },
          [](const CancelTimer& timer) { return "cancel_timer" + text(timer.timer.value); },
          [](const ChangeMembership& change) {
            return "change_membership" + describe_members(*change.membership);
          },
          [](const Draw& draw) { return "draw" + text(draw.bound); },
          [](const Decide& decide) {
            return "decide" + text(decide.position) + text(decide.value) + text(decide.partition);
          },
          [](const Output& output) {
            return "output" + text(output.port.value) + text(output.value);
          },
          [](const Reply& reply) {
            return "reply" + text(reply.request.value) + text(reply.value);
          },
          [](const Note& note) { return describe_note(note); },
      },
      effect);
}

std::string describe(const Effects& effects) {
  std::string lines;
  for (const Effect& effect : effects) {
    const Note* note = std::get_if<Note>(&effect);
    if (note != nullptr && note->declaration == &undefined_condition_note) continue;
    lines += describe(effect) + "\n";
  }
  return lines;
}

std::string member_text(PrincipalId member) {
  return "member" + text(member.value);
}

std::string describe_input(PrincipalId member, const Input& input) {
  const auto words = overloaded{
      [](const Start& start) {
        const Recovered& log = start.recovered;
        return "starts with" + text(log.records.size()) + " records" +
               (log.snapshot_index.value == 0 ? "" : " and a snapshot");
      },
      [](const Deliver& message) {
        return "receives " + quoted_bytes(message.record) + " of type" + text(message.type.value) +
               " from " + member_text(message.issuer);
      },
      [](const Submit& call) {
        return "gets call" + text(call.request.value) + ", " + describe_call(call);
      },
      [](const Answered& answer) {
        return "gets " + quoted_bytes(answer.value) + " for its Local" + text(answer.request.value);
      },
      [](const TimerFired& fired) { return "has its timer" + text(fired.timer.value) + " fire"; },
      [](const Drawn& drawn) { return "draws" + text(drawn.value); },
      [](const MembershipChanged&) { return std::string{"learns of new members"}; }};
  return member_text(member) + ' ' + std::visit(words, input);
}

std::string describe_outcome(const std::optional<Outcome>& outcome) {
  if (!outcome) return "nothing that is an Outcome";
  constexpr std::array kinds{"Ok", "Preempted", "NoQuorum", "Stale", "Unknown"};
  std::string line = kinds.at(static_cast<std::size_t>(outcome->kind));
  if (outcome->owner) line += " by " + member_text(*outcome->owner);
  if (outcome->kind != OutcomeKind::Ok) return line;
  if (outcome->branch != 0) line += " on branch" + text(outcome->branch);
  return line + " at time" + text(outcome->position.time) + ", version" +
         text(outcome->position.version) + ", with the value " + quoted_bytes(outcome->value);
}

}  // namespace parley
