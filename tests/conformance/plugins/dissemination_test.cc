// SPDX-License-Identifier: Apache-2.0
//
// Dissemination changes what statements cost, and never which ones a node comes to know.
#include <gmock/gmock.h>

#include "apps/host/deployment/explain.h"
#include "core/kernel/bundle.h"
#include "core/kernel/sealer.h"
#include "tests/conformance/plugins/spread_network.h"
#include "tests/support/repetitions.h"

namespace parley::dissemination_test {
namespace {

using ::testing::HasSubstr;
using Packet = SpreadNetwork::Packet;

// The positions of the records in spread.mommie.
constexpr StatementType item_type{0};
constexpr StatementType order_type{1};
constexpr StatementType vote_type{2};
constexpr StatementType reply_type{3};
constexpr StatementType done_type{4};
constexpr StatementType notice_type{5};

const std::string long_text(2'000, 'x');

std::string for_all(const std::string& keys) {
  return "[[dissemination]]\nfrom = '*'\n" + keys + '\n';
}
std::string for_record(const std::string& record, const std::string& keys) {
  return std::string{"[[dissemination]]\nfrom = "} +
         (record == "Item" || record == "Notice" ? "'c'" : "'replicas'") + "\ntypes = ['spread." +
         record + "']\n" + keys + '\n';
}
std::string mechanisms(const std::string& authentication, const std::string& non_repudiation) {
  return "[[authentication]]\nbetween = '* <-> *'\nmechanisms = [" + authentication +
         "]\n[[non_repudiation]]\nbetween = '* <-> *'\nmechanism = " + non_repudiation + '\n';
}

/// What the program's semantics says that the nodes know after these requests.
SpreadNetwork::Known all_statements(std::uint64_t requests) {
  SpreadNetwork::Known known;
  for (std::uint64_t id = 0; id < requests; ++id) {
    for (std::uint32_t node = 0; node < replicas_count; ++node) {
      known.emplace(node, item_type.value, id, client.value);
      known.emplace(node, order_type.value, id, primary.value);
      known.emplace(node, done_type.value, id, primary.value);
      known.emplace(client.value, reply_type.value, id, node);
      for (std::uint32_t voter = 0; voter < replicas_count; ++voter) {
        known.emplace(node, vote_type.value, id, voter);
      }
    }
  }
  return known;
}

struct Chain {
  const char* name;
  std::string rules;
  std::string mechanisms = usual_mechanisms;
};

std::vector<Chain> chains() {
  const std::string tree = for_all("stages = ['tree']");
  const std::string all_keys = "batch = {}\ncompress = true\nreferences = 'digest'";
  return {
      {"none", ""},
      {"unicast", for_all("stages = ['unicast']")},
      {"optimistic_primary",
       for_all("stages = [{ use = 'optimistic_primary', target = 'PRIMARY' }]")},
      {"via_a_replica", for_all("stages = [{ use = 'via', target = 'r3' }]")},
      {"via_an_outsider", for_all("stages = [{ use = 'via', target = 'h' }]")},
      {"tree", tree},
      {"gossip", for_all("stages = [{ use = 'gossip', fanout = 2 }]")},
      {"batch", for_all("batch = { count = 3 }")},
      {"compress", for_all("compress = true")},
      {"digest", for_all("references = 'digest'")},
      {"collect_tree", for_all("collect = 'tree'")},
      {"collect_ring", for_all("collect = { use = 'token_ring', target = 'PRIMARY', quorum = 5 }")},
      {"collect_star", for_record("Reply", "collect = { use = 'star', target = 'c' }")},
      {"everything",
       for_all("collect = 'tree'\n" + all_keys +
               "\nstages = [{ use = 'via', target = 'h' }, 'optimistic_quorum', 'gossip']")},
      {"tree_with_mac_vectors", tree, mechanisms("'mac_vector'", "'ideal'")},
      {"batch_on_private_links", for_all(all_keys),
       "[[link]]\nfrom = '*'\nprivate = true\n" + mechanisms("'plain'", "'ideal'")},
      {"tree_with_two_mechanisms", tree + "batch = {}",
       "[[authentication]]\nfrom = '*'\nto = ['r2', 'r5']\ntypes = ['spread.Item', 'spread.Done']\n"
       "mechanisms = ['hmac_sha1']\n" +
           usual_mechanisms},
  };
}

class ChainTest : public ::testing::TestWithParam<Chain> {};

TEST_P(ChainTest, DeliversTheSameStatementsOnAHostileNetwork) {
  for (std::uint64_t seed = 0; seed < repetitions(10); ++seed) {
    SpreadNetwork network{GetParam().rules, GetParam().mechanisms, seed};
    network.hostile = !GetParam().mechanisms.contains("plain");  // It has no seal.
    network.mute = {PrincipalId{static_cast<std::uint32_t>(seed % (helper.value + 1))}};
    for (std::uint64_t id = 0; id < 3; ++id) network.submit(ask, id, std::string(200, 'x'));
    network.run_for(400ms);
    network.mute = {};
    EXPECT_TRUE(network.run_for(600s)) << "a publication never ends, seed " << seed;
    EXPECT_EQ(network.known, all_statements(3)) << "seed " << seed;
  }
}

TEST_P(ChainTest, NeverEscalatesOnAHealthyNetwork) {
  SpreadNetwork network{GetParam().rules, GetParam().mechanisms};
  for (std::uint64_t id = 0; id < 5; ++id) network.submit(ask, id, long_text);
  EXPECT_TRUE(network.run_for(1s));
  EXPECT_EQ(network.known, all_statements(5));
  EXPECT_EQ(network.rejected, 0U);
  for (const auto* note : {&kernel_notes::stage_escalated, &kernel_notes::retransmitted,
                           &kernel_notes::relay_refused, &kernel_notes::no_route}) {
    EXPECT_EQ(network.count(*note), 0U) << note->name;
  }
}

TEST_P(ChainTest, APublicationThatEndsAtOnceReachesAllDespiteAFailedRelay) {
  for (const PrincipalId failed : {primary, PrincipalId{2}, helper}) {
    SpreadNetwork network{GetParam().rules, GetParam().mechanisms};
    network.mute = {failed};
    network.submit(notify, 0, long_text);
    EXPECT_TRUE(network.run_for(10s));
    EXPECT_EQ(network.known.size(), replicas_count);
  }
}

TEST_P(ChainTest, ItsSettingsSurviveATrace) {
  const Deployment read = read_spread(GetParam().mechanisms + GetParam().rules).deployment.value();
  bool is_legacy = true;
  const Deployment back = with_settings({}, encode_settings(read), &is_legacy).value();
  EXPECT_FALSE(is_legacy);
  ASSERT_EQ(back.dissemination.size(), read.dissemination.size());
  const auto keys = [](const DisseminationStage& one) {
    return std::tie(one.target, one.target_name, one.collects, one.gather_wait, one.quorum);
  };
  for (std::size_t i = 0; i < read.dissemination.size(); ++i) {
    const DisseminationRule& rule = read.dissemination[i];
    EXPECT_EQ(back.dissemination[i].batch, rule.batch);
    EXPECT_EQ(back.dissemination[i].compress, rule.compress);
    EXPECT_TRUE(std::ranges::equal(back.dissemination[i].stages, rule.stages, {}, keys, keys));
  }
}

INSTANTIATE_TEST_SUITE_P(Every, ChainTest, ::testing::ValuesIn(chains()),
                         [](const auto& chain) { return std::string{chain.param.name}; });

TEST(DisseminationTest, StatementsSurviveReloadsBetweenChains) {
  SpreadNetwork network{""};
  std::uint64_t requests = 0;
  for (const Chain& chain : chains()) {
    network.submit(ask, requests++, long_text);
    network.reload(chain.rules);
  }
  EXPECT_TRUE(network.run_for(60s));
  EXPECT_EQ(network.known, all_statements(requests));
}

TEST(DisseminationTest, SlowMechanismsWorkWithRelaysAndBatches) {
  for (const char* mechanism : {"'ed25519'", "{ use = 'ttp', party = 'h' }", "'batch_signature'"}) {
    SpreadNetwork network{for_all("stages = ['tree']\nbatch = {}\nreferences = 'digest'"),
                          mechanisms("'hmac_sha256'", mechanism)};
    network.submit(ask, 0, long_text);
    network.run_for(10s);
    EXPECT_EQ(network.known, all_statements(1)) << mechanism;
    network.known.clear();
    network.submit(notify, 0, long_text);
    network.run_for(10s);
    EXPECT_EQ(network.known.size(), replicas_count) << mechanism;
    EXPECT_EQ(network.count(kernel_notes::stage_escalated), 0U) << mechanism;
  }
}

TEST(DisseminationTest, APublicationThatEndsBeforeItIsSealedIsStillSent) {
  SpreadNetwork network{"", mechanisms("'hmac_sha256'", "{ use = 'ttp', party = 'h' }")};
  network.submit(notify, 0, long_text);
  network.run_for(10s);
  EXPECT_EQ(network.known.size(), replicas_count);
}

struct Cost {
  std::size_t frames = 0;
  std::size_t bytes = 0;
};

bool carries(const Tables& tables, const Packet& packet, StatementType type) {
  const FrameView frame = packet.frame();
  if (frame.type != type_bundle) return frame.type == type;
  return std::ranges::any_of(
      decode_bundle(frame.record, tables).value(), [&](const BundleItem& item) {
        return Packet{packet.from, packet.to, item.frame_for(packet.to)}.frame().type == type;
      });
}

/// Of the frames with statements of this type that `node` sends, or with `receives` gets.
Cost cost_of(const std::string& rules, PrincipalId node, StatementType type,
             std::uint64_t requests = 1, bool receives = false) {
  SpreadNetwork network{rules};
  for (std::uint64_t id = 0; id < requests; ++id) network.submit(ask, id, long_text);
  EXPECT_TRUE(network.run_for(1s));
  EXPECT_EQ(network.known, all_statements(requests));
  EXPECT_EQ(network.count(kernel_notes::stage_escalated), 0U);
  Cost cost;
  for (const Packet& packet : network.sent) {
    if ((receives ? packet.to : packet.from) != node) continue;
    if (!carries(network.node(node).tables(), packet, type)) continue;
    ++cost.frames;
    cost.bytes += packet.bytes.size();
  }
  return cost;
}

TEST(DisseminationSavingsTest, RelaysSpareTheIssuerFramesAndBytes) {
  const Cost direct = cost_of("", client, item_type);
  EXPECT_EQ(direct.frames, replicas_count);
  const std::pair<const char*, std::size_t> stages[] = {
      {"{ use = 'optimistic_primary', target = 'PRIMARY' }", 1},
      {"{ use = 'via', target = 'h' }", 1},
      {"{ use = 'tree', arity = 2 }", 2},
      {"{ use = 'gossip', fanout = 3 }", 3}};
  for (const auto& [stage, frames] : stages) {
    const Cost cost =
        cost_of(for_record("Item", std::string{"stages = ["} + stage + ']'), client, item_type);
    EXPECT_EQ(cost.frames, frames) << stage;
    EXPECT_LT(cost.bytes, direct.bytes / replicas_count * frames * 5 / 4) << stage;
  }
}

TEST(DisseminationSavingsTest, ARuleForOneRecordLeavesTheOthersAlone) {
  EXPECT_EQ(cost_of(for_record("Done", "stages = ['tree']"), primary, done_type).frames, 2U);
  EXPECT_EQ(cost_of(for_record("Done", "stages = ['tree']"), primary, order_type).frames, 6U);
}

TEST(DisseminationSavingsTest, ABatchEndsAtEachOfItsLimits) {
  const auto frames = [](const char* limits) {
    return cost_of(for_record("Item", limits), client, item_type, 8).frames / replicas_count;
  };
  EXPECT_EQ(frames("batch = { delay = '1ms' }"), 1U);
  EXPECT_EQ(frames("batch = { count = 4 }"), 2U);
  EXPECT_EQ(frames("batch = { bytes = '3KiB' }"), 4U);
  EXPECT_EQ(frames("batch = { delay = '0ms' }"), 8U);
}

TEST(DisseminationSavingsTest, ABatchAndItsAcknowledgementsHaveOneSealEach) {
  SpreadNetwork network{for_record("Item", "batch = {}")};
  for (std::uint64_t id = 0; id < 8; ++id) network.submit(ask, id, "x");
  EXPECT_TRUE(network.run_for(1s));
  std::size_t bundles = 0;
  for (const Packet& packet : network.sent) {
    if (packet.frame().type != type_bundle) continue;
    ++bundles;
    const auto items = decode_bundle(packet.frame().record, network.node(client).tables()).value();
    EXPECT_EQ(items.size(), 8U);
    for (const BundleItem& item : items) EXPECT_TRUE(item.seals.empty());
  }
  EXPECT_EQ(bundles, 2 * replicas_count);
}

TEST(DisseminationSavingsTest, CompressionShrinksARepetitiveRecord) {
  EXPECT_LT(cost_of(for_all("compress = true"), client, item_type).bytes,
            cost_of("", client, item_type).bytes / 10);
}

TEST(DisseminationSavingsTest, DigestsReplaceRecordsInSequencesAndInSignedStatements) {
  const std::string rule = for_all("references = 'digest'");
  EXPECT_LT(cost_of(rule, primary, order_type).bytes, cost_of("", primary, order_type).bytes / 10);
  EXPECT_EQ(cost_of(rule, PrincipalId{1}, vote_type).frames, 0U);
  const Cost abridged = cost_of(rule, PrincipalId{1}, type_abridged);
  EXPECT_EQ(abridged.frames, replicas_count - 1);
  EXPECT_LT(abridged.bytes, cost_of("", PrincipalId{1}, vote_type).bytes / 10);
}

TEST(DisseminationSavingsTest, ACollectedQuorumArrivesAsOneFrameWithOneRecord) {
  EXPECT_EQ(cost_of("", client, reply_type, 1, true).frames, replicas_count);
  for (const char* topology : {"collect = 'tree'", "collect = 'token_ring'", "collect = 'star'"}) {
    const Cost cost = cost_of(for_record("Reply", topology), client, reply_type, 1, true);
    EXPECT_EQ(cost.frames, 1U) << topology;
    EXPECT_LT(cost.bytes, 2 * long_text.size()) << topology;
  }
}

/// The client's Item has gone through r1, which now turns Byzantine.
class ByzantineRelayTest : public ::testing::Test {
 protected:
  void start(const std::string& stage) {
    network_.emplace(for_record("Item", "stages = [" + stage + ']'));
    network().submit(ask, 0, "genuine");
    EXPECT_TRUE(network().run_for(1s));
    const auto to_relay = std::ranges::find_if(network().sent, [](const Packet& packet) {
      return packet.to == primary && packet.frame().type == type_bundle;
    });
    ASSERT_NE(to_relay, network().sent.end());
    item_ =
        decode_bundle(to_relay->frame().record, network().node(primary).tables()).value().front();
    network().sent.clear();
  }

  void send(PrincipalId to, const BundleItem& item) {
    const SharedBytes body =
        encode_body({spread, type_bundle, primary, {to}, {}, encode_bundle({item}, nullptr)},
                    {.publication = type_unnamed.value});
    Bytes bytes;
    append_frame(bytes, {body, network().node(primary).sealer()->seal(0, body, {to}).value()});
    network().receive({primary, to, SharedBytes{bytes}});
    network().run_for(1s);
  }

  SpreadNetwork& network() { return network_.value(); }

  std::optional<SpreadNetwork> network_;
  BundleItem item_;
};

TEST_F(ByzantineRelayTest, CannotChangeAStatementOrVouchForIt) {
  start("{ use = 'via', target = 'r1' }");
  Bytes body = to_bytes(item_.body);
  ++body[text_of(body).find("genuine")];
  BundleItem forged = item_;
  forged.body = SharedBytes{body};
  send(PrincipalId{1}, forged);
  forged.seals = {
      {{PrincipalId{1}},
       network().node(primary).sealer()->seal(0, forged.body, {PrincipalId{1}}).value()}};
  send(PrincipalId{1}, forged);
  forged.seals.clear();
  send(PrincipalId{1}, forged);
  forged.stage.reset();
  send(PrincipalId{1}, forged);
  EXPECT_EQ(network().rejected, 4U);
  EXPECT_TRUE(network().sent.empty());
}

TEST_F(ByzantineRelayTest, CannotMakeOthersForwardAStatementAgain) {
  start("{ use = 'gossip', fanout = 7 }");
  const std::size_t relayed = network().count(kernel_notes::relayed);
  EXPECT_EQ(relayed, replicas_count);
  for (std::uint32_t node = 1; node < replicas_count; ++node) {
    for (const std::uint64_t stage : {0U, 1U, 99U}) {
      item_.stage = stage;
      item_.target = PrincipalId{node};
      send(PrincipalId{node}, item_);
    }
  }
  EXPECT_EQ(network().rejected, 0U);
  EXPECT_EQ(network().count(kernel_notes::relayed), relayed);
  for (const Packet& packet : network().sent) EXPECT_EQ(packet.frame().type, type_acknowledgement);
}

TEST_F(ByzantineRelayTest, CannotPassAStatementOffItsPath) {
  start("{ use = 'optimistic_primary', target = 'PRIMARY' }");
  item_.target = PrincipalId{1};  // Then r2 would forward it to all.
  send(PrincipalId{1}, item_);
  EXPECT_EQ(network().count(kernel_notes::relay_refused), 1U);
  EXPECT_EQ(network().count(kernel_notes::relayed), 1U);
}

TEST(DisseminationTest, ABundlesMacDoesNotStandInForAnotherRuleOrASignature) {
  SpreadNetwork network{"[[dissemination]]\nfrom = '*'\nbatch = {}",
                        "[[authentication]]\nfrom = '*'\ntypes = ['spread.Order']\n"
                        "mechanisms = ['hmac_sha1']\n" +
                            usual_mechanisms};
  const PrincipalId to{1};
  const Sealer& sealer = *network.node(primary).sealer();
  const auto is_accepted = [&](StatementType type, const PrincipalSet& auditors) {
    const SharedBytes inner = encode_body({spread, type, primary, {to}, auditors, {}}, {});
    const SharedBytes body =
        encode_body({spread, type_bundle, primary, {to}, {}, encode_bundle({{inner}}, nullptr)},
                    {.publication = type_unnamed.value});
    Bytes bytes;
    append_frame(
        bytes,
        {body, sealer.seal(sealer.mechanism_for(to, spread, false).value(), body, {to}).value()});
    network.rejected = 0;
    network.receive({primary, to, SharedBytes{bytes}});
    return network.rejected == 0;
  };
  EXPECT_TRUE(is_accepted(reply_type, {}));
  EXPECT_FALSE(is_accepted(order_type, {}));
  EXPECT_FALSE(is_accepted(notice_type, {to}));
  EXPECT_FALSE(is_accepted(type_bundle, {}));
}

TEST(DisseminationConfigTest, ImpossibleRulesAreRefusedWithTheReason) {
  const std::string plain =
      "[[link]]\nfrom = '*'\nprivate = true\n" + mechanisms("'plain'", "'ideal'");
  const std::string hosts_only =
      "[[authentication]]\nfrom = ['replicas', 'c']\nto = ['replicas', 'c']\nmechanisms = "
      "['hmac_sha256']\n";
  const std::string signatures =
      "[[non_repudiation]]\nfrom = ['replicas', 'c']\nto = 'replicas'\nmechanism = 'ideal'\n";
  const std::string via = "stages = [{ use = 'via', target = 'h' }]";
  const std::pair<std::string, const char*> cases[] = {
      {plain + for_all("stages = ['tree']"), "'plain' authenticates only the direct link"},
      {hosts_only + signatures + for_all(via), "to 'h', but no [[authentication]] rule"},
      {"[[authentication]]\nfrom = '*'\nmechanisms = ['hmac_sha256']\n" + signatures +
           for_record("Vote", via),
       "through 'h', but no [[non_repudiation]] rule"},
      {"[[authentication]]\nfrom = '*'\ntypes = ['spread.Reply']\nmechanisms = ['hmac_sha256']\n" +
           signatures,
       "does not cover acknowledgements"},
      {for_all("stages = ['optimistic_primary']"), "they define: 'CLIENT' or 'PRIMARY'"},
      {for_all("stages = [{ use = 'via', target = 'replicas' }]"), "found the group 'replicas'"},
      {for_all("stages = [{ use = 'tree', target = 'r1' }]"), "'tree' takes no target"},
      {for_all("collect = 'gossip'"), "has no fixed path to a root"},
      {for_all("collect = 'ring'"), "no topology plugin is named 'ring'"},
      {for_all("collect = { use = 'tree', wait = '1s' }"), "a wait below escalate_after"},
      {for_all("collect = { use = 'tree', quorum = 10 }"), "at most the rule's 9 issuers"},
      {for_all("batch = { count = 0 }"), "count: expected 1 to 1024"},
      {for_all("batch = true"), "batch: expected a table"},
      {for_all("compress = 'gzip'"), "compress: expected true or false"},
      {for_record("Itme", ""), "did you mean 'Item'?"},
      {for_all("types = ['Item']"), "\"spread.Item\""},
  };
  for (const auto& [rules, reason] : cases) {
    const bool has_mechanisms = rules.contains("[[authentication]]");
    const DeploymentReading reading = read_spread((has_mechanisms ? "" : usual_mechanisms) + rules);
    EXPECT_FALSE(reading.ok()) << rules;
    EXPECT_THAT(reading.report(), HasSubstr(reason));
  }
}

TEST(DisseminationConfigTest, ExplainNamesTheRuleOfEachRecord) {
  const Deployment deployment =
      read_spread(usual_mechanisms +
                  for_record("Reply", "collect = { use = 'star', quorum = 3 }\ncompress = true") +
                  for_all("stages = [{ use = 'via', target = 'PRIMARY' }]\nbatch = {}"))
          .deployment.value();
  const std::string text = explanation_text(deployment, explain_pair(deployment, primary, client));
  for (const char* part :
       {"  program spread\n", "via with target PRIMARY, after 50ms to all verifiers; in batches",
        "in batches of up to 64 statements, 64KiB or 1ms", "  program spread, record Reply\n",
        "at the first issuer, waiting 2ms for 3 issuers", "; compressed"}) {
    EXPECT_THAT(text, HasSubstr(part));
  }
}

}  // namespace
}  // namespace parley::dissemination_test
