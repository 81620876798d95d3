// SPDX-License-Identifier: Apache-2.0
//
// What `parley oracle` does once its command line is read. Returns the exit code.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace parley {

struct OracleRequest {
  std::string deployment;
  std::vector<std::filesystem::path> directories{};  ///< Of plugins.
  std::string program{};                             ///< Whose hierarchy; empty: the first.
  std::string oracle{};     ///< Name of the object; empty: the only one, or the one above domains.
  std::string svg{};        ///< File for a picture of it.
  std::string component{};  ///< Whom to evict, as `status` names it.
  bool json = false;
};

/// Every hierarchy in a line.
int oracle_status(const OracleRequest& request);
int oracle_map(const OracleRequest& request);
/// Takes the component out of every hierarchy that has it.
int oracle_evict(const OracleRequest& request);

}  // namespace parley
