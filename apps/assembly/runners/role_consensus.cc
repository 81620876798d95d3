// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/runners/role_consensus.h"

#include <utility>

namespace parley {
namespace {

/// Stands in for a role's component, and notes where its snapshot belongs.
class ComponentPlaceholder final : public Component {
 public:
  explicit ComponentPlaceholder(Consensus::Image& image) : image_(image) {}
  Bytes call(std::string_view /*function*/, ByteView /*arguments*/) override { return {}; }
  void upcall(std::string_view /*name*/, ByteView /*value*/, ProgramInputs& /*in*/) override {}
  Bytes snapshot() const override {
    image_.component_offset = image_.bytes.size();
    return {};
  }
  bool restore(ByteView /*snapshot*/) override { return false; }

 private:
  Consensus::Image& image_;
};

}  // namespace

void RoleConsensus::set_stored(const Stored& stored) {
  machine_.last_record_ = stored.last_record;
  machine_.log_bytes_ = stored.log_bytes;
  machine_.image_bytes_ = stored.image_bytes;
}

std::uint64_t RoleConsensus::hand_over_snapshots() {
  return std::exchange(machine_.snapshot_after_, UINT64_MAX);
}

Consensus::Image RoleConsensus::image() {
  PARLEY_ASSERT(!machine_.drawing_ && machine_.record_.empty());
  machine_.endorsements_.collect(*machine_.role_, machine_.known_, *machine_.tables_);
  Image image;
  ComponentPlaceholder placeholder{image};
  Component* const component = std::exchange(machine_.component_, &placeholder);
  StateWriter out{image.bytes};
  machine_.encode_lasting(out);
  machine_.attach(component);
  return image;
}

}  // namespace parley
