// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>

#include "core/api/backend.h"

namespace parley::host_test {

using Script = std::function<void(const Input&, Effects&)>;

/// A backend, and its factory, that runs the test's script.
class Scripted final : public Machine, public BackendFactory {
 public:
  explicit Scripted(Script script) : script_(std::move(script)) {}
  void step(const Input& input, Effects& effects) override { script_(input, effects); }
  void encode(StateWriter& /*out*/) const override {}
  std::unique_ptr<Machine> clone() const override { return std::make_unique<Scripted>(script_); }
  std::uint32_t invokes_per_pull_max() const override { return 0; }
  std::unique_ptr<Machine> create(const BackendSpec& /*spec*/) const override { return clone(); }

 private:
  Script script_;
};

}  // namespace parley::host_test
