// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/deployment/replayed_invariants.h"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <iterator>

#include "apps/parley/traces/trace_check.h"
#include "core/text/text.h"

namespace parley {

TracedInvariants check_replayed_invariants(const OpenedDeployment& opened,
                                           const std::vector<std::string>& traces) {
  TracedInvariants result;
  const std::vector<ProgramEntry>& programs = opened.deployment.programs;
  if (std::any_of(programs.begin(), programs.end(),
                  [](const ProgramEntry& entry) { return entry.topology.empty(); })) {
    std::vector<TraceFile> files;
    for (const std::string& name : traces) {
      std::ifstream in{name, std::ios::binary};
      files.push_back({name, {std::istreambuf_iterator<char>{in}, {}}});
    }
    TraceCheckOptions options;
    options.invariants = true;
    options.invariants_time_limit = default_invariants_time_limit;
    if (const Result<TraceReport> report = check_traces(files, options)) {
      result.checked = report->invariants;
      result.unchecked = report->invariants_unchecked;
      result.violated = report->violated;
      if (!result.violated.empty()) result.finding = report->findings.back();
    } else {
      result.unchecked.push_back("invariants: " + report.error().message);
    }
  }
  for (const ObjectEntry& object : opened.deployment.objects) {
    if (!opened.backend_sources.contains(object.backend.name)) continue;
    result.unchecked.push_back("object " + object.name + ": the invariants of " +
                               object.backend.name + "; `parley simulate` checks them");
  }
  return result;
}

std::string invariants_text(const TracedInvariants& invariants) {
  std::string text;
  if (const std::optional<TraceFinding>& found = invariants.finding) {
    text = fmt::format("{}: event {}: {}, {}: {}\n  {}\n", found->file, found->event,
                       printable(found->program), found->finding.place, found->finding.what,
                       found->finding.found);
  } else if (invariants.checked > 0) {
    text = count_text(invariants.checked, "invariant") + " checked after each firing\n";
  }
  for (const std::string& why : invariants.unchecked) {
    text += "not checked: " + printable(why) + '\n';
  }
  return text;
}

void write_invariants(JsonWriter& json, const TracedInvariants& invariants) {
  json.key("invariants").begin_object().key("checked").number(invariants.checked);
  json.key("unchecked").texts(invariants.unchecked);
  if (const std::optional<TraceFinding>& found = invariants.finding) {
    json.key("violation").begin_object().key("name").text(invariants.violated);
    json.key("instance").text(found->program).key("file").text(found->file);
    json.key("event").number(found->event).key("place").text(found->finding.place);
    json.key("message").text(found->finding.what + ": " + found->finding.found).end_object();
  }
  json.end_object();
}

}  // namespace parley
