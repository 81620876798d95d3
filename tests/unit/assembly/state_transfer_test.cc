// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "apps/assembly/runners/runner_notes.h"
#include "apps/assembly/runners/state_fetcher.h"
#include "apps/assembly/runners/state_source.h"
#include "apps/lab/conformance/cell.h"
#include "core/base/prng.h"
#include "tests/support/repetitions.h"

namespace parley::state_transfer_test {
namespace {

using namespace transfer;

constexpr PrincipalId receiver{3};
const PrincipalSet senders{PrincipalId{0}, PrincipalId{1}, PrincipalId{2}};

/// Reads the bytes only once, because the states are large.
Digest quick_hash(ByteView bytes) {
  Digest digest;
  const std::uint64_t sum = fingerprint(bytes);
  std::memcpy(digest.bytes.data(), &sum, sizeof(sum));
  return digest;
}

/// A state of 20 chunks, whose bytes depend on `fill`.
KeptState state_at(std::uint64_t slot, std::uint8_t fill, std::size_t chunks = 20) {
  Cell cell;
  Bytes value(chunks * chunk_size_max - 100, fill);
  for (std::size_t i = 0; i < chunks; ++i) value[i * chunk_size_max] = static_cast<std::uint8_t>(i);
  cell.apply(value);
  return {slot, to_bytes("head"), OwnObject{cell}};
}

Bytes snapshot_of(const Object& object) {
  Bytes bytes;
  object.snapshot(bytes);
  return bytes;
}

/// Three sources and a fetcher that needs two attestations.
class Transfer {
 public:
  struct Message {
    PrincipalId from;
    Send send;
  };

  /// Runs for so many ticks, or until the state is fetched.
  bool run(std::uint64_t slot, std::uint32_t ticks = 200) {
    Effects effects;
    fetcher.want(slot, effects);
    take(receiver, effects);
    for (; ticks > 0; --ticks) {
      settle();
      if (fetched) return true;
      senders.for_each([&](PrincipalId source) { step(source, TimerFired{timer_source}); });
      step(receiver, TimerFired{timer_fetcher});
    }
    return false;
  }

  void step(PrincipalId node, const Input& input) {
    Effects effects;
    if (node != receiver) {
      const auto state = [&] { return current[node.value]; };
      sources[node.value].step(input, state, effects);
    } else if (auto state = fetcher.step(input, effects)) {
      fetched = std::move(state);
    }
    take(node, effects);
  }

  void settle() {
    while (!in_flight.empty() || !hashing.empty()) {
      std::exchange(hashing, {}).for_each([&](PrincipalId source) {
        step(source, TimerFired{timer_hash});
      });
      for (Message& message : std::exchange(in_flight, {})) {
        if (!passes(message)) continue;
        step(message.send.to, Deliver{message.from, message.send.type, message.send.record});
      }
    }
  }

  bool has(const KeptState& expected) {
    Cell cell;
    return fetched && fetched->slot == expected.slot && fetched->restore(cell) == expected.head &&
           snapshot_of(cell) == snapshot_of(*expected.object);
  }

  std::vector<StateSource> sources{3, StateSource{PrincipalSet{receiver}, quick_hash}};
  std::vector<std::optional<KeptState>> current{3};
  StateFetcher fetcher{senders, 2, quick_hash};
  /// May change the message. False drops it.
  std::function<bool(Message&)> passes = [](Message&) { return true; };
  std::optional<FetchedState> fetched;
  std::map<const NoteDeclaration*, int> notes;
  std::vector<Message> in_flight;

 private:
  void take(PrincipalId from, const Effects& effects) {
    for (const Effect& effect : effects) {
      if (const auto* send = std::get_if<Send>(&effect)) in_flight.push_back({from, *send});
      if (const auto* note = std::get_if<Note>(&effect)) ++notes[note->declaration];
      const auto* timer = std::get_if<SetTimer>(&effect);
      if (timer != nullptr && timer->timer == timer_hash) hashing.insert(from);
    }
  }

  PrincipalSet hashing;
};

TEST(StateTransferTest, ACommonCheckpointIsFetchedWhileTheCurrentStatesDiffer) {
  Transfer transfer;
  for (std::uint8_t i = 0; i < 3; ++i) {
    transfer.sources[i].keep(state_at(8, 'a'));
    transfer.current[i] = state_at(9U + i, i, 1);
  }
  ASSERT_TRUE(transfer.run(5));
  EXPECT_TRUE(transfer.has(state_at(8, 'a')));
  transfer.settle();
  for (const StateSource& source : transfer.sources) EXPECT_EQ(source.pinned_count(), 0U);
}

TEST(StateTransferTest, AStateThatOneReplicaAttestsIsNeverFetched) {
  Transfer transfer;
  transfer.current = {state_at(9, 'x', 1), state_at(9, 'a', 1), std::nullopt};
  EXPECT_FALSE(transfer.run(5, 20));
  EXPECT_EQ(transfer.notes[&runner_notes::transfer_attested], 0);
  transfer.current[2] = state_at(9, 'a', 1);
  ASSERT_TRUE(transfer.run(5));
  EXPECT_TRUE(transfer.has(state_at(9, 'a', 1)));
}

TEST(StateTransferTest, AnOlderStateThanTheOneWantedIsNotFetched) {
  Transfer transfer;
  transfer.current.assign(3, state_at(4, 'a', 1));
  // The sources are asked for less, as if they were faulty.
  transfer.passes = [](Transfer::Message& message) {
    if (message.send.type == type_ask) message.send = message_to(message.send.to, Ask{1, 1});
    return true;
  };
  EXPECT_FALSE(transfer.run(5, 20));
}

TEST(StateTransferTest, TheDownloadContinuesElsewhereAfterAWrongChunk) {
  Transfer transfer;
  transfer.current.assign(3, state_at(9, 'a'));
  std::optional<PrincipalId> faulty;
  transfer.passes = [&](Transfer::Message& message) {
    if (message.send.type != type_chunk) return true;
    Chunk chunk = decode_chunk(message.send.record).value();
    if (!faulty) faulty = message.from;
    if (message.from != faulty || chunk.index < 11) return true;
    chunk.bytes = SharedBytes{view_of("forged")};
    message.send = message_to(receiver, chunk);
    return true;
  };
  ASSERT_TRUE(transfer.run(9));
  EXPECT_TRUE(transfer.has(state_at(9, 'a')));
  EXPECT_EQ(transfer.notes[&runner_notes::transfer_bad_chunk], 1);
  EXPECT_EQ(transfer.notes[&runner_notes::transfer_attested], 1);
}

TEST(StateTransferTest, ASourceThatAttestsAndSendsNoChunksIsReplaced) {
  for (std::uint32_t silent = 0; silent < 3; ++silent) {
    Transfer transfer;
    transfer.current.assign(3, state_at(9, 'a'));
    transfer.passes = [&](Transfer::Message& message) {
      return message.from.value != silent || message.send.type != type_chunk;
    };
    ASSERT_TRUE(transfer.run(9)) << silent;
    EXPECT_TRUE(transfer.has(state_at(9, 'a')));
  }
}

TEST(StateTransferTest, ItSurvivesLostAndDamagedMessages) {
  for (std::uint64_t seed = 1; seed <= repetitions(20); ++seed) {
    Prng random{seed};
    Transfer transfer;
    transfer.current.assign(3, state_at(9, 'a', 3));
    transfer.passes = [&](Transfer::Message& message) {
      if (message.from.value == 0 && random.below(2) == 0) {
        Bytes record = to_bytes(message.send.record.view());
        record[random.below(std::min<std::size_t>(record.size(), 48))] ^=
            static_cast<std::uint8_t>(1U << random.below(8));
        if (random.below(4) == 0) record.resize(random.below(record.size()));
        message.send.record = SharedBytes{record};
      }
      return random.below(4) != 0;
    };
    ASSERT_TRUE(transfer.run(9)) << seed;
    EXPECT_TRUE(transfer.has(state_at(9, 'a', 3))) << seed;
  }
}

TEST(StateTransferTest, AFetcherPinsFewStatesAndGetsLimitedChunks) {
  Transfer transfer;
  const PrincipalId source{0};
  const auto send = [&](const auto& message) {
    const Send made = message_to(source, message);
    transfer.step(source, Deliver{receiver, made.type, made.record});
  };
  for (std::uint64_t round = 1; round <= 50; ++round) {
    transfer.sources[0].keep(state_at(round, 'a', 1));
    transfer.step(source, TimerFired{timer_source});
    send(Ask{round, 1});
    EXPECT_LE(transfer.sources[0].pinned_count(), attestations_max);
  }
  transfer.settle();
  for (int i = 0; i < 1000; ++i) send(Fetch{50, 0});
  EXPECT_EQ(transfer.in_flight.size(), 128U);
  for (int i = 0; i < 30; ++i) transfer.step(source, TimerFired{timer_source});
  EXPECT_EQ(transfer.sources[0].pinned_count(), 0U);
}

}  // namespace
}  // namespace parley::state_transfer_test
