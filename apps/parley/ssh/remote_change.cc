// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/ssh/remote_change.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "apps/host/deployment/toml_editor.h"
#include "apps/host/revision/base_comment.h"
#include "apps/host/startup/failure.h"
#include "apps/parley/ssh/checked_host.h"
#include "apps/parley/ssh/host_folder.h"
#include "apps/text/json_writer.h"
#include "core/text/text.h"

namespace parley::ssh {
namespace {

class ClusterChange {
 public:
  ClusterChange(const RemoteChange& change, std::vector<CheckedHost> hosts, Words left_out)
      : change_(change),
        command_(change.command),
        hosts_(std::move(hosts)),
        left_out_(std::move(left_out)) {}

  Result<int> found() {
    const Words founded = all_nodes_with(&NodeFacts::knows_cluster);
    const auto differs = [](const CheckedHost& host) {
      return host.has_data() && !host.lacking().empty();
    };
    const bool has_changes = std::ranges::any_of(hosts_, differs);
    if (!has_changes && all_nodes_with(&NodeFacts::knows_cluster, false).empty() &&
        all_nodes_with(&NodeFacts::answers, false).empty()) {
      print_ending("unchanged", "Nothing to do: the cluster has been founded already.", {});
      return exit_code::ok;
    }
    if (has_changes || !founded.empty()) {
      return Error{ErrorCode::Configuration,
                   fmt::format("nothing was changed, because the cluster is not new: there is data "
                               "on {}. To change it, or to replace a lost node, omit --found",
                               fmt::join(all_nodes_with(&NodeFacts::has_data), ", "))};
    }
    if (Status ready = prepare_hosts(); !ready) return ready.error();
    return run_command(hosts_.front(), service_folder);
  }

  Result<int> change() {
    const Result<CheckedHost*> chosen = choose_host();
    if (!chosen) return give_up_without_node(chosen.error());
    CheckedHost& host = **chosen;
    if (Status known = check_left_out_nodes(host); !known) return known.error();
    if (Status excused = excuse_replaced_nodes(host); !excused) return excused.error();
    return change_.applies ? apply(host) : plan(host);
  }

 private:
  Result<int> plan(CheckedHost& asked) {
    bool can_be_judged = true;
    for (const CheckedHost& host : hosts_) {
      const std::string files = describe_files(host.lacking(), host.nodes);
      if (!files.empty()) report(host, "would get " + files);
      for (const std::string& node : host.empty_nodes()) report(host, "would start " + node);
      if (host.has_data() && !host.lacking(host.support).empty()) can_be_judged = false;
    }
    if (can_be_judged) return propose(asked);
    const auto view = asked.ssh.ask<ClusterView>("cluster", asked.document);
    if (!view) return view.error();
    print_ending("incomplete",
                 "The nodes can list the steps only once they have these files. `parley apply "
                 "--ssh` shows them, and at a terminal it asks before a destructive one.",
                 view->edits);
    return exit_code::undecided;
  }

  Result<int> apply(CheckedHost& asked) {
    if (Status ready = prepare_hosts(); !ready) return ready.error();
    Result<int> code = propose(asked);
    if (code && *code != exit_code::ok && has_delivered_)
      fmt::print(stderr, "note: the files that were delivered above stay on the hosts\n");
    if (!code || *code != exit_code::ok) return code;
    if (Status started = start_empty_nodes(true); !started) return started.error();
    for (CheckedHost& host : hosts_) {
      if (Status sent = deliver(host, host.lacking()); !sent) return sent.error();
    }
    if (!replaced_.empty()) {
      fmt::print(stderr,
                 "note: {} started without data. `parley status --ssh` shows whether the "
                 "other nodes can restore it, and what to do if they cannot\n",
                 fmt::join(replaced_, ", "));
    }
    return code;
  }

  /// The nodes may be down for lack of a good certificate or plugin, so they get those anyway.
  Error give_up_without_node(Error cause) {
    for (CheckedHost& host : hosts_) {
      if (!change_.applies || !host.has_data()) continue;
      if (Status sent = deliver(host, host.lacking(host.support)); !sent) return sent.error();
    }
    cause.message.insert(
        0, has_delivered_ ? "the file was not applied, because " : "nothing was changed, because ");
    return cause;
  }

  /// A new node that never starts would count as a failed member.
  Status check_left_out_nodes(CheckedHost& asked) {
    if (left_out_.empty()) return {};
    const auto view = asked.ssh.ask<ClusterView>("cluster", asked.document);
    if (!view) return view.error();
    for (const std::string& node : left_out_) {
      if (view->answers.contains(node)) continue;
      return Error{
          ErrorCode::Configuration,
          fmt::format(
              "nothing was changed, because {} is new, and the cluster would tolerate fewer "
              "failures until it runs. Make its host reachable, or remove the node from the file",
              node)};
    }
    return {};
  }

  /// A host whose nodes run keeps its deployment file until the cluster has taken the new one.
  Status prepare_hosts() {
    for (CheckedHost& host : hosts_) {
      const bool starts_node = !host.empty_nodes().empty();
      Status sent = deliver(host, starts_node ? host.lacking() : host.lacking(host.support));
      if (!sent) return sent;
    }
    return start_empty_nodes(false);
  }

  /// A node with a new address cannot finish its start until its peers know that address.
  Status start_empty_nodes(bool has_moved) {
    for (CheckedHost& host : hosts_) {
      Words nodes = host.empty_nodes();
      std::erase_if(nodes, [&](const std::string& node) {
        return (std::ranges::contains(moved_, node)) != has_moved;
      });
      if (nodes.empty()) continue;
      if (const auto done = host.ssh.ask<Nothing>("start", nodes); !done)
        return unfinished(done.error());
      report(host, fmt::format("started {}", fmt::join(nodes, ", ")));
    }
    return {};
  }

  Status deliver(CheckedHost& host, const HostFiles& files) {
    if (files.empty()) return {};
    if (const auto done = host.ssh.ask<Nothing>("install", files); !done)
      return unfinished(done.error());
    has_delivered_ = true;
    for (const auto& [path, file] : files)
      host.survey.digests[path] = digest_of_content(file.content);
    if (const std::string names = describe_files(files, host.nodes); !names.empty())
      report(host, "delivered " + names);
    return {};
  }

  Result<int> propose(CheckedHost& host) {
    const Result<std::string> stage = host.ssh.ask<std::string>("stage", host.document);
    if (!stage) return unfinished(stage.error());
    Result<int> code = run_command(host, std::string{service_folder} + '/' + *stage);
    if (!code) return code;
    const Result<std::string> text = host.ssh.ask<std::string>("unstage", *stage);
    if (!text) return unfinished(text.error());
    if (change_.applies) take_base_of(*text);
    return code;
  }

  Result<int> run_command(CheckedHost& host, const std::string& folder) {
    Result<int> code = host.ssh.run(command_.words_for(folder));
    return code ? code : unfinished(code.error());
  }

  /// The command on the host has advanced the base comment of its copy, if that has one.
  void take_base_of(const std::string& applied) {
    const auto base = revision::base_of(applied);
    if (!base || !base->has_value()) return;
    for (CheckedHost& host : hosts_) {
      std::string& text = host.document.at(service_file).content;
      text = revision::with_base(std::move(text), **base);
    }
    const Result<std::string> text = read_whole_file(command_.deployment);
    const Status written =
        text ? rewrite_file(command_.deployment, revision::with_base(*text, **base)) : text.error();
    if (written) return;
    fmt::print(stderr, "warning: change the base comment of {} to revision {} yourself: {}\n",
               command_.deployment, **base, written.error().message);
  }

  Result<CheckedHost*> choose_host() {
    const auto rank = [&](const CheckedHost& host) {
      return std::tuple{host.has_node(command_.node), !host.nodes_with(&NodeFacts::answers).empty(),
                        !host.nodes_with(&NodeFacts::is_trusted).empty(), !host.may_be_byzantine};
    };
    CheckedHost& best = *std::ranges::max_element(hosts_, {}, rank);
    if (!best.nodes_with(&NodeFacts::answers).empty()) return &best;
    if (!all_nodes_with(&NodeFacts::has_data).empty()) {
      return Error{
          ErrorCode::Unavailable,
          fmt::format("{} running. Start a node on its host with `systemctl start parley@NODE`",
                      best.has_node(command_.node) ? command_.node + " is not"
                                                   : "no node that has data is")};
    }
    return Error{ErrorCode::Unavailable,
                 "no host has data. If the cluster has never run, found it with `parley apply "
                 "--ssh --found`. Otherwise check the hosts' disks"};
  }

  /// A node of the cluster whose host is empty has lost its machine or its disk. It cannot vote,
  /// and its peers may not even know its address, so the change must not wait for it.
  Status excuse_replaced_nodes(CheckedHost& asked) {
    if (all_nodes_with(&NodeFacts::has_data, false).empty()) return {};
    const auto view = asked.ssh.ask<ClusterView>("cluster", asked.document);
    if (!view) return view.error();
    moved_ = view->moved;
    for (const CheckedHost& host : hosts_) {
      for (const std::string& node : host.empty_nodes()) {
        const auto answers = view->answers.find(node);
        if (answers == view->answers.end()) continue;
        if (answers->second && !host.survey.nodes.at(node).is_active) {
          return Error{ErrorCode::Configuration,
                       fmt::format("nothing was changed, because {0} still runs, but not on {1}. "
                                   "Two processes must never share a name, so correct the address, "
                                   "or run `systemctl disable --now parley@{0}` on its old host",
                                   node, host.ssh.name())};
        }
        command_.options.push_back("--without=" + node);
        replaced_.push_back(node);
      }
    }
    return {};
  }

  Words all_nodes_with(bool NodeFacts::*fact, bool value = true) const {
    Words names;
    for (const CheckedHost& host : hosts_) {
      for (std::string& name : host.nodes_with(fact, value)) names.push_back(std::move(name));
    }
    return names;
  }

  Error unfinished(Error error) const {
    if (change_.applies) error.message += ". The command has not finished, and is safe to repeat";
    return error;
  }

  void report(const CheckedHost& host, const std::string& event) const {
    std::FILE* const stream = command_.json ? stderr : stdout;
    fmt::print(stream, "{}: {}\n", host.ssh.name(), event);
    static_cast<void>(std::fflush(stream));
  }

  /// For an outcome that no command on a host reports.
  void print_ending(const char* state, const char* sentence, const Words& edits) const {
    if (command_.json) {
      JsonWriter out;
      out.begin_object().key("state").text(state).key("edits").texts(edits);
      fmt::print("{}", out.end_object().take());
      return;
    }
    if (!edits.empty()) fmt::print("Changes:\n");
    for (const std::string& edit : edits) fmt::print("  {}\n", printable(edit));
    fmt::print("{}\n", sentence);
  }

  const RemoteChange& change_;
  RemoteCommand command_;
  std::vector<CheckedHost> hosts_;
  Words left_out_;  ///< The nodes of the hosts that are not contacted.
  Words replaced_;  ///< The nodes of the cluster whose hosts are empty.
  Words moved_;     ///< As in ClusterView.
  bool has_delivered_ = false;
};

}  // namespace

int change_cluster(const RemoteChange& change) {
  const bool json = change.command.json;
  auto reading = read_hosts_and_files(change.command.deployment, json);
  if (const int* const code = std::get_if<int>(&reading)) return *code;
  auto& hosts = std::get<std::vector<ClusterHost>>(reading);
  const auto is_excused = [&](const std::string& node) {
    return std::ranges::contains(change.without, node);
  };
  const auto is_left_out = [&](const ClusterHost& host) {
    return std::ranges::all_of(host.nodes, is_excused);
  };
  Words left_out;
  for (const ClusterHost& host : hosts) {
    if (!is_left_out(host)) continue;
    left_out.insert(left_out.end(), host.nodes.begin(), host.nodes.end());
    fmt::print(stderr, "{}: left out; apply again when it is back, so that it gets its files\n",
               host.ssh.name());
  }
  std::erase_if(hosts, is_left_out);
  if (hosts.empty()) return fail(exit_code::usage, "--without leaves no host to ask", json);
  Result<std::vector<CheckedHost>> checked = check_hosts(std::move(hosts), !change.founds);
  if (!checked) return fail(checked.error(), json);
  ClusterChange cluster{change, std::move(*checked), std::move(left_out)};
  const Result<int> code = change.founds ? cluster.found() : cluster.change();
  return code ? *code : fail(code.error(), json);
}

}  // namespace parley::ssh
