// SPDX-License-Identifier: Apache-2.0
//
// Parley's stable C interface for authenticators, disseminators, topologies, backends and objects.
// The header is C99 and self-contained, and a plugin links to no library of Parley. A plugin is a
// shared object that exports two constants: `parley_c_manifest` and the function table of its kind.
//
// Compatibility. A plugin that loads in one release loads in every later one. A struct that begins
// with `struct_size` may gain members at its end; nothing else changes. An added function of a
// plugin is optional. A plugin that depends on an addition declares the `abi` that introduced it.
//
// Ownership. Every pointer that Parley passes is valid only during the call, except `keys` and
// notes. Parley copies what a plugin hands to it. A plugin allocates and frees its own states.
//
// Threads. Any function may run on any thread, and calls on different states may run at the same
// time. Calls that take a `const` state may also run at the same time on one state, so they must
// not write to it. A call that takes a mutable state has it to itself.
//
// Determinism. Results depend only on the arguments and the state. A plugin uses no clock, random
// source, I/O, thread or mutable global variable, and no pointer value or padding in its output.
//
// Errors. Messages, evidence, methods and snapshots may be any bytes, and malformed ones must not
// crash a plugin. No function may unwind or longjmp into Parley. `create` and `clone` return NULL
// only if memory is exhausted, and Parley then stops the process with the plugin's name.
#ifndef PARLEY_C_PLUGIN_H
#define PARLEY_C_PLUGIN_H

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/// The highest `abi` that a manifest may declare with this header.
#define PARLEY_C_ABI 3

/// Bytes or UTF-8 text, without a terminating NUL. Parley never passes a NULL `data`.
typedef struct parley_c_bytes {
  const uint8_t* data;
  size_t size;
} parley_c_bytes;

/// Principals in ascending order, each as its position in the deployment's [principals] table.
/// Parley never passes a NULL `ids`.
typedef struct parley_c_principals {
  const uint32_t* ids;
  size_t count;
} parley_c_principals;

/// Where a function writes its result, in any number of pieces: `out->append(out, data, size)`.
typedef struct parley_c_output parley_c_output;
struct parley_c_output {
  size_t struct_size;
  void (*append)(parley_c_output* out, const void* data, size_t size);
  /// Only for `encode`. The explorer exchanges principals to find symmetric
  /// states, so it must see which parts of a state are principals.
  void (*append_principals)(parley_c_output* out, parley_c_principals principals);
};

/// An event that the manifest declares with `note=`. Since ABI 3. The pointer stays valid for ever,
/// and any function may use it, even with a `const` state. The simulator ignores notes.
typedef struct parley_c_note parley_c_note;
struct parley_c_note {
  size_t struct_size;
  /// Adds to the process's Prometheus counter parley_PLUGIN_NOTE_total.
  void (*count)(const parley_c_note* note, uint64_t amount);
  /// Counts one event, and logs the NUL-terminated `text`, which must hold no secret. Parley
  /// replaces control characters, cuts a long text, and leaves out lines that come too often.
  void (*log)(const parley_c_note* note, const char* text);
};

/// The plugin's settings, which Parley has checked against the fields of the manifest. Parley
/// stops the process if a plugin asks for an undeclared field, or with the wrong function.
typedef struct parley_c_config parley_c_config;
struct parley_c_config {
  size_t struct_size;
  /// An `int`, a `bool` as 0 or 1, a `size` in bytes or a `duration` in nanoseconds.
  int64_t (*integer)(const parley_c_config* config, const char* name);
  /// A `string`.
  parley_c_bytes (*text)(const parley_c_config* config, const char* name);
  /// A `group`.
  parley_c_principals (*group)(const parley_c_config* config, const char* name);
  /// A note. Since ABI 3.
  const parley_c_note* (*note)(const parley_c_config* config, const char* name);
};

/// One node's keys. The struct and the bytes that it returns are valid until `destroy`. A key that
/// does not exist is empty, and a damaged one may have any size.
typedef struct parley_c_keys parley_c_keys;
struct parley_c_keys {
  size_t struct_size;
  /// The 32 random bytes that this node shares with `peer`.
  parley_c_bytes (*pair_secret)(const parley_c_keys* keys, uint32_t peer);
  parley_c_bytes (*private_key)(const parley_c_keys* keys);
  parley_c_bytes (*public_key)(const parley_c_keys* keys, uint32_t principal);
};

/// Values of `key_material`: the keys that `parley keys gen` makes for an authenticator.
#define PARLEY_C_KEYS_NONE 0U
#define PARLEY_C_KEYS_PAIR_SECRET 1U
#define PARLEY_C_KEYS_KEY_PAIR 2U

/// Bits of an authenticator's `flags`.
#define PARLEY_C_SEALS_PER_VERIFIER 1U  ///< `seal` gets one verifier at a time, as a MAC needs.
#define PARLEY_C_CHECK_IS_COSTLY 2U     ///< `check` is worth a worker thread.

/// An authenticator produces evidence that this node sent a message, and checks that of others.
typedef struct parley_c_authenticator_functions {
  size_t struct_size;  ///< The size of this struct as the plugin was compiled.
  uint32_t key_material;
  uint32_t flags;
  void* (*create)(uint32_t self, const parley_c_keys* keys, const parley_c_config* config);
  void (*destroy)(void* state);
  /// Appends at most 64 KiB of evidence that convinces `verifiers`, or nothing if a key is invalid.
  void (*seal)(const void* state, parley_c_bytes message, parley_c_principals verifiers,
               parley_c_output* evidence);
  /// Returns 1 if the evidence proves that `issuer`, which may be any number, sent the message.
  /// Every other value rejects it. The time that it takes must not depend on secrets.
  int (*check)(const void* state, uint32_t issuer, parley_c_bytes message, parley_c_bytes evidence);
  /// Derives a key pair from 32 bytes of entropy. Needed only with PARLEY_C_KEYS_KEY_PAIR.
  void (*make_key_pair)(parley_c_bytes entropy, parley_c_output* private_key,
                        parley_c_output* public_key);
} parley_c_authenticator_functions;

/// The value of `target` if the stage has none, or the issuer cannot resolve its name.
#define PARLEY_C_NO_TARGET UINT32_MAX

/// What every node on the path of a relayed statement knows about it. Since ABI 2.
typedef struct parley_c_relayed {
  size_t struct_size;
  uint32_t issuer;
  uint32_t target;
  uint64_t serial;                ///< Numbers the relayed statements of the issuer.
  parley_c_principals verifiers;  ///< Without the issuer.
} parley_c_relayed;

/// A disseminator chooses which recipients get a message first. If they do not answer in time,
/// Parley tries the next stage and finally sends to all, so a bad choice only costs time.
typedef struct parley_c_disseminator_functions {
  size_t struct_size;  ///< The size of this struct as the plugin was compiled.
  void* (*create)(uint32_t self, const parley_c_config* config);
  void (*destroy)(void* state);
  /// Returns a deep copy.
  void* (*clone)(const void* state);
  /// Sets `chosen[i]` to 1 to send to `candidates.ids[i]`, for at least one i. There is at least
  /// one candidate, this node is not among them, and `chosen` is `candidates.count` zeros.
  void (*targets)(void* state, parley_c_principals candidates, uint8_t* chosen);
  /// Appends the state. Equal states give equal output, and different states different output.
  void (*encode)(const void* state, parley_c_output* out);
  /// Optional. `peer` has answered or acknowledged a message.
  void (*on_answer)(void* state, uint32_t peer);
  /// Optional. The stage's time ran out before the `silent` principals answered.
  void (*on_escalation)(void* state, parley_c_principals silent);
  /// Since ABI 2, and needed only with `guarantee=relays`. Marks, as `targets` does, the nodes to
  /// which `node` passes the statement; it may mark none. The candidates are the verifiers and the
  /// target. The result may depend only on the arguments and the configuration.
  void (*next_hops)(const void* state, const parley_c_relayed* statement, uint32_t node,
                    parley_c_principals candidates, uint8_t* chosen);
} parley_c_disseminator_functions;

/// The protocol that runs on a topology, at one member of a group. Members are numbered from 0,
/// which is the leader. Returned bytes are valid until the plugin's function returns. Since ABI 3.
typedef struct parley_c_seat parley_c_seat;
struct parley_c_seat {
  size_t struct_size;
  parley_c_output* token;  ///< Collects the bytes for `send`.
  uint32_t self;
  uint32_t members;  ///< From 1 to 64.
  uint64_t round;    ///< The latest one that this member has announced or learnt, or 0. Read only.
  /// Leader only. Adds 1 to `round`, and returns what the members are to learn with that round.
  parley_c_bytes (*announce)(parley_c_seat* seat);
  /// Takes an announcement, and sets `round`. It does nothing at the leader, or for an old round.
  void (*learn)(parley_c_seat* seat, uint64_t round, parley_c_bytes announcement);
  /// Returns this member's present value.
  parley_c_bytes (*contribute)(parley_c_seat* seat);
  /// Combines two contributions or folds, in either order.
  parley_c_bytes (*fold)(parley_c_seat* seat, parley_c_bytes left, parley_c_bytes right);
  /// Leader only. Delivers the fold of the `contributors`, in which bit i stands for member i. The
  /// leader is among them, and each contributed after it had learnt `round`, which never goes back.
  void (*finish)(parley_c_seat* seat, uint64_t round, uint64_t contributors, parley_c_bytes fold);
  /// Sends `token` to another member, and empties it.
  void (*send)(parley_c_seat* seat, uint32_t member);
};

/// A topology carries each round's announcement from the leader to the members, and the fold of
/// their contributions back. No member's contribution may be older than its last folded one. When
/// the group changes, Parley creates new states and drops the tokens of the old ones. Since ABI 3.
typedef struct parley_c_topology_functions {
  size_t struct_size;  ///< The size of this struct as the plugin was compiled.
  void* (*create)(const parley_c_config* config);
  void (*destroy)(void* state);
  /// Returns a deep copy.
  void* (*clone)(const void* state);
  /// Appends the state. Equal states give equal output, and different states different output.
  void (*encode)(const void* state, parley_c_output* out);
  /// A period has passed. The leader begins a round, or repeats the tokens that may be lost.
  void (*tick)(void* state, parley_c_seat* seat);
  /// A token has arrived. Tokens may be lost, repeated, reordered or malformed.
  void (*on_token)(void* state, parley_c_seat* seat, uint32_t from, parley_c_bytes token);
  /// Optional. This member has news to contribute or announce, so a round may begin early. `urgent`
  /// is 1 if a change of the group has already cost a round.
  void (*on_change)(void* state, parley_c_seat* seat, int urgent);
  /// Needed only with `guarantee=relays`, for the `collect` of a dissemination rule. Returns the
  /// member to which `member`, which is not 0, passes its statement. Parents lead to member 0.
  uint32_t (*parent)(const parley_c_config* config, uint32_t member, uint32_t members);
} parley_c_topology_functions;

/// The argument of `follow` if the leader is unknown. No principal has this number.
#define PARLEY_C_NOBODY UINT32_MAX

/// One node's log, and its way to the other nodes. Returned bytes are valid until the next change.
/// The changes of one call become durable together. Messages and commits take effect only when
/// those changes and all earlier ones are durable, except as `propose` states. If a call breaks a
/// precondition, Parley ignores the rest of that call and reports the rule. Since ABI 3.
typedef struct parley_c_log parley_c_log;
struct parley_c_log {
  size_t struct_size;
  parley_c_output* message;  ///< Collects the bytes for `send`.
  uint32_t (*self)(parley_c_log* log);
  /// The nodes that vote, as of the last entry of this log, whether that is committed or not. With
  /// `guarantee=reconfigures`, Parley adds or removes one at a time, and never the leader.
  parley_c_principals (*members)(parley_c_log* log);
  /// The other nodes to which a leader copies its log. They include learners, which do not vote.
  parley_c_principals (*followers)(parley_c_log* log);
  /// compacted <= committed <= last. The entries up to `compacted` have been discarded. Between two
  /// calls, Parley may discard more, or replace the log with a fetched state.
  uint64_t (*compacted)(parley_c_log* log);
  uint64_t (*committed)(parley_c_log* log);
  uint64_t (*last)(parley_c_log* log);
  /// 0 for index 0, and unless compacted <= index <= last.
  uint64_t (*term)(parley_c_log* log, uint64_t index);
  /// At most 16 MiB. Empty unless compacted < index <= last.
  parley_c_bytes (*entry)(parley_c_log* log, uint64_t index);
  /// The bytes of the latest `save`; empty before the first.
  parley_c_bytes (*saved)(parley_c_log* log);
  /// Precondition: this node does not lead, and term >= max(1, term(last)).
  void (*append)(parley_c_log* log, uint64_t term, parley_c_bytes entry);
  /// Removes the entries after `index`. Precondition: this node does not lead, index >= committed.
  void (*truncate)(parley_c_log* log, uint64_t index);
  /// Stores at most 64 KiB that must survive a crash besides the log, such as a term and a vote.
  void (*save)(parley_c_log* log, parley_c_bytes state);
  /// Sends `message`, and empties it. It may be lost, delayed, repeated or overtaken.
  /// Precondition: it has at most 32 MiB, and `to` is another host of the object.
  void (*send)(parley_c_log* log, uint32_t to);
  /// The entries up to `index` are committed. An index below `committed` changes nothing.
  /// Precondition: index <= last.
  void (*commit)(parley_c_log* log, uint64_t index);
  /// This node has won an election. Parley then proposes an empty entry of this term.
  /// Precondition: term > term(last).
  void (*lead)(parley_c_log* log, uint64_t term);
  /// This node does not lead, and `leader` does if it is known. It may be repeated.
  void (*follow)(parley_c_log* log, uint32_t leader);
  /// This node lacks entries up to `index`, which the leader has discarded. Parley fetches a peer's
  /// state, and then advances `compacted` at least that far. It may be repeated.
  void (*fetch_state)(parley_c_log* log, uint64_t index);
};

/// A backend elects a leader, copies the leader's entries to the other nodes, and says which are
/// committed. Parley stores the log, detects failures, and supplies calls, reads and snapshots.
/// Entries are numbered from 1, and keep the term of the leader that proposed them. Since ABI 3.
/// The plugin must guarantee what Raft does:
///
///   1. At most one node leads in a term, also across crashes.
///   2. Two logs that have the same term at an index are equal up to that index.
///   3. A committed entry is in the log of every leader of a later term.
typedef struct parley_c_backend_functions {
  size_t struct_size;  ///< The size of this struct as the plugin was compiled.
  void* (*create)(const parley_c_config* config);
  void (*destroy)(void* state);
  /// Returns a deep copy.
  void* (*clone)(const void* state);
  /// Appends the state. Equal states give equal output, and different states different output.
  void (*encode)(const void* state, parley_c_output* out);
  /// The first call after the node has started. The node does not lead.
  void (*start)(void* state, parley_c_log* log);
  /// Tries to become the leader. Parley asks one member at a time, when the leader has failed or
  /// hands over, and asks again if no leader results.
  void (*campaign)(void* state, parley_c_log* log);
  /// Parley has appended an entry to this leader's log. Messages that this call sends before any
  /// `commit` or `save` leave while the entry is being synced, so they must not count as its vote.
  void (*propose)(void* state, parley_c_log* log);
  /// `from` is authentic, but the message may be malformed.
  void (*receive)(void* state, parley_c_log* log, uint32_t from, parley_c_bytes message);
  /// Comes every 100 ms, to repeat what may have been lost.
  void (*tick)(void* state, parley_c_log* log);
} parley_c_backend_functions;

/// An object is a deterministic state machine that Parley replicates. Methods and snapshots are
/// stored, so a later version of the plugin must keep their meaning. A function that returns `int`
/// returns 1 for yes or success; every other value means no.
typedef struct parley_c_object_functions {
  size_t struct_size;  ///< The size of this struct as the plugin was compiled.
  void* (*create)(const parley_c_config* config);
  void (*destroy)(void* state);
  /// Returns a deep copy. Backends clone often, so a large state should be copied on write.
  void* (*clone)(const void* state);
  /// Applies a method and appends its result. A malformed method also gets a result.
  void (*apply)(void* state, parley_c_bytes method, parley_c_output* result);
  /// Returns whether the method never changes any state.
  int (*reads_only)(const void* state, parley_c_bytes method);
  /// Appends the whole state. Equal states give equal bytes.
  void (*snapshot)(const void* state, parley_c_output* out);
  /// Replaces the state. Fails, and changes nothing, unless `snapshot` could have written this.
  int (*restore)(void* state, parley_c_bytes snapshot);
  /// Appends the method for a text such as "add 5". Fails if the text is not understood.
  int (*parse_method)(const void* state, parley_c_bytes text, parley_c_output* method);
  /// Appends a result as text.
  void (*describe)(const void* state, parley_c_bytes result, parley_c_output* text);
  /// Appends sample methods as text, one on each line, with "{n}" for any number. The conformance
  /// suite and the simulator need at least one that writes and one that only reads.
  void (*examples)(const void* state, parley_c_output* text);
  /// Optional. Appends a snapshot as text. Without it, Parley calls `describe`.
  void (*describe_snapshot)(const void* state, parley_c_bytes snapshot, parley_c_output* text);
  /// Optional. Appends the name of the only part of the state that the method reads and changes.
  /// Fails if the method needs the whole state, which a backend such as caspaxos cannot serve.
  int (*partition)(const void* state, parley_c_bytes method, parley_c_output* name);
  /// Optional. The first `version` that gave methods and snapshots their present meaning. Without
  /// it, no other version may replay this one's log or replicate with it.
  const char* compatible_version;
  /// Optional. The fields that affect no state and no result, separated by spaces.
  const char* compatible_settings;
} parley_c_object_functions;

#if defined(__GNUC__)
#define PARLEY_C_EXPORT extern __attribute__((visibility("default")))
#else
#define PARLEY_C_EXPORT extern
#endif

/// Describes the plugin in lines of `key=value`. Parley reads this array from the file without
/// running any code. It ends at its first NUL or at the end of the array.
///
///   abi=1                 required, and the first line
///   kind=object           required: authenticator, disseminator, object; abi=3: topology, backend
///   name=counter          required: snake_case; the plugin's name in a deployment
///   version=1.0.0         required
///   summary=A counter.    required
///   maturity=beta         experimental (the default), beta or stable
///   fault_model=any       crash (the default), byzantine or any
///   guarantee=needs_log   any number; for an object: needs_log, canonical; for an authenticator:
///                         authenticates, convinces_auditors, needs_private_link, exploration_only;
///                         for a disseminator, since abi=2: relays, takes_target;
///                         for a topology: relays, folds_once (it folds no contribution twice);
///                         for a backend: reconfigures (each quorum is a majority of `members`)
///   field=NAME|TYPE|DEFAULT|MIN|MAX|HELP     any number
///   required_field=NAME|TYPE|MIN|MAX|HELP    any number
///   note=NAME|HELP                           at most 64, since abi=3
///
/// TYPE is bool, int, size, duration, string or group. DEFAULT is written as in TOML, without
/// quotes. MIN and MAX are integers, in bytes or nanoseconds; both are empty if there is no bound.
PARLEY_C_EXPORT const char parley_c_manifest[];

/// A plugin defines the one table that matches its kind.
PARLEY_C_EXPORT const parley_c_authenticator_functions parley_c_authenticator;
PARLEY_C_EXPORT const parley_c_disseminator_functions parley_c_disseminator;
PARLEY_C_EXPORT const parley_c_topology_functions parley_c_topology;
PARLEY_C_EXPORT const parley_c_backend_functions parley_c_backend;
PARLEY_C_EXPORT const parley_c_object_functions parley_c_object;

#ifdef __cplusplus
}
#endif

#endif  // PARLEY_C_PLUGIN_H
