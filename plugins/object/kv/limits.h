// SPDX-License-Identifier: Apache-2.0
//
// Bounds on what a client can make large. Each has an error that names it.
#pragma once

#include <cstddef>
#include <cstdint>

namespace parley::kv {

/// From this cluster version on, the store has a quota, and remembers deletions for WATCH.
inline constexpr std::uint32_t version_with_quota = 2;
/// From this cluster version on, the store has collections, databases, scripts and the large
/// limits.
inline constexpr std::uint32_t version_with_collections = 4;
/// From this one on, the store records blocked clients (waits.h), a message raises the revision,
/// and the times in streams move along with deadlines.
inline constexpr std::uint32_t version_with_waits = 5;
/// From this one on, commands have a budget (budget.h), and workers have a reserve (quota.h).
inline constexpr std::uint32_t version_with_budgets = 5;
/// From this one on, the store has users, and knows who listens to it (server/).
inline constexpr std::uint32_t version_with_users = 5;
/// From this one on, the fields of a hash may have deadlines.
inline constexpr std::uint32_t version_with_field_expiry = 5;
/// From this one on, older commands take the options that Redis and Valkey added after 7.0.
inline constexpr std::uint32_t version_with_newer_options = 5;
/// From this one on, a batch may contain transactions.
inline constexpr std::uint32_t version_with_batched_transactions = 6;
/// From this one on, a command is not charged for patterns, functions or expired fields that it
/// does not use.
inline constexpr std::uint32_t version_with_independent_costs = 6;
/// From this one on, RESTORE reads both forms of listpacks, and a user may be limited to databases.
inline constexpr std::uint32_t version_with_valkey_data = 6;
/// From this one on, PARLEY.TRACK leaves an event with its revision.
inline constexpr std::uint32_t version_with_tracking_marks = 6;
/// From this one on, the quota does not charge what packing saves (Collection::saved_bytes).
inline constexpr std::uint32_t version_with_packed_charges = 6;
/// From this one on, each new wait has a later arrival, and fewer signals are kept.
inline constexpr std::uint32_t version_with_ordered_arrivals = 6;
/// From this version on, PARLEY.WITH can ask for the reply limit of an empty store, by this size.
inline constexpr std::uint32_t version_with_raised_replies = 6;
/// From this one on, the store keeps the pause of CLIENT PAUSE.
inline constexpr std::uint32_t version_with_pauses = 7;
inline constexpr std::int64_t raised_reply_request = std::int64_t{1} << 32;
/// From this version on, the store can put back what a pop has taken (returning.h).
inline constexpr std::uint32_t version_with_returns = 7;
/// From this version on, a page of a collection is bounded in bytes, and the budget of a command
/// replaces the fixed counts of elements and keys that it may visit.
inline constexpr std::uint32_t version_with_byte_limits = 7;
/// From this version on, a user can be marked as the copy of another server's user.
inline constexpr std::uint32_t version_with_copied_users = 7;
/// From this version on, the rules of a user can name PARLEY.READ.
inline constexpr std::uint32_t version_with_program_reads = 7;
/// From this version on, tracking clients learn that a jump of the logged time has moved deadlines.
inline constexpr std::uint32_t version_with_tracked_shifts = 7;
/// From this version on, a recorded client stays recorded if its attempt finds the wrong type.
inline constexpr std::uint32_t version_with_kept_waits = 7;
/// From this version on, databases can be caches (eviction.h).
inline constexpr std::uint32_t version_with_eviction = 7;
/// From this version on, only the size of the reply makes a scan page a small collection. A script
/// may write what it has scanned, so all replicas must change that rule at the same log position.
inline constexpr std::uint32_t version_with_whole_scans = 8;

inline constexpr std::size_t key_size_max = std::size_t{64} << 10;
inline constexpr std::size_t value_size_max = std::size_t{512} << 10;
/// A whole method, encoded. Below the largest frame, so that it can be replicated.
inline constexpr std::size_t method_size_max = std::size_t{8} << 20;
/// What one method answers, near enough; a command that would say more fails
/// before it changes anything.
inline constexpr std::size_t reply_size_max = std::size_t{8} << 20;
/// A batch that has answered so much ends, or few clients of large values would fill the
/// links with answers. Its caller asks again for the rest.
inline constexpr std::size_t batch_reply_size = std::size_t{1} << 20;
/// A member that goes through its keys serves nobody meanwhile. So no command of a method begins
/// to when those before it looked at so many,
inline constexpr std::size_t looked_at_max = 1'000'000;
/// and none goes on when patterns made it look at so many characters of theirs again.
inline constexpr std::size_t looks_again_max = std::size_t{16} << 20;
/// Each may answer with an error, which no other bound counts.
inline constexpr std::size_t transaction_commands_max = 16'384;
/// Stamps beyond are a broken host's: they would expire every key at once.
inline constexpr std::int64_t stamp_ms_max = std::int64_t{1} << 48;
/// Expired keys that one writing command really removes. A command adds at most
/// one key that expires, so that more than one keeps memory bounded.
inline constexpr std::size_t expired_per_write_max = 16;
/// This many expired fields of one hash count as one such key.
inline constexpr std::size_t expired_fields_per_key = 16;
/// What a key is charged on top of the bytes of its name and value, under cluster version 2.
inline constexpr std::uint64_t key_charge = 96;
/// A command or transaction may exceed the quota by this much while it runs, so that one which
/// writes before it deletes, such as RENAME, works in a full store.
inline constexpr std::uint64_t overshoot_max = std::uint64_t{2} << 20;
/// What an element of a collection is charged on top of its bytes, for each tree that holds it.
inline constexpr std::uint64_t element_charge = 64;
/// What a collection is charged on top of its elements.
inline constexpr std::uint64_t collection_charge = 128;
/// The same two for packed elements.
inline constexpr std::uint64_t packed_element_charge = 4;
inline constexpr std::uint64_t packed_collection_charge = 16;
/// A larger hash, set or sorted set is not packed. Its charge then jumps by less than 4 KiB.
inline constexpr std::size_t packed_elements_max = 32;
inline constexpr std::uint64_t packed_bytes_max = 2048;
inline constexpr std::size_t databases_count = 16;
/// Keys that are told of a whole state in words.
inline constexpr std::size_t described_keys_max = 1'000;

// From version_with_collections on, these replace the limits of the same names above.
inline constexpr std::size_t large_value_size_max = std::size_t{64} << 20;
inline constexpr std::size_t large_method_size_max = std::size_t{128} << 20;
inline constexpr std::size_t large_reply_size_max = std::size_t{128} << 20;
inline constexpr std::size_t large_transaction_commands_max = 262'144;

/// The limits that depend on the cluster version.
struct Limits {
  std::size_t value_size;
  std::size_t method_size;
  std::size_t reply_size;
  std::size_t transaction_commands;  ///< SIZE_MAX: only the method's size and budget limit them.
};

constexpr Limits limits_of(std::uint32_t cluster_version) {
  if (cluster_version < version_with_collections) {
    return {value_size_max, method_size_max, reply_size_max, transaction_commands_max};
  }
  return {large_value_size_max, large_method_size_max, large_reply_size_max,
          cluster_version < version_with_byte_limits ? large_transaction_commands_max : SIZE_MAX};
}

}  // namespace parley::kv
