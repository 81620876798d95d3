// SPDX-License-Identifier: Apache-2.0
#include "apps/host/revision/revision_fetch.h"

#include "apps/control/revision/registry.h"
#include "apps/host/keys/certificate_files.h"
#include "apps/host/keys/load_keys.h"
#include "apps/host/os/entropy.h"
#include "apps/host/revision/registry_frames.h"

namespace parley::revision {
namespace {

class RevisionFetch final : public LinkReceiver {
 public:
  RevisionFetch(const Tables& tables, const Keys& keys, PrincipalId self)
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
    return is_complete() ? registry_.decided() : nullptr;
  }

 private:
  bool is_complete() const {
    const SharedRevision& found = registry_.decided();
    return found != nullptr && found->number >= deployment_.revision &&
           found->node(deployment_.principals[self_.value].name) == self_;
  }

  /// A peer answers a report of an earlier version with its revision.
  void ask_peers() {
    (present_nodes(deployment_) - PrincipalSet{self_}).for_each([&](PrincipalId peer) {
      send_registry_frame(links_, peer, encode_registry_message({.version = registry_.version()}));
    });
    timer_.start_after(100ms);
  }

  void on_frame(PrincipalId from, ByteView frame) override {
    const std::optional<ByteView> bytes = open_registry_frame(links_, from, self_, frame);
    const auto message = bytes ? decode_registry_message(*bytes) : std::nullopt;
    if (!message || message->kind != RegistryMessage::Kind::Decided) return;
    registry_.on_message(from, *message, electorate_of(deployment_, {}));
    if (is_complete()) loop_.stop();
  }
  void on_peer_restarted(PrincipalId /*peer*/) override {}
  void settle() override {}
  bool congested(PrincipalId /*peer*/) const override { return false; }

  const Deployment& deployment_;
  PrincipalId self_;
  EventLoop loop_;
  Links links_;
  LoopTimer timer_;
  Registry registry_{RegistryState{}};
};

}  // namespace

Result<SharedRevision> fetch_revision(const Tables& tables, PrincipalId self, Duration patience) {
  const Result<std::unique_ptr<Keys>> keys = load_keys(tables, self, tables.deployment.data_dir);
  if (!keys) return keys.error();
  return RevisionFetch{tables, **keys, self}.run(patience);
}

}  // namespace parley::revision
