// SPDX-License-Identifier: Apache-2.0
#include "plugins/backend/caspaxos/batcher.h"

#include "plugins/backend/caspaxos/notes.h"
#include "plugins/backend/caspaxos/upkeep_messages.h"

namespace parley::caspaxos {
namespace {

constexpr std::size_t batched_statement_size_max = std::size_t{16} << 10;
constexpr std::size_t batch_size_max = std::size_t{256} << 10;
/// No branch, and so no other publication, has this bit.
constexpr std::uint64_t batch_publication_bit = std::uint64_t{1} << 62;

/// A learner may run a release that knows no batches.
bool fits_batch(const auto* statement) {
  return statement != nullptr && statement->type < type_batch && statement->type != Learn::type &&
         statement->record.size() <= batched_statement_size_max;
}

void append_statement(Bytes& batch, const auto& statement) {
  Writer out{batch};
  out.varint(statement.type.value);
  out.bytes(statement.record);
}

}  // namespace

void Batcher::route(Effect effect, bool joins, Effects& out) {
  const auto* const progress = std::get_if<Progress>(&effect);
  if (progress != nullptr && take_progress(progress->id, out)) return;
  const bool was_empty = kept_bytes_ == 0;
  if (const auto* send = std::get_if<Send>(&effect); joins && fits_batch(send)) {
    kept_bytes_ += send->record.size();
    append_statement(sends_[send->to], *send);
  } else if (const auto* publish = std::get_if<Publish>(&effect); joins && fits_batch(publish)) {
    kept_bytes_ += publish->record.size();
    publications_.insert_or_assign(publish->id, *publish);
  } else {
    return out.push_back(std::move(effect));
  }
  if (was_empty) out.emplace_back(SetTimer{timer, {}, {}});
  if (kept_bytes_ >= batch_size_max) flush(out);
}

/// Returns whether the publication belongs to a batch.
bool Batcher::take_progress(PublicationId id, Effects& out) {
  if (publications_.erase(id) > 0) return true;
  const auto member = batch_of_.extract(id);
  if (member.empty()) return false;
  const PublicationId batch = member.mapped();
  if (--unfinished_.at(batch) > 0) return true;
  unfinished_.erase(batch);
  out.emplace_back(Progress{batch});
  return true;
}

void Batcher::flush(Effects& out) {
  kept_bytes_ = 0;
  for (const auto& [to, batch] : std::exchange(sends_, {}))
    out.emplace_back(Send{to, type_batch, SharedBytes{batch}});
  if (publications_.empty()) return;
  Publish batch = publications_.begin()->second;
  batch.id = PublicationId{batch_publication_bit | ++batches_};
  batch.type = type_batch;
  unfinished_[batch.id] = publications_.size();
  out.emplace_back(Note{&notes::batched, {publications_.size()}});
  if (mutated(Mutation::BatchLosesStatement)) publications_.erase(publications_.begin());
  Bytes record;
  for (const auto& [id, publish] : std::exchange(publications_, {})) {
    append_statement(record, publish);
    batch_of_[id] = batch.id;
  }
  batch.record = SharedBytes{record};
  out.emplace_back(std::move(batch));
}

void Batcher::encode(StateWriter& out) const {
  for (const std::size_t count : {publications_.size(), sends_.size(), batch_of_.size()})
    out.varint(count);
  for (const auto& [id, publish] : publications_) out.bytes(publish.record);
  for (const auto& [to, batch] : sends_) {
    out.principal(to);
    out.bytes(batch);
  }
  for (const auto& [id, batch] : batch_of_) {
    out.varint(id.value);
    out.varint(batch.value);
  }
}

}  // namespace parley::caspaxos
