// SPDX-License-Identifier: Apache-2.0
//
// Tells a production host whose code is running, so that the host can attribute a crash or a hang.
// Simulations have no observer. An observer influences a step only by ending the node.
#pragma once

#include "core/base/bytes.h"
#include "core/base/ids.h"

namespace parley {

/// Each of the events before Return begins a call. Calls nest.
enum class PluginEvent : std::uint8_t {
  Step,
  Apply,      ///< With the method.
  Translate,  ///< Between a client's words and a method or result.
  Copy,       ///< A clone, a snapshot, a restore or an import, whose time depends on the state.
  Return,
  Rejected,  ///< The object has refused a snapshot.
  Restored,
  RestoredFrozen,
  Frozen,    ///< With the code that applied the entries up to here.
  Unfrozen,  ///< With the code that applies the entries from here on.
};

/// False: the object is out of service and the result will be discarded, so the call is needless.
using PluginObserver = bool (*)(InstanceId instance, PluginEvent event, ByteView detail);

struct PluginWatch {
  PluginObserver observer = nullptr;
  InstanceId instance{};

  bool report(PluginEvent event, ByteView detail = {}) const {
    return observer == nullptr || observer(instance, event, detail);
  }
};

struct WatchedCall {
  WatchedCall(PluginWatch given, PluginEvent call, ByteView method = {})
      : watch(given), may_run(given.report(call, method)) {}
  WatchedCall(const WatchedCall&) = delete;
  ~WatchedCall() { watch.report(PluginEvent::Return); }

  const PluginWatch watch;
  const bool may_run;
};

}  // namespace parley
