// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/process_follower.h"

#include "apps/host/deployment/text_file.h"
#include "apps/host/keys/certificate_files.h"
#include "apps/host/node/node_runtime.h"
#include "apps/service/resp_settings.h"

namespace parley {
namespace {

constexpr Duration followed_poll_interval = 1s;
constexpr Duration certificate_retry_interval = 30s;

}  // namespace

ProcessFollower::ProcessFollower(EventLoop& loop, const Reloader::Nodes& nodes, Reloader& reloader,
                                 revision::RevisionSource& source, revision::FileWatcher watcher)
    : loop_(loop), nodes_(nodes), reloader_(reloader), watcher_(std::move(watcher)) {
  for (const auto& [id, node] : nodes) {
    const ClientPortParts parts = node->parts();
    followers_[id] = std::make_unique<NodeFollower>(parts.loop, node->service().control(), source);
    node->service().tell_of(*followers_[id]);
    const CertificatePaths link = certificate_paths(parts.tables.deployment, id);
    certificate_files_.insert(certificate_files_.end(),
                              {link.authorities, link.certificate,
                               resp_of(parts.tables.deployment).tls_certificate_file});
  }
  loaded_certificates_ = certificates();
  timer_.start_after(Duration{});
}

std::string ProcessFollower::certificates() const {
  std::string all;
  for (const std::filesystem::path& file : certificate_files_) {
    if (const Result<std::string> text = read_used_file(file)) all += *text;
  }
  return all;
}

void ProcessFollower::poll() {
  timer_.start_after(followed_poll_interval);
  if (const auto file = watcher_.poll()) {
    for (const auto& [id, follower] : followers_)
      nodes_.at(id)->post([file, to = follower.get()] { to->on_file(file); });
  }
  std::string found = certificates();
  if (found == loaded_certificates_ || SteadyClock::now() < reload_at_) return;
  reload_at_ = SteadyClock::now() + certificate_retry_interval;
  reloader_.reload({}, [this, found = std::move(found)](const ReloadOutcome& outcome) {
    if (!outcome.applied) return;
    loaded_certificates_ = found;
    reload_at_ = {};
  });
}

void ProcessFollower::terminate(Task stop) {
  timer_.cancel();
  // Several nodes in one process are no pod, and stop together as they do without --follow.
  if (followers_.size() != 1) return stop();
  const auto& [id, follower] = *followers_.begin();
  nodes_.at(id)->post([this, to = follower.get(), stop = std::move(stop)] {
    to->terminate([this, stop] { loop_.post(stop); });
  });
}

}  // namespace parley
