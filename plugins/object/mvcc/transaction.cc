// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/mvcc/transaction.h"

#include <optional>

namespace parley::mvcc {
namespace {

/// A request may read the whole store a few times. Without a limit, one transaction could keep
/// every replica busy for hours, and again after each restart.
constexpr std::uint64_t request_work_min = 1'000'000;
constexpr std::uint64_t request_passes_max = 4;
/// So few operations on single keys stay within every limit of a reply.
constexpr std::size_t small_request_operations_max = 4;
/// Comparing so many bytes counts as looking at one key.
constexpr std::size_t compared_bytes_per_key = 256;
/// The numbers and tags of a KeyValue.
constexpr std::size_t pair_overhead_max = 64;

std::int64_t number_of(const Version& version, Attribute attribute) {
  switch (attribute) {
    case Attribute::Version:
      return version.number();
    case Attribute::Created:
      return version.created();
    case Attribute::Modified:
      return version.revision();
    case Attribute::Lease:
      return version.lease();
    default:
      return 0;
  }
}

std::strong_ordering order_by(Attribute attribute, const Version& left, const Version& right) {
  if (attribute == Attribute::Key) return left.key() <=> right.key();
  if (attribute == Attribute::Value) return left.value() <=> right.value();
  return number_of(left, attribute) <=> number_of(right, attribute);
}

bool has_relation(Comparison::Relation relation, std::strong_ordering order) {
  const std::array holds{std::is_eq(order), std::is_gt(order), std::is_lt(order),
                         std::is_neq(order), true};
  return holds.at(relation);
}

std::size_t pair_size(const Version& version, bool with_value) {
  return pair_overhead_max + (with_value ? version.size() : version.key().size());
}

bool passes_filters(const RangeRequest& range, const Version& version) {
  const auto is_within = [](std::int64_t number, std::int64_t least, std::int64_t most) {
    return number >= least && (most == 0 || number <= most);
  };
  return is_within(version.revision(), range.modified_min, range.modified_max) &&
         is_within(version.created(), range.created_min, range.created_max);
}

class Transaction {
 public:
  Transaction(State& state, Allowance& allowance, const std::string& response)
      : state_(state),
        history_(state.history),
        allowance_(allowance),
        response_(response),
        work_max_(allowance.work + request_work_min +
                  request_passes_max * state.history.versions_count()) {}

  /// Chooses the branches, and finds every error that the state before the request causes.
  Code plan(const Operation& operation) {
    is_alone_ = !std::holds_alternative<TxnRequest>(operation.request);
    const Code code = check(operation);
    if (code != Code::Ok) return code;
    return added_bytes_ == 0 || allowance_.has_room(state_, added_bytes_) ? code : Code::NoSpace;
  }

  /// It fails only for too large a reply, or for too much work on ranges of keys.
  Code run(const Operation& operation, MessageWriter& out) {
    return std::visit([&](const auto& each) { return run(each, out); }, operation.request);
  }

 private:
  Code check_work() const {
    return allowance_.work > work_max_ ? Code::TooManyOperations : Code::Ok;
  }

  Code check(const Operation& operation) {
    return std::visit([&](const auto& each) { return check(each); }, operation.request);
  }

  Code check(const RangeRequest& range) const {
    if (range.revision > history_.revision()) return Code::FutureRevision;
    return range.revision > 0 && range.revision < history_.compacted() ? Code::Compacted : Code::Ok;
  }

  Code check(const PutRequest& put) {
    const bool lacks_lease = put.lease != 0 && state_.leases.find(put.lease) == nullptr;
    std::size_t size = put.key.size() + put.value.size();
    if (put.keeps_value || put.keeps_lease) {
      const Version* const old = history_.find(put.key);
      // etcd finds these two errors in another order inside a transaction.
      if (old == nullptr) return lacks_lease && is_alone_ ? Code::LeaseNotFound : Code::KeyNotFound;
      if (put.keeps_value) size = old->size();
    }
    added_bytes_ += Version::charge_for(size);
    return lacks_lease ? Code::LeaseNotFound : Code::Ok;
  }

  static Code check(const DeleteRequest& /*deletion*/) { return Code::Ok; }

  Code check(const TxnRequest& txn) {
    bool succeeds = true;
    for (const Comparison& comparison : txn.comparisons) {
      succeeds = succeeds && holds(comparison);
      if (check_work() != Code::Ok) return check_work();
    }
    choices_.push_back(succeeds);
    for (const Operation& each : succeeds ? txn.success : txn.failure) {
      if (const Code code = check(each); code != Code::Ok) return code;
    }
    return Code::Ok;
  }

  /// All keys of the range must agree. A missing key has numbers of 0, and no value at all.
  bool holds(const Comparison& comparison) {
    const bool is_value = comparison.attribute == Attribute::Value;
    bool result = !is_value && has_relation(comparison.relation, 0 <=> comparison.number);
    history_.scan(comparison.keys, history_.revision(), allowance_.work, [&](const Version& each) {
      if (is_value) allowance_.work += comparison.value.size() / compared_bytes_per_key;
      result = has_relation(comparison.relation,
                            is_value ? each.value() <=> comparison.value
                                     : number_of(each, comparison.attribute) <=> comparison.number);
      return result;
    });
    return result;
  }

  Code write_pairs(MessageWriter& out, std::uint32_t tag, std::span<const Version* const> versions,
                   bool with_values) const {
    std::size_t size = 0;
    for (const Version* const each : versions) size += pair_size(*each, with_values);
    if (response_.size() + size > allowance_.reply_size_max()) return Code::ReplyTooLarge;
    out.reserve(size);
    for (const Version* const each : versions) {
      MessageWriter pair{out, tag};
      each->write_pair(pair, with_values);
    }
    return Code::Ok;
  }

  Code run(const RangeRequest& range, MessageWriter& out) {
    if (!range.keys.is_single() && check_work() != Code::Ok) return check_work();
    const std::int64_t revision = range.revision > 0 ? range.revision : history_.revision();
    std::size_t limit = range.limit > 0 ? static_cast<std::size_t>(range.limit) : SIZE_MAX;
    const bool is_sorted = range.sorted_by == Attribute::Key && !range.descends;
    // A client that reads in pages goes on while there are more, and would repeat a refused page.
    const bool may_end_early = is_alone_ && is_sorted && range.limit > 0;
    std::vector<const Version*> found;
    std::size_t size = 0;
    std::int64_t count = 0;
    bool is_counted = !range.count_only || range.keys.is_single();
    if (is_counted) {
      history_.scan(range.keys, revision, allowance_.work, [&](const Version& each) {
        ++count;
        if (range.count_only || !passes_filters(range, each)) return true;
        size += pair_size(each, !range.keys_only);
        if (may_end_early && size > allowance_.reply_size_max()) limit = found.size();
        if (range.sorted_by == Attribute::Value)
          allowance_.work += each.size() / compared_bytes_per_key;
        found.push_back(&each);
        is_counted = !is_sorted || found.size() <= limit;
        return is_counted;
      });
    }
    if (!is_counted) count = history_.count(range.keys, revision, allowance_.work);
    if (!is_sorted) {
      std::ranges::stable_sort(found, [&](const Version* left, const Version* right) {
        const std::strong_ordering order = order_by(range.sorted_by, *left, *right);
        return range.descends ? std::is_gt(order) : std::is_lt(order);
      });
    }
    const Code code = write_pairs(out, 2, std::span{found}.first(std::min(limit, found.size())),
                                  !range.keys_only);
    add_number(out, 3, found.size() > limit ? 1 : 0);
    add_number(out, 4, count);
    return code;
  }

  Code run(const PutRequest& put, MessageWriter& out) {
    const bool needs_old = put.wants_previous || put.keeps_value || put.keeps_lease;
    const Version* const old = needs_old ? history_.find(put.key) : nullptr;
    // An earlier operation of the transaction may have deleted the key.
    if (old == nullptr) {
      history_.put(put.key, put.value, put.lease);
      return Code::Ok;
    }
    const Code code = put.wants_previous ? write_pairs(out, 2, {&old, 1}, true) : Code::Ok;
    history_.put(put.key, put.keeps_value ? old->value() : put.value,
                 put.keeps_lease ? old->lease() : put.lease);
    return code;
  }

  Code run(const DeleteRequest& deletion, MessageWriter& out) {
    std::vector<const Version*> found;
    history_.scan(deletion.keys, history_.revision(), allowance_.work, [&](const Version& each) {
      found.push_back(&each);
      return true;
    });
    add_number(out, 2, std::ssize(found));
    const Code code = deletion.wants_previous ? write_pairs(out, 3, found, true) : Code::Ok;
    if (code != Code::Ok) return code;
    // The history keeps the replaced versions, so their keys outlive the pointers.
    std::vector<Text> keys(found.size());
    std::ranges::transform(found, keys.begin(), &Version::key);
    for (const Text key : keys) history_.erase(key);
    return Code::Ok;
  }

  Code run(const TxnRequest& txn, MessageWriter& out) {
    const bool succeeds = choices_.at(next_choice_++);
    add_number(out, 2, succeeds ? 1 : 0);
    for (const Operation& each : succeeds ? txn.success : txn.failure) {
      MessageWriter step{out, 3};
      MessageWriter inner{step, static_cast<std::uint32_t>(each.request.index() + 1)};
      if (const Code code = run(each, inner); code != Code::Ok) return code;
      // Kubernetes reads the revision from these headers. That of a nested transaction is empty.
      const bool is_nested = std::holds_alternative<TxnRequest>(each.request);
      inner.add_message(1, numbers_message(3, {is_nested ? 0 : history_.revision()}));
    }
    return Code::Ok;
  }

  State& state_;
  History& history_;
  Allowance& allowance_;
  const std::string& response_;
  std::uint64_t work_max_;
  std::uint64_t added_bytes_ = 0;
  bool is_alone_ = true;       ///< The request is no transaction.
  std::vector<bool> choices_;  ///< Of each transaction that runs, in order: whether it succeeds.
  std::size_t next_choice_ = 0;
};

}  // namespace

Code run_operation(const Operation& operation, State& state, Allowance& allowance,
                   std::string& response) {
  Transaction transaction{state, allowance, response};
  if (const Code code = transaction.plan(operation); code != Code::Ok) return code;
  const Reach reach = reach_of(operation);
  // While a copy exists, each change copies its path in every tree, so small requests make none.
  std::optional<History> before;
  if (reach.writes && (reach.has_ranges || reach.operations > small_request_operations_max))
    before = state.history;
  MessageWriter out{response};
  const Code code = transaction.run(operation, out);
  if (code != Code::Ok && before) state.history = *std::move(before);
  PARLEY_ASSERT(code == Code::Ok || state.history.revision() == state.history.bounds().revision);
  state.history.commit();
  return code;
}

}  // namespace parley::mvcc
