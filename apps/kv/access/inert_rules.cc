// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/access/inert_rules.h"

#include <algorithm>

#include "apps/service/data_commands.h"

namespace parley::resp {
namespace {

struct AbsentNames {
  std::string_view prefix;
  std::string_view names;  ///< With a space before and after each.
};

constexpr AbsentNames absent_names[] = {
    {"@", " array bloom cms cuckoo json search tdigest timeseries topk "},
    {"",
     " arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget "
     "armset arnext arop arring arscan arseek arset clusterscan commandlog hotkeys increx "
     "trimslots vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vrem "
     "vsetattr vsim xcfgset xidmprecord xnack "},
    {"client|", " capa import-source "},
    {"cluster|",
     " addslots addslotsrange bumpepoch cancelslotmigrations count-failure-reports countkeysinslot "
     "delslots delslotsrange failover flushslot flushslots forget getkeysinslot getslotmigrations "
     "links meet migrateslots migration myshardid replicas replicate reset saveconfig "
     "set-config-epoch setslot slaves slot-stats syncslots "},
    {"commandlog|", " get help len reset "},
    {"hotkeys|", " get help reset start stop "},
    {"latency|", " graph "},
    {"memory|", " doctor malloc-stats purge stats "},
    {"module|", " help list load loadex unload "},
    {"script|", " show "}};

bool is_inert_rule(std::string_view rule) {
  if (!rule.starts_with('+') && !rule.starts_with('-')) return false;
  const std::string name = lower_case(rule.substr(1));
  return std::ranges::any_of(absent_names, [&](const AbsentNames& row) {
    return name.starts_with(row.prefix) &&
           row.names.contains(std::string{" "}.append(name, row.prefix.size()).append(" "));
  });
}

}  // namespace

std::string without_inert_rules(std::string_view word, bool has_database_rules) {
  std::string kept = word.starts_with('(') ? "(" : "";
  const std::string_view end = word.ends_with(')') ? ")" : "";
  word = word.substr(kept.size(), word.size() - kept.size() - end.size());
  for (;; kept += ' ') {
    const std::string_view rule = word.substr(0, word.find(' '));
    if (!is_inert_rule(rule) && (has_database_rules || !equal_words(rule, "ALLDBS"))) kept += rule;
    if (rule.size() == word.size()) return kept.append(end);
    word.remove_prefix(rule.size() + 1);
  }
}

}  // namespace parley::resp
