// SPDX-License-Identifier: Apache-2.0
//
// Runs a protocol from its checked form. Slower than what the emitter of C++ makes of it, and
// otherwise the same.
#pragma once

#include <memory>
#include <vector>

#include "apps/lang/properties/tables.h"
#include "core/api/agent.h"

namespace parley::properties {

/// The checked form; where parley::Protocol is a base, its own name means that one.
using CheckedProtocol = properties::Protocol;

/// Whether a callback's binding does nothing but add the one value that it is given to a set: all
/// numbers of another set are added at once, then.
bool adds_its_parameter(const Binding& binding);

class InterpretedProtocol final : public parley::Protocol,
                                  public std::enable_shared_from_this<InterpretedProtocol> {
 public:
  /// Precondition: analyze() made it, without errors. Made by std::make_shared only.
  explicit InterpretedProtocol(CheckedProtocol protocol);

  const CheckedProtocol& protocol() const { return protocol_; }
  const Records& records() const { return records_; }

  const char* name() const override { return protocol_.name.c_str(); }
  std::span<const ProtocolMethod> callbacks() const override { return callbacks_; }
  std::span<const ProtocolMethod> upcalls() const override { return upcalls_; }
  bool folds_repeatedly() const override;
  std::unique_ptr<Agent> create(EntityKind kind) const override;
  void fold(Reader& left, Reader& right, Writer& out) const override;
  std::uint64_t fingerprint() const override { return fingerprint_; }

 private:
  CheckedProtocol protocol_;
  Records records_;
  std::vector<ProtocolMethod> callbacks_;
  std::vector<ProtocolMethod> upcalls_;
  std::uint64_t fingerprint_ = 0;
};

}  // namespace parley::properties
