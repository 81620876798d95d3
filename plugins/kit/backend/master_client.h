// SPDX-License-Identifier: Apache-2.0
//
// A backend's client of the configuration master (core/api/configuration.h). It sends calls and
// decodes their answers, and tracks whether one is in flight. What an answer means for the epoch
// is up to the backend.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "core/api/call.h"
#include "core/api/configuration.h"
#include "core/api/effects.h"
#include "core/api/input.h"
#include "core/api/state_writer.h"

namespace parley {

class MasterClient {
 public:
  /// Calls of tick() after which an unanswered call no longer counts as in flight.
  static constexpr std::uint32_t patience = 4;

  struct Response {
    std::optional<ConfigurationAnswer> answer;  ///< nullopt: the call failed.
    std::uint64_t result_kind;                  ///< A CallResultKind; 255 if it is malformed.
  };

  /// Whether a call is in flight.
  bool busy() const { return ticks_left_ > 0; }

  /// Sends a call. Every call is idempotent, so the engine may retry it.
  void ask(const ConfigurationCall& call, Duration timeout, Effects& effects) {
    ask_as(RequestId{++calls_}, call, timeout, effects);
  }
  /// Like ask, for a caller that recognises the answer by its request.
  void ask_as(RequestId id, const ConfigurationCall& call, Duration timeout, Effects& effects) {
    ticks_left_ = patience;
    const Call request{.mode = CallMode::AtLeastOnce,
                       .timeout = std::clamp(timeout, call_timeout_min, call_timeout_max),
                       .method = encode_configuration(call)};
    effects.push_back(Local{port_configuration, id, SharedBytes{encode_call(request)}});
  }

  /// To be called whenever the backend's periodic timer fires.
  void tick() {
    if (ticks_left_ > 0) --ticks_left_;
  }

  /// Ends the call in flight and decodes its answer.
  Response on_answered(const Answered& answered) {
    ticks_left_ = 0;
    const std::optional<CallResult> result = decode_result(answered.value);
    if (!result) return {std::nullopt, 255};
    const auto kind = static_cast<std::uint64_t>(result->kind);
    if (result->kind != CallResultKind::Ok) return {std::nullopt, kind};
    return {decode_configuration_answer(result->value), kind};
  }

  void encode(StateWriter& out) const {
    out.varint(ticks_left_);
    out.varint(calls_);
  }

 private:
  std::uint32_t ticks_left_ = 0;
  std::uint64_t calls_ = 0;
};

}  // namespace parley
