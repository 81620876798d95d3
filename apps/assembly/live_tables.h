// SPDX-License-Identifier: Apache-2.0
//
// The tables as the services of one node see them. They follow each reload in place, so a reference
// to them stays current. A reference to a route or an initial state stays valid for the life of the
// node, but no longer follows once an instance has started, stopped or taken other code.
#pragma once

#include <memory>
#include <vector>

#include "core/kernel/tables.h"

namespace parley {

class LiveTables {
 public:
  /// What `first` refers to outlives this.
  explicit LiveTables(Tables first) : live_(std::move(first)) {}

  const Tables& get() const { return live_; }
  void follow(const std::shared_ptr<const Tables>& next);

 private:
  std::shared_ptr<const Tables> latest_;
  std::vector<std::shared_ptr<const Tables>> earlier_;
  Tables live_;
};

}  // namespace parley
