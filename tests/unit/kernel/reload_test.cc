// SPDX-License-Identifier: Apache-2.0
//
// A Reload as an input of the node, and the settings that traces record for it.
#include <gtest/gtest.h>

#include "apps/assembly/make_tables.h"
#include "apps/checkers/trace/settings.h"
#include "apps/checkers/trace/trace.h"
#include "tests/fixtures/fake_deployment.h"

namespace parley::reload_test {
namespace {

using testing::FakeDeployment;

constexpr PrincipalId r1{0};
constexpr PrincipalId r2{1};
constexpr PrincipalId r3{2};

/// Its evidence is a tag and the sealed message, so it depends on the mechanism and the epoch.
class EchoAuthenticator final : public Authenticator {
 public:
  explicit EchoAuthenticator(std::uint8_t tag) : tag_(tag) {}
  std::optional<Bytes> seal(ByteView message, const PrincipalSet& /*to*/) const override {
    Bytes evidence = to_bytes(message);
    evidence.push_back(tag_);
    return evidence;
  }
  bool check(PrincipalId /*issuer*/, ByteView message, ByteView evidence) const override {
    return equal(evidence, *seal(message, {}));
  }

 private:
  std::uint8_t tag_;
};

class EchoFactory final : public testing::NamingAuthenticatorFactory {
 public:
  std::unique_ptr<Authenticator> create(PrincipalId /*self*/, const KeyRing& /*ring*/,
                                        const Config& config) const override {
    return std::make_unique<EchoAuthenticator>(static_cast<std::uint8_t>(config.integer("tag")));
  }
};

class EpochKeys final : public testing::NoKeys {
 public:
  explicit EpochKeys(std::vector<std::uint64_t> others) : others_(std::move(others)) {}
  std::vector<OtherEpoch> other_epochs() const override {
    std::vector<OtherEpoch> list;
    list.reserve(others_.size());
    for (const std::uint64_t epoch : others_) list.push_back({epoch, 0, &ring(0)});
    return list;
  }

 private:
  std::vector<std::uint64_t> others_;
};

/// Publishes one statement for each request.
testing::Script publisher() {
  return [](const Input& input, Effects& effects) {
    const Submit* submit = std::get_if<Submit>(&input);
    if (submit == nullptr) return;
    effects.push_back(Publish{.id = PublicationId{submit->request.value},
                              .verifiers = {r2, r3},
                              .auditors = {},
                              .type = StatementType{1},
                              .record = SharedBytes{view_of("x")}});
  };
}

class NodeReloadTest : public ::testing::Test {
 protected:
  NodeReloadTest() {
    echo_.kind = PARLEY_KIND_AUTHENTICATOR;
    echo_.name = "echo";
    fake_.catalogue.add({&echo_, std::make_shared<EchoFactory>()});
  }

  Reload reload_of(const Deployment& deployment,
                   std::vector<std::uint64_t> other_epochs = {}) const {
    return {encode_settings(deployment), make_tables(deployment, fake_.catalogue, nullptr).value(),
            std::make_shared<EpochKeys>(std::move(other_epochs))};
  }
  Deployment with(const std::vector<std::int64_t>& tags, std::uint64_t epoch = 1) const {
    Deployment deployment = fake_.deployment;
    deployment.key_epoch = epoch;
    deployment.authentication.front().mechanisms.clear();
    for (const std::int64_t tag : tags) {
      std::map<std::string, ConfigValue, std::less<>> values;
      values.emplace("tag", tag);
      deployment.authentication.front().mechanisms.push_back({"echo", Config{std::move(values)}});
    }
    return deployment;
  }
  Node started(PrincipalId self, const Reload& reload) {
    Node node = fake_.node(self.value);
    node.step(Boot{}, out_);
    node.step(reload, out_);
    return node;
  }
  Frame published_by(Node& node) {
    node.step(Request{InstanceId{1}, RequestId{++requests_}, PortId{1}, {}}, out_);
    return out_.sends.at(0).frame;
  }
  static bool accepts(const Node& node, const Frame& frame) {
    Bytes bytes;
    append_frame(bytes, frame);
    const auto inspected = node.inspect(r1, bytes);
    Bytes scratch;
    return std::holds_alternative<CheckJob>(inspected) &&
           std::get<CheckJob>(inspected).run(scratch);
  }

  parley_plugin echo_{};
  FakeDeployment fake_{&publisher};
  NodeOutput out_;
  std::uint64_t requests_ = 0;
};

TEST_F(NodeReloadTest, AMechanismIsAcceptedWhereverEitherNodeListsIt) {
  Node sender = started(r1, reload_of(with({2, 1})));
  const Frame frame = published_by(sender);
  EXPECT_TRUE(accepts(started(r2, reload_of(with({1, 2}))), frame));
  EXPECT_TRUE(accepts(started(r2, reload_of(with({2}))), frame));
  EXPECT_FALSE(accepts(started(r2, reload_of(with({1}))), frame));
  EXPECT_FALSE(accepts(started(r2, reload_of(with({1, 3}))), frame));
}

TEST_F(NodeReloadTest, AnotherEpochIsAcceptedOnlyWithItsKeys) {
  Node sender = started(r1, reload_of(with({1}, 2)));
  const Frame frame = published_by(sender);
  EXPECT_TRUE(accepts(started(r2, reload_of(with({1}, 1), {2})), frame));
  EXPECT_TRUE(accepts(started(r2, reload_of(with({1}, 3), {2})), frame));
  EXPECT_FALSE(accepts(started(r2, reload_of(with({1}, 1))), frame));
  EXPECT_FALSE(accepts(started(r2, reload_of(with({1}, 3), {1, 4})), frame));
}

TEST_F(NodeReloadTest, AnUnfinishedPublicationIsSealedAgain) {
  Node sender = started(r1, reload_of(with({1})));
  const Node receiver = started(r2, reload_of(with({2}, 2)));
  EXPECT_FALSE(accepts(receiver, published_by(sender)));
  sender.step(reload_of(with({2}, 2)), out_);
  ASSERT_EQ(out_.sends.size(), 2u);
  EXPECT_TRUE(accepts(receiver, out_.sends[0].frame));
  const TimerKey repetition = out_.timers.at(0).key;
  sender.step(NodeTimerFired{repetition}, out_);
  EXPECT_TRUE(accepts(receiver, out_.sends.at(0).frame));
}

TEST_F(NodeReloadTest, PublicationsFollowTheNewDisseminationRules) {
  Deployment staged = with({1});
  staged.dissemination.push_back(
      {staged.authentication.front().scope, {{{"lowest_first", {}}, 20ms}}});
  Node node = started(r1, reload_of(staged));
  published_by(node);
  EXPECT_EQ(out_.sends.size(), 1u);
  node.step(reload_of(with({1})), out_);
  EXPECT_EQ(out_.sends.size(), 2u);
  published_by(node);
  EXPECT_EQ(out_.sends.size(), 2u);
}

TEST_F(NodeReloadTest, SettingsSurviveTheirEncodingAndTruncatedOnesFail) {
  Deployment next = with({2, 1}, 7);
  next.principals.push_back({"r4", "", "", ""});
  next.objects.front().standby = {PrincipalId{3}};
  next.non_repudiation = next.authentication;
  next.dissemination.push_back(
      {next.authentication.front().scope, {{{"lowest_first", {}}, 20ms}}, 512});
  next.limits.publications = 99;
  const SharedBytes settings = encode_settings(next);
  const Deployment decoded = with_settings(fake_.deployment, settings).value();
  EXPECT_EQ(encode_settings(decoded), settings);
  EXPECT_EQ(decoded.key_epoch, 7u);
  EXPECT_EQ(decoded.dissemination.at(0).nested_below, 512u);
  // Exactly two prefixes are valid: the settings of format 3, and those of formats 4 to 9.
  std::vector<bool> legacy;
  for (std::size_t size = 0; size < settings.size(); ++size) {
    bool is_legacy = false;
    if (with_settings(fake_.deployment, settings.view().first(size), &is_legacy))
      legacy.push_back(is_legacy);
  }
  EXPECT_EQ(legacy, (std::vector{true, false}));
}

TEST_F(NodeReloadTest, ATraceRecordsTheSettingsAndFollowsAppendedPrincipals) {
  Deployment next = with({1});
  next.principals.push_back({"r4", "", "", ""});
  Bytes trace;
  append_header(trace, trace_header(*fake_.tables, r1));
  const Bytes input = encode_input(reload_of(next));
  append_event(trace, trace_event({}, input, {}, {}));
  TraceReader reader = TraceReader::open(trace).value();
  EXPECT_TRUE(equal(reader.header().settings, encode_settings(fake_.tables->deployment)));
  const TraceEvent event = reader.next().value().value();
  EXPECT_EQ(std::get<Reload>(decode_input(event.input, 3).value()).settings, encode_settings(next));
  EXPECT_EQ(reader.header().principals.back(), "r4");
}

}  // namespace
}  // namespace parley::reload_test
