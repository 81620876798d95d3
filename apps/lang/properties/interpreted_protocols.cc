// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/interpreted_protocols.h"

namespace parley::properties {
namespace {

Protocols interpreted(Unit unit) {
  Protocols protocols;
  for (CheckedProtocol& protocol : unit.protocols) {
    if (protocol.is_base) continue;
    protocols.push_back(std::make_shared<const InterpretedProtocol>(std::move(protocol)));
  }
  return protocols;
}

}  // namespace

InterpretedProtocols::InterpretedProtocols(SourceText source, Unit unit)
    : AgentsProgram(interpreted(std::move(unit))), source_(std::move(source)) {}

}  // namespace parley::properties
