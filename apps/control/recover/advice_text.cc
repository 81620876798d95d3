// SPDX-License-Identifier: Apache-2.0
#include "apps/control/recover/advice_text.h"

#include <fmt/format.h>

#include <algorithm>

#include "apps/control/recover/backup_advice.h"
#include "core/text/text.h"

namespace parley::recover {

std::string advice_text(const KeptCopy& copy, std::span<const BackupCluster> clusters,
                        std::size_t chosen, const ClusterQuestion& question,
                        const std::string& file) {
  const std::vector<BackupSeries>& all = clusters[chosen].series;
  const std::string heading = "  Object " + copy.object + ": ";
  if (std::ranges::any_of(all, [](const BackupSeries& each) { return each.unreadable > 0; })) {
    return heading +
           "Some files cannot be read, and may have later writes. `parley backup list` names "
           "them.\n";
  }
  const BackupAdvice advice = advise_on_backup(copy, all);
  std::string text = heading + advice.reason + '\n';
  // A time would leave out the writes of its own millisecond, which the copy may have.
  std::string restore = fmt::format("parley backup restore {} {} --to latest --node {}",
                                    shell_word(file), copy.object, shell_word(advice.series));
  if (!cluster_to_restore(clusters, question, std::nullopt))
    restore += " --cluster " + clusters[chosen].id;
  if (advice.verdict == BackupAdvice::Verdict::Ahead) {
    text += fmt::format(
        "  Run this after the recovery and before the clients return, because it discards their\n"
        "  new writes:\n    {} --replace\n",
        restore);
  } else if (advice.verdict == BackupAdvice::Verdict::Covered) {
    text +=
        "  Do not restore the backup, because it has no later write. This holds only for the "
        "files\n"
        "  that were read here; the backup of a lost host may reach further.\n";
  } else {
    text += "  Do not restore the backup, because that could discard acknowledged writes.\n";
    if (advice.series.empty()) return text;
    text +=
        fmt::format("  To look into it, write its state to an export:\n    {} --output {}.state\n",
                    restore, copy.object);
  }
  return text;
}

}  // namespace parley::recover
