// SPDX-License-Identifier: Apache-2.0
//
// Lets the callers of a Cluster use a backend's direct path, as the object engine does. It answers
// their pulls and invokes itself, and turns each push into a DirectCall. Followers get reads too.
#pragma once

#include "core/api/direct_backend.h"
#include "core/api/replica_status.h"
#include "tests/unit/plugins/backend/cluster.h"

namespace parley::testing {

class DirectCalls final : public Machine {
 public:
  DirectCalls(std::unique_ptr<Machine> backend, std::uint64_t life)
      : backend_(std::move(backend)), life_(life) {}

  void step(const Input& input, Effects& effects) override {
    const Submit* const submit = std::get_if<Submit>(&input);
    const std::optional<Outcome> outcome = submit == nullptr ? std::nullopt : take(*submit);
    if (outcome) {
      effects.push_back(Reply{submit->request, SharedBytes{encode_outcome(*outcome)}});
    } else if (!call_) {
      backend_->step(input, effects);
    } else {
      direct().step_call(std::exchange(call_, std::nullopt).value(), effects);
    }
  }
  void encode(StateWriter& out) const override { backend_->encode(out); }
  std::unique_ptr<Machine> clone() const override {
    return std::make_unique<DirectCalls>(backend_->clone(), life_);
  }

 private:
  /// Marks the branches that the backend does not know.
  static constexpr Branch own_bit = Branch{1} << 63;

  DirectBackend& direct() const { return dynamic_cast<DirectBackend&>(*backend_); }

  /// nullopt: the backend answers, either `call_` or the Submit itself.
  std::optional<Outcome> take(const Submit& submit) {
    const bool leads = direct().takes_calls();
    const bool follows = direct().takes_follower_reads();
    if (submit.port == port_pull && (leads || follows)) {
      return Outcome{.branch = own_bit | submit.request.value};
    }
    const Branch branch = Reader{submit.value}.varint();
    if ((branch & own_bit) == 0) return std::nullopt;
    if (submit.port == port_invoke) {
      methods_[branch] = decode_invoke(submit.value).value().method;
      return Outcome{};
    }
    if (submit.port != port_push) return std::nullopt;
    const auto invoked = methods_.extract(branch);
    if (invoked.empty() || !(leads || (follows && invoked.mapped().empty()))) {
      return Outcome{.kind = OutcomeKind::Stale,
                     .owner = dynamic_cast<ReplicaReporter&>(*backend_).replica_status().follows};
    }
    const bool reads = invoked.mapped().empty();
    call_ = DirectCall{submit.request, SharedBytes{invoked.mapped()}, reads, reads, life_};
    return std::nullopt;
  }

  std::unique_ptr<Machine> backend_;
  std::uint64_t life_;
  std::map<Branch, Bytes> methods_;
  std::optional<DirectCall> call_;
};

inline ClusterOptions with_direct_calls(ClusterOptions options) {
  options.machine = [make = options.machine,
                     lives = std::make_shared<std::uint64_t>()](const Object& initial) {
    return std::make_unique<DirectCalls>(make(initial), ++*lives);
  };
  return options;
}

}  // namespace parley::testing
