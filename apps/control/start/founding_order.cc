// SPDX-License-Identifier: Apache-2.0
#include "apps/control/start/founding_order.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "apps/assembly/numbering.h"
#include "apps/control/records/record.h"
#include "apps/control/revision/electorate.h"
#include "apps/control/start/cluster_join.h"
#include "apps/control/start/first_contact.h"
#include "apps/control/start/node_start.h"
#include "core/kernel/recovery/policy.h"
#include "core/text/text.h"

namespace parley::founding {
namespace {

constexpr std::string_view founding_magic = "PRLYFIND";

Bytes sealed_part_of_order(const Deployment& deployment, PrincipalId to,
                           std::uint64_t incarnation) {
  Bytes body = question(deployment);
  Writer out{body};
  out.varint(to.value);
  out.u64(incarnation);
  return body;
}

bool has_data(const AskedNode& node) {
  const auto hosts = [&](bool is_byzantine) {
    return std::ranges::any_of(node.deployment.objects, [&](const ObjectEntry& object) {
      return object.is_byzantine() == is_byzantine && object.hosts().contains(node.self);
    });
  };
  if (node.deployment.revision > 0 || knows_cluster(node.directory)) return true;
  if (node.greeter.has_identity() && may_have_data(node.greeter.hint())) return true;
  // Only the recovery guard can tell whether a node that has met its peers is still empty.
  const bool is_used = is_claimed(node.directory) && !is_unused(node.directory);
  return is_used && (!node.has_booted || hosts(true));
}

Obstacle obstacle_of(const AskedNode& node) {
  if (has_data(node)) return Obstacle::HasData;
  if (!node.deployment.allow_founding) return Obstacle::Forbidden;
  if (!data_beside(node.directory, node.deployment, node.self).empty() &&
      !is_ordered(node.directory))
    return Obstacle::DataBeside;
  const bool is_called = later_node_calls(node.greeter, node.deployment) > 0 ||
                         records::Record{node.directory, records::Kind::GrownCluster}.exists();
  return is_called ? Obstacle::LaterNode : Obstacle::None;
}

std::string reason_of(Obstacle obstacle, const std::string& nodes) {
  switch (obstacle) {
    case Obstacle::HasData:
      return "the cluster is not new: there is data on " + nodes +
             ". Nodes without data join by themselves if a majority still has its data. If `parley "
             "status` shows that the store stays unavailable, start every node that has data, and "
             "run `parley recover` on the host of one of them";
    case Obstacle::Forbidden:
      return "[deployment] allow_founding = false forbids a new cluster on " + nodes +
             ". Remove that key there, and restart the node";
    case Obstacle::DataBeside:
      return "the data_dir of " + nodes +
             " holds another node's data of this deployment. Start that node, or correct the "
             "name. To begin a new cluster, rename that node's directory";
    default:
      return "the cluster is not new: a node that this file does not list has called " + nodes +
             ". Unpack the current bundle of " + nodes + ", and restart " + nodes;
  }
}

Status check_obstacles(const Deployment& deployment, const Answers& answers, Obstacle first) {
  for (const Obstacle obstacle :
       {Obstacle::HasData, Obstacle::Forbidden, Obstacle::DataBeside, Obstacle::LaterNode}) {
    PrincipalSet nodes;
    for (const auto& [node, its] : answers) {
      if (its.obstacle == static_cast<std::uint64_t>(obstacle)) nodes.insert(node);
    }
    if (obstacle >= first && !nodes.empty())
      return Error{ErrorCode::Configuration, reason_of(obstacle, names_of(deployment, nodes))};
  }
  return {};
}

}  // namespace

bool is_ordered(const FilePath& directory) {
  return records::Record{directory, records::Kind::FoundingOrder}.exists();
}

Status record_order(const FilePath& directory) {
  if (is_ordered(directory)) return {};
  if (Status made = directory.make_directory(); !made) return made;
  return records::Record{directory, records::Kind::FoundingOrder}.write({});
}

bool is_question(ByteView message) {
  return text_of(message).starts_with(founding_magic);
}

std::optional<Answer> answer(ByteView message, const AskedNode& node) {
  const Bytes expected = question(node.deployment);
  if (!text_of(message).starts_with(text_of(expected))) return std::nullopt;
  const Obstacle obstacle = obstacle_of(node);
  Reader in{message.subspan(expected.size())};
  const std::uint64_t from = in.varint();
  const ByteView evidence = in.bytes();
  // The command has seen every node empty, so any data is from the founding that it has begun.
  if (in.finished() && obstacle <= Obstacle::HasData && node.deployment.allow_founding &&
      from < node.deployment.principals.size() && from != node.self.value &&
      node.greeter.verifies(
          PrincipalId{static_cast<std::uint32_t>(from)},
          sealed_part_of_order(node.deployment, node.self, node.greeter.incarnation()), evidence))
    static_cast<void>(record_order(node.directory).ok());  // The answer shows a failure.
  const ClusterHint hint = node.greeter.hint();
  return Answer{.node = node.deployment.principals[node.self.value].name,
                .incarnation = node.greeter.incarnation(),
                .principals = hint.principals,
                .instances_digest = hint.instances_digest,
                .obstacle = static_cast<std::uint64_t>(obstacle),
                .is_ordered = is_ordered(node.directory),
                .has_booted = node.has_booted,
                .histories = identity_in(hint).value_or(revision::ClusterIdentity{}).hosted.size()};
}

Bytes question(const Deployment& deployment) {
  Bytes message = to_bytes(view_of(founding_magic));
  Writer{message}.u64(deployment_number(deployment.name));
  return message;
}

std::optional<Bytes> order(const Deployment& deployment, const Greeter& issuer, PrincipalId from,
                           PrincipalId to, const Answer& its_answer) {
  PARLEY_ASSERT(from != to);
  const std::optional<SharedBytes> evidence =
      issuer.seal(to, sealed_part_of_order(deployment, to, its_answer.incarnation));
  if (!evidence) return std::nullopt;
  Bytes message = question(deployment);
  Writer out{message};
  out.varint(from.value);
  out.bytes(*evidence);
  return message;
}

Status check_answers(const Tables& tables, const Answers& answers) {
  const Deployment& deployment = tables.deployment;
  if (Status empty = check_obstacles(deployment, answers, Obstacle::HasData); !empty) return empty;
  PrincipalSet silent = revision::present_nodes(deployment);
  for (const auto& [node, its] : answers) {
    const PrincipalEntry& entry = deployment.principals[node.value];
    if (its.node != entry.name) {
      return Error{ErrorCode::Configuration,
                   fmt::format("expected node {} at {}, found {}", entry.name, entry.address,
                               printable(its.node))};
    }
    if (its.principals != numbering_of(deployment).principals ||
        its.instances_digest != instances_digest(tables)) {
      return Error{ErrorCode::Configuration,
                   entry.name +
                       " runs a file with other nodes, objects or members than this one. Give "
                       "every host the same file, and restart its node"};
    }
    silent.erase(node);
  }
  if (silent.empty()) return {};
  std::vector<std::string> addresses;
  silent.for_each(
      [&](PrincipalId node) { addresses.push_back(deployment.principals[node.value].address); });
  return Error{
      ErrorCode::Unavailable,
      fmt::format("there is no answer from {}, and a silent host may hold an earlier store. "
                  "Check that every node runs and that no firewall blocks {}, and repeat "
                  "the command",
                  names_of(deployment, silent), fmt::join(addresses, " or "))};
}

Status check_progress(const Tables& tables, const Answers& answers) {
  return check_obstacles(tables.deployment, answers, Obstacle::Forbidden);
}

PrincipalSet unfounded_nodes(const Tables& tables, const Answers& answers) {
  PrincipalSet nodes = revision::present_nodes(tables.deployment);
  for (const auto& [node, its] : answers) {
    const std::size_t objects = recovery::guarded_objects(tables, node).size();
    if (its.has_booted && its.histories >= std::min(objects, revision::identity_ids_max))
      nodes.erase(node);
  }
  return nodes;
}

std::string names_of(const Deployment& deployment, const PrincipalSet& nodes) {
  std::string names;
  nodes.for_each([&](PrincipalId node) {
    names += (names.empty() ? "" : ", ") + deployment.principals[node.value].name;
  });
  return names;
}

}  // namespace parley::founding
