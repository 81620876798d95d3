// SPDX-License-Identifier: Apache-2.0
//
// The atomic distributed object: deterministic methods on a replicated state,
// reached by pull, invoke and push, whose partial failures are visible.
//
//   pull    Ok | Preempted | NoQuorum   failure: definitely not invoked
//   invoke  Ok | Stale                  local; failure: nothing was added
//   push    Ok | Stale | Unknown        Stale: definitely not committed, now or later
//                                       Unknown: may yet be committed, by anybody
//
// A pull opens a branch, which invoke extends and push commits; both name it, so
// that callers on one node never answer for each other. The calling modes (at
// most once, exactly once, ...) are a layer on top.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/config.h"
#include "core/base/bytes.h"
#include "core/base/codec.h"
#include "core/base/ids.h"

namespace parley {

/// Ports on which every object instance takes these calls. The Submit's value is
/// a PullCall, an InvokeCall or a PushCall; the Reply's is an Outcome.
inline constexpr PortId port_pull{1};
inline constexpr PortId port_invoke{2};
inline constexpr PortId port_push{3};
/// Takes the PushCall of a branch that will never be pushed, so that the backend can free it. The
/// answer is Stale, as for a port that the backend does not know.
inline constexpr PortId port_abandon{7};

enum class OutcomeKind : std::uint8_t {
  Ok = 0,
  Preempted = 1,  ///< pull: somebody else owns a later time.
  NoQuorum = 2,   ///< pull: not enough members answered in time.
  Stale = 3,      ///< invoke, push: the branch is over; its methods never happened.
  Unknown = 4,    ///< push: not known to be committed, may be later.
};

/// What one pull opened. Chosen by the backend, unique on its node for ever: a
/// branch of an earlier life is Stale. 0 is no branch.
using Branch = std::uint64_t;

/// Where in the cache tree: logical time, and the method's number within it.
struct Position {
  std::uint64_t time = 0;
  std::uint32_t version = 0;
  friend auto operator<=>(const Position&, const Position&) = default;
};

struct PullCall {
  /// Whether the Outcome carries a snapshot of the state pulled, which may be large.
  bool with_state = false;
  /// Object::partition of the methods to come; empty: the whole object.
  Bytes partition{};
  /// Whether an idle owner is asked to make way for this caller. If not, or where the
  /// backend does not know how, the Outcome names who would serve it.
  bool moves_owner = true;
};

struct InvokeCall {
  Branch branch = 0;
  Bytes method{};
  /// Whether the caller looks at the speculative result; a backend may leave it
  /// empty where nobody does.
  bool wants_result = true;
};

struct PushCall {
  Branch branch = 0;
};

struct Outcome {
  OutcomeKind kind = OutcomeKind::Ok;
  Branch branch = 0;    ///< pull, Ok: what invoke and push name.
  Position position{};  ///< Ok: the base pulled, the cache added, the position committed.
  /// Ok: the state, if it was asked for; the speculative result; the result of
  /// the branch's last method.
  Bytes value{};
  /// pull, Preempted: who would serve this call at once, where that is known.
  std::optional<PrincipalId> owner{};
  friend bool operator==(const Outcome&, const Outcome&) = default;
};

// Every decoder is total and refuses bytes left over.

inline Bytes encode_call(const PullCall& call) {
  Bytes out;
  Writer writer{out};
  writer.u8(static_cast<std::uint8_t>((call.with_state ? 1 : 0) | (call.moves_owner ? 2 : 0)));
  writer.bytes(call.partition);
  return out;
}

inline Bytes encode_call(const InvokeCall& call) {
  Bytes out;
  out.reserve(call.method.size() + 20);
  Writer writer{out};
  writer.varint(call.branch);
  writer.u8(call.wants_result ? 1 : 0);
  writer.bytes(call.method);
  return out;
}

inline Bytes encode_call(const PushCall& call) {
  Bytes out;
  Writer{out}.varint(call.branch);
  return out;
}

inline std::optional<PullCall> decode_pull(ByteView bytes) {
  Reader reader{bytes};
  const std::uint8_t flags = reader.u8();
  PullCall call{(flags & 1) != 0, to_bytes(reader.bytes()), (flags & 2) != 0};
  if (!reader.finished() || flags > 3) return std::nullopt;
  return call;
}

inline std::optional<InvokeCall> decode_invoke(ByteView bytes) {
  Reader reader{bytes};
  const Branch branch = reader.varint();
  const std::uint8_t wants_result = reader.u8();
  InvokeCall call{branch, to_bytes(reader.bytes()), wants_result != 0};
  if (!reader.finished() || wants_result > 1) return std::nullopt;
  return call;
}

inline std::optional<PushCall> decode_push(ByteView bytes) {
  Reader reader{bytes};
  const PushCall call{reader.varint()};
  if (!reader.finished()) return std::nullopt;
  return call;
}

/// Writes all fields but the value, which follows as Writer::bytes.
inline void write_outcome_head(Writer& writer, const Outcome& outcome) {
  writer.u8(static_cast<std::uint8_t>(outcome.kind));
  writer.varint(outcome.branch);
  writer.varint(outcome.position.time);
  writer.varint(outcome.position.version);
  writer.varint(outcome.owner ? std::uint64_t{outcome.owner->value} + 1 : 0);
}

inline Bytes encode_outcome(const Outcome& outcome) {
  Bytes out;
  out.reserve(outcome.value.size() + 40);
  Writer writer{out};
  write_outcome_head(writer, outcome);
  writer.bytes(outcome.value);
  return out;
}

/// Reads what write_outcome_head wrote. A malformed head fails the reader.
inline Outcome read_outcome_head(Reader& reader) {
  Outcome outcome;
  const std::uint8_t kind = reader.u8();
  outcome.branch = reader.varint();
  outcome.position.time = reader.varint();
  const std::uint64_t version = reader.varint();
  const std::uint64_t owner = reader.varint();
  if (kind > 4 || version > UINT32_MAX || owner > UINT32_MAX) reader.fail();
  if (owner > 0) outcome.owner = PrincipalId{static_cast<std::uint32_t>(owner - 1)};
  outcome.kind = static_cast<OutcomeKind>(kind);
  outcome.position.version = static_cast<std::uint32_t>(version);
  return outcome;
}

inline std::optional<Outcome> decode_outcome(ByteView bytes) {
  Reader reader{bytes};
  Outcome outcome = read_outcome_head(reader);
  outcome.value = to_bytes(reader.bytes());
  return reader.finished(std::move(outcome));
}

/// Translates between what clients write and the bytes of methods and results. Objects have it,
/// and so do DApps, whose procedures are called like methods.
class CallSyntax {
 public:
  struct ParsedCall {
    Bytes method{};
    std::string error{};  ///< If it is not empty, it says what is wrong, and there is no method.
  };

  virtual ~CallSyntax() = default;
  /// A method in the words of a person (`put hello`) as bytes, and a result or
  /// snapshot as words, for command lines and traces. nullopt: not understood.
  virtual std::optional<Bytes> parse_method(std::string_view words) const = 0;
  virtual std::string describe(ByteView result) const = 0;
  /// Methods in such words, "{n}" in place of any number: what is asked by those who
  /// know nothing else of the object, such as suites and simulations. At least one
  /// writes and one reads.
  virtual std::vector<std::string> examples() const { return {}; }

  /// A method from a client that sends its name and each argument separately, as a Redis client
  /// does. Arguments may hold any bytes. `caller` identifies the client. nullopt: the object only
  /// implements parse_method.
  virtual std::optional<ParsedCall> parse_client_call(
      std::span<const std::string_view> /*arguments*/, std::string_view /*caller*/) const {
    return std::nullopt;
  }
  /// The result for such a client. Unlike `describe`, it may return any bytes, without quotes.
  /// nullopt: the method has no result.
  virtual std::optional<std::string> value_for_client(ByteView result) const {
    return describe(result);
  }
  /// The reason, if the result says that the object refused the method. Such a client then gets an
  /// error in place of `value_for_client`.
  virtual std::optional<std::string> refusal_for_client(ByteView /*result*/) const {
    return std::nullopt;
  }
  /// If it is not empty, clients receive this error instead of the result. The method may have
  /// taken effect.
  virtual std::string error_for_client(ByteView /*result*/) const { return {}; }
};

class PreparingObject;

/// One object's replicated state. Deterministic, no I/O; total: a method that
/// does not decode is an answer, not a crash.
class Object : public CallSyntax {
 public:
  /// Effect: applies the method. Returns its result.
  virtual Bytes apply(ByteView method) = 0;
  /// The whole state, canonical.
  virtual void snapshot(Bytes& out) const = 0;
  /// The same bytes in parts, for a state too large for one step: appends a part of
  /// about that size. `cursor` is empty before the first, and then the object's own
  /// way to find the next. False: that was the last.
  virtual bool snapshot_part(Bytes& /*cursor*/, std::size_t /*size*/, Bytes& out) const {
    snapshot(out);
    return false;
  }
  /// Lets a clone that only serves one snapshot free what snapshot_part wrote before `cursor`.
  /// Afterwards the clone is only cloned, destroyed, or asked for the parts from `cursor` on.
  virtual void discard_before(ByteView /*cursor*/) {}
  /// Effect: becomes that state. False, and no effect, if the bytes are malformed.
  virtual bool restore(ByteView snapshot) = 0;
  /// A deep copy. Backends clone for every branch, so an object with a large
  /// state shares what is equal and copies on write.
  virtual std::unique_ptr<Object> clone() const = 0;

  /// Whether applying the method never changes any state.
  virtual bool reads_only(ByteView /*method*/) const { return false; }
  /// The part of the state, by name, that the method alone reads and changes.
  /// nullopt: it needs the object as a whole, and a backend that keeps parts
  /// apart cannot serve it.
  virtual std::optional<Bytes> partition(ByteView /*method*/) const { return std::nullopt; }

  /// Like restore, from a snapshot that is cut at arbitrary places. `next` returns the next part,
  /// valid until its next call, and an empty one at the end.
  virtual bool restore_parts(const std::function<ByteView()>& next) {
    Bytes whole;
    for (ByteView part = next(); !part.empty(); part = next()) {
      whole.insert(whole.end(), part.begin(), part.end());
    }
    return restore(whole);
  }
  /// Like restore, for an export that replaces a live state. Counters that clients may have seen
  /// must not go back.
  virtual bool import_snapshot(ByteView snapshot) { return restore(snapshot); }
  /// A snapshot as text, for objects whose snapshots do not look like their results.
  virtual std::string describe_snapshot(ByteView snapshot) const { return describe(snapshot); }
  /// Methods are applied under the rules of this cluster version from now on. An object starts
  /// at version 1.
  virtual void set_cluster_version(std::uint32_t /*version*/) {}
  /// Whether the leader may have to prepare the method (preparing_object.h). Called for each write.
  virtual bool needs_preparing(ByteView /*method*/) const { return false; }
  /// Not null if `needs_preparing` is true of any method.
  virtual PreparingObject* preparing() { return nullptr; }
  /// The state that a pull returns. A large state may append just what describe_snapshot needs.
  virtual void snapshot_to_describe(Bytes& out) const { snapshot(out); }
  /// Whether applying the method builds a whole new state. A backend should free its clones first.
  virtual bool replaces_state(ByteView /*method*/) const { return false; }
  /// The agreed memory quota in bytes, by which a backend can size its buffers. UINT64_MAX: none.
  virtual std::uint64_t logged_quota() const { return UINT64_MAX; }
};

/// The code with which an object plugin may share a log (docs/plugins/changing.md).
struct LogCompatibility {
  /// The first version that gave methods and snapshots their present meaning. Empty: this one.
  std::string version{};
  std::string settings{};  ///< Those that affect no state and no result, separated by spaces.
};
/// The LogCompatibility::version of Parley's own objects, which follow the cluster version.
inline constexpr const char* every_parley_release = "parley";

class ObjectFactory {
 public:
  virtual ~ObjectFactory() = default;
  virtual std::unique_ptr<Object> create(const Config& config) const = 0;
  /// The source that the plugin was compiled from. Only a RoleObjectFactory has one.
  virtual std::string_view ado_source() const { return {}; }
  /// By default, only the same version with the same settings may apply a log's entries.
  virtual LogCompatibility log_compatibility(const Config& /*config*/) const { return {}; }
};

}  // namespace parley
