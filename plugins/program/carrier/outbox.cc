// SPDX-License-Identifier: Apache-2.0
#include "plugins/program/carrier/outbox.h"

#include <utility>

#include "core/base/assert.h"

namespace parley::carrier {
namespace {

constexpr std::uint8_t record_message = 1;
constexpr std::uint8_t record_cleaned = 2;
constexpr std::size_t compact_after_bytes = std::size_t{1} << 20;

SharedBytes record_of(std::uint8_t kind, std::uint64_t sequence, ByteView content = {}) {
  return written([&](Writer& out) {
    out.u8(kind);
    out.varint(sequence);
    out.raw(content);
  });
}

}  // namespace

void Outbox::recover(const Recovered& recovered, PrincipalId self, Stream& own) {
  index_ = recovered.snapshot_index;
  for (const Bytes& chunk : recovered.snapshot_chunks) read(chunk, self, own);
  for (const Recovered::Record& record : recovered.records) {
    read(record.bytes, self, own);
    index_ = record.index;
    appended_bytes_ += cost_of(record.bytes);
  }
}

void Outbox::read(ByteView record, PrincipalId self, Stream& own) {
  Reader in{record};
  const std::uint8_t kind = in.u8();
  const std::uint64_t sequence = in.varint();
  PARLEY_ASSERT(in.ok() && (kind == record_message || kind == record_cleaned) &&
                "the store holds the log of another program");
  last_ = std::max(last_, sequence);
  if (kind == record_message) {
    own.add(sequence, {SharedBytes{in.rest()}, self}, SIZE_MAX);
    return;
  }
  cleaned_ = sequence;
  if (in.remaining() > 0) generation_ = in.varint();
  own.clean(sequence);
  own.drop_cleaned();
}

void Outbox::add(std::uint64_t sequence, ByteView content, Effects& effects) {
  last_ = sequence;
  append(record_of(record_message, sequence, content), effects);
}

void Outbox::set_generation(std::uint64_t generation, Effects& effects) {
  if (std::exchange(generation_, generation) != generation) append(cleaned_record(), effects);
}

SharedBytes Outbox::cleaned_record() const {
  Bytes generation;
  if (generation_ != 0) Writer{generation}.varint(generation_);
  return record_of(record_cleaned, cleaned_, generation);
}

void Outbox::append(SharedBytes record, Effects& effects) {
  ++index_.value;
  appended_bytes_ += cost_of(record);
  effects.push_back(Persist{Append{std::move(record)}});
}

void Outbox::trim(const Stream& own, Effects& effects) {
  if (is_trimmed(own)) return;
  cleaned_ = own.cleaned();
  last_ = std::max(last_, cleaned_);
  append(cleaned_record(), effects);
  if (appended_bytes_ < compact_after_bytes + 2 * own.open_bytes()) return;
  std::vector<SharedBytes> chunks{cleaned_record()};
  for (const auto& [sequence, message] : own.held()) {
    if (sequence <= cleaned_ || sequence > last_) continue;
    chunks.push_back(record_of(record_message, sequence, message.content));
  }
  effects.push_back(Persist{Snapshot{index_, std::move(chunks)}});
  effects.push_back(Persist{TrimPrefix{index_}});
  appended_bytes_ = 0;
}

void Outbox::encode(StateWriter& out) const {
  out.varint(index_.value);
  out.varint(last_);
  out.varint(cleaned_);
  out.varint(generation_);
  out.varint(appended_bytes_);
}

}  // namespace parley::carrier
