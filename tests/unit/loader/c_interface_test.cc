// SPDX-License-Identifier: Apache-2.0
//
// The layout of the C interface, its manifest, and the adapters. tests/e2e/plugins/c_plugins.sh
// covers plugins that a C compiler has built.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>

#include "apps/host/node/c_plugin_notes.h"
#include "core/api/parley_c_plugin.h"
#include "core/api/topology.h"
#include "core/loader/c_adapters.h"
#include "core/loader/c_manifest.h"
#include "core/loader/c_notes.h"

namespace parley::c_interface_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using Offsets = std::vector<std::size_t>;

/// The offsets of `count` members of eight bytes.
Offsets words(std::size_t count) {
  Offsets offsets;
  for (std::size_t i = 0; i < count; ++i) offsets.push_back(8 * i);
  return offsets;
}

// Goal: built plugins depend on these numbers, so they never change.
TEST(CInterfaceTest, TheLayoutOfVersion1IsFixed) {
  EXPECT_EQ((Offsets{offsetof(parley_c_bytes, data), offsetof(parley_c_bytes, size),
                     sizeof(parley_c_bytes)}),
            words(3));
  EXPECT_EQ((Offsets{offsetof(parley_c_principals, ids), offsetof(parley_c_principals, count),
                     sizeof(parley_c_principals)}),
            words(3));
  using U = parley_c_output;
  EXPECT_EQ(
      (Offsets{offsetof(U, struct_size), offsetof(U, append), offsetof(U, append_principals)}),
      words(3));
  using C = parley_c_config;
  EXPECT_EQ((Offsets{offsetof(C, struct_size), offsetof(C, integer), offsetof(C, text),
                     offsetof(C, group)}),
            words(4));
  using K = parley_c_keys;
  EXPECT_EQ((Offsets{offsetof(K, struct_size), offsetof(K, pair_secret), offsetof(K, private_key),
                     offsetof(K, public_key)}),
            words(4));
  using A = parley_c_authenticator_functions;
  EXPECT_EQ((Offsets{offsetof(A, struct_size), offsetof(A, key_material), offsetof(A, create),
                     offsetof(A, destroy), offsetof(A, seal), offsetof(A, check),
                     offsetof(A, make_key_pair)}),
            words(7));
  EXPECT_EQ(offsetof(A, flags), 12U);
  using D = parley_c_disseminator_functions;
  EXPECT_EQ((Offsets{offsetof(D, struct_size), offsetof(D, create), offsetof(D, destroy),
                     offsetof(D, clone), offsetof(D, targets), offsetof(D, encode),
                     offsetof(D, on_answer), offsetof(D, on_escalation)}),
            words(8));
  using O = parley_c_object_functions;
  EXPECT_EQ((Offsets{offsetof(O, struct_size), offsetof(O, create), offsetof(O, destroy),
                     offsetof(O, clone), offsetof(O, apply), offsetof(O, reads_only),
                     offsetof(O, snapshot), offsetof(O, restore), offsetof(O, parse_method),
                     offsetof(O, describe), offsetof(O, examples), offsetof(O, describe_snapshot),
                     offsetof(O, partition)}),
            words(13));
  EXPECT_THAT((std::vector{PARLEY_C_KEYS_NONE, PARLEY_C_KEYS_PAIR_SECRET, PARLEY_C_KEYS_KEY_PAIR,
                           PARLEY_C_SEALS_PER_VERIFIER, PARLEY_C_CHECK_IS_COSTLY}),
              ElementsAre(0, 1, 2, 1, 2));
}

TEST(CInterfaceTest, TheLayoutOfVersion3IsFixed) {
  EXPECT_EQ(offsetof(parley_c_config, note), 32U);
  using N = parley_c_note;
  EXPECT_EQ((Offsets{offsetof(N, struct_size), offsetof(N, count), offsetof(N, log)}), words(3));
  using S = parley_c_seat;
  EXPECT_EQ(
      (Offsets{offsetof(S, struct_size), offsetof(S, token), offsetof(S, self), offsetof(S, round),
               offsetof(S, announce), offsetof(S, learn), offsetof(S, contribute),
               offsetof(S, fold), offsetof(S, finish), offsetof(S, send)}),
      words(10));
  EXPECT_EQ(offsetof(S, members), 20U);
  using T = parley_c_topology_functions;
  EXPECT_EQ((Offsets{offsetof(T, struct_size), offsetof(T, create), offsetof(T, destroy),
                     offsetof(T, clone), offsetof(T, encode), offsetof(T, tick),
                     offsetof(T, on_token), offsetof(T, on_change), offsetof(T, parent)}),
            words(9));
  using L = parley_c_log;
  EXPECT_EQ(
      (Offsets{offsetof(L, struct_size), offsetof(L, message), offsetof(L, self),
               offsetof(L, members), offsetof(L, followers), offsetof(L, compacted),
               offsetof(L, committed), offsetof(L, last), offsetof(L, term), offsetof(L, entry),
               offsetof(L, saved), offsetof(L, append), offsetof(L, truncate), offsetof(L, save),
               offsetof(L, send), offsetof(L, commit), offsetof(L, lead), offsetof(L, follow),
               offsetof(L, fetch_state)}),
      words(19));
  using B = parley_c_backend_functions;
  EXPECT_EQ(
      (Offsets{offsetof(B, struct_size), offsetof(B, create), offsetof(B, destroy),
               offsetof(B, clone), offsetof(B, encode), offsetof(B, start), offsetof(B, campaign),
               offsetof(B, propose), offsetof(B, receive), offsetof(B, tick)}),
      words(10));
}

const std::string minimal = "abi=1\nkind=disseminator\nname=first\nversion=1\nsummary=a=b\n";

std::string refusal_of(const std::string& manifest) {
  const auto parsed = parse_c_manifest(manifest);
  const auto* grounds = std::get_if<RefusalGrounds>(&parsed);
  return grounds == nullptr ? "" : PluginRefusal{{}, *grounds}.reason();
}

TEST(CInterfaceTest, AManifestMayHaveAnyOrderIndentationAndLineEnds) {
  const auto facts = std::get<PluginFacts>(parse_c_manifest(
      "\n abi = 1\r\n "
      "guarantee=needs_log\r\n\r\nsummary=a=b\nname=first\nversion=1\nmaturity=beta\n"
      "field=wait|duration|1s|||Help.\nrequired_field=n | int | -1 | 5 | Count.\nkind=object"));
  EXPECT_EQ(facts.c_abi, 1);
  EXPECT_EQ(facts.kind, PARLEY_KIND_OBJECT);
  EXPECT_EQ(facts.summary, "a=b");
  EXPECT_EQ(facts.maturity, PARLEY_MATURITY_BETA);
  EXPECT_EQ(facts.guarantees, PARLEY_GUARANTEE_NEEDS_LOG);
  EXPECT_THAT(facts.fields,
              ElementsAre(PluginField{"wait", PARLEY_FIELD_DURATION, false, "1s", 0, 0, "Help."},
                          PluginField{"n", PARLEY_FIELD_INT, true, "", -1, 5, "Count."}));
}

TEST(CInterfaceTest, AWrongManifestIsRefusedWithItsLine) {
  EXPECT_EQ(refusal_of(minimal), "");
  for (const char* line :
       {"name=second", "colour=red", "maturity=ripe", "maturity=", "no equals", "version=\xFF",
        "guarantee=interactive", "field=a|int|1", "field=A|int|1|||Help.",
        "field=a|float|1|||Help.", "field=a|int|1|5||Help.", "field=a|int|1|5|5|Help.",
        "required_field=a|int|1|||Help."}) {
    EXPECT_THAT(refusal_of(minimal + line), HasSubstr("in line 6 of parley_c_manifest")) << line;
  }
  EXPECT_THAT(refusal_of(minimal + "guarantee=authenticates"),
              HasSubstr("of the kind disseminator"));
  EXPECT_THAT(refusal_of("abi=1\nkind=store\n"), HasSubstr("authenticator, disseminator, object"));
  EXPECT_THAT(refusal_of("abi=4\nnew_key=1\n"), HasSubstr("use a newer Parley"));
  EXPECT_THAT(refusal_of(minimal + std::string(70'000, '\n')), HasSubstr("at most 65536 bytes"));
  for (std::size_t size = 0; size <= minimal.find("summary=") + 8; ++size) {
    EXPECT_NE(refusal_of(minimal.substr(0, size)), "") << size;
  }
}

std::string manifest_of(const std::string& kind, const std::string& more) {
  return "abi=3\nkind=" + kind + "\nname=probe\nversion=1\nsummary=A probe.\n" + more;
}

TEST(CInterfaceTest, AManifestDeclaresOnlyWhatItsKindAndAbiHave) {
  std::string many_notes;
  for (int i = 0; i <= 64; ++i) many_notes += "note=n" + std::to_string(i) + "|Help.\n";
  const std::pair<std::string, std::string> cases[] = {
      {manifest_of("disseminator", "guarantee=relays\nguarantee=takes_target"), ""},
      {manifest_of("topology", "guarantee=relays\nguarantee=folds_once"), ""},
      {manifest_of("backend", "guarantee=reconfigures\nnote=won|Help."), ""},
      {manifest_of("authenticator", "guarantee=folds_once"), "of the kind authenticator"},
      {manifest_of("topology", "guarantee=reconfigures"), "of the kind topology"},
      {manifest_of("backend", "guarantee=relays"), "of the kind backend"},
      {manifest_of("backend", "fault_model=byzantine"), "the fault_model crash"},
      {manifest_of("object", "note=won"), "NAME|HELP"},
      {manifest_of("object", "note=Won|Help."), "snake_case"},
      {manifest_of("object", "note=won|Help.\nnote=won|Help."), "a new note name"},
      {manifest_of("object", many_notes), "at most 64 notes"},
      {minimal + "note=won|Help.", "abi=3 as the first line"},
      {"abi=2\nkind=topology", "abi=3 as the first line"},
      {"abi=2\nkind=backend", "abi=3 as the first line"}};
  for (const auto& [manifest, refusal] : cases) {
    EXPECT_EQ(refusal_of(manifest).empty(), refusal.empty()) << manifest;
    EXPECT_THAT(refusal_of(manifest), HasSubstr(refusal)) << manifest;
  }
}

/// A disseminator that chooses the first candidate, and whose state is principal 1.
parley_c_disseminator_functions first_candidate() {
  return {
      .struct_size = sizeof(parley_c_disseminator_functions),
      .create = [](std::uint32_t, const parley_c_config*) -> void* { return new std::uint32_t{1}; },
      .destroy = [](void* state) { delete static_cast<std::uint32_t*>(state); },
      .clone = [](const void*) -> void* { return new std::uint32_t{1}; },
      .targets = [](void*, parley_c_principals, std::uint8_t* chosen) { chosen[0] = 1; },
      .encode =
          [](const void* state, parley_c_output* out) {
            out->append_principals(out, {static_cast<const std::uint32_t*>(state), 1});
          }};
}

std::unique_ptr<Disseminator> adapted(const void* table) {
  const auto facts = std::get<PluginFacts>(parse_c_manifest(minimal));
  const auto plugin = std::get<Plugin>(adapt_c_plugin(facts, table));
  return static_cast<const DisseminatorFactory*>(plugin.factory.get())->create(PrincipalId{0}, {});
}

TEST(CInterfaceTest, ATableOfALaterHeaderLoadsAndOptionalFunctionsMayBeNull) {
  struct {
    parley_c_disseminator_functions functions = first_candidate();
    void* added = nullptr;
  } later;
  later.functions.struct_size = sizeof later;
  const auto disseminator = adapted(&later);
  disseminator->on_answer(PrincipalId{2});
  disseminator->on_escalation({PrincipalId{2}});
  EXPECT_EQ(disseminator->targets({PrincipalId{0}, PrincipalId{70}, PrincipalId{90}}),
            PrincipalSet{PrincipalId{70}});
  EXPECT_TRUE(disseminator->targets({PrincipalId{0}}).empty());
}

TEST(CInterfaceTest, APathIsAnAdditionToATableOfVersionOne) {
  parley_c_disseminator_functions table = first_candidate();
  table.next_hops = [](const void*, const parley_c_relayed* statement, std::uint32_t node,
                       parley_c_principals candidates, std::uint8_t* chosen) {
    for (std::size_t i = 0; i < candidates.count; ++i) {
      chosen[i] = node == statement->target || candidates.ids[i] == statement->target ? 1 : 0;
    }
  };
  const PrincipalId issuer{0};
  const PrincipalId relay{5};
  const PrincipalSet verifiers{PrincipalId{1}, PrincipalId{2}};
  const RelayedStatement statement{issuer, verifiers, verifiers, relay, 1};
  EXPECT_EQ(adapted(&table)->next_hops(statement, issuer), PrincipalSet{relay});
  EXPECT_EQ(adapted(&table)->next_hops(statement, relay), verifiers);
  table.struct_size = offsetof(parley_c_disseminator_functions, next_hops);
  EXPECT_TRUE(adapted(&table)->next_hops(statement, issuer).empty());
}

TEST(CInterfaceTest, PrincipalsInAnEncodedStateAreRenamed) {
  const parley_c_disseminator_functions table = first_candidate();
  const Renaming renaming{{PrincipalId{0}, PrincipalId{2}, PrincipalId{1}}};
  Bytes bytes;
  StateWriter writer{bytes, &renaming};
  adapted(&table)->encode(writer);
  Reader outer{bytes};
  Reader inner{outer.bytes()};
  EXPECT_EQ(inner.principals(3), PrincipalSet{PrincipalId{2}});
}

TEST(CInterfaceTest, TheBuildsOfAPluginShareOneCounterForANote) {
  parley_c_disseminator_functions table = first_candidate();
  table.create = [](std::uint32_t, const parley_c_config* config) -> void* {
    const parley_c_note* note = config->note(config, "made");
    note->count(note, 5);
    note->log(note, nullptr);
    return new std::uint32_t{1};
  };
  const auto facts =
      std::get<PluginFacts>(parse_c_manifest(manifest_of("disseminator", "note=made|Help.")));
  EXPECT_THAT(facts.notes, ElementsAre(PluginNote{"probe_made", "", "Help."}));
  const CNote& note = declare_c_note(facts.kind, facts.notes.at(0));
  const std::uint64_t before = note.total;
  for (int build = 0; build < 2; ++build) {
    const auto plugin = std::get<Plugin>(adapt_c_plugin(facts, &table));
    static_cast<const DisseminatorFactory*>(plugin.factory.get())->create(PrincipalId{0}, {});
  }
  EXPECT_EQ(note.total, before + 12);
  EXPECT_THAT(declared_c_notes(), testing::Contains(&note).Times(1));
}

TEST(CInterfaceTest, ATopologyNamesParentsFromItsSettings) {
  const parley_c_topology_functions table{
      .struct_size = sizeof table,
      .create = [](const parley_c_config*) -> void* { return nullptr; },
      .destroy = [](void*) {},
      .clone = [](const void*) -> void* { return nullptr; },
      .encode = [](const void*, parley_c_output*) {},
      .tick = [](void*, parley_c_seat*) {},
      .on_token = [](void*, parley_c_seat*, std::uint32_t, parley_c_bytes) {},
      .parent =
          [](const parley_c_config* config, std::uint32_t member, std::uint32_t) {
            return (member - 1) / static_cast<std::uint32_t>(config->integer(config, "arity"));
          }};
  const auto facts =
      std::get<PluginFacts>(parse_c_manifest(manifest_of("topology", "guarantee=relays")));
  const auto plugin = std::get<Plugin>(adapt_c_plugin(facts, &table));
  const auto& factory = *static_cast<const TopologyFactory*>(plugin.factory.get());
  EXPECT_EQ(factory.parent(Config{{{"arity", std::int64_t{2}}}}, 5, 7), 2U);
  EXPECT_TRUE(factory.folds_repeatedly());
}

TEST(CInterfaceTest, TheTextOfANoteCannotForgeOrFloodTheLog) {
  NoteLines lines;
  const SteadyClock::time_point start{};
  EXPECT_EQ(lines.admit("a\nerror r1: \x1B[2J{}%n", start), "a\uFFFDerror r1: \uFFFD[2J{}%n");
  EXPECT_EQ(lines.admit(std::string(5000, 'x').c_str(), start), std::string(400, 'x') + "...");
  for (int i = 3; i < 10; ++i) EXPECT_EQ(lines.admit("x", start), "x");
  EXPECT_EQ(lines.admit("x", start), "x (further lines of this minute are only counted)");
  for (int i = 0; i < 60; ++i) EXPECT_FALSE(lines.admit("x", start + std::chrono::seconds{i}));
  EXPECT_EQ(lines.admit("x", start + std::chrono::minutes{1}), "x (earlier lines left out: 60)");
  EXPECT_EQ(lines.admit("x", start + std::chrono::minutes{1}), "x");
}

}  // namespace
}  // namespace parley::c_interface_test
