// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/traces/trace_check.h"

#include <algorithm>
#include <atomic>
#include <set>
#include <thread>
#include <utility>

#include "apps/parley/traces/run_state.h"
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

/// All nodes, one step after another, so that whoever hears something does so after it was
/// said. INVARIANTs are looked at after each.
class InOrder {
 public:
  explicit InOrder(Nodes& nodes) : nodes_(nodes) {
    for (const auto& node : nodes) {
      for (std::size_t i = 0; i < node->roles().size(); ++i) {
        states_.try_emplace(node->program(i), node->roles()[i]->program());
      }
    }
  }

  Status go_through() {
    for (bool moved = true; moved;) {
      moved = false;
      for (const auto& node : nodes_) {
        for (;;) {
          const Result<bool> next = node->look();
          if (!next) return next.error();
          if (!*next || waits(*node)) break;
          step(*node);
          moved = true;
        }
      }
    }
    // Whoever still waits heard what nobody has said; it is told of that later.
    return parley::go_through(nodes_, 1);
  }

  std::size_t invariants() const {
    std::size_t count = 0;
    for (const auto& [program, state] : states_) count += state.invariants();
    return count;
  }
  const std::optional<TraceFinding>& found() const { return found_; }

 private:
  bool waits(const TracedNode& node) const {
    const auto heard = node.hears();
    if (!heard) return false;
    const TracedNode* issuer = node_of(nodes_, heard->issuer);
    if (issuer == nullptr || issuer->role(node.program(heard->role)) == nullptr) return false;
    return asked(nodes_, node, *heard) == TracedRole::Said::Unknown && !issuer->is_over();
  }

  void step(TracedNode& node) {
    node.step();
    if (found_ || node.finding()) return;
    for (std::size_t i = 0; i < node.roles().size(); ++i) {
      const TracedRole& role = *node.roles()[i];
      if (!role.lost().empty() || node.is_undone(i)) continue;
      RunState& state = states_.at(node.program(i));
      if (!state.on_step(role.program(), node.input())) continue;
      if (const mommie::Property* broken = state.violated()) {
        found_ =
            node.after(i, {.what = "INVARIANT " + broken->name + " does not hold",
                           .place = role.program().place_of(broken->span),
                           .expected = "it holds after every step",
                           .found = "it does not hold after this step",
                           .help = "run parley check to search for a shortest counterexample"});
      }
    }
  }

  Nodes& nodes_;
  std::map<std::string, RunState, std::less<>> states_;  ///< By program.
  std::optional<TraceFinding> found_;
};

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
  if (options.invariants) {
    InOrder order{*nodes};
    if (Status gone = order.go_through(); !gone) return gone.error();
    report.invariants = order.invariants();
    if (order.found()) report.findings.push_back(*order.found());
  } else if (Status gone = go_through(*nodes, options.threads); !gone) {
    return gone.error();
  }
  report_programs(*nodes, report);
  report_protocols(*nodes, report);
  compare_statements(*nodes, report);
  report_objects(*nodes, report);
  return report;
}

}  // namespace parley
