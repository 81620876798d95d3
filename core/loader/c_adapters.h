// SPDX-License-Identifier: Apache-2.0
//
// Presents a plugin that uses the C interface (core/api/parley_c_plugin.h) through the C++
// interface of its kind, so that nodes, simulations and conformance suites treat both alike.
#pragma once

#include <string>
#include <variant>

#include "core/kernel/catalogue.h"
#include "core/loader/facts.h"

namespace parley {

/// The name of the function table that a C plugin with these facts must export.
std::string c_table_symbol(const PluginFacts& facts);

/// Checks and copies `table`, which is the address of that symbol. The library must stay mapped.
std::variant<Plugin, RefusalGrounds> adapt_c_plugin(const PluginFacts& facts, const void* table);

}  // namespace parley
