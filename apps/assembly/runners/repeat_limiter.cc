// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/runners/repeat_limiter.h"

#include "core/base/digest.h"

namespace parley {

void RepeatLimiter::filter(Effects& effects, std::size_t first) {
  const auto repeats = [&](const Effect& effect, const Effect& next) {
    const auto* const publish = std::get_if<Publish>(&effect);
    const auto* const ended = std::get_if<Progress>(&next);
    if (publish == nullptr || ended == nullptr || ended->id != publish->id ||
        publish->record.size() < record_size_min)
      return false;
    Fingerprint sum;
    sum.add(publish->type.value);
    sum.add(publish->record.view());
    publish->verifiers.for_each([&](PrincipalId verifier) { sum.add(verifier.value); });
    return !ticks_left_.emplace(sum.value(), pause_ticks).second;
  };
  for (auto at = effects.begin() + static_cast<std::ptrdiff_t>(first); effects.end() - at >= 2;) {
    at = repeats(at[0], at[1]) ? effects.erase(at, at + 2) : at + 1;
  }
}

void RepeatLimiter::on_tick() {
  for (auto& [statement, left] : ticks_left_) --left;
  std::erase_if(ticks_left_, [](const auto& each) { return each.second == 0; });
}

void RepeatLimiter::encode(StateWriter& out) const {
  out.varint(ticks_left_.size());
  for (const auto& [statement, left] : ticks_left_) {
    out.u64(statement);
    out.varint(left);
  }
}

}  // namespace parley
