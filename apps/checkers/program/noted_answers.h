// SPDX-License-Identifier: Apache-2.0
//
// What a node's firings were told by chance and by its component, taken from the notes that
// they left. Whoever runs the same bodies again gets it in the same order.
#pragma once

#include <deque>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "apps/checkers/trace/trace.h"
#include "core/api/component.h"
#include "core/pool/fired_detail.h"

namespace parley {

class NotedAnswers final : public Component {
 public:
  /// Effect: these are the notes of the step that begins. They outlive it.
  void begin(std::span<const NamedNote> notes);

  /// What the next CHOOSE took. nullopt: the notes tell of none below the bound.
  std::optional<std::uint64_t> choose(std::uint64_t bound);

  /// A call that comes again after a restart has the answer that it had.
  Bytes call(std::string_view function, ByteView arguments) override;
  void upcall(std::string_view /*name*/, ByteView /*value*/, ProgramInputs& /*in*/) override {}
  /// How many calls there have been.
  Bytes snapshot() const override;
  bool restore(ByteView snapshot) override;
  /// Effect: calls are kept for this step's snapshot and the one before it, which a crash may
  /// bring back.
  void compacted();

 private:
  struct Call {
    std::string function;
    Bytes arguments;
    Bytes answer;
  };
  /// Of one step, in their order; those that were given are gone.
  struct Told {
    std::deque<std::uint64_t> choices;
    std::deque<Bytes> externals;
  };
  Told& told();

  std::span<const NamedNote> notes_{};
  std::optional<Told> told_{};  ///< Read when somebody asks.
  std::deque<Call> calls_{};    ///< The latest; before them there were `dropped_`.
  std::uint64_t dropped_ = 0;
  std::uint64_t next_ = 0;      ///< The number of the next call,
  std::uint64_t began_ = 0;     ///< of the step's first one,
  std::uint64_t snapshot_ = 0;  ///< of the first one after the latest snapshot.
};

}  // namespace parley
