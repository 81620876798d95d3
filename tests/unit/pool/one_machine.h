// SPDX-License-Identifier: Apache-2.0
//
// One machine with a disk and somebody who answers its Draws: the least that it runs on.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "core/api/machine.h"
#include "core/base/prng.h"

namespace parley::testing {

class OneMachine {
 public:
  using Make = std::function<std::unique_ptr<Machine>()>;

  explicit OneMachine(Make make, std::uint64_t choices_seed = 1)
      : make_(std::move(make)), choices_(choices_seed) {
    restart();
  }

  /// Effect: another life begins with what is on disk.
  void restart() {
    machine_ = make_();
    const Recovered kept = disk_;
    const auto nobody = std::make_shared<const Membership>();
    step(Start{PrincipalId{0}, nobody, kept});
  }

  void deliver(PrincipalId issuer, StatementType type, ByteView record) {
    step(Deliver{issuer, type, record});
  }
  void submit(PortId port, ByteView arguments) {
    step(Submit{RequestId{++requests_}, port, arguments});
  }
  void step(const Input& input) {
    effects_.clear();
    machine_->step(input, effects_);
    for (std::size_t first = 0;;) {
      const auto draw =
          std::find_if(effects_.begin() + static_cast<std::ptrdiff_t>(first), effects_.end(),
                       [](const Effect& effect) { return std::holds_alternative<Draw>(effect); });
      if (draw == effects_.end()) break;
      const std::uint64_t bound = std::get<Draw>(*draw).bound;
      effects_.erase(draw);
      first = effects_.size();
      machine_->step(Drawn{choices_.below(bound)}, effects_);
    }
    for (const Effect& effect : effects_) {
      if (const Persist* persist = std::get_if<Persist>(&effect)) write(*persist);
    }
  }

  /// What the last step did.
  const Effects& effects() const { return effects_; }
  template <class Kind>
  std::vector<Kind> all() const {
    std::vector<Kind> found;
    for (const Effect& effect : effects_) {
      if (const Kind* one = std::get_if<Kind>(&effect)) found.push_back(*one);
    }
    return found;
  }
  const Machine& machine() const { return *machine_; }
  const Recovered& disk() const { return disk_; }
  Bytes state() const {
    Bytes bytes;
    StateWriter out{bytes};
    machine_->encode(out);
    return bytes;
  }

 private:
  void write(const Persist& persist) {
    if (const Append* append = std::get_if<Append>(&persist.change)) {
      disk_.records.push_back({LogIndex{++last_record_}, to_bytes(append->record)});
    } else if (const Snapshot* snapshot = std::get_if<Snapshot>(&persist.change)) {
      disk_.snapshot_index = snapshot->index;
      disk_.snapshot_chunks.clear();
      for (const SharedBytes& chunk : snapshot->chunks) {
        disk_.snapshot_chunks.push_back(to_bytes(chunk));
      }
    } else if (const TrimPrefix* trim = std::get_if<TrimPrefix>(&persist.change)) {
      std::erase_if(disk_.records,
                    [&](const Recovered::Record& record) { return record.index <= trim->index; });
    }
  }

  Make make_;
  Prng choices_;
  std::unique_ptr<Machine> machine_;
  Recovered disk_;
  Effects effects_;
  std::uint64_t last_record_ = 0;
  std::uint64_t requests_ = 0;
};

}  // namespace parley::testing
