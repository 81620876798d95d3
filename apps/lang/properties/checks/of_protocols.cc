// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/checks/of_protocols.h"

#include "apps/lang/properties/compile.h"
#include "apps/lang/properties/interpreter.h"

namespace parley::checks {
namespace {

properties::Unit unit_of(std::string_view source) {
  // The source was accepted when the plugin was built, so these are the most lenient options.
  Diagnostics ignored;
  properties::CompiledSource compiled = properties::compile(
      {"source.pf", std::string{source}}, ignored, {.paper = true, .joins = false});
  return compiled.ok ? std::move(compiled.analysis.unit) : properties::Unit{};
}

}  // namespace

ProtocolChecks of_protocols(const Protocols& protocols, std::string_view source) {
  ProtocolChecks all;
  std::optional<properties::Unit> unit;
  for (const auto& protocol : protocols) {
    if (const auto* interpreted =
            dynamic_cast<const properties::InterpretedProtocol*>(protocol.get())) {
      all.push_back(interpreted->protocol().checks);
      continue;
    }
    if (!unit) unit = unit_of(source);
    const auto found = std::ranges::find(unit->protocols, std::string_view{protocol->name()},
                                         &properties::Protocol::name);
    all.push_back(found == unit->protocols.end() ? nullptr : found->checks);
  }
  return all;
}

}  // namespace parley::checks
