// SPDX-License-Identifier: Apache-2.0
#include "apps/control/records/record_codecs.h"

#include "apps/control/code/code_record.h"
#include "apps/control/repair/divergence_record.h"
#include "apps/control/revision/messages.h"
#include "apps/control/start/cluster_record.h"
#include "core/base/digest.h"

namespace parley::records {

constexpr std::size_t seal_size = sizeof(std::uint64_t);

Bytes sealed(ByteView body) {
  Bytes content;
  Writer out{content};
  out.u64(fingerprint(body));
  out.raw(body);
  return content;
}

bool is_sealed(ByteView content) {
  return content.size() >= seal_size && Reader{content}.u64() == fingerprint(sealed_body(content));
}

ByteView sealed_body(ByteView content) {
  PARLEY_ASSERT(content.size() >= seal_size);
  return content.subspan(seal_size);
}

bool is_cluster_record(ByteView content) {
  return decode_cluster_record(text_of(content)).has_value();
}

bool is_registry_state(ByteView content) {
  return revision::decode_registry_state(content).has_value();
}

bool is_code_record(ByteView content) {
  return decode_code_record(content).has_value();
}

bool is_contact_word(ByteView content) {
  return text_of(content) == contact_none || text_of(content) == contact_made;
}

bool is_divergence_word(ByteView content) {
  return decode_divergence(text_of(content)).has_value();
}

bool is_loss_word(ByteView content) {
  return text_of(content) == loss_of_last_append || text_of(content) == loss_unbounded;
}

bool is_backup_writer(ByteView content) {
  constexpr std::size_t digits = 16;
  const std::string_view text = text_of(content);
  return text.find_first_not_of("0123456789abcdef") == digits && text.substr(digits) == "\n";
}

bool is_proof_key_list(ByteView content) {
  for (std::string_view rest = text_of(content); !rest.empty();) {
    const std::string_view key = rest.substr(0, rest.rfind(' ', rest.find('\n')));
    const std::string line =
        std::string{key} + ' ' + std::to_string(fingerprint(view_of(key))) + '\n';
    if (!rest.starts_with(line)) return false;
    rest.remove_prefix(line.size());
  }
  return true;
}

/// Both checksums cover the store's number, so the slots can be compared without knowing it.
bool is_receipt(ByteView content) {
  if (content.size() != 2 * receipt_slot_size) return false;
  const auto store_of = [](ByteView slot) -> std::optional<std::uint64_t> {
    Reader in{slot.subspan(seal_size)};
    const std::uint64_t store = in.u64() ^ fingerprint(slot.first(seal_size));
    const bool is_padded = text_of(in.rest()).find_first_not_of('\0') == std::string_view::npos;
    return is_padded && Reader{slot}.u64() > 0 ? std::optional{store} : std::nullopt;
  };
  const std::optional<std::uint64_t> first = store_of(content.first(receipt_slot_size));
  return first && first == store_of(content.subspan(receipt_slot_size));
}

}  // namespace parley::records
