// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/objects/tree_command.h"

#include <fmt/format.h>

#include <regex>

#include "apps/host/os/durable_file.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/parley/deployment/recorded_settings.h"
#include "apps/parley/deployment/replayed_trace.h"
#include "apps/text/quantity.h"

namespace parley {
namespace {

std::vector<std::filesystem::path> traces_for(const TreeRequest& request, const Tables& tables,
                                              const InstanceRoute& instance) {
  std::vector<std::filesystem::path> traces{request.traces.begin(), request.traces.end()};
  if (!traces.empty() || tables.deployment.trace.file.empty()) return traces;
  instance.hosts.for_each([&](PrincipalId node) {
    for (auto& life : traces_of(tables.deployment, node)) traces.push_back(std::move(life));
  });
  return traces;
}

/// A superset of traces_for, which is known before the plugins that the traces name are loaded.
std::vector<std::filesystem::path> candidate_traces(const TreeRequest& request,
                                                    OpenOptions options) {
  std::vector<std::filesystem::path> traces{request.traces.begin(), request.traces.end()};
  if (!traces.empty()) return traces;
  std::string reported_later;
  options.problems = &reported_later;
  const auto opening = open_deployment(request.object.deployment, options);
  const OpenedDeployment* opened = std::get_if<OpenedDeployment>(&opening);
  if (opened == nullptr || opened->deployment.trace.file.empty()) return traces;
  for (std::uint32_t node = 0; node < opened->deployment.principals.size(); ++node) {
    for (auto& life : traces_of(opened->deployment, PrincipalId{node}))
      traces.push_back(std::move(life));
  }
  return traces;
}

/// Effect: a line for the term and, below it, those that build on it.
void add_term(std::string& out, const CacheTree& tree, const Deployment& deployment,
              std::uint64_t time, const std::string& indent) {
  std::vector<std::uint64_t> children;
  for (const auto& [later, term] : tree.terms()) {
    if (later != time && term.base.time == time) children.push_back(later);
  }
  for (const std::uint64_t child : children) {
    const CacheTree::Term& term = tree.terms().at(child);
    const bool last = child == children.back();
    std::string voters;
    term.voters.for_each(
        [&](PrincipalId voter) { voters += ' ' + deployment.principals[voter.value].name; });
    out += indent + (last ? "└─ " : "├─ ") +
           fmt::format(
               "time {} led by {}, based on {}, with the votes of{}: {} of {} methods committed\n",
               child, deployment.principals[term.leader.value].name, in_words(term.base), voters,
               term.on_trunk ? term.trunk : 0, term.latest);
    add_term(out, tree, deployment, child, indent + (last ? "   " : "│  "));
  }
}

int report(const TreeHistory& history) {
  if (history.left_out() > 0 && !history.violation()) {
    fmt::print(stderr,
               "omitted {} whose causes are in no trace, as happens when a node is "
               "killed\n",
               quantity(history.left_out(), "event"));
  }
  if (!history.violation()) return exit_code::ok;
  fmt::print("VIOLATION {}: {}\n", history.violation()->invariant, history.violation()->message);
  return exit_code::check_failed;
}

}  // namespace

std::string words_of(const RefinementEvent& event, const Deployment& deployment) {
  const std::string words = event.in_words();
  static const std::regex numbered{"node ([0-9]+)"};
  std::string out;
  auto rest = words.cbegin();
  for (std::sregex_iterator each{words.begin(), words.end(), numbered}, end; each != end; ++each) {
    const std::size_t id = std::stoul((*each)[1]);
    out.append(rest, (*each)[0].first);
    out += id < deployment.principals.size() ? deployment.principals[id].name : (*each)[0].str();
    rest = (*each)[0].second;
  }
  return out.append(rest, words.cend());
}

std::string tree_text(const CacheTree& tree, const Deployment& deployment) {
  std::string out = "root\n";
  add_term(out, tree, deployment, 0, "");
  return out;
}

int draw_tree(const TreeRequest& request) {
  const OpenOptions options{.directories = request.object.directories,
                            .exploration = request.simulated};
  auto opening =
      open_deployment(request.object.deployment,
                      with_recorded_plugins(options, candidate_traces(request, options)));
  if (const int* exit = std::get_if<int>(&opening)) return *exit;
  const auto tables = tables_for_replay(std::get<OpenedDeployment>(opening));
  if (!tables) return fail(tables.error());
  const InstanceRoute* instance = (*tables)->instance(request.object.object);
  if (instance == nullptr) {
    return fail({ErrorCode::Configuration,
                 "expected an object of the deployment, found '" + request.object.object + "'"});
  }
  TreeHistory history{**tables, *instance};
  const auto traces = by_life(traces_for(request, **tables, *instance));
  if (!traces) return fail(traces.error());
  if (traces->empty()) {
    return fail({ErrorCode::Configuration,
                 "no trace found: name the trace files, or set [trace] file in the deployment to "
                 "record them"});
  }
  for (const auto& trace : *traces) {
    if (Status added = history.add_life(trace, request.simulated); !added) {
      return fail(added.error());
    }
  }
  history.put_in_order();
  const Deployment& deployment = (*tables)->deployment;
  fmt::print("object {}, {} of {}; committed up to {}\n{}", instance->name,
             quantity(history.steps().size(), "event"), quantity(traces->size(), "trace"),
             in_words(history.tree().latest_committed()), tree_text(history.tree(), deployment));
  if (history.other_partitions() > 0) {
    fmt::print("({} other partitions are not shown)\n", history.other_partitions());
  }
  if (!request.html.empty()) {
    const Status written =
        write_output_file(request.html, tree_page(history, instance->name, deployment));
    if (!written) return fail(written.error());
    if (history.steps().size() > page_steps_max) {
      fmt::print("({} shows the first {} events)\n", request.html, page_steps_max);
    }
  }
  return report(history);
}

}  // namespace parley
