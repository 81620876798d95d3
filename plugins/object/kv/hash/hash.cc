// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/hash/hash.h"

#include <algorithm>
#include <string>

#include "plugins/object/kv/elements.h"

namespace parley::kv {
namespace {

std::uint64_t deadline_order(const Entry& field) {
  return static_cast<std::uint64_t>(field.deadline_ms());
}

template <class Items>
auto fields_in_order(Meter& meter, const Items& items) {
  auto fields = elements_of(meter, items, {0, items.size()});
  if (items.size() <= Hash::small_size_max && meter.spend(cost::of_sorting(items.size(), 0)))
    std::ranges::stable_sort(fields, {}, [](const auto* field) { return field->version(); });
  return fields;
}

}  // namespace

Hash::Hash(const Hash& other)
    : Collection(other),
      fields_(other.fields_),
      by_deadline_(other.by_deadline_ ? std::make_unique<Tree>(*other.by_deadline_) : nullptr),
      next_sequence_(other.next_sequence_) {}

// A leading 0, which is no valid next sequence number, announces a deadline for each field.
std::unique_ptr<Hash> Hash::read(PartReader& in, ChargeLimit charge_max) {
  std::uint64_t next_sequence = in.varint();
  const bool has_deadlines = next_sequence == 0;
  if (has_deadlines) next_sequence = in.varint();
  std::string field;
  std::unique_ptr<Hash> result = read_elements<Hash>(in, charge_max, [&](Hash& hash) {
    hash.next_sequence_ = next_sequence;
    const std::uint64_t sequence = in.varint();
    const auto deadline_ms = static_cast<std::int64_t>(has_deadlines ? in.varint() : 0);
    if (deadline_ms < 0 || deadline_ms == no_deadline) return false;
    field = read_element_text(in);
    EntryPointer entry = EntryPointer::make(field, read_element_text(in), sequence,
                                            deadline_ms == 0 ? no_deadline : deadline_ms);
    hash.index_deadline(entry);
    return sequence < next_sequence && next_sequence <= INT64_MAX &&
           hash.fields_.append_sorted(hash_of(field), std::move(entry));
  });
  if (result == nullptr || has_deadlines == (result->by_deadline_ != nullptr)) return result;
  in.fail();
  return nullptr;
}

std::uint64_t Hash::write(Writer& out, std::uint64_t position, std::size_t size) const {
  if (position == 0 && by_deadline_) out.varint(0);
  if (position == 0) out.varint(next_sequence_);
  return write_elements(fields_, out, position, size, [&](const Entry& entry) {
    out.varint(entry.version());
    if (by_deadline_) out.varint(entry.expires() ? deadline_order(entry) : 0);
    out.text(entry.key());
    out.text(entry.value());
  });
}

std::uint64_t Hash::saved_bytes() const {
  if (by_deadline_ || next_sequence_ > INT64_MAX) return 0;
  return saved_by_packing(fields_, sequence_charge(next_sequence_));
}

bool Hash::defragment(Defragmentation& run) {
  if (!by_deadline_) return run.visit(0, fields_);
  const auto twin = [this](const Entry& field) {
    return by_deadline_->lower_bound(deadline_order(field), field.key());
  };
  return run.visit(0, fields_, twin) && run.visit(1, *by_deadline_);
}

Elements Hash::in_order(Meter& meter, const Tree& fields) {
  return fields_in_order(meter, fields);
}

PackedSelection Hash::in_order(Meter& meter, const DecodedElements& fields) {
  return fields_in_order(meter, fields);
}

bool Hash::put(std::string_view field, std::string_view value, std::int64_t deadline_ms) {
  const std::uint64_t hash = hash_of(field);
  const Tree::Cursor at = fields_.lower_bound(hash, field);
  const bool is_new = !at.is(hash, field);
  const EntryPointer entry =
      EntryPointer::make(field, value, is_new ? next_sequence_++ : at->version(),
                         std::max<std::int64_t>(deadline_ms, 1));
  if (!is_new) forget_deadline(*at);
  index_deadline(entry);
  is_new ? fields_.insert(at, hash, entry) : fields_.replace(at, entry);
  return is_new;
}

bool Hash::erase(std::string_view field) {
  const std::uint64_t hash = hash_of(field);
  const Tree::Cursor at = fields_.lower_bound(hash, field);
  if (!at.is(hash, field)) return false;
  forget_deadline(*at);
  fields_.erase(at);
  return true;
}

void Hash::erase_expired(std::int64_t now_ms, std::size_t count_max) {
  for (std::size_t left = std::min(expired_count(now_ms), count_max); left > 0; --left)
    erase(by_deadline_->begin()->key());
}

void Hash::shift_deadlines(std::int64_t by_ms) {
  const Tree expiring = by_deadline_ ? *by_deadline_ : Tree{};
  for (Tree::Cursor at = expiring.begin(); at; at.next())
    put(at->key(), at->value(), shifted_deadline(at->deadline_ms(), by_ms));
}

void Hash::index_deadline(const EntryPointer& field) {
  if (!field->expires()) return;
  if (!by_deadline_) by_deadline_ = std::make_unique<Tree>();
  by_deadline_->put(deadline_order(*field), field);
}

void Hash::forget_deadline(const Entry& field) {
  if (!field.expires()) return;
  by_deadline_->erase(deadline_order(field), field.key());
  if (by_deadline_->empty()) by_deadline_.reset();
}

}  // namespace parley::kv
