// SPDX-License-Identifier: Apache-2.0
#include "apps/host/revision/revision_fetch.h"

#include "apps/control/revision/registry_frames.h"
#include "apps/control/start/cluster_join.h"
#include "apps/host/keys/certificate_files.h"
#include "apps/host/keys/load_keys.h"
#include "apps/host/links/links.h"
#include "apps/host/os/entropy.h"

namespace parley::revision {
namespace {

class FetchingLinks final : public LinkReceiver {
 public:
  FetchingLinks(const Tables& tables, const Keys& keys, PrincipalId self)
      : deployment_(tables.deployment),
        self_(self),
        links_(loop_, tables, keys, self, random_number(), *this),
        timer_(loop_, [this] { ask_peers(); }) {}

  Result<SharedRevision> run(Duration patience) {
    Result<LinkTls> tls = load_link_tls(deployment_, self_);
    if (!tls) return tls.error();
    links_.use_tls(std::move(*tls));
    if (Status listening = links_.listen(); !listening) return listening.error();
    LoopTimer deadline{loop_, [this] { loop_.stop(); }};
    deadline.start_after(patience);
    timer_.start_after(0ms);
    loop_.run();
    return fetch_.result();
  }

 private:
  void ask_peers() {
    fetch_.peers().for_each([&](PrincipalId peer) {
      const auto frame = seal_registry_frame(links_.greeter(), peer, fetch_.question());
      if (frame) links_.dial({peer});
      if (frame && links_.linked(peer)) links_.send(peer, *frame);
    });
    links_.flush();
    timer_.start_after(100ms);
  }

  void on_frame(PrincipalId from, ByteView frame) override {
    if (const auto bytes = open_registry_frame(links_.greeter(), from, self_, frame))
      fetch_.on_message(from, *bytes);
    if (fetch_.result() != nullptr) loop_.stop();
  }
  void on_peer_restarted(PrincipalId /*peer*/) override {}
  void settle() override {}
  bool congested(PrincipalId /*peer*/) const override { return false; }

  const Deployment& deployment_;
  PrincipalId self_;
  EventLoop loop_;
  Links links_;
  LoopTimer timer_;
  RevisionFetch fetch_{deployment_, self_};
};

}  // namespace

Result<SharedRevision> fetch_revision(const Tables& tables, PrincipalId self, Duration patience) {
  const Result<std::unique_ptr<Keys>> keys = load_keys(tables, self, tables.deployment.data_dir);
  if (!keys) return keys.error();
  return FetchingLinks{tables, **keys, self}.run(patience);
}

}  // namespace parley::revision
