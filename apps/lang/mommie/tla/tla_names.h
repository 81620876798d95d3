// SPDX-License-Identifier: Apache-2.0
//
// What the things of a program are called in TLA+, where every name of a module is seen
// everywhere in it and may not be used twice. Names stay as they are written if they can.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lang/mommie/ir.h"
#include "apps/lang/tla/tla_vocabulary.h"

namespace parley::mommie {

class TlaNames {
 public:
  explicit TlaNames(const Program& program);

  struct OfRole {
    std::string variable{};  ///< The role's VARs: `replica`.
    std::vector<std::string> definitions{};
    std::vector<std::string> functions{};
    std::vector<std::string> inputs{};  ///< Events are strings and fields, and unlike each other.
    std::vector<std::string> outputs{};
    std::vector<std::string> timers{};
    std::vector<std::string> transitions{};
  };
  std::string module;
  std::vector<std::string> tests{};  ///< Their modules.
  std::vector<std::string> constants{};
  std::vector<std::string> definitions{};
  std::vector<std::string> properties{};
  std::vector<std::string> audits{};
  std::vector<std::string> proofs{};  ///< Operators that say whether some issuers are enough.
  std::vector<OfRole> roles{};

  /// A name like the wanted one that means nothing else; not kept.
  std::string local(std::string_view wanted, const std::set<std::string>& taken = {}) const;
  /// The same, and kept.
  std::string global(std::string_view wanted);

 private:
  std::set<std::string> taken_;
};

}  // namespace parley::mommie
