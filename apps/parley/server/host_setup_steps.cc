// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/server/host_setup_steps.h"

#include <fmt/format.h>

#include "apps/host/keys/key_file.h"
#include "apps/host/keys/system_entropy.h"
#include "core/base/digest.h"
#include "core/text/text.h"

namespace parley {
namespace {

constexpr std::size_t new_password_bytes = 24;

std::string host_word(const std::string& host) {
  return shell_word(host.starts_with('[') ? host.substr(1, host.size() - 2) : host);
}

}  // namespace

Status write_new_password(const std::filesystem::path& file) {
  const Result<Bytes> password = system_entropy(new_password_bytes);
  if (!password) return password.error();
  return write_private_file(std::filesystem::absolute(file), to_hex(*password) + '\n');
}

std::string command_at(const StarterNode& node, const std::string& command) {
  return "ssh -t " + host_word(node.host) + ' ' + shell_word(command);
}

void print_bundle_step(const std::filesystem::path& folder, const StarterNode& node,
                       const std::vector<std::string>& parts, const std::string& then) {
  std::string members;
  for (const std::string& part : parts) members += ' ' + shell_word(part);
  // The "./" keeps scp from taking a path for an option or a host.
  const std::filesystem::path bundle = "." / folder / bundle_directory / (node.name + ".tar");
  const std::string unpack = fmt::format("sudo tar -C /etc/parley -xf {0}.tar{1} && rm {0}.tar{2}",
                                         node.name, members, then.empty() ? "" : " && " + then);
  fmt::print("\n  scp {} {}\n  {}\n", shell_word(bundle.string()), shell_word(node.host + ':'),
             command_at(node, unpack));
}

void print_start_steps(const std::filesystem::path& folder, const std::vector<StarterNode>& nodes,
                       const std::string& file_name) {
  for (const StarterNode& node : nodes)
    print_bundle_step(folder, node, {}, "sudo systemctl enable --now parley@" + node.name);
  fmt::print(
      "\nWithout the package, unpack the bundle in any folder and run there:\n\n"
      "  parley run {} --node NODE\n",
      shell_word(file_name));
}

std::string redis_cli_command(const StarterNode& node, const std::filesystem::path& password_file) {
  const std::string login =
      password_file.empty() ? ""
                            : "REDISCLI_AUTH=$(cat " + shell_word(password_file.string()) + ") ";
  return fmt::format("{}redis-cli -h {} -p {}", login, host_word(node.host), node.redis_port);
}

}  // namespace parley
