// SPDX-License-Identifier: Apache-2.0
//
// What everything of a program is called in C++; BODY CPP finds it by these names.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "apps/lang/cpp/cpp_scope.h"
#include "apps/lang/mommie/ir.h"

namespace parley::mommie {

/// By positions in the program.
struct CppNames {
  struct RoleNames {
    std::string type;
    std::string members{};  ///< The function that says who plays it.
    std::vector<std::string> variables{}, definitions{}, functions{}, outputs{}, timers{};
    std::vector<std::string> input_types{};
    std::vector<std::vector<std::string>> input_fields{};
    std::vector<std::string> transitions{};
    std::vector<std::string> specs{};    ///< Of bodies that are C++.
    std::vector<std::string> notes{};    ///< Outside of the class, one a transition.
    std::vector<std::string> counts{};   ///< Of quorums, one a transition.
    std::vector<std::string> forgets{};  ///< By record.
    /// By Pattern::number: what finds an UNTIL, and what a quorum with ANY fields agrees on.
    std::map<std::uint32_t, std::string> untils{}, agreements{};
    CppScope scope{};
  };

  explicit CppNames(const Program& program);
  CppNames(const CppNames&) = delete;  // Scopes point to the one around them.
  CppNames& operator=(const CppNames&) = delete;

  /// `body`, whose source is `text`, inside aliases for the names of release 0.1.0 that it uses.
  CppText with_earlier_names(const Program& program, std::string_view text,
                             const CppText& body) const;

  CppScope scope{};  ///< Of what is outside of roles.

  std::string shared;  ///< What holds constants and the definitions outside of roles.
  std::vector<std::string> constants{}, definitions{}, records{}, enumerations{};
  std::vector<std::vector<std::string>> fields{}, members{};  ///< Of records and enumerations.
  std::vector<RoleNames> roles{};
};

}  // namespace parley::mommie
