// SPDX-License-Identifier: Apache-2.0
//
// Tells for each encoding in the table whether the content of a file is intact. Most records are
// sealed, and a new one should be:
//
//   file = fingerprint:u64 body
#pragma once

#include "core/base/bytes.h"

namespace parley::records {

Bytes sealed(ByteView body);
bool is_sealed(ByteView content);
/// Precondition: the content is sealed.
ByteView sealed_body(ByteView content);

bool is_cluster_record(ByteView content);
bool is_registry_state(ByteView content);
bool is_code_record(ByteView content);
bool is_contact_word(ByteView content);
bool is_divergence_word(ByteView content);
bool is_loss_word(ByteView content);
bool is_backup_writer(ByteView content);
/// As apps/host/keys/proof_keys.h writes it.
bool is_proof_key_list(ByteView content);
/// As apps/host/storage/store_receipt.h writes it.
bool is_receipt(ByteView content);

inline constexpr std::string_view contact_none = "none\n";
inline constexpr std::string_view contact_made = "made\n";
inline constexpr std::string_view loss_of_last_append = "last_append\n";
inline constexpr std::string_view loss_unbounded = "unbounded\n";
inline constexpr std::size_t receipt_slot_size = 4096;

}  // namespace parley::records
