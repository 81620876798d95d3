// SPDX-License-Identifier: Apache-2.0
#include "apps/control/recover/set_aside_watch.h"

#include <fmt/format.h>

#include "apps/control/records/record.h"

namespace parley::recover {
namespace {

constexpr Duration copies_ask_pause_min = 250ms;
constexpr Duration copies_ask_pause_max = 60s;
constexpr Duration earlier_folder_check_interval = 1s;

std::string describe_excess(const EarlierLog& log, const SurvivingLog& kept) {
  if (!log.is_measured) return fmt::format("a log of {} whose end it cannot read", log.object);
  if (kept.tip.index == 0)
    return fmt::format("a log of {} of which the recovery had no copy", log.object);
  return fmt::format(
      "a log of {} up to entry {} of ballot {}, while the recovered copy ended at entry {} of "
      "ballot {}",
      log.object, log.end.tip.index, log.end.tip.ballot, kept.tip.index, kept.tip.ballot);
}

}  // namespace

Status write_recovered_copies(const FilePath& directory, const RecoveredCopies& copies) {
  return records::Record{directory, records::Kind::RecoveredCopies}.write_fields(copies);
}

bool exceeds_recovered_copy(InstanceId instance, const EarlierLog& log,
                            const RecoveredCopies& copies, const revision::Revision& current) {
  if (log.is_measured && log.end.tip.index == 0) return false;
  const auto kept = copies.logs.find(instance);
  // Unless the recovery has dropped the instance knowingly, an apply that it missed has added it.
  if (kept == copies.logs.end()) return !std::ranges::contains(current.deleted, instance);
  // A longer log of an earlier ballot has only entries that never committed, because the leader of
  // the later ballot had all committed ones.
  return !log.is_measured || log.end.tip > kept->second.tip ||
         log.end.committed > kept->second.tip.index;
}

SetAsideWatch::SetAsideWatch(NodeEnvironment& environment, revision::RevisionControl& revisions,
                             Send send)
    : environment_(environment), revisions_(revisions), send_(std::move(send)) {
  const revision::Revision& current = *revisions_.reconciler().revision();
  if (!current.recovery) return;
  const records::Record record{environment_.directory(), records::Kind::RecoveredCopies};
  // The record may be that of an earlier generation, or of a recovery that was never decided.
  if (auto stored = record.find_fields<RecoveredCopies>();
      stored && stored->recovery == current.generation().id)
    take_copies(*std::move(stored));
}

void SetAsideWatch::on_message(PrincipalId from, const RecoverMessage& message) {
  if (message.kind == RecoverMessage::Kind::AskCopies) {
    if (!copies_) return;
    return send_(
        from, {.kind = RecoverMessage::Kind::Copies, .payload = revision::encode_fields(*copies_)});
  }
  const revision::Revision& current = *revisions_.reconciler().revision();
  const auto copies = revision::decode_fields<RecoveredCopies>(message.payload);
  if (copies_ || !copies || !current.recovery || copies->recovery != current.generation().id)
    return;
  take_copies(*copies);
  // If the write fails, the node asks again after its next start.
  environment_.revision_loader()->write_aside(
      [directory = environment_.directory(), copies] {
        return write_recovered_copies(directory, *copies);
      },
      [](const Status& /*written*/) {});
}

void SetAsideWatch::take_copies(RecoveredCopies copies) {
  PARLEY_ASSERT(!copies_ && findings_.empty());
  copies_ = std::move(copies);
  due_at_ = {};
  for (const EarlierFolder& folder : read_earlier_folders(environment_.directory())) {
    for (const auto& [instance, log] : folder.logs) {
      if (!exceeds_recovered_copy(instance, log, *copies_, *revisions_.reconciler().revision()))
        continue;
      const auto kept = copies_->logs.find(instance);
      findings_.push_back(
          {folder.path,
           "Its folder " + folder.path.filename() + " has " +
               describe_excess(log, kept == copies_->logs.end() ? SurvivingLog{} : kept->second)});
    }
  }
  if (const std::optional<Condition> found = condition())
    environment_.log(LogLevel::Warning, found->detail + ' ' + rule_of(found->kind).remedy);
}

void SetAsideWatch::poll() {
  const revision::Revision& current = *revisions_.reconciler().revision();
  if (!current.recovery || environment_.now() < due_at_) return;
  if (copies_) return forget_removed_folder();
  ask_pause_ = std::clamp(2 * ask_pause_, copies_ask_pause_min, copies_ask_pause_max);
  due_at_ = environment_.now() + ask_pause_;
  (current.present() - PrincipalSet{environment_.self()}).for_each([this](PrincipalId peer) {
    send_(peer, {RecoverMessage::Kind::AskCopies});
  });
}

/// Looks at one folder in turn, and off the node's thread, because the disk may hang.
void SetAsideWatch::forget_removed_folder() {
  if (findings_.empty()) return;
  due_at_ = environment_.now() + earlier_folder_check_interval;
  const FilePath folder = findings_[next_folder_++ % findings_.size()].folder;
  environment_.revision_loader()->write_aside(
      [folder] {
        return folder.is_missing() ? Error{ErrorCode::Io, "it is missing"} : Status{};
      },
      [this, folder](const Status& is_there) {
        if (is_there) return;
        std::erase_if(findings_, [&](const Finding& each) { return each.folder == folder; });
      });
}

std::optional<Condition> SetAsideWatch::condition() const {
  if (findings_.empty()) return std::nullopt;
  std::string detail = environment_.name(environment_.self()) +
                       " may have acknowledged writes that `parley recover` has not kept.";
  for (const Finding& finding : findings_) detail += ' ' + finding.text + '.';
  return Condition{ConditionKind::WritesSetAside, "", std::move(detail)};
}

}  // namespace parley::recover
