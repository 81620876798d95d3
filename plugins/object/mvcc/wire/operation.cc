// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/mvcc/wire/operation.h"

#include <algorithm>
#include <set>

#include "core/base/overloaded.h"

namespace parley::mvcc {
namespace {

/// The default of etcd's --max-txn-ops. A nested transaction gets what its parent leaves.
constexpr std::size_t branch_size_max = 128;
/// That rule admits a million operations in four levels. This is more than two levels can have.
constexpr std::size_t transaction_size_max = 32'768;
constexpr std::uint32_t comparison_end_tag = 64;

Code parse_range(Text bytes, RangeRequest& range) {
  const Message in{bytes, "ttnnnnnnnnnnn"};
  if (!in.is_valid()) return Code::Malformed;
  if (in.text(1).empty()) return Code::EmptyKey;
  if (in.number(5) < 0 || in.number(5) > 2 || in.number(6) < 0 || in.number(6) > 4)
    return Code::InvalidSort;
  range = {.keys = {in.text(1), in.text(2)},
           .limit = in.number(3),
           .revision = in.number(4),
           .sorted_by = static_cast<Attribute>(in.number(6)),
           .descends = in.number(5) == 2,
           .is_serializable = in.flag(7),
           .keys_only = in.flag(8),
           .count_only = in.flag(9),
           .modified_min = in.number(10),
           .modified_max = in.number(11),
           .created_min = in.number(12),
           .created_max = in.number(13)};
  return Code::Ok;
}

Code parse_put(Text bytes, PutRequest& put) {
  const Message in{bytes, "ttnnnn"};
  put = {in.text(1), in.text(2), in.number(3), in.flag(4), in.flag(5), in.flag(6)};
  if (!in.is_valid()) return Code::Malformed;
  if (put.key.empty()) return Code::EmptyKey;
  if (put.keeps_value && !put.value.empty()) return Code::ValueProvided;
  return put.keeps_lease && put.lease != 0 ? Code::LeaseProvided : Code::Ok;
}

Code parse_delete(Text bytes, DeleteRequest& deletion) {
  const Message in{bytes, "ttn"};
  deletion = {{in.text(1), in.text(2)}, in.flag(3)};
  if (!in.is_valid()) return Code::Malformed;
  return deletion.keys.key.empty() ? Code::EmptyKey : Code::Ok;
}

Code parse_comparison(Text bytes, Comparison& comparison) {
  const Message in{bytes, "nntnnntn"};
  if (!in.is_valid()) return Code::Malformed;
  comparison = {.keys = {in.text(3)}, .attribute = Attribute::Unknown, .relation = Comparison::Any};
  if (in.number(1) >= 0 && in.number(1) < Comparison::Any)
    comparison.relation = static_cast<Comparison::Relation>(in.number(1));
  if (const std::int64_t target = in.number(2); target >= 0 && target <= 4) {
    comparison.attribute = static_cast<Attribute>(target + 1);
    comparison.number = in.number(static_cast<std::uint32_t>(4 + target));
    comparison.value = in.text(7);
  }
  visit_fields(bytes, [&](const Field& field) {
    if (field.tag == comparison_end_tag) comparison.keys.end = field.text;
  });
  return comparison.keys.key.empty() ? Code::EmptyKey : Code::Ok;
}

class TxnParser {
 public:
  Code parse(Text bytes, std::size_t room, TxnRequest& txn) {
    std::array<std::size_t, 4> counts{};
    bool has_texts = true;
    const bool is_whole = visit_fields(bytes, [&](const Field& field) {
      if (field.tag > 3) return;
      ++counts.at(field.tag);
      has_texts = has_texts && field.is_text;
    });
    if (!is_whole || !has_texts) return Code::Malformed;
    const std::size_t longest = std::ranges::max(counts);
    total_ += counts[1] + counts[2] + counts[3];
    if (longest > room || total_ > transaction_size_max) return Code::TooManyOperations;
    Code code = Code::Ok;
    for (std::uint32_t tag = 1; tag <= 3; ++tag) {
      if (counts.at(tag) == 0) continue;
      visit_fields(bytes, [&](const Field& field) {
        if (field.tag != tag || code != Code::Ok) return;
        code = tag == 1 ? parse_comparison(field.text, txn.comparisons.emplace_back())
                        : parse_step(field.text, room - longest,
                                     (tag == 2 ? txn.success : txn.failure).emplace_back());
      });
    }
    return code;
  }

 private:
  Code parse_step(Text bytes, std::size_t room, Operation& step) {
    Field chosen;
    const bool is_whole = visit_fields(bytes, [&](const Field& field) {
      if (field.tag <= 4) chosen = field;
    });
    if (!is_whole || (chosen.tag != 0 && !chosen.is_text)) return Code::Malformed;
    switch (chosen.tag) {
      case 1:
        return parse_range(chosen.text, step.request.emplace<RangeRequest>());
      case 2:
        return parse_put(chosen.text, step.request.emplace<PutRequest>());
      case 3:
        return parse_delete(chosen.text, step.request.emplace<DeleteRequest>());
      case 4:
        return parse(chosen.text, room, step.request.emplace<TxnRequest>());
      default:
        return Code::KeyNotFound;
    }
  }

  std::size_t total_ = 0;
};

/// The keys that the operations of one branch may write.
struct Footprint {
  std::set<Text> puts{};
  std::vector<KeyRange> deletions{};

  bool deletes_any(const std::set<Text>& keys) const {
    return std::ranges::any_of(deletions, [&](const KeyRange& range) {
      const auto first = keys.lower_bound(range.key);
      return first != keys.end() && range.contains(*first);
    });
  }
  /// False: one of the keys is written already.
  bool add_puts(std::set<Text>& keys) {
    if (deletes_any(keys)) return false;
    puts.merge(keys);
    return keys.empty();
  }
};

/// Returns false if the branch may write a key twice. Like etcd, it accepts a put beside a deletion
/// without an end, and before a deletion in a later nested transaction. Clients rely on the first.
bool trace_branch(const std::vector<Operation>& branch, Footprint& written) {
  std::set<Text> own_puts;
  for (const Operation& each : branch) {
    const auto* const put = std::get_if<PutRequest>(&each.request);
    if (put != nullptr && !own_puts.insert(put->key).second) return false;
    const auto* const deletion = std::get_if<DeleteRequest>(&each.request);
    if (deletion != nullptr && !deletion->keys.is_open())
      written.deletions.push_back(deletion->keys);
  }
  for (const Operation& each : branch) {
    const auto* const nested = std::get_if<TxnRequest>(&each.request);
    if (nested == nullptr) continue;
    Footprint success;
    Footprint failure;
    if (!trace_branch(nested->success, success) || !trace_branch(nested->failure, failure))
      return false;
    // Only one of the two runs, so they may write the same key.
    success.puts.merge(failure.puts);
    if (!written.add_puts(success.puts)) return false;
    for (const Footprint* const side : {&success, &failure})
      std::ranges::copy(side->deletions, std::back_inserter(written.deletions));
  }
  return written.add_puts(own_puts);
}

bool writes_key_twice(const std::vector<Operation>& branch) {
  if (branch.size() == 1 && !std::holds_alternative<TxnRequest>(branch[0].request)) return false;
  Footprint written;
  return !trace_branch(branch, written);
}

void extend_reach(const Operation& operation, Reach& reach) {
  ++reach.operations;
  std::visit(overloaded{[&](const RangeRequest& range) {
                          reach.is_serializable &= range.is_serializable;
                          reach.has_ranges |= !range.keys.is_single();
                        },
                        [&](const PutRequest&) { reach.writes = reach.adds_data = true; },
                        [&](const DeleteRequest& deletion) {
                          reach.writes = true;
                          reach.has_ranges |= !deletion.keys.is_single();
                        },
                        [&](const TxnRequest& txn) {
                          // Comparisons alone have no flag that would allow an old state.
                          reach.is_serializable &= !txn.success.empty() || !txn.failure.empty();
                          for (const Operation& each : txn.success) extend_reach(each, reach);
                          for (const Operation& each : txn.failure) extend_reach(each, reach);
                        }},
             operation.request);
}

}  // namespace

Code parse_operation(const Request& request, Operation& parsed) {
  if (request.op == Op::Range)
    return parse_range(request.message, parsed.request.emplace<RangeRequest>());
  if (request.message.size() > request_size_max) return Code::RequestTooLarge;
  if (request.op == Op::Put)
    return parse_put(request.message, parsed.request.emplace<PutRequest>());
  if (request.op == Op::Delete)
    return parse_delete(request.message, parsed.request.emplace<DeleteRequest>());
  TxnRequest& txn = parsed.request.emplace<TxnRequest>();
  if (const Code code = TxnParser{}.parse(request.message, branch_size_max, txn); code != Code::Ok)
    return code;
  return writes_key_twice(txn.success) || writes_key_twice(txn.failure) ? Code::DuplicateKey
                                                                        : Code::Ok;
}

Reach reach_of(const Operation& operation) {
  Reach reach;
  extend_reach(operation, reach);
  return reach;
}

Reach reach_of(const Request& request, Code& code) {
  code = Code::Ok;
  if (!is_operation(request.op)) {
    const bool reads =
        request.op == Op::TimeToLive || request.op == Op::Leases || request.op == Op::Changes;
    return {.writes = !reads, .adds_data = request.op == Op::Grant, .is_serializable = false};
  }
  Operation operation;
  code = parse_operation(request, operation);
  return code == Code::Ok ? reach_of(operation) : Reach{};
}

}  // namespace parley::mvcc
