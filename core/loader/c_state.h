// SPDX-License-Identifier: Apache-2.0
//
// What the adapters of all kinds hold of a C plugin: its table of functions, and its states.
#pragma once

#include <memory>

#include "core/loader/c_arguments.h"

namespace parley::c_adapters {

/// A checked copy of a plugin's table. Members that the plugin's version lacks are null.
template <class Functions>
struct Table : Functions, CIdentity {};
template <class Functions>
using SharedTable = std::shared_ptr<const Table<Functions>>;

/// The base of each kind's factory, which adds `table_size_min` and `invalid_member`.
template <class Base, class KindFunctions>
class CFactory : public Base {
 public:
  using Interface = Base;
  using Functions = KindFunctions;
  void use(SharedTable<Functions> table) { table_ = std::move(table); }

 protected:
  SharedTable<Functions> table_;
};

/// Owns one state of a plugin.
template <class Functions>
class State {
 public:
  State(SharedTable<Functions> table, void* state, const char* made_by)
      : table_(std::move(table)), state_(state) {
    if (state == nullptr)
      stop_for_c_plugin(table_->plugin, made_by + std::string{" returned NULL"});
  }
  State(const State& other) : State(other.table_, other.table_->clone(other.state_), "clone") {
    if (state_ == other.state_) stop_for_c_plugin(table_->plugin, "clone returned the original");
  }
  State& operator=(const State&) = delete;
  ~State() { table_->destroy(state_); }

  const Table<Functions>& table() const { return *table_; }
  void* get() const { return state_; }
  void encode(StateWriter& writer) const {
    Bytes bytes;
    COutput out{table_->plugin, bytes, &writer};
    table_->encode(state_, &out);
    writer.bytes(bytes);
  }

 private:
  SharedTable<Functions> table_;
  void* state_;
};

}  // namespace parley::c_adapters
