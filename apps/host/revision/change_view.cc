// SPDX-License-Identifier: Apache-2.0
#include "apps/host/revision/change_view.h"

#include "apps/control/start/earlier_call_limit.h"
#include "apps/host/revision/founding_key.h"
#include "apps/host/revision/settings.h"

namespace parley::revision {

std::vector<std::string> differences_of_nodes(const Revision& revision, const Survey& survey) {
  std::map<std::string, PrincipalSet> keeping;
  std::map<std::string, PrincipalSet> waiting;
  for (const auto& [node, facts] : survey.local) {
    for (const auto& [key, value] : facts.own_settings) {
      if (key == founding_key) continue;  // Release 0.4.0 takes it for a setting that it lacks.
      const std::string setting = std::string{key}.append(" = ").append(value);
      keeping[key == password_setting ? "another password" : setting].insert(node);
    }
    for (const std::string& key : facts.awaiting_restart) waiting[key].insert(node);
  }
  std::vector<std::string> lines;
  lines.reserve(keeping.size() + waiting.size());
  for (const auto& [setting, nodes] : keeping) {
    lines.push_back(
        revision.names_of(nodes) + (nodes.size() == 1 ? " keeps " : " keep ") + setting +
        (setting.ends_with(earlier_call_limit_shown) ? "" : ", from the host's own file"));
  }
  for (const auto& [key, nodes] : waiting) {
    lines.push_back(revision.names_of(nodes) + (nodes.size() == 1 ? " needs" : " need") +
                    " a restart for " + key);
  }
  return lines;
}

}  // namespace parley::revision
