// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/campaign/checks_report.h"

#include <fmt/format.h>

namespace parley {
namespace {

std::string coverage_text(const CheckTally& check) {
  std::string text = count_text(check.evaluations, check.unit);
  const std::string runs = count_text(check.runs_reached, "run");
  if (check.kind == CheckKind::Sometimes) {
    text += check.runs_reached == 0 ? ", never reached" : ", reached in " + runs;
  } else if (check.kind == CheckKind::LeadsTo) {
    text += check.runs_reached == 0 ? ", but its cause never occurred"
                                    : ", its cause occurred in " + runs;
  }
  if (check.excused > 0) {
    text += ", " + std::to_string(check.excused) + " excused after the loss of all full members";
  }
  if (check.runs_undecided > 0) text += ", undecided in " + count_text(check.runs_undecided, "run");
  return text;
}

void write_identity(JsonWriter& json, const CheckTally& check) {
  json.key("kind").text(name_of(check.kind));
  json.key("instance").text(check.instance).key("name").text(check.name);
}

void write_remarks(JsonWriter& json, const CheckTally& check) {
  json.key("remarks").begin_object();
  for (const auto& [remark, runs] : check.remarks) json.key(remark).number(runs);
  json.end_object();
}

}  // namespace

std::string checks_text(const std::vector<CheckTally>& checks) {
  std::string made;
  std::string omitted;
  for (const CheckTally& check : checks) {
    std::string& text = check.evaluations == 0 ? omitted : made;
    text += fmt::format("  {}: {}\n", title_of(check),
                        check.evaluations == 0 ? check.why_not : coverage_text(check));
    for (const auto& [remark, runs] : check.remarks) {
      text += fmt::format("    in {}: {}\n", count_text(runs, "run"), remark);
    }
  }
  return (made.empty() ? "checked: nothing\n" : "checked:\n" + made) +
         (omitted.empty() ? "" : "not checked:\n" + omitted);
}

void write_checks(JsonWriter& json, const std::vector<CheckTally>& checks) {
  json.key("checked").begin_array();
  for (const CheckTally& check : checks) {
    if (check.evaluations == 0) continue;
    write_identity(json.begin_object(), check);
    json.key("evaluations").number(check.evaluations).key("unit").text(check.unit);
    if (check.kind == CheckKind::Sometimes || check.kind == CheckKind::LeadsTo) {
      json.key("runs_reached").number(check.runs_reached);
    }
    if (check.kind == CheckKind::Invariant) json.key("excused").number(check.excused);
    json.key("runs_undecided").number(check.runs_undecided);
    write_remarks(json, check);
    json.end_object();
  }
  json.end_array().key("not_checked").begin_array();
  for (const CheckTally& check : checks) {
    if (check.evaluations > 0) continue;
    write_identity(json.begin_object(), check);
    json.key("reason").text(check.why_not);
    if (!check.remarks.empty()) write_remarks(json, check);
    json.key("runs_undecided").number(check.runs_undecided).end_object();
  }
  json.end_array();
}

}  // namespace parley
