// SPDX-License-Identifier: Apache-2.0
#include "tests/bench/processes.h"

#include "tests/support/free_address.h"

namespace parley::bench {

std::vector<std::string> free_addresses(std::size_t count) {
  std::vector<std::string> addresses;
  while (addresses.size() < count) addresses.push_back(support::free_address());
  return addresses;
}

}  // namespace parley::bench
