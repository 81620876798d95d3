// SPDX-License-Identifier: Apache-2.0
#include "apps/control/recover/restorer.h"

#include "apps/control/recover/saved_state.h"

namespace parley::recover {

revision::PeerTable::Verdict Restorer::advance(const revision::Revision& revision) {
  const revision::PlanStep& step = *revision.step();
  PARLEY_ASSERT(step.kind == revision::StepKind::Restore);
  if (!step.nodes.contains(environment_.self()))
    return {.detail = "waiting for " + revision.names_of(step.nodes)};
  // An object that starts empty is open at once, so its installer only waits for an answer.
  const FilePath file = saved_state_file(environment_.directory(), revision.generation().id,
                                         revision.instance(step.instance)->predecessor);
  const StateInstaller& installer =
      installers_
          .try_emplace(step.instance, environment_.driver(), step.instance, SavedStateReader{file})
          .first->second;
  if (installer.is_open()) return {revision::StepOutcome::Done};
  if (!installer.problem().empty()) return {.detail = installer.problem()};
  return {.detail = std::to_string(installer.installed_bytes() >> 20) + " MiB restored"};
}

void Restorer::clean_up(const revision::Revision& revision) const {
  if (!revision.recovery || revision.is_restoring()) return;
  for (const InstanceId source : revision.deleted)
    saved_state_file(environment_.directory(), revision.generation().id, source).discard();
}

}  // namespace parley::recover
