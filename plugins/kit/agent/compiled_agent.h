// SPDX-License-Identifier: Apache-2.0
//
// What agents that were compiled from a .pf source have in common, and what makes a protocol of
// them. Included by what `parley compile` writes; whoever writes an agent by hand may use it, too.
#pragma once

#include "plugins/kit/agent/agent_memory.h"
#include "plugins/kit/agent/placed_agent.h"

namespace parley {

/// What came of an update. As a truth: whether it changed something.
struct UpdateResult {
  bool changed = false;
  bool refused = false;  ///< By [mono].
  operator bool() const { return changed; }
};

/// `held op= operand`, unless [mono] forbids it.
template <UpdateOp op, Mono mono, class T, class Operand>
UpdateResult changes(T& held, const Operand& operand) {
  if constexpr (op == UpdateOp::Assign) {
    if (held == operand) return {};
    if (!keeps(mono, held, operand)) return {.refused = true};
    held = operand;
    return {.changed = true};
  } else if constexpr (std::is_same_v<T, IntegerSet> && mono != Mono::Down) {
    // What such a set becomes need not be compared with all that it was.
    if constexpr (op == UpdateOp::Insert) {
      if (operand == 0 || operand > held.covered() || held.contains(operand)) return {};
      held.insert(operand);
      return {.changed = true};
    } else if constexpr (op == UpdateOp::Union) {
      if (operand.subset_of(held)) return {};
      held.insert(operand);
      return {.changed = true};
    } else if constexpr (is_decrease(op) && mono != Mono::Up) {
      const std::pair before{held.size(), held.covered()};
      update_value(op, held, operand);
      return {.changed = std::pair{held.size(), held.covered()} != before};
    }
  }
  T after = held;
  update_value(op, after, operand);
  if (after == held) return {};
  if (!keeps(mono, held, after)) return {.refused = true};
  held = std::move(after);
  return {.changed = true};
}

/// What an update takes: a member of the set, or a value like the one that is there.
template <UpdateOp op, class T>
using OperandOf =
    std::conditional_t<op == UpdateOp::Insert || op == UpdateOp::Remove, std::uint64_t, T>;

/// The same for a property, which may be undefined.
template <UpdateOp op, Mono mono = Mono::None, class T>
UpdateResult update(std::optional<T>& held, const OperandOf<op, T>& operand) {
  if (held) return changes<op, mono>(*held, operand);
  if constexpr (is_decrease(op)) {
    return {};
  } else if constexpr (op == UpdateOp::Insert || op == UpdateOp::Union) {
    held.emplace().insert(operand);  // Not cut where the operand is: it could never grow again.
  } else {
    held = operand;
  }
  return {.changed = true};
}
/// The same for one entry of a table. `takes_new` says whether it may have another one.
template <UpdateOp op, Mono mono, class Key, class T, class TakesNew>
UpdateResult update_entry(std::map<Key, T>& table, const Key& key, const OperandOf<op, T>& operand,
                          TakesNew&& takes_new) {
  const auto found = table.find(key);
  if (found != table.end()) return changes<op, mono>(found->second, operand);
  std::optional<T> first;
  if (!update<op, mono>(first, operand) || !takes_new()) return {};
  table.emplace(key, *std::move(first));
  return {.changed = true};
}
template <UpdateOp op, Mono mono = Mono::None, class Key, class T>
UpdateResult update(std::map<Key, T>& table, const std::type_identity_t<Key>& key,
                    const OperandOf<op, T>& operand) {
  return update_entry<op, mono>(table, key, operand, [] { return true; });
}

/// Of a table whose index number `index` is a View: the present one.
template <std::size_t index>
struct ByView {
  std::uint64_t view = 0;
};
template <UpdateOp op, Mono mono = Mono::None, std::size_t index, class Key, class T>
UpdateResult update(ByView<index> present, std::map<Key, T>& table,
                    const std::type_identity_t<Key>& key, const OperandOf<op, T>& operand) {
  const auto view_of = [](const Key& one) -> std::uint64_t {
    if constexpr (std::is_same_v<Key, std::uint64_t>) {
      return one;
    } else {
      return std::get<index>(one);
    }
  };
  return update_entry<op, mono>(
      table, key, operand, [&] { return makes_room(table, view_of(key), present.view, view_of); });
}

/// Of numbers and sets.
template <class... Members>
IntegerSet set_with(const Members&... members) {
  IntegerSet set;
  (set.insert(members), ...);
  return set;
}

template <class Visit>
void for_each_number(const IntegerSet& set, Visit&& visit) {
  for (const IntegerSet::Range& range : set.ranges()) {
    for (std::uint64_t number = range.first; number != range.last + 1; ++number) visit(number);
  }
}

/// Null: there is none.
template <class T>
std::optional<T> copied(const T* value) {
  return value == nullptr ? std::nullopt : std::optional<T>{*value};
}

// What an update changed of a set.

inline IntegerSet added_to(const IntegerSet& before, const IntegerSet& now) {
  IntegerSet difference = now;
  difference.erase(before);
  return difference;
}
inline IntegerSet removed_from(const IntegerSet& before, const IntegerSet& now) {
  IntegerSet difference = before;
  difference.erase(now);
  difference.limit(now.covered());  // What is no longer known is not gone.
  return difference;
}

/// Effect: the domain has the indexes of the entries, too, at a position of their keys.
template <std::size_t position = 0, class Domain, class Key, class T>
void add_indexes(Domain& domain, const std::map<Key, T>& entries) {
  domain.reserve(domain.size() + entries.size());
  for (const auto& [key, value] : entries) {
    if constexpr (std::is_same_v<Key, typename Domain::value_type>) {
      domain.push_back(key);
    } else {
      domain.push_back(std::get<position>(key));
    }
  }
}
template <class Domain>
Domain each_once(Domain domain) {
  std::sort(domain.begin(), domain.end());
  domain.erase(std::unique(domain.begin(), domain.end()), domain.end());
  return domain;
}

class CompiledAgent : public PlacedAgent {
 protected:
  using PlacedAgent::PlacedAgent;

  template <class... Arguments>
  void call(Application& application, std::uint16_t method, const Arguments&... arguments) {
    application.call(method, written(arguments...));
  }
  template <class... Arguments>
  bool ask(Application& application, std::uint16_t method, const Arguments&... arguments) {
    return application.ask(method, written(arguments...));
  }
  /// Whether the update of a rule with [mono] changed something. Effect: a refusal is remembered.
  bool guarded(const char* rule, UpdateResult result) {
    if (result.refused) refused_ = rule;
    return result;
  }
  /// Effect: runs `pass` until it changes nothing more. Returns whether it ever did.
  template <class Pass>
  static bool until_settled(Pass&& pass) {
    bool changed = false;
    for (int i = 0; i < passes_max && pass(); ++i) changed = true;
    return changed;
  }

 private:
  template <class... Arguments>
  ByteView written(const Arguments&... arguments) {
    arguments_.clear();
    [[maybe_unused]] Writer out{arguments_};
    (write_agent_value(out, arguments, SIZE_MAX), ...);
    return arguments_;
  }

  Bytes arguments_{};  ///< Memory to work in.
};

/// `OwnAgent` says what its protocol is called, and has a struct Contribution that can read(in),
/// fold(other) and write(out).
template <class OwnAgent>
class CompiledProtocol final : public Protocol {
 public:
  const char* name() const override { return OwnAgent::protocol_name; }
  std::span<const ProtocolMethod> callbacks() const override { return callbacks_; }
  std::span<const ProtocolMethod> upcalls() const override { return upcalls_; }
  bool folds_repeatedly() const override { return OwnAgent::folds_repeatedly; }
  std::unique_ptr<Agent> create(EntityKind kind) const override {
    return std::make_unique<OwnAgent>(kind);
  }
  std::uint64_t fingerprint() const override { return OwnAgent::fingerprint; }

  void fold(Reader& left, Reader& right, Writer& out) const override {
    typename OwnAgent::Contribution held;
    typename OwnAgent::Contribution added;
    held.read(left);
    added.read(right);
    if (!left.ok() || !right.ok()) return;
    held.fold(added);
    held.write(out);
  }

 private:
  std::vector<ProtocolMethod> callbacks_ = OwnAgent::callbacks();
  std::vector<ProtocolMethod> upcalls_ = OwnAgent::upcalls();
};

}  // namespace parley
