// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/monitor/program_panels.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <span>

#include "apps/lang/mommie/compile.h"
#include "core/api/agent.h"
#include "core/pool/notes.h"
#include "oracle/hierarchy/notes.h"

namespace parley {
namespace {

using Notes = std::vector<const NoteDeclaration*>;

/// The inside of a PromQL string. It also hides `$`, with which Grafana's variables begin.
std::string promql_escaped(std::string_view text) {
  std::string escaped;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool special = byte < 0x20 || c == '"' || c == '\\' || c == '$';
    escaped += special ? fmt::format("\\x{:02x}", byte) : std::string(1, c);
  }
  return escaped;
}

/// Makes the panels of one instance.
class InstancePanels {
 public:
  explicit InstancePanels(std::string_view instance)
      : matchers_(R"(job="$job", exported_instance=")" + promql_escaped(instance) + '"') {}

  Panel pool_size() const {
    return {"Pool size",
            "Records in each node's KNOWN set. Steady growth means that the program does not "
            "FORGET old statements, or keeps them for a node that is down.",
            "short",
            {{"parley_program_known_records{" + matchers_ + "}", "{{instance}}"}}};
  }

  Panel escalations() const {
    return {"Escalations per stage",
            "Publications per second whose dissemination stage timed out. In the final stage, a "
            "node repeats a statement to all recipients that have not answered.",
            "ops",
            {{rate_by("stage", "parley_dissemination_escalations_total"), "stage {{stage}}"}}};
  }

  Panel outputs() const {
    return {"Outputs",
            "Outputs and upcalls per second, summed over all nodes.",
            "ops",
            {{rate_by("output", "parley_program_outputs_total"), "{{output}}"}}};
  }

  Panel rounds() const {
    return {"Rounds",
            "Rounds per second, by the node that leads the group. Zero means that it has stalled.",
            "ops",
            {{rate_by("instance", "parley_properties_round_total"), "{{instance}}"}}};
  }

  /// One line for each note, which the description explains.
  Panel events(const char* title, const Notes& notes) const {
    Panel panel{title, "Events per second, summed over all nodes.", "ops", {}};
    for (const NoteDeclaration* note : notes) {
      panel.description += fmt::format("\n\n{}: {}", note->name, note->help);
      panel.queries.push_back(
          {fmt::format("sum(rate(parley_{}_total{{{}}}[$__rate_interval]))", note->name, matchers_),
           note->name});
    }
    return panel;
  }

  Panel note_by_node(const NoteDeclaration& note) const {
    const std::string metric = fmt::format("parley_{}_total", note.name);
    return {note.name, note.help, "ops", {{rate_by("instance", metric.c_str()), "{{instance}}"}}};
  }

  /// Without names, the row shows whichever transitions the nodes report.
  PanelRow transitions(std::string title, const std::vector<std::string>& names) const {
    std::string pattern;
    for (const std::string& name : names) pattern += (pattern.empty() ? "" : "|") + name;
    const std::string only =
        names.empty() ? "" : ", transition=~\"" + promql_escaped(pattern) + '"';
    const auto rate = [&](const char* metric) { return rate_by("transition", metric, only); };
    const std::string waiting =
        " time from the first statement, input or timeout of a transition's newest clause until "
        "the transition fires. It includes the wait for a quorum and for conditions.";
    const std::string buckets =
        rate_by("transition, le", "parley_program_waiting_seconds_bucket", only);
    return {std::move(title),
            {{"Firings per transition",
              "Firings per second, summed over all nodes that play the role.",
              "ops",
              {{rate("parley_program_firings_total"), "{{transition}}"}}},
             {"Waiting time per transition, mean",
              "The mean" + waiting,
              "s",
              {{rate("parley_program_waiting_seconds_sum") + " / " +
                    rate("parley_program_waiting_seconds_count"),
                "{{transition}}"}}},
             {"Waiting time per transition, p99",
              "The 99th percentile of the" + waiting + " The smallest bucket ends at 0.1 ms.",
              "s",
              {{"histogram_quantile(0.99, " + buckets + ")", "{{transition}}"}}}}};
  }

 private:
  std::string rate_by(const char* labels, const char* metric, const std::string& more = {}) const {
    return fmt::format("sum by ({}) (rate({}{{{}{}}}[$__rate_interval]))", labels, metric,
                       matchers_, more);
  }

  std::string matchers_;
};

std::optional<mommie::Program> compiled_program(std::string_view source) {
  if (source.empty()) return std::nullopt;
  const SourceText text{"program", std::string{source}};
  Diagnostics ignored;  // They were reported when the deployment was read or the plugin was built.
  mommie::CompiledSource compiled = mommie::compile(text, ignored);
  if (!compiled.ok) return std::nullopt;
  return std::move(compiled.analysis.program);
}

void add_role_row(std::vector<PanelRow>& rows, const InstancePanels& panels,
                  const mommie::Role& role) {
  std::vector<std::string> names;
  names.reserve(role.transitions.size());
  for (const mommie::Transition& transition : role.transitions) names.push_back(transition.name);
  if (!names.empty()) rows.push_back(panels.transitions("Role " + role.name, names));
}

std::vector<PanelRow> hierarchy_rows(const InstancePanels& panels, const Protocols& protocols) {
  namespace notes = properties_notes;
  std::string names;
  for (const auto& protocol : protocols) {
    names += (names.empty() ? "" : ", ") + std::string{protocol->name()};
  }
  return {{(protocols.size() == 1 ? "Protocol " : "Protocols ") + names,
           {panels.rounds(),
            panels.events("Refused updates", {&notes::refused, &notes::update_refused})}},
          {"Hierarchy",
           {panels.events("Tokens", {&notes::cut, &notes::late, &notes::outdated}),
            panels.events("Membership", {&notes::promoted, &notes::suspected, &notes::removed}),
            panels.events("Stalls", {&notes::stuck, &notes::silent, &notes::detour})}}};
}

std::vector<PanelRow> native_backend_rows(const Catalogue& catalogue, const ObjectEntry& object) {
  const Plugin* const plugin = catalogue.find(PARLEY_KIND_BACKEND, object.backend.name);
  if (plugin == nullptr || plugin->descriptor->notes_count == 0) return {};
  const InstancePanels panels{object.name};
  PanelRow row{"Events of the plugin " + object.backend.name, {}};
  for (const NoteDeclaration* note :
       std::span{plugin->descriptor->notes, plugin->descriptor->notes_count}) {
    row.panels.push_back(panels.note_by_node(*note));
  }
  return {row};
}

}  // namespace

std::vector<PanelRow> program_panels(const OpenedDeployment& opened, const ProgramEntry& program) {
  const ProgramFactory& factory = *opened.catalogue->program(program.program.name);
  const InstancePanels panels{program.name};
  std::vector<RoleMembers> played = factory.roles(program.program.config);
  std::erase_if(played, [](const RoleMembers& role) { return role.members.empty(); });

  std::vector<PanelRow> rows;
  if (const Protocols protocols = factory.protocols(); !protocols.empty()) {
    rows = hierarchy_rows(panels, protocols);
  } else if (const std::optional<mommie::Program> source = compiled_program(factory.source())) {
    const Notes faults{&program_notes::undefined, &program_notes::refused,
                       &program_notes::input_refused, &program_notes::malformed};
    rows = {{"Program " + source->name,
             {panels.pool_size(), panels.escalations(), panels.events("Faults", faults)}}};
    for (const mommie::Role& role : source->roles) {
      const auto plays = [&](const RoleMembers& one) { return role.name == one.name; };
      if (std::any_of(played.begin(), played.end(), plays)) add_role_row(rows, panels, role);
    }
  } else {
    const parley_plugin& plugin =
        *opened.catalogue->find(PARLEY_KIND_PROGRAM, program.program.name)->descriptor;
    rows = {{"Plugin " + program.program.name, {panels.escalations()}}};
    const std::span notes{plugin.notes, plugin.notes_count};
    if (!notes.empty()) {
      rows.front().panels.push_back(panels.events("Events", {notes.begin(), notes.end()}));
    }
  }
  const auto has_outputs = [](const RoleMembers& role) { return !role.outputs.empty(); };
  if (std::any_of(played.begin(), played.end(), has_outputs)) {
    rows.front().panels.push_back(panels.outputs());
  }
  return rows;
}

std::vector<PanelRow> backend_panels(const OpenedDeployment& opened, const ObjectEntry& object) {
  const auto text = opened.backend_sources.find(object.backend.name);
  if (text == opened.backend_sources.end()) return native_backend_rows(*opened.catalogue, object);
  const std::optional<mommie::Program> source = compiled_program(text->second);
  if (!source) return {};
  const InstancePanels panels{object.name};
  std::vector<PanelRow> rows{
      {"Backend " + source->name, {panels.pool_size(), panels.escalations()}}};
  for (const mommie::Role& role : source->roles) {
    if (role.implements_object || role.calls_object) add_role_row(rows, panels, role);
  }
  return rows;
}

}  // namespace parley
