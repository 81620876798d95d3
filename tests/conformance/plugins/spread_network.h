// SPDX-License-Identifier: Apache-2.0
//
// Kernel nodes that run spread.mommie with the built plugins, on a network in virtual time that a
// test can disturb and observe. The replicas are r1 to r7, the client is c, and h hosts nothing.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "apps/assembly/make_tables.h"
#include "apps/checkers/trace/settings.h"
#include "apps/host/deployment/read_deployment.h"
#include "apps/lab/world/keys.h"
#include "core/base/prng.h"
#include "core/kernel/kernel_notes.h"
#include "core/kernel/node.h"
#include "core/loader/loader.h"
#include "core/loader/sha256.h"
#include "tests/support/directories.h"

namespace parley::dissemination_test {

inline constexpr std::uint32_t replicas_count = 7;
inline constexpr PrincipalId primary{0};
inline constexpr PrincipalId client{replicas_count};
inline constexpr PrincipalId helper{replicas_count + 1};
inline constexpr InstanceId spread{1};
inline constexpr PortId ask{0};
inline constexpr PortId notify{1};

/// `ideal` stands in for a signature, because it costs no time.
inline const std::string usual_mechanisms = R"(
[[authentication]]
between = "* <-> *"
mechanisms = ["hmac_sha256"]
[[non_repudiation]]
between = "* <-> *"
mechanism = "ideal"
)";

inline const PluginScan& built_scan() {
  static const PluginScan scan =
      scan_plugins(std::vector{std::filesystem::path{build_root()} / "plugins"});
  return scan;
}

inline DeploymentReading read_spread(const std::string& rules) {
  std::string text = "schema = 1\n[deployment]\nname = 'spread'\ndata_dir = 'var'\n[principals]\n";
  int port = 7000;
  for (const char* name : {"r1", "r2", "r3", "r4", "r5", "r6", "r7", "c", "h"}) {
    text.append(name).append(".address = '127.0.0.1:").append(std::to_string(++port)).append("'\n");
  }
  text += R"([groups]
replicas = ["r1", "r2", "r3", "r4", "r5", "r6", "r7"]
[[program]]
name = "spread"
source = "spread.mommie"
constants = { R = "replicas", CLIENT = "c" }
store = "memory"
)";
  static const PluginSchemas schemas = schemas_of(built_scan());
  return read_deployment({source_root() + "/tests/conformance/plugins/spread.toml", text + rules},
                         schemas, {.exploration = true});
}

/// One version of the deployment.
struct SpreadVersion {
  explicit SpreadVersion(const std::string& rules) {
    DeploymentReading reading = read_spread(rules);
    EXPECT_EQ(reading.report(), "");
    std::vector<PluginKey> wanted{{PARLEY_KIND_STORE, "memory"}};
    const Deployment& deployment = reading.deployment.value();
    for (const auto* list : {&deployment.authentication, &deployment.non_repudiation}) {
      for (const AuthenticationRule& rule : *list) {
        for (const PluginUse& use : rule.mechanisms) {
          wanted.emplace_back(PARLEY_KIND_AUTHENTICATOR, use.name);
        }
      }
    }
    for (const DisseminationRule& rule : deployment.dissemination) {
      for (const DisseminationStage& stage : rule.stages) {
        wanted.emplace_back(kind_of(stage), stage.disseminator.name);
      }
    }
    catalogue = std::move(load_plugins(built_scan(), wanted).catalogue);
    catalogue.add(reading.programs.front().value());
    tables = make_tables(deployment, catalogue, &sha256).value();
    keys = std::make_shared<SimulatedKeys>(*tables);
  }

  Catalogue catalogue;
  std::shared_ptr<const Tables> tables;
  std::shared_ptr<const SimulatedKeys> keys;
};

class SpreadNetwork : Chooser {
 public:
  struct Packet {
    PrincipalId from;
    PrincipalId to;
    SharedBytes bytes;

    FrameView frame() const { return decode_frame(bytes, helper.value + 1).value(); }
  };
  /// The node that knows it, the record type, its id and its issuer.
  using Known = std::set<std::tuple<std::uint32_t, std::uint64_t, std::uint64_t, std::uint64_t>>;

  explicit SpreadNetwork(const std::string& rules, const std::string& mechanisms = usual_mechanisms,
                         std::uint64_t seed = 1)
      : random_(seed) {
    const SpreadVersion& first = versions_.emplace_back(mechanisms + rules);
    for (std::uint32_t i = 0; i <= helper.value; ++i) {
      nodes_.emplace_back(*first.tables, PrincipalId{i}, first.keys->of(PrincipalId{i}),
                          static_cast<Chooser&>(*this));
    }
    for (std::uint32_t i = 0; i <= helper.value; ++i) step(PrincipalId{i}, Boot{});
  }

  void submit(PortId port, std::uint64_t id, const std::string& text) {
    const SharedBytes value = written([&](Writer& out) {
      out.varint(id);
      out.text(text);
    });
    step(client, Request{spread, RequestId{++requests_}, port, value});
  }

  void reload(const std::string& rules) {
    const SpreadVersion& next = versions_.emplace_back(usual_mechanisms + rules);
    for (std::uint32_t i = 0; i <= helper.value; ++i) {
      step(PrincipalId{i}, Reload{encode_settings(next.tables->deployment),
                                  next.tables,
                                  {next.keys, &next.keys->of(PrincipalId{i})}});
      run_for(1ms);
    }
  }

  /// Returns whether nothing is left to do.
  bool run_for(Duration time) {
    const Duration end = now_ + time;
    while (!events_.empty() && events_.begin()->first <= end) {
      auto event = events_.extract(events_.begin());
      now_ = event.key();
      event.mapped()();
    }
    now_ = end;
    return events_.empty();
  }

  void receive(const Packet& packet) {
    const auto inspected = nodes_[packet.to.value].inspect(packet.from, packet.bytes);
    const CheckJob* job = std::get_if<CheckJob>(&inspected);
    if (job == nullptr || !job->run(scratch_)) return static_cast<void>(++rejected);
    step(packet.to, Arrived{packet.from, job->frame});
  }

  const Node& node(PrincipalId id) const { return nodes_[id.value]; }
  std::size_t count(const NoteDeclaration& note) const {
    const auto found = notes_.find(&note);
    return found == notes_.end() ? 0 : found->second;
  }

  /// Loses, duplicates, damages and reorders frames.
  bool hostile = false;
  /// These nodes receive, but nothing that they send arrives.
  PrincipalSet mute;
  Known known;
  std::vector<Packet> sent;
  std::size_t rejected = 0;

 private:
  std::uint64_t choose(InstanceId /*instance*/, std::uint64_t bound) override {
    return random_.below(bound);
  }

  void step(PrincipalId id, const NodeInput& input) {
    NodeOutput out;
    nodes_[id.value].step(input, out);
    for (const NodeOutput::Noted& noted : out.notes) ++notes_[noted.note.declaration];
    for (const NodeOutput::Told& told : out.outputs) {
      Reader in{told.value};
      const Known::value_type fact{id.value, in.varint(), in.varint(), in.varint()};
      EXPECT_TRUE(known.insert(fact).second) << "a transition fired twice";
    }
    for (const NodeOutput::TimerChange& timer : out.timers) {
      const std::uint64_t setting = ++timers_[{id, timer.key}];
      if (!timer.set) continue;
      const Duration wait{random_.between(timer.min.count(), timer.max.count())};
      events_.emplace(now_ + wait, [this, id, key = timer.key, setting] {
        if (timers_[{id, key}] == setting) step(id, NodeTimerFired{key});
      });
    }
    for (const NodeOutput::Outgoing& outgoing : out.sends) {
      Bytes bytes;
      append_frame(bytes, outgoing.frame);
      sent.push_back({id, outgoing.to, SharedBytes{bytes}});
      if (!mute.contains(id)) transmit(id, outgoing.to, std::move(bytes));
    }
  }

  void transmit(PrincipalId from, PrincipalId to, Bytes bytes) {
    if (hostile && random_.chance(50'000)) bytes[random_.below(bytes.size())] ^= 0x10;
    for (std::uint64_t copies = hostile ? random_.below(3) : 1; copies > 0; --copies) {
      const Duration delay = hostile ? Duration{random_.between(0, 30'000'000)} : 200us;
      events_.emplace(now_ + delay,
                      [this, packet = Packet{from, to, SharedBytes{bytes}}] { receive(packet); });
    }
  }

  std::deque<SpreadVersion> versions_;
  std::vector<Node> nodes_;
  Prng random_;
  Duration now_{};
  std::multimap<Duration, std::function<void()>> events_;
  std::map<std::pair<PrincipalId, TimerKey>, std::uint64_t> timers_;
  std::map<const NoteDeclaration*, std::size_t> notes_;
  std::uint64_t requests_ = 0;
  Bytes scratch_;
};

}  // namespace parley::dissemination_test
