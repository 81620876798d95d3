// SPDX-License-Identifier: Apache-2.0
#include "apps/service/freeze.h"

#include <utility>

#include "core/objects/engine.h"

namespace parley {

void propose_freeze(ServiceDriver& driver, InstanceId object, bool frozen, ByteView code,
                    std::function<void(bool)> done) {
  constexpr Duration timeout = 10s;
  const SharedBytes method = written([&](Writer& out) {
    out.raw(freeze_prefix);
    out.flag(frozen);
    out.raw(code);
  });
  driver.request(object, port_engine_freeze, method, timeout,
                 [report = std::move(done)](const std::optional<SharedBytes>& answer) {
                   const std::optional<CallResult> result =
                       answer ? decode_result(*answer) : std::nullopt;
                   report(result && result->kind == CallResultKind::Ok);
                 });
}

std::optional<bool> is_committed_frozen(const Machine* machine) {
  const auto* const engine = dynamic_cast<const ObjectEngine*>(machine);
  const SessionObject* const state = engine == nullptr ? nullptr : engine->committed_state();
  return state == nullptr ? std::nullopt : std::optional{state->is_frozen()};
}

}  // namespace parley
