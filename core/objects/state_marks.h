// SPDX-License-Identifier: Apache-2.0
//
// A mark is a logged method that changes nothing. Each replica keeps a copy of its state at the
// mark, which its host digests and compares (apps/service/comparison). The mark is encoded as a
// memoised method of session 0, which every release logs and ignores.
//
// The backend needs no support for this. All copies of one node's object report to its StateMarks,
// speculative ones included, and the backend's Decide tells which mark was committed.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "core/base/digest.h"
#include "core/objects/state_upload.h"

namespace parley {

inline constexpr std::uint8_t mark_prefix[] = {2, 0, 'C', 'V'};
/// Set in the id of a mark for an export. Only the node that awaits it copies its state.
inline constexpr std::uint64_t export_mark_bit = std::uint64_t{1} << 63;

inline Bytes mark_method(std::uint64_t id) {
  Bytes method = to_bytes(ByteView{mark_prefix});
  Writer{method}.u64(id);
  return method;
}

inline std::optional<std::uint64_t> decode_mark(ByteView method) {
  const ByteView prefix{mark_prefix};
  if (method.size() != prefix.size() + sizeof(std::uint64_t)) return std::nullopt;
  if (!equal(method.first(prefix.size()), prefix)) return std::nullopt;
  return Reader{method.subspan(prefix.size())}.u64();
}

/// A hash that ignores the order of the bytes. The hashes of parts add up to that of the whole.
inline std::uint64_t unordered_hash(ByteView bytes) {
  std::uint64_t sum = 0;
  for (const std::uint8_t byte : bytes) {
    Fingerprint mixed;
    mixed.add(byte);
    sum += mixed.value();
  }
  return sum;
}

/// Of the results of the writes since a mark. It is not part of a snapshot.
struct ResultsDigest {
  static constexpr std::uint64_t unknown = UINT64_MAX;
  std::uint64_t since = 0;  ///< The mark's id; 0: the initial state; `unknown`: a snapshot.
  Fingerprint sum{};
};

struct MarkedState {
  std::uint64_t id = 0;
  std::unique_ptr<Object> state{};
  ResultsDigest results{};
  std::uint64_t position = 0;
};

/// Is told of every change of a node's committed state, in the middle of a step.
struct DecisionListener {
  virtual ~DecisionListener() = default;
  virtual void on_decide(std::uint64_t position, ByteView method) = 0;
  virtual void on_restore() = 0;
};

/// Likewise, of each result that a copy computes, and then of the commit of its method.
struct ResultListener {
  virtual ~ResultListener() = default;
  virtual void on_apply(ByteView method, ByteView result) = 0;
  virtual void on_commit(ByteView method) = 0;
};

/// Nothing here influences the engine's effects.
struct StateMarks {
  /// The object guarantees canonical snapshots, so that its results need no digest.
  bool is_canonical = false;
  bool is_watched = false;  ///< Set by the host. Until then no state is copied.
  bool has_writes = false;  ///< Another method was decided after the latest mark.
  MarkedState applied{};
  MarkedState decided{};               ///< For the host to take.
  std::uint64_t awaited = 0;           ///< The host's export mark, until it is decided.
  std::unique_ptr<Object> exported{};  ///< The state at that mark.
  UploadProgress upload{};             ///< Of the copy that last took a piece or was restored.
  std::weak_ptr<DecisionListener> listener{};
  std::weak_ptr<ResultListener> results{};

  void on_restore(const UploadProgress& progress) {
    upload = progress;
    if (const auto told = listener.lock()) told->on_restore();
  }
  void on_decide(std::uint64_t position, ByteView method) {
    if (const auto told = listener.lock()) told->on_decide(position, method);
    if (const auto told = results.lock()) told->on_commit(method);
    if (awaited != 0 && decode_mark(method) == awaited) awaited = 0;
    if (!is_watched) return;
    const std::optional<std::uint64_t> id = decode_mark(method);
    if (id < export_mark_bit) has_writes = !id;
    if (id != applied.id || applied.state == nullptr) return;
    decided = std::exchange(applied, {});
    decided.position = position;
  }
};

}  // namespace parley
