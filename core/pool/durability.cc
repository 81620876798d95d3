// SPDX-License-Identifier: Apache-2.0
//
// What a step writes down, and how the next life becomes what this one was.
#include <algorithm>

#include "core/api/recovered_records.h"
#include "core/base/overloaded.h"
#include "core/pool/notes.h"
#include "core/pool/replay.h"
#include "core/pool/role_machine.h"

namespace parley {
namespace {

constexpr std::size_t chunk_bytes = std::size_t{1} << 20;

std::vector<SharedBytes> in_chunks(ByteView image) {
  std::vector<SharedBytes> chunks;
  while (!image.empty()) {
    const ByteView chunk = image.first(std::min(image.size(), chunk_bytes));
    chunks.emplace_back(chunk);
    image = image.subspan(chunk.size());
  }
  return chunks;
}

Bytes joined(const std::vector<Bytes>& chunks) {
  Bytes image;
  for (const Bytes& chunk : chunks) image.insert(image.end(), chunk.begin(), chunk.end());
  return image;
}

}  // namespace

/// Effect: recovery will know who vouches for it.
void RoleMachine::log_statement(FactId id) {
  Fact& fact = known_.fact(id);
  if (fact.logged == fact.issuers) return;
  endorsements_.make_durable(*role_, *tables_, fact);
  Writer out{record_};
  (fact.issuers - fact.logged).for_each([&](PrincipalId issuer) {
    if (fact.number != 0) return write(out, Seconded{fact.number, issuer});
    fact.number = ++numbers_;
    write(out, Heard{fact.type, issuer, fact.bytes});
  });
  fact.logged = fact.issuers;
}

/// Effect: what this node published for itself too has a number, whether it is kept or not:
/// a replay may know more than this life did, but it counts alike.
void RoleMachine::number_own(FactId id, Replay* replay) {
  ++numbers_;
  if (id == FactId{}) return;
  Fact& fact = known_.fact(id);
  fact.number = numbers_;
  fact.logged.insert(self_);
  if (tables_->is_endorsed(fact.type)) endorsements_.make_durable(fact.type, fact.bytes);
  if (replay != nullptr) replay->facts[numbers_] = id;
}

LoggedMatch RoleMachine::log_match(MatchId id) {
  const HeldMatch& match = known_.match(id);
  if (tables_->is_volatile(known_.fact(match.fact).type)) {
    for (const FactId fact : known_.facts_of(id)) log_statement(fact);
  }
  return {known_.fact(match.fact).number, match.match.issuers};
}

/// Effect: a replay forgets what this life does, and keeps what others say as well.
void RoleMachine::log_forgotten(const Deeds::Forget& past) {
  if (!tables_->is_volatile(past.type)) return;
  for (const FactId fact : known_.forgettable(past.type, past.prefix, past.below)) {
    log_statement(fact);
  }
}

void RoleMachine::log_firing() {
  Fired& item = logged_;
  item.transition = firing_.ids.transition;
  item.arguments = firing_.event.arguments;
  item.matches.clear();
  item.choices = firing_.answers.choices;
  item.lookups.clear();
  if (logs_results_) item.results = firing_.answers.externals;
  const bool has_event =
      tables_->shape.transitions[item.transition].trigger != TriggerKind::Statements;
  for (std::size_t i = has_event ? 1 : 0; i < firing_.ids.parts.size(); ++i) {
    item.matches.push_back(log_match(firing_.ids.parts[i]));
  }
  for (const std::vector<MatchId>& lookup : deeds_.lookups) {
    std::vector<LoggedMatch>& found = item.lookups.emplace_back();
    for (const MatchId match : lookup) found.push_back(log_match(match));
  }
  for (const Deeds::Forget& past : deeds_.forgets) log_forgotten(past);
  Writer out{record_};
  write(out, item);
}

void RoleMachine::log_volatile_state() {
  if (std::exchange(volatile_logged_, true)) return;
  encoded_ = tag_;
  Writer state{encoded_};
  role_->encode_volatile(state);
  endorsements_.make_durable_within(encoded_);
  Writer out{record_};
  write(out, VolatileState{encoded_});
}

void RoleMachine::write_record(Effects& effects) {
  if (record_.empty()) return;
  endorsements_.write_new(record_);
  ++last_record_.value;
  log_bytes_ += record_.size();
  effects.push_back(Persist{Append{SharedBytes{record_}}});
  record_.clear();
}

/// Effect: a snapshot takes the log's place, if that has outgrown the last one.
void RoleMachine::compact(Effects& effects, bool forced) {
  if (!forced && log_bytes_ < std::max(snapshot_after_, image_bytes_)) return;
  endorsements_.collect(*role_, known_, *tables_);
  Bytes image;
  // Growing it would copy it again and again.
  image.reserve(static_cast<std::size_t>(image_bytes_ + log_bytes_));
  StateWriter out{image};
  encode_lasting(out);
  endorsements_.mark_all_logged();
  image_bytes_ = image.size();
  log_bytes_ = 0;
  volatile_logged_ = true;
  effects.push_back(Note{&program_notes::compacted, {last_record_.value, image_bytes_}});
  effects.push_back(Persist{Snapshot{last_record_, in_chunks(image)}});
  effects.push_back(Persist{TrimPrefix{last_record_}});
}

void RoleMachine::write_snapshot(Effects& effects) {
  // A snapshot must stand for more records than the previous one.
  volatile_logged_ = false;
  log_volatile_state();
  write_record(effects);
  compact(effects, true);
}

/// Effect: the role, what is KNOWN and what has fired are as the log says. Outputs are told
/// again: the crash may have come before anybody heard them.
void RoleMachine::recover(const Recovered& recovered, Effects& effects) {
  Replay replay;
  firing_.answers.is_replay = true;
  last_record_ = recovered.snapshot_index;
  if (!recovered.snapshot_chunks.empty()) {
    const std::vector<Bytes>& chunks = recovered.snapshot_chunks;
    const Bytes copy = chunks.size() == 1 ? Bytes{} : joined(chunks);
    const Bytes& image = chunks.size() == 1 ? chunks.front() : copy;
    image_bytes_ = image.size();
    restore(image, replay);
  }
  RecoveredRecords records{recovered};
  while (const std::optional<RecordStream::Record> record = records.next()) {
    Reader in{record->bytes};
    replay.record = record->bytes;
    while (in.ok() && in.remaining() > 0) {
      std::visit([&](const auto& item) { this->replay(item, replay, effects); }, read_log_item(in));
    }
    PARLEY_ASSERT(in.ok() && "our own record does not decode");
    last_record_ = record->index;
    log_bytes_ += record->bytes.size();
  }
  agenda_.remove(std::move(replay.fired));
  endorsements_.mark_all_logged();
  role_->crash();
  volatile_logged_ = false;
  firing_ = {};
}

void RoleMachine::replay(const Heard& item, Replay& replay, Effects& effects) {
  const FactId fact = known_.learn(*role_, item.issuer, item.type, item.record, changes_).fact;
  PARLEY_ASSERT(fact != FactId{} && "the log is of another program");
  known_.fact(fact).number = ++numbers_;
  known_.fact(fact).logged.insert(item.issuer);
  replay.facts[numbers_] = fact;
  follow(changes_, effects);
}

void RoleMachine::replay(const Seconded& item, Replay& replay, Effects& effects) {
  const FactId fact = replay.fact(item.number);
  const SharedBytes record = known_.fact(fact).bytes;
  known_.learn(*role_, item.issuer, known_.fact(fact).type, record, changes_);
  known_.fact(fact).logged.insert(item.issuer);
  follow(changes_, effects);
}

void RoleMachine::replay(const Endorsed& item, Replay& replay, Effects& /*effects*/) {
  endorsements_.restore(item, replay.record);
}

void RoleMachine::replay(const VolatileState& item, Replay& /*replay*/, Effects& /*effects*/) {
  Reader in{item.variables};
  in.raw(tag_.size());
  role_->restore_volatile(in);
  PARLEY_ASSERT(in.finished() && "the log is of another program");
}

void RoleMachine::replay(const Fired& item, Replay& replay, Effects& effects) {
  PARLEY_ASSERT(item.transition < tables_->order.size() && "the log is of another program");
  const TransitionShape& shape = tables_->shape.transitions[item.transition];
  const bool has_event = shape.trigger != TriggerKind::Statements;
  const auto read = [&](const LoggedMatch& match) {
    return Match{match.issuers, known_.fact(replay.fact(match.number)).record};
  };
  firing_.ids = {item.transition, {}};
  firing_.binding.clear();
  if (has_event) {
    SharedRecord arguments;
    if (shape.trigger == TriggerKind::Submit) {
      arguments = role_->decode_input(shape.port, item.arguments);
    } else if (!item.arguments.empty()) {
      arguments = role_->decode_timer_key(shape.timer, item.arguments);
    }
    firing_.binding.push_back({PrincipalSet{self_}, std::move(arguments)});
  }
  for (const LoggedMatch& match : item.matches) {
    const std::uint16_t pattern = shape.patterns[firing_.binding.size()];
    firing_.ids.parts.push_back(
        known_.match_of(pattern, replay.fact(match.number), first_of(match.issuers)));
    firing_.binding.push_back(read(match));
  }
  if (!has_event) replay.fired.push_back(firing_.ids);
  firing_.answers.choices = item.choices;
  firing_.answers.externals.clear();
  firing_.answers.logged_results = item.results;
  firing_.answers.lookups.clear();
  for (const std::vector<LoggedMatch>& lookup : item.lookups) {
    std::vector<Match>& found = firing_.answers.lookups.emplace_back();
    for (const LoggedMatch& match : lookup) found.push_back(read(match));
  }
  deeds_.clear();
  Body body{known_, component_, firing_.answers, deeds_, effects};
  role_->fire(item.transition, firing_.binding, body);
  perform(&replay, effects);
}

}  // namespace parley
