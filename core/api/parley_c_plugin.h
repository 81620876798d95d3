// SPDX-License-Identifier: Apache-2.0
//
// Parley's stable C interface for authenticators, disseminators and objects. The header is C99 and
// self-contained, and a plugin links to no library of Parley. A plugin is a shared object that
// exports two constants: `parley_c_manifest` and the function table of its kind.
//
// Compatibility. A plugin that loads in one release loads in every later one. A struct that begins
// with `struct_size` may gain members at its end; nothing else changes. An added function of a
// plugin is optional. A plugin that depends on an addition declares the `abi` that introduced it.
//
// Ownership. Every pointer that Parley passes is valid only during the call, except `keys`. Parley
// copies what a plugin appends to an output. A plugin allocates and frees its own states.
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
#define PARLEY_C_ABI 2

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
  /// Only for a disseminator's `encode`. The explorer exchanges principals to find symmetric
  /// states, so it must see which parts of a state are principals.
  void (*append_principals)(parley_c_output* out, parley_c_principals principals);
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
///   kind=object           required: authenticator, disseminator or object
///   name=counter          required: snake_case; the plugin's name in a deployment
///   version=1.0.0         required
///   summary=A counter.    required
///   maturity=beta         experimental (the default), beta or stable
///   fault_model=any       crash (the default), byzantine or any
///   guarantee=needs_log   any number; for an object: needs_log, canonical; for an authenticator:
///                         authenticates, convinces_auditors, needs_private_link, exploration_only;
///                         for a disseminator, since abi=2: relays, takes_target
///   field=NAME|TYPE|DEFAULT|MIN|MAX|HELP     any number
///   required_field=NAME|TYPE|MIN|MAX|HELP    any number
///
/// TYPE is bool, int, size, duration, string or group. DEFAULT is written as in TOML, without
/// quotes. MIN and MAX are integers, in bytes or nanoseconds; both are empty if there is no bound.
PARLEY_C_EXPORT const char parley_c_manifest[];

/// A plugin defines the one table that matches its kind.
PARLEY_C_EXPORT const parley_c_authenticator_functions parley_c_authenticator;
PARLEY_C_EXPORT const parley_c_disseminator_functions parley_c_disseminator;
PARLEY_C_EXPORT const parley_c_object_functions parley_c_object;

#ifdef __cplusplus
}
#endif

#endif  // PARLEY_C_PLUGIN_H
