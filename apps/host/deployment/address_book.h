// SPDX-License-Identifier: Apache-2.0
//
// Finds listeners of a deployment that would compete for one port. Nodes on different machines may
// use the same port. Host names are not looked up, so a conflict between two names of one machine
// shows only when the second node starts. Private to this folder.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "apps/host/deployment/reading.h"

namespace parley {

class AddressBook {
 public:
  explicit AddressBook(Reading& reading) : reading_(reading) {}

  /// Records the principal's addresses, and reports those that conflict with earlier ones.
  void add(const PrincipalEntry& principal, PrincipalId id, TableReader& table);

 private:
  struct Listener {
    std::string host;
    std::string owner;  ///< "r1.metrics"
    SourceSpan place;
  };

  /// Records the listener under `scope`. Returns false if it conflicts with another one there.
  bool claim(const std::string& scope, const std::string& address, const Listener& listener);

  Reading& reading_;
  std::map<std::string, std::vector<Listener>> listeners_;  ///< By scope and port.
};

}  // namespace parley
