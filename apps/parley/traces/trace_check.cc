// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/traces/trace_check.h"

#include <algorithm>
#include <atomic>
#include <set>
#include <thread>
#include <utility>

#include "apps/checkers/program/recording_role.h"
#include "apps/parley/traces/traced_invariants.h"
#include "core/text/text.h"

namespace parley {
namespace {

using Nodes = std::vector<std::unique_ptr<TracedNode>>;

/// The files by node, each node's by its lives.
Result<Nodes> open_nodes(const std::vector<TraceFile>& files, const TraceOptions& options) {
  std::map<PrincipalId, std::vector<TracedLife>> lives;
  std::string deployment;
  for (const TraceFile& file : files) {
    Result<TraceReader> reader = TraceReader::open(view_of(file.bytes));
    if (!reader) return Error{reader.error().code, file.name + ": " + reader.error().message};
    const TraceHeader& header = reader->header();
    if (&file == &files.front()) deployment = header.deployment;
    if (header.deployment != deployment) {
      return Error{ErrorCode::Configuration,
                   file.name + ": expected a trace of deployment " + printable(deployment) +
                       " like the first one, found one of " + printable(header.deployment)};
    }
    lives[header.principal].push_back({file.name, std::move(*reader)});
  }
  Nodes nodes;
  for (auto& [node, its] : lives) {
    std::stable_sort(its.begin(), its.end(), [](const TracedLife& left, const TracedLife& right) {
      return left.reader.header().life < right.reader.header().life;
    });
    for (std::size_t i = 1; i < its.size(); ++i) {
      if (its[i - 1].reader.header().life != its[i].reader.header().life) continue;
      return Error{
          ErrorCode::Configuration,
          its[i].file + ": it records the same incarnation of the same node as " + its[i - 1].file};
    }
    Result<std::unique_ptr<TracedNode>> opened = TracedNode::open(std::move(its), options);
    if (!opened) return opened.error();
    nodes.push_back(std::move(*opened));
  }
  return nodes;
}

Status go_through(TracedNode& node) {
  for (;;) {
    const Result<bool> next = node.look();
    if (!next) return next.error();
    if (!*next) return {};
    node.step();
  }
}

/// Effect: all nodes are at their ends. What one does depends on no other.
Status go_through(Nodes& nodes, unsigned threads_count) {
  std::vector<Status> results(nodes.size());
  std::atomic<std::size_t> next{0};
  const auto work = [&] {
    for (std::size_t i = next++; i < nodes.size(); i = next++) results[i] = go_through(*nodes[i]);
  };
  std::vector<std::thread> threads;
  for (unsigned i = 1; i < threads_count && i < nodes.size(); ++i) threads.emplace_back(work);
  work();
  for (std::thread& thread : threads) thread.join();
  for (const Status& result : results) {
    if (!result) return result;
  }
  return {};
}

const TracedNode* node_of(const Nodes& nodes, PrincipalId principal) {
  const auto found = std::find_if(nodes.begin(), nodes.end(),
                                  [&](const auto& node) { return node->self() == principal; });
  return found == nodes.end() ? nullptr : found->get();
}

/// What the issuer's own traces say of a statement that another node heard.
TracedRole::Said asked(const Nodes& nodes, const TracedNode& node, const TracedNode::Heard& heard) {
  const TracedNode* issuer = node_of(nodes, heard.issuer);
  const TracedRole* role = issuer == nullptr ? nullptr : issuer->role(node.program(heard.role));
  if (role == nullptr) return TracedRole::Said::Unknown;
  return role->has_said(heard.publication, heard.digest);
}

/// The state of a member can be decoded only with the source that the member ran.
bool have_one_source(const Nodes& nodes, const std::string& program) {
  const ProgramWatch* first = nullptr;
  return std::all_of(nodes.begin(), nodes.end(), [&](const auto& node) {
    const TracedRole* role = node->role(program);
    if (role == nullptr) return true;
    if (first == nullptr) first = &role->program();
    return first->source() == role->program().source() &&
           first->constants() == role->program().constants();
  });
}

/// Reads the traces again for each program that has invariants, this time in one order for all
/// nodes.
Status report_invariants(const std::vector<TraceFile>& files, const TraceCheckOptions& options,
                         const Nodes& nodes, TraceReport& report) {
  std::map<std::string, const ProgramWatch*> watches;
  for (const auto& node : nodes) {
    for (std::size_t i = 0; i < node->roles().size(); ++i) {
      watches.try_emplace(node->program(i), &node->roles()[i]->program());
    }
  }
  // The statements, inputs and outputs behind a trusted log are unknown.
  const TraceOptions recorded{.sources = options.sources, .engine = &run_recorded_role};
  for (const auto& [name, watch] : watches) {
    const std::unique_ptr<const CheckedProgram> program = program_with_invariants(name, *watch);
    if (program == nullptr) continue;
    if (!report.findings.empty() || !have_one_source(nodes, name)) {
      report.invariants_unchecked.push_back(
          "program " + name + ": its invariants: " +
          (report.findings.empty()
               ? "its members ran different sources or constants"
               : "the traces have another fault, which `parley verify trace` shows"));
      continue;
    }
    const Result<Nodes> again = open_nodes(files, recorded);
    if (!again) return again.error();
    Result<TracedInvariants> found =
        check_traced_invariants(*program, *again, options.invariants_time_limit);
    if (!found) return found.error();
    report.invariants += found->checked;
    std::move(found->unchecked.begin(), found->unchecked.end(),
              std::back_inserter(report.invariants_unchecked));
    if (!found->finding) continue;
    report.findings.push_back(*found->finding);
    report.violated = found->violated;
  }
  return {};
}

/// Effect: adds the first statement of each node that its issuer did not say.
void compare_statements(const Nodes& nodes, TraceReport& report) {
  std::uint64_t unknown = 0;
  for (const auto& node : nodes) {
    if (node->finding()) continue;
    for (const TracedNode::Heard& heard : node->heard()) {
      const TracedRole::Said said = asked(nodes, *node, heard);
      if (said == TracedRole::Said::Yes) continue;
      if (said == TracedRole::Said::Unknown) {
        const TracedNode* issuer = node_of(nodes, heard.issuer);
        const TracedRole* role =
            issuer == nullptr ? nullptr : issuer->role(node->program(heard.role));
        unknown += role != nullptr && role->lost().empty() && !issuer->finding() ? 1u : 0u;
        continue;
      }
      report.findings.push_back(node->unsaid(heard, said));
      break;
    }
  }
  if (unknown > 0) {
    report.unchecked.push_back(
        std::to_string(unknown) +
        " received statements are not in their issuers' traces; those traces start later or end "
        "earlier, for example because a node was killed");
  }
}

void report_programs(const Nodes& nodes, TraceReport& report) {
  for (const auto& node : nodes) {
    report.events += node->events();
    report.torn.insert(report.torn.end(), node->torn().begin(), node->torn().end());
    if (node->finding()) report.findings.push_back(*node->finding());
    for (std::size_t i = 0; i < node->roles().size(); ++i) {
      const TracedRole& role = *node->roles()[i];
      const std::string& program = node->program(i);
      report.firings += role.firings();
      if (!role.lost().empty()) {
        report.unchecked.push_back("program " + program + " at " + node->name() + ": " +
                                   role.lost());
      } else if (std::find(report.programs.begin(), report.programs.end(), program) ==
                 report.programs.end()) {
        report.programs.push_back(program);
      }
    }
  }
}

void report_protocols(const Nodes& nodes, TraceReport& report) {
  std::set<std::string> programs;
  for (const auto& node : nodes) {
    programs.insert(node->protocols().begin(), node->protocols().end());
  }
  for (const std::string& program : programs) {
    report.unchecked.push_back("program " + program +
                               ": `parley replay` checks the invariants of .pf protocols");
  }
}

void report_objects(const Nodes& nodes, TraceReport& report) {
  std::vector<const ObjectNotes*> notes;
  for (const auto& node : nodes) notes.push_back(&node->objects());
  ObjectReport objects = check_objects(notes);
  report.objects = std::move(objects.objects);
  report.object_events = objects.events;
  std::move(objects.unchecked.begin(), objects.unchecked.end(),
            std::back_inserter(report.unchecked));
  for (const ObjectReport::Found& found : objects.found) {
    report.findings.push_back(
        {.program = found.object,
         .finding = {
             .what = "the ADO model does not allow this behaviour: " + found.violation.invariant,
             .expected = found.violation.message,
             .help = "run parley objects tree to see what the members did"}});
  }
}

}  // namespace

Result<TraceReport> check_traces(const std::vector<TraceFile>& files,
                                 const TraceCheckOptions& options) {
  Result<Nodes> nodes = open_nodes(files, options);
  if (!nodes) return nodes.error();
  TraceReport report;
  if (Status gone = go_through(*nodes, options.threads); !gone) return gone.error();
  report_programs(*nodes, report);
  report_protocols(*nodes, report);
  compare_statements(*nodes, report);
  report_objects(*nodes, report);
  if (options.invariants) {
    if (Status made = report_invariants(files, options, *nodes, report); !made) return made.error();
  }
  return report;
}

}  // namespace parley
