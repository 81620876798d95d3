// SPDX-License-Identifier: Apache-2.0
//
// The state of a store, and what one command sees of it at its moment: keys whose
// deadline has come are not there, whether or not they were removed already.
//
// The log decides when a deadline has come: hosts have clocks of their own, and what
// one of them has seen expire must not be there for the next.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "core/api/managed_object.h"
#include "core/api/preparing_object.h"
#include "core/api/valkey_compatibility.h"
#include "plugins/object/kv/action_trail.h"
#include "plugins/object/kv/collection.h"
#include "plugins/object/kv/deletions.h"
#include "plugins/object/kv/entry_cache.h"
#include "plugins/object/kv/events.h"
#include "plugins/object/kv/limits.h"
#include "plugins/object/kv/packed_elements.h"
#include "plugins/object/kv/pops.h"
#include "plugins/object/kv/server/audience.h"
#include "plugins/object/kv/settings.h"
#include "plugins/object/kv/tree.h"
#include "plugins/object/kv/waits.h"

namespace parley::direct {
class RespWriter;
}

namespace parley::kv {

namespace server {
class RulesCache;
}

namespace script {
class Preparation;
struct Budget;
}  // namespace script
class Garbage;
class Savepoint;
struct CacheAccesses;
struct MethodReads;

/// A seeded bug of eviction. The simulator's `cache` workload must find each of them.
enum class EvictionMutation : std::uint8_t {
  None,
  IgnoresDatabase,
  ImportSetsCaches,
  ReadsUsage,
  WithinScripts,
  NoInvalidation,
  ScriptsGetNoAllowance,
};

/// A seeded bug of dry runs. The simulator's `redis` workload must find it.
enum class DryRunMutation : std::uint8_t { None, MissesChange };

/// Where the state stood when it logged the first of a run of provisional stamps.
struct ProvisionalTime {
  std::uint64_t after_version = 0;  ///< Keys of later versions were written under such stamps.
};

struct State {
  Tree tree{};              ///< Database 0, ordered by hash_of(key) like all trees here.
  std::int64_t now_ms = 0;  ///< The latest stamp of a method that may write.
  /// The last one given to a key, never given again. From version_with_collections on, a removal
  /// raises it too.
  std::uint64_t version = 0;
  // Empty under cluster version 1.
  Deletions deletions{};
  std::optional<ProvisionalTime> provisional{};
  // Empty before version_with_collections.
  std::vector<Tree> more_databases{};  ///< From database 1 on: all of them, or none.
  Tree scripts{};                      ///< Snapshots keep the key, value and version of each.
  Events events{};                     ///< Not in snapshots.
  ActionTrail actions{};               ///< Likewise.
  /// The version of the last SWAPDB, which counts as a change of every key. 0: there was none.
  std::uint64_t swap_version = 0;
  Waits waits{};  ///< Empty before version_with_waits.
  Settings settings{};
  // Empty before version_with_users.
  Tree users{};  ///< By name, and all with the order 0.
  server::Audience audience{};
  /// By database, the version of its last SWAPDB with Moment::like_valkey. Empty: there was none.
  std::vector<std::uint64_t> swap_versions{};
  Pops pops{};  ///< Empty before version_with_returns.
  // Only for INFO. They are not in snapshots, so no reply of the object may depend on them.
  valkey::ExpiredCounts expired{};
  std::array<std::int32_t, databases_count> volatile_hashes{};
  std::uint64_t evicted_keys = 0;
  std::uint64_t built_bytes = 0;  ///< For PreparingObject::built_bytes. No reply depends on it.
  /// How far the running command may exceed the quota, because the store will then evict as much.
  std::uint64_t eviction_allowance = 0;
  // Set from outside, and not in snapshots.
  std::uint32_t cluster_version = 1;
  std::uint64_t quota = no_memory_quota;
  SharedBytes partition{};  ///< If it is not empty, the state holds only the keys of this one.
  bool has_unlogged_version = false;  ///< `version` stands for removed partitions.
  /// A private copy that replays the writes of a Redis server. Nothing expires, because a later
  /// write may extend a deadline that has passed here. The server sends the deletions.
  bool mirrors_redis = false;
  /// A private copy that writes an RDB file with BackLengths::Narrow (rdb/format.h).
  bool writes_narrow_listpacks = false;
  bool writes_for_valkey = false;  ///< The same, and with Valkey's form of field deadlines.
  ReturnMutation return_mutation = ReturnMutation::None;
  EvictionMutation eviction_mutation = EvictionMutation::None;
  DryRunMutation dry_run_mutation = DryRunMutation::None;
  EntryCache<EntryPointer> unpacked{};   ///< The twins of packed entries. Each command trims it.
  EntryCache<std::int64_t> estimates{};  ///< Of PFCOUNT.
  std::shared_ptr<server::RulesCache> compiled_rules{};  ///< Null until a user runs a command.

  /// What the keys would take without packing, which also measures the work of a pass over them.
  std::uint64_t unpacked_size() const {
    const auto charge = [](const Tree& keys) { return keys.bytes() + key_charge * keys.size(); };
    std::uint64_t used = charge(tree) + charge(scripts);
    for (const Tree& keys : more_databases) used += charge(keys);
    return used;
  }
  bool counts_savings() const { return cluster_version >= version_with_packed_charges; }
  /// What counts against the quota. Expired keys count until they are removed.
  std::uint64_t memory_used() const {
    if (!counts_savings()) return unpacked_size();
    std::uint64_t saved = tree.saved_bytes();
    for (const Tree& keys : more_databases) saved += keys.saved_bytes();
    return unpacked_size() - saved;
  }
  /// Without key_charge.
  std::uint64_t charge_of(const Entry& entry) const {
    return entry.bytes() - (counts_savings() ? entry.saved_bytes() : 0);
  }
  /// What the budgets of commands and replies follow from. Three sevenths of a third
  /// of a node's memory are at least the whole quota that release 0.2.0 derived for that node.
  std::uint64_t working_memory() const {
    constexpr std::uint64_t whole_quota_max = std::uint64_t{128} << 20;
    if (cluster_version < version_with_budgets) return quota;
    const std::uint64_t used = memory_used();
    const std::uint64_t size = std::max(quota, used);
    return std::max({size - used, size / 7 * 3, std::min(size, whole_quota_max)});
  }
  /// A node holds several copies of a reply, so its limit follows the quota, which follows the
  /// memory of the smallest node. Every stored value stays readable.
  Limits limits() const {
    Limits limits = limits_of(cluster_version);
    const std::uint64_t one_value =
        std::min<std::uint64_t>(unpacked_size(), large_value_size_max + batch_reply_size);
    limits.reply_size = std::clamp<std::uint64_t>(std::max(working_memory() / 2, one_value),
                                                  reply_size_max, limits.reply_size);
    return limits;
  }
  /// The quota for the running command.
  std::uint64_t quota_with_allowance() const { return quota + eviction_allowance; }
  bool has_collections() const { return cluster_version >= version_with_collections; }

  bool has_newer_options() const { return cluster_version >= version_with_newer_options; }
  /// Databases from this number on are empty.
  std::size_t databases_in_use() const { return 1 + more_databases.size(); }
  const Tree& database(std::size_t number) const;
  Tree& database_to_change(std::size_t number);
  std::uint64_t swap_version_of(std::size_t number) const {
    return swap_versions.empty() ? 0 : swap_versions[number];
  }
};

/// What the entry adds to State::volatile_hashes.
inline std::int32_t volatile_count(const Entry& entry) {
  return entry.collection() != nullptr && entry.collection()->by_deadline() != nullptr ? 1 : 0;
}

/// How much of the reserve for workers (quota.h) a command may use.
enum class Reserve : std::uint8_t { None, Half, Whole };

/// The arguments of PARLEY.TAKE.
struct Taking {
  PopCallId call = 0;
  PopCallId first = 0;  ///< Of the same node.
  PopCallId confirmed_below = 0;
  Pops::Draft* draft = nullptr;  ///< If it is not null, it collects the pops before they are added.
};

/// What all commands of a dry run (dry_run.h) share, including those of its scripts.
struct DryRun {
  PreparationCache& scripts;
  script::Budget& budget;
  bool needs_log = false;
};

/// When one method happens, with all its commands, and what they took so far.
struct Moment {
  std::int64_t now_ms = 0;  ///< Not before the state's own time.
  /// A key was looked at whose deadline has come by now, and not by the state's time.
  bool ahead_of_state = false;
  std::size_t looked_at = 0;         ///< Keys.
  std::size_t looks_again = 0;       ///< At characters of keys, for patterns.
  std::int64_t agreed_stamp_ms = 0;  ///< The method's own stamp; 0 if it is provisional.
  /// Nothing more is stored once the state takes more than this; the command is then rolled back.
  std::uint64_t memory_ceiling = no_memory_quota;
  bool over_ceiling = false;
  bool has_reply_limit = false;                ///< The method began with PARLEY.WITH,
  std::uint64_t seed = 0;                      ///< which also gave this.
  std::size_t raised_reply_size = 0;           ///< Not 0: PARLEY.WITH has raised the limit instead.
  std::uint64_t random_reads = 0;              ///< Calls of Keys::chance_for_read.
  bool like_valkey = false;                    ///< Its stamp has stamp_valkey_bit.
  script::Preparation* preparation = nullptr;  ///< Not null while the leader prepares the method.
  bool is_prepared = false;                    ///< The method holds the effects of its scripts.
  bool is_deferrable = false;                  ///< Its stamp has stamp_deferrable_bit.
  bool is_deferred = false;  ///< The latest command was undone for a blocked client.
  /// If it is not null, it collects the changed keys that have blocked clients.
  std::set<DatabaseKey>* changed_awaited_keys = nullptr;
  Meter meter = Meter{};
  Reserve reserve = Reserve::None;  ///< Of the command or transaction.
  bool has_added = false;           ///< A command has added data.
  bool has_removed = false;         ///< A command that cannot add data has removed some.
  std::string_view user{};          ///< Of PARLEY.AS, as `id:name`. Empty: the default user.
  std::string_view origin{};        ///< Names the client, if it tracks keys.
  std::string_view sender{};        ///< The client's address, a space and its user; or empty.
  const Moment* script = nullptr;   ///< Of the script that runs this command.
  bool script_refused = false;      ///< A script exceeded a budget, which undoes its transaction.
  std::size_t batch_position = 0;   ///< Of the running command or transaction.
  /// The words of the whole method. Empty in a script, whose reads are not logged.
  std::span<const std::string_view> method{};
  bool wants_tick = false;            ///< A read or a dry run must be repeated as a write.
  std::optional<Taking> taking{};     ///< If it is set, the store remembers what pops take.
  Savepoint* savepoint = nullptr;     ///< If it is not null, it must keep each key before a change.
  CacheAccesses* accesses = nullptr;  ///< Null in a store without caches.
  Garbage* garbage = nullptr;         ///< If it is null, deleted data is freed at once.
  direct::RespWriter* writer = nullptr;  ///< Not null in a direct read, which has no method.
  DryRun* dry_run = nullptr;             ///< Null except in a dry run.
  MethodReads* reads = nullptr;          ///< Null in a store with caches.
  std::size_t found_count = 0;           ///< The lookups of the running command, for ReadScope.
  std::size_t missed_count = 0;

  /// Makes a dry run give up. Outside of one it has no effect.
  void require_log() const {
    if (dry_run != nullptr) dry_run->needs_log = true;
  }
  /// Null while a savepoint keeps the deleted data, which it hands over when it ends.
  Garbage* garbage_to_use() const { return savepoint == nullptr ? garbage : nullptr; }
};

/// A collection that a command reads.
template <class T>
struct Found {
  const T* value = nullptr;  ///< Null if the key is absent or has another type.
  bool wrong_type = false;
};

template <class T>
class Edit;

/// The keys of one database as they are at that moment, which outlives this.
class Keys {
 public:
  Keys(State& state, Moment& moment, std::size_t database = 0)
      : state_(state), moment_(moment), database_(database) {}

  std::size_t database() const { return database_; }
  Keys in(std::size_t number) const { return {state_, moment_, number}; }
  std::int64_t now_ms() const { return moment_.now_ms; }
  /// Deadlines up to this one have come.
  std::int64_t expired_to_ms() const { return state_.mirrors_redis ? 0 : now_ms(); }
  const Tree& tree() const { return state_.database(database_); }
  /// Whether a command may go through the keys: those before it did not do so for long.
  bool may_search() const {
    // The later commands of a batch lose nothing by waiting, because the port sends them again.
    const bool has_budget =
        state_.cluster_version >= version_with_byte_limits && moment_.batch_position == 0;
    const std::uint64_t keys_max =
        has_budget ? moment_.meter.steps_max() / cost::lookup : looked_at_max;
    if (moment_.looked_at < keys_max && moment_.looks_again < looks_again_max) return true;
    moment_.require_log();  // A logged method has a larger budget.
    return false;
  }
  bool is_live(const Entry& entry) const {
    ++moment_.looked_at;
    return entry.first_deadline_ms() > expired_to_ms() || outlives_first_deadline(entry);
  }
  /// Null if it is not there. The entry lives until the next change.
  const Entry* find(std::string_view key) const {
    const Entry* const entry = tree().find(hash_of(key), key);
    return counted(entry != nullptr && is_live(*entry) ? entry : nullptr);
  }
  /// The same, without a search if `candidate` is the key's entry in this database.
  const Entry* find(std::string_view key, const Entry* candidate) const {
    if (candidate == nullptr || candidate->key() != key) return find(key);
    return counted(is_live(*candidate) ? candidate : nullptr);
  }
  /// This builds the trees of a packed collection, which a CollectionView avoids.
  template <class T>
  Found<T> find_as(std::string_view key) const {
    const Entry* const entry = find(key);
    if (entry == nullptr) return {};
    if (type_of(*entry) != T::type_id) return {.wrong_type = true};
    return {&value_of<T>(*entry)};
  }
  /// Valid until the key changes or the command ends. Precondition: it has this type.
  template <class T>
  const T& value_of(const Entry& entry) const {
    return static_cast<const T&>(*(entry.is_packed() ? twin_of(entry) : entry).collection());
  }
  /// For a command that opens any number of collections. False if the budget is exceeded.
  bool hold_unpacked(std::string_view key) const;
  std::size_t count() const;
  /// 0 of a key that is not there; else changed by every change of the key.
  std::uint64_t version_of(std::string_view key) const;
  /// A number that differs between states and moments. Successive dry runs would get the same one.
  std::uint64_t chance() const {
    moment_.require_log();
    return state_.version * 0x9E3779B97F4A7C15 + static_cast<std::uint64_t>(now_ms());
  }
  /// The same, but it also differs between the commands of one method. A write must not use it,
  /// because the writes of a script are logged without its reads.
  std::uint64_t chance_for_read() const {
    return chance() + (moment_.seed << 24) + (moment_.random_reads++ << 54);
  }
  /// Under this hash, Deletions records the key.
  std::uint64_t deletion_hash(std::string_view key) const { return hash_of(key) ^ database_; }

  /// Effect: the key has that value and deadline. A deadline that has come erases.
  void put(std::string_view key, std::string_view value, std::int64_t deadline_ms = no_deadline);
  /// The same with the string or the collection of an entry, which may be the key's own.
  void put_like(std::string_view key, const Entry& source, std::int64_t deadline_ms);
  /// The same with a collection. An empty one erases the key, unless it is a stream.
  void store(std::string_view key, std::unique_ptr<Collection> collection,
             std::int64_t deadline_ms = no_deadline);
  /// Opens the key's collection for a change, or an empty one if the key is absent. A change
  /// publishes `event`, unless that is empty.
  template <class T>
  Edit<T> edit(std::string_view key, std::string_view event = {}) {
    return Edit<T>{*this, key, event};
  }
  /// Pads the key's string with zeros to that size, and returns it for Entry::write. It is
  /// valid until the next change. Precondition: the key is absent or holds a string.
  Entry& resize_string(std::string_view key, std::size_t size);
  /// Whether it was there.
  bool erase(std::string_view key);
  /// The same, with the notification `del`.
  bool erase_and_notify(std::string_view key);
  /// Removes a live key whose last elements are popped. Unlike a deletion, that keeps its Pops.
  void erase_emptied(std::string_view key) { remove(*find(key)); }
  /// Removes the entry, which is one of this database, and publishes `evicted`.
  void evict(const Entry& entry);
  /// Removes the expired fields of a live hash.
  void reclaim_fields(std::string_view key) { pack(*own(key)); }
  /// Empties this database.
  void clear();
  void swap_with(std::size_t other_database);
  /// Tells clients that are blocked on the key to try again.
  void signal(std::string_view key);
  /// Publishes a keyspace notification, after the change. Keys itself publishes those of new,
  /// expired and emptied keys.
  void notify(EventClass kind, std::string_view event, std::string_view key) {
    if (state_.settings.notifies(kind)) publish_notification(state_, database_, event, key);
  }
  /// Changes only the deadline, and publishes `expire`, `persist` or `del`.
  void set_deadline(std::string_view key, const Entry& entry, std::int64_t deadline_ms);

  // These concern all databases.
  // A dry run sees the state as a read does, so the next two do nothing in it.
  /// Effect: the state's time is that of these keys, and some that expired are gone.
  void begin_write();
  /// Removes one expired key, or some expired fields of one hash. False if there is none.
  bool reclaim_one();
  /// Moves every time in the keys whose version is above `after_version`, and keeps versions.
  void shift_times(std::int64_t by_ms, std::uint64_t after_version);

 private:
  template <class T>
  friend class Edit;

  const Entry* counted(const Entry* found) const {
    ++(found == nullptr ? moment_.missed_count : moment_.found_count);
    return found;
  }
  /// The caller changes only this key.
  Tree& tree_to_change(std::string_view key);
  Tree& whole_tree_to_change();
  std::int32_t& volatile_hashes() { return state_.volatile_hashes[database_]; }
  template <class Make>
  void put_made(std::string_view key, std::int64_t deadline_ms, Make&& make);
  /// As `store`, but the key is not replaced, so its Pops stay.
  void create(std::string_view key, std::unique_ptr<Collection> collection,
              std::int64_t deadline_ms = no_deadline);
  void forget_pops(std::string_view key) { state_.pops.forget({database_, key}); }
  void note_change(std::string_view key);
  void invalidate(std::string_view key, std::string_view origin);
  void invalidate_all();
  void note_change_of_all();
  void remove(const Entry& entry);
  bool outlives_first_deadline(const Entry& entry) const;
  /// Removes a key that is no longer live.
  void remove_expired(const Entry& entry);
  void notify_expired(const Entry& entry);
  /// Precondition: the entry is a live hash with expired fields.
  void remove_expired_fields(Entry& owned, std::size_t count_max);
  void refresh_deadline(const Entry& owned);
  /// The position of the key, or the end if it is not live.
  Tree::Cursor seek(std::string_view key) const;
  /// The live entry of the key, which nothing shares any more, without expired fields; null if
  /// there is none. If that leaves a small collection, the caller passes it to `pack`.
  Entry* own(std::string_view key);
  /// The same for the result of `seek`, which must not be the end.
  Entry& own(const Tree::Cursor& at);
  /// Replaces the entry of its key with this one, and returns it as `own` does.
  Entry& replace(EntryPointer entry);
  /// Replaces a packed entry with the trees of its draft, and returns it as `own` does.
  Entry& unpack(const Entry& packed, PackedDraft& draft);
  /// Stores the draft as a change of the key. `packed` is its entry, or null if it has none.
  void store_draft(std::string_view key, const Entry* packed, PackedDraft& draft);
  /// Replaces the entry with its packed twin, if its collection is small.
  void pack(const Entry& owned);
  const Entry& twin_of(const Entry& packed) const;
  void finish_change(Entry& owned, Tree::Size before);

  State& state_;
  Moment& moment_;
  std::size_t database_;
};

/// A change of one collection, which ends with this object: the key gets a new version and keeps
/// its deadline, the quota is charged, and an empty collection is removed. Meanwhile the key must
/// not be used in another way, and the State must not be copied.
///
/// The functions for elements change a packed collection as it is, until it outgrows that form.
/// The operators `*` and `->` build its trees first.
template <class T>
class Edit {
 public:
  Edit(const Keys& keys, std::string_view key, std::string_view event)
      : keys_(keys), key_(key), events_{event} {
    const Tree::Cursor at = keys_.seek(key);
    existed_ = static_cast<bool>(at);
    if (!existed_) {
      is_packed_ = can_be_packed(T::type_id);
      if (!is_packed_) adopt(std::make_unique<T>());
    } else if (!at->is_packed()) {
      adopt(keys_.own(at));
    } else if (type_of(*at) == T::type_id) {
      is_packed_ = true;
      packed_ = EntryPointer{*at};
      draft_.open(*packed_);
    }
  }
  Edit(const Edit&) = delete;
  Edit& operator=(const Edit&) = delete;
  ~Edit() {
    if (wrong_type() || !changed_) {
      if (entry_ != nullptr) keys_.pack(*entry_);
      return;
    }
    const bool remains = size() > 0 || T::type_id == Type::Stream;
    if (!existed() && !remains) return;
    if (is_packed_ && !remains) unpack();
    if (is_packed_) {
      keys_.store_draft(key_, packed_.get(), draft_);
    } else if (existed()) {
      if (entry_->first_deadline_ms() != deadline_before_ms_) keys_.refresh_deadline(*entry_);
      keys_.volatile_hashes() += volatile_count(*entry_) - volatile_before_;
      keys_.finish_change(*entry_, size_before_);
      if (remains) keys_.pack(*entry_);
    } else {
      keys_.create(key_, std::move(created_));
    }
    for (const std::string_view event : events_) {
      if (!event.empty()) keys_.notify(event_class_of(T::type_id), event, key_);
    }
    if (!remains) keys_.notify(EventClass::Generic, "del", key_);
  }

  /// If so, there is no collection to change.
  bool wrong_type() const { return value_ == nullptr && !is_packed_; }
  bool existed() const { return existed_; }
  T& operator*() {
    if (is_packed_) unpack();
    return *value_;
  }
  T* operator->() { return &**this; }

  // These are as in Hash, Set and SortedSet. An Element is valid until the next change.
  std::size_t size() const { return is_packed_ ? draft_.elements().size() : value_->size(); }
  std::optional<Element> find(std::string_view key) const {
    return is_packed_ ? draft_.elements().find(key) : Element::of(value_->find(key));
  }
  bool put(std::string_view field, std::string_view value, std::int64_t deadline_ms = no_deadline) {
    const auto is_new = deadline_ms == no_deadline ? put_packed(field, value, 0) : std::nullopt;
    return is_new.has_value() ? *is_new : (*this)->put(field, value, deadline_ms);
  }
  bool put(std::string_view member, double score) {
    const std::optional<bool> is_new = put_packed(member, {}, score);
    return is_new.has_value() ? *is_new : (*this)->put(member, score);
  }
  bool add(std::string_view member) {
    const std::optional<bool> is_new = put_packed(member, {}, 0);
    return is_new.has_value() ? *is_new : (*this)->add(member);
  }
  bool erase(std::string_view key) { return is_packed_ ? draft_.erase(key) : value_->erase(key); }
  void erase_ranks(std::size_t first, std::size_t count) {
    is_packed_ ? draft_.erase_range(first, count) : value_->erase_ranks(first, count);
  }

  /// With false, the caller says that it changed nothing: the key keeps its version, or stays
  /// absent.
  void set_changed(bool changed) { changed_ = changed; }
  /// Publishes these events after the one that the edit began with.
  void also_notify(std::string_view event, std::string_view last = {}) {
    events_ = {events_[0], event, last};
  }

 private:
  std::optional<bool> put_packed(std::string_view key, std::string_view value, double score) {
    return is_packed_ ? draft_.put(key, value, score) : std::nullopt;
  }
  void adopt(std::unique_ptr<Collection> created) {
    created_ = std::move(created);
    value_ = static_cast<T*>(created_.get());
  }
  void adopt(Entry& owned) {
    entry_ = &owned;
    if (type_of(owned) != T::type_id) return;
    value_ = static_cast<T*>(owned.collection());
    size_before_ = Tree::Size::of(owned);
    deadline_before_ms_ = owned.first_deadline_ms();
    volatile_before_ = volatile_count(owned);
  }
  void unpack() {
    is_packed_ = false;
    existed_ ? adopt(keys_.unpack(*packed_, draft_)) : adopt(draft_.unpacked());
  }

  Keys keys_;
  std::string_view key_;
  std::array<std::string_view, 3> events_;
  bool existed_ = false;
  bool changed_ = true;
  bool is_packed_ = false;  ///< If so, the draft has the elements.
  EntryPointer packed_{};   ///< The entry that the draft began with.
  PackedDraft draft_{T::type_id};
  // The rest describes a collection that is not packed.
  Entry* entry_ = nullptr;
  std::unique_ptr<Collection> created_{};
  T* value_ = nullptr;
  Tree::Size size_before_;
  std::int64_t deadline_before_ms_ = no_deadline;
  std::int32_t volatile_before_ = 0;
};

}  // namespace parley::kv
