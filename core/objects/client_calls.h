// SPDX-License-Identifier: Apache-2.0
//
// The part of an object's replicated state that applies calls with a ClientCallId once. For each
// client it holds the latest sequence, and the result of each step of that sequence.
//
// Clients do not register, so an evicted client looks like a new one. The table therefore keeps the
// highest sequence that it has evicted, and admits an unknown client only above it. Names are
// hashed to shards, each with its own such floor, so that one huge sequence affects few names.
//
// A copy shares its shards with the original until one of them changes, because backends clone the
// state for every branch. The limits and the hash decide what replicas forget: changing one needs a
// new cluster version.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "core/api/call.h"
#include "core/api/object.h"
#include "core/api/part_reader.h"

namespace parley {

/// A call with an id as the log has it. The views are borrowed.
struct IdentifiedCall {
  ByteView client;
  std::uint64_t sequence = 0;
  std::uint32_t step = 0;
  std::uint64_t digest = 0;  ///< Equal for all attempts of one call.
  ByteView method;
  bool is_deferrable = false;  ///< An empty result is then not remembered. It is not encoded.
};

IdentifiedCall identified_call(const ClientCallId& id, ByteView method);
void write_identified_call(Writer& out, const IdentifiedCall& call);
/// Total.
std::optional<IdentifiedCall> decode_identified_call(ByteView bytes);
/// The result of ClientCalls::apply: Ok, IdExpired or IdReused. Total.
std::optional<CallResult> decode_identified_result(ByteView result);

class ClientCalls {
 public:
  using ApplyMethod = std::function<Bytes(ByteView method)>;

  static constexpr std::size_t clients_max = 16'384;
  static constexpr std::size_t bytes_max = std::size_t{16} << 20;
  /// Beyond these two, a client's earliest steps expire.
  static constexpr std::size_t steps_per_client_max = 1'024;
  static constexpr std::size_t bytes_per_client_max = std::size_t{2} << 20;

  /// Applies the call to `object`, unless its id was used before or may have been. Then evicts the
  /// least recently used clients until the table takes at most `bytes_limit`.
  Bytes apply(const IdentifiedCall& call, const ApplyMethod& apply_method, std::size_t bytes_limit);

  std::size_t clients() const { return clients_; }
  /// An estimate of the memory in use, which is equal on all replicas.
  std::size_t bytes() const { return bytes_; }

  void encode(Writer& out) const;
  /// Precondition: the table is empty. Returns false if the input is malformed.
  bool decode(PartReader& in);

 private:
  struct Step {
    std::uint32_t number = 0;
    std::uint64_t digest = 0;
    SharedBytes result{};
  };
  struct Client {
    Bytes name{};
    std::uint64_t last_use = 0;
    std::uint64_t sequence = 0;
    std::uint64_t expired_below = 0;  ///< Steps below it may have been applied.
    std::vector<Step> steps{};        ///< Sorted by number.

    std::size_t bytes() const;
    Bytes run(const IdentifiedCall& call, const ApplyMethod& apply_method);
  };
  struct Shard {
    std::uint64_t floor = 0;  ///< The highest sequence that was evicted.
    /// The least recently used client is first.
    std::vector<std::shared_ptr<const Client>> clients{};
  };
  static constexpr std::size_t shards_count = 256;

  static std::size_t shard_of(ByteView name);
  static std::optional<Client> read_client(PartReader& in);
  Shard& writable_shard(std::size_t index);
  void add(Shard& shard, Client client);
  void evict_least_recent();

  std::array<std::shared_ptr<Shard>, shards_count> shards_{};  ///< Null: never used.
  std::uint64_t uses_ = 0;
  std::size_t clients_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace parley
