// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/server/key_rotation.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <functional>
#include <thread>

#include "apps/host/admin/admin_client.h"
#include "apps/host/keys/generate_keys.h"
#include "apps/host/keys/key_epochs.h"
#include "apps/host/keys/key_plan.h"
#include "apps/host/keys/list_keys.h"
#include "apps/host/keys/proof_keys.h"
#include "apps/host/keys/set_key_epoch.h"
#include "apps/host/startup/failure.h"
#include "apps/parley/server/reload_client.h"
#include "apps/text/quantity.h"
#include "core/text/text.h"

namespace parley {
namespace {

constexpr Duration metrics_patience = 10s;
/// For a node on another host to notice keys that were just copied.
constexpr Duration key_pickup_time = 3s;
/// For statements that were sealed with the old keys and still wait for a sync or in a link.
constexpr Duration in_flight_time = 1s;

/// Whether a sample of the metric has all of these parts, such as `epoch="2"`.
bool has_sample(const std::string& metrics, const std::string& name,
                const std::vector<std::string>& parts) {
  for (std::size_t at = 0; (at = metrics.find('\n' + name, at)) != std::string::npos;) {
    const std::size_t end = metrics.find('\n', ++at);
    const std::string_view line = std::string_view{metrics}.substr(at, end - at);
    const auto is_in_line = [&](const std::string& part) { return line.contains(part); };
    if (std::ranges::all_of(parts, is_in_line)) return true;
  }
  return false;
}

std::string metric_label(const char* name, const std::string& value) {
  return fmt::format("{}=\"{}\"", name, value);
}

bool seals_with_epoch(const std::string& metrics, std::uint64_t epoch) {
  return metrics.contains(fmt::format("\nparley_key_epoch {}\n", epoch));
}

class KeyRotation {
 public:
  KeyRotation(const RotationRequest& request, OpenedDeployment opened)
      : request_(request),
        opened_(std::move(opened)),
        here_(nodes_with_data_here(opened_.deployment)) {}

  int run() {
    const std::vector<std::string> all = mechanism_names(deployment());
    if (std::ranges::none_of(all, [&](const std::string& name) { return has_keys(name); })) {
      return fail(exit_code::configuration, "no mechanism of this deployment has keys to rotate");
    }
    switch (request_.step) {
      case RotationStep::Generate:
        return generate();
      case RotationStep::Switch:
        return switch_epoch();
      case RotationStep::Retire:
        return retire();
      case RotationStep::All:
        break;
    }
    if (here_.size() != deployment().principals.size()) {
      return fail(exit_code::usage,
                  fmt::format("only {} of {} nodes have their data in {}, so rotate in steps:\n"
                              "  1. on one machine: {}\n"
                              "  2. copy each node's new keys to its host\n"
                              "  3. on every host: {}\n"
                              "  4. on every host: {}",
                              here_.size(), deployment().principals.size(), deployment().data_dir,
                              command("generate"), command("switch"), command("retire")));
    }
    if (const Status same = check_file_is_active(); !same) return fail(same.error());
    if (const int code = generate(); code != exit_code::ok) return code;
    if (const int code = switch_epoch(); code != exit_code::ok) return code;
    if (std::ranges::none_of(deployment().objects, &ObjectEntry::is_byzantine)) return retire();
    // Without those proofs, the replicas could not replace a faulty primary.
    fmt::print(
        "the old keys stay accepted, because the replicas of a Byzantine backend still hold proofs "
        "that were signed with them; once they have passed two checkpoints, run: {}\n",
        command("retire"));
    return exit_code::ok;
  }

 private:
  const Deployment& deployment() const { return opened_.deployment; }
  const std::string& name_of(PrincipalId node) const {
    return deployment().principals[node.value].name;
  }
  bool is_here(PrincipalId node) const { return std::ranges::find(here_, node) != here_.end(); }
  bool has_keys(const std::string& mechanism) const {
    return opened_.catalogue->authenticator(mechanism)->key_material() != KeyMaterial::None;
  }
  std::string command(const char* step) const {
    return "parley keys rotate " + shell_word(request_.file.string()) + " --step " + step;
  }

  Deployment at_epoch(std::uint64_t epoch) const {
    Deployment other = deployment();
    other.key_epoch = epoch;
    return other;
  }

  /// The folders of that epoch that the node needs.
  std::vector<KeyFolder> folders_of(PrincipalId node, std::uint64_t epoch) const {
    std::vector<KeyFolder> folders;
    for (const std::string& mechanism : mechanism_names(deployment())) {
      if (!has_keys(mechanism) || key_peers(deployment(), mechanism, node).empty()) continue;
      folders.push_back(key_folder(deployment(), mechanism, node));
      folders.back().epoch = epoch;
    }
    return folders;
  }

  bool any_folder(std::uint64_t epoch, const std::function<bool(const KeyFolder&)>& is) const {
    for (std::uint32_t i = 0; i < deployment().principals.size(); ++i) {
      if (std::ranges::any_of(folders_of(PrincipalId{i}, epoch), is)) return true;
    }
    return false;
  }

  Result<std::string> metrics_of(PrincipalId node) const {
    const Result<HttpAnswer> answer =
        AdminClient{deployment(), node}.ask("GET", "/metrics", "", metrics_patience);
    if (!answer) return answer.error();
    // Hosts may have the same loopback address for their metrics.
    if (has_sample(answer->body, "parley_node_info", {metric_label("node", name_of(node))})) {
      return answer->body;
    }
    return Error{ErrorCode::Unavailable, "another server answers at its `metrics` address"};
  }

  /// Asks every node. `objection` returns why a node with these metrics is not ready; empty: it is.
  /// A stopped node on this machine needs no check, because it reads its files when it starts.
  Status check_nodes(
      const std::function<std::string(PrincipalId, const std::string&)>& objection) const {
    for (std::uint32_t i = 0; i < deployment().principals.size(); ++i) {
      const PrincipalId node{i};
      if (folders_of(node, 1).empty()) continue;
      const Result<std::string> metrics = metrics_of(node);
      if (!metrics && (is_here(node) || request_.force)) continue;
      if (!metrics) {
        return Error{ErrorCode::Unavailable,
                     "cannot check " + name_of(node) + ": " + metrics.error().message +
                         "; if it is stopped, or you have checked it yourself, add --force"};
      }
      if (const std::string why = objection(node, *metrics); !why.empty()) {
        return Error{ErrorCode::Configuration, name_of(node) + ' ' + why};
      }
    }
    return {};
  }

  bool runs_file(PrincipalId node, const std::string& metrics) const {
    const FileDigests& digests = opened_.digests;
    return has_sample(metrics, "parley_config_hash_info", {metric_label("hash", digests.shared)}) &&
           !(digests.omits_host_paths && has_edits_to_reload(deployment(), node));
  }

  /// The reload of a rotation must not carry other changes, for which it could be refused.
  Status check_file_is_active() const {
    for (const PrincipalId node : here_) {
      const Result<std::string> metrics = metrics_of(node);
      if (!metrics || runs_file(node, *metrics)) continue;
      // The node has switched already, and this is another copy of its file.
      if (request_.step == RotationStep::Switch &&
          seals_with_epoch(*metrics, deployment().key_epoch + 1)) {
        continue;
      }
      return Error{ErrorCode::Configuration,
                   name_of(node) + " runs another version of the file; first run: parley reload " +
                       shell_word(request_.file.string())};
    }
    return {};
  }

  Status check_all_accept(std::uint64_t epoch) const {
    for (const PrincipalId node : here_) {
      for (const ListedKey& key : list_keys(at_epoch(epoch), *opened_.catalogue, node)) {
        if (key.problem.empty()) continue;
        return Error{ErrorCode::Configuration, key.file.string() + ": " + key.problem +
                                                   "; copy the keys that `" + command("generate") +
                                                   "` made for " + name_of(node)};
      }
    }
    reload_keys_of(deployment(), here_);
    const auto objection = [&](PrincipalId node, const std::string& metrics) -> std::string {
      for (const KeyFolder& folder : folders_of(node, epoch)) {
        const std::vector<std::string> labels{metric_label("mechanism", folder.mechanism),
                                              metric_label("epoch", std::to_string(epoch))};
        if (has_sample(metrics, "parley_accepted_keys_info", labels)) continue;
        return fmt::format(
            "does not accept key epoch {} yet; copy {} to its host, readable by "
            "the user that runs it",
            epoch, folder.path().string());
      }
      return {};
    };
    const auto deadline = std::chrono::steady_clock::now() + key_pickup_time;
    Status accepted = check_nodes(objection);
    for (; !accepted && std::chrono::steady_clock::now() < deadline;
         accepted = check_nodes(objection)) {
      std::this_thread::sleep_for(key_pickup_time / 10);
    }
    return accepted;
  }

  /// Fails if a node stores a proof that was signed with keys of the epoch before `epoch`.
  Status check_no_proof_before(std::uint64_t epoch) const {
    const std::string why = fmt::format(
        "stores proofs that are signed with keys from before epoch {}, and needs them to replace a "
        "leader; {}. If the keys have leaked, run `{} --discard-proofs`",
        epoch, proof_renewal_advice, command("retire"));
    Status running = check_nodes([&](PrincipalId, const std::string& metrics) {
      const std::string label = metric_label("epoch", std::to_string(epoch - 1));
      return has_sample(metrics, "parley_proof_keys_info", {label}) ? why : "";
    });
    if (!running) return running;
    for (const PrincipalId node : here_) {
      for (const ProofKey& key : read_proof_keys(deployment(), node)) {
        if (key.epoch >= epoch || is_retired(key_folder(at_epoch(key.epoch), key.mechanism, node)))
          continue;
        return Error{ErrorCode::Configuration, name_of(node) + ' ' + why};
      }
    }
    return {};
  }

  int generate() const {
    const std::uint64_t epoch = deployment().key_epoch + 1;
    const auto keys = generate_mechanism_keys(at_epoch(epoch), *opened_.catalogue, std::nullopt);
    if (!keys) return fail(keys.error());
    fmt::print("generated {} for epoch {}\n", quantity(keys->made.size(), "key file"), epoch);
    if (request_.step == RotationStep::All) return exit_code::ok;
    for (std::uint32_t i = 0; i < deployment().principals.size(); ++i) {
      for (const KeyFolder& folder : folders_of(PrincipalId{i}, epoch)) {
        fmt::print("{} needs {}\n", folder.node, folder.path().string());
      }
    }
    fmt::print("copy each folder to its node's host, then run on every host: {}\n",
               command("switch"));
    return exit_code::ok;
  }

  int switch_epoch() {
    const std::uint64_t current = deployment().key_epoch;
    const bool has_next = any_folder(current + 1, [](const KeyFolder& folder) {
      std::error_code ignored;
      return std::filesystem::is_directory(folder.path(), ignored);
    });
    const bool has_previous = any_folder(current, [&](const KeyFolder& folder) {
      const std::vector<std::uint64_t> others = other_key_epochs(folder);
      return !others.empty() && others.front() < current;
    });
    if (!has_next && !has_previous) {
      return fail(exit_code::configuration,
                  fmt::format("this machine has no keys of epoch {}; copy those that `{}` made",
                              current + 1, command("generate")));
    }
    // Without keys of a next epoch, the file has been raised already and only the reload is left.
    const std::uint64_t epoch = has_next ? current + 1 : current;
    Status ready = has_next ? check_file_is_active() : Status{};
    if (ready) ready = check_all_accept(epoch);
    // A node accepts only one earlier epoch.
    if (ready && has_next) ready = check_no_proof_before(current);
    if (ready && has_next) ready = set_key_epoch(request_.file, epoch);
    if (!ready) return fail(ready.error());
    fmt::print("{} has [keys] epoch = {}\n", request_.file.string(), epoch);
    auto opening = open_deployment(request_.file, {.directories = request_.directories});
    if (const int* code = std::get_if<int>(&opening)) return *code;
    opened_ = std::get<OpenedDeployment>(std::move(opening));
    const int code = reload_nodes(opened_, here_).exit_code;
    if (code != exit_code::ok) {
      return fail(code, "both epochs stay accepted; to continue, run `" + command("switch") +
                            "` and then `" + command("retire") + "`");
    }
    if (request_.step != RotationStep::All) {
      fmt::print("when all hosts have switched, run on every host: {}\n", command("retire"));
    }
    return exit_code::ok;
  }

  int retire() const {
    const std::uint64_t epoch = deployment().key_epoch;
    const Status switched = check_nodes([&](PrincipalId, const std::string& metrics) {
      if (seals_with_epoch(metrics, epoch)) {
        return std::string{};
      }
      return fmt::format("does not use key epoch {} as this file does; run on every host: {}",
                         epoch, command("switch"));
    });
    if (!switched) return fail(switched.error());
    std::this_thread::sleep_for(in_flight_time);
    const Status unused = request_.discard_proofs ? Status{} : check_no_proof_before(epoch);
    if (!unused) return fail(unused.error());
    std::size_t marked = 0;
    for (std::uint32_t i = 0; i < deployment().principals.size(); ++i) {
      const Result<std::size_t> count = retire_earlier_epochs(deployment(), PrincipalId{i});
      if (!count) return fail(count.error());
      marked += *count;
    }
    reload_keys_of(deployment(), here_);
    for (const PrincipalId node : here_) {
      const Result<std::string> metrics = metrics_of(node);
      const std::string previous = metric_label("epoch", std::to_string(epoch - 1));
      if (!metrics || !has_sample(*metrics, "parley_accepted_keys_info", {previous})) continue;
      return fail(exit_code::configuration,
                  name_of(node) + " still accepts the old keys; see its log");
    }
    fmt::print("retired {} before epoch {}\n", quantity(marked, "key folder"), epoch);
    return exit_code::ok;
  }

  const RotationRequest& request_;
  OpenedDeployment opened_;
  std::vector<PrincipalId> here_;
};

}  // namespace

int rotate_keys(const RotationRequest& request) {
  // Line buffering keeps results and errors in order in one pipe.
  static_cast<void>(std::setvbuf(stdout, nullptr, _IOLBF, 0));
  auto opening = open_deployment(request.file, {.directories = request.directories});
  if (const int* code = std::get_if<int>(&opening)) return *code;
  return KeyRotation{request, std::get<OpenedDeployment>(std::move(opening))}.run();
}

}  // namespace parley
