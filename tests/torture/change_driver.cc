// SPDX-License-Identifier: Apache-2.0
#include "tests/torture/change_driver.h"

#include <fmt/format.h>

#include <fstream>
#include <thread>

#include "apps/host/startup/exit_codes.h"
#include "tests/torture/resp_client.h"

namespace parley::torture {
namespace {

constexpr std::chrono::seconds change_patience{120};
constexpr std::chrono::seconds port_patience{60};

/// Returns the node's first answer, or an empty text if it gives none. The last fault may have
/// killed the node after the change was applied, so its port may not be open yet.
std::string info_of(const std::string& address) {
  const auto end = std::chrono::steady_clock::now() + port_patience;
  RespClient client;
  while (!client.connect(address, std::chrono::seconds{5})) {
    if (std::chrono::steady_clock::now() > end) return {};
    std::this_thread::sleep_for(std::chrono::milliseconds{20});
  }
  return client.commands({{"INFO", "clients"}}, std::chrono::seconds{10}).text;
}

std::size_t nodes_with_ports(const Options& options) {
  return is_byzantine_backend(options.backend) ? 2 : options.nodes;
}

}  // namespace

/// The other backends cannot hand an object over.
bool ChangeDriver::is_handover() const {
  return change_ % 2 == 1 && (options_.has_collections() || is_byzantine_backend(options_.backend));
}

/// A handover keeps the setting of the change before it.
std::uint64_t ChangeDriver::clients_max() const {
  return 5'000 + change_ - (is_handover() ? 1 : 0);
}

void ChangeDriver::start_command() {
  const std::size_t node = prng_.below(nodes_with_ports(options_));
  const std::filesystem::path file = cluster_.host_of(node) / "next.toml";
  const Status written = cluster_.write_deployment(
      file, options_.backend, fmt::format("clients_max = {}\n", clients_max()));
  if (!written) cluster_.note(written.error().message);
  Command command{.words = {options_.programs + "/parley", "apply", file, "--timeout", "30s"},
                  .output = cluster_.folder() / "apply.log"};
  if (is_handover()) command.words.insert(command.words.end(), {"--renew", "kv"});
  std::ofstream{cluster_.folder() / "applies.log", std::ios::app}
      << output() << fmt::format("change {} at r{}:\n", change_, node + 1);
  std::filesystem::remove(command.output);
  command_ = Child{command};
}

std::string ChangeDriver::output() const {
  std::ifstream in{cluster_.folder() / "apply.log"};
  return {std::istreambuf_iterator<char>{in}, {}};
}

void ChangeDriver::advance() {
  if (const std::optional<int> status = command_.poll()) {
    // A node whose disk is full refuses a change, and a failed step abandons it.
    const std::map<int, const char*> outcomes{{exit_code::ok, "applied"},
                                              {exit_code::check_failed, "abandoned"},
                                              {exit_code::undecided, "not seen to finish"},
                                              {exit_code::unavailable, "unavailable"},
                                              {exit_code::configuration, "refused"}};
    const auto outcome = outcomes.find(*status);
    if (outcome == outcomes.end()) {
      cluster_.note(fmt::format("parley apply exited with {}:\n{}", *status, output()));
    } else {
      ++results_[fmt::format("{} {}", is_handover() ? "handover" : "setting", outcome->second)];
    }
    if (status == exit_code::ok) ++change_;
  }
  if (!command_.running()) start_command();
}

/// The first command may have begun under a fault, and a node may still be recovering.
bool ChangeDriver::complete_change(const std::atomic<bool>& stopping) {
  const auto end = std::chrono::steady_clock::now() + change_patience;
  while (!stopping && std::chrono::steady_clock::now() < end) {
    if (!command_.running()) start_command();
    const std::optional<int> status = command_.wait(200);
    cluster_.look_after();
    if (status == exit_code::ok) return true;
    if (status) std::this_thread::sleep_for(std::chrono::milliseconds{500});
  }
  if (!stopping) {
    cluster_.note(fmt::format("a change was not applied within {} s without faults; see {}",
                              change_patience.count(),
                              (cluster_.folder() / "applies.log").string()));
  }
  return false;
}

void ChangeDriver::finish(const std::atomic<bool>& stopping) {
  // A change needs every node, and a backend without repair may have lost one.
  if (cluster_.addresses().size() < nodes_with_ports(options_)) return;
  for (; complete_change(stopping); ++change_) {
    if (change_ > 0) return check_setting(clients_max());
  }
}

void ChangeDriver::check_setting(std::uint64_t expected) {
  for (const std::string& address : cluster_.addresses()) {
    const std::string info = info_of(address);
    if (info.empty()) {
      cluster_.note(fmt::format("the node at {} did not answer INFO", address));
    } else if (!info.contains(fmt::format("maxclients:{}\r", expected))) {
      cluster_.note(fmt::format("the node at {} lacks clients_max = {}; it answered:\n{}", address,
                                expected, info));
    }
  }
}

}  // namespace parley::torture
