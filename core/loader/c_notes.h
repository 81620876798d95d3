// SPDX-License-Identifier: Apache-2.0
//
// The notes of C plugins. Most of their functions have no list of effects, and some run on any
// thread, so these notes belong to the process and not to a step. A plugin only writes to them,
// and they are in no state or trace, so they cannot change what a protocol does.
#pragma once

#include <atomic>
#include <vector>

#include "core/api/parley_c_plugin.h"
#include "core/loader/facts.h"

namespace parley {

struct CNote : parley_c_note {
  CNote(std::uint32_t plugin_kind, PluginNote declared);

  std::uint32_t kind;
  PluginNote declaration;
  mutable std::atomic<std::uint64_t> total = 0;
};

/// The note lives as long as the process. The builds of a plugin share it, so an upgrade continues
/// the counter.
const CNote& declare_c_note(std::uint32_t kind, const PluginNote& declaration);
/// In the order of their names.
std::vector<const CNote*> declared_c_notes();

/// Any thread may call `log`, with any text. Until it is set, lines are only counted.
using CNoteLog = void (*)(const CNote& note, const char* text);
void set_c_note_log(CNoteLog log);

}  // namespace parley
