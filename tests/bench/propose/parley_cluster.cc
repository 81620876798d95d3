// SPDX-License-Identifier: Apache-2.0
#include "tests/bench/propose/parley_cluster.h"

#include <fmt/format.h>
#include <unistd.h>

#include <future>

#include "apps/assembly/make_tables.h"
#include "apps/host/os/log.h"
#include "apps/lab/conformance/default_config.h"
#include "core/api/call.h"
#include "core/loader/sha256.h"
#include "tests/bench/core_setting.h"

namespace parley::bench {
namespace {

constexpr PrincipalId leader{0};

PluginUse plugin_use(const Catalogue& plugins, parley_kind kind, const std::string& name,
                     const std::map<std::string, ConfigValue>& options) {
  auto values = default_config(*plugins.find(kind, name)->descriptor).values();
  for (const auto& [key, value] : options) values.insert_or_assign(key, value);
  return {name, Config{std::move(values)}};
}

[[noreturn]] void give_up(const Error& error) {
  fmt::print(stderr, "parley: {}\n", error.message);
  std::_Exit(1);
}

std::unique_ptr<Host> open_node(PrincipalId self, const ParleyCluster::Setting& setting,
                                const std::vector<std::string>& addresses,
                                const std::filesystem::path& directory) {
  const Catalogue& plugins = setting.plugins(self);
  Deployment deployment = register_of_three("hmac_sha256");
  deployment.data_dir = directory;
  for (std::size_t i = 0; i < addresses.size(); ++i) {
    deployment.principals[i].address = addresses[i];
  }
  std::map<std::string, ConfigValue> options = setting.options;
  if (const auto own = options.find("election_timeout"); own != options.end() && self != leader) {
    own->second = Duration{60s};  // Nobody else is to lead.
  }
  ObjectEntry& object = deployment.objects.front();
  object.backend = plugin_use(plugins, PARLEY_KIND_BACKEND, setting.backend, options);
  object.store = plugin_use(plugins, PARLEY_KIND_STORE, setting.store, {});
  auto tables = make_tables(deployment, plugins, &sha256);
  if (!tables) give_up(tables.error());
  auto host = Host::open({.tables = *tables,
                          .nodes = {self},
                          .keys = [](PrincipalId) -> Result<std::unique_ptr<Keys>> {
                            return std::unique_ptr<Keys>{new OneSecret};
                          },
                          .handle_signals = false});
  if (!host) give_up(host.error());
  return std::move(host).value();
}

/// So many calls under way, each followed by the next from the node's own thread.
class Caller {
 public:
  Caller(Host& host, const ProposalLoad& load) : host_(host), count_(load), left_(load.in_flight) {
    Call call{.mode = CallMode::AtMostOnce, .timeout = 5s};
    call.method = Bytes(1 + proposal_size, 'x');
    call.method.front() = 1;  // "put" of the register.
    call_ = encode_call(call);
    for (std::size_t i = 0; i < load.in_flight; ++i) propose();
  }
  Proposed wait() {
    ended_.get_future().wait();
    return count_.result;
  }

 private:
  void propose() {
    host_.request(leader, object_instance(0), port_call, call_, 10s,
                  [this, began = Clock::now()](std::optional<SharedBytes> value) {
                    const auto result = value ? decode_result(*value) : std::nullopt;
                    const bool well = result && result->kind == CallResultKind::Ok;
                    if (count_.answered(began, well)) return propose();
                    if (--left_ == 0) ended_.set_value();
                  });
  }

  Host& host_;
  ProposalCount count_;
  std::size_t left_;
  Bytes call_;
  std::promise<void> ended_;
};

}  // namespace

ParleyCluster::ParleyCluster(const Setting& setting, const std::filesystem::path& directory) {
  set_log_level("error");
  const std::vector<std::string> addresses = free_addresses(cluster_size);
  for (std::uint32_t node = 1; node < cluster_size; ++node) {
    followers_.emplace_back([&] {
      static_cast<void>(open_node(PrincipalId{node}, setting, addresses, directory)->run());
    });
  }
  leader_ = open_node(leader, setting, addresses, directory);
  running_ = std::thread{[this] { static_cast<void>(leader_->run()); }};
  // Until there is a leader calls fail.
  while (propose({.warm_up = Seconds{0}, .duration = Seconds{0.2}}).done == 0) {
  }
}

ParleyCluster::~ParleyCluster() {
  leader_->stop();
  running_.join();
}

Proposed ParleyCluster::propose(const ProposalLoad& load) {
  return Caller{*leader_, load}.wait();
}

std::vector<pid_t> ParleyCluster::processes() const {
  std::vector<pid_t> all{::getpid()};
  for (const ChildProcess& follower : followers_) all.push_back(follower.process());
  return all;
}

std::vector<Proposed> propose_to_parley(const std::string& store,
                                        const std::filesystem::path& directory,
                                        const std::vector<ProposalLoad>& loads) {
  ParleyCluster cluster{{.plugins = [](PrincipalId) -> const Catalogue& { return catalogue(); },
                         .options = {{"election_timeout", Duration{300ms}}},
                         .store = store},
                        directory};
  std::vector<Proposed> results;
  for (const ProposalLoad& load : loads) results.push_back(cluster.propose(load));
  return results;
}

}  // namespace parley::bench
