// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/server/found_cluster.h"

#include <fmt/format.h>

#include <thread>

#include "apps/control/records/record.h"
#include "apps/control/revision/electorate.h"
#include "apps/host/deployment/read_deployment.h"
#include "apps/host/keys/key_file.h"
#include "apps/host/keys/load_keys.h"
#include "apps/host/links/cluster_probe.h"
#include "apps/host/os/steady_clock.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/host/storage/local_files.h"
#include "apps/parley/server/status_query.h"
#include "apps/text/json_writer.h"

namespace parley::verbs {
namespace {

constexpr Duration founding_round_pause = 100ms;

class ClusterFounder {
 public:
  ClusterFounder(const Tables& tables, Duration timeout) : tables_(tables), timeout_(timeout) {}

  /// Changes nothing.
  Status await_empty_nodes() {
    const auto deadline = SteadyClock::now() + (timeout_ > 0s ? timeout_ : Duration{5s});
    for (;; std::this_thread::sleep_for(founding_round_pause)) {
      ask({});
      const Status checked = founding::check_answers(tables_, answers_);
      if (checked || checked.error().code != ErrorCode::Unavailable ||
          SteadyClock::now() > deadline)
        return checked;
    }
  }

  /// No key can seal an order for its own node, so that node gets its order through its directory.
  /// After an error, no node has an order from this command.
  Status order_own_node() {
    load_issuers();
    const std::map<PrincipalId, Bytes> orders = sealed_orders();
    PrincipalSet unsealed;
    for (const auto& [node, answer] : answers_) {
      if (!answer.is_ordered && !orders.contains(node)) unsealed.insert(node);
    }
    if (unsealed.empty()) return {};
    const Error elsewhere{
        ErrorCode::Configuration,
        "this machine has neither the directory of " + founding::names_of(deployment_, unsealed) +
            " nor the keys of a peer. Run the command on the host of a node, as that node's user" +
            (key_problem_.empty() ? "" : " (" + key_problem_ + ')')};
    const PrincipalId node = unsealed.members().front();
    const FilePath directory =
        local_file(deployment_.data_dir) / deployment_.principals[node.value].name;
    if (unsealed.size() > 1 || !directory.is_directory()) return elsewhere;
    // Under sudo, this function gives the file to the directory's owner.
    const records::Record order{directory, records::Kind::FoundingOrder};
    if (Status written = write_private_file(order.path().string(), ""); !written) return written;
    ask({});
    if (!answers_.contains(node) || answers_.at(node).is_ordered) return {};
    order.discard();  // The node at that address has another directory.
    return elsewhere;
  }

  /// A node that restarts meanwhile refuses the order for its earlier start, and gets another one.
  /// Returns the nodes that had not founded the cluster when the time was over.
  Result<PrincipalSet> order_all() {
    const auto deadline = SteadyClock::now() + (timeout_ > 0s ? timeout_ : Duration{30s});
    for (;; std::this_thread::sleep_for(founding_round_pause)) {
      ask(sealed_orders());
      if (Status free = founding::check_progress(tables_, answers_); !free) return free.error();
      const PrincipalSet unfounded = founding::unfounded_nodes(tables_, answers_);
      if (unfounded.empty() || SteadyClock::now() > deadline) return unfounded;
    }
  }

 private:
  struct Issuer {
    PrincipalId node;
    std::unique_ptr<Keys> keys;
    std::unique_ptr<Greeter> greeter;
  };

  /// Two nodes are enough to seal an order for every node.
  void load_issuers() {
    if (nodes_.size() == 1) return;
    for (const PrincipalId node : nodes_.members()) {
      Result<std::unique_ptr<Keys>> keys = load_keys(tables_, node, deployment_.data_dir);
      if (!keys) {
        if (key_problem_.empty()) key_problem_ = keys.error().message;
        continue;
      }
      auto greeter = std::make_unique<Greeter>(tables_, **keys, node, 0);
      issuers_.push_back({node, std::move(*keys), std::move(greeter)});
      if (issuers_.size() == 2) break;
    }
    if (!issuers_.empty()) key_problem_.clear();
  }

  std::map<PrincipalId, Bytes> sealed_orders() const {
    std::map<PrincipalId, Bytes> orders;
    for (const auto& [node, answer] : answers_) {
      for (const Issuer& issuer : issuers_) {
        if (answer.is_ordered || issuer.node == node) continue;
        if (auto order = founding::order(deployment_, *issuer.greeter, issuer.node, node, answer))
          orders.emplace(node, *std::move(order));
      }
    }
    return orders;
  }

  /// The nodes without an order get a question.
  void ask(std::map<PrincipalId, Bytes> messages) {
    nodes_.for_each(
        [&](PrincipalId node) { messages.try_emplace(node, founding::question(deployment_)); });
    answers_ = ask_founders(deployment_, messages, 3s);
  }

  const Tables& tables_;
  const Deployment& deployment_ = tables_.deployment;
  PrincipalSet nodes_ = revision::present_nodes(deployment_);
  Duration timeout_;
  std::vector<Issuer> issuers_;
  std::string key_problem_;
  founding::Answers answers_;
};

/// So that a `parley status` after this command does not show the first election.
void await_first_leaders(const Deployment& deployment) {
  const auto deadline = SteadyClock::now() + 5s;
  while (SteadyClock::now() < deadline) {
    const dashboard::ClusterStatus status = query_status(deployment);
    if (status.observer.empty() || status.health >= dashboard::ClusterHealth::Partial) return;
    std::this_thread::sleep_for(founding_round_pause);
  }
}

}  // namespace

Error explain_waiting_nodes(const std::string& file, Error error) {
  if (error.code != ErrorCode::Unavailable) return error;
  const DeploymentReading reading = read_without_secrets(file, {}, true);
  if (!reading.ok()) return error;
  const Deployment& deployment = *reading.deployment;
  std::map<PrincipalId, Bytes> questions;
  revision::present_nodes(deployment).for_each([&](PrincipalId node) {
    if ((local_file(deployment.data_dir) / deployment.principals[node.value].name).is_directory())
      questions.emplace(node, founding::question(deployment));
  });
  if (questions.empty()) return error;
  PrincipalSet waiting;
  for (const auto& [node, answer] : ask_founders(deployment, questions, 3s)) {
    const bool has_data =
        answer.obstacle == static_cast<std::uint64_t>(founding::Obstacle::HasData);
    if (answer.has_booted || has_data) return error;
    waiting.insert(node);
  }
  if (waiting.empty()) return error;
  return {error.code,
          fmt::format("{} {} no data, and {} waiting for the cluster to be founded, or for a peer "
                      "that has data. If the cluster has never run, start all nodes, and then run "
                      "`parley apply --found`. Otherwise run this command on the host of a node "
                      "that has data",
                      founding::names_of(deployment, waiting), waiting.size() == 1 ? "has" : "have",
                      waiting.size() == 1 ? "is" : "are")};
}

int found_cluster(const FoundOptions& options) {
  const auto opening = open_deployment(
      options.deployment, {.directories = {options.directories.begin(), options.directories.end()},
                           .json = options.json,
                           .reviews_settings = true,
                           .check_secrets = false,
                           .enforces_assumptions = true});
  if (const int* const code = std::get_if<int>(&opening)) return *code;
  const auto& opened = std::get<OpenedDeployment>(opening);
  const auto tables = opened.tables_to_inspect();
  if (!tables) return fail(tables.error(), options.json);
  ClusterFounder founder{**tables, options.timeout};
  Status checked = founder.await_empty_nodes();
  if (checked) checked = founder.order_own_node();
  if (!checked) {
    return fail(exit_code::of(checked.error().code),
                "the cluster was not founded, because " + checked.error().message, options.json);
  }
  const Result<PrincipalSet> unfounded = founder.order_all();
  if (!unfounded) {
    return fail(exit_code::configuration,
                "the cluster was not founded, because " + unfounded.error().message, options.json);
  }
  if (!unfounded->empty()) {
    return fail(exit_code::undecided,
                "the founding was not seen to finish on " +
                    founding::names_of(opened.deployment, *unfounded) +
                    ". Check that the nodes can reach each other and have matching keys. `parley "
                    "status` shows what they wait for",
                options.json);
  }
  await_first_leaders(opened.deployment);
  if (options.json) {
    JsonWriter out;
    out.begin_object().key("revision").number(std::uint64_t{0}).key("state").text("founded");
    fmt::print("{}", out.end_object().take());
  } else {
    fmt::print("Founded the cluster {}.\n", opened.deployment.name);
  }
  return exit_code::ok;
}

}  // namespace parley::verbs
