// SPDX-License-Identifier: Apache-2.0
//
// The DAppView of a DApp's machine. Notes are compared by address, so this code must be in the same
// binary as the machine.
#pragma once

#include "apps/host/languages/dapp_view.h"
#include "apps/lang/dapp/machine.h"
#include "apps/lang/dapp/notes.h"

namespace parley {

class RunningDApp final : public DAppView {
 public:
  explicit RunningDApp(const dapp::DAppMachine& machine) : machine_(machine) {}

  std::vector<std::string> procedures() const override {
    std::vector<std::string> names;
    for (const ado::Signature& each : machine_.code().codec().signatures()) {
      names.push_back(each.name);
    }
    return names;
  }
  std::size_t running_count() const override { return machine_.running_count(); }

  std::optional<CallResultKind> outcome_in(const Note& note) const override {
    if (note.declaration == &dapp::notes::ended) return static_cast<CallResultKind>(note.values[1]);
    if (note.declaration == &dapp::notes::rejected) return CallResultKind::NotApplied;
    return std::nullopt;
  }
  bool is_error(const Note& note) const override {
    return note.declaration == &dapp::notes::undefined ||
           note.declaration == &dapp::notes::step_limit;
  }
  std::string describe_error(const Note& note) const override {
    return machine_.code().describe_error(note);
  }

 private:
  const dapp::DAppMachine& machine_;
};

}  // namespace parley
