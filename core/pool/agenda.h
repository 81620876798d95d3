// SPDX-License-Identifier: Apache-2.0
//
// Bindings that are complete and have not fired. Each is put in once and taken out once, so
// that it fires once. What is not enabled is examined again only when something changed that
// its transition depends on, and of those that wait for a key only the ones that have it.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "core/pool/known.h"

namespace parley {

class Agenda {
 public:
  explicit Agenda(std::shared_ptr<const RoleTables> tables)
      : tables_(std::move(tables)),
        queues_(tables_->order.size()),
        due_(tables_->order.size(), 0) {}

  void add(BindingIds binding);
  /// Effect: conditions are judged anew where they read one of these variables (bits),
  void state_changed(std::uint64_t variables);
  /// or where it matters who else says what the pattern asks for.
  void pool_changed(std::uint16_t pattern);

  /// Effect: takes out the first enabled binding, in source order, then in canonical order.
  std::optional<BindingIds> take(const Role& role, const Known& known);

  /// Effect: bindings of which something was forgotten do not pile up.
  void drop_forgotten(const Known& known);
  /// Effect: these are gone.
  void remove(std::vector<BindingIds> fired);
  /// All of them, by transition, then in canonical order.
  std::vector<BindingIds> all(const Known& known) const;

 private:
  struct Queue {
    std::vector<BindingIds> fresh{};  ///< Not examined since something changed.
    std::vector<BindingIds> ready{};  ///< Enabled when examined; the first one is the last.
    std::map<Bytes, std::vector<BindingIds>, BytesOrder> waiting{};  ///< By waiting_key.
    std::uint64_t examined = 0;  ///< The change up to which `ready` is known to be.
    std::uint64_t sorted = 0;    ///< Known::reordered when `ready` was.
    bool stale = false;          ///< What is waiting may be enabled.
  };
  /// To work in; means nothing afterwards.
  struct Memory {
    Bytes current{};
    Bytes key{};
    std::vector<Match> matches{};
  };
  class Examiner;

  void mark(std::uint16_t transition) { due_[tables_->rank[transition]] = 1; }
  std::optional<BindingIds> take_from(Queue& queue, Examiner& examiner, const Known& known);
  void examine(Queue& queue, Examiner& examiner, const Known& known);
  void sort(Queue& queue, const Known& known);
  template <class Stays>
  void filter(Stays&& stays);

  std::shared_ptr<const RoleTables> tables_;
  std::vector<Queue> queues_;      ///< By transition.
  std::vector<std::uint8_t> due_;  ///< By rank: its queue has something to examine.
  std::uint64_t changes_ = 1;
  std::uint64_t size_ = 0;  ///< Of all queues.
  Memory memory_;
  std::uint64_t dropped_ = 0;  ///< Known::dropped when the forgotten were last looked for.
};

}  // namespace parley
