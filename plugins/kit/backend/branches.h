// SPDX-License-Identifier: Apache-2.0
//
// The branches that callers opened on a log, at the node that may append to it: methods
// that are not pushed yet, and what they would answer. A branch is over once the log moved,
// but for methods that only read.
//
// `replica` is a LogReplica, or whatever else has log().last(), log().entry(index),
// commit() and state() as one has.
#pragma once

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/api/direct_backend.h"
#include "core/api/preparing_object.h"
#include "plugins/kit/backend/log_replica.h"

namespace parley {

/// Of a backend, in its own name. They outlive the branches.
struct BranchNotes {
  const NoteDeclaration* stale_call;  ///< "port branch"
  const NoteDeclaration* stale_base;  ///< "branch"
  const NoteDeclaration* dropped;     ///< "branch"
  const NoteDeclaration* too_large;   ///< "size"
};

inline Reply answer_to(RequestId request, const Outcome& outcome) {
  return {request,
          written_before(outcome.value, [&](Writer& out) { write_outcome_head(out, outcome); })};
}

class Branches {
 public:
  static constexpr std::size_t count_max = 16'384;
  static constexpr std::size_t branch_bytes_max = std::size_t{8} << 20;
  /// A host adds prefixes to a caller's method, such as its sender, which must not use up the
  /// caller's room. So each method raises the limit of its branch, up to the second bound.
  static constexpr std::size_t prefix_size_max = 256;
  static constexpr std::size_t prefixed_branch_bytes_max = std::size_t{32} << 20;
  static constexpr std::size_t bytes_max = std::size_t{64} << 20;
  static constexpr std::size_t prepared_size_max = std::size_t{128} << 20;

  /// What a push commits. Never empty.
  struct Pushed {
    EntryIndex base = 0;  ///< The end of the log at the pull.
    std::vector<SharedBytes> methods{};
    bool only_reads = false;
    bool follows_progress = false;  ///< As in DirectCall.
  };

  /// `ignores_base`: a mistake that test modules make.
  explicit Branches(const BranchNotes& notes, bool ignores_base = false)
      : notes_(notes), ignores_base_(ignores_base) {}

  /// Effect: a branch on the end of the log. The oldest makes room.
  void open(Branch id, const auto& replica, Effects& effects) {
    while (open_.size() >= count_max) {
      effects.push_back(Note{notes_.dropped, {open_.begin()->first}});
      remove(open_.begin());
    }
    open_.insert_or_assign(id, Methods{.base = replica.log().last()});
  }
  /// The state at the end of the log. Nothing is applied twice for callers that want to
  /// know what is not committed yet.
  Object& ahead(const auto& replica);
  /// Answers an invoke. If the branch is full, the value of the Stale outcome says so.
  void invoke(const Submit& submit, const auto& replica, Effects& effects);
  /// Effect: the push's branch is over. nullopt: the push is answered, nothing happens.
  std::optional<Pushed> push(const Submit& submit, const auto& replica, Effects& effects);
  /// What a pull, an invoke and a push of the call's method would give. nullopt: it is answered.
  std::optional<Pushed> push(DirectCall& call, const auto& replica, Effects& effects);
  /// Replaces the methods that only the leader runs (core/api/preparing_object.h) with what is
  /// logged for them, and returns whether there were any. Precondition: the caller appends all
  /// the methods next, and they can only be committed after the present log. One replacement
  /// has at most `size_max` bytes, and may consist of several methods.
  bool prepare(std::vector<SharedBytes>& methods, const auto& replica,
               std::size_t size_max = prepared_size_max);
  /// Answers a call that names no branch of use.
  void refuse(const Submit& submit, Branch branch, Effects& effects) const {
    effects.push_back(Note{notes_.stale_call, {submit.port.value, branch}});
    effects.push_back(answer_to(submit.request, {.kind = OutcomeKind::Stale}));
  }
  /// Frees the branch, if it is open, and answers the call.
  void abandon(const Submit& submit, Effects& effects) {
    const std::optional<PushCall> call = decode_push(submit.value);
    const Found found = call ? open_.find(call->branch) : open_.end();
    if (found != open_.end()) {
      if (rehearsal_ && rehearsal_->branch == found->first) rehearsal_.reset();
      remove(found);
    }
    effects.push_back(answer_to(submit.request, {.kind = OutcomeKind::Stale}));
  }
  /// Call it at each heartbeat of the leader. It frees a speculative state that nothing has used
  /// since the previous call, so that an idle leader holds no second version of any data.
  void on_heartbeat(const auto& replica) {
    if (ahead_ && !std::exchange(ahead_->is_in_use, false) && ahead_->index <= replica.commit())
      ahead_.reset();
  }
  /// Call it when the node stops appending, before any of its entries can be replaced.
  void clear() { *this = Branches{notes_, ignores_base_}; }
  void encode(StateWriter& out) const;

 private:
  // A speculative state stops sharing memory with the committed one wherever either is written.
  // The first write to each place after a clone is slow, because it copies the path to that place.
  // The state is therefore kept until its own memory may have reached a share of the quota.
  static constexpr std::uint64_t unshared_quota_divisor = 32;
  static constexpr std::uint64_t unshared_bytes_min = std::uint64_t{4} << 20;
  static constexpr std::uint64_t unshared_bytes_max = std::uint64_t{256} << 20;
  /// An estimate of the paths that are copied for each byte of an entry.
  static constexpr std::uint64_t unshared_per_logged_byte = 16;
  /// Keeping it costs a second application of each entry, so it is freed after this many entries or
  /// bytes that did not need it.
  static constexpr EntryIndex unused_entries_max = 16;
  static constexpr std::uint64_t unused_bytes_max = std::uint64_t{256} << 10;
  /// An invoked method may grow by this much when it is prepared. Without room to replace it, the
  /// invoke would report a refusal, and the push would then prepare and apply the method.
  static constexpr std::size_t replacement_room_min = 4'096;

  struct Methods {
    EntryIndex base = 0;
    std::vector<SharedBytes> methods{};
    std::size_t bytes = 0;
  };
  /// A state ahead of the committed one.
  struct Speculation {
    Speculation(EntryIndex at, OwnObject object)
        : origin(at), index(at), used(at), state(std::move(object)), built_before(built_bytes()) {}
    std::uint64_t built_bytes() {
      const PreparingObject* const preparing = state->preparing();
      return preparing == nullptr ? 0 : preparing->built_bytes();
    }
    void apply_through(EntryIndex last, const ReplicatedLog& log) {
      while (index < last) {
        const LogEntry& entry = log.entry(++index);
        if (entry.kind == EntryKind::Method) state->apply(entry.bytes);
        bytes += entry.bytes.size();
      }
    }

    EntryIndex origin;      ///< Where it was cloned.
    EntryIndex index;       ///< All up to here is applied.
    std::size_t bytes = 0;  ///< Of the entries in between.
    EntryIndex used;        ///< The index when it was last needed.
    bool is_in_use = true;  ///< It was needed since the last heartbeat.
    OwnObject state;
    std::uint64_t built_before;
    Branch branch = 0;        ///< Of which
    std::size_t methods = 0;  ///< so many methods are, too.
  };
  using Found = std::map<Branch, Methods>::iterator;

  Found remove(Found branch) {
    bytes_ -= branch->second.bytes;
    return open_.erase(branch);
  }
  /// Drops the oldest other branches, since callers may have left theirs without a push.
  void make_room(Found branch, std::size_t size, Effects& effects) {
    static_assert(prefixed_branch_bytes_max <= bytes_max);
    for (Found other = open_.begin(); bytes_ + size > bytes_max;) {
      const bool stays = other == branch || other->second.methods.empty();
      if (!stays) effects.push_back(Note{notes_.dropped, {other->first}});
      other = stays ? std::next(other) : remove(other);
    }
  }
  bool moved(const Methods& branch, const auto& replica) const {
    return branch.base != replica.log().last() && !ignores_base_;
  }
  bool has_diverged(const auto& replica);
  void follow_commit(const auto& replica);
  Bytes rehearse(Branch id, Methods& branch, const auto& replica);
  /// Applies the method, and replaces it if the object prepares it.
  Prepared speculate(Object& state, SharedBytes& method, std::size_t size_max) {
    if (!state.needs_preparing(method)) return {.result = state.apply(method)};
    Prepared prepared = state.preparing()->prepare(method, size_max, cache_);
    if (prepared.method) method = SharedBytes{*prepared.method};
    return prepared;
  }

  BranchNotes notes_;
  bool ignores_base_;
  std::map<Branch, Methods> open_;
  std::size_t bytes_ = 0;
  PreparationCache cache_{};
  std::optional<Speculation> ahead_{};
  std::optional<Speculation> rehearsal_{};  ///< Of the branch that was last invoked on.
};

inline bool Branches::has_diverged(const auto& replica) {
  // A new clone must apply the uncommitted entries again, which pays only if they are the fewer.
  const EntryIndex commit = replica.commit();
  if (commit <= ahead_->origin || 2 * commit < ahead_->origin + ahead_->index) return false;
  const std::uint64_t limit = std::clamp(replica.state().logged_quota() / unshared_quota_divisor,
                                         unshared_bytes_min, unshared_bytes_max);
  const std::uint64_t built = ahead_->built_bytes();
  return built < ahead_->built_before ||
         built - ahead_->built_before + unshared_per_logged_byte * ahead_->bytes >= limit;
}

/// Frees the speculative state, or applies to it what has been committed without it. It would
/// otherwise keep the data alive that those entries have deleted.
inline void Branches::follow_commit(const auto& replica) {
  if (!ahead_) return;
  if (has_diverged(replica)) return ahead_.reset();
  const ReplicatedLog& log = replica.log();
  const EntryIndex commit = replica.commit();
  if (ahead_->index >= commit) return;
  if (!log.reaches(ahead_->used) || commit - ahead_->used > unused_entries_max ||
      log.bytes_between(ahead_->used, commit) > unused_bytes_max) {
    return ahead_.reset();
  }
  for (EntryIndex index = ahead_->index + 1; index <= commit; ++index) {
    const LogEntry& entry = log.entry(index);
    if (entry.kind == EntryKind::Method && replica.state().replaces_state(entry.bytes))
      return ahead_.reset();
  }
  ahead_->apply_through(commit, log);
}

inline Object& Branches::ahead(const auto& replica) {
  follow_commit(replica);
  if (!ahead_) ahead_.emplace(replica.commit(), OwnObject{replica.state()});
  ahead_->apply_through(replica.log().last(), replica.log());
  ahead_->used = ahead_->index;
  ahead_->is_in_use = true;
  return *ahead_->state;
}

inline bool Branches::prepare(std::vector<SharedBytes>& methods, const auto& replica,
                              std::size_t size_max) {
  follow_commit(replica);
  const auto needs = [&](ByteView method) { return replica.state().needs_preparing(method); };
  if (std::none_of(methods.begin(), methods.end(), needs)) return false;
  Object& state = ahead(replica);
  for (SharedBytes& method : std::exchange(methods, {})) {
    const Prepared prepared = speculate(state, method, size_max);
    methods.insert(methods.end(), prepared.leading.begin(), prepared.leading.end());
    methods.push_back(std::move(method));
  }
  ahead_->used = ahead_->index += methods.size();
  for (const SharedBytes& method : methods) ahead_->bytes += method.size();
  return true;
}

/// What the last method of the branch would answer. The methods are applied once as long as one
/// branch alone is invoked on.
inline Bytes Branches::rehearse(Branch id, Methods& branch, const auto& replica) {
  const EntryIndex last = replica.log().last();
  if (!rehearsal_ || rehearsal_->branch != id || rehearsal_->index != last) {
    rehearsal_.emplace(last, OwnObject{ahead(replica)});
    rehearsal_->branch = id;
  }
  Bytes result;
  while (rehearsal_->methods < branch.methods.size()) {
    const auto method = branch.methods.begin() + static_cast<std::ptrdiff_t>(rehearsal_->methods);
    const std::size_t size_max = std::max(method_size_max, method->size() + replacement_room_min);
    Prepared prepared = speculate(*rehearsal_->state, *method, size_max);
    branch.methods.insert(method, prepared.leading.begin(), prepared.leading.end());
    rehearsal_->methods += prepared.leading.size() + 1;
    result = std::move(prepared.result);
  }
  return result;
}

inline void Branches::invoke(const Submit& submit, const auto& replica, Effects& effects) {
  const std::optional<InvokeCall> call = decode_invoke(submit.value);
  const Found found = call ? open_.find(call->branch) : open_.end();
  if (found == open_.end()) return refuse(submit, call ? call->branch : 0, effects);
  Methods& branch = found->second;
  const std::size_t size = call->method.size() + entry_overhead;
  const std::size_t room = std::min(
      branch_bytes_max + (branch.methods.size() + 1) * prefix_size_max, prefixed_branch_bytes_max);
  const bool is_full = call->method.size() <= method_size_max && branch.bytes + size > room;
  const bool fits = call->method.size() <= method_size_max && !is_full;
  // Behind a log that moved only a read can be pushed, and what it would have answered
  // there is not known any more.
  const bool stale =
      moved(branch, replica) && (call->wants_result || !replica.state().reads_only(call->method));
  if (!fits || stale) {
    effects.push_back(fits ? Note{notes_.stale_base, {call->branch}}
                           : Note{notes_.too_large, {call->method.size()}});
    const std::string_view why =
        is_full ? "the methods of the branch would exceed 8 MiB. Nothing was applied" : "";
    effects.push_back(
        answer_to(submit.request, {.kind = OutcomeKind::Stale, .value = to_bytes(why)}));
    return;
  }
  make_room(found, size, effects);
  // The place in the tree is taken by the push; until then there is none to tell.
  Outcome outcome;
  branch.methods.emplace_back(call->method);
  if (call->wants_result) outcome.value = rehearse(call->branch, branch, replica);
  branch.bytes += size;
  bytes_ += size;
  effects.push_back(answer_to(submit.request, outcome));
}

inline std::optional<Branches::Pushed> Branches::push(const Submit& submit, const auto& replica,
                                                      Effects& effects) {
  const std::optional<PushCall> call = decode_push(submit.value);
  const Found found = call ? open_.find(call->branch) : open_.end();
  if (found == open_.end() || found->second.methods.empty()) {
    refuse(submit, call ? call->branch : 0, effects);
    return std::nullopt;
  }
  const bool stale = moved(found->second, replica);
  Pushed pushed{found->second.base, std::move(found->second.methods)};
  remove(found);
  if (rehearsal_ && rehearsal_->branch == call->branch) rehearsal_.reset();
  follow_commit(replica);
  pushed.only_reads =
      std::all_of(pushed.methods.begin(), pushed.methods.end(),
                  [&](const SharedBytes& method) { return replica.state().reads_only(method); });
  if (pushed.only_reads || !stale) return pushed;
  effects.push_back(Note{notes_.stale_base, {call->branch}});
  effects.push_back(answer_to(submit.request, {.kind = OutcomeKind::Stale}));
  return std::nullopt;
}

inline std::optional<Branches::Pushed> Branches::push(DirectCall& call, const auto& replica,
                                                      Effects& effects) {
  if (call.method.size() > method_size_max) {
    effects.push_back(Note{notes_.too_large, {call.method.size()}});
    effects.push_back(answer_to(call.request, {.kind = OutcomeKind::Stale}));
    return std::nullopt;
  }
  follow_commit(replica);
  const bool skips = call.only_reads && call.skips_uncommitted;
  Pushed pushed{
      skips ? replica.commit() : replica.log().last(), {}, call.only_reads, call.follows_progress};
  pushed.methods.push_back(std::move(call.method));
  return pushed;
}

inline void Branches::encode(StateWriter& out) const {
  out.varint(open_.size());
  for (const auto& [id, branch] : open_) {
    out.varint(id);
    out.varint(branch.base);
    out.varint(branch.methods.size());
    for (const SharedBytes& method : branch.methods) out.bytes(method);
  }
}

}  // namespace parley
