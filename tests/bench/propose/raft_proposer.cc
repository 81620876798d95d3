// SPDX-License-Identifier: Apache-2.0
//
// Debian's libraft (canonical/raft) with its own transport and its own log on disk,
// as its documentation sets them up.
#include <fmt/format.h>
#include <uv.h>

#include <cstdlib>
#include <cstring>
#include <memory>

#include "tests/bench/processes.h"
#include "tests/bench/propose/proposer.h"

extern "C" {
#include <raft.h>
#include <raft/uv.h>
}

namespace parley::bench {
namespace {

constexpr unsigned leader_timeout_ms = 200;
constexpr unsigned follower_timeout_ms = 60'000;  // Nobody else is to lead.

void check(int status, const char* what) {
  if (status == 0) return;
  fmt::print(stderr, "bench_propose: libraft: {}: {}\n", what, raft_strerror(status));
  std::_Exit(1);
}

int apply_nothing(raft_fsm*, const raft_buffer*, void** result) {
  *result = nullptr;
  return 0;
}

int snapshot_nothing(raft_fsm*, raft_buffer** buffers, unsigned* count) {
  *count = 1;
  *buffers = static_cast<raft_buffer*>(raft_malloc(sizeof(raft_buffer)));
  **buffers = {raft_malloc(8), 8};
  return 0;
}

int restore_nothing(raft_fsm*, raft_buffer* buffer) {
  raft_free(buffer->base);
  return 0;
}

/// One server of the cluster and its loop.
class Server {
 public:
  Server(std::size_t self, const std::vector<std::string>& addresses,
         const std::filesystem::path& directory) {
    std::filesystem::create_directories(directory);
    transport_.data = nullptr;
    check(uv_loop_init(&loop_), "loop");
    check(raft_uv_tcp_init(&transport_, &loop_), "transport");
    check(raft_uv_init(&io_, &loop_, directory.c_str(), &transport_), "log");
    raft_uv_set_connect_retry_delay(&io_, 50);
    fsm_.version = 1;
    fsm_.apply = apply_nothing;
    fsm_.snapshot = snapshot_nothing;
    fsm_.restore = restore_nothing;
    check(raft_init(&raft_, &io_, &fsm_, self + 1, addresses[self].c_str()), "init");
    raft_set_election_timeout(&raft_, self == 0 ? leader_timeout_ms : follower_timeout_ms);
    raft_configuration all;
    raft_configuration_init(&all);
    for (std::size_t i = 0; i < addresses.size(); ++i) {
      check(raft_configuration_add(&all, i + 1, addresses[i].c_str(), RAFT_VOTER), "members");
    }
    check(raft_bootstrap(&raft_, &all), "bootstrap");
    raft_configuration_close(&all);
    check(raft_start(&raft_), "start");
  }

  void run() { uv_run(&loop_, UV_RUN_DEFAULT); }
  void run_once() { uv_run(&loop_, UV_RUN_ONCE); }
  bool leads() { return raft_state(&raft_) == RAFT_LEADER; }
  raft* handle() { return &raft_; }

 private:
  uv_loop_t loop_{};
  raft_uv_transport transport_{};
  raft_io io_{};
  raft_fsm fsm_{};
  raft raft_{};
};

/// One of the proposals that are always under way.
struct Proposal {
  struct raft_apply request {};
  raft* leader = nullptr;
  ProposalCount* count = nullptr;
  std::size_t* left = nullptr;
  Clock::time_point began{};

  void propose() {
    began = Clock::now();
    request.data = this;
    const raft_buffer entry{raft_malloc(proposal_size), proposal_size};
    std::memset(entry.base, 'x', entry.len);
    check(::raft_apply(leader, &request, &entry, 1, on_applied), "apply");
  }

  static void on_applied(struct raft_apply* request, int status, void*) {
    auto* self = static_cast<Proposal*>(request->data);
    if (self->count->answered(self->began, status == 0)) return self->propose();
    --*self->left;
  }
};

}  // namespace

std::vector<Proposed> propose_to_raft(const std::filesystem::path& directory,
                                      const std::vector<ProposalLoad>& loads) {
  const std::vector<std::string> addresses = free_addresses(cluster_size);
  std::vector<ChildProcess> followers;
  for (std::size_t node = 1; node < cluster_size; ++node) {
    followers.emplace_back([&] {
      Server{node, addresses, directory / std::to_string(node)}.run();
    });
  }
  // Never closed: the process and its files are gone soon.
  auto* leader = new Server{0, addresses, directory / "0"};
  while (!leader->leads()) leader->run_once();
  std::vector<Proposed> results;
  for (const ProposalLoad& load : loads) {
    ProposalCount count{load};
    std::size_t left = load.in_flight;
    std::vector<Proposal> proposals(load.in_flight);
    for (Proposal& each : proposals) {
      each.leader = leader->handle();
      each.count = &count;
      each.left = &left;
      each.propose();
    }
    while (left > 0) leader->run_once();
    results.push_back(count.result);
  }
  return results;
}

}  // namespace parley::bench
