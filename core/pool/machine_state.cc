// SPDX-License-Identifier: Apache-2.0
//
// The state as bytes: what lasts is a snapshot as well.
#include "core/pool/replay.h"
#include "core/pool/role_machine.h"

namespace parley {
namespace {

/// A binding refers to facts by their place among all of them, from 1; 0 is an event.
class BindingWriter {
 public:
  BindingWriter(StateWriter& out, const Known& known) : out_(out), known_(known) {
    for (const FactId fact : known.facts()) places_.emplace(fact, places_.size() + 1);
  }

  void write(const BindingIds& binding) {
    out_.varint(binding.transition);
    out_.varint(binding.parts.size());
    for (const MatchId id : binding.parts) {
      const bool is_event = !known_.has(id) || known_.match(id).pattern == HeldMatch::event;
      out_.varint(is_event ? 0 : places_.at(known_.match(id).fact));
      if (!is_event) out_.principal(first_of(known_.match(id).match.issuers));
    }
  }

 private:
  StateWriter& out_;
  const Known& known_;
  std::map<FactId, std::uint64_t> places_;
};

}  // namespace

void RoleMachine::encode_lasting(StateWriter& out) const {
  out.raw(tag_);
  role_->encode(out);
  out.bytes(component_ == nullptr ? Bytes{} : component_->snapshot());
  out.varint(numbers_);
  known_.encode(out);
  const std::vector<BindingIds> bindings = agenda_.all(known_);
  BindingWriter writer{out, known_};
  out.varint(bindings.size());
  for (const BindingIds& binding : bindings) writer.write(binding);
  out.varint(publications_);
  out.varint(awaited_.size());
  for (const auto& [pattern, publications] : awaited_) {
    out.varint(pattern.first);
    out.bytes(pattern.second);
    out.varint(publications.size());
    for (const PublicationId id : publications) out.varint(id.value);
  }
  endorsements_.write_all(out);
}

void RoleMachine::encode(StateWriter& out) const {
  encode_lasting(out);
  const auto write_event = [&](const Event& event) {
    out.u8(static_cast<std::uint8_t>(event.kind));
    out.varint(event.port.value);
    out.varint(event.timer.value);
    out.varint(event.request.value);
    out.bytes(event.arguments);
  };
  out.varint(events_.size());
  for (const Event& event : events_) write_event(event);
  out.flag(drawing_);
  if (drawing_) {
    write_event(firing_.event);
    BindingWriter{out, known_}.write(firing_.ids);
    out.varint(firing_.answers.choices.size());
    for (const std::uint64_t choice : firing_.answers.choices) out.varint(choice);
  }
  out.bytes(record_);
  out.flag(volatile_logged_);
  for (const std::uint64_t number :
       {last_record_.value, log_bytes_, image_bytes_, passing_publications_}) {
    out.varint(number);
  }
  keyed_timers_.encode(out);
}

/// Effect: goes on from what encode_lasting wrote, with nothing that a crash ends.
void RoleMachine::restore(ByteView image, Replay& replay) {
  Reader in{image};
  in.raw(tag_.size());
  role_->restore(in);
  const ByteView component = in.bytes();
  if (component_ != nullptr) {
    const bool restored = component_->restore(component);
    PARLEY_ASSERT(restored && "the component does not know its own snapshot");
  }
  numbers_ = in.varint();
  const std::vector<FactId> facts = known_.restore(*role_, in, changes_);
  for (const FactId fact : facts) replay.facts.emplace(known_.fact(fact).number, fact);
  for (const MatchId match : changes_.matches) known_.complete(*role_, match, found_);
  changes_ = {};
  restore_bindings(in, facts);
  publications_ = in.varint();
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const auto index = static_cast<std::uint16_t>(in.varint());
    std::vector<PublicationId>& waiting = awaited_[{index, to_bytes(in.bytes())}];
    for (std::uint64_t ids = in.varint(); ids > 0 && in.ok(); --ids) {
      const PublicationId id{in.varint()};
      if (id.value < passing_first) waiting.push_back(id);  // Others ended with their life.
    }
  }
  while (in.ok() && in.remaining() > 0) {
    const LogItem item = read_log_item(in);
    PARLEY_ASSERT(std::holds_alternative<Endorsed>(item) && "our own snapshot does not decode");
    endorsements_.restore(std::get<Endorsed>(item), {});
  }
  PARLEY_ASSERT(in.finished() && "our own snapshot does not decode");
}

/// Effect: of durable transitions the bindings that had not fired may fire, of others all.
void RoleMachine::restore_bindings(Reader& in, const std::vector<FactId>& facts) {
  const auto is_durable = [&](const BindingIds& binding) {
    return tables_->shape.transitions[binding.transition].durable;
  };
  std::erase_if(found_, is_durable);
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    BindingIds binding{static_cast<std::uint16_t>(in.varint()), {}};
    const std::uint64_t parts = in.varint();
    bool has_event = false;
    for (std::uint64_t clause = 0; clause < parts && in.ok(); ++clause) {
      const std::uint64_t place = in.varint();
      has_event = has_event || place == 0;
      if (place == 0) continue;
      const PrincipalId issuer{static_cast<std::uint32_t>(in.varint())};
      const std::uint16_t pattern = tables_->shape.transitions[binding.transition].patterns[clause];
      binding.parts.push_back(known_.match_of(pattern, facts[place - 1], issuer));
    }
    if (!has_event && is_durable(binding)) found_.push_back(std::move(binding));
  }
  for (BindingIds& binding : found_) agenda_.add(std::move(binding));
  found_.clear();
}

}  // namespace parley
