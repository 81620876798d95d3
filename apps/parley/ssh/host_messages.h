// SPDX-License-Identifier: Apache-2.0
//
// What a command with --ssh exchanges with `parley __host ACTION FOLDER` on a host. The request is
// the standard input, and a HostReply is the standard output. Names and paths travel inside these
// messages, so no shell reads them.
//
//   survey    SurveyRequest -> HostSurvey     changes nothing
//   cluster   HostFiles     -> ClusterView    changes nothing
//   install   HostFiles     -> Nothing
//   start     node names    -> Nothing
//   stage     HostFiles     -> the name of a new folder with a proposal
//   unstage   that name     -> the proposal's deployment file, as the command has left it
//
// During an upgrade the two ends run different releases, so give a changed message a new action.
#pragma once

#include "apps/control/revision/field_codec.h"

namespace parley::ssh {

/// The folder and the file that the service parley@NODE reads.
inline constexpr const char* service_folder = "/etc/parley";
inline constexpr const char* service_file = "parley.toml";

using revision::MaybeConst;

struct HostReply {
  std::string error{};  ///< Empty after a success.
  Bytes answer{};
};

auto fields_of(MaybeConst<HostReply> auto& reply) {
  return std::tie(reply.error, reply.answer);
}

struct Nothing {};

auto fields_of(MaybeConst<Nothing> auto& /*nothing*/) {
  return std::tie();
}

struct HostFile {
  bool is_directory = false;
  std::uint32_t mode = 0;
  std::string owner{};
  std::string content{};
};

auto fields_of(MaybeConst<HostFile> auto& file) {
  return std::tie(file.is_directory, file.mode, file.owner, file.content);
}

/// By their paths from the folder. A directory sorts before its content.
using HostFiles = std::map<std::string, HostFile>;

struct SurveyRequest {
  std::string text{};                ///< The deployment file that the host should have.
  std::vector<std::string> nodes{};  ///< Those that it places on the host.
  std::vector<std::string> paths{};  ///< Of the files whose digests are wanted.
  bool checks_delivery = false;      ///< Fail unless the host can take files and start its nodes.
};

auto fields_of(MaybeConst<SurveyRequest> auto& request) {
  return std::tie(request.text, request.nodes, request.paths, request.checks_delivery);
}

struct NodeFacts {
  bool has_data = false;       ///< It has booted with this directory.
  bool knows_cluster = false;  ///< Its directory belongs to a founded cluster.
  bool is_active = false;      ///< According to systemd. Only `checks_delivery` finds that out.
  bool answers = false;        ///< At its administration socket.
  bool is_trusted = false;     ///< It may propose changes.
};

auto fields_of(MaybeConst<NodeFacts> auto& node) {
  return std::tie(node.has_data, node.knows_cluster, node.is_active, node.answers, node.is_trusted);
}

struct HostSurvey {
  std::map<std::string, NodeFacts> nodes{};
  std::map<std::string, std::string> digests{};  ///< A file that the host lacks has none.
};

auto fields_of(MaybeConst<HostSurvey> auto& survey) {
  return std::tie(survey.nodes, survey.digests);
}

/// The running cluster, as a node on the host sees it.
struct ClusterView {
  std::map<std::string, bool> answers{};  ///< For each of its nodes.
  std::vector<std::string> moved{};  ///< Those of them to which the request gives a new address.
  std::vector<std::string> edits{};  ///< What the files of the request would change.
};

auto fields_of(MaybeConst<ClusterView> auto& view) {
  return std::tie(view.answers, view.moved, view.edits);
}

}  // namespace parley::ssh
