// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/replay/recorded_components.h"

#include <deque>
#include <utility>

#include "oracle/hierarchy/notes.h"

namespace parley {
namespace {

/// Asks the real one where no answer was recorded.
class RecordedComponent final : public Component {
 public:
  explicit RecordedComponent(std::unique_ptr<Component> real) : real_(std::move(real)) {}

  void expect(bool answer) { answers_.push_back(answer); }

  Bytes call(std::string_view function, ByteView arguments) override {
    if (answers_.empty()) return real_->call(function, arguments);
    const bool answer = answers_.front();
    answers_.pop_front();
    return Bytes{answer ? std::uint8_t{1} : std::uint8_t{0}};
  }
  void upcall(std::string_view name, ByteView value, ProgramInputs& inputs) override {
    real_->upcall(name, value, inputs);
  }
  Bytes snapshot() const override { return real_->snapshot(); }
  bool restore(ByteView snapshot) override { return real_->restore(snapshot); }

 private:
  std::unique_ptr<Component> real_;
  std::deque<bool> answers_{};
};

class RecordedFactory final : public ComponentFactory {
 public:
  explicit RecordedFactory(std::shared_ptr<void> real) : real_(std::move(real)) {}
  std::unique_ptr<Component> create(PrincipalId self, const Config& config) const override {
    return std::make_unique<RecordedComponent>(
        static_cast<const ComponentFactory*>(real_.get())->create(self, config));
  }

 private:
  std::shared_ptr<void> real_;
};

}  // namespace

Catalogue with_recorded_components(const Catalogue& plugins) {
  Catalogue result;
  for (std::uint32_t kind = PARLEY_KIND_AUTHENTICATOR; kind < PARLEY_KIND_COMPONENT; ++kind) {
    for (const Plugin* plugin : plugins.of_kind(parley_kind{kind})) result.add(*plugin);
  }
  for (const Plugin* plugin : plugins.of_kind(PARLEY_KIND_COMPONENT)) {
    const std::shared_ptr<ComponentFactory> recorded =
        std::make_shared<RecordedFactory>(plugin->factory);
    result.add({plugin->descriptor, recorded});
  }
  return result;
}

void answer_as_recorded(const Node& node, std::span<const NamedNote> notes) {
  for (const NamedNote& note : notes) {
    if (note.name != properties_notes::asked.name) continue;
    auto* component = dynamic_cast<RecordedComponent*>(node.component(note.instance));
    if (component != nullptr) component->expect(note.values[1] != 0);
  }
}

}  // namespace parley
