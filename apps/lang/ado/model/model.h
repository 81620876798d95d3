// SPDX-License-Identifier: Apache-2.0
//
// One TEST of an .ado source as a MOMMIE program with one role and one member, for the model
// checker and the TLA+ export. The role's variables hold all objects and clients, and it has a free
// transition for each outcome of each remote step. docs/testing/checking-ado.md defines the model.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lang/ado/module.h"
#include "apps/lang/tla/tla_words.h"

namespace parley::ado {

inline constexpr std::string_view ends_property = "ENDS";
inline constexpr std::string_view refines_property = "REFINES";

struct Model {
  /// What a transition stands for.
  struct Action {
    std::string member;  ///< A client or an object.
    std::string title;   ///< Such as "lk.push() Unknown".
    SourceSpan span{};
    /// False for a crash and for whatever depends on a late commit. ENDS cannot rely on these.
    bool is_dependable = true;
    std::uint32_t position = nowhere;  ///< Where the client is before it.
  };
  /// An output of the role describes a step. Each "{}" in `text` stands for one of its values.
  struct Remark {
    enum class Kind : std::uint8_t { Title, Call, Result, Return };
    Kind kind = Kind::Title;
    std::string text;
  };
  /// A place in a procedure. `text` is empty for the positions of idle and crashed clients.
  struct Position {
    std::string text{};
    SourceSpan span{};
    bool is_remote = false;
  };
  struct Named {
    std::string name;
    std::uint32_t variable = 0;
  };

  mommie::Program program{};      ///< It has one TEST.
  mommie::Property ends{};        ///< True in the states in which all live clients have finished.
  std::vector<Action> actions{};  ///< By transition.
  std::vector<Remark> remarks{};  ///< By output.
  std::vector<Position> positions{};
  std::vector<Named> objects{};  ///< The variable is the committed state.
  std::vector<Named> clients{};  ///< The variable is an index into `positions`.
  std::uint32_t failures_variable = 0;
  std::vector<std::string> expected{};

  bool expects(const std::string& property) const {
    return std::ranges::contains(expected, property);
  }
};

/// nullopt: the TEST is too large, and a diagnostic says so. `test` is a position
/// in Module::tests. Without `has_remarks`, the role has no outputs.
std::optional<Model> build_model(const Module& module, std::size_t test, bool has_remarks,
                                 Diagnostics& diagnostics);

/// The specification of the TEST, and then the files of its instance for TLC. Empty if
/// build_model() fails. `source` is what comments call the file.
std::vector<tla::File> to_tla(const Module& module, std::size_t test, std::string_view source,
                              Diagnostics& diagnostics);

}  // namespace parley::ado
