// SPDX-License-Identifier: Apache-2.0
//
// What the metrics and the log of a node need to know about one running DApp.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/api/call.h"
#include "core/api/note.h"

namespace parley {

class DAppView {
 public:
  virtual ~DAppView() = default;

  /// The names of the procedures. The first value of the notes below is an index into them.
  virtual std::vector<std::string> procedures() const = 0;
  virtual std::size_t running_count() const = 0;
  /// The outcome of a call, if the note reports one.
  virtual std::optional<CallResultKind> outcome_in(const Note& note) const = 0;
  /// Whether the note reports an error. Its second and third values are then the line and column.
  virtual bool is_error(const Note& note) const = 0;
  virtual std::string describe_error(const Note& note) const = 0;
};

}  // namespace parley
