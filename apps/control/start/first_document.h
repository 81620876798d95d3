// SPDX-License-Identifier: Apache-2.0
//
// Until the first apply, a cluster has no revision that an empty node could fetch. If the node's
// file does not describe that cluster, the node asks a peer for the document that the peer runs.
// The question and the answer travel in the registry's frames, and release 0.3.0 ignores them.
#pragma once

#include "apps/control/records/record.h"

namespace parley {

/// In a ClusterHint, it makes a RevisionFetch ask for the document. Like every revision above 0,
/// it lets the handshake succeed although the instances differ.
inline constexpr std::uint64_t first_document_revision = UINT64_MAX;

Bytes first_document_question();
/// Nullopt unless the message is that question, and the directory belongs to a history.
std::optional<Bytes> answer_first_document(ByteView message, const FilePath& directory);
/// Nullopt unless the message is an answer.
std::optional<std::string> first_document_in(ByteView message);

/// What the node last ran before its first revision.
inline records::Record kept_document(const FilePath& directory) {
  return {directory, records::Kind::KeptDocument};
}
/// The node starts from this file instead of its own until it has joined a history.
inline records::Record fetched_document(const FilePath& directory) {
  return {directory, records::Kind::FetchedDocument};
}
std::optional<std::string> read_fetched_document(const FilePath& directory);

}  // namespace parley
