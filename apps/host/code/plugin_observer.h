// SPDX-License-Identifier: Apache-2.0
//
// The PluginObserver of production hosts. It passes each event to the CallMonitor of the node that
// the calling thread runs, and ignores the events of other threads.
#pragma once

#include "core/base/plugin_watch.h"

namespace parley {

bool observe_plugin(InstanceId instance, PluginEvent event, ByteView detail);

}  // namespace parley
