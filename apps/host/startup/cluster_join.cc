// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/cluster_join.h"

#include "apps/control/revision/electorate.h"
#include "apps/host/http/http_listener.h"
#include "apps/host/links/cluster_probe.h"
#include "apps/host/links/greeter.h"
#include "apps/host/os/log.h"
#include "apps/host/revision/revision_fetch.h"
#include "apps/host/revision/revision_file.h"
#include "apps/host/startup/revision_reader.h"

namespace parley {
namespace {

class ClusterJoin {
 public:
  ClusterJoin(ReloadableDeployment& file, const OpenedDeployment& own, PrincipalId node)
      : file_(file),
        own_(own),
        self_(own.deployment.principals[node.value]),
        directory_(std::filesystem::path{own.deployment.data_dir} / self_.name) {}

  Status run(const PrincipalSet& peers) {
    const Result<revision::SharedRevision> stored = latest_revision({directory_});
    if (!stored) return stored.error();
    const std::optional<PrincipalId> number = *stored ? (*stored)->node(self_.name) : std::nullopt;
    std::error_code ignored;
    const bool has_data = std::filesystem::exists(directory_ / "cluster.toml", ignored);
    for (bool must_wait = *stored != nullptr && !number;; must_wait = true) {
      const std::optional<ClusterHint> hint = ask(peers, has_data && !must_wait ? 300ms : 2s);
      if (!hint && !must_wait) return {};
      const std::optional<PrincipalId> listed = hint ? number_in(*hint) : std::nullopt;
      if (hint && number && (listed == number || hint->revision < (*stored)->number)) return {};
      if (hint && hint->revision == 0 && *stored == nullptr &&
          (has_data || listed || only_adds_nodes(*hint))) {
        return {};
      }
      if (!listed || hint->revision == 0) {
        wait("the cluster does not list this node; waiting for `parley apply` to add it");
        continue;
      }
      const Result<revision::SharedRevision> fetched = fetch(*hint, *listed);
      if (!fetched) return fetched.error();
      if (*fetched != nullptr && (*stored == nullptr || (*fetched)->version > (*stored)->version)) {
        return store(**fetched, *stored != nullptr);
      }
      wait("no peer has sent the cluster's revision; check the keys, and the peers' logs");
    }
  }

 private:
  /// The latest hint that a trusted peer gives, or enough others.
  std::optional<ClusterHint> ask(const PrincipalSet& peers, Duration patience) const {
    const revision::Electorate electorate = revision::electorate_of(own_.deployment, {});
    const auto hints = probe_cluster(own_.deployment, peers, patience);
    const auto rank = [](const ClusterHint& hint) {
      return std::pair{hint.revision, hint.principals.size()};
    };
    std::optional<ClusterHint> latest;
    for (const auto& each : hints) {
      const auto equal = static_cast<std::size_t>(std::ranges::count_if(
          hints, [&](const auto& other) { return other.second == each.second; }));
      if (!electorate.trusted.contains(each.first) && equal <= electorate.faulty_max) continue;
      if (!latest || rank(each.second) > rank(*latest)) latest = each.second;
    }
    return latest;
  }

  std::optional<PrincipalId> number_in(const ClusterHint& hint) const {
    const auto found = std::ranges::find(hint.principals, self_.name);
    if (found == hint.principals.end()) return std::nullopt;
    return PrincipalId{static_cast<std::uint32_t>(found - hint.principals.begin())};
  }

  /// Such a file needs only a reload of the other nodes.
  bool only_adds_nodes(const ClusterHint& hint) const {
    const std::vector<std::string> names = numbering_of(own_.deployment).principals;
    const auto tables = own_.tables();
    return tables && instances_digest(**tables) == hint.instances_digest &&
           std::ranges::mismatch(hint.principals, names).in1 == hint.principals.end();
  }

  Result<revision::SharedRevision> fetch(const ClusterHint& hint, PrincipalId number) const {
    const Numbering numbering{.principals = hint.principals};
    std::string problems;
    OpenOptions options = file_.revision_options();
    options.problems = &problems;
    options.numbering = &numbering;
    auto opening = open_deployment(file_.path(), options);
    OpenedDeployment* const opened = std::get_if<OpenedDeployment>(&opening);
    if (opened == nullptr) return Error{ErrorCode::Configuration, problems};
    opened->deployment.revision = hint.revision;
    const auto tables = opened->tables();
    if (!tables) return tables.error();
    return revision::fetch_revision(**tables, number, 10s);
  }

  /// A node that was removed and added again is a new principal, with none of its earlier data.
  Status store(const revision::Revision& fetched, bool was_removed) const {
    if (was_removed) {
      const std::string aside = directory_.string() + ".removed." + std::to_string(fetched.number);
      std::error_code error;
      std::filesystem::rename(directory_, aside, error);
      if (error) {
        return Error{ErrorCode::Io, directory_.string() +
                                        " is from before the node's removal, and " +
                                        "cannot be moved away: " + error.message()};
      }
      log_warning(self_.name, "moved the data from before the node's removal to " + aside);
    }
    log_info(self_.name, "fetched revision " + std::to_string(fetched.number) + " from its peers");
    return revision::write_revision_file(directory_, {revision::encode_revision(fetched)});
  }

  /// Meanwhile, the node is alive but not ready for whatever supervises it.
  void wait(const std::string& reason) {
    if (reason_.empty() && !self_.metrics.empty()) {
      if (Status open = http_.listen(self_.metrics); !open)
        log_warning(self_.name, open.error().message);
    }
    if (std::exchange(reason_, reason) != reason) log_warning(self_.name, reason);
    LoopTimer pause{loop_, [this] { loop_.stop(); }};
    pause.start_after(300ms);
    loop_.run();
  }

  void answer(const HttpRequest& request, const HttpListener::Respond& respond) const {
    if (request.path == "/healthz") return respond({.body = "ok\n"});
    respond({.status = 503, .body = reason_ + '\n'});
  }

  ReloadableDeployment& file_;
  const OpenedDeployment& own_;
  const PrincipalEntry& self_;
  std::filesystem::path directory_;
  std::string reason_;
  EventLoop loop_;
  HttpListener http_{loop_, self_.name,
                     [this](const HttpRequest& request, bool,
                            const HttpListener::Respond& respond) { answer(request, respond); }};
};

}  // namespace

Status join_cluster(ReloadableDeployment& file, const OpenedDeployment& own, PrincipalId node,
                    const PrincipalSet& local) {
  constexpr std::size_t probed_peers_max = 16;
  PrincipalSet peers;
  (revision::present_nodes(own.deployment) - local).for_each([&](PrincipalId peer) {
    if (peers.size() < probed_peers_max) peers.insert(peer);
  });
  return peers.empty() ? Status{} : ClusterJoin{file, own, node}.run(peers);
}

}  // namespace parley
