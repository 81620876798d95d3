// SPDX-License-Identifier: Apache-2.0
//
// The commands with --ssh that deliver nothing. They need only one host, take the first whose node
// can serve them, and use that host's own deployment file.
#pragma once

#include "apps/parley/ssh/ssh_host.h"

namespace parley::ssh {

/// A command line, without --ssh.
struct RemoteCommand {
  std::string deployment{};  ///< The file on this machine.
  Words verb{};
  Words options{};     ///< They are passed on as they are.
  std::string node{};  ///< Of --node.
  bool json = false;

  /// What the host runs, with the deployment file in this folder of the host.
  Words words_for(const std::string& folder) const;
};

/// These return the exit code.
int run_on_any_host(const RemoteCommand& command);
/// Writes `file` on this machine, and leaves no copy on the host.
int export_from_any_host(RemoteCommand command, const std::string& object, const std::string& file);

}  // namespace parley::ssh
